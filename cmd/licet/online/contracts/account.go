package contracts

import (
	"context"
	"maps"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/accountlist"
	"github.com/licet/licet/internal/noun"
)

// Account is `licet account`.
func Account() *cli.Command {
	one := []string{"INSTANCE", "NAME"}
	area := func() cli.Flag { return &cli.StringFlag{Name: "area", Usage: "`AREA` of the account"} }
	return command.Group("account", "manage the named users of an instance",
		command.Verb{
			Name: "create", Usage: "create an account", Args: one, Run: accountCreate,
			Flags: command.WriteFlags(area(), &cli.BoolFlag{Name: "blocked", Usage: "create a blocked account, which takes no seat"}),
			About: "Only active accounts take a seat. If no seat is free, you can only create a blocked account.\n" +
				"NAME is a user name or an e-mail address.",
		}.Command(),
		command.Verb{Name: "block", Usage: "block an account; this frees its seat", Args: one, Flags: command.ReplaceFlags(), Run: accountState(apiv1.AccountStateBlocked)}.Command(),
		command.Verb{Name: "unblock", Usage: "activate a blocked account", Args: one, Flags: command.ReplaceFlags(), Run: accountState(apiv1.AccountStateActive)}.Command(),
		command.Verb{
			Name: "update", New: true, Usage: "move an account to another area", Args: one, Flags: command.ReplaceFlags(area()), Run: accountMove,
			About: "An active account needs a free seat in the new area.",
		}.Command(),
		command.Verb{
			Name: "rename", Usage: "rename an account", Args: []string{"INSTANCE", "NAME", "NEW"}, Run: accountRename,
			Flags: command.ReplaceFlags(&cli.BoolFlag{Name: "merge", Usage: "combine the account with the one called NEW; it is active if one of them was"}),
			About: "The account keeps its state and its seat. If another account already has the name NEW, only --merge allows it.",
		}.Command(),
		command.Verb{Name: "delete", Usage: "delete an account for good", Args: one, Flags: command.WriteFlags(), Run: accountDelete}.Command(),
		command.Verb{Name: "list", Usage: "list the accounts of an instance", Args: []string{"INSTANCE"}, Flags: command.ViewFlags(), Run: accountList}.Command(),
		command.Verb{Name: "show", Usage: "show an account", Args: one, Flags: command.ViewFlags(), Run: accountShow}.Command(),
		command.Verb{Name: "totals", Usage: "count the accounts of an instance by area", Args: []string{"INSTANCE"}, Flags: command.ViewFlags(), Run: accountTotals}.Command(),
		command.Verb{
			Name: "import", Usage: "create all accounts of a CSV or Excel file, or none", Args: []string{"INSTANCE", "FILE"}, Run: accountImport,
			Flags: command.WriteFlags(append(columnFlags(), &cli.StringFlag{Name: "area", Usage: "`AREA` of all accounts (default: the column area, or the instance's only area)"})...),
			About: "FILE is the user list of Entra ID, Microsoft 365, Google Workspace, Okta or Active Directory as it was saved, or has the\n" +
				"columns name, area and, if you like, account state (Yes: active, No: blocked). - reads standard input.\n" +
				"licet says which columns it used, and asks for a flag where it can't tell. A list has up to 250,000 accounts.",
		}.Command(),
		command.Verb{
			Name: "export", Usage: "write all accounts as CSV", Args: []string{"INSTANCE"}, Run: accountExport,
			Flags: command.ReadFlags(&cli.StringFlag{Name: "out", Usage: "write to `FILE`, which only you can read"}),
			About: "The output is CSV, whatever --output says. With --out, the file suits Excel: a workbook if its name ends in .xlsx,\n" +
				"else CSV with a byte-order mark if names have accents.",
		}.Command(),
		accountSyncVerb().Command(),
		accountDormant(),
	)
}

// areaFlag reads --area, which must be there.
func areaFlag(s *command.Session) (string, error) {
	area := s.String("area")
	if err := signed.CheckName("--area", area); err != nil {
		return "", s.Usagef("%v", err)
	}
	return area, nil
}

