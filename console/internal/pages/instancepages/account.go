package instancepages

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/sheet"
)

// addAccountTable lists the named users of an instance. The API calls them accounts.
func addAccountTable(req *web.Request, page *ui.Page, serial uint64) {
	empty := "No user matches your search."
	if req.Query.Get("find") == "" {
		empty = "This instance has no users yet."
	}

	table := page.AddTable("Named users", empty, noun.AccountColumns.Titles("")...)
	instancePath := ui.Path("instances", serial)
	// Some applications tell licet only how many users they have. Listing their users fails with a specific code.
	reportsOnlyCounts := false
	req.FillTable(table, "after", func(after string, limit int) (string, error) {
		list, err := remote.Value(req.Client.Accounts(req.Ctx, serial, client.AccountPage{After: after, Limit: limit},
			req.SearchOption(), remote.LocalRead))
		reportsOnlyCounts = client.CodeOf(err) == apiv1.CodeInstanceReports
		for _, account := range list.Accounts {
			query := ui.QueryString("account", account.Name)
			verb := "Unblock"
			if account.State == apiv1.AccountStateActive {
				verb = "Block"
			}
			actions := req.LinksIf(roles.MayManageAccounts,
				ui.Link{Text: verb, URL: instancePath + "/" + strings.ToLower(verb) + query, Subject: account.Name},
				ui.Link{Text: "Delete", URL: instancePath + "/delete" + query, Subject: account.Name})
			nameCell := req.AddRow(table, noun.AccountColumns.Values(account, actions))
			*nameCell = req.PersonCell(account.Name)
		}
		return list.Next, err
	})
	if reportsOnlyCounts {
		table.Empty = "The application manages its own users and reports only their number. " +
			"Block or delete users in the application."
		return
	}
	page.Filter = req.SearchFilter("Find a user")
	page.Actions = slices.Concat(
		req.LinksIf(roles.MayManageAccounts, ui.Link{Text: "Add a user", URL: instancePath + "/add"},
			ui.Link{Text: "Import users", URL: instancePath + "/import"}),
		req.LinksIf(roles.MayManageInstances, ui.Link{Text: "Move users", URL: instancePath + "/move"}),
		[]ui.Link{
			{Text: "Dormant users", URL: instancePath + "/dormant"},
			{Text: "Download the list", URL: instancePath + "/accounts.xlsx"},
		},
		page.Actions,
	)
}

// DownloadAccounts sends an instance's named users as a spreadsheet.
func DownloadAccounts(req *web.Request) (*ui.Page, error) {
	export, err := req.Read(req.Client.ExportAccounts, req.PathID())
	if err != nil {
		return nil, err
	}
	rows, err := sheet.ReadCSV(export)
	if err != nil {
		return nil, err
	}
	return req.SendSpreadsheet(fmt.Sprint("accounts-", req.PathID()), nil, sheet.TextTable("Named users", rows))
}

// AddAccountForm adds a named user to an instance.
func AddAccountForm(req *web.Request, instance apiv1.Instance) (*ui.Form, error) {
	var account apiv1.AccountCreation
	form := ui.NewForm("Add a user to "+instance.Name, "Add the user", ui.Path("instances", instance.Serial))
	form.AddText("name", "Name", &account.Name).Require().ShowErrors(apiv1.CodeAccountExists).
		SetHint("The name that the user logs in with.")
	form.AddSelect("area", "Area", &account.Area, ui.SortedKeys(instance.Areas)...).
		ShowErrors(apiv1.CodeSeatLimitReached, apiv1.CodeAreaOverAllocation)
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.CreateAccount(ctx, instance.Serial, account)
		return "User " + account.Name + " was added.", err
	}
	return form, nil
}

