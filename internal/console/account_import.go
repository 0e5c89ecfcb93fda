package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
)

// maxShownRows is how many rejected rows or blocked people a page names.
const maxShownRows = 20

func importAccounts(v *visit) (*form, error) {
	x, err := v.instance()
	if err != nil {
		return nil, err
	}
	var (
		file    []byte
		synced  bool
		leavers uint32
		areas   = sorted(x.Areas)
		area    = areaOfList
		options = accountlist.Options{
			Areas:       func() ([]string, error) { return areas, nil },
			DisplayName: optionField,
		}
	)
	f := &form{
		Title: "Import users into " + x.Name,
		Lead:  "You can review the result before anything changes.",
		Verb:  "Import",
		Back:  address("instances", x.Serial),
	}
	f.upload("File", &file).required().hint("An Excel or CSV file of up to 4 MB. " +
		"Use an unedited export from Entra ID, Microsoft 365, Google Workspace, Okta or Active Directory, " +
		"or your own list with the columns “name”, “area” and optionally “state”.")
	f.choice("list_area", optionLabels[accountlist.OptionArea], &area, append([]string{areaOfList}, areas...)...).
		hint("Choose an area if the instance has several and the file has no “area” column.")
	f.tick("sync", "Synchronise, as with a directory", &synced).
		hint("The file may then include existing users, and new users are added as blocked if their area is full. " +
			"Without this option, either all users are imported or none.")
	number(f, "block_missing", "Maximum number of leavers to block", &leavers).about(apiv1.CodeTooManyMissing).
		hint("If you enter a number, licet synchronises with the file and blocks the users " +
			"who are missing from it or marked as inactive. If there are more leavers than this, nothing is changed.")
	f.columnFields(&options)
	f.try = func(ctx context.Context) ([]string, error) {
		// A workbook takes far more memory than its file, and so does a long list.
		leave, err := v.alone()
		if err != nil {
			return nil, err
		}
		defer leave()
		options.Area = ""
		if area != areaOfList {
			options.Area = area
		}
		list, err := accountlist.ReadAny(file, options)
		if err != nil {
			return nil, wrong("file", "%s", sentence(err.Error()))
		}
		var words []string
		if synced || leavers > 0 {
			words, err = v.syncList(ctx, list.Accounts, leavers)
		} else {
			words, err = v.importList(ctx, list.Accounts)
		}
		return append(words, howListWasRead(list.Columns, list.Notes)...), refusedRows(err, list.Accounts)
	}
	f.do = func(ctx context.Context) (string, error) {
		words, err := f.try(ctx)
		if err != nil {
			return "", err
		}
		// The user has already confirmed the other sentences, which may not fit into a cookie.
		return "The file was imported. " + words[0], nil
	}
	return f, nil
}

func howListWasRead(columns string, notes []string) []string {
	words := []string{"Read from the file: " + columns + "."}
	for _, note := range notes {
		words = append(words, sentence(note))
	}
	return words
}

// areaOfList is the choice that leaves the area to the list. No area has spaces in its name.
const areaOfList = "as given in the file"

var optionLabels = map[accountlist.Option]string{
	accountlist.OptionArea: "Area", accountlist.OptionName: "Name column", accountlist.OptionID: "Permanent ID column",
	accountlist.OptionState: "State column", accountlist.OptionSheet: "Sheet",
}

func optionField(option accountlist.Option) string {
	return "the field “" + optionLabels[option] + "”"
}

func (f *form) option(option accountlist.Option, into *string) *field {
	return f.line(string(option), optionLabels[option], into)
}

// columnFields adds the fields that settle what a list leaves open.
func (f *form) columnFields(o *accountlist.Options) {
	f.fold("Columns, if licet doesn't detect them correctly")
	f.option(accountlist.OptionName, &o.Name).hint("The column's heading, or its number (the first column is 1).")
	f.option(accountlist.OptionID, &o.ID).
		hint("The column's heading, or “none”. The ID lets users keep their license when their name changes.")
	f.option(accountlist.OptionState, &o.State).hint("The column's heading, or “none”. " +
		"You can add the values that mean active, for example: Status=active,on leave")
	f.option(accountlist.OptionSheet, &o.Sheet).hint("The sheet's name, if the workbook has several lists.")
}