func accountCreate(s *command.Session) error {
	serial, err := serialOf(s)
	if err != nil {
		return err
	}
	area, err := areaFlag(s)
	if !s.IsSet("area") {
		area, err = onlyAreaOfInstance(s, "--area", serial)
	}
	if err != nil {
		return err
	}
	creation := apiv1.AccountCreation{Name: s.Args[1], Area: area}
	if s.Bool("blocked") {
		state := apiv1.AccountStateBlocked
		creation.State = &state
	}
	return changeAccount(s, "create", func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.AccountChanged], error) {
		return c.CreateAccount(ctx, serial, creation)
	})
}

func accountState(state apiv1.AccountState) func(*command.Session) error {
	return func(s *command.Session) error {
		serial, err := serialOf(s)
		if err != nil {
			return err
		}
		return updateAccount(s, serial, apiv1.AccountChange{State: &state})
	}
}

func accountMove(s *command.Session) error {
	serial, err := serialOf(s)
	if err != nil {
		return err
	}
	area, err := areaFlag(s)
	if err != nil {
		return err
	}
	return updateAccount(s, serial, apiv1.AccountChange{Area: &area})
}

func accountRename(s *command.Session) error {
	serial, err := serialOf(s)
	if err != nil {
		return err
	}
	return updateAccount(s, serial, apiv1.AccountChange{Name: &s.Args[2], Merge: s.Bool("merge")})
}

func accountDelete(s *command.Session) error {
	serial, err := serialOf(s)
	if err != nil {
		return err
	}
	return changeAccount(s, "delete", func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.AccountChanged], error) {
		return c.DeleteAccount(ctx, serial, s.Args[1])
	})
}

// changeAccount creates or deletes an account.
func changeAccount(s *command.Session, verb string, send func(context.Context, *client.Client) (*client.Answer[apiv1.AccountChanged], error)) error {
	a, err := command.Change(s, send)
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, command.BriefOr(func(p *command.Page, x apiv1.AccountChanged) {
		p.Done(verb, "account %s; area %s has %d of %d active", x.Account.Name, x.Account.Area, x.Totals.Active, x.Totals.Maximum)
	}, showAccountChange))
}

// updateAccount changes the account that the second argument names.
func updateAccount(s *command.Session, serial uint64, change apiv1.AccountChange) error {
	before, err := command.Before(s, func(c *client.Client) (*client.Answer[apiv1.Account], error) {
		return c.Account(s.Ctx(), serial, s.Args[1])
	})
	if err != nil {
		return err
	}
	a, err := command.Change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.AccountChanged], error) {
		return c.ChangeAccount(ctx, serial, s.Args[1], change)
	})
	if err != nil {
		return err
	}
	fields := func(x apiv1.Account) any {
		return map[string]string{"name": x.Name, "area": x.Area, "state": noun.AccountState(x).Code, "exempt": noun.Exemption(x)}
	}
	return command.PrintAnswer(s, a, command.BriefOr(func(p *command.Page, x apiv1.AccountChanged) {
		p.Updated("account "+before.Name, noun.Changes(fields(before), fields(x.Account)))
	}, showAccountChange))
}

func showAccountChange(p *command.Page, x apiv1.AccountChanged) {
	showAccount(p, x.Account, x.Deleted)
	p.Line("")
	showTotals(p, map[string]apiv1.AreaTotals{x.Account.Area: x.Totals})
}

func showAccount(p *command.Page, a apiv1.Account, deleted bool) {
	state := noun.AccountState(a).Code
	if deleted {
		state = "deleted"
	}
	fields := []string{"instance", noun.Number(a.Serial), "account", a.Name, "area", a.Area, "state", state, "created", noun.When(a.Created), "changed", noun.When(a.Changed)}
	if a.Exempt {
		fields = append(fields, "never dormant", noun.Exemption(a))
	}
	if a.Login != nil {
		may := "allowed"
		if !a.Login.Allowed {
			may = "refused (" + a.Login.Reason + ")"
		}
		fields = append(fields, "login", may, "last login", noun.Text(noun.LastLogin(a)))
	}
	p.Fields(fields...)
}

