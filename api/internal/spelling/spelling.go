// Package spelling normalises the names of people, hosts, groups and areas before they go into a command or query
// (rule N1). Older versions stored names as they were typed. Those names keep their spelling, and any other
// spelling finds them.
package spelling

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
)

// NormaliseCommand rewrites the names in a command to the spelling that the state uses.
func NormaliseCommand(v *fsm.View, body *fsmpb.Body) {
	if cmd := body.GetRenameAccount(); cmd != nil && names.Key(cmd.Name) == names.Key(cmd.NewName) {
		// The rename only changes the spelling, so the new name must not be rewritten to the stored one.
		spellRename(v, cmd)
		return
	}
	speller{v}.rewriteCommand(body)
}

// Canonicalise rewrites the names in a command so that two spellings of one request become equal.
func Canonicalise(body *fsmpb.Body) { speller{}.rewriteCommand(body) }

// StoredAccountName returns the name under which an account is stored. This is the normalised name, unless an existing
// account has another spelling of it.
func StoredAccountName(v *fsm.View, serial uint64, name string) string {
	if spellings := names.Spellings(name); len(spellings) > 1 {
		for _, spelled := range spellings {
			if a, refusal := v.Account(serial, spelled); refusal == nil {
				return a.Name
			}
		}
	}
	return names.Person(name)
}

// FindAccountName is StoredAccountName for a caller who means an existing named user, in the first of the instances
// that has them. With a login domain, a login also finds its address, and the other way round (rule W1).
func FindAccountName(v *fsm.View, name string, serials ...uint64) string {
	for _, serial := range serials {
		if len(AccountsOf(v, serial, name)) > 0 {
			return StoredAccountName(v, serial, name)
		}
		if other := v.OtherSpelling(serial, names.Key(name)); other != nil {
			return other.Name
		}
	}
	return names.Person(name)
}

// AreaSpeller returns a function that maps a typed area name to the contract's spelling. If contract is
// empty, it uses the instance's contract. Case is ignored, unless two areas differ only in case.
func AreaSpeller(v *fsm.View, contract string, serial uint64) func(typed string) string {
	if instance, refusal := v.Instance(serial); contract == "" && refusal == nil {
		contract = instance.Contract
	}
	var areas base.Quantities
	if group := v.GroupOf(contract); group != nil {
		areas = group.Users(v.Clock())
	}
	return func(typed string) string {
		matches := func(area base.Quantity) bool { return strings.EqualFold(area.Name, typed) }
		i := slices.IndexFunc(areas, matches)
		if i < 0 || slices.ContainsFunc(areas[i+1:], matches) {
			return typed
		}
		return areas[i].Name
	}
}

// AccountsOf returns a person's accounts in an instance, under any spelling. Usually there is only one.
func AccountsOf(v *fsm.View, serial uint64, name string) (list []*accounts.Account) {
	for _, spelled := range names.Spellings(name) {
		if a, refusal := v.Account(serial, spelled); refusal == nil {
			list = append(list, a)
		}
	}
	return list
}

// spellRename normalises the names of a rename, and then sets the old name to the spelling under which the account is
// stored. It skips an account that already has the new name, because both names may be spellings of the same one.
func spellRename(v *fsm.View, cmd *fsmpb.RenameAccount) {
	cmd.Name = names.Person(cmd.Name)
	cmd.NewName = names.Person(cmd.NewName)
	for _, a := range AccountsOf(v, cmd.Serial, cmd.Name) {
		if plain.Lower(a.Name) != plain.Lower(cmd.NewName) {
			cmd.Name = a.Name
			return
		}
	}
}

// NormaliseCheckout rewrites a checkout's user, groups and host (Client) in the spellings that the cluster has stored.
func NormaliseCheckout(v *fsm.View, checkout *fsmpb.Checkout) {
	user := names.Person(checkout.User)
	if spellings := names.Spellings(checkout.User); len(spellings) > 1 {
		user = listedSpelling(v, checkout, append([]string{user}, spellings...))
	}
	checkout.User = user
	spellGroups(checkout.Groups)

	// Machine makes different spellings of a host's name count as one host (rule N1). It stays empty if the normalised
	// name is simply Client in lower case.
	host := names.Machine(checkout.Client)
	if host != plain.Lower(checkout.Client) && plain.CheckLine("client", host) == nil {
		checkout.Machine = host
	}
}

