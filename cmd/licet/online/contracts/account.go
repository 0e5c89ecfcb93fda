package contracts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
)

// Account is `licet account`. An account is a named user of an instance.
func Account() *cli.Command {
	oneUser := []string{"INSTANCE", "NAME"}
	severalUsers := []string{"INSTANCE", "NAME..."}
	area := func() cli.Flag { return command.StringFlag("area", "the user's `AREA`") }
	return command.Group("account", "add, block, import and move the named users of an instance",
		command.Verb{
			Name: "create", Usage: "add named users to an instance", Args: severalUsers,
			Run: command.WithArg(readSerial, accountCreate),
			Flags: command.WriteFlags(area(),
				command.BoolFlag("blocked", "create the user as blocked, so that they take no seat")),
			About: "NAME is a user name or an e-mail address. Only active users take a seat, so if no seat is free,\n" +
				"you can only create a blocked user. With several names, licet creates all users or none.",
		}.Command(),
		command.Verb{
			Name: "block", Usage: "block users in one instance, which frees their seats", Args: severalUsers,
			Flags: command.ReplaceFlags(),
			Run:   setAccountState(apiv1.AccountStateBlocked),
			About: "If one of the names is unknown, licet blocks nobody.\n" +
				"To block somebody in all instances and pools, use `licet person block`.",
		}.Command(),
		command.Verb{
			Name: "unblock", Usage: "activate a blocked user", Args: oneUser, Flags: command.ReplaceFlags(),
			Run: setAccountState(apiv1.AccountStateActive),
		}.Command(),
		command.Verb{
			Name: "update", Usage: "move users to another area or another instance",
			Args: severalUsers, Run: accountUpdate,
			Flags: command.ReplaceFlags(area(),
				command.StringFlag("to", "move the users to `INSTANCE`"),
				command.BoolFlag("with-licenses", "with --to: also move the users' part of the allocation")),
			About: "An active user needs a free seat in the new area or instance, unless you add --with-licenses.\n" +
				"--to moves all users or none, with all their data, including blocks and last days. If a\n" +
				"directory or an identity provider fills the instances, move the users there too.",
		}.Command(),
		command.Verb{
			Name: "rename", Usage: "rename a user", Args: []string{"INSTANCE", "NAME", "NEW"},
			Run: command.WithArg(readSerial, accountRename),
			Flags: command.ReplaceFlags(
				command.BoolFlag("merge",
					"merge the user with the existing user NEW; the result is active if either was")),
			About: "The user keeps their state and their seat. If a user named NEW already exists, the command\n" +
				"fails unless you pass --merge.",
		}.Command(),
		command.Verb{
			Name: "delete", Usage: "delete a user permanently", Args: oneUser, Flags: command.WriteFlags(),
			Run: command.WithArg(readSerial, accountDelete),
		}.Command(),
		command.Verb{
			Name: "list", Usage: "list the named users of an instance", Args: []string{"INSTANCE"},
			Empty: command.Empty{Items: "named users", Next: "Add one with `licet account create INSTANCE NAME`."},
			Flags: command.ViewFlags(), Run: command.WithArg(readSerial, accountList),
		}.Command(),
		command.Verb{
			Name: "show", Usage: "show a named user", Args: oneUser, Flags: command.ViewFlags(),
			Run: command.WithArg(readSerial, accountShow),
		}.Command(),
		command.Verb{
			Name: "totals", Usage: "list how many named users an instance or a contract has in each area",
			Empty: command.Empty{Items: "areas"},
			Args:  []string{"[INSTANCE]"}, Run: accountTotals,
			Flags: command.ViewFlags(command.StringFlag("contract", "count all instances of `CONTRACT`")),
		}.Command(),
		accountImportVerb().Command(),
		accountExportVerb().Command(),
		accountSyncVerb().Command(),
		accountDormant(),
	)
}

func accountCreate(s *command.Session, serial uint64) error {
	area := s.String("area")
	err := s.CheckFlag("area", signed.CheckName)
	if !s.IsSet("area") {
		area, err = onlyAreaOfInstance(s, "--area", serial)
	}
	if err != nil {
		return err
	}
	users := s.Args[1:]
	if len(users) > 1 {
		return createSeveralAccounts(s, serial, area)
	}
	creation := apiv1.AccountCreation{Name: users[0], Area: area}
	if s.Bool("blocked") {
		creation.State = new(apiv1.AccountStateBlocked)
	}
	return s.Change2((*client.Client).CreateAccount, serial, creation).Print(confirmAccount("create"))
}

