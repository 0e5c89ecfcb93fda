package seats

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

// A pool may have fewer seats than its definition says, because its contracts supply fewer, or other pools draw on them
// too. This file computes how many it really has, now and later.

// Capacity is how much can be in use in a pool at once, while other pools keep what they have (rule
// P9). It counts units if the pool does. An inactive pool has what it would have if it were active.
type Capacity struct {
	N         uint64
	LimitedBy refusals.NoneFree // set if N is less than the pool's definition allows
}

// Capacities returns the capacity of the pool, and that of each of its products in their order. They are
// computed on demand, because a search reads many more pools than it shows.
//
// Products that share a line can't have more together than it supplies. If "solver" and "mesher" share 30 credits, and
// solver is limited to 4 seats at 3 credits each, their capacities are 12 and 30, but the pool's is 30, not 42.
func (x PoolStatus) Capacities() (total Capacity, products []Capacity) {
	t, p, free := x.Tables, x.Pool, x.Free
	wanted, supplied := map[string]uint64{}, map[string]uint64{} // by line
	hasCurrentProducts := slices.ContainsFunc(free, func(x Free) bool { return !x.Dropped })
	for i, product := range p.Products {
		// A dropped product has 0 (rule P11), but explains a low total only if all products were dropped.
		if free[i].Dropped && hasCurrentProducts {
			products = append(products, Capacity{LimitedBy: free[i].Why})
			continue
		}
		capacity := Capacity{LimitedBy: free[i].Why}
		if !free[i].deniesAll {
			supply := t.lineSupplyOf(p, product.Name)
			capacity = Capacity{N: p.CapOf(product)}
			if p.Monitoring != nil {
				capacity.N = p.Size // the cap doesn't apply to users who check out from the monitored server
			}
			if supply.currentCapacity < capacity.N {
				capacity = Capacity{N: supply.currentCapacity, LimitedBy: supply.limitedBy()}
			}
			if size := t.SizeInService(p); size < capacity.N {
				capacity = Capacity{N: size, LimitedBy: refusals.NoneInService}
			}
			wanted[supply.line] += capacity.N
			supplied[supply.line] = max(supplied[supply.line], supply.currentLineCapacity)
		}
		products = append(products, capacity)
		total.LimitedBy = cmp.Or(total.LimitedBy, capacity.LimitedBy)
	}
	total.N = t.overuseAllowance(p, products)
	for _, line := range base.QuantitiesOf(wanted) {
		total.N += min(line.N, supplied[line.Name])
	}
	if total.N >= p.Size {
		return Capacity{N: p.Size}, products
	}
	if len(wanted) == 0 && slices.ContainsFunc(free, func(x Free) bool { return x.Counted }) {
		return total, products
	}
	// If nothing else limits a product, the products' caps add up to less than the pool's size.
	total.LimitedBy = cmp.Or(total.LimitedBy, refusals.NoneCaps)
	return total, products
}

// overuseAllowance returns how many seats are in use beyond the capacities of their products, or 0 if no product has
// room. Adding them to the pool's capacity keeps one overused product from making the whole pool look full. For
// example, with 10 of 5 and 0 of 5 seats in use, the pool shows 10 of 15 instead of 10 of 10.
func (t *Tables) overuseAllowance(p *pools.Pool, products []Capacity) uint64 {
	poolUse := t.UseOf(p)
	excess := poolUse.Used
	hasRoom := false
	for i, product := range p.Products {
		used := poolUse.OfProduct(product.Name).Used
		excess -= min(used, products[i].N)
		hasRoom = hasRoom || used < products[i].N
	}
	if !hasRoom {
		return 0
	}
	return excess
}

// PendingRevisionStart returns when a contract's revision will take effect, or 0 if it is not pending.
func (t *Tables) PendingRevisionStart(x *fsmpb.ContractStatus) int64 {
	for _, w := range t.ContractNamed(x.Id).PendingDocuments() {
		if w.Doc.Revision == x.Revision {
			return w.StartMs()
		}
	}
	return 0
}

