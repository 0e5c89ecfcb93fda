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

// Only FitSeats decides whether there are seats for a request. Checkouts, the queue, the count of free seats and
// explanations all call it. A pool with one contract is the case of one source.
//
// A source is what one contract can give the pool. Sources whose seats can be added up form a group, and a request
// (ask) takes all its seats from one group. A source's seats come in tiers, which are used in order: the seats set
// aside for this pool (promised), all bought seats, and the overdraft. A shared pool has no promised seats.
//
// A line of a contract is one product that it grants. A product can be paid for with the units of another line. For
// example, a contract has a line of 100 "credits", and a seat of "cad" has a cost of 5 credits. A request for 2 seats
// then has a weight of 10. Plain seats have no cost, and their weight is their number. A pool has a Stock only if it
// has several contracts or counts units.
//
// contracts.Excess(a, b) is a-b, but never below 0. t.Follows reports whether the cluster has adopted a change of the
// rules.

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
}

// Shortage says which limit left a claimant without seats.
type Shortage struct {
	Code        refusals.Code
	used, limit uint64
	// wholePool is true if the limit applies to all products of the pool, as its size does.
	wholePool bool
	// onlyUnpromised is true if the limit is the part of the contract that is left for shared pools.
	onlyUnpromised bool
	// line is the product of the contract that is short. It is empty if that is the claimant's own.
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

// ClaimantOf returns the claimant for a request or ticket in a pool. If the pool's contracts have different costs, its
// count assumes the lowest one.
func (t *Tables) ClaimantOf(p *Pool, ask *fsmpb.Checkout, reservation string) Claimant {
	claimant := Claimant{product: ask.Product, count: ask.Count, reservation: reservation, ask: ask}
	if p.Stock != nil {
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
	return len(p.MoreContracts) > 0 && p.Stock.GetUnits() != "" && t.Follows(rules.AllCostsAreWeighed)
}

// usableSources returns the sources for a claimant, without the groups that could not serve it even if all seats were
// free. If that would leave no group, it returns them all. buffer is an empty slice that saves an allocation, or nil.
func (t *Tables) usableSources(p *Pool, claimant Claimant, buffer sources) sources {
	all := t.sourcesFor(p, claimant.ask, buffer)
	if len(all) < 2 || !t.Follows(rules.AllCostsAreWeighed) || p.Product(claimant.product) == nil {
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
	return usable
}

// FitSeats looks for free seats for a claimant. If several groups of contracts have them, it takes the best one (see
// ranksBefore). If none has, it returns the shortage of the first group.
func (t *Tables) FitSeats(p *Pool, claimant Claimant) (seats SeatCount, firstShortage *Shortage) {
	all := t.usableSources(p, claimant, make(sources, 0, 1))
	lowestWeight := claimant.count
	comparesCosts := t.Follows(rules.AllCostsAreWeighed) // earlier rules take the first group that fits
	// Take the seats that earlier tickets are waiting for out of the sources.
	aheadInOtherPools, heldBack := claimant.earlierClaims.deductFrom(t, p, claimant, all)
	var best sources
	var unitsOverLimit uint64
	for group := range all.groups {
		// Each group has its own cost per seat, so weigh the request again.
		claimant.count = group.amountNeeded(claimant.ask)
		fitted, shortage := t.fitPoolAndGroup(p, group, claimant)
		// The request was checked against the user's limits and the low-water mark only at the lowest cost, so a more
		// expensive group needs both checks again.
		costsMore := comparesCosts && claimant.count > lowestWeight
		switch {
		case shortage != nil:
			firstShortage = cmp.Or(firstShortage, shortage)
		case costsMore && !claimant.ignoreLimits &&
			t.RequesterOf(p, claimant.ask).wouldExceedLimit(claimant.product, claimant.count):
			unitsOverLimit = claimant.count
		case costsMore && t.belowLowWater(p, claimant):
			continue // at this group's cost, too much of the pool would be borrowed
		case best == nil, comparesCosts && t.ranksBefore(group, best, claimant.ask):
			best = group
			seats = fitted
		}
	}
	if best != nil {
		seats.Charge = t.chargeFor(p, best, claimant.ask)
		return seats, nil
	}
	// If no group was short of seats, there is no group, or each one costs too much. Report a general shortage then.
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

// ranksBefore reports whether group a serves a request better than group b. For a borrow, the group whose bought seats
// last longer is better, because a borrow can't outlast its contract. Otherwise the lower tier wins: for example,
// a group with free bought seats is better than one that would need its overdraft.
func (t *Tables) ranksBefore(a, b sources, ask *fsmpb.Checkout) bool {
	untilA := t.borrowableUntilMs(a, ask)
	untilB := t.borrowableUntilMs(b, ask)
	if untilA != untilB {
		return untilA > untilB
	}
	tierA := a.lastingUntil(untilA).tierFor(a.amountNeeded(ask))
	tierB := b.lastingUntil(untilB).tierFor(b.amountNeeded(ask))
	return tierA < tierB
}

// borrowableUntilMs returns until when a borrow can last on a group's bought seats. It is 0 if those are too few, and
// for other requests.
func (t *Tables) borrowableUntilMs(group sources, ask *fsmpb.Checkout) (ms int64) {
	if ask.BorrowDays == 0 || !t.Follows(rules.BorrowsGetLastingSeats) {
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

// chargeFor says to which contracts of a group a request's seats are charged. It is nil in a pool without a stock.
func (t *Tables) chargeFor(p *Pool, group sources, ask *fsmpb.Checkout) *fsmpb.Charge {
	if p.Stock == nil {
		return nil
	}
	// Prefer the contracts that last as long as the seats are needed.
	parts := group.splitUntil(group.amountNeeded(ask), t.seatsNeededUntilMs(p, group, ask))
	charge := group.charge(parts)
	if !t.Follows(rules.SeatsMoveAsRequests) {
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

// belowLowWater reports whether a borrow would go below the low-water mark, which is the number of seats that can't be
// borrowed (rule K4).
func (t *Tables) belowLowWater(p *Pool, claimant Claimant) bool {
	if claimant.ask.BorrowDays == 0 {
		return false
	}
	borrowed := t.UseOf(p).ofProduct(claimant.product).borrowed
	return borrowed+claimant.count > p.borrowLimit(claimant.product)
}

// borrowLimit returns how much of a product can be borrowed.
func (p *Pool) borrowLimit(product string) uint64 {
	x := p.Product(product)
	return contracts.Excess(min(p.Size, cmp.Or(x.Cap, p.Size)), x.LowWater)
}

// fitPool is the part of FitSeats that looks at the pool's own limits. Seats that are reserved for others count
// as used (rule P7).
func (t *Tables) fitPool(p *Pool, claimant Claimant) (SeatCount, *Shortage) {
	product := p.Product(claimant.product)
	total := t.UseOf(p)
	counts := total.ofProduct(claimant.product)
	freeReserved := t.freeInReservation(p, claimant)
	seats := SeatCount{Count: claimant.count}
	seats.reserved = min(freeReserved, claimant.count)
	if seats.reserved > 0 {
		seats.reservation = claimant.reservation
	}
	size := p.Size
	wantsSharedResource := len(p.Seats) > 0 || claimant.ask.GetSeat() != ""
	if wantsSharedResource {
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
	case t.PoolIsStale(p):
		return seats, &Shortage{Code: refusals.PoolStale, wholePool: true}
	case total.Used+claimant.count > size:
		return seats, &Shortage{Code: refusals.PoolFull, used: total.Used, limit: size, wholePool: true}
	case counts.Used+claimant.count > productLimit:
		return seats, &Shortage{Code: refusals.CapReached, used: counts.Used, limit: productLimit}
	case claimant.count <= freeReserved && t.Follows(rules.ReservationsGiveWay):
		// The claimant's own reservation covers the request. Ignore the other reservations, or a pool with too few
		// seats for all of them would serve none.
	case total.freeReserved > freeReserved:
		// Some of the free seats are reserved for others.
		return seats, t.reservedShortage(p, claimant, freeReserved, size, productLimit)
	}
	return seats, nil
}

// reservedShortage returns the shortage if a claimant would take seats that are reserved for others, or else nil.
// ownReserved counts the free seats of the claimant's reservation, and productLimit the seats that the product may use.
func (t *Tables) reservedShortage(p *Pool, claimant Claimant, ownReserved, size, productLimit uint64) *Shortage {
	total := t.UseOf(p)
	counts := total.ofProduct(claimant.product)
	// If the pool's size is only the sum of its products' seats, a reservation counts against its own product alone.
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

// contractShortage returns the shortage if a claimant needs more than the sources have, and otherwise nil.
func (t *Tables) contractShortage(p *Pool, group sources, claimant Claimant) *Shortage {
	// The seats come from the line of the product's units if it has any, and otherwise from its own line.
	line := cmp.Or(group[0].unitLine, claimant.product)
	// Seats in use that must move here from an ended contract come before the claimant.
	moving := t.amountAboutToMove(p, line)
	need := claimant.count + moving
	free := group.free(overdraftTier)
	if need <= free {
		return nil
	}
	used := contracts.Excess(group.capacity()+moving, free)
	shortage := &Shortage{Code: refusals.QuantityReached, used: used, limit: group.capacity()}
	// A contract can limit a product twice: for example, to 100 credits, and to 8 seats of "cad". freeInLine is what
	// would be free without the second limit.
	freeInLine := lists.Sum(group, func(x source) uint64 { return x.freeInLine })
	if need > freeInLine {
		shortage.line = line
		shortage.wholePool = line != claimant.product // all products of a pool take the same units
		leftByOtherPools := lists.Sum(group, func(x source) uint64 { return x.leftByOtherPools })
		shortage.onlyUnpromised = need > leftByOtherPools
	}
	if p.Stock == nil {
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

// maxSeats returns the most seats that a claimant could ever get. A ticket for more would wait for ever.
func (t *Tables) maxSeats(p *Pool, claimant Claimant) (n uint64) {
	limit := t.poolLimitFor(p, claimant)
	for group := range t.sourcesFor(p, claimant.ask, make(sources, 0, 1)).groups {
		maxWeight := min(limit, group.capacity())
		weightPerSeat := weightAtCost(1, group[0].cost)
		n = max(n, maxWeight/weightPerSeat)
	}
	return n
}

// poolLimitFor returns the most that a claimant could get if the pool were empty: the pool's size or the product's cap,
// without the seats that are reserved for others.
func (t *Tables) poolLimitFor(p *Pool, claimant Claimant) uint64 {
	product := p.Product(claimant.product)
	reservedByServer := p.Monitoring.GetReserved() // 0 unless the pool monitors another license server
	limit := contracts.Excess(p.Size, reservedByServer)
	// Normally the reservations of all products reduce the pool's size. If the pool counts its products apart, only
	// this product's reservations count, and they reduce what the contracts grant of this product.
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
		reserved := ReservedSeats(product, product, claimant.reservation) + reservedByServer
		limit = min(limit, contracts.Excess(product.Cap, reserved))
	}
	return limit
}

// ReservedSeats adds up the reservations of a product, except for the claimant's own.
func ReservedSeats(product, requestedProduct *fsmpb.PoolProduct, ownReservation string) (n uint64) {
	for _, r := range product.Reservations {
		isOwn := product == requestedProduct && r.Name == ownReservation
		if !isOwn {
			n += r.Seats
		}
	}
	return n
}
