package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

// Shortage says which limit left a claim without seats.
type Shortage struct {
	Code           refusals.Code
	used, limit    uint64
	wholePool      bool   // the limit applies to all products of the pool, as its size does
	line           string // the contract's line that has run out, or "" for another limit
	onlyUnpromised bool   // other pools may still have seats free within their own promises
	unitsPerSeat   uint64 // 0 unless the product uses units
	unitsOverLimit uint64 // set if a contract has the seats, but they would weigh too much for a limit
	// heldBack is true if earlier tickets have earmarked the seats. aheadInOtherPools counts those of other pools.
	heldBack          bool
	aheadInOtherPools uint64
	awaitedResource   *fsmpb.OwnSeat // the shared resource that the claim has to wait for, or nil
	outage            *pools.Outage  // set for SeatOutOfService
}

// findSeats places a claim on seats that no earlier ticket has earmarked, and that weigh at most MaxWeight. It moves
// running leases to other contracts if the claim would otherwise get no seats, or only overdraft.
func (t *Tables) findSeats(c *Claim, earmarks earmarks, maxWeight uint64) (placement, *Shortage) {
	seats, tier, shortage := t.findFreeSeats(c, earmarks, maxWeight)
	poolIsShort := shortage != nil && shortage.Code != refusals.QuantityReached && t.CountsSeats(c.pool)
	if tier <= boughtTier || poolIsShort || !t.mayMakeRoomFor(c) {
		return placement{seats: seats}, shortage
	}

	hopeful := c.sources().groupsWhere(func(group sources) bool {
		weight := group.amountNeeded(c.Ask)
		_, full := t.fitPool(c, weight)
		return full == nil && earmarks.leaveOf(t, c, group) >= weight && t.unusedWithinReach(c, group, tier-1) >= weight
	})
	for better := boughtTier; better < tier; better++ {
		for group := range hopeful.groups {
			plan := t.makeRoom(c, group, better, earmarks)
			if plan == nil {
				continue
			}
			if seats, got, _ := plan.findFreeSeats(c, earmarks, maxWeight); got <= better {
				return placement{seats: seats, moves: plan.moves}, nil
			}
		}
	}
	return placement{seats: seats}, shortage
}

// findFreeSeats tries each group of a claim's sources, and takes the best that has room. tier is the one that the seats
// need, or tierCount if there are none. The shortage is then that of the first group.
func (t *Tables) findFreeSeats(
	c *Claim, earmarks earmarks, maxWeight uint64,
) (_ pools.SeatCount, tier int, _ *Shortage) {
	var all sources
	switch {
	case t != c.tables:
		all = c.usableSources(t)
	case len(earmarks) > 0:
		all = slices.Clone(c.sources())
	default:
		all = c.firstSources()
	}
	aheadInOtherPools, heldBack := earmarks.deductFrom(t, c, all)
	comparesCosts := t.HasRule(rules.AllCostsAreWeighed)
	var best sources
	var seats pools.SeatCount
	var first *Shortage
	var unitsOverLimit uint64
	for group := range all.groups {
		weight := group.amountNeeded(c.Ask)
		fitted, shortage := t.fitPool(c, weight)
		if shortage == nil {
			shortage = t.contractShortage(c, group, weight)
		}
		// The conditions before this one have checked the limits and the low-water mark at the lowest weight.
		costsMore := comparesCosts && weight > c.weight
		switch {
		case shortage != nil:
			shortage.unitsPerSeat = group[0].cost
			first = cmp.Or(first, shortage)
		case costsMore && weight > maxWeight:
			unitsOverLimit = weight
		case costsMore && t.belowLowWater(c, weight):
		case best == nil, comparesCosts && t.ranksBefore(group, best, c.Ask):
			best = group
			seats = fitted
		}
	}
	if best != nil {
		seats.Charge = t.chargeFor(c, c.bestEditionOf(best))
		return seats, best.tierFor(seats.Count), nil
	}
	// If no group was short of seats, there is none, or each costs too much.
	first = cmp.Or(first, &Shortage{Code: refusals.QuantityReached, onlyUnpromised: true})
	first.unitsOverLimit = unitsOverLimit
	first.aheadInOtherPools = aheadInOtherPools
	first.heldBack = heldBack
	return pools.SeatCount{}, tierCount, first
}

