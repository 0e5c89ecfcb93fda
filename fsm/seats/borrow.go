package seats

import (
	"cmp"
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

// Nobody can take a borrow back, so it must end before its contract is known to have no room for it (rule K10). If a
// contract shrinks from 10 seats to 5 on 1 June, only 5 borrowed seats may last beyond that date.

// placeBorrow sets when a borrow of the chosen seats ends: after the requested days, or else with the pool or the
// user's access, or when the contracts have no more room for it (rules C5, K10, R8).
func (d *Decision) placeBorrow(t *Tables) {
	wantedMs := t.requestedEndMs(d.Ask)
	if d.lostBorrow != nil && t.HasRule(rules.BorrowsContinue) {
		wantedMs = d.lostBorrow.endsMs
	}
	if d.extendsBorrow() {
		wantedMs = max(wantedMs, d.replaced[0].EndsMs) // a user who has 10 days left and asks for 3 keeps the 10
	}
	if d.lostBorrow == nil { // a lost borrow's token works anyway
		wantedMs = min(wantedMs, d.accessEndsMs())
	}
	wantedMs = min(wantedMs, cmp.Or(d.pool.ValidUntilMs, wantedMs))
	d.endsMs = min(wantedMs, t.heldUntilMs(d.pool, d.seats.Charge))
	if !t.HasRule(rules.BorrowsLastAsAllowed) {
		return
	}
	for _, part := range d.pool.ChargedTo(d.seats.Charge, d.seats.Count) {
		c := t.ContractNamed(part.Name)
		d.endsMs = t.roomUntilMs(c, contractLinesOf(d.Ask.Product, d.seats.Charge, part.N), min(d.endsMs, c.LastMs()))
	}
	if t.HasRule(rules.BorrowsContinue) {
		d.continueBorrow(t, wantedMs)
	}
}

// continueBorrow prolongs a borrow towards wantedMs, through contracts that have yet to start. Each of these successors
// counts the seats from now on, so that nobody else can take them before handOver has run.
func (d *Decision) continueBorrow(t *Tables, wantedMs int64) {
	for d.endsMs < wantedMs {
		next, untilMs := d.bestSuccessor(t, wantedMs)
		if next == nil {
			break
		}
		d.seats.Charge = store.Clone(d.seats.Charge)
		d.seats.Charge.Successors = append(d.seats.Charge.Successors, next.Key())
		d.endsMs = untilMs
	}
	old := d.reusedLease()
	if d.onlyExtends(old) && d.endsMs < old.EndsMs && len(old.Held.Charge.GetSuccessors()) > 0 {
		d.placement = placement{seats: old.Held, endsMs: old.EndsMs} // its token works, even after a refund
	}
}

// bestSuccessor returns the contract that can continue a borrow for longest, or nil. Of equal ones it takes the last to
// start, because other borrows may need the earlier ones.
func (d *Decision) bestSuccessor(t *Tables, wantedMs int64) (best *contracts.Contract, untilMs int64) {
	charge := d.seats.Charge
	untilMs = d.endsMs
	for _, c := range lists.Map(d.pool.Contracts(), t.successor) {
		breaksOff := func(from *contracts.Contract) bool { return from == c || !t.CanContinueBorrow(c, from, d.Ask) }
		if c.StartMs() <= t.Now.WallMs || c.StartMs() > d.endsMs ||
			slices.ContainsFunc(t.countingContracts(d.pool, charge), breaksOff) ||
			t.newSource(d.pool, c, d.Ask.Product, charge.GetCost()).free[boughtTier] < d.seats.Count {
			continue
		}
		ms := t.roomUntilMs(c, contractLinesOf(d.Ask.Product, charge, d.seats.Count), min(wantedMs, c.LastMs()))
		if ms > untilMs || ms == untilMs && best != nil && c.StartMs() > best.StartMs() {
			best, untilMs = c, ms
		}
	}
	return best, untilMs
}

// chargeAt returns a borrow's charge once the successors that have seats at a wall time have taken it over.
func (t *Tables) chargeAt(l *Lease, ms int64) *fsmpb.Charge {
	for i, key := range slices.Backward(l.Held.Charge.GetSuccessors()) {
		if n, _ := contracts.SeatTimeline(l.Product, t.ContractNamed(key)).At(ms); n > 0 {
			next := store.Clone(l.Held.Charge)
			next.Contracts = []*fsmpb.Quantity{{Name: key, N: l.Held.Count}}
			next.Successors = next.Successors[i+1:]
			return next
		}
	}
	return l.Held.Charge
}

// handOver charges a pool's borrows to their successors that have started. It returns false if some are left over.
func (s *State) handOver(p *Pool, done *fsmpb.Expired) (finished bool) {
	for _, l := range slices.Collect(s.borrowsAfter(p, s.Now.WallMs)) {
		held := l.Held
		held.Charge = s.chargeAt(l, s.Now.WallMs)
		if held.Charge == l.Held.Charge {
			continue
		}
		if done.Moved >= base.ExpireLimit {
			return false
		}
		s.tryRecharge(p, s.occupantOf(l), held) // it can't fail, because the cost is the same
		done.Moved++
	}
	return true
}

// isLiveBorrow reports whether a lease is a borrow whose token has not expired (rule K10).
func (t *Tables) isLiveBorrow(l *Lease) bool {
	if !l.Borrow || t.Now.WallMs >= l.EndsMs {
		return false
	}
	return t.HasRule(rules.BorrowsCountUntilTheyEnd) || !t.LeaseHasEnded(l)
}

func (s *State) meterSeats(l *Lease, held SeatCount, update func(row *Meter, seats uint64)) {
	for _, part := range s.PoolByID(l.PoolID).CountedIn(held.Charge, held.Count) {
		s.editMeter(part.Name, l.Product, func(row *Meter) { update(row, seatsIn(held.Charge, part.N)) })
	}
}

func borrowKey(pool uint64, endsMs int64, id uint64) PoolKey {
	return PoolKey{pool, uint64(endsMs), id} //nolint:gosec // G115: it is after 1970
}

func (t *Tables) borrowsAfter(p *Pool, ms int64) iter.Seq[*Lease] {
	return rowsIn(t.LeaseTable, t.borrows, borrowKey(p.ID, ms+1, 0))
}

// borrowedAt returns how much of a contract's line will still be borrowed at a time. include may be nil.
func (t *Tables) borrowedAt(c *contracts.Contract, line string, ms int64, include func(*Lease) bool) (n uint64) {
	for _, p := range t.ContractPools(c.Key()) {
		for l := range t.borrowsAfter(p, ms) {
			for _, part := range p.CountedIn(t.chargeAt(l, ms), l.Held.Count) {
				if part.Name == c.Key() && (include == nil || include(l)) {
					n += contractLinesOf(l.Product, l.Held.Charge, part.N).Get(line)
				}
			}
		}
	}
	return n
}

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
			allowed, limited := c.LimitAt(line.Name, ms)
			// The borrows needn't be counted if there is room even beside all seats that are in use now.
			mayBeFull := limited && t.UseOfLine(c.Key(), line.Name).Used+line.N > allowed
			if mayBeFull && t.borrowedAt(c, line.Name, ms, nil)+line.N > allowed {
				return ms
			}
		}
	}
	return untilMs
}

