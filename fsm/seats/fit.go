package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

// FitSeats decides whether there are free seats for a request, which a Claimant describes. Checkouts, the queue, the
// count of free seats and explanations all call it.
//
// The request must fit into the pool's own limits, and into the pool's contracts. A source is what one contract can
// give the pool. Sources whose seats can be added up form a group, and a request takes all its seats from one group. In
// the usual case, a pool has one contract, and so one group with one source.
//
// A seat can cost units of another product. For example, if a seat of "cad" costs 5 "credits", a request for 2 seats
// needs 10 credits. That amount is the request's weight (claimant.count). Without units, the weight is the number of
// seats.

// FitSeats looks for free seats for a claimant, whose count must be its weight in the cheapest group. If a seat costs 5
// credits in group A and 8 in group B, a request for 2 seats arrives with a weight of 10. Each group is then tried:
//
//	group  claimant.count  checks
//	A      10              room in the pool and in A
//	B      16              room in the pool and in B, the user's limits, and the limit on borrowing
//
// A needs fewer checks, because the caller has already checked those limits at a weight of 10.
//
// If several groups pass, FitSeats takes the best, such as one that needs no overdraft (see ranksBefore). If none does,
// it returns the first shortage. unitsOverLimit, aheadInOtherPools and heldBack only add details to that shortage.
func (t *Tables) FitSeats(p *Pool, claimant Claimant) (seats SeatCount, firstShortage *Shortage) {
	poolSources := t.usableSources(p, claimant, make(sources, 0, 1))
	lowestWeight := claimant.count
	comparesCosts := t.HasRule(rules.AllCostsAreWeighed) // true today; old log entries take the first fit
	// Earlier queued requests (tickets) come first, so deduct their seats from poolSources, in place. heldBack says
	// that they leave too little, and aheadInOtherPools is how many of them wait in other pools.
	aheadInOtherPools, heldBack := claimant.earlierClaims.deductFrom(t, p, claimant, poolSources)
	var best sources
	var unitsOverLimit uint64
	for group := range poolSources.groups {
		// Each group has its own cost per seat, so weigh the request again.
		claimant.count = group.amountNeeded(claimant.ask)
		fitted, shortage := t.fitPoolAndGroup(p, group, claimant)
		// costsMore is true for B. A caller that only asks what is free sets ignoreLimits.
		costsMore := comparesCosts && claimant.count > lowestWeight
		switch {
		case shortage != nil:
			firstShortage = cmp.Or(firstShortage, shortage)
		case costsMore && !claimant.ignoreLimits &&
			t.RequesterOf(p, claimant.ask).wouldExceedLimit(claimant.product, claimant.count):
			unitsOverLimit = claimant.count // skip the group, and remember why for the denial
		case costsMore && t.belowLowWater(p, claimant):
			continue // at this group's cost, too much of the pool would be borrowed
		case best == nil, comparesCosts && t.ranksBefore(group, best, claimant.ask):
			// The group has passed all checks, and is the first or the best so far.
			best = group
			seats = fitted
		}
	}
	if best != nil {
		seats.Charge = t.chargeFor(p, best, claimant.ask)
		return seats, nil
	}
	// If no group was short of seats, there is no group, or each one costs too much. Report a general shortage then.
	// onlyUnpromised says that it doesn't affect the seats that a contract has set aside for particular pools.
	firstShortage = cmp.Or(firstShortage, &Shortage{Code: refusals.QuantityReached, onlyUnpromised: true})
	firstShortage.unitsOverLimit = unitsOverLimit
	firstShortage.aheadInOtherPools = aheadInOtherPools
	firstShortage.heldBack = heldBack
	return SeatCount{}, firstShortage
}

