package console

import (
	"bytes"
	"context"
	"encoding/csv"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
)

func (v *visit) accountTable(p *page, serial uint64) {
	empty := "No user matches your search."
	if v.query.Get("find") == "" {
		empty = "This instance has no users yet."
	}
	s := p.table("Named users", empty, noun.AccountColumns.Titles("")...)
	here := address("instances", serial)
	reports := false
	list(v, s, "after", pageRows, func(after string, limit int) (string, error) {
		a, err := v.api.Accounts(v.ctx, serial, client.AccountPage{After: after, Limit: limit}, v.search(), local)
		reports = client.CodeOf(err) == apiv1.CodeInstanceReports
		if err != nil {
			return "", err
		}
		for _, x := range a.Value.Accounts {
			who := asking("account", x.Name)
			verb := "Unblock"
			if x.State == apiv1.AccountStateActive {
				verb = "Block"
			}
			actions := v.offer(roles.MayKeepAccounts,
				link{Text: verb, To: here + "/" + strings.ToLower(verb) + who, Of: x.Name},
				link{Text: "Delete", To: here + "/delete" + who, Of: x.Name})
			first := v.add(s, noun.AccountColumns.Values(x, actions))
			*first = v.person(x.Name)
		}
		return a.Value.Next, nil
	})
	if reports {
		s.Empty = "The application manages its own users and reports only their number. " +
			"Block or delete users in the application."
		return
	}
	p.Filter = v.finder("Find a user")
	p.Actions = slices.Concat(
		v.offer(roles.MayKeepAccounts, link{Text: "Add a user", To: here + "/add"},
			link{Text: "Import users", To: here + "/import"}),
		[]link{{Text: "Dormant users", To: here + "/dormant"}, {Text: "Download the list", To: here + "/accounts.xlsx"}},
		p.Actions)
}

func downloadAccounts(v *visit) (*page, error) {
	a, err := v.api.ExportAccounts(v.ctx, v.id(), local)
	if err != nil {
		return nil, err
	}
	rows, err := csv.NewReader(bytes.NewReader(a.Value)).ReadAll()
	if err != nil {
		return nil, err
	}
	return v.spreadsheet(fmt.Sprint("accounts-", v.id()), rows)
}

func addAccount(v *visit) (*form, error) {
	x, err := v.instance()
	if err != nil {
		return nil, err
	}
	var account apiv1.AccountCreation
	f := &form{Title: "Add a user to " + x.Name, Verb: "Add the user", Back: address("instances", x.Serial)}
	f.line("name", "Name", &account.Name).required().about(apiv1.CodeAccountExists).
		hint("The name that the user logs in with.")
	f.choice("area", "Area", &account.Area, sorted(x.Areas)...).about(apiv1.CodeSeatLimitReached, apiv1.CodeAreaOverAllocation)
	f.do = func(ctx context.Context) (string, error) {
		_, err := v.api.CreateAccount(ctx, x.Serial, account)
		return "User " + account.Name + " was added.", err
	}
	return f, nil
}

func blockAccount(v *visit) (*form, error) {
	return v.accountForm("Block", "blocked", "won't be able to log in until you unblock them",
		v.setState(apiv1.AccountStateBlocked)), nil
}

func unblockAccount(v *visit) (*form, error) {
	return v.accountForm("Unblock", "unblocked", "will be able to log in again", v.setState(apiv1.AccountStateActive)),
		nil
}

func deleteAccount(v *visit) (*form, error) {
	return v.accountForm("Delete", "deleted", "will be permanently deleted from this instance", v.api.DeleteAccount),
		nil
}

type accountChange func(ctx context.Context, serial uint64, name string) (*client.Answer[apiv1.AccountChanged], error)

func (v *visit) setState(state apiv1.AccountState) accountChange {
	return func(ctx context.Context, serial uint64, name string) (*client.Answer[apiv1.AccountChanged], error) {
		return v.api.ChangeAccount(ctx, serial, name, apiv1.AccountChange{State: &state})
	}
}

func (v *visit) accountForm(verb, done, effect string, change accountChange) *form {
	name := v.query.Get("account")
	return &form{
		Title: verb + " " + name + "?", Verb: verb, Back: address("instances", v.id()), atOnce: true,
		try: func(dry context.Context) ([]string, error) {
			a, err := change(dry, v.id(), name)
			if err != nil {
				return nil, err
			}
			x := a.Value
			return []string{
				name + " " + effect + ".",
				fmt.Sprintf("Area %s will have %d of %d users active.", x.Account.Area, x.Totals.Active, x.Totals.Maximum),
			}, nil
		},
		do: func(ctx context.Context) (string, error) {
			_, err := change(ctx, v.id(), name)
			return name + " was " + done + ".", err
		},
	}
}
