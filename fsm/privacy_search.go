package fsm

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/trail"
)

// This file finds the data about a person, for a request to see it or to erase ("forget") it. A person can be known by
// several spellings of their name, such as a login and an e-mail address.

// RecordsAbout returns copies of the records that name the person whom an Eraser matches. It erases the person from a
// throwaway copy of the state, and so finds exactly the records that a real erasure would change.
func (v *View) RecordsAbout(person *trail.Eraser) []proto.Message {
	pass := &erasurePass{State: v.Fork(), eraser: person, onlyCustomer: v.OnlyCustomer}
	pass.endSeats()
	pass.run()
	return pass.matchedRecords
}

// OtherNames returns the person's other logins and e-mail addresses from their accounts, sorted. It
// skips an address that several accounts of an instance share.
func (v *View) OtherNames(spellings []string) (others []string) {
	for _, i := range v.ListedInstances() {
		for _, name := range spellings {
			byName, _ := v.AccountTable.Get(accounts.AccountKey(i.Serial, name))
			byEmail := v.OnlyAccountWithEmail(i.Serial, name)
			if account := cmp.Or(byName, byEmail); account != nil {
				others = v.appendNamesOfAccount(others, i, account)
			}
		}
	}
	slices.Sort(others)
	alreadyKnown := func(name string) bool { return slices.Contains(spellings, name) }
	return slices.DeleteFunc(slices.Compact(others), alreadyKnown)
}

// appendNamesOfAccount appends an account's login, and the e-mail addresses that no other account of its instance has.
func (v *View) appendNamesOfAccount(names []string, i *accounts.Instance, account *accounts.Account) []string {
	names = append(names, plain.Lower(account.Name))
	for _, email := range account.Profile.GetEmails() {
		if v.OnlyAccountWithEmail(i.Serial, email.Value) == account {
			names = append(names, plain.Lower(email.Value))
		}
	}
	return names
}

// FormerNames returns the names under which the person's accounts were created, in lower case.
func (v *View) FormerNames(spellings []string) (former []string) {
	for _, i := range v.ListedInstances() {
		for _, name := range spellings {
			a, ok := v.AccountTable.Get(accounts.AccountKey(i.Serial, name))
			if !ok {
				continue
			}
			// An account's id survives a renaming, and has the original name encoded in it.
			if original := base.NameInDirectoryID(a.FixedDirectoryID); original != "" {
				former = append(former, plain.Lower(original))
			}
		}
	}
	return former
}

// HasAccount reports whether any instance of the view has an account of that name.
func (v *View) HasAccount(name string) bool {
	return slices.ContainsFunc(v.ListedInstances(), func(i *accounts.Instance) bool {
		_, ok := v.AccountTable.Get(accounts.AccountKey(i.Serial, name))
		return ok
	})
}

// TokensIncludingRevoked returns the view's tokens in force and the revoked ones that the state still knows.
func (v *View) TokensIncludingRevoked() []*tokens.Token {
	all := slices.Concat(v.TokenTable.Rows.Values(), v.RevokedTokenTable.Rows.Values())
	return slices.DeleteFunc(all, func(x *tokens.Token) bool {
		return v.OnlyCustomer != "" && v.locationOfToken(x).Customer != v.OnlyCustomer
	})
}

// VisitListedMachines visits the entries of groups and pools that name one of the machines, with or without a domain.
// Forgetting a person doesn't erase these entries, because the machine's next user would then escape an exclusion or a
// limit. visit gets the entry as it is written, the kind of its owner ("group" or "pool"), and the owner's name.
func (v *View) VisitListedMachines(machines []string, visit func(entry, kind, name string)) {
	search := func(kind, name string, entries []string) {
		for _, entry := range entries {
			host := strings.TrimSuffix(entry, "*") // an entry may end with a wildcard
			if slices.Contains(machines, host) || slices.Contains(machines, seats.ShortHostName(host)) {
				visit(entry, kind, name)
			}
		}
	}
	for _, g := range v.GroupTable.Rows.Values() {
		if v.OnlyCustomer == "" || g.Customer == v.OnlyCustomer {
			search("group", g.Name, g.Who().Machines)
		}
	}
	for _, p := range v.PoolDefinitions() {
		search("pool", p.Name, machinesOf(p.Pool))
	}
}

// machinesOf returns the machines in a pool's restrictions, limits and reservations, each once.
func machinesOf(p *fsmpb.Pool) (list []string) {
	restrictions := []*fsmpb.Restriction{p.Restriction}
	for _, x := range p.Limits {
		list = append(list, x.Machines...)
	}
	for _, x := range p.Products {
		restrictions = append(restrictions, x.Restriction, x.BorrowRestriction)
		for _, r := range x.Reservations {
			list = append(list, r.Machines...)
		}
	}
	for _, r := range restrictions {
		list = append(list, r.GetIncludeMachines()...)
		list = append(list, r.GetExcludeMachines()...)
	}
	slices.Sort(list)
	return slices.Compact(list)
}