// fitPoolAndGroup checks that both the pool and one group of its contracts have room for a claimant.
func (t *Tables) fitPoolAndGroup(p *Pool, group sources, claimant Claimant) (SeatCount, *Shortage) {
	seats, shortage := t.fitPool(p, claimant)
	if shortage == nil {
		shortage = t.contractShortage(p, group, claimant)
	}
	if shortage != nil {
		shortage.unitsPerSeat = group[0].cost // all sources of a group have the same cost
	}
	return seats, shortage
}

// fitPool checks a request against the pool's size, the product's cap and the reservations. It returns the seats that
// the request would take, and a shortage if they aren't free. Seats that are reserved for others count as used (rule
// P7).
func (t *Tables) fitPool(p *Pool, claimant Claimant) (SeatCount, *Shortage) {
	product := p.Product(claimant.product)
	total := t.UseOf(p)                         // the use of the whole pool
	counts := total.ofProduct(claimant.product) // the use of this product
	ownReserved := t.freeInReservation(p, claimant)
	seats := SeatCount{Count: claimant.count}
	seats.reserved = min(ownReserved, claimant.count)
	if seats.reserved > 0 {
		seats.reservation = claimant.reservation
	}
	size := p.Size
	wantsSharedResource := len(p.Seats) > 0 || claimant.ask.GetSeat() != ""
	if wantsSharedResource {
		// Each seat stands for a thing, such as a test rig. The request has to wait if it needs a particular one that
		// is busy or out of service.
		if shortage := t.awaitedSeat(p, claimant); shortage != nil {
			return seats, shortage
		}
		size = t.sizeInService(p)
	}
	productLimit := size
	if product.Cap != 0 {
		productLimit = min(productLimit, product.Cap)
	}
	switch {
	case t.PoolIsStale(p): // the pool monitors another license server, and has no current data from it
		return seats, &Shortage{Code: refusals.PoolStale, wholePool: true}
	case total.Used+claimant.count > size:
		return seats, &Shortage{Code: refusals.PoolFull, used: total.Used, limit: size, wholePool: true}
	case counts.Used+claimant.count > productLimit:
		return seats, &Shortage{Code: refusals.CapReached, used: counts.Used, limit: productLimit}
	case claimant.count <= ownReserved && t.HasRule(rules.ReservationsGiveWay):
		// The claimant's own reservation covers the request. Ignore the other reservations, or a pool with too few
		// seats for all of them would serve none.
	case total.freeReserved > ownReserved:
		// Some of the free seats are reserved for others.
		return seats, t.reservedShortage(p, claimant, ownReserved, size, productLimit)
	}
	return seats, nil
}

// reservedShortage returns the shortage if a claimant would take seats that are reserved for others, or else nil.
// ownReserved counts the free seats of the claimant's reservation, and productLimit the seats that the product may use.
func (t *Tables) reservedShortage(p *Pool, claimant Claimant, ownReserved, size, productLimit uint64) *Shortage {
	total := t.UseOf(p)                         // the use of the whole pool
	counts := total.ofProduct(claimant.product) // the use of this product
	// Normally, products share the pool's seats, so every reservation leaves less for all of them. But if a size of 15
	// is only the sum of 10 cad and 5 cam (perProduct), a reservation of cam must not take seats from cad.
	perProduct := p.countsProductsApart()
	poolReservedForOthers := total.freeReserved - ownReserved
	if taken := total.Used + poolReservedForOthers; !perProduct && taken+claimant.count > size {
		return &Shortage{Code: refusals.SeatsReserved, used: taken, limit: size, wholePool: true}
	}
	if perProduct && counts.freeReserved > ownReserved {
		// The product can't use the whole pool, but only what its own contracts have left.
		_, left := t.productCapacity(p, claimant.product)
		productLimit = min(productLimit, counts.Used+left)
	}
	productReservedForOthers := counts.freeReserved - ownReserved
	if taken := counts.Used + productReservedForOthers; taken+claimant.count > productLimit {
		return &Shortage{Code: refusals.SeatsReserved, used: taken, limit: productLimit}
	}
	return nil
}

