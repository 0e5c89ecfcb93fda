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

// Capacity is how much can be in use in a pool at once, while other pools keep what they have (rule
// P9). It counts units if the pool does. An inactive pool has what it would have if it were active.
type Capacity struct {
	N uint64
	// LimitedBy is set if N is less than the pool's definition allows.
	LimitedBy refusals.NoneFree
}

// lineSupply counts the seats of a product that a pool's contracts supply. A line is the contract's product to
// which the seats are charged: the product itself, or the one whose units it uses.
type lineSupply struct {
	line string
	// free counts the seats that the pool could still take.
	free uint64
	// current is free plus the seats in use. maximum is the supply if other pools used nothing.
	current, maximum uint64
	// lineCurrent and lineMaximum are the same, but ignore the product's own quantity (rule U2).
	lineCurrent, lineMaximum uint64
	// granted is the total of the contracts, and unpromised is the part that isn't promised to other pools.
	granted, unpromised uint64
	// overdrawn is true if more is in use of each contract than it grants (rule C4).
	overdrawn bool
}

// lineSupplyOf adds up the sources from which a checkout of a product would take its seats.
func (t *Tables) lineSupplyOf(p *Pool, product string) lineSupply {
	all := t.sourcesFor(p, &fsmpb.Checkout{Product: product}, make(sources, 0, 1))
	supply := lineSupply{line: t.lineOf(p, product), overdrawn: len(all) > 0}
	for _, other := range t.UseOf(p).Products {
		if other.Product == product || supply.line != product && t.lineOf(p, other.Product) == supply.line {
			supply.current += other.Used
		}
	}
	supply.lineCurrent = supply.current
	for _, src := range all {
		key := src.Key()
		draw := t.ContractDraw(key, supply.line)
		granted := t.contractQuantity(key, supply.line)
		supply.free += src.free[overdraftSeats]
		supply.lineCurrent += src.uncapped
		supply.maximum += src.capacity
		supply.lineMaximum += t.newSource(p, src.Contract, supply.line, 1).capacity
		supply.granted += granted
		supply.unpromised += min(p.PromiseIn(key, supply.line)+contracts.Excess(granted, draw.promised), granted)
		productQuantity := t.contractQuantity(key, product)
		if supply.overdrawn && draw.inUse() <= granted {
			// The line is not overdrawn, but the product's own quantity may be.
			supply.overdrawn = productQuantity > 0 && t.ContractDraw(key, product).inUse() > productQuantity
		}
	}
	supply.current = min(supply.current+supply.free, supply.maximum)
	supply.lineCurrent = min(supply.lineCurrent, supply.lineMaximum)
	return supply
}

// lineOf returns the product of the contract in which a pool counts a product.
func (t *Tables) lineOf(p *Pool, product string) string {
	return cmp.Or(t.contractFor(p, product).Doc.Terms[product].Uses, product)
}

// limitedBy says what keeps the pool from having more.
func (x lineSupply) limitedBy() refusals.NoneFree {
	switch {
	case x.current < x.maximum:
		return refusals.NoneOtherPools
	case x.maximum < x.lineMaximum, x.maximum == x.granted:
		return refusals.NoneNotGranted
	case x.maximum < x.unpromised:
		return refusals.NoneShare
	}
	return refusals.NonePromised
}

// Capacities returns the capacity of the pool, and that of each of its products in their order. They are
// computed on demand, because a search reads many more pools than it shows.
func (x PoolStatus) Capacities() (total Capacity, products []Capacity) {
	return x.tables.capacities(x.Pool, x.Free)
}

