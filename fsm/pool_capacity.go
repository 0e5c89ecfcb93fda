package fsm

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// Capacity is how much can be in use in a pool at once, while other pools keep what they have (rule
// P9). It counts units if the pool does. An inactive pool has what it would have if it were active.
type Capacity struct {
	N uint64
	// LimitedBy is set if N is less than the pool's definition allows.
	LimitedBy NoneFree
}

// lineOffer is what the contracts of a pool offer it of a product's line.
type lineOffer struct {
	line string
	// free is what the pool could still take.
	free uint64
	// has is what the pool uses and could still take, and most what it could have if other pools used
	// nothing. The line's figures leave out the product's own quantity (rule U2).
	has, most, lineHas, lineMost uint64
	// granted is what the contracts grant, and unpromised what they have not promised to other pools.
	granted, unpromised uint64
	// overdrawn is true if more is in use of each contract than it grants (rule C4).
	overdrawn bool
}

// offerTo adds up the sources from which a checkout of a product would take its seats.
func (t *tables) offerTo(p *Pool, product string) lineOffer {
	all := t.sourcesFor(p, &fsmpb.Checkout{Product: product}, make(sources, 0, 1))
	x := lineOffer{line: t.lineOf(p, product), overdrawn: len(all) > 0}
	for _, other := range t.use(p).products {
		if other.product == product || x.line != product && t.lineOf(p, other.product) == x.line {
			x.has += other.used
		}
	}
	x.lineHas = x.has
	for _, from := range all {
		key := from.Key()
		d, granted := t.draw(key, x.line), t.quantity(key, x.line)
		x.free, x.lineHas = x.free+from.free[overdraftSeats], x.lineHas+from.uncapped
		x.most, x.lineMost = x.most+from.most, x.lineMost+t.source(p, from.Contract, x.line, 1).most
		x.granted += granted
		x.unpromised += min(p.promiseIn(key, x.line)+beyond(granted, d.promised), granted)
		own := t.quantity(key, product)
		x.overdrawn = x.overdrawn && (d.used > granted || own > 0 && t.draw(key, product).used > own)
	}
	x.has, x.lineHas = min(x.has+x.free, x.most), min(x.lineHas, x.lineMost)
	return x
}

// lineOf returns the product of the contract in which a pool counts a product.
func (t *tables) lineOf(p *Pool, product string) string {
	return cmp.Or(t.contractFor(p, product).Doc.Terms[product].Uses, product)
}

// limit says what keeps the pool from having more.
func (x lineOffer) limit() NoneFree {
	switch {
	case x.has < x.most:
		return noneOtherPools
	case x.most < x.lineMost, x.most == x.granted:
		return noneNotGranted
	case x.most < x.unpromised:
		return noneShare
	}
	return nonePromised
}

// Capacities returns the capacity of the pool, and that of each of its products in their order. It is
// no field, because a search reads many more pools than it shows.
func (x PoolStatus) Capacities() (whole Capacity, products []Capacity) {
	return x.of.capacities(x.Pool, x.Free)
}

func (t *tables) capacities(p *Pool, free []Free) (whole Capacity, products []Capacity) {
	// wanted is what the products could take of each line, and offered what the line has.
	var wanted, offered Quantities
	for i, x := range p.Products {
		if why := free[i].Why; free[i].closed {
			products, whole.LimitedBy = append(products, Capacity{LimitedBy: why}), cmp.Or(whole.LimitedBy, why)
			continue
		}
		offer, own := t.offerTo(p, x.Name), Capacity{N: min(p.Size, cmp.Or(x.Cap, p.Size))}
		if p.Watch != nil {
			// Its cap doesn't bind those who go to the other server.
			own.N = p.Size
		}
		if offer.has < own.N {
			own = Capacity{offer.has, offer.limit()}
		}
		if size := t.sizeInService(p); size < own.N {
			own = Capacity{size, noneInService}
		}
		products, whole.LimitedBy = append(products, own), cmp.Or(whole.LimitedBy, own.LimitedBy)
		wanted = wanted.plus(Quantities{{offer.line, own.N}})
		offered = offered.plus(Quantities{{offer.line, beyond(offer.lineHas, offered.Get(offer.line))}})
	}
	for _, line := range wanted {
		whole.N += min(line.N, offered.Get(line.Name))
	}
	if whole.N += t.excessBesideRoom(p, products); whole.N >= p.Size {
		return Capacity{N: p.Size}, products
	}
	whole.LimitedBy = cmp.Or(whole.LimitedBy, noneCaps)
	return whole, products
}