// belowLowWater reports whether a borrow would go below the low-water mark, which is the number of seats that can't be
// borrowed (rule K4).
func (t *Tables) belowLowWater(p *Pool, claimant Claimant) bool {
	if claimant.ask.BorrowDays == 0 {
		return false
	}
	borrowed := t.UseOf(p).ofProduct(claimant.product).borrowed
	return borrowed+claimant.count > p.borrowLimit(claimant.product)
}

// borrowLimit returns how much of a product can be borrowed: its seats in the pool, minus the low-water mark.
func (p *Pool) borrowLimit(product string) uint64 {
	x := p.Product(product)
	return contracts.Excess(min(p.Size, cmp.Or(x.Cap, p.Size)), x.LowWater)
}

// This part chooses the contracts to which a request's seats are charged, if its pool has several. Suppose that a seat
// costs 5 units in contracts A and C, and 8 in B. A request (ask) can't mix prices, so A and C form one group (of type
// sources), and B another. For 2 seats, amountNeeded is 10 in the first group and 16 in the second. ranksBefore chooses
// the group, and chargeFor divides the amount among its contracts.
//
// A contract's seats are used in tiers: first the seats set aside for this pool, then all bought seats, and last the
// overdraft, which the vendor allows beyond the bought seats. A borrow takes seats for some days of offline use.
//
// HasRule(rules.X) is true today, and false only when old log entries are replayed.

// ranksBefore reports whether group a serves a request better than group b. For a borrow, the group whose bought seats
// last longer is better, because a borrow can't outlast its contract. Otherwise the lower tier wins: for example,
// a group with free bought seats is better than one that would need its overdraft.
func (t *Tables) ranksBefore(a, b sources, ask *fsmpb.Checkout) bool {
	untilA := t.borrowableUntilMs(a, ask)
	untilB := t.borrowableUntilMs(b, ask)
	if untilA != untilB {
		return untilA > untilB
	}
	// Count only the contracts that last that long. For an ordinary lease the time is 0, so all of them count.
	tierA := a.lastingUntil(untilA).tierFor(a.amountNeeded(ask))
	tierB := b.lastingUntil(untilB).tierFor(b.amountNeeded(ask))
	return tierA < tierB
}

// borrowableUntilMs returns the latest time, up to the requested end of a borrow, until which a group has enough bought
// seats. It is 0 if the group has too few even now, or if the request is not for a borrow.
func (t *Tables) borrowableUntilMs(group sources, ask *fsmpb.Checkout) (ms int64) {
	if ask.BorrowDays == 0 || !t.HasRule(rules.BorrowsGetLastingSeats) {
		return 0
	}
	for _, src := range group {
		until := min(src.usableUntilMs(), t.Now.WallMs+int64(ask.BorrowDays)*base.DayMs)
		if until > ms && group.lastingUntil(until).free(boughtTier) >= group.amountNeeded(ask) {
			ms = until
		}
	}
	return ms
}

// chargeFor says to which contracts of a group a request's seats are charged. It returns nil for a pool without a
// Stock. Such a pool has one contract and plain seats, so there is nothing to record.
func (t *Tables) chargeFor(p *Pool, group sources, ask *fsmpb.Checkout) *fsmpb.Charge {
	if p.Stock == nil {
		return nil
	}
	// Prefer the contracts that last as long as the seats are needed.
	parts := group.splitUntil(group.amountNeeded(ask), t.seatsNeededUntilMs(p, group, ask))
	charge := group.charge(parts)
	if !t.HasRule(rules.SeatsMoveAsRequests) {
		// Earlier rules read the program's release date from the charge when seats move to another contract.
		charge.ReleasedMs = ask.ReleasedMs
	}
	return charge
}

// seatsNeededUntilMs returns the wall time at which the requested lease or borrow would end, without renewals.
func (t *Tables) seatsNeededUntilMs(p *Pool, group sources, ask *fsmpb.Checkout) int64 {
	if ask.BorrowDays == 0 {
		ttlSeconds := cmp.Or(ask.Ttl, p.TtlDefault)
		return t.Now.WallMs + int64(ttlSeconds)*1000
	}
	if untilMs := t.borrowableUntilMs(group, ask); untilMs != 0 {
		return untilMs
	}
	return t.Now.WallMs + int64(ask.BorrowDays)*base.DayMs
}