func (t *Tables) capacities(p *Pool, free []Free) (total Capacity, products []Capacity) {
	// For each line, wanted is the demand of the products, and offered is the supply.
	var wanted, offered base.Quantities
	hasProducts := slices.ContainsFunc(free, func(x Free) bool { return !x.Dropped })
	for i, x := range p.Products {
		if free[i].Dropped && hasProducts {
			products = append(products, Capacity{LimitedBy: free[i].Why})
			continue
		}
		if free[i].closed {
			products = append(products, Capacity{LimitedBy: free[i].Why})
			total.LimitedBy = cmp.Or(total.LimitedBy, free[i].Why)
			continue
		}
		supply := t.lineSupplyOf(p, x.Name)
		capacity := Capacity{N: p.capOf(x)}
		if p.Watch != nil {
			// The cap doesn't apply to users who check out from the monitored server.
			capacity.N = p.Size
		}
		if supply.current < capacity.N {
			capacity = Capacity{N: supply.current, LimitedBy: supply.limitedBy()}
		}
		if size := t.sizeInService(p); size < capacity.N {
			capacity = Capacity{N: size, LimitedBy: refusals.NoneInService}
		}
		products = append(products, capacity)
		total.LimitedBy = cmp.Or(total.LimitedBy, capacity.LimitedBy)
		wanted = wanted.Plus(base.Quantities{{Name: supply.line, N: capacity.N}})
		// Products can share a line, which must count only once.
		uncounted := contracts.Excess(supply.lineCurrent, offered.Get(supply.line))
		offered = offered.Plus(base.Quantities{{Name: supply.line, N: uncounted}})
	}
	for _, line := range wanted {
		total.N += min(line.N, offered.Get(line.Name))
	}
	total.N += t.excessBesideRoom(p, products)
	if total.N >= p.Size {
		return Capacity{N: p.Size}, products
	}
	total.LimitedBy = cmp.Or(total.LimitedBy, refusals.NoneCaps)
	return total, products
}

// excessBesideRoom returns how many seats are in use beyond the capacities of their products, or 0 if no product has
// room. Adding them to the pool's capacity keeps one overused product from making the whole pool look full.
func (t *Tables) excessBesideRoom(p *Pool, products []Capacity) uint64 {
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
	Units bool
}

// PoolsOfContracts returns the names of the pools that draw on any of the contracts, sorted.
func (s *State) PoolsOfContracts(keys []string) (names []string) {
	for _, key := range keys {
		names = append(names, store.NamesIn(s.poolsOf, key)...)
	}
	return lists.SortedSet(names)
}

// PendingRevisionStart returns when a contract's revision will take effect, or 0 if it is not pending.
func (t *Tables) PendingRevisionStart(x *fsmpb.ContractStatus) int64 {
	c, _ := t.ContractTable.Get(x.Id)
	for _, w := range c.Waiting() {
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
	if redefined && to.N < min(from.N, after.Use.Used) {
		return []Loss{{
			Pool: after.Name, From: from.N, To: to.N, Used: after.Use.Used,
			Stops: true, Why: to.LimitedBy, Units: after.Stock.GetUnits() != "",
		}}
	}
	return lossesOfProducts(before, after, redefined)
}

func lossesOfProducts(before, after PoolStatus, redefined bool) (list []Loss) {
	units := after.Stock.GetUnits() != ""
	_, from := before.Capacities()
	_, to := after.Capacities()
	for i, product := range after.Products {
		j := slices.IndexFunc(before.Products, func(y *fsmpb.PoolProduct) bool { return y.Name == product.Name })
		if j < 0 {
			continue
		}
		loss := Loss{
			Pool: after.Name, Product: product.Name, From: from[j].N, To: to[i].N,
			Used: before.Use.Products[j].Used, Why: to[i].LimitedBy, Units: units,
		}
		oldWhy, why := before.Free[j].Why, after.Free[i].Why
		loss.Stops = why != "" && why != refusals.NoneQueue
		// These reasons stop a pool even if its capacity stays the same.
		stopped := !redefined && why != oldWhy && (why == refusals.NoneOverdrawn || why == refusals.NoneTooSmall)
		if stopped || why == refusals.NoneStandby {
			loss.Why = why
		}
		losesSeats := loss.To < loss.From && (!redefined || loss.To < loss.Used)
		if stopped || losesSeats {
			list = append(list, loss)
		}
	}
	return list
}