func createSeveralAccounts(s *command.Session, serial uint64, area string) error {
	var list []accountlist.Account
	for _, name := range s.Args[1:] {
		if err := accounts.CheckAccountName("NAME", names.Person(name)); err != nil {
			return s.Usagef("%v", err)
		}
		list = append(list, accountlist.Account{Name: name, Area: area, Blocked: s.Bool("blocked")})
	}
	answer, err := createAccounts(s, s.Args[0], serial, list)
	if err != nil {
		return err
	}
	return s.PrintAnswer(answer, showImported)
}

// createAccounts imports users who were named on the command line, so that it creates all or none. instance is
// the name or number that the user typed for serial.
func createAccounts(
	s *command.Session, instance string, serial uint64, list []accountlist.Account,
) (*client.Answer[apiv1.Imported], error) {
	const firstUserLine = 2 // line 1 of an imported list has the headings
	for i := range list {
		list[i].Line = firstUserLine + i
	}
	answer, err := importAccounts(s, serial, list)
	if e, ok := errors.AsType[*client.Error](err); ok && len(e.Rows) > 0 {
		e.Detail = fmt.Sprintf("%d of the %d users can't be added to instance %s, so nobody was:",
			len(e.Rows), len(list), instance)
		e.Next = "Repeat the command without these names."
		for _, row := range e.Rows {
			e.Detail += "\n" + explainRejectedRow(row, list)
			if row.Code == apiv1.CodeSeatLimitReached {
				e.Next = "`licet instance list` shows each allocation and its active users. If an instance has more " +
					"users than its allocation, block some there. Otherwise, make room with " +
					"`licet instance update " + instance + " --allocate NUMBER`."
			}
		}
	}
	return answer, err
}

func setAccountState(state apiv1.AccountState) func(*command.Session) error {
	return func(s *command.Session) error { return updateAccounts(s, apiv1.AccountChange{State: &state}) }
}

// updateAccounts makes the same change to each user that the arguments name.
func updateAccounts(s *command.Session, change apiv1.AccountChange) error {
	serial, err := readSerial(s)
	if err != nil {
		return err
	}
	users := s.Args[1:]
	if len(users) > 1 {
		if err := checkNamedAccounts(s, serial); err != nil {
			return err
		}
	}
	for _, name := range users {
		if err := updateAccount(s, serial, name, change); err != nil {
			return err
		}
	}
	return nil
}

// checkNamedAccounts finds a mistyped name before a command that sends several requests changes the first user.
func checkNamedAccounts(s *command.Session, serial uint64) error {
	if s.IsSet("request-id") || s.IsSet("if-revision") {
		return s.Usagef("--request-id and --if-revision apply to one user; omit them")
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	for _, name := range s.Args[1:] {
		if _, err := c.Account(s.Ctx(), serial, name); err != nil {
			return err
		}
	}
	return nil
}

func accountUpdate(s *command.Session) error {
	if !s.IsSet("area") && !s.IsSet("to") {
		return s.Usagef("--area or --to is missing")
	}
	if s.Bool("with-licenses") && s.IsSet("area") {
		return s.Usagef("--with-licenses needs --to, and can't move licenses to another area")
	}
	if err := s.CheckFlag("area", signed.CheckName); err != nil {
		return err
	}
	if s.IsSet("to") {
		return moveAccounts(s)
	}
	return updateAccounts(s, apiv1.AccountChange{Area: new(s.String("area"))})
}

// moveAccounts moves users to the instance of --to.
func moveAccounts(s *command.Session) error {
	if s.IsSet("if-revision") {
		return s.Usagef("--if-revision applies to one user in one instance; omit it")
	}
	from, fromErr := readSerial(s)
	to, toErr := ResolveSerial(s, s.String("to"))
	if err := cmp.Or(fromErr, toErr); err != nil {
		return err
	}

	move := apiv1.AccountMove{To: to, Users: s.Args[1:], Area: s.String("area"), WithLicenses: s.Bool("with-licenses")}
	err := s.Change2((*client.Client).MoveAccounts, from, move).Print(func(p *command.Page, x apiv1.Imported) {
		users := humanize.Plural(x.Active+x.Blocked, "user")
		p.Confirm("move", "%s from instance %s to %s", users, s.Args[0], s.String("to"))
		if move.WithLicenses && !p.DryRun {
			p.Line("`licet instance key` prints each instance's new license key.")
		}
	})
	e, ok := errors.AsType[*client.Error](err)
	if ok && e.Code == apiv1.CodeSeatLimitReached && !move.WithLicenses && move.Area == "" {
		e.Next = "Add --with-licenses, so that the users take their licenses with them."
	}
	return err
}

func accountRename(s *command.Session, serial uint64) error {
	return updateAccount(s, serial, s.Args[1], apiv1.AccountChange{Name: &s.Args[2], Merge: s.Bool("merge")})
}

func accountDelete(s *command.Session, serial uint64) error {
	return s.Change2((*client.Client).DeleteAccount, serial, s.Args[1]).Print(confirmAccount("delete"))
}

// confirmAccount returns the print function of a verb, which is "create" or "delete".
func confirmAccount(verb string) func(*command.Page, apiv1.AccountChanged) {
	return command.BriefOrDetailed(func(p *command.Page, result apiv1.AccountChanged) {
		p.Confirm(verb, "user %s; area %s has %d of %d seats in use", result.Account.Name, result.Account.Area,
			result.Totals.Active, result.Totals.Maximum)
	}, showAccountChange)
}

// updateAccount changes an existing user, and prints the old and the new values.
func updateAccount(s *command.Session, serial uint64, name string, change apiv1.AccountChange) error {
	before, err := s.Query2((*client.Client).Account, serial, name).BeforeUpdate()
	if err != nil {
		return err
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.AccountChanged], error) {
		answer, err := c.ChangeAccount(ctx, serial, name, change)
		if err == nil && change.State != nil && answer.Value.Account.State != *change.State {
			s.Note("%s %s", name, noun.StaysUnlisted)
		}
		return answer, err
	}
	comparedFields := func(x apiv1.Account) any {
		return map[string]string{
			"name":   x.Name,
			"area":   x.Area,
			"state":  noun.AccountState(x).Code,
			"exempt": noun.DormancyExemption(x),
		}
	}
	return s.ChangeFunc(send).Print(command.BriefOrDetailed(func(p *command.Page, x apiv1.AccountChanged) {
		if before.Name == "" { // the first attempt of this request has renamed the user
			before = x.Account
			before.Name = name
		}
		p.ConfirmUpdate("user "+before.Name, noun.Changes(comparedFields(before), comparedFields(x.Account)))
	}, showAccountChange))
}