// MoveAccountsForm moves named users to another instance of the same contract, or of one that adds up with it.
func MoveAccountsForm(req *web.Request, instance apiv1.Instance) (*ui.Form, error) {
	var move apiv1.AccountMove
	var to string
	form := ui.NewForm("Move users from "+instance.Name, "Move", ui.Path("instances", instance.Serial))
	form.Lead = "The users keep all their data, including blocks and last days."
	form.AddList("users", "Users", &move.Users).Require().ShowErrors(apiv1.CodeAccountNotFound, apiv1.CodeAccountExists)
	targets := form.AddSelect("to", "To instance", &to).Require()
	form.AddCheckbox("with_licenses", "Move their licenses too", &move.WithLicenses).
		ShowErrors(apiv1.CodeSeatLimitReached).SetHint("Both instances then get a new license key.")

	contract, _ := req.Read(req.Client.Contract, instance.Contract) // a site's operator may not read it
	for _, id := range append(contract.AddsUpWith, instance.Contract) {
		for other, err := range req.Client.AllInstances(req.Ctx, id, remote.LocalRead) {
			if err != nil {
				return nil, err
			}
			if other.Serial != instance.Serial {
				targets.AddOption(fmt.Sprint(other.Serial), fmt.Sprintf("%s (%s)", other.Name, id))
			}
		}
	}
	if len(targets.Options) == 0 {
		targets.SetHint("The contract has no other instance yet. Create one on the contract's page.")
	}

	form.PreviewAndApply("The users were moved.", func(ctx context.Context) ([]string, error) {
		move.To, _ = strconv.ParseUint(to, 10, 64) // the API rejects 0
		moved, err := remote.Value(req.Client.MoveAccounts(ctx, instance.Serial, move))
		return []string{fmt.Sprintf("Users to move: %d active, %d blocked.", moved.Active, moved.Blocked)}, err
	})
	return form, nil
}

// BlockAccountForm blocks a named user.
func BlockAccountForm(req *web.Request) (*ui.Form, error) {
	return accountForm(req, "Block", "blocked", "won't be able to log in until you unblock them",
		changeStateTo(req, apiv1.AccountStateBlocked)), nil
}

// UnblockAccountForm unblocks a named user.
func UnblockAccountForm(req *web.Request) (*ui.Form, error) {
	unblock := changeStateTo(req, apiv1.AccountStateActive)
	return accountForm(req, "Unblock", "unblocked", "will be able to log in again", unblock), nil
}

// DeleteAccountForm deletes a named user.
func DeleteAccountForm(req *web.Request) (*ui.Form, error) {
	const effect = "will be permanently deleted from this instance"
	return accountForm(req, "Delete", "deleted", effect, req.Client.DeleteAccount), nil
}

type accountChange func(ctx context.Context, serial uint64, name string) (*client.Answer[apiv1.AccountChanged], error)

func changeStateTo(req *web.Request, state apiv1.AccountState) accountChange {
	return func(ctx context.Context, serial uint64, name string) (*client.Answer[apiv1.AccountChanged], error) {
		return req.Client.ChangeAccount(ctx, serial, name, apiv1.AccountChange{State: &state})
	}
}

// accountForm asks the user to confirm a change to the named user in the query. verb labels the button, pastTense
// completes "NAME was ...", and effect follows the name in the preview.
func accountForm(req *web.Request, verb, pastTense, effect string, change accountChange) *ui.Form {
	name := req.Query.Get("account")
	form := ui.NewConfirmation(verb+" "+name+"?", verb, ui.Path("instances", req.PathID()))
	form.PreviewAndApply(name+" was "+pastTense+".", func(ctx context.Context) ([]string, error) {
		result, err := remote.Value(change(ctx, req.PathID(), name))
		if err != nil {
			return nil, err
		}
		if result.Account.Reason == "directory" && !result.Deleted {
			effect = noun.StaysUnlisted
		}
		return []string{
			name + " " + effect + ".",
			fmt.Sprintf("Area %s will have %d of %d users active.", result.Account.Area,
				result.Totals.Active, result.Totals.Maximum),
		}, nil
	})
	return form
}

// Blocking a dormant user frees their license. An administrator can do that once, or set a rule for every night.

// defaultDormantDays is the default number of days without a login, for an instance without a dormancy rule.
const defaultDormantDays = 90

const dormantEffect = "A dormant user is unblocked at their next login, if a license is free."

// addDaysField adds the field for the days without a login. It gives the same message for every invalid input.
func addDaysField(form *ui.Form, into *uint32) {
	field := form.AddNumber("days", "Days without a login", into).Require()
	parseNumber := field.Parse
	field.Parse = func(input string) (problem string) {
		if parseNumber(input) != "" || *into == 0 || *into > accounts.MaxDormantDays {
			return fmt.Sprintf("Enter a whole number from 1 to %d.", accounts.MaxDormantDays)
		}
		return ""
	}
}

