package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// A checkout can take the place of a lease in one step, so that the queue doesn't get the seats in between (rule
// K9). That turns a running seat into a borrow, prolongs a borrow, and gives a program that has crashed its seat back.

// maxReplaced is how many sessions that share a seat can make way for one borrow.
const maxReplaced = 64

// findReplaced finds the leases that make way for the request. If it names none, or one that has ended, that can still
// be its machine's borrow (rule K11), or what is left of that lease in a watched pool (rule O4).
func (r *request) findReplaced() *fsmpb.Refusal {
	named, t := r.ask.Replaces, r.t
	if named == nil || !t.follows(CheckoutsReplaceLeases) {
		return r.findBorrow()
	}
	l, refusal := t.heldLease(named.Lease, named.Holder)
	if code := Code(refusal.GetCode()); code == LeaseEnded || code == LeaseNotFound {
		if l = r.leftBehind(); l == nil {
			return r.findBorrow()
		}
		// Other pools may yet be asked the same.
		r.regains, r.ask = true, clone(r.ask)
		r.ask.Count = l.count()
	} else if refusal != nil {
		return notReplaced(named.Lease, "the handle is not that lease's")
	}
	return r.makeWay(l)
}

// makeWay has a lease make way for the request, together with the sessions that share its seat.
func (r *request) makeWay(l *Lease) *fsmpb.Refusal {
	t := r.t
	if len(l.lines()) > 0 && (l.pool != r.pool.ID || r.ask.Count < l.count()) {
		return notReplaced(l.ID, "the other server counts its seats, so the new lease needs as many in the same pool")
	}
	if why := r.whyNotReplace(l); why != "" {
		return notReplaced(l.ID, why)
	}
	r.replaced = []*Lease{l}
	if key := l.holdingKey(); t.sharesWithOthers(l) {
		// A shared seat is free only when all its sessions have ended. A borrow serves all on its machine.
		all := t.sessions(key, maxReplaced+1)
		if r.ask.BorrowDays == 0 || len(all) > maxReplaced || t.holding(key).number > 0 || slices.ContainsFunc(all, r.isForeign) {
			return nil
		}
		r.replaced = all
	}
	if l.pool == r.pool.ID {
		r.own = l
	} else if t.follows(replacementsCrossPools) {
		r.vacates = l
	}
	return nil
}

// changesPool reports whether the request only takes its seats along to a pool in which nobody waits. Tickets of other
// pools lose nothing by that.
func (r *request) changesPool() bool {
	return r.vacates != nil && r.t.use(r.pool).waiting == 0 && r.keepsContracts(r.vacates)
}

// keepsContracts reports whether the request's seats are charged just as those of a lease are.
func (r *request) keepsContracts(l *Lease) bool {
	held := r.t.occupantOf(l).held
	was := r.t.poolNumbered(l.pool).borneBy(held.charge, held.count)
	same := func(a, b *fsmpb.Quantity) bool { return a.Name == b.Name && a.N == b.N }
	return slices.EqualFunc(was, r.pool.borneBy(r.seats.charge, r.seats.count), same)
}

// isForeign reports whether a lease is for another person or machine than the request.
func (r *request) isForeign(l *Lease) bool {
	t, p := r.t, r.t.poolNumbered(l.pool)
	return t.personIn(p, l.User) != t.personIn(p, r.ask.User) || host(t.holderOf(p, l).machine) != host(machineOf(r.ask))
}

// whyNotReplace returns "" if the request may replace a lease.
func (r *request) whyNotReplace(l *Lease) string {
	p := r.t.poolNumbered(l.pool)
	removed := func(n uint32) bool { return p.seatNumbered(n) == nil }
	switch {
	case r.isForeign(l) && !r.moves || l.Product != r.ask.Product || VendorOf(p.Contract) != VendorOf(r.pool.Contract):
		return "it is for another user, machine or product"
	case r.isLockedOut(l):
		return "it is locked to another machine"
	case l.Project != "" || r.ask.Project != "":
		return "the connections of a project can't be replaced"
	case l.Borrow && r.ask.BorrowDays == 0:
		return "only a borrow can replace a borrow"
	case len(l.numbers()) > 0 && (p.ID != r.pool.ID || !p.suits(l, r.ask) || slices.ContainsFunc(l.numbers(), removed)):
		// Its job may still be using the seat.
		return "its seat is out of service, has left the pool, or is not the one that was asked for"
	}
	return ""
}

// checkCovers refuses a borrow that would free the seats of the borrow that it replaces any sooner. A copy of
// the old token goes on working.
func (r *request) checkCovers() *fsmpb.Refusal {
	if len(r.replaced) == 0 || !r.replaced[0].Borrow || r.moves {
		return nil
	}
	old := r.replaced[0]
	if r.continues() && r.keepsContracts(old) {
		// These seats are taken until then anyway. The new token still ends with the pool or contract.
		r.endsMs = max(r.endsMs, old.EndsMs)
	}
	next := &Lease{pool: r.pool.ID, Product: old.Product, Borrow: true, held: r.seats, EndsMs: r.endsMs}
	switch {
	case next.EndsMs < old.EndsMs:
		return notReplaced(old.ID, "it lasts until "+old.until()+", which is longer")
	case r.ask.Count < old.count():
		return notReplaced(old.ID, "it has more seats")
	case r.t.returnsOf(old) == returnsNever && r.t.returnsOf(next) != returnsNever:
		return notReplaced(old.ID, "its contract allows no early return, and the new one's does")
	case r.t.returnsOf(old) > r.t.returnsOf(next):
		return notReplaced(old.ID, "its contract limits moves, and the new one's does not")
	}
	return nil
}

func notReplaced(lease uint64, why string) *fsmpb.Refusal {
	return refuse(LeaseNotReplaced, "lease", lease, "why", why)
}

// replace creates the lease of a request, and ends those that it replaces. They go first only if it needs their
// seats, because otherwise it may be about to join their holding.
func (s *State) replace(r *request) *Lease {
	cause := causeReplaced
	if r.moves {
		cause = causeReturned
	}
	end := func() {
		for _, l := range r.replaced {
			s.endLease(l, cause)
		}
	}
	if r.own == nil && r.vacates == nil {
		defer end()
	} else {
		end()
	}
	return s.admit(r, r.seats)
}
