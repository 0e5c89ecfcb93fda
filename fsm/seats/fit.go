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
// takes all its seats from one group. A source's seats come in tiers: promised to the pool, bought, and overdraft.
//
// Some contracts sell units. A seat's cost is the number of units that it takes. The cost is 0 for plain seats. A
// request's weight is what it takes from a group, in units or else in seats. A line of a contract is one product that
// it grants. A pool has a Stock only if it has several contracts or counts units.
//
// contracts.Excess(a, b) is a-b, but never below 0. t.Follows reports whether the cluster has adopted a change of the
// rules.

// Claimant holds the parts of a new request or ticket that matter for counting seats.
type Claimant struct {
	product string
	// count is in units if the product takes some.
	count uint64
	// lane is the reservation that the claimant may use, or "".
	lane string
	ask  *fsmpb.Checkout
	// earlierClaims holds the seats that the claimant must leave to earlier tickets.
	earlierClaims contractClaims
	// ownLease is the lingering lease that makes way for the claimant, or nil.
	ownLease *Lease
	// ignoreLimits is true to ignore the pool's limits for users and groups, and ask only what is free.
	ignoreLimits bool
}

// Shortage says which limit left a claimant without seats.
type Shortage struct {
	Code        refusals.Code
	used, limit uint64
	// wholePool is true if the limit applies to all products of the pool, as its size does.
	wholePool bool
	// shared is true if the limit is the part of the contract that is left for shared pools.
	shared bool
	// line is the product of the contract that is short. It is empty if that is the claimant's own.
	line string
	// cost is the number of units per seat, if the product uses units.
	cost uint64
	// unitsOverLimit is set if a contract has the seats, but a limit forbids the units that they would take.
	unitsOverLimit uint64
	// rivals counts the earlier tickets of other pools that hold seats back. behind is true if any ticket does.
	rivals uint64
	behind bool
	// seat is the shared resource that the claimant has to wait for, or nil.
	seat *fsmpb.OwnSeat
}

// ClaimantOf returns the claimant for a request or ticket in a pool. If the pool's contracts have different costs, its
// count assumes the lowest one.
func (t *Tables) ClaimantOf(p *Pool, ask *fsmpb.Checkout, lane string) Claimant {
	claimant := Claimant{product: ask.Product, count: ask.Count, lane: lane, ask: ask}
	if p.Stock != nil {
		claimant.count *= max(t.leadContract(p, ask).Doc.Terms[ask.Product].Cost, 1)
	}
	if t.costsMayDiffer(p) {
		if all := t.usableSources(p, claimant, nil); len(all) > 0 {
			cheapest := slices.MinFunc(all, func(a, b source) int { return cmp.Compare(a.cost, b.cost) })
			claimant.count = ask.Count * max(cheapest.cost, 1)
		}
	}
	return claimant
}

func (t *Tables) costsMayDiffer(p *Pool) bool {
	return len(p.MoreContracts) > 0 && p.Stock.GetUnits() != "" && t.Follows(rules.AllCostsAreWeighed)
}

