package seats

import (
	"slices"

	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A borrow is a lease for offline use, which a program proves with a signed token. A locked borrow is tied to one
// machine. If a contract counts machines, all logins (users) of a machine share its borrow (rule K11).
//
// For example, ann has borrowed a seat, and bob asks for one on the same machine. His request "extends" the borrow: a
// new lease with the user bob replaces the old one, and lists ann among its other logins. Her token keeps working, so
// the new lease never ends before that token does.

// anyLogin stands for all users of a machine in the index of borrowers.
const anyLogin = ""

// maxOtherLogins is how many logins a borrow remembers beside its user. Further logins can use the borrow, but can't
// move it to another machine.
const maxOtherLogins = 16

// LoginsShare reports whether the locked borrows of a product serve all logins of their machines.
func (t *Tables) LoginsShare(pool, product string) bool {
	p := t.PoolDefinition(pool)
	return p != nil && t.HasRule(rules.LoginsShareBorrows) && t.sharingOf(p, product).kind == signed.SeatMachine
}

// borrowSharedByLogins returns the borrow that the request's machine has for all its logins, or nil.
func (r *Request) borrowSharedByLogins() *Lease {
	if r.Ask.Fingerprint == "" || !r.Tables.LoginsShare(r.pool.Name, r.Ask.Product) {
		return nil
	}
	machine := lockedKey(machineOf(r.Ask), r.Ask.Fingerprint)
	isOnMachine := func(l *Lease) bool { return l.machineKey() == machine }
	return lists.First(lists.Where(r.borrowsOf(anyLogin, machine), isOnMachine))
}

// OtherLogins returns the other users who have a token for a borrow. The caller must not change the list.
func (l *Lease) OtherLogins() []string {
	if l.Details == nil {
		return nil
	}
	return l.Details.otherLogins
}

// logins returns a new list of all users of a borrow, the earliest first.
func (l *Lease) logins() []string { return append(slices.Clone(l.OtherLogins()), l.User) }

// inheritedLogins returns the other logins for the borrow that this request creates. They are the users of the borrow
// that the request extends, apart from the requester.
func (r *Request) inheritedLogins() (others []string) {
	if r.restoredLogins != nil {
		// The request brings back a borrow after a restore, with the logins that it had before (rule K15).
		return r.restoredLogins
	}
	t := r.Tables
	if len(r.replacedLeases) == 0 || r.movesBorrow {
		return nil // the borrow is new, or comes from another machine
	}
	extended := r.replacedLeases[0]
	isLocked := extended.lockedFingerprint() != ""
	if !isLocked || !t.LoginsShare(r.pool.Name, r.Ask.Product) {
		return nil
	}
	// One person can appear under a login name and under an e-mail address.
	isRequester := func(name string) bool { return t.personIn(r.pool, name) == t.personIn(r.pool, r.Ask.User) }
	for _, name := range extended.logins() {
		if len(others) < maxOtherLogins && !isRequester(name) {
			others = append(others, name)
		}
	}
	return others
}

// DropLogin takes a name off the other logins of a stored borrow.
func (s *State) DropLogin(lease uint64, name string) {
	l, _ := s.LeaseTable.Get(lease)
	next := store.Edit(l)
	next.Details = store.Edit(l.Details)
	isName := func(x string) bool { return x == name }
	next.Details.otherLogins = slices.DeleteFunc(slices.Clone(l.OtherLogins()), isName)
	s.ReplaceLease(l, next)
}
