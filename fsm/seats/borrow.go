package seats

import (
	"iter"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A borrow is a lease for offline use, which lasts for days and needs no renewal. Nobody can take it back, so it must
// end before its contract is known to have no room for it (rule K10). For example, if a contract shrinks from 10 seats
// to 5 on 1 June, only 5 borrowed seats may last beyond that date.
//
// A line is what a contract grants of one product. If a seat of cad costs 5 credits, 2 seats take 2 from the line cad,
// and 10 units from the line credits. A lease's Charge says what its seats cost, and which contracts they come from.
// Pool.ChargedTo returns a part for each contract, with its key (Name) and an amount (N). The amount is in units if the
// product has such a cost (here 10), and otherwise in seats. seatsIn converts it to seats.
//
// Today, every call of HasRule in this file returns true. The other branches only replay old log entries.

// borrowEndsMs returns when a borrow of the request's seats would end: after the requested days, or at the earliest of
// these limits (rules C5, K10):
//
//	heldUntilMs   the end of the pool or of a contract, as for any lease
//	ProjectedEnd  the end of a contract, counting the days of a trial that has yet to begin
//	roomUntilMs   the time at which a contract shrinks too far: 1 June for the sixth borrow
func (r *Request) borrowEndsMs() int64 {
	t := r.Tables
	held := r.seats
	ends := t.Now.WallMs + int64(r.Ask.BorrowDays)*base.DayMs
	if r.extendsBorrow() {
		// A user who has 10 days left and asks for 3 keeps the 10, within the limits below.
		ends = max(ends, r.replacedLeases[0].EndsMs)
	}
	ends = min(ends, t.heldUntilMs(r.pool, held.Charge))
	if !t.HasRule(rules.BorrowsLastAsAllowed) {
		return ends
	}
	for _, part := range r.pool.ChargedTo(held.Charge, held.Count) {
		c := t.ContractNamed(part.Name)
		_, contractEnds := c.ProjectedEnd()
		lines := contractLinesOf(r.Ask.Product, held.Charge, part.N)
		ends = t.roomUntilMs(c, lines, min(ends, contractEnds))
	}
	return ends
}

// isLiveBorrow reports whether a lease is a borrow whose token has not expired (rule K10). Under earlier rules, a
// borrow also ends with its pool.
func (t *Tables) isLiveBorrow(l *Lease) bool {
	if !l.Borrow || t.Now.WallMs >= l.EndsMs {
		return false
	}
	return t.HasRule(rules.BorrowsCountUntilTheyEnd) || !t.LeaseHasEnded(l)
}

// meterSeats adds an event, such as the early return of a borrow, to the monthly usage statistics (meters). For each
// contract of the lease, update gets this month's row and that contract's number of seats. The row is then stored.
func (s *State) meterSeats(l *Lease, held SeatCount, update func(row *Meter, seats uint64)) {
	for _, part := range s.PoolByID(l.PoolID).ChargedTo(held.Charge, held.Count) {
		meter := &Meter{Contract: part.Name, Product: l.Product}
		used := s.meteredUse(meter)
		// The use is the same before and after, so updateMeter only brings this month's row up to date.
		row := store.Edit(s.updateMeter(meter, used, used))
		update(row, seatsIn(held.Charge, part.N))
		s.MeterTable.Set(&s.Checksum, row.Key(), row)
	}
}

// borrowKey orders the borrows of a pool by their ends.
func borrowKey(pool uint64, endsMs int64, id uint64) PoolKey {
	return PoolKey{pool, uint64(endsMs), id} //nolint:gosec // G115: it is after 1970
}

// borrowsAfter yields the borrows of a pool that end after a wall time, the earliest first.
func (t *Tables) borrowsAfter(p *Pool, ms int64) iter.Seq[*Lease] {
	return rowsIn(t.LeaseTable, t.borrows, borrowKey(p.ID, ms+1, 0))
}

// contractLinesOf returns what n seats or units of a charge take from each line of a contract: seats of the
// product, and units if the product is priced in units.
func contractLinesOf(product string, charge *fsmpb.Charge, n uint64) base.Quantities {
	lines := base.Quantities{{Name: product, N: seatsIn(charge, n)}}
	if units := charge.GetUnits(); units != "" {
		return lines.Plus(base.Quantities{{Name: units, N: n}})
	}
	return lines
}

// borrowedAt returns how much of a contract's line will still be borrowed at a time. It counts the borrows for
// which include returns true, or all of them if include is nil.
func (t *Tables) borrowedAt(c *contracts.Contract, line string, ms int64, include func(*Lease) bool) (n uint64) {
	for _, p := range t.ContractPools(c.Key()) {
		for l := range t.borrowsAfter(p, ms) {
			for _, part := range p.ChargedTo(l.Held.Charge, l.Held.Count) {
				if part.Name == c.Key() && (include == nil || include(l)) {
					n += contractLinesOf(l.Product, l.Held.Charge, part.N).Get(line)
				}
			}
		}
	}
	return n
}

// roomUntilMs returns until when a contract has room for a further borrow, which takes the quantities in needed. The
// result is at most untilMs.
func (t *Tables) roomUntilMs(c *contracts.Contract, needed base.Quantities, untilMs int64) int64 {
	if !t.HasRule(rules.BorrowsCountUntilTheyEnd) {
		return untilMs
	}
	for _, ms := range c.ReductionTimes() {
		ms = max(ms, t.Now.WallMs) // a reduction whose time has passed applies now
		if ms >= untilMs {
			break
		}
		for _, line := range needed {
			if !t.borrowFitsAt(c, line, ms) {
				return ms
			}
		}
	}
	return untilMs
}

// borrowFitsAt reports whether a contract's line will have room for a further borrow at wall time ms, beside the
// borrows that last beyond that time.
func (t *Tables) borrowFitsAt(c *contracts.Contract, needed base.Quantity, ms int64) bool {
	allowed, limited := c.LimitAt(needed.Name, ms)
	if !limited {
		return true
	}
	inUseNow := t.UseOfLine(c.Key(), needed.Name).Used
	if inUseNow+needed.N <= allowed {
		return true // it fits even if all seats stay in use, so the borrows needn't be counted
	}
	return t.borrowedAt(c, needed.Name, ms, nil)+needed.N <= allowed
}

// borrowWithoutRoom returns a borrow that would not fit until its end if the pool moved to another contract, or nil.
func (t *Tables) borrowWithoutRoom(p *Pool, to *contracts.Contract) *Lease {
	borrows := slices.Collect(t.borrowsAfter(p, t.Now.WallMs))
	// Until a borrow ends, the contract needs room for it and for all that end later. So start with the borrow that
	// ends last, and keep a running total.
	var total base.Quantities
	for _, l := range slices.Backward(borrows) {
		total = total.Plus(contractLinesOf(l.Product, l.Held.Charge, l.Held.Count))
		if t.roomUntilMs(to, total, l.EndsMs) < l.EndsMs {
			return l
		}
	}
	return nil
}