func showTotals(p *command.Page, areas map[string]apiv1.AreaTotals) {
	var rows [][]string
	for _, name := range slices.Sorted(maps.Keys(areas)) {
		x := areas[name]
		rows = append(rows, []string{name, noun.Number(x.Maximum), noun.Number(x.Active), noun.Number(x.Blocked)})
	}
	p.Table([]string{"AREA", "MAXIMUM", "ACTIVE", "BLOCKED"}, rows)
}

func accountShow(s *command.Session) error {
	serial, err := serialOf(s)
	if err != nil {
		return err
	}
	a, err := command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Account], error) {
		return c.Account(s.Ctx(), serial, s.Args[1], o...)
	})
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, x apiv1.Account) { showAccount(p, x, false) })
}

func accountList(s *command.Session) error {
	serial, err := serialOf(s)
	if err != nil {
		return err
	}
	return printAccounts(s, serial)
}

func printAccounts(s *command.Session, serial uint64, only ...client.ReadOption) error {
	all, err := command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.AccountList], error) {
		return command.Pages(func(after string) (*client.Answer[apiv1.AccountList], error) {
			return c.Accounts(s.Ctx(), serial, client.AccountPage{After: after}, slices.Concat(o, only)...)
		}, func(l *apiv1.AccountList) string { return l.Next })
	})
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, all, func(p *command.Page, list apiv1.AccountList) {
		command.List(p, noun.Accounts, list.Accounts)
	})
}

func accountTotals(s *command.Session) error {
	serial, err := serialOf(s)
	if err != nil {
		return err
	}
	return printTotals(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Totals], error) {
		return c.InstanceTotals(s.Ctx(), serial, o...)
	})
}

func contractTotals(s *command.Session) error {
	if err := signed.CheckContractName("CONTRACT", s.Args[0]); err != nil {
		return s.Usagef("%v", err)
	}
	return printTotals(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Totals], error) {
		return c.ContractTotals(s.Ctx(), s.Args[0], o...)
	})
}

func printTotals(s *command.Session, ask func(*client.Client, []client.ReadOption) (*client.Answer[apiv1.Totals], error)) error {
	a, err := command.Read(s, ask)
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, x apiv1.Totals) { showTotals(p, x.Areas) })
}

func accountExport(s *command.Session) error {
	serial, err := serialOf(s)
	if err != nil {
		return err
	}
	a, err := command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[[]byte], error) {
		return c.ExportAccounts(s.Ctx(), serial, o...)
	})
	if err != nil {
		return err
	}
	if file := s.String("out"); file != "" {
		sheet, err := exported(file, a.Value)
		if err != nil {
			return err
		}
		if err := s.Save(file, sheet, command.SecretMode); err != nil {
			return err
		}
		s.Note("%d bytes are in %s", len(sheet), file)
		if a.Revision != 0 {
			s.Note("the list has revision %d, for `licet account sync --if-revision`", a.Revision)
		}
		return nil
	}
	return s.Write(a.Value)
}

func accountImport(s *command.Session) error {
	serial, err := serialOf(s)
	if err != nil {
		return err
	}
	file, err := readAccounts(s, serial, s.String("area"))
	if err != nil {
		return err
	}
	list := file.Accounts
	text := accountlist.Write(list)
	a, err := command.Change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Imported], error) {
		if text != nil && len(text) <= maxWholeFile {
			return c.ImportAccounts(ctx, serial, text)
		}
		return staged(ctx, s, c, serial, stagedOf(list), func(l apiv1.StagedList) (*client.Answer[apiv1.Imported], error) {
			return c.ImportStaged(ctx, serial, l)
		})
	})
	if err != nil {
		return withRows(err, list)
	}
	a.Raw = withColumns(a.Raw, file)
	return command.PrintAnswer(s, a, func(p *command.Page, x apiv1.Imported) {
		p.Line("%d active and %d blocked accounts were created.", x.Active, x.Blocked)
	})
}
