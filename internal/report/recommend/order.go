package recommend

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/internal/phrase"
)

// This file turns the needs of a product's pools into an order: how many seats to move between pools, to buy and to
// drop. A company buys seats in contracts, and allocates them to dedicated pools. A shared pool has no allocation, and
// draws on the seats that remain unallocated.
//
// The input is each pool's Shortfall, the seats that it lacks, and its SpareSeats, the seats that it can do without.
// The results are the builder's Moves, SeatsToBuy and SeatsToDrop, and UnusedSeats, which counts the seats that no pool
// has used or needs.

// ContractIDs lists the contracts that the pool draws on.
func (p *PoolUsage) ContractIDs() []string {
	return append([]string{p.Contract}, p.Definition.GetPool().GetMoreContracts()...)
}

// isShared reports whether the pool has no seats of its own, and draws on its contracts' unallocated seats instead.
func (p *PoolUsage) isShared() bool { return p.Definition.GetPool().GetShared() }

// LoadBoughtSeats sets p.boughtSeats to the product's seats in all of the customer's current contracts, including
// contracts that no pool uses yet. It sets p.overdraftSeats to the extra seats that those contracts tolerate. A
// vendor's cluster can host many customers, and if the pools belong to several of them, both numbers stay 0.
func (p *ProductUsage) LoadBoughtSeats(view *fsm.View) {
	customers := map[string]bool{}
	for contract := range p.UnallocatedByContract {
		if purchase, found := view.Contract(contract); found {
			customers[purchase.Customer()] = true
		}
	}
	if len(customers) != 1 {
		return
	}
	allContracts := view.Contracts("", math.MaxInt)
	for _, purchase := range allContracts {
		inForce := !purchase.Ended && !purchase.Doc.Start.After(view.Clock().Wall())
		if inForce && purchase.Vendor == p.VendorID && customers[purchase.Customer()] {
			p.boughtSeats += purchase.Doc.Products[p.Name].Quantity
			p.overdraftSeats += purchase.Doc.Products[p.Name].Overdraft
		}
	}
}

// spareSource is a pool with spare seats, or the seats of a contract that are in no pool.
type spareSource struct {
	pool, contract string
	seats          uint64
}

// spareSources lists the seats that can be moved or dropped. Unallocated seats come first, because nobody loses them,
// and then the pools with the most spare seats.
func (b *builder) spareSources() (list []*spareSource) {
	for _, pool := range b.PoolUsages {
		list = append(list, &spareSource{pool: pool.Pool, contract: pool.Contract, seats: pool.SpareSeats})
	}
	slices.SortStableFunc(list, func(x, y *spareSource) int { return cmp.Compare(y.seats, x.seats) })
	for _, contract := range slices.Sorted(maps.Keys(b.UnallocatedByContract)) {
		// The unallocated seats of a contract are not spare if a shared pool draws on them.
		drawsOnContract := func(pool *PoolUsage) bool {
			return pool.isShared() && slices.Contains(pool.ContractIDs(), contract)
		}
		if !slices.ContainsFunc(b.PoolUsages, drawsOnContract) {
			list = slices.Insert(list, 0, &spareSource{contract: contract, seats: b.UnallocatedByContract[contract]})
		}
	}
	return list
}

// planOrder decides what to move, buy and drop, and computes what that costs and saves. Each step may overrule the one
// before it. Say that pool A has 10 seats and lacks 6, and pool B has 5 and can spare 1. The company has also bought 3
// seats in a contract that neither pool draws on:
//
//	step                       looks at                       move  buy
//	balancePools               each pool and its contracts    1     5
//	reconcileWithContracts     20 needed, 18 bought in all    1     2
//	adjustDropForSpecialCases  only the seats to drop         1     2
func (b *builder) planOrder() {
	b.balancePools()
	b.reconcileWithContracts()
	b.adjustDropForSpecialCases()
	const centsPerUnit = 100
	b.Cost = b.PriceCents * float64(b.SeatsToBuy) / centsPerUnit
	b.Saving = b.PriceCents * float64(b.SeatsToDrop) / centsPerUnit
	b.UnusedCost = b.PriceCents * float64(b.UnusedSeats) / centsPerUnit
}

// balancePools drafts the order. It covers each pool's shortfall with spare seats of the same contracts, buys what is
// still missing, and drops what is left over.
func (b *builder) balancePools() {
	sources := b.spareSources()
	for _, pool := range b.PoolUsages {
		missing := pool.Shortfall
		for _, source := range sources {
			if n := min(missing, source.seats); n > 0 && slices.Contains(pool.ContractIDs(), source.contract) {
				b.Moves = append(b.Moves, Transfer{From: source.pool, To: pool.Pool, Seats: n})
				missing -= n
				source.seats -= n
				b.seatsMoved += n
			}
		}
		b.SeatsToBuy += missing
	}
	for _, source := range sources {
		b.SeatsToDrop += source.seats
	}
}