// usableSources returns the groups that could serve a claim if nothing were in use, with what they have free in t. If
// no group could, it returns all, so that a denial can say what the first one lacks.
func (c *Claim) usableSources(t *Tables) sources {
	return c.usableAmong(t, t.sourcesUnder(c.pool, c.contract, c.Ask))
}

func (c *Claim) usableAmong(t *Tables, all sources) sources {
	if len(lists.First(all.groups)) == len(all) || !t.HasRule(rules.AllCostsAreWeighed) || c.product == nil {
		return all
	}
	poolLimit := t.poolLimitFor(c, math.MaxInt64)
	usable := all.groupsWhere(func(g sources) bool { return g.amountNeeded(c.Ask) <= min(poolLimit, g.capacity()) })
	if usable == nil {
		return all
	}
	if c.purpose != forWaiting || !t.HasRule(rules.LimitsRuleOutContracts) || !t.CostsMayDiffer(c.pool) {
		return usable
	}
	// If a ticket alone would exceed a limit in some group, it would seem to wait for that limit, and earmark nothing
	// in the cheaper groups.
	counters := t.RequesterOf(c.pool, c.Ask).LimitCounters(c.Ask.Product)
	within := usable.groupsWhere(func(g sources) bool {
		return !slices.ContainsFunc(counters,
			func(x pools.LimitCounter) bool { return x.Seats < g.amountNeeded(c.Ask) })
	})
	if within == nil {
		return usable
	}
	return within
}

func (t *Tables) fitPool(c *Claim, weight uint64) (pools.SeatCount, *Shortage) {
	if shortage := t.resourceShortage(c, c.reusedLeases()...); shortage != nil {
		return pools.SeatCount{}, shortage
	}
	seats := t.SeatsFromPool(c.pool, c.Ask.Product, c.reservation, weight)
	return seats, t.poolShortage(c.pool, c.product, c.reservation, weight)
}

// poolShortage says why a pool has no room for a weight, or is nil. Seats reserved for others count as used (rule P7).
func (t *Tables) poolShortage(p *pools.Pool, product *fsmpb.PoolProduct, reservation string, weight uint64) *Shortage {
	total := t.UseOf(p)
	counts := total.OfProduct(product.Name)
	ownReserved := t.FreeInReservation(p, product.Name, reservation)
	size := t.SizeInService(p)
	productLimit := min(size, cmp.Or(product.Cap, size))
	switch {
	case t.PoolIsStale(p):
		return &Shortage{Code: refusals.PoolStale, wholePool: true}
	case total.Used+weight > size:
		return &Shortage{Code: refusals.PoolFull, used: total.Used, limit: size, wholePool: true}
	case counts.Used+weight > productLimit:
		return &Shortage{Code: refusals.CapReached, used: counts.Used, limit: productLimit}
	case total.FreeReserved <= ownReserved:
		return nil
	case weight <= ownReserved && t.HasRule(rules.ReservationsGiveWay) && !t.takesServersSeats(p, weight):
		return nil // or else a pool with too few seats for all its reservations would serve none
	}
	// Normally every reservation leaves less for all products. But if a size of 15 is only the sum of 10 cad and 5 cam,
	// a reservation of cam must not take seats from cad.
	perProduct := p.CountsProductsApart()
	if taken := total.Used + total.FreeReserved - ownReserved; !perProduct && taken+weight > size {
		return &Shortage{Code: refusals.SeatsReserved, used: taken, limit: size, wholePool: true}
	}
	if t.reservesInContracts(p, product) && counts.FreeReserved > ownReserved {
		// If the contracts lack the seats in any case, their shortage says more.
		needed := counts.FreeReserved - ownReserved + weight
		if left := t.productLeft(p, product.Name, needed); perProduct || weight <= left {
			productLimit = min(productLimit, counts.Used+left)
		}
	}
	if taken := counts.Used + counts.FreeReserved - ownReserved; taken+weight > productLimit {
		return &Shortage{Code: refusals.SeatsReserved, used: taken, limit: productLimit}
	}
	return nil
}

