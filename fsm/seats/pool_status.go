package seats

import (
	"cmp"
	"maps"
	"slices"
	"sort"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// PoolStatus is a pool with its current use.
type PoolStatus struct {
	*Pool
	Use           *fsmpb.PoolUse
	Free          []Free    // for each product, in the pool's order
	Expiry        time.Time // when the pool's last contract expires, not counting its grace period
	Ends          time.Time // the latest time at which the pool's leases end
	HasEnded      bool
	Supplies      []Supply  // what each contract gives, if the pool has several (rules U1, U3)
	SuppliedSeats uint64    // the seats that those supply now
	ObservedAt    time.Time // when a monitored pool's server was last observed
	Tables        *Tables   // the state that the status describes
}

// PoolStatus works out a pool's current use and free seats.
func (t *Tables) PoolStatus(p *Pool) PoolStatus {
	last := t.PoolTerm(p)
	status := PoolStatus{
		Pool: p, Tables: t, Use: t.CountsOf(p), Expiry: last.Expiry(), HasEnded: t.PoolHasEnded(p),
		Ends: time.UnixMilli(min(cmp.Or(p.ValidUntilMs, last.UntilMs), last.UntilMs)).UTC(),
	}

	shared := t.scanForAllProducts(p)
	for _, product := range p.Products {
		free := t.countFree(p, product.Name, shared)
		free.Reserved = t.UseOf(p).ofProduct(product.Name).freeReserved
		grants := func(c *contracts.Contract) bool {
			line, _ := c.ProductLine(cmp.Or(c.Doc.Terms[product.Name].Uses, product.Name))
			return line.Quantity+line.Overdraft > 0 && !c.HasEnded(t.Now)
		}
		free.Dropped = free.Why != "" && p.GetFollow() && !status.HasEnded &&
			!slices.ContainsFunc(t.ContractsOfPool(p), grants)
		status.Free = append(status.Free, free)
	}
	if p.Monitoring != nil {
		status.ObservedAt = time.UnixMilli(t.LastObservation(p).GetSeenMs()).UTC()
	}
	if len(p.MoreContracts) > 0 {
		status.Supplies = t.supplies(p)
		status.SuppliedSeats = t.CurrentSupply(p)
	}
	return status
}

// PoolTerm returns the term of a pool's contracts that ends last, apart from refunded ones.
func (t *Tables) PoolTerm(p *Pool) contracts.Period {
	counts := func(x contracts.Period) bool { return !t.HasRule(rules.EndsFollowTheTimeline) || !x.Revision.IsEmpty() }
	return slices.MaxFunc(lists.Map(t.ContractsOfPool(p), t.TermOf), func(a, b contracts.Period) int {
		return cmp.Or(compareFlags(counts(a), counts(b)), cmp.Compare(a.UntilMs, b.UntilMs))
	})
}

// Full reports whether all seats are in use, offered or lingering. Reports, pages and metrics share this
// definition. A waiting request or a denial alone doesn't make a pool full.
func Full(used, seats uint64) bool { return seats > 0 && used >= seats }

// UnderPressure reports whether the pool is full, has a queue, or is active but out of one of its products (rule P9).
func (x PoolStatus) UnderPressure() bool {
	if x.Use.GetUsed() >= x.Size || x.Use.GetWaiting() > 0 || x.Monitoring.GetQueued() > 0 {
		return true
	}
	return x.Active && !x.HasEnded && slices.ContainsFunc(x.Free, func(f Free) bool {
		return f.Why != "" && !f.Dropped && f.Why != refusals.NoneNotStarted && f.Why != refusals.NoneStale
	})
}

// ProductStatus is a product of a contract, with totals over the contract's pools.
type ProductStatus struct {
	Name string
	signed.Product
	Promised, Used          uint64 // the seats that are set aside for pools (rule P1), and those in use
	Overpromised, Overdrawn uint64 // by how much each exceeds the bought quantity (rules C4, P7)
}

// Products returns a contract's products by name, with dropped ones that pools still promise or use (rule C4).
func (t *Tables) Products(c *contracts.Contract) []ProductStatus {
	inUse := store.KeysAfter(t.Draws, store.NameKey(c.Key(), ""))
	names := append(slices.Sorted(maps.Keys(c.Doc.Products)), inUse...)
	return lists.Map(lists.SortedSet(names), func(name string) ProductStatus { return t.ProductOf(c, name) })
}

// ProductOf returns one of Products. Its numbers are 0 if the contract has no such product.
func (t *Tables) ProductOf(c *contracts.Contract, name string) ProductStatus {
	line, _ := c.ProductLine(name)
	lineUse := t.UseOfLine(c.Key(), name)
	return ProductStatus{
		Name: name, Product: line, Promised: lineUse.promised, Used: lineUse.inUse(),
		Overpromised: contracts.Excess(lineUse.promised, line.Quantity),
		Overdrawn:    c.Overdrawn(name, lineUse.inUse()),
	}
}

// UsableSeats returns how many seats of a product can be in use at once, or of all products if product is empty.
// Resources that are out of service don't count (rule V7).
func UsableSeats(p *fsmpb.Pool, product string) uint64 {
	size := p.Size
	for _, resource := range p.Seats {
		if resource.GetOutOfService() != "" && size > 0 {
			size--
		}
	}
	return min(cmp.Or((&Pool{Pool: p}).Product(product).GetCap(), size), size)
}

// Pool looks up a pool by name. It returns a refusal if there is none.
func (t *Tables) Pool(name string) (PoolStatus, *fsmpb.Refusal) {
	p, refusal := t.FindPool(name)
	if refusal != nil {
		return PoolStatus{}, refusal
	}
	return t.PoolStatus(p), nil
}

// QueueHasRoom reports whether one more ticket can wait in a pool.
func (t *Tables) QueueHasRoom(name string) bool {
	p, refusal := t.FindPool(name)
	return refusal == nil && t.UseOf(p).Waiting < uint64(p.QueueLimit)
}

// Pools returns up to limit pools of a contract, or of all for "", in name order after the given name.
func (t *Tables) Pools(contract, after string, limit int) []PoolStatus {
	return lists.Map(t.PoolDefinitionsAfter(contract, after, limit), t.PoolStatus)
}

// PoolDefinitionsAfter is like Pools, without working out their use.
func (t *Tables) PoolDefinitionsAfter(contract, after string, limit int) []*Pool {
	all := func(yield func(*Pool) bool) { t.ascendPools(after, yield) }
	if contract != "" {
		start := store.OwnedName{Owner: contract, Name: after + "\x00"} // the lowest name greater than after
		poolName := func(k store.OwnedName) (name string, ofContract bool) { return k.Name, k.Owner == contract }
		all = store.RowsBy(t.PoolTable, t.poolsOf, start, poolName)
	}
	return lists.UpTo(limit, all)
}

// PoolDefinition returns a pool without working out its use, or nil.
func (t *Tables) PoolDefinition(name string) *Pool {
	p, _ := t.PoolTable.Get(name)
	return p
}

// PoolDefinitions returns all pools in name order, without working out their use.
func (t *Tables) PoolDefinitions() []*Pool {
	if t.OnlyCustomer != "" {
		return t.CustomerPools(t.OnlyCustomer)
	}
	return t.PoolTable.Rows.Values()
}

// VisiblePoolNames returns the sorted names of a customer's pools, if the tables are filtered for one (OnlyCustomer).
// Otherwise it returns nil, which means all pools. A customer without pools therefore gets an empty list, never nil.
func (t *Tables) VisiblePoolNames() []string {
	if t.OnlyCustomer == "" {
		return nil
	}
	return append([]string{}, namesOfPools(t.PoolDefinitions())...)
}

func (t *Tables) ascendPools(after string, visit func(*Pool) bool) {
	visitLater := func(p *Pool) bool { return p.Name <= after || visit(p) }
	contracts.AscendForCustomer(t.PoolTable, t.OnlyCustomer, t.CustomerPools, after, visitLater)
}

// Free says how many seats of a product a pool could grant now (rule P9).
type Free struct {
	Seats    uint64            // how many somebody without a reservation could have at once
	Reserved uint64            // the reserved seats that nobody uses
	Why      refusals.NoneFree // set if Seats is 0
	// Dropped means that the pool takes its products from its contracts, which no longer include this one. The pool
	// only keeps the product's rules for a later purchase (rule P11).
	Dropped   bool
	deniesAll bool // the pool would serve no request for the product, even if it were active
}

// closedPoolReasons translates the denial of a pool that serves nobody into the reason why no seat is free.
var closedPoolReasons = map[refusals.Code]refusals.NoneFree{
	refusals.PoolInactive:      refusals.NoneInactive,
	refusals.ContractPending:   refusals.NoneNotStarted,
	refusals.ProductNotGranted: refusals.NoneNotGranted,
	refusals.ContractEnded:     refusals.NoneEnded,
	refusals.PoolEnded:         refusals.NoneEnded,
	refusals.PoolNotFound:      refusals.NoneEnded,
	refusals.CustomerSuspended: refusals.NoneSuspended,
	refusals.CustomerRemoved:   refusals.NoneEnded,
}

// countFree finds the largest request that Decide would grant. scan is from scanForAllProducts.
func (t *Tables) countFree(p *Pool, product string, scan *queueScan) Free {
	if scan == nil && t.TicketTable.Len() > 0 {
		scan = t.scanQueues(p, product)
	}
	decide := func(count uint64) *Decision {
		ask := &fsmpb.Checkout{Pool: p.Name, Product: product, Count: count}
		return t.Decide(Request{Ask: ask, purpose: forCounting, sharedScan: scan})
	}
	one := decide(1)
	switch code := refusals.Code(one.Refusal().GetCode()); {
	case one.shortage != nil:
		return Free{Why: t.whyNoneFree(p, product, one.shortage)}
	case code == refusals.CountAboveLimit:
		return Free{Why: one.whyNeverFree()}
	case code == refusals.QueueAhead:
		return Free{Why: refusals.NoneQueue}
	case code != "":
		return Free{Why: closedPoolReasons[code], deniesAll: code != refusals.PoolInactive}
	}
	maximum := one.maxSeats(one.sources())
	fits := func(count uint64) bool { return count <= maximum && decide(count).Refusal() == nil }
	// The likely answer saves the binary search, each step of which may have to plan hundreds of moves.
	group := lists.First(one.sources().groups)
	likely := contracts.Excess(maximum, t.UseOf(p).ofProduct(product).Used/one.weight)
	lacksRoom := func(count uint64) bool { return t.poolShortage(p, one.product, "", count*one.weight) != nil }
	if lacksRoom(likely) {
		//nolint:gosec // G115: a quantity is far below 2^31
		likely = uint64(sort.Search(int(likely), func(n int) bool { return lacksRoom(uint64(n) + 1) }))
	}
	free := group.free(overdraftTier)
	if free < likely*one.weight && t.mayMakeRoomFor(one.Claim) {
		weight := min(likely*one.weight, t.unusedWithinReach(one.Claim, group, overdraftTier))
		_, free = t.searchRoom(one.Claim, group, weight, overdraftTier, nil)
	}
	likely = min(likely, free/one.weight)
	if likely > 0 && fits(likely) && !fits(likely+1) {
		return Free{Seats: likely}
	}
	//nolint:gosec // G115: a quantity is far below 2^31
	return Free{Seats: uint64(sort.Search(int(maximum), func(n int) bool { return !fits(uint64(n) + 1) }))}
}

func (t *Tables) whyNoneFree(p *Pool, product string, shortage *Shortage) refusals.NoneFree {
	counts := t.UseOf(p).countsOf(product)
	if shortage.wholePool {
		counts = &t.UseOf(p).use
	}
	supply := t.lineSupplyOf(p, product)
	usedUpByOtherPools := supply.free == 0 && supply.currentCapacity < supply.maxCapacity
	switch {
	case shortage.Code == refusals.PoolStale:
		return refusals.NoneStale
	case shortage.Code == refusals.SeatOutOfService:
		return refusals.NoneInService
	case supply.overdrawn:
		return refusals.NoneOverdrawn
	case shortage.Code == refusals.SeatsReserved && usedUpByOtherPools:
		return refusals.NoneOtherPools // even a user with a reservation would get no seat
	case shortage.Code == refusals.SeatsReserved:
		return refusals.NoneReserved
	case shortage.Code == refusals.QuantityReached && shortage.used > counts.Used:
		return refusals.NoneOtherPools
	case counts.standby > 0:
		return refusals.NoneStandby
	case counts.Offered > 0:
		return refusals.NoneOffered
	}
	return refusals.NoneInUse
}

func (c *Claim) whyNeverFree() refusals.NoneFree {
	t, p, product := c.tables, c.pool, c.Ask.Product
	ask := store.Clone(c.askToExplain())
	ask.Count = 1
	weight := t.claimInQueue(p, ask, "").weight
	var granted uint64
	contractsHaveSeat := false
	for group := range t.sourcesFor(p, ask).groups {
		for _, src := range group {
			granted += t.contractQuantity(src.Key(), cmp.Or(src.unitLine, product))
		}
		contractsHaveSeat = contractsHaveSeat || group.capacity() >= group.amountNeeded(ask)
	}
	switch {
	case granted < weight:
		return refusals.NoneNotGranted
	case p.capOf(p.Product(product)) < weight:
		return refusals.NoneTooSmall
	case contractsHaveSeat:
		return refusals.NoneReserved // both the pool and its contracts have room
	case t.lineSupplyOf(p, product).limitedBy() == refusals.NoneShare:
		return refusals.NoneShare
	}
	return refusals.NonePromised
}
