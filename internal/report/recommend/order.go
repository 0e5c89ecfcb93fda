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
// drop. A company buys seats in contracts, and allocates them to pools.

// ContractIDs lists the contracts that the pool draws on.
func (p *PoolUsage) ContractIDs() []string {
	return append([]string{p.Contract}, p.Definition.GetPool().GetMoreContracts()...)
}

// isShared reports whether the pool has no seats of its own, and draws on its contracts' unallocated seats instead.
func (p *PoolUsage) isShared() bool { return p.Definition.GetPool().GetShared() }

// CountBought adds up the seats of all current contracts, including those that no pool uses yet. It does nothing if
// the pools belong to several customers.
func (p *ProductUsage) CountBought(view *fsm.View) {
	customers := map[string]bool{}
	for contract := range p.Unallocated { // only the keys matter here: the ids of the contracts
		if purchase, found := view.Contract(contract); found {
			customers[purchase.Customer()] = true
		}
	}
	if len(customers) != 1 {
		return
	}
	for _, purchase := range view.Contracts("", math.MaxInt) {
		inForce := !purchase.Ended && !purchase.Doc.Start.After(view.Clock().Wall())
		if inForce && purchase.Vendor == p.VendorID && customers[purchase.Customer()] {
			p.bought += purchase.Doc.Products[p.Name].Quantity
			p.overdraft += purchase.Doc.Products[p.Name].Overdraft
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
		list = append(list, &spareSource{pool.Pool, pool.Contract, pool.Spare})
	}
	slices.SortStableFunc(list, func(x, y *spareSource) int { return cmp.Compare(y.seats, x.seats) })
	for _, contract := range slices.Sorted(maps.Keys(b.Unallocated)) {
		// The unallocated seats of a contract are not spare if a shared pool draws on them.
		drawsOnContract := func(pool *PoolUsage) bool {
			return pool.isShared() && slices.Contains(pool.ContractIDs(), contract)
		}
		if !slices.ContainsFunc(b.PoolUsages, drawsOnContract) {
			list = slices.Insert(list, 0, &spareSource{"", contract, b.Unallocated[contract]})
		}
	}
	return list
}

// planOrder decides what to move, buy and drop. It covers each pool's shortage with spare seats of the same
// contracts, buys what is still missing, and drops what is left over.
func (b *builder) planOrder() {
	sources := b.spareSources()
	for _, pool := range b.PoolUsages {
		missing := pool.Shortfall
		for _, source := range sources {
			if n := min(missing, source.seats); n > 0 && slices.Contains(pool.ContractIDs(), source.contract) {
				b.Moves = append(b.Moves, Transfer{source.pool, pool.Pool, n})
				missing -= n
				source.seats -= n
				b.moved += n
			}
		}
		b.Buy += missing
	}
	for _, source := range sources {
		b.Drop += source.seats
	}
	b.reconcileWithContracts()
	b.adjustDropForSpecialCases()
	b.Cost = b.PriceCents * float64(b.Buy) / 100
	b.Saving = b.PriceCents * float64(b.Drop) / 100
	b.UnusedCost = b.PriceCents * float64(b.Unused) / 100
}

// productNeed is how many seats all pools of a product need together.
type productNeed struct {
	// total is the need of all pools, and ownPools that of the pools that are not shared.
	total, ownPools uint64
	// usedOrNeeded adds up each pool's need or its peak, whichever is higher.
	usedOrNeeded uint64
}

func (b *builder) sumPoolNeeds() productNeed {
	var ownPoolsNeed, sharedPoolsNeed, sharedShortage, usedOrNeeded uint64
	for _, pool := range b.PoolUsages {
		poolNeed := pool.Size + pool.Shortfall - pool.Spare
		if pool.isShared() {
			// A shared pool's size is only a limit, so count the seats that it has used.
			poolNeed = min(pool.Size, pool.Peak) + pool.Shortfall
			sharedShortage += pool.Shortfall
			sharedPoolsNeed += poolNeed
		} else {
			ownPoolsNeed += poolNeed
		}
		usedOrNeeded += max(poolNeed, pool.Peak)
	}
	// Shared pools have their peaks at different times, so together they need at most the product's peak, plus the
	// seats that they lacked.
	sharedNeed := min(sharedPoolsNeed, b.Peak+sharedShortage)
	needed := ownPoolsNeed + sharedNeed
	if b.DeletedPoolsPeak > 0 {
		// The product's peak includes the users of deleted pools, who still need seats.
		needed = max(needed, b.Peak)
	}
	return productNeed{total: needed, ownPools: ownPoolsNeed, usedOrNeeded: usedOrNeeded}
}

// reconcileWithContracts corrects the order by comparing what the pools need with all the seats that were bought,
// which may be more or fewer than the pools have.
func (b *builder) reconcileWithContracts() {
	need := b.sumPoolNeeds()
	b.Unused = calc.SubOrZero(b.Owned, max(need.usedOrNeeded, need.total))
	if b.bought == 0 {
		return // CountBought has found no contracts to compare with
	}
	// Buy the seats that the pools lack only as far as the contracts lack them too.
	shortfall := min(b.Buy, calc.SubOrZero(need.total, b.bought))
	// Pools that lack nothing may still need more seats than the contracts allow, even with their overdraft.
	overallocated := calc.SubOrZero(need.ownPools, b.bought+b.overdraft)
	buy := max(shortfall, overallocated)
	// The company already owns the rest of the missing seats, although no move can supply them.
	b.ownedElsewhere = calc.SubOrZero(b.Buy, buy)
	b.Buy = buy
	b.Drop = calc.SubOrZero(b.bought, need.total)
}

// adjustDropForSpecialCases drops all seats of a product that nobody wants. It drops none if the seats are protected,
// or if the recorded usage may understate the demand.
func (b *builder) adjustDropForSpecialCases() {
	mayHideDemand := func(p *PoolUsage) bool { return p.blockedByRules || p.hasUnexplainedDenials() }
	switch {
	case b.hasProtectedSeats():
		b.Drop = 0
		b.Unused = 0
	case b.brieflyIdle(): // unused, but for too short a time to be sure
		b.Drop = 0
	case b.wasNeverRequested():
		b.Drop = b.Owned
		b.Unused = b.Owned
	case b.Drop > 0 && slices.ContainsFunc(b.PoolUsages, mayHideDemand):
		b.addReasonf(MediumCertainty,
			"At the recorded usage you could drop %s, but the users who were denied may need more.",
			phrase.CountOf(b.Drop, b.Measure))
		b.Drop = 0
	}
}

// wasNeverRequested reports whether it is certain that nobody has used the product or was denied it. For a pool that
// monitors another license server, only that server's log can show this.
func (b *builder) wasNeverRequested() bool {
	mayHaveRequests := func(p *PoolUsage) bool { return p.Denials > 0 || p.LacksLog() }
	return b.Peak == 0 && !slices.ContainsFunc(b.PoolUsages, mayHaveRequests)
}

// hasProtectedSeats reports whether the product has a hosted customer's seats, which only its vendor may suggest giving
// up.
func (b *builder) hasProtectedSeats() bool {
	return slices.ContainsFunc(b.PoolUsages, func(p *PoolUsage) bool { return p.Protected })
}
