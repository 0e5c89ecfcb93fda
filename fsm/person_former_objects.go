package fsm

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/trail"
)

// These methods bring each kind of object that names people up to date (rule R10).

// UpdateMembers returns the users of a customer's group, or of one of the cluster's, without those who were erased.
func (u *NameUpdater) UpdateMembers(customer, group string, users []string) []string {
	list := peopleList{customer: customer, stored: u.present.FindGroup(customer, group).Who().Users}
	return slices.DeleteFunc(slices.Clone(u.update(list, users)), base.IsErased)
}

// UpdatePool returns a customer's pool with the present names, or p itself if it has them. Erased people lose their
// reservations, and the rules that were named after them lose those names (rule R4).
func (u *NameUpdater) UpdatePool(customer string, p *fsmpb.Pool) *fsmpb.Pool {
	stored, storedNote := map[pools.UserList][]string{}, ""
	if old := u.present.PoolDefinition(p.Name); old != nil {
		storedNote = old.Note
		_ = pools.EditUsers(store.Clone(old.Pool), func(which pools.UserList, users []string) []string { // only reads
			stored[which] = lists.Union(stored[which], users)
			return users
		})
	}

	next := store.Clone(p)
	u.eraseRuleNames(customer, next)
	foundBefore := len(u.found)
	// Whoever stores the definition checks it. If that is a restore, a list may exceed its limit by the added names.
	_ = pools.EditUsers(next, func(which pools.UserList, users []string) []string {
		return u.update(peopleList{customer, person.Domain(p.LoginDomain), which.Excludes, stored[which]}, users)
	})
	next.Note = u.UpdateNote(customer, p.Note, storedNote)
	if len(u.found) == foundBefore {
		return p
	}

	pools.Unreserve(next, base.IsErased)
	return next
}

// eraseRuleNames replaces the erased names of the reservations and limits that list an erased person.
func (u *NameUpdater) eraseRuleNames(customer string, p *fsmpb.Pool) {
	erase := func(name *string, users []string) {
		if slices.ContainsFunc(users, func(user string) bool { return u.isErased(customer, user) }) {
			rule := &fsmpb.Limit{Name: *name}
			u.eraser.EraseMessage(rule, &trail.Location{Customer: customer})
			*name = rule.Name
		}
	}

	for _, x := range p.Limits {
		erase(&x.Name, x.Users)
	}
	for _, product := range p.Products {
		for _, x := range product.Reservations {
			erase(&x.Name, x.Users)
		}
	}
}

// UpdateNote returns a note without erased names, unless it is the stored one. A hosted customer's note changes only
// if an erasure has made the stored one out of it, because they must not learn of other erasures (rule M7).
func (u *NameUpdater) UpdateNote(customer, note, stored string) string {
	erased := u.eraser.EraseProse(note, &trail.Location{Customer: customer})
	if note == stored || note == erased || u.present.IsHosted(customer) && erased != stored {
		return note
	}
	u.found = append(u.found, FormerName{Name: note, Entries: erased})
	return erased
}

// UpdateAddress returns "" in place of an erased person's address, unless the cluster has stored it again.
func (u *NameUpdater) UpdateAddress(address, stored string) string {
	former, _ := u.follow(peopleList{}, plain.Lower(address))
	if !base.IsErased(former.NewName) || plain.Lower(address) == plain.Lower(stored) {
		return address
	}
	u.found = append(u.found, former)
	return ""
}

// UpdateToken gives the definition of one of the cluster's own tokens the present name of its owner. It reports false
// if the token must not be created, because it was an erased person's.
func (u *NameUpdater) UpdateToken(x *fsmpb.CreateToken) bool {
	owner := &x.Name
	if x.Person != "" {
		owner = &x.Person
	} else if x.Scope.GetUser() != "" {
		owner = &x.Scope.User
	}
	name := plain.Lower(*owner)

	former, ok := u.follow(peopleList{}, name)
	if !ok {
		former, ok = u.predecessorOn(peopleList{stored: u.ownersOf(x.Name)}, name, nil)
	}
	if owner == &x.Name && !base.IsErased(former.NewName) {
		// A rename changes the name of an administrator's token only, whereas an erasure finds any token of the person.
		ok = ok && tokens.CheckPersonRole(roles.Role(x.Role)) == nil && signed.CheckName("name", former.NewName) == nil
		if row := u.eraser.RowThatForgotWord(name, &trail.Location{Row: u.writtenAt(name)}); !ok && row != 0 {
			former, ok = FormerName{Name: name, NewName: u.eraser.Placeholder(name, row), Row: row}, true
		}
	}
	if !ok || slices.Contains(u.ownersOf(x.Name), name) { // an administrator has made such a token on purpose
		return true
	}

	u.found = append(u.found, former)
	*owner = former.NewName
	return !base.IsErased(former.NewName)
}

// ownersOf returns the sorted owners of the cluster's tokens with a name.
func (u *NameUpdater) ownersOf(token string) []string {
	if u.tokens == nil {
		u.tokens = map[string][]string{}
		for _, x := range u.present.TokensOpenTo("") {
			owner := plain.Lower(cmp.Or(x.Person, x.Scope.User, x.Name))
			u.tokens[x.Name] = lists.Union(u.tokens[x.Name], []string{owner})
		}
	}
	return u.tokens[token]
}