// usableSources is like sourcesFor, but leaves out the groups that could never serve a claimant, if another could.
func (t *Tables) usableSources(p *Pool, claimant Claimant, list sources) sources {
	all := t.sourcesFor(p, claimant.ask, list)
	if len(all) < 2 || !t.Follows(rules.AllCostsAreWeighed) || p.Product(claimant.product) == nil {
		return all
	}
	var usable sources
	for group := range all.groups {
		if group.weight(claimant.ask) <= min(t.poolLimitFor(p, claimant), group.capacity()) {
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
	minCount := claimant.count
	// Take the seats that earlier tickets are waiting for out of the sources.
	rivals, behind := claimant.earlierClaims.deductFrom(t, p, claimant, all)
	var best sources
	var unitsOverLimit uint64
	for group := range all.groups {
		// From here on, the count is in units, whose number depends on the contracts.
		claimant.count = group.weight(claimant.ask)
		fitted, shortage := t.fitPool(p, claimant)
		if shortage == nil {
			shortage = t.contractShortage(p, group, claimant)
		}
		comparesCosts := t.Follows(rules.AllCostsAreWeighed)
		// The request was checked against the user's limits and the low-water mark only at the lowest cost, so a more
		// expensive group needs both checks again.
		costsMore := comparesCosts && claimant.count > minCount
		switch {
		case shortage != nil:
			shortage.cost = group[0].cost
			firstShortage = cmp.Or(firstShortage, shortage)
		case costsMore && !claimant.ignoreLimits &&
			t.RequesterOf(p, claimant.ask).wouldExceedLimit(claimant.product, claimant.count):
			unitsOverLimit = claimant.count
		case costsMore && t.belowLowWater(p, claimant):
			// At this group's cost, the borrow would go below the low-water mark.
		case best == nil, comparesCosts && t.ranksBefore(group, best, claimant.ask):
			best = group
			seats = fitted
		}
	}
	if best != nil {
		seats.Charge = t.chargeFor(p, best, claimant.ask)
		return seats, nil
	}
	firstShortage = cmp.Or(firstShortage, &Shortage{Code: refusals.QuantityReached, shared: true})
	firstShortage.unitsOverLimit = unitsOverLimit
	firstShortage.rivals = rivals
	firstShortage.behind = behind
	return SeatCount{}, firstShortage
}

// ranksBefore reports whether group a serves a request better than group b. For a borrow, the group whose bought seats
// last longer is better, because a borrow can't outlast its contract. Otherwise the group that needs the lower tier
// is.
func (t *Tables) ranksBefore(a, b sources, ask *fsmpb.Checkout) bool {
	untilA := t.borrowableUntilMs(a, ask)
	untilB := t.borrowableUntilMs(b, ask)
	if untilA != untilB {
		return untilA > untilB
	}
	tierA := a.lastingUntil(untilA).tierFor(a.weight(ask))
	tierB := b.lastingUntil(untilB).tierFor(b.weight(ask))
	return tierA < tierB
}

// borrowableUntilMs returns until when a borrow can last on a group's bought seats. It is 0 if those are too few, and
// for other requests.
func (t *Tables) borrowableUntilMs(group sources, ask *fsmpb.Checkout) (ms int64) {
	if ask.BorrowDays == 0 || !t.Follows(rules.BorrowsGetLastingSeats) {
		return 0
	}
	for _, src := range group {
		until := min(src.lastsMs(), t.Now.WallMs+int64(ask.BorrowDays)*base.DayMs)
		if until > ms && group.lastingUntil(until).free(boughtSeats) >= group.weight(ask) {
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
	ttlMs := int64(cmp.Or(ask.Ttl, p.TtlDefault)) * 1000
	durationMs := cmp.Or(int64(ask.BorrowDays)*base.DayMs, ttlMs)
	untilMs := cmp.Or(t.borrowableUntilMs(group, ask), t.Now.WallMs+durationMs)
	charge := group.charge(group.splitUntil(group.weight(ask), untilMs))
	if !t.Follows(rules.SeatsMoveAsRequests) {
		charge.ReleasedMs = ask.ReleasedMs
	}
	return charge
}

// belowLowWater reports whether a borrow would go below the low-water mark, which is the number of seats that can't be
// borrowed (rule K4).
func (t *Tables) belowLowWater(p *Pool, claimant Claimant) bool {
	if claimant.ask.BorrowDays == 0 {
		return false
	}
	borrowed := t.UseOf(p).ofProduct(claimant.product).borrowed
	return borrowed+claimant.count > p.borrowable(claimant.product)
}

// borrowable returns how much of a product can be borrowed.
func (p *Pool) borrowable(product string) uint64 {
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
		seats.reservation = claimant.lane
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
	case total.unused > freeReserved:
		// total.unused counts all free reserved seats, so some of them are reserved for others.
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
	if taken := total.Used + total.unused - ownReserved; !perProduct && taken+claimant.count > size {
		return &Shortage{Code: refusals.SeatsReserved, used: taken, limit: size, wholePool: true}
	}
	if perProduct && counts.unused > ownReserved {
		_, left := t.productRoom(p, claimant.product)
		productLimit = min(productLimit, counts.Used+left)
	}
	if taken := counts.Used + counts.unused - ownReserved; taken+claimant.count > productLimit {
		return &Shortage{Code: refusals.SeatsReserved, used: taken, limit: productLimit}
	}
	return nil
}

// contractShortage returns the shortage if a claimant needs more than the sources have, and otherwise nil.
func (t *Tables) contractShortage(p *Pool, group sources, claimant Claimant) *Shortage {
	line := cmp.Or(group[0].units, claimant.product)
	// Seats in use that must move here from an ended contract come before the claimant.
	moving := t.aboutToMove(p, line)
	need := claimant.count + moving
	free := group.free(overdraftSeats) // in all tiers, up to the overdraft
	if need <= free {
		return nil
	}
	used := contracts.Excess(group.capacity()+moving, free)
	shortage := &Shortage{Code: refusals.QuantityReached, used: used, limit: group.capacity()}
	freeInLine := lists.Sum(group, func(x source) uint64 { return x.uncapped })
	if need > freeInLine {
		// The line itself is short, and not just a quantity that limits the product in addition to its units.
		shortage.line = line
		shortage.wholePool = line != claimant.product // all products of a pool take the same units
		leftByOtherPools := lists.Sum(group, func(x source) uint64 { return x.left })
		shortage.shared = need > leftByOtherPools
	}
	if p.Stock == nil {
		// With one contract, its own counts are more informative.
		draw := t.ContractDraw(p.Contract, line)
		shortage.used = draw.Used
		shortage.limit = t.contractQuantity(p.Contract, line)
		if shortage.shared {
			shortage.used = t.unpromised(draw)
			shortage.limit = contracts.Excess(shortage.limit, draw.promised)
		}
	}
	return shortage
}

// maxSeats returns the most seats that a claimant could ever get. A ticket for more would wait for ever.
func (t *Tables) maxSeats(p *Pool, claimant Claimant) (n uint64) {
	limit := t.poolLimitFor(p, claimant)
	for group := range t.sourcesFor(p, claimant.ask, make(sources, 0, 1)).groups {
		n = max(n, min(limit, group.capacity())/max(group[0].cost, 1))
	}
	return n
}

// poolLimitFor returns the most that a claimant could get if the pool were empty: the pool's size or the product's cap,
// without the seats that are reserved for others.
func (t *Tables) poolLimitFor(p *Pool, claimant Claimant) uint64 {
	product := p.Product(claimant.product)
	reservedByServer := p.Monitoring.GetReserved() // 0 unless the pool monitors another license server
	limit := contracts.Excess(p.Size, reservedByServer)
	perProduct := p.countsProductsApart()
	if perProduct && len(product.Reservations) > 0 {
		limit, _ = t.productRoom(p, claimant.product)
	}
	for _, other := range p.Products {
		if !perProduct || other == product {
			limit = contracts.Excess(limit, ReservedSeats(other, product, claimant.lane))
		}
	}
	if product.Cap != 0 {
		reserved := ReservedSeats(product, product, claimant.lane) + reservedByServer
		limit = min(limit, contracts.Excess(product.Cap, reserved))
	}
	return limit
}

// ReservedSeats adds up the reservations of a product, except for the claimant's own. asked is the product that the
// claimant wants, and lane is the name of their reservation.
func ReservedSeats(product, asked *fsmpb.PoolProduct, lane string) (n uint64) {
	for _, r := range product.Reservations {
		if product != asked || r.Name != lane {
			n += r.Seats
		}
	}
	return n
}