// listedSpelling returns the user's name as it is spelled in the access lists of the request's pool. spellings[0] is
// the normalised name, and the others are forms that older versions may have stored. If licet is to choose the pool
// (Choice), the first candidate pool that lists one of those other forms decides.
func listedSpelling(v *fsm.View, checkout *fsmpb.Checkout, spellings []string) string {
	if checkout.Choice == nil {
		return v.ListedSpelling(checkout.Pool, checkout.Product, spellings)
	}
	for _, pool := range v.CandidatePoolNames(checkout) {
		if found := v.ListedSpelling(pool, checkout.Product, spellings); found != plain.Lower(spellings[0]) {
			return found
		}
	}
	return spellings[0]
}

// SentNames holds a checkout's user and client exactly as they were sent. Programs compare the
// response with these names.
type SentNames struct{ user, Host string }

// SentNamesOf saves a checkout's names. Call it before they are normalised.
func SentNamesOf(checkout *fsmpb.Checkout) SentNames {
	return SentNames{checkout.User, checkout.Client}
}

// HostName returns the client name as it was sent if client is the same machine (rule N1). Otherwise it returns client.
func (n SentNames) HostName(client string) string {
	if client != n.Host && names.Machine(client) == names.Machine(n.Host) {
		return n.Host
	}
	return client
}

// BorrowToken builds the content of a borrow token. It uses the names that were sent, because the
// offline verifier knows only those.
func (n SentNames) BorrowToken(cluster string, lease *fsmpb.LeaseStatus) *signed.Borrow {
	borrow := leases.BorrowToken(cluster, lease)
	borrow.Client = n.HostName(borrow.Client)
	if names.Key(borrow.User) == names.Key(n.user) && plain.CheckLine("user", n.user) == nil {
		borrow.User = plain.Lower(n.user)
	}
	return borrow
}

// ExpandPastedRecipients replaces e-mail recipients that were pasted into a command's lists of people with their
// addresses, and rejects entries that can't be a person's name (rule N1). It accepts any name that the pool or group
// already has, so that lists from earlier versions can still be edited.
func ExpandPastedRecipients(v *fsm.View, body *fsmpb.Body) error {
	var faults []request.Fault
	for _, put := range request.PutPoolCommands(body) {
		var before proto.Message
		if old, refusal := v.FindPool(put.Pool.GetName()); refusal == nil {
			before = old.Pool
		}
		faults = append(faults, rewritePeopleLists(put.Pool, before)...)
	}
	switch k := body.GetKind().(type) {
	case *fsmpb.Body_ChangeGroup:
		var before proto.Message
		if old, refusal := v.ForCustomer(k.ChangeGroup.Customer).Group(k.ChangeGroup.Group); refusal == nil {
			before = old.Members
		}
		faults = rewritePeopleLists(k.ChangeGroup, before)
	case *fsmpb.Body_CreateAccount:
		faults = request.FaultsOf("name", accountlist.CheckPasted(k.CreateAccount.Name))
	case *fsmpb.Body_RenameAccount:
		faults = request.FaultsOf("name", accountlist.CheckPasted(k.RenameAccount.NewName))
	}
	return request.Malformed(faults)
}

