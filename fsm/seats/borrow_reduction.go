package seats

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/rules"
)

// A vendor can reduce a contract below the number of seats that are borrowed. No seat is free then, so the ordinary
// checks would deny every extension. This file lets as many borrows be extended as the reduced contract grants.

// extendAfterReduction lets a borrow keep its seats for longer although its contract has more in use than it grants,
// and reports whether it may (rule C4). Borrows from before the reduction don't count, because otherwise each laptop
// would keep all the others from the seats that the customer still pays for.
func (r *Request) extendAfterReduction() bool {
	t := r.Tables
	old := r.ownLease
	if !t.Follows(rules.BorrowsSurviveReductions) || !r.onlyExtends() {
		return false
	}
	held := old.Held
	ends := max(t.Now.WallMs+int64(r.Ask.BorrowDays)*base.DayMs, old.EndsMs)
	ends = min(ends, t.heldUntilMs(r.pool, held.Charge))
	reduced := false
	for _, part := range r.pool.ChargedTo(held.Charge, held.Count) {
		c := t.ContractNamed(part.Name)
		_, contractEnds := c.ProjectedEnd()
		ends = min(ends, contractEnds)
		for _, line := range contractLinesOf(old.Product, held.Charge, part.N) {
			allowed, limited := c.LimitAt(line.Name, t.Now.WallMs)
			if !reduced && limited {
				reduced = t.ContractDraw(part.Name, line.Name).Used > allowed
			}
			ends = r.extensionEndsMs(c, line, ends)
		}
	}
	if !reduced || ends < old.EndsMs {
		return false
	}
	r.seats = held
	r.endsMs = ends
	return true
}

// onlyExtends reports whether the request asks for the very seats that its machine has borrowed, on the same terms.
func (r *Request) onlyExtends() bool {
	t := r.Tables
	old := r.ownLease
	if old == nil || !old.Borrow || old.Withdrawn() {
		return false
	}
	if r.movesBorrow || r.Ask.Count != old.Count() || r.pool.Watch != nil {
		return false
	}
	differs := func(c *contracts.Contract) bool {
		return c.Own != nil || c.Doc.Terms[old.Product].Cost != old.Held.Charge.GetCost()
	}
	return t.chargeCovers(r.pool, old.Held, r.Ask) &&
		!slices.ContainsFunc(t.contractsOf(r.pool, old.Held.Charge), differs)
}

// extensionEndsMs returns the latest time, up to untilMs, to which the request's borrow can be extended. Only the
// borrows that were granted since the reduction count against the contract's line and the pool. If there is no room,
// the result is before the borrow's present end.
func (r *Request) extensionEndsMs(c *contracts.Contract, line base.Quantity, untilMs int64) int64 {
	t := r.Tables
	old := r.ownLease
	reducedAfter := max(c.ReducedAfter.Get(old.Product), c.ReducedAfter.Get(old.Held.Charge.GetUnits()))
	extended := func(l *Lease) bool { return l.ID > reducedAfter && l.ID != old.ID }
	lastMs := old.EndsMs - 1
	inPool := old.Held.Count
	for l := range t.borrowsAfter(r.pool, lastMs) {
		if l.Product == old.Product && extended(l) {
			inPool += l.Held.Count
		}
	}
	if inPool > r.pool.borrowable(old.Product) {
		return 0
	}
	for _, ms := range append([]int64{lastMs}, c.ReductionTimes()...) {
		allowed, limited := c.LimitAt(line.Name, ms)
		duringExtension := lastMs <= ms && ms < untilMs
		if limited && duringExtension && t.borrowedAt(c, line.Name, ms, extended)+line.N > allowed {
			return ms
		}
	}
	return untilMs
}
