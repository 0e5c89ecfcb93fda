package report

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
)

// contractIDs lists the contracts that the pool draws on.
func (p *poolUsage) contractIDs() []string {
	return append([]string{p.contract}, p.definition.GetPool().GetMoreContracts()...)
}

func (p *poolUsage) isShared() bool { return p.definition.GetPool().GetShared() }

// markProtectedPools marks the hosted customers' pools for which the vendor forbids recommending fewer seats (rule
// M7).
func (r *reportRun) markProtectedPools(products []*productUsage) {
	for _, product := range products {
		for _, pool := range product.poolUsages {
			pool.protected = r.source.State != nil && slices.ContainsFunc(pool.contractIDs(), r.source.State.ForbidsFewerSeats)
		}
	}
}

// countOwnedSeats finds out how many seats a product's contracts grant, and how many of them are not allocated to a
// pool.
func (r *reportRun) countOwnedSeats(product *productUsage) {
	if r.source.Unpooled == nil {
		return
	}
	product.unallocated = map[string]uint64{}
	for _, pool := range product.poolUsages {
		for _, contract := range slices.DeleteFunc(pool.contractIDs(), contracts.IsOwn) {
			product.unallocated[contract] = r.source.Unpooled(contract, product.name)
		}
	}
	// The state knows only the present.
	if view := r.source.State; view != nil && !r.isPastEnd(r.source.Now.Add(-day)) {
		product.countBought(view)
	}
}

// countBought adds up the seats of all current contracts, including those that no pool uses yet. It does nothing if
// the pools belong to several customers.
func (p *productUsage) countBought(view *fsm.View) {
	customers := map[string]bool{}
	for contract := range p.unallocated {
		if purchase, found := view.Contract(contract); found {
			customers[purchase.Customer()] = true
		}
	}
	if len(customers) != 1 {
		return
	}
	for _, purchase := range view.Contracts("", math.MaxInt) {
		if purchase.Vendor == p.vendorID && customers[purchase.Customer()] && !purchase.Ended && !purchase.Doc.Start.After(view.Clock().Wall()) {
			p.bought += purchase.Doc.Products[p.name].Quantity
			p.overdraft += purchase.Doc.Products[p.name].Overdraft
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
	for _, pool := range b.poolUsages {
		list = append(list, &spareSource{pool.Pool, pool.contract, pool.Spare})
	}
	slices.SortStableFunc(list, func(x, y *spareSource) int { return cmp.Compare(y.seats, x.seats) })
	for _, contract := range slices.Sorted(maps.Keys(b.unallocated)) {
		// The unallocated seats of a contract are not spare if a shared pool draws on them.
		drawsOnContract := func(pool *poolUsage) bool { return pool.isShared() && slices.Contains(pool.contractIDs(), contract) }
		if !slices.ContainsFunc(b.poolUsages, drawsOnContract) {
			list = slices.Insert(list, 0, &spareSource{"", contract, b.unallocated[contract]})
		}
	}
	return list
}

// planOrder decides what to move, buy and drop. It covers each pool's shortage with spare seats of the same
// contracts, buys what is still missing, and drops what is left over.
func (b *builder) planOrder() {
	sources := b.spareSources()
	for _, pool := range b.poolUsages {
		missing := pool.More
		for _, source := range sources {
			if n := min(missing, source.seats); n > 0 && slices.Contains(pool.contractIDs(), source.contract) {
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
	b.Cost = b.priceCents * float64(b.Buy) / 100
	b.Saving = b.priceCents * float64(b.Drop) / 100
	b.UnusedCost = b.priceCents * float64(b.Unused) / 100
}

// reconcileWithContracts corrects the order by comparing what the pools need with all the seats that were bought,
// which may be more or fewer than the pools have.
func (b *builder) reconcileWithContracts() {
	var allocated, shared, sharedMore, used, denials uint64
	for _, pool := range b.poolUsages {
		poolNeed := pool.Size + pool.More - pool.Spare
		if pool.isShared() {
			poolNeed = min(pool.Size, pool.Peak) + pool.More
			sharedMore += pool.More
			shared += poolNeed
		} else {
			allocated += poolNeed
		}
		used += max(poolNeed, pool.Peak)
		denials += pool.denials
	}
	// Shared pools have their peaks at different times.
	sharedNeed := min(shared, b.Peak+sharedMore)
	needed := max(allocated+sharedNeed, b.Peak*oneIf(b.deletedPoolsPeak > 0))
	b.Unused = subOrZero(b.Owned, max(used, needed))
	if b.bought > 0 {
		shortfall := min(b.Buy, subOrZero(needed, b.bought))
		overallocated := subOrZero(allocated, b.bought+b.overdraft)
		buy := max(shortfall, overallocated)
		b.ownedElsewhere = subOrZero(b.Buy, buy)
		b.Buy = buy
		b.Drop = subOrZero(b.bought, needed)
	}
	switch {
	case b.hasProtectedSeats():
		b.Drop = 0
		b.Unused = 0
	case b.brieflyIdle():
		b.Drop = 0
	case b.Peak == 0 && denials == 0 && !slices.ContainsFunc(b.poolUsages, (*poolUsage).lacksLog):
		b.Drop = b.Owned
		b.Unused = b.Owned
	case b.Drop > 0 && slices.ContainsFunc(b.poolUsages, func(p *poolUsage) bool { return p.blockedByRules || p.hasUnexplainedDenials() }):
		b.addReasonf(mediumCertainty, "At the recorded usage you could drop %s, but the users who were denied may need more.",
			countOf(b.Drop, b.measure))
		b.Drop = 0
	}
}

// hasProtectedSeats reports whether the product has a hosted customer's seats, which only its vendor may suggest giving up.
func (b *builder) hasProtectedSeats() bool {
	return slices.ContainsFunc(b.poolUsages, func(p *poolUsage) bool { return p.protected })
}

// subOrZero returns a-b, or 0 if b is greater.
func subOrZero(a, b uint64) uint64 { return a - min(a, b) }
