package spelling

import (
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/input/names"
)

// speller rewrites the names in a command, with one function for each kind of name.
type speller struct {
	person  func(name string) string
	account func(serial uint64, name string) string
	areas   func(contract string, serial uint64) func(name string) string
	ask     func(*fsmpb.Checkout)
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
		x.pools(request.PoolsPutBy(body))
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

func (x speller) pools(puts []*fsmpb.PutPool) {
	for _, put := range puts {
		x.pool(put.Pool)
	}
}

func (x speller) members(m *fsmpb.Members) {
	x.each(m.GetUsers())
	spellMachines(m.GetMachines())
}
