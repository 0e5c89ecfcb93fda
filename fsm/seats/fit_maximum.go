package seats

import (
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
)

// This file works out the most seats that a request (the claimant) could get if none were in use. It subtracts with
// contracts.Excess(a, b), which is a-b, but never below 0.

// maxSeats returns the most seats that a claimant could ever get. A ticket for more would wait for ever.
func (t *Tables) maxSeats(p *Pool, claimant Claimant) (n uint64) {
	limit := t.poolLimitFor(p, claimant)
	// A request takes all its seats from one group of contracts. Weights are in units if a seat costs several units,
	// and otherwise in seats.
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
