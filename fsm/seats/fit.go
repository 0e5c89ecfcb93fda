package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/contracts"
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
