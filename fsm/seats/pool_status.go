package seats

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// PoolStatus is a pool with its current use.
type PoolStatus struct {
	*pools.Pool
	Use           *fsmpb.PoolUse
	Free          []Free    // for each product, in the pool's order
	Expiry        time.Time // when the pool's last contract expires, not counting its grace period
	Ends          time.Time // the latest time at which the pool's leases end
	HasEnded      bool
	Offered       pools.ResourceSet // the shared resources that are kept for offers
	HeldBack      pools.ResourceSet // the free ones that are kept for waiting tickets
	Supplies      []Supply          // what each contract gives, if the pool has several (rules U1, U3)
	SuppliedSeats uint64            // the seats that those supply now
	ObservedAt    time.Time         // when a monitored pool's server was last observed
	Tables        *Tables           // the state that the status describes
}

// PoolStatus works out a pool's current use and free seats.
func (t *Tables) PoolStatus(p *pools.Pool) PoolStatus {
	last := t.PoolTerm(p)
	status := PoolStatus{
		Pool: p, Tables: t, Use: t.CountsOf(p), Expiry: last.Expiry(), HasEnded: t.PoolHasEnded(p),
		Ends: time.UnixMilli(min(cmp.Or(p.ValidUntilMs, last.UntilMs), last.UntilMs)).UTC(),
	}
	_, status.Offered = t.TakenResources(p)
	status.HeldBack = t.HeldBackResources(p)

	shared := t.scanForAllProducts(p)
	for _, product := range p.Products {
		free := t.countFree(p, product.Name, shared)
		free.Reserved = t.UseOf(p).OfProduct(product.Name).FreeReserved
		grants := func(c *contracts.Contract) bool {
			line, _ := c.ProductLine(cmp.Or(c.Doc.Terms[product.Name].Uses, product.Name))
			return line.Quantity+line.Overdraft > 0 && !c.HasEnded(t.Now)
		}
		free.Counted = t.CountsUses(p, product.Name)
		if free.Counted && free.Why == refusals.NoneNotGranted {
			free.Why, free.deniesAll = "", true
		}
		free.Dropped = free.Why != "" && !free.Counted && p.GetFollow() && !status.HasEnded &&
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

// UnderPressure reports whether the pool is full, has a queue, or is active but out of one of its products (rule P9).
func (x PoolStatus) UnderPressure() bool {
	if x.Use.GetUsed() >= x.Size || x.Use.GetWaiting() > 0 || x.Monitoring.GetQueued() > 0 {
		return true
	}
	return x.Active && !x.HasEnded && slices.ContainsFunc(x.Free, func(f Free) bool {
		return f.Why != "" && !f.Dropped && f.Why != refusals.NoneNotStarted && f.Why != refusals.NoneStale
	})
}

// Pool looks up a pool by name. It returns a refusal if there is none.
func (t *Tables) Pool(name string) (PoolStatus, *fsmpb.Refusal) {
	p, refusal := t.FindPool(name)
	if refusal != nil {
		return PoolStatus{}, refusal
	}
	return t.PoolStatus(p), nil
}

// Pools returns up to limit pools of a contract, or of all for "", in name order after the given name.
func (t *Tables) Pools(contract, after string, limit int) []PoolStatus {
	return lists.Map(t.PoolDefinitionsAfter(contract, after, limit), t.PoolStatus)
}

// Free says how many seats of a product a pool could grant now (rule P9).
type Free struct {
	Seats    uint64            // how many somebody without a reservation could have at once
	Reserved uint64            // the reserved seats that nobody uses
	Why      refusals.NoneFree // set if Seats is 0
	// Dropped means that the pool takes its products from its contracts, which no longer include this one. The pool
	// only keeps the product's rules for a later purchase (rule P11).
	Dropped   bool
	Counted   bool // the product is sold by uses, so it lacks no seats (rule X6)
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
func (t *Tables) countFree(p *pools.Pool, product string, scan *queueScan) Free {
	if scan == nil && t.TicketTable().Len() > 0 {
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
	likely := contracts.Excess(maximum, t.UseOf(p).OfProduct(product).Used/one.weight)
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

func (t *Tables) whyNoneFree(p *pools.Pool, product string, shortage *Shortage) refusals.NoneFree {
	counts := t.UseOf(p).CountsOf(product)
	if shortage.wholePool {
		counts = t.UseOf(p).CountsOf("")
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
	case counts.Standby > 0:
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
			granted += t.ContractQuantity(src.Key(), cmp.Or(src.unitLine, product))
		}
		contractsHaveSeat = contractsHaveSeat || group.capacity() >= group.amountNeeded(ask)
	}
	switch {
	case granted < weight:
		return refusals.NoneNotGranted
	case p.CapOf(p.Product(product)) < weight:
		return refusals.NoneTooSmall
	case contractsHaveSeat:
		return refusals.NoneReserved // both the pool and its contracts have room
	case t.lineSupplyOf(p, product).limitedBy() == refusals.NoneShare:
		return refusals.NoneShare
	}
	return refusals.NonePromised
}
