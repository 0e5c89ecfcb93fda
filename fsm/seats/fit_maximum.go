package seats

import (
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
)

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