// DormantPage lists the named users who haven't logged in for some days.
func DormantPage(req *web.Request, instance apiv1.Instance) (*ui.Page, error) {
	base := ui.Path("instances", instance.Serial)
	days := cmp.Or(instance.DormantDays, defaultDormantDays)
	page := &ui.Page{
		Title:  "Dormant users of " + instance.Name,
		Lead:   "No rule is set, so dormant users aren't blocked automatically.",
		Filter: &ui.Form{Button: "Show"},
	}
	page.Actions = ui.LinkTo("Back to the instance", base)
	if instance.DormantDays != 0 {
		page.Lead = "A rule blocks users after " + humanize.Plural(instance.DormantDays, "day") +
			" without a login. " + dormantEffect
		removeLink := ui.Link{Text: "Remove the rule", URL: base + "/dormant/remove-rule"}
		page.Actions = append(req.LinksIf(roles.MayManageAccounts, removeLink), page.Actions...)
	}
	addDaysField(page.Filter, &days)
	if !page.Filter.ParseQuery(req.Query) {
		return page, nil // the filter shows the error
	}
	userActions := req.LinksIf(roles.MayManageAccounts,
		ui.Link{Text: "Block dormant users", URL: base + "/dormant/block" + ui.QueryString("days", fmt.Sprint(days))},
		ui.Link{Text: "Exempt a user", URL: base + "/dormant/exempt"})
	page.Actions = append(userActions, page.Actions...)
	table := page.AddTable("Active users who haven't logged in for "+humanize.Plural(days, "day"),
		"No users found.", noun.AccountColumns.Titles()...)
	req.FillTable(table, "after", func(after string, limit int) (string, error) {
		query := client.AccountPage{After: after, Limit: limit}
		list, err := remote.Value(req.Client.Accounts(req.Ctx, instance.Serial, query,
			client.DormantFor(days), remote.LocalRead))
		for _, account := range list.Accounts {
			nameCell := req.AddRow(table, noun.AccountColumns.Values(account))
			*nameCell = req.PersonCell(account.Name)
		}
		return list.Next, err
	})
	return page, nil
}

// BlockDormantForm blocks dormant users, either once or every night as a rule.
func BlockDormantForm(req *web.Request, instance apiv1.Instance) (*ui.Form, error) {
	queryDays, _ := strconv.ParseUint(req.Query.Get("days"), 10, 16) // 0 if missing or invalid
	days := cmp.Or(uint32(queryDays), instance.DormantDays, defaultDormantDays)
	saveAsRule := false
	form := ui.NewForm("Block dormant users of "+instance.Name, "Block", ui.Path("instances", instance.Serial))
	form.Lead = "You can review the result before anything changes."
	form.Revision = instance.Revision
	if instance.DormantDays != 0 {
		form.Lead += " The current rule blocks users after " + humanize.Plural(instance.DormantDays, "day") + "."
	}
	addDaysField(form, &days)
	form.AddCheckbox("rule", "Save this as a rule", &saveAsRule).
		SetHint("Every night, licet then blocks the users who haven't logged in for that many days.")
	send := func(ctx context.Context) (*client.Answer[apiv1.DormantAccounts], error) {
		if saveAsRule {
			return req.Client.SetDormancyRule(ctx, instance.Serial, days)
		}
		// ctx makes a request fail if the instance has changed since the form was opened. Blocking once doesn't edit
		// the instance, so turn that check off with revision 0.
		return req.Client.BlockDormant(client.WithRevision(ctx, 0), instance.Serial, days)
	}
	describeRule := func() string {
		if saveAsRule {
			return "From now on, users are blocked after " + humanize.Plural(days, "day") + " without a login."
		}
		return ""
	}

	form.DryRun = func(ctx context.Context) ([]string, error) {
		dormant, err := remote.Value(send(ctx))
		return []string{
			humanize.JoinNonEmpty(" ", describeDormant(dormant), describeRule(), noun.DormancyWarning(dormant)),
		}, err
	}

	form.Apply = func(ctx context.Context) (string, error) {
		dormant, err := remote.Value(send(ctx))
		confirmation := "Blocked " + humanize.Plural(dormant.Total, "dormant user") + "."
		return humanize.JoinNonEmpty(" ", confirmation, describeRule()), err
	}
	return form, nil
}

