package seats

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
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

// This part warns an administrator of what a change would take away. View.PreviewLosses tries the change on a copy of
// the state, at PendingRevisionStart if it takes effect later, and calls LossesOf for each of PoolsOfContracts.
//
// A capacity (N) is how many seats can be in use at once. Suppose that a pool's capacity is 10, with 6 seats in use:
//
//	change                              redefined  result
//	the contract shrinks to 8           false      a loss from 10 to 8
//	the administrator sets the size 8   true       no loss: it is intended, and the seats in use still fit
//	the administrator sets the size 4   true       a loss from 10 to 4, which stops checkouts
//
// So all side effects are reported, but an edit of the pool itself only if it leaves fewer seats than are in use.

// Loss says that a change leaves a pool with less of a product, or with none to give.
type Loss struct {
	Pool, Product string
	// AtMs is when the loss takes effect, or 0 if it does so at once. PreviewLosses fills it in.
	AtMs int64
	// From and To are the product's capacity before and after, and Used is what is in use now. If
	// Product is empty, they are those of the whole pool.
	From, To, Used uint64
	// Stops is true if nobody gets a seat afterwards, unless seats are returned.
	Stops bool
	// Why is normally what limits the new capacity. If something else blocks checkouts, it is that reason.
	Why refusals.NoneFree
	// Units is true if the numbers count units instead of seats.
	Units bool
}