// rewritePeopleLists changes one pool or group in place. before is the stored one, or nil for a new one.
func rewritePeopleLists(given, before proto.Message) []request.Fault {
	// Few entries need this, and the stored group may be large.
	known := sync.OnceValue(func() map[string]bool {
		keys := map[string]bool{}
		eachPeopleList(before, func(_ string, list protoreflect.List) {
			for i := range list.Len() {
				keys[names.Key(list.Get(i).String())] = true
			}
		})
		return keys
	})

	var faults []request.Fault
	eachPeopleList(given, func(field string, list protoreflect.List) {
		for i := range list.Len() {
			entry := list.Get(i).String()
			people, err := accountlist.ParseEntry(entry)
			if err == nil && slices.Equal(people, []string{entry}) || known()[names.Key(entry)] {
				continue
			}
			faults = append(faults, request.FaultsOf(field, err)...)
			// One entry may name several people. The first replaces the entry, and the others are appended.
			list.Set(i, protoreflect.ValueOfString(people[0]))
			for _, name := range people[1:] {
				list.Append(protoreflect.ValueOfString(name))
			}
		}
	})
	return faults
}

// eachPeopleList visits the lists of people within a message, which may be nil, in the order of its fields.
func eachPeopleList(message proto.Message, visit func(field string, list protoreflect.List)) {
	if message == nil {
		return
	}
	reflected := message.ProtoReflect()
	fields := reflected.Descriptor().Fields()
	for i := range fields.Len() {
		field := fields.Get(i)
		switch {
		case !reflected.Has(field) || field.IsMap():
		case field.Message() != nil && field.IsList():
			list := reflected.Get(field).List()
			for n := range list.Len() {
				eachPeopleList(list.Get(n).Message().Interface(), visit)
			}
		case field.Message() != nil:
			eachPeopleList(reflected.Get(field).Message().Interface(), visit)
		case field.IsList() && accountlist.HoldsPeople(string(field.Name())):
			visit(string(field.Name()), reflected.Get(field).List())
		}
	}
}

// speller rewrites the names in a command. To "spell" a name is to turn it from what somebody typed into the form in
// which the state stores it. A speller without a state maps all spellings of a name to one key instead, so that
// commands can be compared.
type speller struct{ state *fsm.View }

func (s speller) spellPerson(name string) string {
	if s.state == nil {
		return names.Key(name)
	}
	return names.Person(name)
}

func (s speller) spellAccount(serial uint64, name string) string {
	if s.state == nil {
		return names.Key(name)
	}
	return StoredAccountName(s.state, serial, name)
}

func (s speller) findAccount(name string, serials ...uint64) string {
	if s.state == nil {
		return names.Key(name)
	}
	return FindAccountName(s.state, name, serials...)
}

// areaSpeller returns the function that spells the areas of a contract, or of an instance if contract is empty.
func (s speller) areaSpeller(contract string, serial uint64) func(name string) string {
	if s.state == nil {
		return strings.ToLower
	}
	return AreaSpeller(s.state, contract, serial)
}

func (s speller) spellInstanceArea(serial uint64, area string) string {
	return s.areaSpeller("", serial)(area)
}

func (s speller) rewriteCheckout(checkout *fsmpb.Checkout) {
	if s.state != nil {
		NormaliseCheckout(s.state, checkout)
		return
	}
	checkout.User = names.Key(checkout.User)
	checkout.Client = names.Machine(checkout.Client)
	checkout.Machine = ""
}