// Before FitSeats looks for free seats for a request (ask), this file works out how much the request needs, and which
// of the pool's contracts could supply it.
//
// A seat can cost units, such as credits, and the cost can differ between contracts. The units that a request needs are
// its weight. A source is what one contract can give the pool. Sources with the same cost can be added up, and form a
// group. A request takes all its seats from one group. For example, a user asks for 2 seats:
//
//	group               cost of a seat   weight   capacity   usable
//	contract A          5 credits        10       8          no, not even if nothing is in use
//	contracts B and C   8 credits        16       10 + 10    yes
//
// HasRule(rules.AllCostsAreWeighed) is true in an up-to-date cluster. The other branches are there to replay older log
// entries, which didn't compare costs.

// Claimant holds the parts of a new request or ticket that matter for counting seats.
type Claimant struct {
	product string
	// count is the request's weight: the number of units that it needs, or else the number of seats.
	count uint64
	// reservation is the reservation that the claimant may use, or "".
	reservation string
	ask         *fsmpb.Checkout
	// earlierClaims holds the seats that the claimant must leave to earlier tickets.
	earlierClaims contractClaims
	// reusedLease is an earlier lease of the same user whose seats the claimant may take over, or nil.
	reusedLease *Lease
	// ignoreLimits is true to ignore the pool's limits for users and groups, and ask only what is free.
	ignoreLimits bool
	// inQueue is true if the question is whose turn it is, and not why a checkout is denied.
	inQueue bool
}

// ClaimantOf returns the claimant for a request or a ticket (a queued request) in a pool. No group has been chosen yet,
// so its count is the least that the request can take: the weight in the cheapest usable group, 16 in the example.
// FitSeats weighs the request again for each group that it tries.
func (t *Tables) ClaimantOf(p *Pool, ask *fsmpb.Checkout, reservation string) Claimant {
	claimant := Claimant{product: ask.Product, count: ask.Count, reservation: reservation, ask: ask}
	if p.Stock != nil { // the pool has several contracts, or counts units
		terms := t.leadContract(p, ask).Doc.Terms[ask.Product] // of the first contract that can serve the request
		claimant.count = weightAtCost(ask.Count, terms.Cost)
	}
	if t.costsMayDiffer(p) {
		if all := t.usableSources(p, claimant, nil); len(all) > 0 {
			cheapest := slices.MinFunc(all, func(a, b source) int { return cmp.Compare(a.cost, b.cost) })
			claimant.count = weightAtCost(ask.Count, cheapest.cost)
		}
	}
	return claimant
}

// weightAtCost returns the units that some seats take, or their number if they are plain seats.
func weightAtCost(seats, cost uint64) uint64 {
	if cost == 0 {
		return seats
	}
	return seats * cost
}

func (t *Tables) costsMayDiffer(p *Pool) bool {
	return len(p.MoreContracts) > 0 && p.Stock.GetUnits() != "" && t.HasRule(rules.AllCostsAreWeighed)
}

// usableSources returns the sources of the groups that could serve a claimant if nothing were in use: B and C in the
// example. If no group could, it returns all sources, so that FitSeats can report what the first group lacks. buffer is
// an empty slice that saves an allocation, or nil.
func (t *Tables) usableSources(p *Pool, claimant Claimant, buffer sources) sources {
	all := t.sourcesFor(p, claimant.ask, buffer)
	if len(all) < 2 || !t.HasRule(rules.AllCostsAreWeighed) || p.Product(claimant.product) == nil {
		return all
	}
	var usable sources
	for group := range all.groups {
		if group.amountNeeded(claimant.ask) <= min(t.poolLimitFor(p, claimant), group.capacity()) {
			usable = append(usable, group...)
		}
	}
	if usable == nil {
		return all
	}
	return t.sourcesWithinLimits(p, claimant, usable)
}

