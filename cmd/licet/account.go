package main

import (
	"context"
	"maps"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/accounts"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/noun"
)

func accountCommand(streams Streams) *cli.Command {
	one := []string{"SERIAL", "NAME"}
	area := func() cli.Flag { return &cli.StringFlag{Name: "area", Usage: "`AREA` of the account"} }
	return group("account", "accounts of an instance",
		verb{
			name: "create", usage: "create an account", args: one, run: accountCreate,
			flags: writeFlags(area(), &cli.BoolFlag{Name: "blocked", Usage: "create a blocked account, which takes no seat"}),
			about: "Only active accounts take a seat. If no seat is free, you can only create a blocked account.\n" +
				"NAME is a user name or an e-mail address.",
		}.command(streams),
		verb{name: "block", usage: "block an account; this frees its seat", args: one, flags: writeFlags(), run: accountState(apiv1.AccountStateBlocked)}.command(streams),
		verb{name: "unblock", usage: "activate a blocked account", args: one, flags: writeFlags(), run: accountState(apiv1.AccountStateActive)}.command(streams),
		verb{
			name: "move", usage: "move an account to another area", args: one, flags: writeFlags(area()), run: accountMove,
			about: "An active account needs a free seat in the new area.",
		}.command(streams),
		verb{
			name: "rename", usage: "rename an account", args: []string{"SERIAL", "NAME", "NEW"}, run: accountRename,
			flags: writeFlags(&cli.BoolFlag{Name: "merge", Usage: "combine the account with the one called NEW; it is active if one of them was"}),
			about: "The account keeps its state and its seat. If another account already has the name NEW, only --merge allows it.",
		}.command(streams),
		verb{name: "delete", usage: "delete an account for good", args: one, flags: writeFlags(), run: accountDelete}.command(streams),
		verb{name: "list", usage: "list the accounts of an instance", args: []string{"SERIAL"}, flags: viewFlags(), run: accountList}.command(streams),
		verb{name: "show", usage: "show an account", args: one, flags: viewFlags(), run: accountShow}.command(streams),
		verb{name: "totals", usage: "count the accounts of an instance by area", args: []string{"SERIAL"}, flags: viewFlags(), run: accountTotals}.command(streams),
		verb{
			name: "import", usage: "create all accounts of a CSV or Excel file, or none", args: []string{"SERIAL", "FILE"}, flags: writeFlags(), run: accountImport,
			about: "FILE has the columns name, area and, if you like, account state (Yes: active, No: blocked). - reads standard input.\n" +
				"It has up to 50,000 accounts. Errors name the line. docs/directories.md lists the forms that licet can read.",
		}.command(streams),
		verb{
			name: "export", usage: "write all accounts as CSV", args: []string{"SERIAL"}, run: accountExport,
			flags: readFlags(&cli.StringFlag{Name: "out", Usage: "write to `FILE`, which only you can read"}),
			about: "The output is CSV, whatever --output says. With --out, the file suits Excel: a workbook if its name ends in .xlsx,\n" +
				"else CSV with a byte-order mark if names have accents.",
		}.command(streams),
		accountSyncVerb().command(streams),
	)
}

// areaFlag reads --area, which must be there.
func (s *session) areaFlag() (string, error) {
	area := s.String("area")
	if err := signed.CheckName("--area", area); err != nil {
		return "", s.usagef("%v", err)
	}
	return area, nil
}

func accountCreate(s *session) error {
	serial, err := s.serial()
	if err != nil {
		return err
	}
	area, err := s.areaFlag()
	if err != nil {
		return err
	}
	creation := apiv1.AccountCreation{Name: s.args[1], Area: area}
	if s.Bool("blocked") {
		state := apiv1.AccountStateBlocked
		creation.State = &state
	}
	return s.changeAccount(func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.AccountChanged], error) {
		return c.CreateAccount(ctx, serial, creation)
	})
}

func accountState(state apiv1.AccountState) func(*session) error {
	return func(s *session) error {
		serial, err := s.serial()
		if err != nil {
			return err
		}
		return s.changeAccount(func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.AccountChanged], error) {
			return c.ChangeAccount(ctx, serial, s.args[1], apiv1.AccountChange{State: &state})
		})
	}
}

func accountMove(s *session) error {
	serial, err := s.serial()
	if err != nil {
		return err
	}
	area, err := s.areaFlag()
	if err != nil {
		return err
	}
	return s.changeAccount(func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.AccountChanged], error) {
		return c.ChangeAccount(ctx, serial, s.args[1], apiv1.AccountChange{Area: &area})
	})
}

func accountRename(s *session) error {
	serial, err := s.serial()
	if err != nil {
		return err
	}
	return s.changeAccount(func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.AccountChanged], error) {
		return c.ChangeAccount(ctx, serial, s.args[1], apiv1.AccountChange{Name: &s.args[2], Merge: s.Bool("merge")})
	})
}

