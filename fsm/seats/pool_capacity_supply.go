package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// A pool may be unable to grant as many seats as its size says, because other pools draw on the same contracts. This
// file computes how much of a product the contracts can supply to a pool, and why they can't supply more.
//
// Seats are charged to a line of a contract, normally the product's own. But a product can be priced in units of
// another line, and all amounts are then in units. For example, a contract has a line of 30 credits. A seat of "solver"
// costs 3, and "solver" also has a quantity of its own, 4 seats. 6 credits are promised to (set aside for) another
// pool, and a third pool is using 15. Our pool runs one solver:
//
//	granted              30  the whole line
//	openToPool           24  without the 6 that are promised to the other pool
//	maxLineCapacity      24  the same, unless the pool's site has a lower quota
//	maxCapacity          12  the same, but at most the solver's own 4 seats
//	currentLineCapacity   9  what the third pool leaves of the 24
//	currentCapacity       9  the same, but within the solver's own 4 seats
//	free                  6  without the 3 that our pool is using
//
// contracts.Excess(a, b) is a - b, or 0 if b is larger.

// lineSupply says how much of one product a pool's contracts supply, in seats or in units.
type lineSupply struct {
	// line is the line to which the product is charged.
	line string
	// free is what the pool could still take, including the overdraft (use beyond the purchase).
	free uint64
	// currentCapacity is free plus the seats in use. maxCapacity is the supply if other pools used nothing.
	currentCapacity, maxCapacity uint64
	// currentLineCapacity and maxLineCapacity are the same, but ignore the product's own quantity (rule U2).
	currentLineCapacity, maxLineCapacity uint64
	// granted is the total of the contracts, and openToPool is the part that isn't promised to other pools.
	granted, openToPool uint64
	// overdrawn is true if every one of the contracts has more seats in use than it grants (rule C4).
	overdrawn bool
}

// lineSupplyOf adds up the sources from which a checkout of a product would take its seats. A source is what one
// contract can give the pool. Its amounts already allow for promises, the site's quota and the product's own quantity.
func (t *Tables) lineSupplyOf(p *Pool, product string) lineSupply {
	poolSources := t.sourcesFor(p, &fsmpb.Checkout{Product: product}, make(sources, 0, 1))
	supply := lineSupply{line: t.lineOf(p, product), overdrawn: len(poolSources) > 0}
	used := t.usedOfLine(p, product, supply.line)
	var freeOfLine uint64
	for _, src := range poolSources {
		key := src.Key()
		allPools := t.UseOfLine(key, supply.line)
		granted := t.contractQuantity(key, supply.line)
		supply.granted += granted
		supply.free += src.free[overdraftTier] // all free seats, including the overdraft
		supply.maxCapacity += src.capacity

		const unitCost = 1
		// The two line capacities ignore the solver's own 4 seats. freeInLine already does (6 credits). For the
		// maximum, ask what the contract could give of plain credits (24).
		freeOfLine += src.freeInLine
		supply.maxLineCapacity += t.newSource(p, src.Contract, supply.line, unitCost).capacity

		promisedToNobody := contracts.Excess(granted, allPools.promised)
		promisedToPool := p.PromiseIn(key, supply.line)
		supply.openToPool += min(promisedToPool+promisedToNobody, granted)

		lineOverdrawn := allPools.inUse() > granted
		supply.overdrawn = supply.overdrawn && (lineOverdrawn || t.exceedsOwnQuantity(key, product))
	}
	supply.currentCapacity = min(used+supply.free, supply.maxCapacity)
	supply.currentLineCapacity = min(used+freeOfLine, supply.maxLineCapacity)
	return supply
}

// usedOfLine returns how much of a product is in use in a pool. If the product uses units, the pool's other products of
// the same line count too, because they share one supply.
func (t *Tables) usedOfLine(p *Pool, product, line string) (used uint64) {
	usesUnits := line != product
	for _, other := range t.UseOf(p).Products {
		if other.Product == product || (usesUnits && t.lineOf(p, other.Product) == line) {
			used += other.Used
		}
	}
	return used
}

// exceedsOwnQuantity reports whether a contract gives a product a quantity of its own, and more than that is in use.
func (t *Tables) exceedsOwnQuantity(contract, product string) bool {
	quantity := t.contractQuantity(contract, product)
	return quantity > 0 && t.UseOfLine(contract, product).inUse() > quantity
}

// lineOf returns the line to which a pool charges a product's seats. Of several contracts, the one that best suits an
// ordinary checkout decides.
func (t *Tables) lineOf(p *Pool, product string) string {
	return cmp.Or(t.definingContract(p, product).Doc.Terms[product].Uses, product)
}

// limitedBy says what keeps the pool from having more. It names the first of these limits that applies:
//
//	limit                 example                                     the pool gets
//	use by other pools    as at the top of this file                  9 instead of 12
//	the purchase          the third pool stops                        12 instead of 24
//	the site's quota      solver has no own quantity; a quota of 18   18 instead of 24
//	promises to others    no quota either                             24 instead of 30
func (x lineSupply) limitedBy() refusals.NoneFree {
	switch {
	case x.currentCapacity < x.maxCapacity:
		// Other pools are using seats that this one could have.
		return refusals.NoneOtherPools
	case x.maxCapacity < x.maxLineCapacity, x.maxCapacity == x.granted:
		// The pool can have the product's whole quantity, or the whole line. The contracts grant no more.
		return refusals.NoneNotGranted
	case x.maxCapacity < x.openToPool:
		// openToPool already allows for promises, and the case above for the product's own quantity. Only the site's
		// quota is left to explain the difference.
		return refusals.NoneShare
	}
	// The remaining seats are promised to other pools.
	return refusals.NonePromised
}