// wantsLongestBorrow reports whether a request asks for MaxCheckoutDays, which means "as long as possible" (rule K4).
func (t *Tables) wantsLongestBorrow(ask *fsmpb.Checkout) bool {
	return ask.BorrowDays == MaxCheckoutDays && t.HasRule(rules.BorrowsLastAsAllowed)
}

func (t *Tables) decideCheckout(r Request) *Decision {
	r.Ask = t.withBestBorrowDays(r)
	return t.Decide(r)
}

// withBestBorrowDays replaces "as long as possible" by the number of days that gets the best answer. It tries each
// contract's limit, because the most generous contract may have no free seat.
func (t *Tables) withBestBorrowDays(r Request) *fsmpb.Checkout {
	if !t.wantsLongestBorrow(r.Ask) {
		return r.Ask
	}
	p, refusal := t.findPool(r.Ask.Pool)
	if refusal != nil {
		return r.Ask
	}
	limits := lists.SortedSet(lists.Map(t.ContractsOfPool(p), func(c *contracts.Contract) uint32 {
		days := p.Product(r.Ask.Product).GetMaxCheckoutDays()
		if terms := c.Doc.Terms[r.Ask.Product].Borrow; terms != nil {
			days = min(days, terms.Days)
		}
		return max(days, 1) // if borrowing is forbidden, one day gets the denial that says so
	}))
	var chosen *fsmpb.Checkout
	best := poolRating{merit: unrated}
	for _, days := range limits {
		ask := store.Clone(r.Ask)
		ask.BorrowDays = days
		if len(limits) == 1 {
			return ask
		}
		if rating := t.Decide(Request{Ask: ask, token: r.token}).rating(); rating.isBetterThan(best) {
			best = rating
			chosen = ask
		}
	}
	return chosen
}

