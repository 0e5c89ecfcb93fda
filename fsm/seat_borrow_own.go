package fsm

import (
	"cmp"
	"iter"

	"github.com/licet/licet/fsm/fsmpb"
)

// A borrow can outlive its user's knowledge of it. The next borrow of that machine then takes its place without a
// handle, so that nobody is locked out by their own borrow (rule K11).

// borrowerKey groups a user's borrows of a product on one machine.
func borrowerKey(pool uint64, user, product, machine string, id uint64) poolKey {
	return poolKey{pool, loginHash(user) ^ hash64(product+" "+host(machine)), id}
}

func (t *tables) indexBorrow(d direction, l *Lease) {
	machine := lower(l.Client)
	if l.payer != nil {
		machine = cmp.Or(l.payer.machine, machine)
	}
	updateIndex(&t.borrows, d, borrowKey(l.pool, l.EndsMs, l.ID))
	updateIndex(&t.borrowers, d, borrowerKey(l.pool, l.User, l.Product, machine, l.ID))
}

// borrowsOn yields the user's borrows of the request's pool and product on a machine, the oldest first.
func (r *request) borrowsOn(machine string) iter.Seq[*Lease] {
	t, from := r.t, borrowerKey(r.pool.ID, r.ask.User, r.ask.Product, machine, 0)
	grouped := rowsBy(t.leases, t.borrowers, from, func(k poolKey) (uint64, bool) {
		return k.id, k.pool == from.pool && k.group == from.group
	})
	return where(grouped, func(l *Lease) bool {
		return t.stillCounts(l) && l.Product == r.ask.Product && t.personIn(r.pool, l.User) == t.personIn(r.pool, r.ask.User)
	})
}

// findBorrow has a borrow continue the one that its machine has in the pool, if there is one.
func (r *request) findBorrow() *fsmpb.Refusal {
	if r.ask.BorrowDays == 0 || r.beside {
		return nil
	}
	l := firstOf(where(r.borrowsOn(machineOf(r.ask)), (*Lease).withdrawn))
	if l == nil {
		return nil
	}
	// The old token may still be in use, so the new borrow is no smaller. Other pools may yet be asked the same.
	r.resumes, r.ask = true, clone(r.ask)
	r.ask.Count = max(r.ask.Count, l.count())
	return r.makeWay(l)
}