// describeDormant says whom a dry run would block.
func describeDormant(dormant apiv1.DormantAccounts) string {
	const maxNames = 20
	if dormant.Waits { // the rule takes effect only when the instance has reported a login
		return "This blocks nobody today."
	}
	if dormant.Total == 0 {
		return "No user is dormant at the moment."
	}
	names := humanize.JoinNonEmpty(", ", dormant.Accounts[:min(len(dormant.Accounts), maxNames)]...)
	if dormant.Total > maxNames {
		names += fmt.Sprintf(" and %d more", dormant.Total-maxNames)
	}
	return fmt.Sprintf("This blocks %s: %s. %s", humanize.Plural(dormant.Total, "user"), names, dormantEffect)
}

// ExemptAccountForm exempts a named user from being blocked as dormant.
func ExemptAccountForm(req *web.Request) (*ui.Form, error) {
	var name string
	var change apiv1.AccountChange
	exempt := true
	form := ui.NewForm("Exempt a user", "Save", ui.Path("instances", req.PathID(), "dormant"))
	form.Lead = "An exempt user, such as a service account or somebody on leave, isn't blocked as dormant. " +
		"When the exemption ends, the count of days without a login starts again."
	form.AddText("account", "User", &name).Require().ShowErrors(apiv1.CodeAccountNotFound)
	form.AddCheckbox("exempt", "Don't block this user as dormant", &exempt).
		SetHint("Clear this box to end an exemption now.")
	form.AddLastDay("exempt_until", "Last day", time.UTC, &change.ExemptUntil).
		SetHint("The day ends at midnight UTC. Leave empty for a permanent exemption.")

	form.Apply = func(ctx context.Context) (string, error) {
		change.Exempt = &exempt
		if !exempt {
			change.ExemptUntil = nil
		}
		_, err := req.Client.ChangeAccount(ctx, req.PathID(), name, change)
		if exempt {
			return name + " is exempt.", err
		}
		return name + " is no longer exempt.", err
	}
	return form, nil
}

// RemoveRuleForm stops the nightly blocking of dormant users.
func RemoveRuleForm(req *web.Request) (*ui.Form, error) {
	instance, err := req.Read(req.Client.Instance, req.PathID())
	if err != nil {
		return nil, err
	}
	form := ui.NewForm("Remove the rule for dormant users?", "Remove the rule",
		ui.Path("instances", req.PathID(), "dormant"))
	form.Lead = "Users whom the rule has blocked stay blocked until their next login."
	form.Revision = instance.Revision
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.RemoveDormancyRule(ctx, req.PathID())
		return "The rule was removed.", err
	}
	return form, nil
}

// maxShownRows is how many rejected rows or blocked people a page names.
const maxShownRows = 20

// ImportAccountsForm imports named users from a file, or synchronises an instance with the file. An import only adds
// users. A sync also accepts existing users, and blocks "leavers": users whom the file marks as inactive, and on
// request those who are missing from it.
func ImportAccountsForm(req *web.Request, instance apiv1.Instance) (*ui.Form, error) {
	var (
		file        []byte
		synchronise bool
		limits      leaverLimits
		areas       = ui.SortedKeys(instance.Areas)
		area        = areaFromFile
		options     = accountlist.Options{
			ListAreas:   func() ([]string, error) { return areas, nil },
			DisplayName: ui.DescribeImportOption,
		}
	)

	form := ui.NewForm("Import users into "+instance.Name, "Import", ui.Path("instances", instance.Serial))
	form.Lead = "You can review the result before anything changes."
	form.AddUpload("File", &file).Require().SetHint("An Excel or CSV file of up to 4 MB. " +
		"Use an unedited export from Entra ID, Microsoft 365, Google Workspace, Okta or Active Directory, " +
		"or your own list with the columns “name”, “area” and optionally “state”.")
	form.AddSelect("list_area", ui.ImportOptionLabels[accountlist.OptionArea], &area,
		append([]string{areaFromFile}, areas...)...).
		SetHint("Choose an area if the instance has several and the file has no “area” column.")
	form.AddCheckbox("sync", "Synchronise, as with a directory", &synchronise).
		SetHint("The file may then include existing users, and those whom it marks as inactive are blocked. " +
			"New users are added as blocked if their area is full. " +
			"Without this option, either all users are imported or none.")
	form.AddNumber("block_missing", "Maximum number of leavers to block", &limits.missing).
		ShowErrors(apiv1.CodeTooManyMissing).
		SetHint("If you enter a number, licet synchronises with the file and blocks the users " +
			"who are missing from it or marked as inactive. If there are more leavers than this, nothing is changed.")
	form.AddNumber("block_disabled", "Maximum number of inactive users to block", &limits.disabled).
		ShowErrors(apiv1.CodeTooManyDisabled).
		SetHint("Needed only if the file marks most of the active users as inactive, and you entered no number above.")
	form.AddColumnFields(&options)

	form.DryRun = func(ctx context.Context) ([]string, error) {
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
		return importOrSyncFile(ctx, req, file, options, synchronise, limits)
	}

	form.Apply = func(ctx context.Context) (string, error) {
		lines, err := form.DryRun(ctx) // with this context, it makes the change
		if err != nil {
			return "", err
		}
		// The confirmation travels in a cookie, so keep only the first line. The preview has shown the others.
		return "The file was imported. " + lines[0], nil
	}
	return form, nil
}