// lineSupply says how much of one product a pool's contracts supply, in seats or in units. For example, a contract has
// a line of 30 credits. A seat of "solver" costs 3, and "solver" also has a quantity of its own, 4 seats (rule U2). 6
// credits are promised to another pool, and a third pool is using 15. Our pool runs one solver:
type lineSupply struct {
	line                string // the line to which the product is charged
	granted             uint64 // 30: the whole line
	openToPool          uint64 // 24: without the 6 that are promised to the other pool
	maxLineCapacity     uint64 // 24: the same, unless the pool's site has a lower quota
	maxCapacity         uint64 // 12: the same, but at most the solver's own 4 seats
	currentLineCapacity uint64 // 9: what the third pool leaves of the 24
	currentCapacity     uint64 // 9: the same, but within the solver's own 4 seats
	free                uint64 // 6: without the 3 that our pool is using; it includes any overdraft
	// overdrawn is true if every one of the contracts has more seats in use than it grants (rule C4).
	overdrawn bool
}

func (t *Tables) lineSupplyOf(p *pools.Pool, product string) lineSupply {
	poolSources := t.sourcesFor(p, &fsmpb.Checkout{Product: product})
	supply := lineSupply{line: t.lineOf(p, product), overdrawn: len(poolSources) > 0}
	used := t.usedOfLine(p, product, supply.line)
	var freeOfLine uint64
	for _, src := range poolSources {
		key := src.Key()
		allPools := t.UseOfLine(key, supply.line)
		granted := t.ContractQuantity(key, supply.line)
		supply.granted += granted
		supply.free += src.free[overdraftTier] // all free seats, including the overdraft
		supply.maxCapacity += src.capacity

		// The two line capacities ignore the solver's own 4 seats. freeInLine already does (6 credits). For the
		// maximum, ask what the contract could give of plain credits (24).
		freeOfLine += src.freeInLine
		supply.maxLineCapacity += t.newSource(p, src.Contract, supply.line, 1).capacity

		promisedToNobody := contracts.Excess(granted, allPools.Promised)
		supply.openToPool += min(p.PromiseIn(key, supply.line)+promisedToNobody, granted)
		supply.overdrawn = supply.overdrawn && (allPools.InUse() > granted || t.exceedsOwnQuantity(key, product))
	}
	supply.currentCapacity = min(used+supply.free, supply.maxCapacity)
	supply.currentLineCapacity = min(used+freeOfLine, supply.maxLineCapacity)
	return supply
}

// usedOfLine returns a pool's use of a product, and of the others that share the supply of its units.
func (t *Tables) usedOfLine(p *pools.Pool, product, line string) (used uint64) {
	if line == product {
		return t.UseOf(p).OfProduct(product).Used
	}
	for _, other := range t.UseOf(p).UnsortedProducts() {
		if other.Product == product || t.lineOf(p, other.Product) == line {
			used += other.Used
		}
	}
	return used
}

func (t *Tables) exceedsOwnQuantity(contract, product string) bool {
	quantity := t.ContractQuantity(contract, product)
	return quantity > 0 && t.UseOfLine(contract, product).InUse() > quantity
}

func (t *Tables) lineOf(p *pools.Pool, product string) string {
	return cmp.Or(t.DefiningContract(p, product).Doc.Terms[product].Uses, product)
}

// limitedBy says what keeps the pool from having more. It names the first of these limits that applies:
//
//	limit                 example                                     the pool gets
//	use by other pools    as in lineSupply                            9 instead of 12
//	the purchase          the third pool stops                        12 instead of 24
//	the site's quota      solver has no own quantity; a quota of 18   18 instead of 24
//	promises to others    no quota either                             24 instead of 30
func (x lineSupply) limitedBy() refusals.NoneFree {
	switch {
	case x.currentCapacity < x.maxCapacity:
		return refusals.NoneOtherPools
	case x.maxCapacity < x.maxLineCapacity, x.maxCapacity == x.granted:
		return refusals.NoneNotGranted
	case x.maxCapacity < x.openToPool:
		return refusals.NoneShare
	}
	return refusals.NonePromised
}

// Shrinking says that a pool loses seats or units when one of its contracts ends or shrinks (rule C11).
type Shrinking struct {
	Contract, Line string
	AtMs           int64
	From, To       uint64 // the pool's seats just before and afterwards
}

// PoolTimeline returns what a pool's contracts supply of a product, whatever its size and expiry, and its use now.
func (t *Tables) PoolTimeline(p *pools.Pool, product string) (_ contracts.Timeline, used uint64) {
	return t.partOfTimeline(p, product, contracts.SeatTimeline(product, t.ContractsOfPool(p)...))
}