// takesServersSeats reports whether a weight would need seats that a monitored server reserves (rule O1).
func (t *Tables) takesServersSeats(p *pools.Pool, weight uint64) bool {
	return p.Monitoring != nil && t.HasRule(rules.ReservationsAlwaysHold) &&
		t.UseOf(p).Used+p.Monitoring.Reserved+weight > p.CapOf(p.Products[0])
}

// productCapacity returns the most seats of a product that a pool's contracts give it. It may stop counting at enough.
func (t *Tables) productCapacity(p *pools.Pool, product string, enough uint64) uint64 {
	ask, soFar := &fsmpb.Checkout{Product: product}, uint64(0)
	return t.sourcesUpTo(p, t.LeadContract(p, ask), ask, func(src source) bool {
		soFar += src.capacity
		return soFar >= enough
	}).capacity()
}

// productLeft returns the part of productCapacity that the pool doesn't use. It may stop at a contract that has enough.
func (t *Tables) productLeft(p *pools.Pool, product string, enough uint64) uint64 {
	ask, use := &fsmpb.Checkout{Product: product}, t.UseOf(p)
	leftOf := func(src source) uint64 { return contracts.Excess(src.capacity, use.UsedOfLine(src.Key(), product)) }
	hasEnough := func(src source) bool { return leftOf(src) >= enough }
	return lists.Sum(t.sourcesUpTo(p, t.LeadContract(p, ask), ask, hasEnough), leftOf)
}

// reservesInContracts reports whether a product's reservations also count against what the pool's contracts can give of
// it. That may be less than the pool's size and cap, as in a shared pool or after a contract has ended.
func (t *Tables) reservesInContracts(p *pools.Pool, product *fsmpb.PoolProduct) bool {
	hasSeatsOfContracts := p.Stock.GetUnits() == "" && !contracts.IsResourceContract(p.Contract)
	return len(product.Reservations) > 0 &&
		(p.CountsProductsApart() || hasSeatsOfContracts && t.HasRule(rules.ReservationsAlwaysHold))
}

// contractShortage says why a group of contracts can't give the pool a weight, or returns nil. Three amounts show which
// limit was hit. For 10 credits' worth of cad:
//
//	leftByOtherPools  freeInLine  free  what has run out
//	30                30          5     only the seats of cad
//	30                5           5     the credits, for all pools
//	5                 5           5     the credits for this pool; others may have unused promises
func (t *Tables) contractShortage(c *Claim, group sources, weight uint64) *Shortage {
	p := c.pool
	line := cmp.Or(group[0].unitLine, c.Ask.Product)
	moving := t.AmountAboutToMove(p, line) // seats of an ended contract come first
	need := weight + moving
	free := group.free(overdraftTier)
	if need <= free {
		return nil
	}
	used := contracts.Excess(group.capacity()+moving, free)
	shortage := &Shortage{Code: refusals.QuantityReached, used: used, limit: group.capacity()}
	if need > lists.Sum(group, func(x source) uint64 { return x.freeInLine }) {
		shortage.line = line
		shortage.wholePool = line != c.Ask.Product // all products of a pool take the same units
		shortage.onlyUnpromised = need > lists.Sum(group, func(x source) uint64 { return x.leftByOtherPools })
	}
	if p.Stock == nil {
		// The numbers of the only contract say more, because they include its other pools.
		usage := t.UseOfLine(p.Contract, line)
		shortage.used = usage.Used
		shortage.limit = t.ContractQuantity(p.Contract, line)
		if shortage.onlyUnpromised {
			shortage.used = t.UsedBeyondPromises(usage)
			shortage.limit = contracts.Excess(shortage.limit, usage.Promised)
		}
	}
	return shortage
}

// belowLowWater reports whether a borrow would leave too few seats for online use (rule K4).
func (t *Tables) belowLowWater(c *Claim, weight uint64) bool {
	product := c.Ask.Product
	return c.Ask.BorrowDays > 0 && t.UseOf(c.pool).OfProduct(product).Borrowed+weight > c.pool.BorrowLimit(product)
}