// withStaged stages a list, calls use, and leaves nothing staged.
func (v *visit) withStaged(ctx context.Context, list []accountlist.Account, use func(apiv1.StagedList) error) (err error) {
	rows := make([]apiv1.StagedAccount, len(list))
	for i, a := range list {
		rows[i] = apiv1.StagedAccount{
			Name:       names.Person(a.Name),
			Area:       a.Area,
			ExternalID: a.ExternalID,
			Line:       uint32(a.Line), //nolint:gosec // G115: the file is bounded
		}
		if a.Blocked {
			rows[i].State = new(apiv1.AccountStateBlocked)
		}
	}
	staged, err := v.api.Stage(ctx, v.id(), rows)
	defer func() {
		// If the outcome is unknown, the request may still be in flight and need the staged list.
		if client.CodeOf(err) != apiv1.CodeOutcomeUnknown {
			// If this fails, the cluster drops the list after an hour.
			_, _ = v.api.DropStaged(context.WithoutCancel(v.ctx), v.id(), staged.Staging)
		}
	}()
	if err != nil {
		return err
	}
	return use(staged)
}

func (v *visit) importList(ctx context.Context, list []accountlist.Account) (words []string, err error) {
	err = v.withStaged(ctx, list, func(staged apiv1.StagedList) error {
		a, err := v.api.ImportStaged(ctx, v.id(), staged)
		if err == nil {
			words = []string{fmt.Sprintf("New users: %d active, %d blocked.", a.Value.Active, a.Value.Blocked)}
		}
		return err
	})
	return words, err
}

// syncList lists the active people, and blocks up to leavers of the others.
func (v *visit) syncList(ctx context.Context, list []accountlist.Account, leavers uint32) (words []string, err error) {
	active := slices.DeleteFunc(slices.Clone(list), func(a accountlist.Account) bool { return a.Blocked })
	if len(active) == 0 {
		return nil, wrong("file", "The file lists no active users.")
	}
	options := []client.SyncOption{client.BlockMissing(leavers)}
	if leavers > 0 {
		// An area counts even if everybody in it has left.
		areas := map[string]bool{}
		for _, a := range list {
			areas[a.Area] = true
		}
		options = append(options, client.EmptiedAreas(sorted(areas)...))
	}
	err = v.withStaged(ctx, active, func(staged apiv1.StagedList) error {
		a, err := v.api.SyncStaged(ctx, v.id(), staged, options...)
		if err == nil {
			words = syncedWords(a.Value)
		}
		return err
	})
	if inactive := len(list) - len(active); inactive > 0 && leavers == 0 {
		words = append(words, fmt.Sprintf("Inactive users in the file: %d. "+
			"They stay unchanged unless you enter a maximum number of leavers to block.", inactive))
	}
	return words, err
}

func syncedWords(done apiv1.Synced) []string {
	results := map[string]int{}
	for _, result := range noun.SyncResults(done) {
		results[result]++
	}
	var parts []string
	for _, result := range sorted(results) {
		parts = append(parts, fmt.Sprint(results[result], " ", cmp.Or(syncResults[result], humanize.CodeToWords(result))))
	}
	counts := "Users in the file: " + strings.Join(parts, ", ") + "."
	if done.MissingTotal == 0 {
		return []string{counts}
	}
	shown := done.Missing[:min(len(done.Missing), maxShownRows)]
	label := "Leavers: "
	if len(shown) < len(done.Missing) {
		label = "Leavers include: "
	}
	return []string{
		fmt.Sprintf("%s Blocked because they have left: %d.", counts, done.MissingTotal),
		label + strings.Join(shown, ", ") + ".",
	}
}

var syncResults = map[string]string{
	"created_active":  "added",
	"created_blocked": "added as blocked (area full)",
	"still_blocked":   "still blocked (area full)",
	"admin_blocked":   "still blocked by an administrator",
	"not_moved":       "not moved (area full)",
}

var rowFaults = map[apiv1.Code]string{
	apiv1.CodeAreaNotFound:     "the instance has no such area",
	apiv1.CodeAccountExists:    "the user already exists",
	apiv1.CodeAccountTwice:     "the user appears earlier in the file",
	apiv1.CodeSeatLimitReached: "the area is full",
}

// refusedRows adds to an error the rows of the list that caused it.
func refusedRows(err error, list []accountlist.Account) error {
	var e *client.Error
	if !errors.As(err, &e) || len(e.Rows) == 0 {
		return err
	}
	lines := []string{e.Detail}
	for _, row := range e.Rows[:min(len(e.Rows), maxShownRows)] {
		if a, found := accountlist.FindByLine(list, int(row.Line)); found {
			reason := cmp.Or(rowFaults[row.Code], humanize.CodeToWords(row.Code))
			lines = append(lines, fmt.Sprintf("Line %d, %s in %s: %s.", row.Line, a.Name, a.Area, reason))
		}
	}
	return wrong("file", "%s", strings.Join(lines, "\n"))
}
