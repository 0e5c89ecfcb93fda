package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
)

// This file chooses the reason that a pool's status gives for having no free seat. A pool gets its seats from
// contracts, which may supply other pools too. lineSupplyOf adds up what those contracts can give this pool of one
// product.

// whyNoneFree translates a shortage into the reason why no seat is free now.
func (t *Tables) whyNoneFree(p *Pool, product string, shortage *Shortage) refusals.NoneFree {
	counts := t.UseOf(p).countsOf(product)
	if shortage.wholePool {
		counts = t.UseOf(p).countsOf("") // all products together
	}
	supply := t.lineSupplyOf(p, product)
	// The contracts have no seat left, and would supply more if the other pools used nothing.
	usedUpByOtherPools := supply.free == 0 && supply.currentCapacity < supply.maxCapacity
	switch {
	case shortage.Code == refusals.PoolStale:
		return refusals.NoneStale
	case shortage.Code == refusals.SeatOutOfService:
		return refusals.NoneInService
	case supply.overdrawn:
		return refusals.NoneOverdrawn
	case shortage.Code == refusals.SeatsReserved && usedUpByOtherPools:
		// Even a user with a reservation would get no seat.
		return refusals.NoneOtherPools
	case shortage.Code == refusals.SeatsReserved:
		return refusals.NoneReserved
	case shortage.Code == refusals.QuantityReached && shortage.used > counts.Used:
		// More of the contract is in use than this pool accounts for.
		return refusals.NoneOtherPools
	case counts.standby > 0:
		return refusals.NoneStandby
	case counts.Offered > 0:
		return refusals.NoneOffered
	}
	return refusals.NoneInUse
}

// whyNeverFree says why a pool could not grant one seat of a product even if nothing were in use. Amounts are in units
// if the product costs units, and otherwise in seats.
func (t *Tables) whyNeverFree(p *Pool, product string) refusals.NoneFree {
	ask := &fsmpb.Checkout{Product: product, Count: 1}
	const noReservation = ""
	seatCost := t.ClaimantOf(p, ask, noReservation).count
	granted, contractsHaveSeat := t.contractGrantsFor(p, ask)
	if granted < seatCost {
		return refusals.NoneNotGranted
	}
	productCap := cmp.Or(p.Product(product).Cap, p.Size) // a cap of 0 means none
	switch {
	case min(p.Size, productCap) < seatCost:
		return refusals.NoneTooSmall
	case contractsHaveSeat:
		// Both the pool and its contracts have room, so only reservations can be in the way.
		return refusals.NoneReserved
	case t.lineSupplyOf(p, product).limitedBy() == refusals.NoneShare:
		return refusals.NoneShare // the site's quota leaves no seats
	}
	return refusals.NonePromised // the contracts' seats are allocated to other pools
}

// contractGrantsFor returns how much of the requested product a pool's contracts grant in total, to all pools. enough
// reports whether the part that is available to this pool could serve the request if nothing were in use.
func (t *Tables) contractGrantsFor(p *Pool, ask *fsmpb.Checkout) (total uint64, enough bool) {
	quantityOf := func(contract source) uint64 {
		// If a seat costs units, count the product that provides the units.
		return t.contractQuantity(contract.Key(), cmp.Or(contract.unitLine, ask.Product))
	}
	// Each group has contracts whose seats one request can combine.
	for group := range t.sourcesFor(p, ask, nil).groups {
		total += lists.Sum(group, quantityOf)
		enough = enough || group.capacity() >= group.amountNeeded(ask)
	}
	return total, enough
}
