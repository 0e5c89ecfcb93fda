package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// borrowRefusal checks a borrow against the vendor's terms (rule C8).
func (c *Contract) borrowRefusal(ask *fsmpb.Checkout) *fsmpb.Refusal {
	product, days := ask.Product, ask.BorrowDays
	if days == 0 {
		return nil
	}
	switch terms := c.Doc.Terms[product].Borrow; {
	case ask.Fingerprint == "" && c.demandsLock(product):
		return refuse(BorrowNeedsLock, "contract", c.Key(), "product", product)
	case terms == nil || days <= terms.Days:
		return nil
	case terms.Days == 0:
		return refuse(BorrowForbidden, "contract", c.Key(), "product", product)
	default:
		return refuse(BorrowBeyondTerms, "contract", c.Key(), "product", product, "days", uint64(days), "max", uint64(terms.Days))
	}
}

// borrowEndsMs returns when a borrow of the request's seats would end. That is never later than its pool or contract
// (rule C5), or than the contract has room for it (rule K10).
func (r *request) borrowEndsMs() int64 {
	t, held := r.t, r.seats
	ends := t.clock.WallMs + int64(r.ask.BorrowDays)*dayMs
	if r.continues() {
		ends = max(ends, r.replaced[0].EndsMs)
	}
	ends = min(ends, t.heldUntilMs(r.pool, held.charge))
	if !t.follows(borrowsLastAsAllowed) {
		return ends
	}
	for _, x := range r.pool.borneBy(held.charge, held.count) {
		c := t.contractNamed(x.Name)
		_, ms := c.outlook()
		ends = t.roomUntilMs(c, linesOf(r.ask.Product, held.charge, x.N), min(ends, ms))
	}
	return ends
}

// stillCounts reports whether a lease is a borrow whose token has not expired (rule K10). Earlier rules let a borrow
// end with its pool.
func (t *tables) stillCounts(l *Lease) bool {
	return l.Borrow && t.clock.WallMs < l.EndsMs && (t.follows(borrowsCountUntilTheyEnd) || !t.leaseOver(l))
}

// settleDays gives a request for the longest borrow the days with which it fares best in its pool (rule K4). Each
// contract's limit is tried, because the most generous one may have no free seat. It reports whether it was such a
// request.
func (s *State) settleDays(ask *fsmpb.Checkout, actor string) bool {
	if ask.BorrowDays != MaxCheckoutDays || !s.follows(borrowsLastAsAllowed) {
		return false
	}
	p, refusal := s.pool(ask.Pool)
	if refusal != nil {
		return false
	}
	var limits []uint32
	for _, c := range s.contractsIn(p) {
		days := p.product(ask.Product).GetMaxCheckoutDays()
		if terms := c.Doc.Terms[ask.Product].Borrow; terms != nil {
			days = min(days, terms.Days)
		}
		// Where borrowing is forbidden, one day gets the refusal that says so.
		limits = append(limits, max(days, 1))
	}
	best, chosen := answer{merit: -1}, slices.Min(limits)
	if limits = sortedSet(limits); len(limits) > 1 {
		for _, ask.BorrowDays = range limits {
			if a := (&request{t: &s.tables, ask: ask, by: s.limited(actor)}).answerOf(); a.beats(best) {
				best, chosen = a, ask.BorrowDays
			}
		}
	}
	ask.BorrowDays = chosen
	return true
}

// meterSeats notes what has happened to a lease's seats, in the meter of each contract that bears some.
func (s *State) meterSeats(l *Lease, held seats, note func(row *Meter, n uint64)) {
	for _, x := range s.poolNumbered(l.pool).borneBy(held.charge, held.count) {
		of := &Meter{Contract: x.Name, Product: l.Product}
		used := s.inUse(of)
		row := edit(s.measure(of, used, used))
		note(row, seatsIn(held.charge, x.N))
		s.meters.set(&s.digest, row.key(), row)
	}
}