// sourcesWithinLimits leaves out the groups in which a ticket alone would exceed one of its limits, unless that is so
// in all of them. Otherwise the ticket would seem to wait for the limit, and have no claim on the cheaper groups.
func (t *Tables) sourcesWithinLimits(p *Pool, claimant Claimant, all sources) sources {
	if len(p.Limits) == 0 || !claimant.inQueue || !t.costsMayDiffer(p) || !t.HasRule(rules.LimitsRuleOutContracts) {
		return all
	}
	counters := t.RequesterOf(p, claimant.ask).LimitCounters(claimant.product)
	var within sources
	for group := range all.groups {
		tooSmall := func(c LimitCounter) bool { return c.Seats < group.amountNeeded(claimant.ask) }
		if !slices.ContainsFunc(counters, tooSmall) {
			within = append(within, group...)
		}
	}
	if within == nil {
		return all
	}
	return within
}

// A request must not wait in the queue for more seats than it could ever get. This file works out that maximum, by
// assuming that no seat is in use. A Claimant describes the request.
//
// If a pool's products are priced in units, such as credits, its size, caps and reservations count units too. For
// example, a pool has 100 credits, of which 20 are reserved for other people, so poolLimitFor returns 80. If its
// contracts supply 60 credits and a seat costs 5, maxSeats returns min(80, 60) / 5 = 12.
//
// contracts.Excess(a, b) is a-b, but never below 0.

// maxSeats returns the most seats that a claimant could ever get.
func (t *Tables) maxSeats(p *Pool, claimant Claimant) (n uint64) {
	limit := t.poolLimitFor(p, claimant)
	// A group is a set of the pool's contracts in which a seat has the same cost. A request takes all its seats from
	// one group, so the best group decides. A weight is an amount of units, or of seats if the pool has no units.
	for group := range t.sourcesFor(p, claimant.ask, make(sources, 0, 1)).groups {
		maxWeight := min(limit, group.capacity())
		weightPerSeat := weightAtCost(1, group[0].cost)
		n = max(n, maxWeight/weightPerSeat)
	}
	return n
}

// poolLimitFor returns the most seats or units that an empty pool allows a claimant: the pool's size or the product's
// cap, less what is reserved for others.
func (t *Tables) poolLimitFor(p *Pool, claimant Claimant) uint64 {
	product := p.Product(claimant.product)
	reservedByServer := p.Monitoring.GetReserved() // 0 unless the pool monitors another license server
	limit := contracts.Excess(p.Size, reservedByServer)
	// Normally all products share the pool's size, so every reservation reduces it. But a pool counts its products
	// apart if its size is only the sum of what was bought, such as 15 for 10 seats of A and 5 of B. Reserving 2 seats
	// of B must then leave 3 of B, and not affect A. So start again from B's own 5 seats. Without reservations there is
	// nothing to subtract, and the callers apply the contracts' capacity anyway.
	perProduct := p.countsProductsApart()
	if perProduct && len(product.Reservations) > 0 {
		limit, _ = t.productCapacity(p, claimant.product)
	}
	for _, other := range p.Products {
		if !perProduct || other == product {
			limit = contracts.Excess(limit, ReservedSeats(other, product, claimant.reservation))
		}
	}
	if product.Cap != 0 {
		// A cap limits one product, so only that product's reservations reduce it.
		reserved := ReservedSeats(product, product, claimant.reservation) + reservedByServer
		limit = min(limit, contracts.Excess(product.Cap, reserved))
	}
	return limit
}

// ReservedSeats adds up the reservations of product. If that is the requested product, it leaves out the requester's
// own reservation.
func ReservedSeats(product, requestedProduct *fsmpb.PoolProduct, ownReservation string) (n uint64) {
	for _, r := range product.Reservations {
		isOwn := product == requestedProduct && r.Name == ownReservation
		if !isOwn {
			n += r.Seats
		}
	}
	return n
}

