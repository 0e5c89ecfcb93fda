package fsm

import (
	"cmp"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
)

// A user may have lost a borrow's token, or the whole machine. The next borrow then takes its place without a handle,
// so that nobody is locked out by their own borrow (rules K11, K13).

// anyMachine stands for all machines of a user in the index of borrowers.
const anyMachine = ""

// lockedKey names the machine of a locked borrow. The host name counts, too, because the containers of one image may
// share an id.
func lockedKey(machine, fingerprint string) string {
	return "locked " + host(machine) + " " + fingerprint
}

// namedKey names the machine of a borrow without a lock. Only its whole name tells it from others, because one
// machine may borrow for many.
func namedKey(client, fingerprint string) string { return "named " + lower(client) + " " + fingerprint }

// borrowerKey groups a user's borrows of a product on a machine.
func borrowerKey(pool uint64, user, product, machine string, id uint64) poolKey {
	return poolKey{pool, loginHash(user) ^ hash64(product+" "+machine), id}
}

func (t *tables) indexBorrow(d direction, l *Lease) {
	updateIndex(&t.borrows, d, borrowKey(l.pool, l.EndsMs, l.ID))
	on := func(machine string) {
		updateIndex(&t.borrowers, d, borrowerKey(l.pool, l.User, l.Product, machine, l.ID))
	}
	on(anyMachine)
	switch x := cmp.Or(l.payer, new(payer)); {
	case x.locked:
		on(lockedKey(cmp.Or(x.machine, lower(l.Client)), x.fingerprint))
	case x.fingerprint != "" || l.withdrawn():
		// Without a fingerprint, the same names ask for a second seat, unless the first was withdrawn.
		on(namedKey(l.Client, x.fingerprint))
	}
}

// borrowOn returns the user's oldest borrow of the request's pool and product on a machine, or nil.
func (r *request) borrowOn(machine string) *Lease {
	t, from := r.t, borrowerKey(r.pool.ID, r.ask.User, r.ask.Product, machine, 0)
	grouped := rowsBy(t.leases, t.borrowers, from, func(k poolKey) (uint64, bool) {
		return k.id, k.pool == from.pool && k.group == from.group
	})
	user := t.personIn(r.pool, r.ask.User)
	return firstOf(where(grouped, func(l *Lease) bool {
		return t.stillCounts(l) && l.Product == r.ask.Product && t.personIn(r.pool, l.User) == user
	}))
}

// findBorrow has a borrow continue the one that its machine has in the pool. If there is none, it may move one.
func (r *request) findBorrow() *fsmpb.Refusal {
	if r.ask.BorrowDays == 0 || r.beside {
		return nil
	}
	ask := r.ask
	l := cmp.Or(
		r.borrowOn(lockedKey(machineOf(ask), ask.Fingerprint)), r.borrowOn(namedKey(ask.Client, ask.Fingerprint)),
		r.borrowOn(namedKey(ask.Client, "")))
	if l == nil {
		return r.findMoved()
	}
	// The old token may still be in use, so the new borrow is no smaller. Other pools may yet be asked the same.
	r.resumes, r.ask = true, clone(r.ask)
	r.ask.Count = max(r.ask.Count, l.count())
	return r.makeWay(l)
}

// continues reports whether the request prolongs its machine's borrow. It then gets at least the time that is left,
// whereas other replacements are refused if they ask for less.
func (r *request) continues() bool {
	return r.resumes || r.ask.Fingerprint != "" && len(r.replaced) > 0 && r.replaced[0].Borrow && !r.moves
}

// findMoved has the user's borrow on another machine make way, if the request asks for that.
func (r *request) findMoved() *fsmpb.Refusal {
	if !r.ask.Move {
		return nil
	}
	l := r.borrowOn(anyMachine)
	if l == nil {
		return nil
	}
	if refusal := r.moveRefusal(l); refusal != nil {
		return refusal
	}
	r.moves = true
	return r.makeWay(l)
}

// moveRefusal refuses to move a borrow that can't be returned. Anybody can claim a name with a shared API token, so
// such a caller also needs the vendor's limit on moves.
func (r *request) moveRefusal(l *Lease) *fsmpb.Refusal {
	if refusal := r.t.returnRefusal(l); refusal != nil {
		refusal.Code = string(BorrowNotMovable)
		return refusal
	}
	if !r.ask.MayRevoke && r.t.returnsOf(l) == returnsFree {
		return refuse(BorrowNotMovable, "lease", l.ID, "until", l.until(), "user", r.ask.User)
	}
	return nil
}

// pointToOwn adds to a machine's denial for lack of seats that its user has a borrow elsewhere.
func (r *request) pointToOwn(refusal *fsmpb.Refusal) {
	scarce := lacksSeats(refusal) || Code(refusal.Code) == BorrowLowWater
	if !scarce || r.ask.Fingerprint == "" || r.replaced != nil {
		return
	}
	if l := r.borrowOn(anyMachine); l != nil {
		facts := []any{"own_lease", l.ID, "own_until", l.until()}
		if r.moveRefusal(l) == nil {
			facts = append(facts, "movable", l.ID)
		}
		refusal.Facts = append(refusal.Facts, refuse("", facts...).Facts...)
	}
}

// until writes when a borrow ends.
func (l *Lease) until() string { return time.UnixMilli(l.EndsMs).UTC().Format(time.RFC3339) }