// productNeed is how many seats all pools of a product need together.
type productNeed struct {
	// total is the need of all pools, and dedicated that of the pools that are not shared.
	total, dedicated uint64
	// usedOrNeeded adds up each pool's need or its peak, whichever is higher.
	usedOrNeeded uint64
}

func (b *builder) sumPoolNeeds() productNeed {
	var dedicatedNeed, sumOfSharedNeeds, sharedShortfall, usedOrNeeded uint64
	for _, pool := range b.PoolUsages {
		var poolNeed uint64
		if pool.isShared() {
			// A shared pool's size is only a limit, so count the seats that it has used.
			poolNeed = min(pool.Size, pool.Peak) + pool.Shortfall
			sharedShortfall += pool.Shortfall
			sumOfSharedNeeds += poolNeed
		} else {
			poolNeed = pool.Size + pool.Shortfall - pool.SpareSeats
			dedicatedNeed += poolNeed
		}
		usedOrNeeded += max(poolNeed, pool.Peak)
	}
	// Shared pools have their peaks at different times, so together they need at most the product's peak, plus the
	// seats that they lacked.
	simultaneousSharedNeed := min(sumOfSharedNeeds, b.Peak+sharedShortfall)
	needed := dedicatedNeed + simultaneousSharedNeed
	if b.DeletedPoolsPeak > 0 {
		// The product's peak includes the users of deleted pools, who still need seats.
		needed = max(needed, b.Peak)
	}
	return productNeed{total: needed, dedicated: dedicatedNeed, usedOrNeeded: usedOrNeeded}
}

// reconcileWithContracts replaces the draft's SeatsToBuy and SeatsToDrop, by comparing what the pools need with all the
// seats that were bought. If the contracts are unknown, the draft stands. b.OwnedSeats equals b.boughtSeats, except
// that it then falls back to the seats that the report has found.
func (b *builder) reconcileWithContracts() {
	need := b.sumPoolNeeds()
	b.UnusedSeats = calc.SubOrZero(b.OwnedSeats, max(need.usedOrNeeded, need.total))
	if b.boughtSeats == 0 {
		return // LoadBoughtSeats has found no contracts to compare with
	}
	// Buy only what the contracts lack too: 2 instead of 5 in the example. The other 3 are ownedElsewhere. No move can
	// supply them, because pool A doesn't draw on their contract.
	notYetBought := min(b.SeatsToBuy, calc.SubOrZero(need.total, b.boughtSeats))
	// The pools can also be larger than the contracts allow. If they have and need 20 seats, but the contracts with
	// their overdraft cover only 15, the company must buy 5, although no pool lacks a seat.
	overallocated := calc.SubOrZero(need.dedicated, b.boughtSeats+b.overdraftSeats)
	buy := max(notYetBought, overallocated)
	b.ownedElsewhere = calc.SubOrZero(b.SeatsToBuy, buy)
	b.SeatsToBuy = buy
	b.SeatsToDrop = calc.SubOrZero(b.boughtSeats, need.total)
}

// adjustDropForSpecialCases drops all seats of a product that nobody wants. It drops none if the seats are protected,
// or if the recorded usage may understate the demand.
func (b *builder) adjustDropForSpecialCases() {
	mayHideDemand := func(p *PoolUsage) bool { return p.blockedByRules || p.hasUnexplainedDenials() }
	switch {
	case b.hasProtectedSeats():
		b.SeatsToDrop = 0
		b.UnusedSeats = 0
	case b.isIdleTooBrieflyToDrop():
		b.SeatsToDrop = 0
	case b.wasNeverRequested():
		b.SeatsToDrop = b.OwnedSeats
		b.UnusedSeats = b.OwnedSeats
	case b.SeatsToDrop > 0 && slices.ContainsFunc(b.PoolUsages, mayHideDemand):
		b.addReasonf(MediumCertainty,
			"At the recorded usage you could drop %s, but the users who were denied may need more.",
			phrase.CountOf(b.SeatsToDrop, b.SeatOrUnit))
		b.SeatsToDrop = 0
	}
}

// wasNeverRequested reports whether it is certain that nobody has used the product or was denied it. For a pool that
// monitors another license server, only that server's log can show this.
func (b *builder) wasNeverRequested() bool {
	mayHaveRequests := func(p *PoolUsage) bool { return p.Denials > 0 || p.IsOnlyPolled() }
	return b.Peak == 0 && !slices.ContainsFunc(b.PoolUsages, mayHaveRequests)
}

// hasProtectedSeats reports whether licet must not suggest dropping seats. A vendor can run the cluster for its
// customers, and licet then suggests fewer seats to a customer only if the vendor allows it (rule M7).
func (b *builder) hasProtectedSeats() bool {
	return slices.ContainsFunc(b.PoolUsages, func(p *PoolUsage) bool { return p.VendorForbidsFewerSeats })
}