// extensionAfterReduction places a claim on the seats that it has borrowed, although their contract has more in use
// than it grants (rule C4). If 10 seats are borrowed when the contract is reduced to 6, the first 6 users who ask get
// an extension. Only the borrows granted or extended since the reduction count, or they would all block each other.
func (c *Claim) extensionAfterReduction() (_ placement, ok bool) {
	t, old := c.tables, c.reusedLease()
	if !t.HasRule(rules.BorrowsSurviveReductions) || !c.onlyExtends(old) {
		return placement{}, false
	}
	held := old.Held
	endsMs := min(max(t.requestedEndMs(c.Ask), old.EndsMs), t.heldUntilMs(c.pool, held.Charge), c.accessEndsMs())
	overdrawn := false
	for _, part := range c.pool.ChargedTo(held.Charge, held.Count) {
		contract := t.ContractNamed(part.Name)
		endsMs = min(endsMs, contract.LastMs())
		for _, line := range contractLinesOf(old.Product, held.Charge, part.N) {
			allowed, limited := contract.LimitAt(line.Name, t.Now.WallMs)
			overdrawn = overdrawn || limited && t.UseOfLine(part.Name, line.Name).Used > allowed
			endsMs = t.extensionEndsMs(old, contract, line, endsMs)
		}
	}
	return placement{seats: held, endsMs: endsMs}, overdrawn && endsMs >= old.EndsMs
}

// onlyExtends reports whether a claim asks for the very seats of a borrow, which may be nil, on the same terms.
func (c *Claim) onlyExtends(old *Lease) bool {
	if old == nil || !old.Borrow || old.Withdrawn() || c.purpose != forCheckout ||
		c.movesBorrow || c.Ask.Count != old.Count() || c.pool.Monitoring != nil {
		return false
	}
	preventsExtension := func(x *contracts.Contract) bool {
		return x.SharedResources != nil || x.Doc.Terms[old.Product].Cost != old.Held.Charge.GetCost()
	}
	return c.tables.chargeAllows(c.pool, old.Held, c.Ask) &&
		!slices.ContainsFunc(c.tables.contractsOfCharge(c.pool, old.Held.Charge), preventsExtension)
}

// extensionEndsMs returns the latest time, up to untilMs, to which a borrow can be extended within its pool and one
// line of a reduced contract. If there is no room, the result is before the borrow's present end.
func (t *Tables) extensionEndsMs(old *Lease, c *contracts.Contract, line base.Quantity, untilMs int64) int64 {
	reduced := c.ReducedAfterLease
	lastIDBeforeReduction := max(reduced.Get(old.Product), reduced.Get(old.Held.Charge.GetUnits()))
	competes := func(l *Lease) bool { return l.ID > lastIDBeforeReduction && l.ID != old.ID }
	lastMs := old.EndsMs - 1
	p, borrowed := t.PoolByID(old.PoolID), old.Held.Count
	for l := range t.borrowsAfter(p, lastMs) {
		if l.Product == old.Product && competes(l) {
			borrowed += l.Held.Count
		}
	}
	if borrowed > p.borrowLimit(old.Product) {
		return 0
	}
	// The line must have room when the extension begins, and whenever the contract shrinks during the extension.
	for _, ms := range append([]int64{lastMs}, c.ReductionTimes()...) {
		allowed, limited := c.LimitAt(line.Name, ms)
		if limited && lastMs <= ms && ms < untilMs && t.borrowedAt(c, line.Name, ms, competes)+line.N > allowed {
			return ms
		}
	}
	return untilMs
}

// After an early return, a copy of the borrow's token still works while somebody else has the seats. So a contract
// allows early ends always, never, or for a number of seats called Moves (rule C8). Returning a borrow, revoking it and
// moving it to another host all count, in the meters.

// earlyReturnMonths is the number of calendar months, including this one, that a limit on moves covers.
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
		return s.returnForgotten(token)
	}
	if stored && s.HasRule(rules.BorrowsSurviveRestores) && !s.isLeaseOf(token, l) {
		return alreadyEndedResult(token.Lease), nil // another cluster's token happens to have the id of this lease
	}
	// A token works until it expires, even if its pool has ended and FindLease therefore refuses the lease.
	tokenStillWorks := stored && s.isLiveBorrow(l)
	if _, refusal := s.FindLease(token.Lease); refusal != nil && !tokenStillWorks {
		if refusal.Code == string(refusals.LeaseEnded) {
			return alreadyEndedResult(token.Lease), nil
		}
		return nil, refusal
	}
	return s.returnLease(l)
}

