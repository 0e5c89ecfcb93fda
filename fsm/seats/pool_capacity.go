package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// A pool's definition says how many seats it should have, but its contracts may supply fewer. This file computes how
// many the pool really has, and what a change of a contract or a pool would take away.
//
// Seats are charged to a line of a contract. Normally that is the product's own line. But a product can be priced in
// units of another line: with a line of 30 "credits", a seat of "solver" may cost 3 and a seat of "mesher" 1. The
// contract may also give "solver" a quantity of its own, such as 4 seats, which limits it to 12 of the credits.

// Capacity is how much can be in use in a pool at once, while other pools keep what they have (rule
// P9). It counts units if the pool does. An inactive pool has what it would have if it were active.
type Capacity struct {
	N uint64
	// LimitedBy is set if N is less than the pool's definition allows.
	LimitedBy refusals.NoneFree
}

// lineSupply says how much of one product a pool's contracts supply, in seats or in units.
type lineSupply struct {
	// line is the line to which the product is charged.
	line string
	// free counts the seats that the pool could still take.
	free uint64
	// currentCapacity is free plus the seats in use. maxCapacity is the supply if other pools used nothing.
	currentCapacity, maxCapacity uint64
	// currentLineCapacity and maxLineCapacity are the same, but for the whole line. In the example above, the solver's
	// maxCapacity is 12, and its maxLineCapacity is 30 (rule U2).
	currentLineCapacity, maxLineCapacity uint64
	// granted is the total of the contracts, and openToPool is the part that isn't promised to other pools.
	granted, openToPool uint64
	// overdrawn is true if every one of the contracts has more seats in use than it grants (rule C4).
	overdrawn bool
}

// lineSupplyOf adds up the sources from which a checkout of a product would take its seats. A source is what one
// contract can give the pool.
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

		// Count the whole line, without the limit of the product's own quantity.
		const unitCost = 1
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

// usedOfLine returns how much of a product is in use in a pool. If the product uses units, the pool's other products
// of the same line count too.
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

// lineOf returns the line to which a pool charges a product's seats.
func (t *Tables) lineOf(p *Pool, product string) string {
	return cmp.Or(t.definingContract(p, product).Doc.Terms[product].Uses, product)
}

// limitedBy says what keeps the pool from having more.
func (x lineSupply) limitedBy() refusals.NoneFree {
	switch {
	case x.currentCapacity < x.maxCapacity:
		// Other pools are using seats that this one could have.
		return refusals.NoneOtherPools
	case x.maxCapacity < x.maxLineCapacity, x.maxCapacity == x.granted:
		// The pool can have the product's whole quantity, or the whole line. The contracts grant no more.
		return refusals.NoneNotGranted
	case x.maxCapacity < x.openToPool:
		// The contracts have more seats, but the quota of the pool's site doesn't allow them.
		return refusals.NoneShare
	}
	// The remaining seats are promised to other pools.
	return refusals.NonePromised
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
			// The contracts no longer include this product. The pool only keeps its rules for a later purchase (rule
			// P11), so the product is not reported as the reason for a low total.
			products = append(products, Capacity{LimitedBy: free[i].Why})
			continue
		}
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
	// For each line, wanted is the sum of its products' capacities, and supplied is what the contracts supply.
	wanted, supplied base.Quantities
}

// add counts one product.
func (c *capacityByLine) add(capacity Capacity, supply lineSupply) {
	c.wanted = c.wanted.Plus(base.Quantities{{Name: supply.line, N: capacity.N}})
	// An earlier product may have counted the same line, so add only the part that is missing.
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

// Loss says that a change leaves a pool with less of a product, or with none to give.
type Loss struct {
	Pool, Product string
	// AtMs is when that will be, or 0 if it is at once.
	AtMs int64
	// From and To are the product's capacity before and after, and Used is what is in use now. If
	// Product is empty, they are those of the whole pool.
	From, To, Used uint64
	// Stops is true if nobody gets a seat afterwards, unless seats are returned.
	Stops bool
	Why   refusals.NoneFree
	// Units is true if the numbers count units instead of seats.
	Units bool
}

// PoolsOfContracts returns the names of the pools that draw on any of the contracts, sorted.
func (s *State) PoolsOfContracts(keys []string) (names []string) {
	for _, key := range keys {
		names = append(names, store.NamesOwnedBy(s.poolsOf, key)...)
	}
	return lists.SortedSet(names)
}

// PendingRevisionStart returns when a contract's revision will take effect, or 0 if it is not pending.
func (t *Tables) PendingRevisionStart(x *fsmpb.ContractStatus) int64 {
	c, _ := t.ContractTable.Get(x.Id)
	for _, w := range c.PendingRevisions() {
		if w.Doc.Revision == x.Revision {
			return w.StartMs()
		}
	}
	return 0
}

// LossesOf compares a pool before and after a change. redefined is true if the pool's own definition changed.
func LossesOf(before, after PoolStatus, redefined bool) []Loss {
	from, _ := before.Capacities()
	to, _ := after.Capacities()
	// If the new definition shrinks the whole pool below its current use, report one loss for all products.
	if redefined && to.N < min(from.N, after.Use.Used) {
		return []Loss{{
			Pool: after.Name, From: from.N, To: to.N, Used: after.Use.Used,
			Stops: true, Why: to.LimitedBy, Units: after.Stock.GetUnits() != "",
		}}
	}
	return lossesOfProducts(before, after, redefined)
}

// lossesOfProducts compares each product that the pool has both before and after a change.
func lossesOfProducts(before, after PoolStatus, redefined bool) (list []Loss) {
	units := after.Stock.GetUnits() != ""
	_, from := before.Capacities()
	_, to := after.Capacities()
	for i, product := range after.Products {
		sameName := func(old *fsmpb.PoolProduct) bool { return old.Name == product.Name }
		oldIndex := slices.IndexFunc(before.Products, sameName)
		if oldIndex < 0 {
			continue
		}
		loss := Loss{
			Pool: after.Name, Product: product.Name, From: from[oldIndex].N, To: to[i].N,
			Used: before.Use.Products[oldIndex].Used, Why: to[i].LimitedBy, Units: units,
		}
		whyNoneFree := after.Free[i].Why // empty if a seat is free
		// With NoneQueue, the pool still grants seats, but to requests that are waiting.
		loss.Stops = whyNoneFree != "" && whyNoneFree != refusals.NoneQueue
		newlyBlocked := !redefined && becomesBlocked(before.Free[oldIndex], after.Free[i])
		if newlyBlocked || whyNoneFree == refusals.NoneStandby {
			loss.Why = whyNoneFree // a capacity's LimitedBy never gives these reasons
		}
		// A reduction through the pool's own definition counts only if it leaves fewer seats than are in use.
		losesSeats := loss.To < loss.From && (!redefined || loss.To < loss.Used)
		if newlyBlocked || losesSeats {
			list = append(list, loss)
		}
	}
	return list
}

// becomesBlocked reports whether a change stops a product's checkouts in a way that its capacity may not show: the
// contracts are now overdrawn, or one seat now costs more units than the pool allows.
func becomesBlocked(before, after Free) bool {
	isBlocked := after.Why == refusals.NoneOverdrawn || after.Why == refusals.NoneTooSmall
	return isBlocked && after.Why != before.Why
}
