package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// A pool's definition says how many seats it should have, but its contracts may supply fewer. This file computes how
// many the pool really has.
//
// Each product takes its seats from a line of a contract. Normally that is the product's own line, but several products
// can share a line of units. Suppose that "solver" and "mesher" share 30 "credits", and that the contract limits solver
// to 4 seats at 3 credits each. Their supply (lineSupply) is then:
//
//	product  currentCapacity  currentLineCapacity
//	solver   12               30
//	mesher   30               30
//
// The products' capacities are 12 and 30, but the pool's is 30, not 42.

// Capacity is how much can be in use in a pool at once, while other pools keep what they have (rule
// P9). It counts units if the pool does. An inactive pool has what it would have if it were active.
type Capacity struct {
	N uint64
	// LimitedBy is set if N is less than the pool's definition allows.
	LimitedBy refusals.NoneFree
}

// Capacities returns the capacity of the pool, and that of each of its products in their order. They are
// computed on demand, because a search reads many more pools than it shows.
func (x PoolStatus) Capacities() (total Capacity, products []Capacity) {
	return x.tables.capacities(x.Pool, x.Free)
}

// capacities implements Capacities. free has the free seats of each of the pool's products, in the same order.
func (t *Tables) capacities(p *Pool, free []Free) (total Capacity, products []Capacity) {
	var byLine capacityByLine
	hasCurrentProducts := slices.ContainsFunc(free, func(x Free) bool { return !x.Dropped })
	for i, product := range p.Products {
		if free[i].Dropped && hasCurrentProducts {
			// The contracts no longer include this product, so its capacity is 0 (rule P11). That is not given as the
			// reason for a low total, unless all products were dropped.
			products = append(products, Capacity{LimitedBy: free[i].Why})
			continue
		}
		// A product that nobody can check out, as when its contract has ended, has 0 too, and does explain the total.
		if free[i].deniesAll {
			products = append(products, Capacity{LimitedBy: free[i].Why})
			total.LimitedBy = cmp.Or(total.LimitedBy, free[i].Why)
			continue
		}
		supply := t.lineSupplyOf(p, product.Name)
		capacity := t.capacityOfProduct(p, product, supply)
		products = append(products, capacity)
		total.LimitedBy = cmp.Or(total.LimitedBy, capacity.LimitedBy)
		byLine.add(capacity, supply)
	}
	total.N = byLine.sum() + t.overuseAllowance(p, products)
	if total.N >= p.Size {
		return Capacity{N: p.Size}, products
	}
	// If nothing else limits a product, the products' caps add up to less than the pool's size.
	total.LimitedBy = cmp.Or(total.LimitedBy, refusals.NoneCaps)
	return total, products
}

// capacityByLine adds up the capacities of a pool's products. Products that share a line can't have more together than
// the line supplies.
type capacityByLine struct {
	// For each line, wanted is the sum of its products' capacities (42), and supplied is what the contracts have (30).
	wanted, supplied base.Quantities
}

// add counts one product.
func (c *capacityByLine) add(capacity Capacity, supply lineSupply) {
	c.wanted = c.wanted.Plus(base.Quantities{{Name: supply.line, N: capacity.N}})
	// Keep the maximum, so that a shared line counts once: solver adds 30, and mesher 0. Excess subtracts, down to 0.
	uncounted := contracts.Excess(supply.currentLineCapacity, c.supplied.Get(supply.line))
	c.supplied = c.supplied.Plus(base.Quantities{{Name: supply.line, N: uncounted}})
}

// sum returns the capacity of all the products together.
func (c *capacityByLine) sum() (n uint64) {
	for _, line := range c.wanted {
		n += min(line.N, c.supplied.Get(line.Name))
	}
	return n
}

// capacityOfProduct returns the lowest of a product's cap, its supply, and the pool's seats that are in service.
func (t *Tables) capacityOfProduct(p *Pool, product *fsmpb.PoolProduct, supply lineSupply) Capacity {
	capacity := Capacity{N: p.capOf(product)}
	if monitored := p.Monitoring != nil; monitored {
		// The cap doesn't apply to users who check out from the monitored server.
		capacity.N = p.Size
	}
	if supply.currentCapacity < capacity.N {
		capacity = Capacity{N: supply.currentCapacity, LimitedBy: supply.limitedBy()}
	}
	if size := t.sizeInService(p); size < capacity.N {
		capacity = Capacity{N: size, LimitedBy: refusals.NoneInService}
	}
	return capacity
}

// overuseAllowance returns how many seats are in use beyond the capacities of their products, or 0 if no product has
// room. Adding them to the pool's capacity keeps one overused product from making the whole pool look full. For
// example, with 10 of 5 and 0 of 5 seats in use, the pool shows 10 of 15 instead of 10 of 10.
func (t *Tables) overuseAllowance(p *Pool, products []Capacity) uint64 {
	poolUse := t.UseOf(p)
	// Start with all seats in use (10), and deduct those within each product's capacity (5 and 0).
	excess := poolUse.Used
	hasRoom := false
	for i, product := range p.Products {
		used := poolUse.ofProduct(product.Name).Used
		excess -= min(used, products[i].N)
		hasRoom = hasRoom || used < products[i].N
	}
	if !hasRoom {
		return 0
	}
	return excess
}
