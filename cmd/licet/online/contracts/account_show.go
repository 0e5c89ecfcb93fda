package contracts

import (
	"maps"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// This file shows, lists and counts accounts. An account is a named user of an instance: one installation of an
// application, identified by its serial number. Each user belongs to an area, which is a category of users.

func accountShow(s *command.Session) error {
	serial, err := readSerial(s)
	if err != nil {
		return err
	}
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Account], error) {
		return c.Account(s.Ctx(), serial, s.Args[1], o...)
	}
	const notDeleted = false
	return command.ReadAndPrint(s, read, func(p *command.Page, x apiv1.Account) { showAccount(p, x, notDeleted) })
}

func accountList(s *command.Session) error {
	serial, err := readSerial(s)
	if err != nil {
		return err
	}
	return printAccounts(s, serial)
}

func printAccounts(s *command.Session, serial uint64, filters ...client.ReadOption) error {
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.AccountList], error) {
		return command.FetchAllPages(func(after string) (*client.Answer[apiv1.AccountList], error) {
			return c.Accounts(s.Ctx(), serial, client.AccountPage{After: after}, slices.Concat(o, filters)...)
		}, func(l *apiv1.AccountList) string { return l.Next })
	}
	return command.ReadAndPrint(s, read, func(p *command.Page, list apiv1.AccountList) {
		for n := range list.Accounts {
			markProviderBlock(p, &list.Accounts[n])
		}
		command.PrintList(p, noun.AccountColumns, list.Accounts)
	})
}

func accountTotals(s *command.Session) error {
	serial, err := readSerial(s)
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

func printTotals(
	s *command.Session, read func(*client.Client, []client.ReadOption) (*client.Answer[apiv1.Totals], error),
) error {
	a, err := command.Read(s, read)
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, x apiv1.Totals) { showTotals(p, x.Areas) })
}

func showAccountChange(p *command.Page, result apiv1.AccountChanged) {
	showAccount(p, result.Account, result.Deleted)
	p.Line("")
	showTotals(p, map[string]apiv1.AreaTotals{result.Account.Area: result.Totals})
}

// markProviderBlock corrects the displayed reason for a user whom the identity provider has deactivated. The API
// gives the reason "admin", as if an administrator had blocked them. Scripts rely on that, so only people see the
// correction.
func markProviderBlock(p *command.Page, a *apiv1.Account) {
	isForPeople := p.Short
	if isForPeople && a.Deactivated {
		a.Reason = "identity provider"
	}
}

func showAccount(p *command.Page, account apiv1.Account, deleted bool) {
	markProviderBlock(p, &account)
	state := noun.AccountState(account).Code
	if deleted {
		state = "deleted"
	}
	fields := []string{
		"instance", humanize.FormatUint(account.Serial),
		"account", account.Name,
		"area", account.Area,
		"state", state,
		"created", humanize.FormatTime(account.Created),
		"changed", humanize.FormatTime(account.Changed),
	}
	if account.Exempt {
		fields = append(fields, "never dormant", noun.DormancyExemption(account))
	}
	if account.Login != nil {
		loginState := "allowed"
		if !account.Login.Allowed {
			// Scripts get "refused", as in earlier releases, and people get "denied".
			loginState = p.ChooseWording("refused|denied") + " (" + account.Login.Reason + ")"
		}
		fields = append(fields, "login", loginState, "last login", noun.FormatValue(noun.LastLogin(account)))
	}
	p.Fields(fields...)
}

func showTotals(p *command.Page, areas map[string]apiv1.AreaTotals) {
	var rows [][]string
	for _, name := range slices.Sorted(maps.Keys(areas)) {
		x := areas[name]
		rows = append(rows, []string{
			name, humanize.FormatUint(x.Maximum), humanize.FormatUint(x.Active), humanize.FormatUint(x.Blocked),
		})
	}
	p.Table([]string{"AREA", "MAXIMUM", "ACTIVE", "BLOCKED"}, rows)
}