func accountShow(s *command.Session, serial uint64) error {
	return s.Query2((*client.Client).Account, serial, s.Args[1]).Print(func(p *command.Page, x apiv1.Account) {
		showAccount(p, apiv1.AccountChanged{Account: x})
	})
}

func accountList(s *command.Session, serial uint64) error { return printAccounts(s, serial) }

func printAccounts(s *command.Session, serial uint64, filters ...client.ReadOption) error {
	read := func(c *client.Client, after string, o []client.ReadOption) (*client.Answer[apiv1.AccountList], error) {
		return c.Accounts(s.Ctx(), serial, client.AccountPage{After: after}, slices.Concat(o, filters)...)
	}
	return s.QueryPages(read).Print(func(p *command.Page, list apiv1.AccountList) {
		for n := range list.Accounts {
			markProviderBlock(p, &list.Accounts[n])
		}
		p.PrintList(noun.AccountColumns, list.Accounts)
	})
}

func accountTotals(s *command.Session) error {
	if s.IsSet("contract") == (len(s.Args) > 0) {
		return s.Usagef("pass either INSTANCE or --contract")
	}
	show := func(p *command.Page, x apiv1.Totals) { showTotals(p, x.Areas) }
	if s.IsSet("contract") {
		if err := s.CheckFlag("contract", signed.CheckContractName); err != nil {
			return err
		}
		return s.Query1((*client.Client).ContractTotals, s.String("contract")).Print(show)
	}
	serial, err := readSerial(s)
	if err != nil {
		return err
	}
	return s.Query1((*client.Client).InstanceTotals, serial).Print(show)
}

func showAccountChange(p *command.Page, result apiv1.AccountChanged) {
	showAccount(p, result)
	p.Line("")
	showTotals(p, map[string]apiv1.AreaTotals{result.Account.Area: result.Totals})
}

// markProviderBlock corrects the displayed reason for a user whom the identity provider has deactivated. The API
// gives the reason "admin", as if an administrator had blocked them. Scripts rely on that, so only people see the
// correction.
func markProviderBlock(p *command.Page, a *apiv1.Account) {
	if p.Short && a.Deactivated {
		a.Reason = "identity provider"
	}
}

