package seats

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/rules"
)

// A vendor can reduce a contract below the number of seats that are borrowed. No seat is free then, so the ordinary
// checks would deny every extension. This file lets as many borrows be extended as the reduced contract grants.
//
// r.ownLease is the borrow to extend. Its charge says which contracts its seats come from, and a line is one product
// of a contract.

// extendAfterReduction reports whether a borrow may be extended although its contract has more in use than it grants
// (rule C4). If so, it sets the request's seats and end. Borrows from before the reduction don't count against the
// contract. Otherwise they would all block each other, and nobody could use the seats that the customer still pays for.
func (r *Request) extendAfterReduction() bool {
	t := r.Tables
	old := r.ownLease
	if !t.Follows(rules.BorrowsSurviveReductions) || !r.onlyExtends() {
		return false
	}
	held := old.Held
	endsMs := max(t.Now.WallMs+int64(r.Ask.BorrowDays)*base.DayMs, old.EndsMs)
	endsMs = min(endsMs, t.heldUntilMs(r.pool, held.Charge))
	overdrawn := false
	for _, part := range r.pool.ChargedTo(held.Charge, held.Count) {
		c := t.ContractNamed(part.Name)
		_, contractEnds := c.ProjectedEnd()
		endsMs = min(endsMs, contractEnds)
		for _, line := range contractLinesOf(old.Product, held.Charge, part.N) {
			allowed, limited := c.LimitAt(line.Name, t.Now.WallMs)
			if !overdrawn && limited {
				overdrawn = t.ContractDraw(part.Name, line.Name).Used > allowed
			}
			endsMs = r.extensionEndsMs(c, line, endsMs)
		}
	}
	if !overdrawn || endsMs < old.EndsMs {
		return false
	}
	r.seats = held
	r.endsMs = endsMs
	return true
}

// onlyExtends reports whether the request asks for the very seats that its machine has borrowed, on the same terms.
func (r *Request) onlyExtends() bool {
	t := r.Tables
	old := r.ownLease
	if old == nil || !old.Borrow || old.Withdrawn() {
		return false
	}
	monitored := r.pool.Monitoring != nil
	if r.movesBorrow || r.Ask.Count != old.Count() || monitored {
		return false
	}
	preventsExtension := func(c *contracts.Contract) bool {
		isSharedResources := c.Own != nil
		return isSharedResources || c.Doc.Terms[old.Product].Cost != old.Held.Charge.GetCost()
	}
	return t.chargeCovers(r.pool, old.Held, r.Ask) &&
		!slices.ContainsFunc(t.contractsOf(r.pool, old.Held.Charge), preventsExtension)
}

// extensionEndsMs returns the latest time, up to untilMs, to which the request's borrow can be extended. Only the
// borrows that were granted since the reduction count against the contract's line and the pool. If there is no room,
// the result is before the borrow's present end.
func (r *Request) extensionEndsMs(c *contracts.Contract, line base.Quantity, untilMs int64) int64 {
	t := r.Tables
	old := r.ownLease
	// ReducedAfter has the id of the last lease that was granted before a line was reduced. Lease ids only grow.
	lastIDBeforeReduction := max(c.ReducedAfter.Get(old.Product), c.ReducedAfter.Get(old.Held.Charge.GetUnits()))
	competes := func(l *Lease) bool { return l.ID > lastIDBeforeReduction && l.ID != old.ID }
	lastMs := old.EndsMs - 1 // the last moment of the present borrow
	borrowedInPool := old.Held.Count
	for l := range t.borrowsAfter(r.pool, lastMs) {
		if l.Product == old.Product && competes(l) {
			borrowedInPool += l.Held.Count
		}
	}
	if borrowedInPool > r.pool.borrowable(old.Product) {
		return 0
	}
	// The line must have room when the extension begins, and whenever the contract shrinks during the extension.
	for _, ms := range append([]int64{lastMs}, c.ReductionTimes()...) {
		allowed, limited := c.LimitAt(line.Name, ms)
		duringExtension := lastMs <= ms && ms < untilMs
		if limited && duringExtension && t.borrowedAt(c, line.Name, ms, competes)+line.N > allowed {
			return ms
		}
	}
	return untilMs
}