// leaverLimits says how many users a sync may block for each reason. With 0, it blocks nobody who is missing, and the
// cluster limits the disabled users.
type leaverLimits struct{ missing, disabled uint32 }

// importOrSyncFile reads the users in a file, and sends them to the cluster. It returns lines that describe the result,
// of which the first is a summary.
func importOrSyncFile(
	ctx context.Context, req *web.Request, file []byte, options accountlist.Options,
	synchronise bool, limits leaverLimits,
) ([]string, error) {
	list, err := accountlist.ReadAny(file, options)
	if err != nil {
		return nil, ui.InvalidInput("file", err)
	}
	var lines []string
	if synchronise || limits != (leaverLimits{}) {
		lines, err = syncList(ctx, req, list, limits)
	} else {
		var imported apiv1.Imported // an import adds all users of the list, or none
		imported, err = withStagedList(ctx, req, list.Accounts, req.Client.ImportStaged)
		lines = []string{fmt.Sprintf("New users: %d active, %d blocked.", imported.Active, imported.Blocked)}
	}
	lines = append(lines, "Read from the file: "+list.ColumnSummary+".")
	return append(lines, ui.Map(list.Notes, ui.Sentence)...), explainRejectedRows(err, list.Accounts)
}

// areaFromFile is the option that takes each user's area from the file. It can't clash with an area, whose name has
// no spaces.
const areaFromFile = "as given in the file"

// withStagedList uploads a list to the cluster's staging area, calls use, and then drops the list.
func withStagedList[T any](
	ctx context.Context, req *web.Request, list []accountlist.Account,
	use func(ctx context.Context, serial uint64, staged apiv1.StagedList) (*client.Answer[T], error),
) (result T, err error) {
	staged, err := req.Client.Stage(ctx, req.PathID(), accountlist.Staged(list))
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
		return result, err
	}
	return remote.Value(use(ctx, req.PathID(), staged))
}

// syncList synchronises the instance with a file.
func syncList(ctx context.Context, req *web.Request, file *accountlist.List, limits leaverLimits) ([]string, error) {
	list, blocksMissing := file.Accounts, limits.missing > 0
	isDisabled := func(a accountlist.Account) bool { return a.Blocked }
	if blocksMissing && len(file.Skipped) > 0 || slices.ContainsFunc(list, isDisabled) {
		var roster accountlist.Roster
		if err := roster.AddAll(req.Client.AllAccounts(req.Ctx, req.PathID())); err != nil {
			return nil, err
		}
		kept, doubt := roster.Keep(list, file.Skipped)
		if doubt != nil && blocksMissing {
			return nil, ui.FieldError("file", "%s %s", ui.Sentence(doubt.Problem), doubt.Advice)
		}
		list = roster.ForSync(slices.Concat(list, kept), blocksMissing)
	}
	if len(list) == 0 {
		return nil, ui.FieldError("file", "The file lists no active users.")
	}

	options := []client.SyncOption{client.BlockMissing(limits.missing), client.BlockDisabled(limits.disabled)}
	if blocksMissing {
		// The cluster blocks missing users only in the areas that it is sent. So name every area of the file, in case
		// one has no active user left.
		areas := map[string]bool{}
		for _, account := range file.Accounts {
			areas[account.Area] = true
		}
		options = append(options, client.EmptiedAreas(ui.SortedKeys(areas)...))
	}
	sync := func(ctx context.Context, serial uint64, staged apiv1.StagedList) (*client.Answer[apiv1.Synced], error) {
		return req.Client.SyncStaged(ctx, serial, staged, options...)
	}
	outcome, err := withStagedList(ctx, req, list, sync)
	return describeSync(outcome), err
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
	apiErr, ok := errors.AsType[*client.Error](err)
	if !ok || len(apiErr.Rows) == 0 {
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