func accountDelete(s *session) error {
	serial, err := s.serial()
	if err != nil {
		return err
	}
	return s.changeAccount(func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.AccountChanged], error) {
		return c.DeleteAccount(ctx, serial, s.args[1])
	})
}

func (s *session) changeAccount(send func(context.Context, *client.Client) (*client.Answer[apiv1.AccountChanged], error)) error {
	a, err := change(s, send)
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, x apiv1.AccountChanged) {
		showAccount(p, x.Account, x.Deleted)
		p.line("")
		showTotals(p, map[string]apiv1.AreaTotals{x.Account.Area: x.Totals})
	})
}

func showAccount(p *page, a apiv1.Account, deleted bool) {
	state := noun.AccountState(a).Code
	if deleted {
		state = "deleted"
	}
	fields := []string{"instance", noun.Number(a.Serial), "account", a.Name, "area", a.Area, "state", state, "created", noun.When(a.Created), "changed", noun.When(a.Changed)}
	if a.Login != nil {
		may := "allowed"
		if !a.Login.Allowed {
			may = "refused (" + a.Login.Reason + ")"
		}
		fields = append(fields, "login", may, "last login", noun.Text(noun.LastLogin(a)))
	}
	p.fields(fields...)
}

func showTotals(p *page, areas map[string]apiv1.AreaTotals) {
	var rows [][]string
	for _, name := range slices.Sorted(maps.Keys(areas)) {
		x := areas[name]
		rows = append(rows, []string{name, noun.Number(x.Maximum), noun.Number(x.Active), noun.Number(x.Blocked)})
	}
	p.table([]string{"AREA", "MAXIMUM", "ACTIVE", "BLOCKED"}, rows)
}

func accountShow(s *session) error {
	serial, err := s.serial()
	if err != nil {
		return err
	}
	a, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Account], error) {
		return c.Account(s.context(), serial, s.args[1], o...)
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, x apiv1.Account) { showAccount(p, x, false) })
}

func accountList(s *session) error {
	serial, err := s.serial()
	if err != nil {
		return err
	}
	all, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.AccountList], error) {
		return pages(func(after string) (*client.Answer[apiv1.AccountList], error) {
			return c.Accounts(s.context(), serial, client.AccountPage{After: after}, o...)
		}, func(l *apiv1.AccountList) string { return l.Next })
	})
	if err != nil {
		return err
	}
	return printAnswer(s, all, func(p *page, list apiv1.AccountList) {
		p.table(noun.Accounts.List(list.Accounts))
	})
}

func accountTotals(s *session) error {
	serial, err := s.serial()
	if err != nil {
		return err
	}
	return s.showTotals(func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Totals], error) {
		return c.InstanceTotals(s.context(), serial, o...)
	})
}

func contractTotals(s *session) error {
	if err := signed.CheckName("CONTRACT", s.args[0]); err != nil {
		return s.usagef("%v", err)
	}
	return s.showTotals(func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Totals], error) {
		return c.ContractTotals(s.context(), s.args[0], o...)
	})
}

func (s *session) showTotals(ask func(*client.Client, []client.ReadOption) (*client.Answer[apiv1.Totals], error)) error {
	a, err := read(s, ask)
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, x apiv1.Totals) { showTotals(p, x.Areas) })
}

func accountExport(s *session) error {
	serial, err := s.serial()
	if err != nil {
		return err
	}
	a, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[[]byte], error) {
		return c.ExportAccounts(s.context(), serial, o...)
	})
	if err != nil {
		return err
	}
	if file := s.String("out"); file != "" {
		sheet, err := exported(file, a.Value)
		if err != nil {
			return err
		}
		if err := s.save(file, sheet, secretMode); err != nil {
			return err
		}
		s.note("%d bytes are in %s", len(sheet), file)
		return nil
	}
	return s.write(a.Value)
}

func accountImport(s *session) error {
	serial, err := s.serial()
	if err != nil {
		return err
	}
	list, err := s.readAccounts()
	if err != nil {
		return err
	}
	text := accounts.Write(list)
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Imported], error) {
		if len(text) <= maxWholeFile {
			return c.ImportAccounts(ctx, serial, text)
		}
		return staged(ctx, s, c, serial, stagedOf(list), func(l apiv1.StagedList) (*client.Answer[apiv1.Imported], error) {
			return c.ImportStaged(ctx, serial, l)
		})
	})
	if err != nil {
		return withRows(err, list)
	}
	return printAnswer(s, a, func(p *page, x apiv1.Imported) {
		p.line("%d active and %d blocked accounts were created.", x.Active, x.Blocked)
	})
}
