package api

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/names"
)

// Names are brought into their one form here, before a command or a query is made of them (rule N1). What builds stored that kept
// names as they were given keeps its spelling, and is found by any.

// typed has a name checked as it is once it is in its one form.
func typed(check func(field, name string) error) func(field, text string) error {
	return func(field, text string) error { return check(field, names.Person(text)) }
}

// stored is the name of the account that somebody means: the one form of what was typed, unless an account has another spelling.
func stored(v *fsm.View, serial uint64, name string) string {
	if spellings := names.Spellings(name); len(spellings) > 1 {
		for _, spelled := range spellings {
			if a, refused := v.Account(serial, spelled); refused == nil {
				return a.Name
			}
		}
	}
	return names.Person(name)
}

// areasOf finds the area that somebody means among those of a contract; "" is that of the instance. Capitals don't matter, unless there are two areas
// that differ by them alone.
func areasOf(v *fsm.View, contract string, serial uint64) func(typed string) string {
	if i, refused := v.Instance(serial); contract == "" && refused == nil {
		contract = i.Contract
	}
	c, ok := v.Contract(contract)
	if !ok {
		return func(typed string) string { return typed }
	}
	return func(typed string) string {
		meant := typed
		for _, area := range c.Users {
			switch {
			case area.Name == typed:
				return typed
			case !strings.EqualFold(area.Name, typed):
			case meant != typed:
				return typed
			default:
				meant = area.Name
			}
		}
		return meant
	}
}

// accountsOf are all accounts of one person in an instance: mostly one.
func accountsOf(v *fsm.View, serial uint64, name string) (list []*fsm.Account) {
	for _, spelled := range names.Spellings(name) {
		if a, refused := v.Account(serial, spelled); refused == nil {
			list = append(list, a)
		}
	}
	return list
}

// speller says what becomes of the names in a command.
type speller struct {
	person  func(name string) string
	account func(serial uint64, name string) string
	areas   func(contract string, serial uint64) func(name string) string
	ask     func(*fsmpb.Checkout)
}

// forState writes names as the state has them.
func forState(v *fsm.View) speller {
	return speller{
		names.Person,
		func(serial uint64, name string) string { return stored(v, serial, name) },
		func(contract string, serial uint64) func(string) string { return areasOf(v, contract, serial) },
		func(ask *fsmpb.Checkout) { spellAsk(v, ask) },
	}
}

// spellAsk has a pool's lists know who asks, and his ticket know the machine on which he waits.
func spellAsk(v *fsm.View, ask *fsmpb.Checkout) {
	if v.Rules() == 0 {
		// No contract can ask for it yet, and older versions, which may take over again, can't read it.
		ask.ReleasedMs = 0
	}
	one := names.Person(ask.User)
	if spellings := names.Spellings(ask.User); len(spellings) > 1 {
		one = v.Listed(ask.Pool, ask.Product, append([]string{one}, spellings...))
	}
	ask.User = one
	if !ask.Queue {
		return
	}
	if client := v.Awaited(ask); client != "" && names.Machine(client) == names.Machine(ask.Client) {
		ask.Client = client
	}
}

func (x speller) write(body *fsmpb.Body) {
	switch k := body.GetKind().(type) {
	case *fsmpb.Body_Checkout:
		x.ask(k.Checkout)
	case *fsmpb.Body_Bulk:
		for _, item := range k.Bulk.Items {
			x.write(item)
		}
	case *fsmpb.Body_CreateInstance:
		x.allocation(k.CreateInstance.Contract, 0, k.CreateInstance.Allocation)
	case *fsmpb.Body_ResizeInstance:
		x.allocation("", k.ResizeInstance.Serial, k.ResizeInstance.Allocation)
	case *fsmpb.Body_PutPool:
		x.pool(k.PutPool.Pool)
	case *fsmpb.Body_CreateToken:
		if scope := k.CreateToken.Scope; scope.GetUser() != "" {
			scope.User = x.person(scope.User)
		}
	case *fsmpb.Body_SetResponsible:
		k.SetResponsible.Address = x.person(k.SetResponsible.Address)
	case *fsmpb.Body_TestNotice:
		k.TestNotice.Address = x.person(k.TestNotice.Address)
	case *fsmpb.Body_PutSettings:
		if address := k.PutSettings.GetSettings().GetOperatorAddress(); address != "" {
			k.PutSettings.Settings.OperatorAddress = proto.String(x.person(address))
		}
	default:
		x.writeAccounts(body)
	}
}