// excessBesideRoom returns what is in use beyond the capacities of a pool's products, if another one
// has room. Without it, the pool would look full.
func (t *tables) excessBesideRoom(p *Pool, products []Capacity) uint64 {
	u, room := t.use(p), false
	excess := u.used
	for i, x := range p.Products {
		used := u.of(x.Name).used
		excess, room = excess-min(used, products[i].N), room || used < products[i].N
	}
	if !room {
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
	Why   NoneFree
	Units bool
}

// Losses tries a command that loads a contract or defines a pool at wall time nowMs, and returns
// what pools lose by it (rule K7). A revision that waits is judged at its start, with the seats that
// are in use now. A pool's own definition counts as a loss only if more is in use than it allows.
func (v *View) Losses(c *fsmpb.Command, body *fsmpb.Body, nowMs int64) (list []Loss) {
	before, after := v.Fork(), v.Fork()
	before.tick(nowMs, 0)
	after.tick(nowMs, 0)
	o := after.Step(c, body)
	if o.Refusal != nil || o.Repeated {
		return nil
	}
	var contracts []string
	changed, atMs := "", int64(0)
	if x := o.GetPool(); x != nil {
		changed, contracts = x.Pool.Pool.Name, (&Pool{Pool: x.Pool.Pool}).Contracts()
	} else if old, ok := before.contracts.get(o.GetContract().GetId()); ok {
		contracts = []string{old.Key()}
		if atMs = after.startOfWaiting(o.GetContract()); atMs != 0 {
			before.foresee(min(atMs, old.endsMs()) - 1)
			after.foresee(atMs)
		}
	}
	for _, name := range after.poolsOfAny(contracts) {
		old, _ := before.pools.get(name)
		p, _ := after.pools.get(name)
		if old == nil || name != changed && (!p.Active || p.Ended) {
			continue
		}
		for _, x := range lossesOf(before.poolStatus(old), after.poolStatus(p), name == changed) {
			x.AtMs = atMs
			list = append(list, x)
		}
	}
	return list
}

// poolsOfAny returns the names of the pools that draw on any of the contracts, sorted.
func (s *State) poolsOfAny(contracts []string) (names []string) {
	for _, key := range contracts {
		names = append(names, namesIn(s.poolsOf, key)...)
	}
	return sortedSet(names)
}

// startOfWaiting returns when a revision takes over, or 0 if it does not wait.
func (t *tables) startOfWaiting(x *fsmpb.ContractStatus) int64 {
	c, _ := t.contracts.get(x.Id)
	for _, w := range c.waiting() {
		if w.Doc.Revision == x.Revision {
			return w.startMs()
		}
	}
	return 0
}

// foresee takes a fork to a later date, on which contracts and pools have begun and ended as
// planned. The lease clock stands still, so that the same seats are in use.
func (s *State) foresee(ms int64) {
	s.clock = s.clock.tick(ms, ms)
	for next, ok := s.due.keys.Min(); ok && next.ms <= ms; next, ok = s.due.keys.Min() {
		if s.due.keys.PopMin(); next.kind != borrowEnds && next.kind != ticketWakes {
			s.endDated(next, new(fsmpb.Expired))
		}
	}
}

// lossesOf compares a pool before and after a change. own is true if its definition is what changed.
func lossesOf(before, after PoolStatus, own bool) []Loss {
	from, _ := before.Capacities()
	if to, _ := after.Capacities(); own && to.N < min(from.N, after.Use.Used) {
		return []Loss{{Pool: after.Name, From: from.N, To: to.N, Used: after.Use.Used, Stops: true, Why: to.LimitedBy, Units: after.Stock.GetUnits() != ""}}
	}
	return lossesOfProducts(before, after, own)
}

func lossesOfProducts(before, after PoolStatus, own bool) (list []Loss) {
	units := after.Stock.GetUnits() != ""
	_, had := before.Capacities()
	_, has := after.Capacities()
	for i, x := range after.Products {
		j := slices.IndexFunc(before.Products, func(y *fsmpb.PoolProduct) bool { return y.Name == x.Name })
		if j < 0 {
			continue
		}
		was, is, to := before.Free[j], after.Free[i], has[i]
		loss := Loss{Pool: after.Name, Product: x.Name, From: had[j].N, To: to.N, Used: before.Use.Products[j].Used, Why: to.LimitedBy, Units: units}
		loss.Stops = is.Why != "" && is.Why != noneQueue
		// These stop a pool even if its capacity stays.
		stopped := !own && is.Why != was.Why && (is.Why == noneOverdrawn || is.Why == noneTooSmall)
		if stopped {
			loss.Why = is.Why
		}
		if stopped || loss.To < loss.From && (!own || loss.To < loss.Used) {
			list = append(list, loss)
		}
	}
	return list
}
