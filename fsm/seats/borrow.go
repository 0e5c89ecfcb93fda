package seats

import (
	"iter"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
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

// chooseBorrowDays handles a request for MaxCheckoutDays, which means "as long as possible". It replaces ask.BorrowDays
// by the number that gets the best answer in the pool (rule K4), and reports whether it has done so. It tries each
// contract's limit, because the most generous contract may have no free seat.
func (s *State) chooseBorrowDays(ask *fsmpb.Checkout, actor string) bool {
	if ask.BorrowDays != MaxCheckoutDays || !s.HasRule(rules.BorrowsLastAsAllowed) {
		return false
	}
	p, refusal := s.findPool(ask.Pool)
	if refusal != nil {
		return false
	}
	ask.BorrowDays = s.bestBorrowDays(ask, actor, s.borrowDayLimits(p, ask.Product))
	return true
}

// borrowDayLimits returns for how many days each of a pool's contracts lets a product be borrowed from the pool. The
// list is sorted, and has no duplicates.
func (s *State) borrowDayLimits(p *Pool, product string) []uint32 {
	var limits []uint32
	for _, c := range s.ContractsOfPool(p) {
		days := p.Product(product).GetMaxCheckoutDays()
		if terms := c.Doc.Terms[product].Borrow; terms != nil {
			days = min(days, terms.Days)
		}
		// If borrowing is forbidden, ask for one day to get the denial that says so.
		limits = append(limits, max(days, 1))
	}
	return lists.SortedSet(limits)
}

// bestBorrowDays tries the checkout with each of the sorted limits, and returns the one with the best result. It
// overwrites ask.BorrowDays for each try.
func (s *State) bestBorrowDays(ask *fsmpb.Checkout, actor string, limits []uint32) uint32 {
	chosen := limits[0]
	if len(limits) == 1 {
		return chosen
	}
	best := poolRating{merit: unrated}
	for _, days := range limits {
		ask.BorrowDays = days
		r := &Request{Tables: s.Tables, Ask: ask, apiToken: s.TokenWithLimits(actor)}
		if rating := r.ratePool(); rating.isBetterThan(best) {
			best = rating
			chosen = ask.BorrowDays
		}
	}
	return chosen
}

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

// A borrow is a lease for offline use, which the program proves with a signed borrow token. After an early return, a
// copy of the token still works while somebody else has the seats. So the vendor decides whether a borrow can end
// early, and how often (rule C8).
//
// A contract allows early ends always (ReturnsFree), never (ReturnsNever), or up to a limit called Moves. Returning a
// borrow, revoking it and moving it to another host all count. With a limit of 3 seats, of which 2 are used up, Ann can
// return a borrow of 1 seat, but not one of 2. The count is kept in the meters, the monthly usage records.
//
// HasRule(rules.X) is false only for replaying old log entries.

// earlyReturnMonths is the number of calendar months, including the current one, to which a contract's limit on moves
// applies.
const earlyReturnMonths = 12

// ReturnBorrow ends a borrow early. The caller must present its token (rule K4).
//
//	the token's lease                     result
//	is running, even in an ended pool     it ends, if the vendor's terms allow that
//	has expired or was returned           success, so that a return can be repeated
//	was lost in a restore                 returnForgotten decides
//	was never issued                      an error
func (s *State) ReturnBorrow(cmd *fsmpb.ReturnBorrow) (fsmpb.Result, *fsmpb.Refusal) {
	token, err := signed.VerifyBorrow(cmd.Token, s.Meta.SigningKeys)
	if err != nil {
		return nil, contracts.RefuseDocument(refusals.TokenInvalid, err)
	}
	l, stored := s.LeaseTable.Get(token.Lease)
	if !stored && s.isForgotten(token.Lease) {
		// The lease was lost when a backup was restored or the cluster was recovered.
		return s.returnForgotten(token)
	}
	if stored && s.HasRule(rules.BorrowsSurviveRestores) && !s.isLeaseOf(token, l) {
		// The token is from another cluster, and an unrelated lease happens to have the same id.
		return alreadyEndedResult(token.Lease), nil
	}
	// A token works until it expires, even if its pool has ended and FindLease therefore refuses the lease.
	tokenStillWorks := stored && s.isLiveBorrow(l)
	if _, refusal := s.FindLease(token.Lease); refusal != nil && !tokenStillWorks {
		if refusal.Code == string(refusals.LeaseEnded) {
			return alreadyEndedResult(token.Lease), nil
		}
		return nil, refusal
	}
	// l exists here, because FindLease refuses a missing lease.
	if refusal := s.returnRefusal(l); refusal != nil {
		return nil, refusal
	}
	if l.Borrow {
		s.rememberEnding(l, CauseReturned, "") // so that a restore doesn't bring the borrow back
	}
	ended := &fsmpb.LeaseEnded{Lease: l.ID, Kept: s.holdingOn(l) != nil}
	s.EndAndWake(l, CauseReturned)
	return &fsmpb.Outcome_LeaseEnded{LeaseEnded: ended}, nil
}

// returnPolicyOf returns the strictest rule on early returns among the contracts of a borrow.
func (t *Tables) returnPolicyOf(l *Lease) contracts.ReturnPolicy {
	charged := t.contractsOfCharge(t.PoolByID(l.PoolID), l.Held.Charge)
	policies := lists.Map(charged,
		func(c *contracts.Contract) contracts.ReturnPolicy { return c.ReturnPolicy(l.Product) })
	return slices.Max(policies) // a higher value is stricter
}

// recentEarlyReturns returns how many borrowed seats of a product were returned early in the last earlyReturnMonths
// months.
func (t *Tables) recentEarlyReturns(c *contracts.Contract, product string) (n uint64) {
	allMonths := t.metersBefore(&Meter{Contract: c.Key(), Product: product}, afterAllMonths)
	for _, row := range allMonths {
		if row.Month > base.MonthOf(t.Now.Wall())-earlyReturnMonths {
			n += row.EarlyReturns
		}
	}
	return n
}

// returnRefusal refuses to return, revoke or move a running borrow unless the vendor's terms allow it.
func (t *Tables) returnRefusal(l *Lease) *fsmpb.Refusal {
	const wholePool = false
	return t.earlyEndRefusal(l, wholePool)
}

// earlyEndRefusal refuses to end a running borrow unless all of its contracts allow that. wholePool is true if the
// borrow would end because its whole pool changes. Only a contract with unlimited early returns allows such a change.
func (t *Tables) earlyEndRefusal(l *Lease, wholePool bool) *fsmpb.Refusal {
	if !t.isLiveBorrow(l) {
		return nil
	}
	for _, part := range t.PoolByID(l.PoolID).ChargedTo(l.Held.Charge, l.Held.Count) {
		if refusal := t.returnTermsRefusal(l, t.ContractNamed(part.Name), part.N, wholePool); refusal != nil {
			return refusal
		}
	}
	return nil
}

// returnTermsRefusal checks an early end against one of the borrow's contracts. charged is the amount that the borrow
// takes from that contract, and wholePool is as in earlyEndRefusal.
func (t *Tables) returnTermsRefusal(l *Lease, c *contracts.Contract, charged uint64, wholePool bool) *fsmpb.Refusal {
	facts := []any{"lease", l.ID, "until", l.endText(), "contract", c.Key(), "product", l.Product}
	policy := c.ReturnPolicy(l.Product)
	if policy == contracts.ReturnsFree {
		return nil
	}
	if policy == contracts.ReturnsNever {
		return refusals.New(refusals.BorrowNotReturnable, facts...)
	}
	allowed := uint64(*c.Doc.Terms[l.Product].Borrow.Moves)
	used := t.recentEarlyReturns(c, l.Product)
	seats := seatsIn(l.Held.Charge, charged)
	switch {
	case used+seats > allowed:
		facts = append(facts, "moves", allowed, "used", used, "seats", seats)
	case wholePool:
		// The limit is for single borrows. Rule C8 treats a change to a whole pool as if returns were forbidden.
		facts = append(facts, "moves", allowed)
	default:
		return nil
	}
	return refusals.New(refusals.BorrowNotReturnable, facts...)
}

// poolEndBorrowRefusal refuses to end a pool at wall time poolEndMs if that would cut a borrow short which can't
// be returned early. It names the oldest such borrow.
func (t *Tables) poolEndBorrowRefusal(p *Pool, poolEndMs int64) *fsmpb.Refusal {
	if !t.HasRule(rules.ContractsHaveTerms) || t.UseOf(p).borrowed == 0 {
		return nil
	}
	const wholePool = true
	for _, l := range t.LeasesByAge(p) {
		if refusal := t.earlyEndRefusal(l, wholePool); refusal != nil && poolEndMs < l.EndsMs {
			return refusal
		}
	}
	return nil
}

// poolChangeBorrowRefusal refuses a change of a pool that would cut short a borrow which can't be returned early:
// an earlier end of the pool, or a switch to another contract. old is nil for a new pool.
func (t *Tables) poolChangeBorrowRefusal(old *Pool, next *fsmpb.Pool) *fsmpb.Refusal {
	if old == nil {
		return nil
	}
	dropsContract := old.Contract != next.Contract && !slices.Contains(next.MoreContracts, old.Contract)
	// A Stock divides a pool's seats among its contracts. A pool without a Stock has only one contract, so dropping
	// that contract would end all of its borrows.
	if dropsContract && old.Stock == nil {
		const immediately = 0
		return t.poolEndBorrowRefusal(old, immediately)
	}
	if next.ValidUntilMs != 0 && next.ValidUntilMs != old.ValidUntilMs {
		return t.poolEndBorrowRefusal(old, next.ValidUntilMs)
	}
	return nil
}

// meterReturn records in the meters that a borrow has ended before its token, for whatever reason. The borrow's
// seats must already be free.
func (s *State) meterReturn(l *Lease) {
	if s.HasRule(rules.MetersHaveDetails) && l.EndsMs > s.Now.WallMs {
		s.meterSeats(l, l.Held, func(row *Meter, seats uint64) {
			row.EarlyReturns += seats
			remainingMs := uint64(l.EndsMs - s.Now.WallMs) //nolint:gosec // G115: it is positive
			row.ReturnedSeconds += seats * remainingMs / 1000
		})
	}
}
