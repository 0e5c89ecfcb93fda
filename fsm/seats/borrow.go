package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Nobody can take a borrow back, so it must end before its contract is known to have no room for it (rule K10). If a
// contract shrinks from 10 seats to 5 on 1 June, only 5 borrowed seats may last beyond that date.

// placeBorrow sets when a borrow of the chosen seats ends: after the requested days, or else with the pool or the
// user's access, or when the contracts have no more room for it (rules C5, K10, R8).
func (d *Decision) placeBorrow(t *Tables) {
	wantedMs := d.wantedEndMs()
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
	d.endsMs = min(wantedMs, t.HeldUntilMs(d.pool, d.seats.Charge))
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

// wantedEndMs is the requested end of a borrow. A seat that moves in place of an unpaid one lasts at least as long as
// that one's token, or it could be passed on again while the token still works (rule K13).
func (c *Claim) wantedEndMs() int64 {
	if c.givesUp == nil {
		return c.tables.requestedEndMs(c.Ask)
	}
	return max(c.tables.requestedEndMs(c.Ask), c.givesUp.EndsMs)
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
	for _, c := range lists.Map(d.pool.Contracts(), t.Successor) {
		breaksOff := func(from *contracts.Contract) bool { return from == c || !t.CanContinueBorrow(c, from, d.Ask) }
		if c.StartMs() <= t.Now.WallMs || c.StartMs() > d.endsMs ||
			slices.ContainsFunc(t.CountingContracts(d.pool, charge), breaksOff) ||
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
func (t *Tables) chargeAt(l *leases.Lease, ms int64) *fsmpb.Charge {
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
func (s *State) handOver(p *pools.Pool, done *fsmpb.Expired) (finished bool) {
	for _, l := range slices.Collect(s.BorrowsAfter(p, s.Now.WallMs)) {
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

// borrowedAt returns how much of a contract's line will still be borrowed at a time. include may be nil.
func (t *Tables) borrowedAt(c *contracts.Contract, line string, ms int64, include func(*leases.Lease) bool) (n uint64) {
	for _, p := range t.ContractPools(c.Key()) {
		for l := range t.BorrowsAfter(p, ms) {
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
	return ask.BorrowDays == pools.MaxCheckoutDays && t.HasRule(rules.BorrowsLastAsAllowed)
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
	p, refusal := t.FindPool(r.Ask.Pool)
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
		d := t.Decide(Request{Ask: ask, token: r.token, mustMove: r.mustMove})
		rating := d.rating()
		rating.edition = d.editionMerit()
		if rating.isBetterThan(best) {
			best = rating
			chosen = ask
		}
	}
	return chosen
}

// extensionAfterReduction places a claim on the seats that it has borrowed, although their contract has more in use
// than it grants (rule C4). If 10 seats are borrowed when the contract is reduced to 6, the first 6 users who ask get
// an extension. Only the borrows granted or extended since the reduction count, or they would all block each other.
// A borrow that could be extended can also move to another machine.
func (c *Claim) extensionAfterReduction() (_ placement, ok bool) {
	t, old := c.tables, c.reusedLease()
	if !t.HasRule(rules.BorrowsSurviveReductions) || !c.asksForSeatsOf(old) ||
		c.movesBorrow && !t.HasRule(rules.UnpaidSeatsGoFree) {
		return placement{}, false
	}
	held := old.Held
	endsMs := min(max(c.wantedEndMs(), old.EndsMs), t.HeldUntilMs(c.pool, held.Charge), c.accessEndsMs())
	overdrawn := false
	for _, part := range c.pool.ChargedTo(held.Charge, held.Count) {
		contract := t.ContractNamed(part.Name)
		endsMs = min(endsMs, contract.LastMs())
		for _, line := range contractLinesOf(old.Product, held.Charge, part.N) {
			allowed, limited := contract.LimitAt(line.Name, t.Now.WallMs)
			overdrawn = overdrawn || limited && t.UseOfLine(part.Name, line.Name).Used > allowed
			endsMs = c.extensionEndsMs(old, contract, line, endsMs)
		}
	}
	if overdrawn && endsMs < old.EndsMs && c.keepsPaidSeat(old) {
		endsMs = old.EndsMs
	}
	return placement{seats: held, endsMs: endsMs}, overdrawn && endsMs >= old.EndsMs
}

// keepsPaidSeat reports whether a borrow that can't get more time is still replaced, for the time that it has. Its
// machine thereby claims one of the remaining seats, and gets the contract's present terms.
func (c *Claim) keepsPaidSeat(old *leases.Lease) bool {
	return c.followsPayments(old) && !c.movesBorrow && c.accessEndsMs() >= old.EndsMs && c.tables.isPaidFor(old)
}

func (c *Claim) followsPayments(old *leases.Lease) bool {
	return old.LockedFingerprint() != "" && c.tables.HasRule(rules.PaidBorrowsAreExtended)
}

func (c *Claim) onlyExtends(old *leases.Lease) bool {
	return !c.movesBorrow && c.asksForSeatsOf(old) && !old.Withdrawn()
}

// asksForSeatsOf reports whether a claim asks for the very seats of a borrow, which may be nil, on the same terms.
func (c *Claim) asksForSeatsOf(old *leases.Lease) bool {
	if old == nil || !old.Borrow || old.Withdrawn() && !c.followsPayments(old) || c.purpose != forCheckout ||
		c.Ask.Count != old.Count() || c.pool.Monitoring != nil {
		return false
	}
	preventsExtension := func(x *contracts.Contract) bool {
		return x.SharedResources != nil || x.Doc.Terms[old.Product].Cost != old.Held.Charge.GetCost()
	}
	return c.tables.chargeAllows(c.pool, old.Held, c.Ask) &&
		!slices.ContainsFunc(c.tables.ContractsOfCharge(c.pool, old.Held.Charge), preventsExtension)
}

// extensionEndsMs returns the latest time, up to untilMs, to which a borrow can be extended within its pool and one
// line of a reduced contract. If there is no room, the result is before the borrow's present end.
func (c *Claim) extensionEndsMs(
	old *leases.Lease, contract *contracts.Contract, line base.Quantity, untilMs int64,
) int64 {
	t, reduced := c.tables, contract.ReducedAfterLease
	lastIDBeforeReduction := max(reduced.Get(old.Product), reduced.Get(old.Held.Charge.GetUnits()))
	competes := func(l *leases.Lease) bool { return l.ID > lastIDBeforeReduction && l.ID != old.ID && l != c.givesUp }
	lastMs := old.EndsMs - 1
	p, borrowed := t.PoolByID(old.PoolID), old.Held.Count
	for l := range t.BorrowsAfter(p, lastMs) {
		if l.Product == old.Product && competes(l) {
			borrowed += l.Held.Count
		}
	}
	if borrowed > p.BorrowLimit(old.Product) {
		return 0
	}
	// The line must have room when the extension begins, and whenever the contract shrinks during the extension.
	for _, ms := range append([]int64{lastMs}, contract.ReductionTimes()...) {
		allowed, limited := contract.LimitAt(line.Name, ms)
		if limited && lastMs <= ms && ms < untilMs && t.borrowedAt(contract, line.Name, ms, competes)+line.N > allowed {
			return ms
		}
	}
	return untilMs
}