// writeAccounts leaves staged lists as they are: they are named by a sum over what was sent. See respelled.
func (x speller) writeAccounts(body *fsmpb.Body) {
	switch k := body.GetKind().(type) {
	case *fsmpb.Body_CreateAccount:
		k.CreateAccount.Name = x.account(k.CreateAccount.Serial, k.CreateAccount.Name)
		k.CreateAccount.Area = x.areas("", k.CreateAccount.Serial)(k.CreateAccount.Area)
	case *fsmpb.Body_AddReported:
		k.AddReported.Area = x.areas("", k.AddReported.Serial)(k.AddReported.Area)
	case *fsmpb.Body_BlockAccount:
		k.BlockAccount.Name = x.account(k.BlockAccount.Serial, k.BlockAccount.Name)
	case *fsmpb.Body_UnblockAccount:
		k.UnblockAccount.Name = x.account(k.UnblockAccount.Serial, k.UnblockAccount.Name)
	case *fsmpb.Body_MoveAccount:
		k.MoveAccount.Name = x.account(k.MoveAccount.Serial, k.MoveAccount.Name)
		k.MoveAccount.Area = x.areas("", k.MoveAccount.Serial)(k.MoveAccount.Area)
	case *fsmpb.Body_DeleteAccount:
		k.DeleteAccount.Name = x.account(k.DeleteAccount.Serial, k.DeleteAccount.Name)
	case *fsmpb.Body_RenameAccount:
		k.RenameAccount.Name = x.account(k.RenameAccount.Serial, k.RenameAccount.Name)
		k.RenameAccount.NewName = x.account(k.RenameAccount.Serial, k.RenameAccount.NewName)
	case *fsmpb.Body_ImportAccounts:
		x.list(k.ImportAccounts.Serial, k.ImportAccounts.Accounts)
	case *fsmpb.Body_SyncAccounts:
		x.list(k.SyncAccounts.Serial, k.SyncAccounts.Accounts)
		find := x.areas("", k.SyncAccounts.Serial)
		for i, area := range k.SyncAccounts.Areas {
			k.SyncAccounts.Areas[i] = find(area)
		}
	}
}

func (x speller) list(serial uint64, list []*fsmpb.ListedAccount) {
	find := x.areas("", serial)
	for _, a := range list {
		a.Name, a.Area = x.account(serial, a.Name), find(a.Area)
	}
}

func (x speller) allocation(contract string, serial uint64, list []*fsmpb.Quantity) {
	find := x.areas(contract, serial)
	for _, q := range list {
		q.Name = find(q.Name)
	}
}

func (x speller) pool(p *fsmpb.Pool) {
	x.restriction(p.GetRestriction())
	for _, product := range p.GetProducts() {
		x.restriction(product.Restriction)
		for _, r := range product.Reservations {
			x.each(r.Users, r.Domains)
		}
	}
}

func (x speller) restriction(r *fsmpb.Restriction) {
	x.each(r.GetIncludeEmails(), r.GetExcludeEmails(), r.GetIncludeDomains(), r.GetExcludeDomains())
}

func (x speller) each(lists ...[]string) {
	for _, list := range lists {
		for i := range list {
			list[i] = x.person(list[i])
		}
	}
}

// spellRename writes a rename of which both names are one person's: the account that has another spelling gets this one.
func spellRename(v *fsm.View, cmd *fsmpb.RenameAccount) {
	cmd.Name, cmd.NewName = names.Person(cmd.Name), names.Person(cmd.NewName)
	for _, a := range accountsOf(v, cmd.Serial, cmd.Name) {
		if names.LowerASCII(a.Name) != names.LowerASCII(cmd.NewName) {
			cmd.Name = a.Name
			return
		}
	}
}

// spell brings the names of a command into the form in which the state knows them.
func spell(v *fsm.View, body *fsmpb.Body) {
	if cmd := body.GetRenameAccount(); cmd != nil && names.Key(cmd.Name) == names.Key(cmd.NewName) {
		spellRename(v, cmd)
		return
	}
	if v.Rules() < fsm.RulesOfApplications {
		// Older versions, which may take over again, can't read them, and a nightly sync must go on meanwhile.
		for _, a := range slices.Concat(body.GetImportAccounts().GetAccounts(), body.GetSyncAccounts().GetAccounts(), body.GetStageAccounts().GetAccounts()) {
			a.ExternalId = ""
		}
	}
	forState(v).write(body)
}
