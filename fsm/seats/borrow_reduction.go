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
// For example, 10 seats are borrowed when the contract is reduced to 6. The first 6 users who ask get an extension, and
// the other borrows run out. To achieve that, only the borrows granted or extended since the reduction count against
// the contract. If the older ones counted too, they would all block each other.
//
// r.reusedLease is the borrow to extend. Its charge divides its seats among contracts: each part has a contract's key
// (Name) and an amount (N). A line is one product of a contract.

// extendAfterReduction reports whether a borrow may be extended although its contract has more in use than it grants
// (rule C4). If so, it sets the request's seats and end.
func (r *Request) extendAfterReduction() bool {
	t := r.Tables
	old := r.reusedLease
	if !t.HasRule(rules.BorrowsSurviveReductions) || !r.onlyExtends() {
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
			overdrawn = overdrawn || t.lineExceedsLimit(c, line.Name)
			endsMs = r.extensionEndsMs(c, line, endsMs)
		}
	}
	if !overdrawn {
		return false // the ordinary checks decide
	}
	if endsMs < old.EndsMs {
		return false // there is no room for an extension
	}
	r.seats = held
	r.endsMs = endsMs
	return true
}

// lineExceedsLimit reports whether more of a contract's line is in use than the contract allows now.
func (t *Tables) lineExceedsLimit(c *contracts.Contract, line string) bool {
	allowed, limited := c.LimitAt(line, t.Now.WallMs)
	return limited && t.UseOfLine(c.Key(), line).Used > allowed
}

// onlyExtends reports whether the request asks for the very seats that its machine has borrowed, on the same terms.
func (r *Request) onlyExtends() bool {
	t := r.Tables
	old := r.reusedLease
	if old == nil || !old.Borrow || old.Withdrawn() {
		return false
	}
	monitored := r.pool.Monitoring != nil
	if r.movesBorrow || r.Ask.Count != old.Count() || monitored {
		return false
	}
	preventsExtension := func(c *contracts.Contract) bool {
		if c.SharedResources != nil {
			return true // this is the built-in contract of shared resources, and not a vendor's
		}
		unitsPerSeatChanged := c.Doc.Terms[old.Product].Cost != old.Held.Charge.GetCost()
		return unitsPerSeatChanged
	}
	return t.chargeAllows(r.pool, old.Held, r.Ask) &&
		!slices.ContainsFunc(t.contractsOfCharge(r.pool, old.Held.Charge), preventsExtension)
}

// extensionEndsMs returns the latest time, up to untilMs, to which the request's borrow can be extended. Only the
// borrows that were granted since the reduction count against the contract's line and the pool. If there is no room,
// the result is before the borrow's present end.
func (r *Request) extensionEndsMs(c *contracts.Contract, line base.Quantity, untilMs int64) int64 {
	t := r.Tables
	old := r.reusedLease
	// ReducedAfterLease has the id of the last lease that was granted before a line was reduced. Lease ids only grow.
	// The reduced line may be the product, or the units that its seats cost.
	lastIDBeforeReduction := max(
		c.ReducedAfterLease.Get(old.Product),
		c.ReducedAfterLease.Get(old.Held.Charge.GetUnits()),
	)
	competes := func(l *Lease) bool { return l.ID > lastIDBeforeReduction && l.ID != old.ID }
	lastMs := old.EndsMs - 1 // the last moment of the present borrow
	if !r.poolHasRoomForExtension(lastMs, competes) {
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

// poolHasRoomForExtension reports whether the pool's limit on borrowed seats allows the request's borrow, beside the
// competing borrows that last beyond wall time ms.
func (r *Request) poolHasRoomForExtension(ms int64, competes func(*Lease) bool) bool {
	old := r.reusedLease
	borrowed := old.Held.Count
	for l := range r.Tables.borrowsAfter(r.pool, ms) {
		if l.Product == old.Product && competes(l) {
			borrowed += l.Held.Count
		}
	}
	return borrowed <= r.pool.borrowLimit(old.Product)
}
