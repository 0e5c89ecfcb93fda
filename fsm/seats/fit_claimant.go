package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// This file prepares the input of FitSeats: how much a request (ask) needs, and which contracts could supply it.
//
// A seat can cost units of another product. For example, if a seat of "cad" costs 5 "credits", a request for 2 seats
// needs 10 credits. That amount is the request's weight. The cost can differ between the contracts of one pool.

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

// ClaimantOf returns the claimant for a request or ticket in a pool. If the pool's contracts have different costs, its
// count assumes the lowest one.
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
	return len(p.MoreContracts) > 0 && p.Stock.GetUnits() != "" && t.Follows(rules.AllCostsAreWeighed)
}

// usableSources returns what each of the pool's contracts can give a claimant. A request takes all its seats from one
// group of contracts, so the result leaves out the groups that would be too small even if all seats were free. If that
// would leave no group, it has them all. buffer is an empty slice that saves an allocation, or nil.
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
