package instancepages

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
)

// maxShownRows is how many rejected rows or blocked people a page names.
const maxShownRows = 20

// ImportAccountsForm imports named users from a file, or synchronises an instance with the file. An import only adds
// users. A sync also accepts existing users, and can block "leavers": users who are missing from the file, or whom it
// marks as inactive.
func ImportAccountsForm(req *web.Request) (*ui.Form, error) {
	instance, err := instanceInPath(req)
	if err != nil {
		return nil, err
	}
	var (
		file        []byte
		synchronise bool
		maxLeavers  uint32
		areas       = ui.SortedKeys(instance.Areas)
		area        = areaFromFile
		options     = accountlist.Options{
			ListAreas:   func() ([]string, error) { return areas, nil },
			DisplayName: ui.DescribeImportOption,
		}
	)

	form := &ui.Form{
		Title:  "Import users into " + instance.Name,
		Lead:   "You can review the result before anything changes.",
		Button: "Import",
		Back:   ui.Path("instances", instance.Serial),
	}
	form.AddUpload("File", &file).Require().SetHint("An Excel or CSV file of up to 4 MB. " +
		"Use an unedited export from Entra ID, Microsoft 365, Google Workspace, Okta or Active Directory, " +
		"or your own list with the columns “name”, “area” and optionally “state”.")
	form.AddSelect("list_area", ui.ImportOptionLabels[accountlist.OptionArea], &area,
		append([]string{areaFromFile}, areas...)...).
		SetHint("Choose an area if the instance has several and the file has no “area” column.")
	form.AddCheckbox("sync", "Synchronise, as with a directory", &synchronise).
		SetHint("The file may then include existing users, and new users are added as blocked if their area is full. " +
			"Without this option, either all users are imported or none.")
	ui.AddNumber(form, "block_missing", "Maximum number of leavers to block", &maxLeavers).
		ShowErrors(apiv1.CodeTooManyMissing).
		SetHint("If you enter a number, licet synchronises with the file and blocks the users " +
			"who are missing from it or marked as inactive. If there are more leavers than this, nothing is changed.")
	form.AddColumnFields(&options)

	// importFile imports the file and describes the result. As the preview, it gets a context that makes the import a
	// dry run.
	importFile := func(ctx context.Context) ([]string, error) {
		// Limit how many imports run at once, because a parsed list takes far more memory than its file.
		release, err := req.AcquireWorkSlot()
		if err != nil {
			return nil, err
		}
		defer release()
		options.Area = ""
		if area != areaFromFile {
			options.Area = area
		}
		return importOrSyncFile(ctx, req, file, options, synchronise, maxLeavers)
	}

	form.DryRun = importFile
	form.Apply = func(ctx context.Context) (string, error) {
		lines, err := importFile(ctx)
		if err != nil {
			return "", err
		}
		// The confirmation travels in a cookie, so keep only the first line. The preview has shown the others.
		return "The file was imported. " + lines[0], nil
	}
	return form, nil
}

// importOrSyncFile reads the users in a file, and sends them to the cluster. It returns lines that describe the result,
// of which the first is a summary.
func importOrSyncFile(
	ctx context.Context, req *web.Request, file []byte, options accountlist.Options,
	synchronise bool, maxLeavers uint32,
) ([]string, error) {
	list, err := accountlist.ReadAny(file, options)
	if err != nil {
		return nil, ui.FieldError("file", "%s", ui.Sentence(err.Error()))
	}
	var lines []string
	if synchronise || maxLeavers > 0 {
		lines, err = syncList(ctx, req, list.Accounts, maxLeavers)
	} else {
		lines, err = importList(ctx, req, list.Accounts)
	}
	return append(lines, describeParsing(list.ColumnSummary, list.Notes)...), explainRejectedRows(err, list.Accounts)
}

func describeParsing(columns string, notes []string) []string {
	lines := []string{"Read from the file: " + columns + "."}
	for _, note := range notes {
		lines = append(lines, ui.Sentence(note))
	}
	return lines
}

// areaFromFile is the option that takes each user's area from the file. It can't clash with an area, whose name has
// no spaces.
const areaFromFile = "as given in the file"

// withStagedList uploads a list to the cluster's staging area, calls use, and then drops the list.
func withStagedList(
	ctx context.Context,
	req *web.Request,
	list []accountlist.Account,
	use func(apiv1.StagedList) error,
) (err error) {
	rows := make([]apiv1.StagedAccount, len(list))
	for i, account := range list {
		rows[i] = apiv1.StagedAccount{
			Name:       names.Person(account.Name),
			Area:       account.Area,
			ExternalID: account.ExternalID,
			Line:       uint32(account.Line), //nolint:gosec // G115: the file is bounded
		}
		if account.Blocked {
			rows[i].State = new(apiv1.AccountStateBlocked)
		}
	}
	staged, err := req.Client.Stage(ctx, req.PathID(), rows)
	// Drop the list even if Stage has failed, because some parts may have arrived. By then, err is the result of the
	// whole function.
	defer func() {
		// If the outcome is unknown, the request may still be in flight and need the staged list.
		if client.CodeOf(err) != apiv1.CodeOutcomeUnknown {
			// If this fails, the cluster drops the list after an hour.
			_, _ = req.Client.DropStaged(context.WithoutCancel(req.Ctx), req.PathID(), staged.Staging)
		}
	}()
	if err != nil {
		return err
	}
	return use(staged)
}

