package seats

import (
	"cmp"
	"sort"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
)

// Free says how many seats of a product a pool could grant now (rule P9).
type Free struct {
	// Seats is how many somebody without a reservation could have at once.
	Seats uint64
	// Reserved is the number of reserved seats that nobody uses.
	Reserved uint64
	// Why is set if Seats is 0.
	Why refusals.NoneFree
	// Dropped means that the pool takes its products from its contracts, which no longer include this one. The pool
	// only keeps the product's rules for a later purchase (rule P11).
	Dropped bool
	// deniesAll means that the pool would serve no request for the product, even if it were active.
	deniesAll bool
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

// freeSeats returns what a pool could grant of each of its products, in their order.
func (t *Tables) freeSeats(p *Pool) []Free {
	return lists.Map(p.Products, func(product *fsmpb.PoolProduct) Free {
		free := t.countFree(p, product.Name)
		free.Reserved = t.UseOf(p).ofProduct(product.Name).freeReserved
		free.Dropped = free.Why != "" && t.contractsDroppedProduct(p, product.Name)
		return free
	})
}

// countFree finds the largest request that Decide would grant.
func (t *Tables) countFree(p *Pool, product string) Free {
	decide := func(count uint64) *Decision {
		ask := &fsmpb.Checkout{Pool: p.Name, Product: product, Count: count}
		return t.Decide(Request{Ask: ask, purpose: forCounting})
	}
	one := decide(1)
	switch code := refusals.Code(one.Refusal().GetCode()); {
	case one.shortage != nil:
		return Free{Why: t.whyNoneFree(p, product, one.shortage)}
	case code == refusals.CountAboveLimit:
		return Free{Why: t.whyNeverFree(p, product)}
	case code == refusals.QueueAhead:
		return Free{Why: refusals.NoneQueue}
	case code != "":
		return Free{Why: closedPoolReasons[code], deniesAll: code != refusals.PoolInactive}
	}
	maximum := one.maxSeats()
	fits := func(count uint64) bool { return count <= maximum && decide(count).Refusal() == nil }
	// The likely answer saves the binary search.
	if likely := maximum - min(maximum, t.UseOf(p).Used); likely > 0 && fits(likely) && !fits(likely+1) {
		return Free{Seats: likely}
	}
	//nolint:gosec // G115: a quantity is far below 2^31
	return Free{Seats: uint64(sort.Search(int(maximum), func(n int) bool { return !fits(uint64(n) + 1) }))}
}

// whyNoneFree translates a shortage into the reason why no seat is free now.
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

// whyNeverFree says why a pool could not grant one seat of a product even if nothing were in use.
func (t *Tables) whyNeverFree(p *Pool, product string) refusals.NoneFree {
	ask := &fsmpb.Checkout{Product: product, Count: 1}
	weight := t.claimInQueue(p, ask, "").weight
	var granted uint64
	contractsHaveSeat := false
	for group := range t.sourcesFor(p, ask, nil).groups {
		for _, src := range group {
			granted += t.contractQuantity(src.Key(), cmp.Or(src.unitLine, product))
		}
		contractsHaveSeat = contractsHaveSeat || group.capacity() >= group.amountNeeded(ask)
	}
	switch {
	case granted < weight:
		return refusals.NoneNotGranted
	case min(p.Size, cmp.Or(p.Product(product).Cap, p.Size)) < weight:
		return refusals.NoneTooSmall
	case contractsHaveSeat:
		return refusals.NoneReserved // both the pool and its contracts have room
	case t.lineSupplyOf(p, product).limitedBy() == refusals.NoneShare:
		return refusals.NoneShare
	}
	return refusals.NonePromised
}
