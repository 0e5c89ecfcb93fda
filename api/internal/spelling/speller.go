package spelling

import (
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/input/names"
)

// speller rewrites the names in a command, with one function for each kind of name. To "spell" a name is to turn it
// from what somebody typed into the form in which the state stores it. A serial identifies an instance.
type speller struct {
	spellPerson  func(name string) string
	spellAccount func(serial uint64, name string) string
	// areaSpeller returns the function that spells the areas of a contract, or of an instance if contract is empty.
	areaSpeller     func(contract string, serial uint64) func(name string) string
	rewriteCheckout func(*fsmpb.Checkout)
}

// instanceAreaSpeller returns the function that spells the areas of an instance.
func (s speller) instanceAreaSpeller(serial uint64) func(name string) string {
	const noContract = ""
	return s.areaSpeller(noContract, serial)
}

// contractAreaSpeller returns the function that spells the areas of a contract.
func (s speller) contractAreaSpeller(contract string) func(name string) string {
	const noInstance = 0
	return s.areaSpeller(contract, noInstance)
}

// spellInstanceArea spells one area of an instance.
func (s speller) spellInstanceArea(serial uint64, area string) string {
	spellArea := s.instanceAreaSpeller(serial)
	return spellArea(area)
}

// rewriteCommand rewrites the names in any kind of command, in place.
func (s speller) rewriteCommand(body *fsmpb.Body) {
	switch k := body.GetKind().(type) {
	case *fsmpb.Body_Checkout:
		s.rewriteCheckout(k.Checkout)
	case *fsmpb.Body_Bulk:
		for _, item := range k.Bulk.Items {
			s.rewriteCommand(item)
		}
	case *fsmpb.Body_CreateInstance:
		rewriteAllocation(k.CreateInstance.Allocation, s.contractAreaSpeller(k.CreateInstance.Contract))
	case *fsmpb.Body_ResizeInstance:
		rewriteAllocation(k.ResizeInstance.Allocation, s.instanceAreaSpeller(k.ResizeInstance.Serial))
	case *fsmpb.Body_PutPool, *fsmpb.Body_PutPools:
		s.rewritePools(request.PutPoolCommands(body))
	case *fsmpb.Body_ChangeGroup:
		s.rewriteMembers(k.ChangeGroup.Add)
		s.rewriteMembers(k.ChangeGroup.Remove)
	case *fsmpb.Body_CreateToken:
		spellGroups(k.CreateToken.Scope.GetGroups())
		if scope := k.CreateToken.Scope; scope.GetUser() != "" {
			scope.User = s.spellPerson(scope.User)
		}
	case *fsmpb.Body_SetResponsible:
		k.SetResponsible.Address = s.spellPerson(k.SetResponsible.Address)
	case *fsmpb.Body_TestNotice:
		k.TestNotice.Address = s.spellPerson(k.TestNotice.Address)
	case *fsmpb.Body_PutSettings:
		if address := k.PutSettings.GetSettings().GetOperatorAddress(); address != "" {
			k.PutSettings.Settings.OperatorAddress = proto.String(s.spellPerson(address))
		}
	default:
		s.rewriteAccountCommand(body)
	}
}