// ranksBefore reports whether group a serves a request better than group b. For a borrow, the group whose bought seats
// last longer is better, because a borrow can't outlast its contract. Otherwise the lower tier wins.
func (t *Tables) ranksBefore(a, b sources, ask *fsmpb.Checkout) bool {
	untilMs := t.borrowableUntilMs(a, ask)
	if other := t.borrowableUntilMs(b, ask); untilMs != other {
		return untilMs > other
	}
	return a.lastingUntil(untilMs).tierFor(a.amountNeeded(ask)) < b.lastingUntil(untilMs).tierFor(b.amountNeeded(ask))
}

// borrowableUntilMs returns until when, up to a borrow's requested end, a group has enough bought seats, or else 0.
func (t *Tables) borrowableUntilMs(group sources, ask *fsmpb.Checkout) (ms int64) {
	if ask.BorrowDays == 0 || !t.HasRule(rules.BorrowsGetLastingSeats) {
		return 0
	}
	for _, src := range group {
		until := min(src.usableUntilMs(), t.requestedEndMs(ask))
		if until > ms && group.lastingUntil(until).free(boughtTier) >= group.amountNeeded(ask) {
			ms = until
		}
	}
	return ms
}

func (t *Tables) requestedEndMs(ask *fsmpb.Checkout) int64 {
	return t.Now.WallMs + int64(ask.BorrowDays)*base.DayMs
}

// chargeFor divides a claim's seats among a group's contracts, and prefers those that last as long as the lease would.
func (t *Tables) chargeFor(c *Claim, group sources) *fsmpb.Charge {
	if c.pool.Stock == nil {
		return nil
	}
	untilMs := c.leaseEndMs()
	if c.Ask.BorrowDays > 0 {
		untilMs = cmp.Or(t.borrowableUntilMs(group, c.Ask), t.requestedEndMs(c.Ask))
	}
	weight := group.amountNeeded(c.Ask)
	parts := group.lastingUntil(untilMs).split(weight, boughtTier)
	if parts == nil {
		parts = group.split(weight, overdraftTier)
	}

	if shared := c.pool.Lookup.OneSeat; shared != nil && weight == 1 && group[0].unitLine == "" {
		return t.withEarlierRelease(shared[parts[0].Name], c.Ask)
	}
	return t.withEarlierRelease(group.charge(parts), c.Ask)
}

// maxSeats returns the most seats that a claim could get if none were in use. If the pool has 100 credits, 20 of them
// reserved for others, its contracts supply 60, and a seat costs 5, that is min(80, 60) / 5 = 12.
func (c *Claim) maxSeats(from sources) (n uint64) {
	for group := range from.groups {
		n = max(n, c.tables.poolLimitFor(c, group.capacity())/max(group[0].cost, 1))
	}
	return n
}

// poolLimitFor returns the most weight, up to atMost, that an empty pool allows a claim, less what is reserved for
// others.
func (t *Tables) poolLimitFor(c *Claim, atMost uint64) uint64 {
	p, product := c.pool, c.product
	reservedByServer := p.Monitoring.GetReserved()
	room := contracts.Excess(p.Size, reservedByServer)
	limit := contracts.Excess(room, p.Lookup.Reserved-pools.SeatsReservedFor(product, c.reservation))
	// If the size is only the sum of the products, a reservation reduces just what was bought of its own product.
	if p.CountsProductsApart() {
		limit = room
	}
	if t.reservesInContracts(p, product) {
		capacity := t.productCapacity(p, product.Name, atMost+pools.ReservedSeats(product, ""))
		if p.CountsProductsApart() {
			limit, room = capacity, capacity
		}
		room = min(room, capacity)
	}
	if product.Cap != 0 {
		room = min(room, contracts.Excess(product.Cap, reservedByServer))
	}

	limit = min(limit, contracts.Excess(room, pools.ReservedSeats(product, c.reservation)))
	if t.HasRule(rules.ReservationsAlwaysHold) {
		limit = max(limit, min(room, pools.SeatsReservedFor(product, c.reservation))) // other reservations give way
	}
	return min(limit, atMost)
}
