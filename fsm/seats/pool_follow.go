package seats

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// A pool that follows its contracts grows and shrinks automatically as seats are bought or expire (rule P11). This file
// works out which seats such a pool gets from its contracts.
//
// Throughout, old is the stored pool, or nil if there is none, and next is the pool that will replace it. A line is one
// product of a contract.

// FollowedSize returns how many seats the contracts of next grant the pool, and how many seats are still in use beyond
// what their lines grant. The pool's size must include both. For example, if product A has expired with 3 seats in use,
// those seats must not take the room of product B, which is paid for.
func (t *Tables) FollowedSize(old, next *Pool) (granted, excess uint64) {
	current, upcoming := t.seatsAvailableToFollower(old, next)
	if old != nil {
		inUse := t.UseOf(old).usedByLine()
		excess = inUse.ExcessOver(current).Sum()
	}
	granted = current.Sum()
	if granted == 0 {
		// No contract gives seats today, so use those that start later. A pool's size is at least 1.
		granted = max(upcoming, 1)
	}
	return min(granted, signed.MaxQuantity), excess
}

// seatsAvailableToFollower returns the most seats that next can get. current has the seats of the contracts that have
// started, by line. upcoming is the total of the contracts that start later.
func (t *Tables) seatsAvailableToFollower(old, next *Pool) (current base.Quantities, upcoming uint64) {
	// A demand has one line that the pool needs, and the contracts that can supply it.
	for _, lineDemand := range t.demands(next) {
		lineDemand.wanted = signed.MaxQuantity // ask for all that the contracts have, whatever the pool's size
		for _, c := range lineDemand.contracts {
			available := t.availableFor(old, next, c, lineDemand)
			if t.Now.WallMs < c.StartMs() {
				upcoming += available
			} else {
				current = current.Plus(base.Quantities{{Name: lineKey(c.Key(), lineDemand.line), N: available}})
			}
		}
	}
	return current, upcoming
}

// countsProductsApart reports whether a pool's size is only the sum of its products' seats. A reservation then counts
// against its own product, so that buying or dropping one product changes nothing for the others (rule P7).
func (p *Pool) countsProductsApart() bool {
	pricedInUnits := p.Stock.GetUnits() != ""
	return p.GetFollow() && len(p.Products) > 1 && !pricedInUnits
}

// productCapacity returns the most seats of a product that a pool's contracts give it, and how many it has left.
func (t *Tables) productCapacity(p *Pool, product string) (capacity, left uint64) {
	buffer := make(sources, 0, 1)
	for _, contract := range t.sourcesFor(p, &fsmpb.Checkout{Product: product}, buffer) {
		used := t.UseOf(p).usedOfLine(contract.Key(), product)
		capacity += contract.capacity
		left += contract.capacity - min(used, contract.capacity)
	}
	return capacity, left
}

// TakesProductFrom reports whether a pool takes seats of a product from contract c, while c is valid. The pool takes
// none if c counts seats differently from the pool's lead contract for the product, for example by machine instead of
// by session.
func (t *Tables) TakesProductFrom(p *Pool, c *contracts.Contract, product string) bool {
	_, granted := c.Doc.Products[product]
	listed := granted && !p.Deleting && p.DrawsOn(c.Key()) && p.Product(product) != nil
	return listed && t.conflictingLead(p, c, product) == nil
}

// UsesContract reports whether any seats of a pool are charged to a contract.
func (t *Tables) UsesContract(p *Pool, key string) (found bool) {
	t.UseOf(p).eachUsedLine(func(contract, _ string, _ uint64) { found = found || contract == key })
	return found
}
