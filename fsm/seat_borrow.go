package fsm

import (
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
)

// borrowRefusal checks a borrow's length against the vendor's terms (rule C8).
func (c *Contract) borrowRefusal(product string, days uint32) *fsmpb.Refusal {
	switch terms := c.Doc.Terms[product].Borrow; {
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
	if r.resumes {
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

// returnRefusal refuses to end a running borrow unless the vendor allows early returns (rule C8).
// A copy of its token would go on working beside the next holder of the seat.
func (t *tables) returnRefusal(l *Lease) *fsmpb.Refusal {
	if !t.stillCounts(l) {
		return nil
	}
	for _, c := range t.contractsOf(t.poolNumbered(l.pool), l.held.charge) {
		if terms := c.Doc.Terms[l.Product].Borrow; terms != nil && !terms.EarlyReturn {
			until := time.UnixMilli(l.EndsMs).UTC().Format(time.RFC3339)
			return refuse(BorrowNotReturnable, "lease", l.ID, "until", until, "contract", c.Key(), "product", l.Product)
		}
	}
	return nil
}

// borrowsRefusal refuses to end a pool at wall time ms if that would cut a borrow short which can't
// be returned early. It names the oldest such borrow.
func (t *tables) borrowsRefusal(p *Pool, ms int64) *fsmpb.Refusal {
	if !t.follows(contractsHaveTerms) || t.use(p).borrowed == 0 {
		return nil
	}
	for _, l := range t.leasesByAge(p) {
		if refusal := t.returnRefusal(l); refusal != nil && ms < l.EndsMs {
			return refusal
		}
	}
	return nil
}

// cutsBorrows refuses a change that would free such a borrow's seats: an earlier end of its pool, or
// a move to another contract. old is nil for a new pool.
func (t *tables) cutsBorrows(old *Pool, next *fsmpb.Pool) *fsmpb.Refusal {
	switch {
	case old == nil:
	case old.Contract != next.Contract && !slices.Contains(next.MoreContracts, old.Contract) && old.Stock == nil:
		return t.borrowsRefusal(old, 0)
	case next.ValidUntilMs != 0 && next.ValidUntilMs != old.ValidUntilMs:
		return t.borrowsRefusal(old, next.ValidUntilMs)
	}
	return nil
}

// meterReturn counts a borrow that ends before its token does, however that comes about. The
// borrow's seats must already be free.
func (s *State) meterReturn(l *Lease) {
	if s.follows(metersHaveDetails) && l.EndsMs > s.clock.WallMs {
		s.meterSeats(l, l.held, func(row *Meter, n uint64) {
			row.EarlyReturns += n
			row.ReturnedSeconds += n * uint64(l.EndsMs-s.clock.WallMs) / 1000 //nolint:gosec // G115: it is positive
		})
	}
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