// LossesOf compares a pool before and after a change. redefined is true if the pool's own definition changed.
func LossesOf(before, after PoolStatus, redefined bool) []Loss {
	from, _ := before.Capacities() // of the whole pool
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

// lossesOfProducts compares each product that the pool has both before and after a change. There are two kinds of loss:
//
//	kind          example                                         Why comes from
//	losesSeats    the capacity falls from 10 to 8                 the capacity (LimitedBy)
//	newlyBlocked  a seat now costs 12 units, but the pool has 10  the reason why no seat is free
//
// The change may reorder the products, so oldIndex is for the lists of before, and newIndex for those of after.
func lossesOfProducts(before, after PoolStatus, redefined bool) (list []Loss) {
	units := after.Stock.GetUnits() != ""
	_, oldCapacities := before.Capacities()
	_, newCapacities := after.Capacities()
	for newIndex, product := range after.Products {
		sameName := func(old *fsmpb.PoolProduct) bool { return old.Name == product.Name }
		oldIndex := slices.IndexFunc(before.Products, sameName)
		if oldIndex < 0 {
			continue
		}
		loss := Loss{
			Pool: after.Name, Product: product.Name, From: oldCapacities[oldIndex].N, To: newCapacities[newIndex].N,
			Used: before.Use.Products[oldIndex].Used, Why: newCapacities[newIndex].LimitedBy, Units: units,
		}
		whyNoneFree := after.Free[newIndex].Why // empty if a seat is free
		// Checkouts stop if no seat is free, unless the seats are merely going to queued requests (NoneQueue).
		loss.Stops = whyNoneFree != "" && whyNoneFree != refusals.NoneQueue
		newlyBlocked := !redefined && becomesBlocked(before.Free[oldIndex], after.Free[newIndex])
		// Seats that a node keeps for a network partition (NoneStandby) are no loss, but explain why none is free.
		if newlyBlocked || whyNoneFree == refusals.NoneStandby {
			loss.Why = whyNoneFree // a capacity's LimitedBy never gives these reasons
		}
		// As in the table at the top, an intended reduction counts only if the seats in use no longer fit.
		losesSeats := loss.To < loss.From && (!redefined || loss.To < loss.Used)
		if newlyBlocked || losesSeats {
			list = append(list, loss)
		}
	}
	return list
}

// becomesBlocked reports whether a change stops a product's checkouts in a way that its capacity may not show: more is
// now in use than the contracts grant (overdrawn), or one seat now costs more units than the pool allows.
func becomesBlocked(before, after Free) bool {
	isBlocked := after.Why == refusals.NoneOverdrawn || after.Why == refusals.NoneTooSmall
	return isBlocked && after.Why != before.Why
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

// This part reports how many seats a pool can get from its contracts, now and later. Suppose that a pool wants 30 seats
// of cad (its demand), and gets 20 from contract A and 10 from B. When B ends, the pool shrinks, unless A has seats to
// spare. A line is one product of a contract, and A's line for cad may look like this:
//
//	purchased   25  the line's quantity
//	allotted    20  the part of the pool's size that comes from A
//	promised    20  the allotted seats, which no other pool may have; 0 for a shared pool, which competes for seats
//	unpromised   2  what is left if another pool is promised 3
//	supply      22  promised + unpromised, so the pool shrinks from 30 to 22
//
// One of the pool's contracts, the product's lead contract, defines what counts as one seat.

// supplyAt returns how much of a pool's demand its contracts can supply at a wall time.
func (t *Tables) supplyAt(p *Pool, lineDemand *demand, atMs int64) (sum uint64) {
	for _, c := range lineDemand.contracts {
		sum += t.contractSupplyAt(p, c, lineDemand.line, atMs)
	}
	return min(sum, lineDemand.wanted)
}

// contractSupplyAt returns how much of a line one contract can supply to a pool at a wall time: the seats that are
// promised to that pool, plus those that are promised to none. A pending contract revision counts from its start.
func (t *Tables) contractSupplyAt(p *Pool, c *contracts.Contract, line string, atMs int64) uint64 {
	key := c.Key()
	revision := c.RevisionAt(atMs)
	if revision != c && !t.HasRule(rules.SupplyFollowsAllRenewals) {
		revision = c.Next // earlier rules look only at the first pending revision
	}
	if atMs < revision.StartMs() || atMs >= revision.EndsMs() {
		return 0
	}
	purchased, _ := revision.ProductLine(line)
	unpromised := contracts.Excess(purchased.Quantity, t.UseOfLine(key, line).promised)
	// A revision may have reduced the quantity to less than was promised.
	supply := min(p.PromiseIn(key, line)+unpromised, purchased.Quantity)
	if t.HasSiteQuota(key, p.Site) {
		// A quota limits what the pool's site may take, so the unpromised seats may be out of its reach.
		return min(supply, p.allotted(key, line))
	}
	return supply
}

// Shrinking says that a pool loses seats or units when one of its contracts ends (rule U1).
type Shrinking struct {
	Contract, Line string
	AtMs           int64
	// From and To are the pool's seats just before and afterwards.
	From, To uint64
}

// NextShrinking returns the next time that a pool loses seats because one of its contracts ends before the pool does.
// It returns nil if there is no such time.
func (t *Tables) NextShrinking(p *Pool) *Shrinking {
	return t.nextShrinkingWithout(p, func(*contracts.Contract) bool { return false })
}

// nextShrinkingWithout is like NextShrinking, but doesn't report the end of an ignored contract.
func (t *Tables) nextShrinkingWithout(p *Pool, ignored func(*contracts.Contract) bool) (first *Shrinking) {
	if len(p.MoreContracts) == 0 {
		return nil
	}
	poolEndsMs := p.endsMs(t.LastContract(p))
	for _, lineDemand := range t.demands(p) {
		for _, c := range lineDemand.contracts {
			endsMs := c.EndsMs()
			foundEarlier := first != nil && first.AtMs <= endsMs
			if endsMs >= poolEndsMs || foundEarlier || ignored(c) {
				continue
			}
			before := t.supplyAt(p, lineDemand, endsMs-1)
			after := t.supplyAt(p, lineDemand, endsMs)
			if after < before {
				first = &Shrinking{Contract: c.Key(), Line: lineDemand.line, AtMs: endsMs, From: before, To: after}
			}
		}
	}
	return first
}

// Supply describes the seats that one contract gives a pool.
type Supply struct {
	Contract        string
	StartMs, EndsMs int64
	// Expiry is when its grace period begins.
	Expiry time.Time
	// Proven is true if the cluster can prove to programs that the vendor issued the contract for it (rule C6).
	Proven bool
	// Allotted is the part of the pool's size that is assigned to this contract, by line. These seats are promised to
	// the pool, unless it is a shared pool, which competes with other pools for them.
	Allotted base.Quantities
	// Used counts the seats in use, by line.
	Used base.Quantities
	// IncompatibleProducts lists the products for which the contract adds no seats, because it defines a seat
	// differently from the lead contract.
	IncompatibleProducts []string
}

// CurrentSupply returns how many seats or units a pool with several contracts has now.
func (t *Tables) CurrentSupply(p *Pool) uint64 {
	supplyNow := func(lineDemand *demand) uint64 { return t.supplyAt(p, lineDemand, t.Now.WallMs) }
	return min(p.Size, lists.Sum(t.demands(p), supplyNow))
}

// supplies describes the contracts of a pool that has several, in the order in which the pool lists them.
func (t *Tables) supplies(p *Pool) (list []Supply) {
	for _, c := range t.ContractsOfPool(p) {
		list = append(list, Supply{
			Contract: c.Key(), StartMs: c.StartMs(), EndsMs: c.EndsMs(), Expiry: c.Expires(),
			Proven:               t.ProofChain(c) != nil,
			Allotted:             p.allottedByLine(c.Key()),
			Used:                 t.usedByLine(p, c.Key()),
			IncompatibleProducts: t.productsCountedDifferently(p, c),
		})
	}
	return list
}

// allottedByLine returns the part of the pool's size that is assigned to one contract.
func (p *Pool) allottedByLine(contract string) (allotted base.Quantities) {
	for _, allotment := range p.Stock.Allotments {
		if allotment.Contract == contract {
			allotted = allotted.Plus(base.Quantities{{Name: allotment.Line, N: allotment.N}})
		}
	}
	return allotted
}

// usedByLine returns a pool's seats in use that are charged to one contract.
func (t *Tables) usedByLine(p *Pool, contract string) (used base.Quantities) {
	t.UseOf(p).eachUsedLine(func(chargedTo, line string, taken uint64) {
		// Seats that are only kept on standby for a network partition don't count as in use.
		inUse := taken - t.standbyChargedTo(p, chargedTo, line)
		if chargedTo == contract && inUse > 0 {
			used = append(used, base.Quantity{Name: line, N: inUse})
		}
	})
	return used
}

// productsCountedDifferently returns the pool's products for which c defines a seat differently from the lead contract.
func (t *Tables) productsCountedDifferently(p *Pool, c *contracts.Contract) (names []string) {
	for _, product := range p.Products {
		if t.conflictingLead(p, c, product.Name) != nil {
			names = append(names, product.Name)
		}
	}
	return names
}

// conflictingLead returns the pool's lead contract for a product if c counts that product differently, for example by
// machine instead of by session. Otherwise it returns nil.
func (t *Tables) conflictingLead(p *Pool, c *contracts.Contract, product string) *contracts.Contract {
	ask := &fsmpb.Checkout{Product: product}
	lead := t.leadContract(p, ask)
	fit := t.fitness(c, ask)
	grantsProduct := fit != lacksProduct && fit != hasEnded
	if grantsProduct && !SameSeatDefinition(c, lead, product) {
		return lead
	}
	return nil
}