// importList adds all users of the list to the instance, or none, and describes the result.
func importList(ctx context.Context, req *web.Request, list []accountlist.Account) (lines []string, err error) {
	err = withStagedList(ctx, req, list, func(staged apiv1.StagedList) error {
		resp, err := req.Client.ImportStaged(ctx, req.PathID(), staged)
		if err == nil {
			lines = []string{fmt.Sprintf("New users: %d active, %d blocked.", resp.Value.Active, resp.Value.Blocked)}
		}
		return err
	})
	return lines, err
}

// syncList synchronises the instance with the list's active users. It blocks the other users, unless there are more
// of them than maxLeavers. If maxLeavers is 0, it blocks nobody.
func syncList(
	ctx context.Context,
	req *web.Request,
	list []accountlist.Account,
	maxLeavers uint32,
) (lines []string, err error) {
	active := slices.DeleteFunc(slices.Clone(list), func(a accountlist.Account) bool { return a.Blocked })
	if len(active) == 0 {
		return nil, ui.FieldError("file", "The file lists no active users.")
	}
	options := []client.SyncOption{client.BlockMissing(maxLeavers)}
	if maxLeavers > 0 {
		// The cluster blocks leavers only in the areas that the list mentions, and it gets only the active users. So
		// name every area of the file, in case one has no active user left.
		areas := map[string]bool{}
		for _, account := range list {
			areas[account.Area] = true
		}
		options = append(options, client.EmptiedAreas(ui.SortedKeys(areas)...))
	}
	err = withStagedList(ctx, req, active, func(staged apiv1.StagedList) error {
		resp, err := req.Client.SyncStaged(ctx, req.PathID(), staged, options...)
		if err == nil {
			lines = describeSync(resp.Value)
		}
		return err
	})
	if inactive := len(list) - len(active); inactive > 0 && maxLeavers == 0 {
		lines = append(lines, fmt.Sprintf("Inactive users in the file: %d. "+
			"They stay unchanged unless you enter a maximum number of leavers to block.", inactive))
	}
	return lines, err
}

// describeSync says how many users had each result, and names the first leavers.
func describeSync(outcome apiv1.Synced) []string {
	usersByResult := map[string]int{}
	for _, result := range noun.SyncResults(outcome) {
		usersByResult[result]++
	}
	var parts []string
	for _, result := range ui.SortedKeys(usersByResult) {
		words := cmp.Or(syncResultWords[result], humanize.CodeToWords(result))
		parts = append(parts, fmt.Sprint(usersByResult[result], " ", words))
	}
	counts := "Users in the file: " + strings.Join(parts, ", ") + "."
	if outcome.MissingTotal == 0 {
		return []string{counts}
	}
	shown := outcome.Missing[:min(len(outcome.Missing), maxShownRows)]
	label := "Leavers: "
	if len(shown) < len(outcome.Missing) {
		label = "Leavers include: "
	}
	return []string{
		fmt.Sprintf("%s Blocked because they have left: %d.", counts, outcome.MissingTotal),
		label + strings.Join(shown, ", ") + ".",
	}
}

var syncResultWords = map[string]string{
	"created_active":  "added",
	"created_blocked": "added as blocked (area full)",
	"still_blocked":   "still blocked (area full)",
	"admin_blocked":   "still blocked by an administrator",
	"not_moved":       "not moved (area full)",
}

var rowErrorWords = map[apiv1.Code]string{
	apiv1.CodeAreaNotFound:     "the instance has no such area",
	apiv1.CodeAccountExists:    "the user already exists",
	apiv1.CodeAccountTwice:     "the user appears earlier in the file",
	apiv1.CodeSeatLimitReached: "the area is full",
}

// explainRejectedRows adds to an error the rows of the list that caused it.
func explainRejectedRows(err error, list []accountlist.Account) error {
	var apiErr *client.Error
	if !errors.As(err, &apiErr) || len(apiErr.Rows) == 0 {
		return err
	}
	lines := []string{apiErr.Detail}
	for _, row := range apiErr.Rows[:min(len(apiErr.Rows), maxShownRows)] {
		if account, found := accountlist.FindByLine(list, int(row.Line)); found {
			reason := cmp.Or(rowErrorWords[row.Code], humanize.CodeToWords(row.Code))
			lines = append(lines, fmt.Sprintf("Line %d, %s in %s: %s.", row.Line, account.Name, account.Area, reason))
		}
	}
	return ui.FieldError("file", "%s", strings.Join(lines, "\n"))
}
