package api

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/internal/input/names"
)

// This file normalises names before they go into a command or query (rule N1). Older versions
// stored names as they were typed. Those names keep their spelling, and any other spelling finds
// them.

// typed wraps check so that it validates the normalised form of a name.
func typed(check func(field, name string) error) func(field, text string) error {
	return func(field, text string) error { return check(field, names.Person(text)) }
}

// storedName returns the name under which an account is stored. This is the normalised name, unless an
// existing account has another spelling of it.
func storedName(v *fsm.View, serial uint64, name string) string {
	if spellings := names.Spellings(name); len(spellings) > 1 {
		for _, spelled := range spellings {
			if a, refused := v.Account(serial, spelled); refused == nil {
				return a.Name
			}
		}
	}
	return names.Person(name)
}

// areasOf returns a function that maps a typed area name to the contract's spelling. If contract is
// empty, it uses the instance's contract. Case is ignored, unless two areas differ only in case.
func areasOf(v *fsm.View, contract string, serial uint64) func(typed string) string {
	if i, refused := v.Instance(serial); contract == "" && refused == nil {
		contract = i.Contract
	}
	group := v.GroupOf(contract)
	if group == nil {
		return func(typed string) string { return typed }
	}
	users := group.Users(v.Clock())
	return func(typed string) string {
		meant := typed
		for _, area := range users {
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

// accountsOf returns a person's accounts in an instance, under any spelling. Usually there is only
// one.
func accountsOf(v *fsm.View, serial uint64, name string) (list []*accounts.Account) {
	for _, spelled := range names.Spellings(name) {
		if a, refused := v.Account(serial, spelled); refused == nil {
			list = append(list, a)
		}
	}
	return list
}

// speller rewrites the names in a command, with one function for each kind of name.
type speller struct {
	person  func(name string) string
	account func(serial uint64, name string) string
	areas   func(contract string, serial uint64) func(name string) string
	ask     func(*fsmpb.Checkout)
}

// forState returns a speller that spells names as the state stores them.
func forState(v *fsm.View) speller {
	return speller{
		names.Person,
		func(serial uint64, name string) string { return storedName(v, serial, name) },
		func(contract string, serial uint64) func(string) string { return areasOf(v, contract, serial) },
		func(ask *fsmpb.Checkout) { spellAsk(v, ask) },
	}
}

// spellAsk spells a checkout's user as the pool's lists do. If the user already has a ticket on the
// same machine, it also spells the client as that ticket does.
func spellAsk(v *fsm.View, ask *fsmpb.Checkout) {
	if v.Rules() == 0 {
		// No contract can limit releases yet. An older version may still take over, and it can't
		// read this field.
		ask.ReleasedMs = 0
	}
	one := names.Person(ask.User)
	if spellings := names.Spellings(ask.User); len(spellings) > 1 {
		one = listedSpelling(v, ask, append([]string{one}, spellings...))
	}
	ask.User = one
	if len(ask.Groups) > 0 {
		spellGroups(ask.Groups)
		// An older version would refuse the other names, and no pool can have them yet.
		ask.Groups = slices.DeleteFunc(ask.Groups, func(name string) bool { return !v.AcceptsGroup(name) })
	}
	machine := names.Machine(ask.Client)
	respelled := v.Follows(rules.MachinesHaveOneSpelling) && machine != names.LowerASCII(ask.Client)
	if respelled && plain.CheckLine("client", machine) == nil {
		ask.Machine = machine
	}
	if !ask.Queue {
		return
	}
	if client := v.WaitingClient(ask); client != "" && names.Machine(client) == names.Machine(ask.Client) {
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
	case *fsmpb.Body_PutPool, *fsmpb.Body_PutPools:
		x.pools(poolsPutBy(body))
	case *fsmpb.Body_ChangeGroup:
		x.members(k.ChangeGroup.Add)
		x.members(k.ChangeGroup.Remove)
	case *fsmpb.Body_CreateToken:
		spellGroups(k.CreateToken.Scope.GetGroups())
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

// writeAccounts rewrites the names in account commands. It skips staged lists, because clients
// refer to them by checksum. See respelled.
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
	case *fsmpb.Body_ExemptAccount:
		k.ExemptAccount.Name = x.account(k.ExemptAccount.Serial, k.ExemptAccount.Name)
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
		a.Name = x.account(serial, a.Name)
		a.Area = find(a.Area)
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
		x.restriction(product.BorrowRestriction)
		for _, r := range product.Reservations {
			x.each(r.Users, r.Domains)
			spellGroups(r.Groups)
			spellMachines(r.Machines)
		}
	}
	for _, limit := range p.GetLimits() {
		x.each(limit.Users, limit.Domains)
		spellGroups(limit.Groups)
		spellMachines(limit.Machines)
	}
}

func (x speller) restriction(r *fsmpb.Restriction) {
	x.each(r.GetIncludeEmails(), r.GetExcludeEmails())
	x.each(r.GetIncludeDomains(), r.GetExcludeDomains())
	x.each(r.GetIncludeUsers(), r.GetExcludeUsers())
	spellGroups(r.GetIncludeGroups(), r.GetExcludeGroups())
	spellMachines(r.GetIncludeMachines(), r.GetExcludeMachines())
}

// spellGroups folds the capitals and accents that the state machine can't, as in the names of people.
func spellGroups(lists ...[]string) { speller{person: names.Person}.each(lists...) }

// spellMachines gives machines their one spelling. The domain of a pattern stays, even a local one.
func spellMachines(lists ...[]string) {
	for _, list := range lists {
		for i, name := range list {
			list[i] = names.Machine(name)
			if strings.Contains(name, "*") {
				list[i] = strings.ToLower(names.Person(name))
			}
		}
	}
}

func (x speller) each(lists ...[]string) {
	for _, list := range lists {
		for i := range list {
			list[i] = x.person(list[i])
		}
	}
}

// spellRename handles a rename between two spellings of the same name. It selects the account that
// doesn't have the normalised spelling yet.
func spellRename(v *fsm.View, cmd *fsmpb.RenameAccount) {
	cmd.Name = names.Person(cmd.Name)
	cmd.NewName = names.Person(cmd.NewName)
	for _, a := range accountsOf(v, cmd.Serial, cmd.Name) {
		if names.LowerASCII(a.Name) != names.LowerASCII(cmd.NewName) {
			cmd.Name = a.Name
			return
		}
	}
}

// spell rewrites the names in a command to the spelling that the state uses.
func spell(v *fsm.View, body *fsmpb.Body) {
	if cmd := body.GetRenameAccount(); cmd != nil && names.Key(cmd.Name) == names.Key(cmd.NewName) {
		spellRename(v, cmd)
		return
	}
	if v.Rules() < rules.OfApplications {
		// An older version may still take over, and it can't read external ids. Drop them, so that
		// nightly syncs keep working during an upgrade.
		accounts := slices.Concat(
			body.GetImportAccounts().GetAccounts(),
			body.GetSyncAccounts().GetAccounts(),
			body.GetStageAccounts().GetAccounts(),
		)
		for _, a := range accounts {
			a.ExternalId = ""
		}
	}
	if !v.Follows(rules.IdleSeatsGoBack) {
		// No pool takes idle seats back yet, and an older version can't read the field.
		for _, item := range append([]*fsmpb.Body{body}, body.GetBulk().GetItems()...) {
			if renewal := item.GetRenew(); renewal != nil {
				renewal.Idle = 0
			}
		}
	}
	if p := body.GetPutPool().GetPool(); p.GetTrustCallerGroups() && !v.Follows(rules.PoolsKnowWhoAsks) {
		// Under these rules, every pool trusts the caller's groups, and its definition says so when it
		// is read. Sending that definition back must not prevent a rollback.
		p.TrustCallerGroups = nil
	}
	if p := body.GetPutPool().GetPool(); p != nil && !p.GetFollow() && !v.Follows(rules.PoolsFollowContracts) {
		// No pool follows its contracts yet, and saying so must not prevent a rollback.
		p.Follow = nil
	}
	forState(v).write(body)
}

func (x speller) pools(puts []*fsmpb.PutPool) {
	for _, put := range puts {
		x.pool(put.Pool)
	}
}

func (x speller) members(m *fsmpb.Members) {
	x.each(m.GetUsers())
	spellMachines(m.GetMachines())
}