// This part describes why FitSeats has found no seats for a request (the claimant).
//
// A contract has a line for each product. Part of a line can be promised to (set aside for) particular pools, and
// shared pools compete for the rest. A seat can cost units of another product. For example, if a seat of "cad" costs 5
// "credits", a request for 2 seats needs 10 credits.

// Shortage says which limit left a claimant without seats.
type Shortage struct {
	Code        refusals.Code
	used, limit uint64
	// wholePool is true if the limit applies to all products of the pool, as its size does.
	wholePool bool
	// onlyUnpromised is true if other pools may still have seats free within their own promises.
	onlyUnpromised bool
	// line is the contract's line that has run out, such as "credits". It is empty if another limit was reached.
	line string
	// unitsPerSeat is 0 unless the product uses units.
	unitsPerSeat uint64
	// unitsOverLimit is set if a contract has the seats, but a limit forbids the units that they would take.
	unitsOverLimit uint64
	// aheadInOtherPools counts the earlier tickets of other pools that hold seats back. heldBack is true if any
	// ticket does.
	aheadInOtherPools uint64
	heldBack          bool
	// awaitedResource is the shared resource, such as a test rig, that the claimant has to wait for, or nil.
	awaitedResource *fsmpb.OwnSeat
}

// contractShortage returns the shortage if a claimant needs more than a group of contracts can give the pool, or else
// nil. group has one source for each contract. Three amounts, each at most the one above, show which limit was hit:
//
//	leftByOtherPools  the unused credits that are not promised to other pools
//	freeInLine        less if the line as a whole has fewer left, as after the contract has shrunk
//	free              less if the contract also limits the seats of "cad"
//
// Suppose that the claimant needs 10 credits. With 30, 30 and 5, only cad has run out. With 30, 5 and 5, credits have
// run out for all pools. With 5, 5 and 5, they have run out for this pool, but others may have unused promises.
func (t *Tables) contractShortage(p *Pool, group sources, claimant Claimant) *Shortage {
	// The seats come from the line of the product's units if it has any, and otherwise from its own line.
	line := cmp.Or(group[0].unitLine, claimant.product)
	// Seats in use that must move here from an ended contract come before the claimant.
	moving := t.amountAboutToMove(p, line)
	need := claimant.count + moving
	// All three amounts include the overdraft, which is the permitted use beyond the purchase.
	free := group.free(overdraftTier)
	if need <= free {
		return nil
	}
	// Whatever isn't free counts as used. Excess subtracts, but stops at 0.
	used := contracts.Excess(group.capacity()+moving, free)
	shortage := &Shortage{Code: refusals.QuantityReached, used: used, limit: group.capacity()}
	freeInLine := lists.Sum(group, func(x source) uint64 { return x.freeInLine })
	if need > freeInLine {
		shortage.line = line
		shortage.wholePool = line != claimant.product // all products of a pool take the same units
		leftByOtherPools := lists.Sum(group, func(x source) uint64 { return x.leftByOtherPools })
		shortage.onlyUnpromised = need > leftByOtherPools
	}
	if p.Stock == nil { // the pool has one contract, and plain seats
		t.describeSingleContract(shortage, p.Contract, line)
	}
	return shortage
}

// describeSingleContract replaces the numbers in a shortage with those of the pool's only contract. They are more
// informative, because they include the contract's other pools.
func (t *Tables) describeSingleContract(shortage *Shortage, contract, line string) {
	usage := t.UseOfLine(contract, line)
	shortage.used = usage.Used
	shortage.limit = t.contractQuantity(contract, line)
	if shortage.onlyUnpromised {
		// Show only the part of the contract that is not set aside for any pool.
		shortage.used = t.usedBeyondPromises(usage)
		shortage.limit = contracts.Excess(shortage.limit, usage.promised)
	}
}