// rewriteAccountCommand rewrites the names in account commands. It skips lists of accounts that were uploaded
// beforehand (staged), because clients refer to them by checksum. Package api stages a corrected copy instead.
func (s speller) rewriteAccountCommand(body *fsmpb.Body) {
	switch k := body.GetKind().(type) {
	case *fsmpb.Body_CreateAccount:
		k.CreateAccount.Name = s.spellAccount(k.CreateAccount.Serial, k.CreateAccount.Name)
		k.CreateAccount.Area = s.spellInstanceArea(k.CreateAccount.Serial, k.CreateAccount.Area)
	case *fsmpb.Body_AddReported:
		k.AddReported.Area = s.spellInstanceArea(k.AddReported.Serial, k.AddReported.Area)
	case *fsmpb.Body_BlockAccount:
		k.BlockAccount.Name = s.spellAccount(k.BlockAccount.Serial, k.BlockAccount.Name)
	case *fsmpb.Body_UnblockAccount:
		k.UnblockAccount.Name = s.spellAccount(k.UnblockAccount.Serial, k.UnblockAccount.Name)
	case *fsmpb.Body_MoveAccount:
		k.MoveAccount.Name = s.spellAccount(k.MoveAccount.Serial, k.MoveAccount.Name)
		k.MoveAccount.Area = s.spellInstanceArea(k.MoveAccount.Serial, k.MoveAccount.Area)
	case *fsmpb.Body_ExemptAccount:
		k.ExemptAccount.Name = s.spellAccount(k.ExemptAccount.Serial, k.ExemptAccount.Name)
	case *fsmpb.Body_DeleteAccount:
		k.DeleteAccount.Name = s.spellAccount(k.DeleteAccount.Serial, k.DeleteAccount.Name)
	case *fsmpb.Body_RenameAccount:
		k.RenameAccount.Name = s.spellAccount(k.RenameAccount.Serial, k.RenameAccount.Name)
		k.RenameAccount.NewName = s.spellAccount(k.RenameAccount.Serial, k.RenameAccount.NewName)
	case *fsmpb.Body_ImportAccounts:
		s.rewriteAccountList(k.ImportAccounts.Serial, k.ImportAccounts.Accounts)
	case *fsmpb.Body_SyncAccounts:
		s.rewriteAccountList(k.SyncAccounts.Serial, k.SyncAccounts.Accounts)
		spellArea := s.instanceAreaSpeller(k.SyncAccounts.Serial)
		for i, area := range k.SyncAccounts.Areas {
			k.SyncAccounts.Areas[i] = spellArea(area)
		}
	}
}

func (s speller) rewriteAccountList(serial uint64, list []*fsmpb.ListedAccount) {
	spellArea := s.instanceAreaSpeller(serial)
	for _, a := range list {
		a.Name = s.spellAccount(serial, a.Name)
		a.Area = spellArea(a.Area)
	}
}

// rewriteAllocation rewrites the areas in an instance's allocation, which lists the licenses for each area.
func rewriteAllocation(list []*fsmpb.Quantity, spellArea func(name string) string) {
	for _, q := range list {
		q.Name = spellArea(q.Name)
	}
}

// rewritePool rewrites the names in a pool's access rules, reservations and limits.
func (s speller) rewritePool(p *fsmpb.Pool) {
	s.rewriteRestriction(p.GetRestriction())
	for _, product := range p.GetProducts() {
		s.rewriteRestriction(product.Restriction)
		s.rewriteRestriction(product.BorrowRestriction)
		for _, r := range product.Reservations {
			s.rewritePeople(r.Users, r.Domains)
			spellGroups(r.Groups)
			spellHosts(r.Machines)
		}
	}
	for _, limit := range p.GetLimits() {
		s.rewritePeople(limit.Users, limit.Domains)
		spellGroups(limit.Groups)
		spellHosts(limit.Machines)
	}
}

func (s speller) rewriteRestriction(r *fsmpb.Restriction) {
	s.rewritePeople(r.GetIncludeEmails(), r.GetExcludeEmails())
	s.rewritePeople(r.GetIncludeDomains(), r.GetExcludeDomains())
	s.rewritePeople(r.GetIncludeUsers(), r.GetExcludeUsers())
	spellGroups(r.GetIncludeGroups(), r.GetExcludeGroups())
	spellHosts(r.GetIncludeMachines(), r.GetExcludeMachines())
}

// spellGroups normalises group names in the same way as the names of people. The state machine can't normalise
// non-ASCII capitals and accents itself.
func spellGroups(lists ...[]string) {
	for _, list := range lists {
		for i, name := range list {
			list[i] = names.Person(name)
		}
	}
}

// spellHosts normalises host names, which drops a suffix such as ".local". A pattern such as "*.local" keeps it.
func spellHosts(lists ...[]string) {
	for _, list := range lists {
		for i, name := range list {
			if strings.Contains(name, "*") {
				list[i] = strings.ToLower(names.Person(name)) // Person normalises the characters, and keeps the suffix
			} else {
				list[i] = names.Machine(name)
			}
		}
	}
}

// rewritePeople rewrites lists of user names, e-mail addresses or e-mail domains, which are all spelled alike.
func (s speller) rewritePeople(lists ...[]string) {
	for _, list := range lists {
		for i := range list {
			list[i] = s.spellPerson(list[i])
		}
	}
}

func (s speller) rewritePools(puts []*fsmpb.PutPool) {
	for _, put := range puts {
		s.rewritePool(put.Pool)
	}
}

func (s speller) rewriteMembers(m *fsmpb.Members) {
	s.rewritePeople(m.GetUsers())
	spellHosts(m.GetMachines())
}