func (s speller) rewriteCommand(body *fsmpb.Body) {
	switch k := body.GetKind().(type) {
	case *fsmpb.Body_Checkout, *fsmpb.Body_Use:
		s.rewriteCheckout(cmp.Or(body.GetCheckout(), body.GetUse().GetAsk()))
	case *fsmpb.Body_Bulk:
		for _, item := range k.Bulk.Items {
			s.rewriteCommand(item)
		}
	case *fsmpb.Body_CreateInstance:
		rewriteAllocation(k.CreateInstance.Allocation, s.areaSpeller(k.CreateInstance.Contract, 0))
	case *fsmpb.Body_ResizeInstance:
		rewriteAllocation(k.ResizeInstance.Allocation, s.areaSpeller("", k.ResizeInstance.Serial))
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
			k.PutSettings.Settings.OperatorAddress = new(s.spellPerson(address))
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
		k.BlockAccount.Name = s.findAccount(k.BlockAccount.Name, k.BlockAccount.Serial)
	case *fsmpb.Body_UnblockAccount:
		k.UnblockAccount.Name = s.findAccount(k.UnblockAccount.Name, k.UnblockAccount.Serial)
	case *fsmpb.Body_MoveAccount:
		k.MoveAccount.Name = s.findAccount(k.MoveAccount.Name, k.MoveAccount.Serial)
		k.MoveAccount.Area = s.spellInstanceArea(k.MoveAccount.Serial, k.MoveAccount.Area)
	case *fsmpb.Body_TransferAccounts:
		cmd := k.TransferAccounts
		cmd.Area = s.spellInstanceArea(cmd.To, cmd.Area)
		for i, name := range cmd.Users {
			cmd.Users[i] = s.findAccount(name, cmd.Serial, cmd.To) // a retry finds them in the second
		}
	case *fsmpb.Body_ExemptAccount:
		k.ExemptAccount.Name = s.findAccount(k.ExemptAccount.Name, k.ExemptAccount.Serial)
	case *fsmpb.Body_DeleteAccount:
		k.DeleteAccount.Name = s.spellAccount(k.DeleteAccount.Serial, k.DeleteAccount.Name)
	case *fsmpb.Body_RenameAccount:
		k.RenameAccount.Name = s.spellAccount(k.RenameAccount.Serial, k.RenameAccount.Name)
		k.RenameAccount.NewName = s.spellAccount(k.RenameAccount.Serial, k.RenameAccount.NewName)
	case *fsmpb.Body_ImportAccounts:
		s.rewriteAccountList(k.ImportAccounts.Serial, k.ImportAccounts.Accounts)
	case *fsmpb.Body_SyncAccounts:
		s.rewriteAccountList(k.SyncAccounts.Serial, k.SyncAccounts.Accounts)
		spellArea := s.areaSpeller("", k.SyncAccounts.Serial)
		for i, area := range k.SyncAccounts.Areas {
			k.SyncAccounts.Areas[i] = spellArea(area)
		}
	}
}

func (s speller) rewriteAccountList(serial uint64, list []*fsmpb.ListedAccount) {
	spellArea := s.areaSpeller("", serial)
	for _, a := range list {
		a.Name = s.spellAccount(serial, a.Name)
		a.Area = spellArea(a.Area)
	}
}

func rewriteAllocation(list []*fsmpb.Quantity, spellArea func(name string) string) {
	for _, q := range list {
		q.Name = spellArea(q.Name)
	}
}

func (s speller) rewritePools(puts []*fsmpb.PutPool) {
	for _, put := range puts {
		s.rewriteRestriction(put.Pool.GetRestriction())
		for _, product := range put.Pool.GetProducts() {
			s.rewriteRestriction(product.Restriction)
			s.rewriteRestriction(product.BorrowRestriction)
			for _, r := range product.Reservations {
				s.rewritePeople(r.Users, r.Domains)
				spellGroups(r.Groups)
				spellHosts(r.Machines)
			}
		}
		for _, guests := range put.Pool.GetGuests() {
			s.rewritePeople(guests.Users)
		}
		for _, limit := range put.Pool.GetLimits() {
			s.rewritePeople(limit.Users, limit.Domains)
			spellGroups(limit.Groups)
			spellHosts(limit.Machines)
		}
	}
}

func (s speller) rewriteRestriction(r *fsmpb.Restriction) {
	s.rewritePeople(r.GetIncludeEmails(), r.GetExcludeEmails())
	s.rewritePeople(r.GetIncludeDomains(), r.GetExcludeDomains())
	s.rewritePeople(r.GetIncludeUsers(), r.GetExcludeUsers())
	spellGroups(r.GetIncludeGroups(), r.GetExcludeGroups())
	spellHosts(r.GetIncludeMachines(), r.GetExcludeMachines())
}

// spellGroups treats groups like people, because the state machine can't normalise non-ASCII capitals and accents.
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

func (s speller) rewriteMembers(m *fsmpb.Members) {
	s.rewritePeople(m.GetUsers())
	spellHosts(m.GetMachines())
}