func showAccount(p *command.Page, result apiv1.AccountChanged) {
	account := result.Account
	markProviderBlock(p, &account)
	var state any = noun.AccountState(account)
	if result.Deleted {
		state = "deleted"
	}
	fields := []any{
		"instance", account.Serial,
		"account", account.Name,
		"area", account.Area,
		"state", state,
		"created", account.Created,
		"changed", account.Changed,
	}
	if account.Exempt {
		fields = append(fields, "never dormant", noun.Prose(noun.DormancyExemption(account)))
	}
	if account.Login != nil {
		loginState := noun.Textf("allowed")
		if !account.Login.Allowed {
			loginState = noun.Textf("%s (%s)", p.ChooseWording("refused|denied"), noun.Words(account.Login.Reason))
		}
		fields = append(fields, "login", loginState, "last login", noun.LastLogin(account))
	}
	p.Fields(fields...)
}

func showTotals(p *command.Page, areas map[string]apiv1.AreaTotals) {
	var rows [][]any
	for _, name := range slices.Sorted(maps.Keys(areas)) {
		x := areas[name]
		rows = append(rows, []any{name, x.Maximum, x.Active, x.Blocked})
	}
	p.Table([]string{"AREA", "MAXIMUM", "ACTIVE", "BLOCKED"}, rows)
}

func accountImportVerb() command.Verb {
	return command.Verb{
		Name: "import", Usage: "import named users from a CSV or Excel file, all or none",
		Args: []string{"INSTANCE", "FILE"}, Run: command.WithArg(readSerial, accountImport),
		Flags: command.WriteFlags(append(columnFlags(),
			command.StringFlag("area",
				"`AREA` for all users (default: the file's area column, or the instance's only area)"))...),
		About: "FILE is an unmodified user export from Entra ID, Microsoft 365, Google Workspace, Okta or\n" +
			"Active Directory, or your own file with the columns \"name\", \"area\" and optionally\n" +
			"\"account state\" (Yes for active, No for blocked). If FILE is -, licet reads standard input.\n" +
			"licet reports which columns it used. If it can't tell, it says which flag to add. A file can\n" +
			"list up to 250,000 users.",
	}
}

func accountExportVerb() command.Verb {
	return command.Verb{
		Name: "export", Usage: "list the named users in the CSV format that import and sync read",
		Args: []string{"INSTANCE"}, Run: command.WithArg(readSerial, accountExport),
		Flags: command.ReadFlags(command.StringFlag("out", "write to `FILE`, which only you can read")),
		About: "The output is CSV, unless -o names a workbook. With --out, the file is ready to open in\n" +
			"Excel: it is a workbook if its name ends in .xlsx, and otherwise CSV, with a byte-order mark if\n" +
			"it contains non-ASCII characters.",
	}
}

func accountExport(s *command.Session, serial uint64) error {
	answer, err := s.Query1((*client.Client).ExportAccounts, serial).Send()
	if err != nil {
		return err
	}
	file := s.String("out")
	if file == "" && command.IsWorkbook(s.String("output")) {
		file = s.String("output")
	}
	if file == "" {
		return s.Write(answer.Value)
	}
	sheet, err := formatExport(file, answer.Value)
	if err != nil {
		return err
	}
	if err := s.Save(file, sheet, command.SecretMode); err != nil {
		return err
	}
	s.Note("wrote %d bytes to %s", len(sheet), file)
	if answer.Revision != 0 {
		s.Note("the list is at revision %d, which you can pass to `licet account sync --if-revision`", answer.Revision)
	}
	return nil
}

func accountImport(s *command.Session, serial uint64) error {
	file, err := readAccounts(s, serial, s.String("area"))
	if err != nil {
		return err
	}
	answer, err := importAccounts(s, serial, file.Accounts)
	if err != nil {
		return withRejectedRows(err, file.Accounts)
	}
	answer.Raw = withColumns(answer.Raw, file) // the JSON output also says which of the file's columns were read
	return s.PrintAnswer(answer, showImported)
}

// importAccounts creates all users of a list, or none. A long list is staged; see maxUnstagedBytes.
func importAccounts(
	s *command.Session, serial uint64, list []accountlist.Account,
) (*client.Answer[apiv1.Imported], error) {
	// The cluster's errors name lines, so the CSV must have each user on the same line as the original file. Write
	// returns nil if that is impossible. Such a list is staged too, because staged users carry their line numbers.
	text := accountlist.Write(list)
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Imported], error) {
		if text != nil && len(text) <= maxUnstagedBytes {
			return c.ImportAccounts(ctx, serial, text)
		}
		apply := func(l apiv1.StagedList) (*client.Answer[apiv1.Imported], error) {
			return c.ImportStaged(ctx, serial, l)
		}
		return stageAndApply(ctx, s, c, serial, accountlist.Staged(list), apply)
	}
	return s.ChangeFunc(send).Send()
}

func showImported(p *command.Page, x apiv1.Imported) {
	p.Confirm("create", "%d active and %d blocked users", x.Active, x.Blocked)
}