func (s *State) returnLease(l *Lease) (fsmpb.Result, *fsmpb.Refusal) {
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

func (t *Tables) returnPolicyOf(l *Lease) contracts.ReturnPolicy {
	charged := t.countingContracts(t.PoolByID(l.PoolID), l.Held.Charge)
	policyOf := func(c *contracts.Contract) contracts.ReturnPolicy { return c.ReturnPolicy(l.Product) }
	return slices.Max(lists.Map(charged, policyOf)) // a higher value is stricter
}

func (t *Tables) returnRefusal(l *Lease) *fsmpb.Refusal { return t.earlyEndRefusal(l, CauseReturned) }

// earlyEndRefusal refuses to return, revoke or move a running borrow unless all of its contracts allow that. The cause
// CausePoolEnded stands for any change of its whole pool, which only a contract with unlimited early returns allows.
func (t *Tables) earlyEndRefusal(l *Lease, cause fsmpb.SeatCause) *fsmpb.Refusal {
	if !t.isLiveBorrow(l) {
		return nil
	}
	p := t.PoolByID(l.PoolID)
	parts := p.CountedIn(l.Held.Charge, l.Held.Count)
	for i, c := range t.countingContracts(p, l.Held.Charge) {
		policy := c.ReturnPolicy(l.Product)
		excess := t.excessSeats(l, cause)[c.Key()]
		seats := seatsIn(l.Held.Charge, parts[i].N) - excess
		if policy == contracts.ReturnsFree || excess > 0 && seats == 0 {
			continue
		}
		refuse := func(facts ...any) *fsmpb.Refusal {
			return addFacts(refusals.New(refusals.BorrowNotReturnable,
				"lease", l.ID, "until", timeText(l.EndsMs), "contract", c.Key(), "product", l.Product), facts...)
		}
		if policy == contracts.ReturnsNever {
			return refuse()
		}
		allowed := uint64(*c.Doc.Terms[l.Product].Borrow.Moves)
		var used uint64
		for _, row := range t.metersBefore(&Meter{Contract: c.Key(), Product: l.Product}, afterAllMonths) {
			if row.Month > base.MonthOf(t.Now.Wall())-earlyReturnMonths {
				used += row.EarlyReturns - row.ExcessRevoked
			}
		}
		if used+seats > allowed {
			return refuse("moves", allowed, "used", used, "seats", seats)
		}
		if cause == CausePoolEnded {
			return refuse("moves", allowed) // the limit is for single borrows (rule C8)
		}
	}
	return nil
}

// excessSeats returns, by contract, how many seats of a borrow can be revoked without a move, because a revision has
// reduced the contract to less than is in use (rule C8). Nobody else gets those seats.
func (t *Tables) excessSeats(l *Lease, cause fsmpb.SeatCause) map[string]uint64 {
	if !l.Borrow || cause != CauseRevoked || !t.HasRule(rules.ReductionsSpendNoMoves) {
		return nil
	}

	excess := map[string]uint64{}
	for _, part := range t.PoolByID(l.PoolID).CountedIn(l.Held.Charge, l.Held.Count) {
		c := t.ContractNamed(part.Name)
		for _, line := range contractLinesOf(l.Product, l.Held.Charge, part.N) {
			allowed, limited := c.LimitAt(line.Name, t.Now.WallMs)
			if !limited || c.ReducedAfterLease.Get(line.Name) == 0 || !c.RequiresMachineLock(l.Product) {
				continue
			}
			over := min(line.N, contracts.Excess(t.UseOfLine(part.Name, line.Name).Used, allowed))
			if line.Name != l.Product {
				over = seatsIn(l.Held.Charge, over) // from units to seats
			}
			excess[part.Name] = max(excess[part.Name], over)
		}
	}
	return excess
}

// poolEndBorrowRefusal refuses to end a pool during a borrow that can't be returned early, and names the oldest.
func (t *Tables) poolEndBorrowRefusal(p *Pool, poolEndMs int64) *fsmpb.Refusal {
	if !t.HasRule(rules.ContractsHaveTerms) || t.UseOf(p).borrowed == 0 {
		return nil
	}
	for _, l := range t.LeasesByAge(p) {
		if refusal := t.earlyEndRefusal(l, CausePoolEnded); refusal != nil && poolEndMs < l.EndsMs {
			return refusal
		}
	}
	return nil
}

// poolChangeBorrowRefusal is poolEndBorrowRefusal for an earlier end of a pool, or a switch to another contract.
func (t *Tables) poolChangeBorrowRefusal(old *Pool, next *fsmpb.Pool) *fsmpb.Refusal {
	if old == nil {
		return nil
	}
	dropsContract := old.Contract != next.Contract && !slices.Contains(next.MoreContracts, old.Contract)
	if dropsContract && old.Stock == nil {
		return t.poolEndBorrowRefusal(old, 0) // all borrows would end with the only contract
	}
	if next.ValidUntilMs != 0 && next.ValidUntilMs != old.ValidUntilMs {
		return t.poolEndBorrowRefusal(old, next.ValidUntilMs)
	}
	return nil
}