// partOfTimeline is PoolTimeline for some periods of the pool's contracts. It overwrites them.
func (t *Tables) partOfTimeline(
	p *pools.Pool, product string, timeline contracts.Timeline,
) (contracts.Timeline, uint64) {
	if len(p.MoreContracts) > 0 && !t.AllDefineAlike(product) {
		timeline = slices.DeleteFunc(timeline, func(x contracts.Period) bool {
			return t.countsDifferently(p, t.ContractNamed(x.Revision.Key()), product)
		})
	}
	line := t.lineOf(p, product)
	for i, x := range timeline {
		if !x.Extra {
			timeline[i].N = t.partOf(p, x.Revision.Key(), line, x.N)
		}
	}
	return timeline, t.usedOfLine(p, product, line) - t.UseOf(p).OfProduct(product).Standby
}

// partOf returns how much a pool can have of a contract's line, while that has the given quantity.
func (t *Tables) partOf(p *pools.Pool, contract, line string, quantity uint64) uint64 {
	unpromised := contracts.Excess(quantity, t.UseOfLine(contract, line).Promised)
	part := min(p.PromiseIn(contract, line)+unpromised, quantity) // a revision may have less than was promised
	if t.HasSiteQuota(contract, p.Site) {
		return min(part, p.Allotted(contract, line))
	}
	return part
}

// Supply describes the seats that one contract gives a pool.
type Supply struct {
	Contract        string
	StartMs, EndsMs int64
	Expiry          time.Time // when its grace period begins
	Proven          bool      // the cluster can prove to programs that the vendor issued it for this cluster (rule C6)
	// Allotted is the contract's part of the pool's size, and Used counts the seats in use. Both are by line.
	Allotted, Used base.Quantities
	// IncompatibleProducts get no seats from the contract, because it defines a seat differently from the lead one.
	IncompatibleProducts []string
}

// CurrentSupply returns how many seats or units a pool with several contracts has now: those that are promised to it,
// plus those that are promised to none. For example, a pool of 30 has 20 of contract A's 25 seats, and 10 of B's.
// Another pool has 3 of A's. When B has ended, the pool has 22.
func (t *Tables) CurrentSupply(p *pools.Pool) uint64 {
	supplyNow := func(d *pools.Demand) uint64 {
		if !t.HasRule(rules.SuppliesFollowTheTimeline) {
			return t.earlierSupplyAt(p, d, t.Now.WallMs)
		}
		return min(d.Wanted, lists.Sum(d.Contracts, func(c *contracts.Contract) uint64 {
			granted, _ := contracts.SeatTimeline(d.Line, c).At(t.Now.WallMs)
			return t.partOf(p, c.Key(), d.Line, granted)
		}))
	}
	return min(p.Size, lists.Sum(t.Demands(p), supplyNow))
}

func (t *Tables) supplies(p *pools.Pool) (list []Supply) {
	used := map[string]base.Quantities{}
	t.UseOf(p).EachUsedLine(func(contract, line string, taken uint64) {
		taken -= t.UseOf(p).InSuccessors.Get(pools.LineKey(contract, line)) + t.StandbyChargedTo(p, contract, line)
		if taken > 0 {
			used[contract] = append(used[contract], base.Quantity{Name: line, N: taken})
		}
	})

	for _, c := range t.ContractsOfPool(p) {
		supply := Supply{
			Contract: c.Key(), StartMs: c.StartMs(), EndsMs: c.Term().UntilMs, Expiry: c.Term().Expiry(),
			Proven: t.ProofChain(c) != nil, Allotted: p.AllottedByLine(c.Key()), Used: used[c.Key()],
		}
		for _, product := range p.Products {
			if t.countsDifferently(p, c, product.Name) {
				supply.IncompatibleProducts = append(supply.IncompatibleProducts, product.Name)
			}
		}
		list = append(list, supply)
	}
	return list
}

// countsDifferently reports whether c grants a product, but defines a seat unlike the pool's defining contract.
func (t *Tables) countsDifferently(p *pools.Pool, c *contracts.Contract, product string) bool {
	_, granted := c.Doc.Products[product]
	if !granted || c.HasEnded(t.Now) || len(p.MoreContracts) > 0 && t.AllDefineAlike(product) {
		return false // this saves searching the pool's contracts
	}
	return !contracts.SameSeatDefinition(c, t.DefiningContract(p, product), product)
}
