package seats

import (
	"cmp"
	"sort"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
)

// noneFreeReasons translates a denial of checkOpen into the reason why no seat is free.
var noneFreeReasons = map[refusals.Code]refusals.NoneFree{
	refusals.PoolInactive:      refusals.NoneInactive,
	refusals.ContractPending:   refusals.NoneNotStarted,
	refusals.ProductNotGranted: refusals.NoneNotGranted,
	refusals.ContractEnded:     refusals.NoneEnded,
	refusals.PoolEnded:         refusals.NoneEnded,
	refusals.PoolNotFound:      refusals.NoneEnded,
	refusals.CustomerSuspended: refusals.NoneSuspended,
	refusals.CustomerRemoved:   refusals.NoneEnded,
}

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
	// closed means that the pool would serve no request for the product, even if it were active.
	closed bool
}

// freeSeats returns what a pool could grant of each of its products, in their order.
func (t *Tables) freeSeats(p *Pool) []Free {
	list := make([]Free, len(p.Products))
	for i, product := range p.Products {
		if r, why := t.anonymousRequest(p, product.Name); r == nil {
			list[i].Why = why
			list[i].closed = why != "" && why != refusals.NoneInactive
		} else {
			list[i].Seats, list[i].Why = t.countFree(p, r)
		}
		list[i].Reserved = t.UseOf(p).ofProduct(product.Name).unused
		list[i].Dropped = list[i].Why != "" && t.hasDropped(p, product.Name)
	}
	return list
}

// anonymousRequest returns the request of somebody without a reservation, or why the pool serves no request.
func (t *Tables) anonymousRequest(p *Pool, product string) (*Request, refusals.NoneFree) {
	r := &Request{Tables: t, Ask: &fsmpb.Checkout{Pool: p.Name, Product: product, Count: 1}, ignoreLimits: true}
	if refusal := r.checkOpen(); refusal != nil {
		return nil, noneFreeReasons[refusals.Code(refusal.Code)]
	}
	r.lane = "" // the lane is the reservation that the request may use
	return r, ""
}

// countFree returns the most seats that r could get, or why it would get none. It runs the checks of a checkout, so
// that the number can't differ from what a checkout finds.
func (t *Tables) countFree(p *Pool, r *Request) (uint64, refusals.NoneFree) {
	product := r.Ask.Product
	claimant := r.claimant()
	maximum := t.maxSeats(p, claimant)
	if maximum == 0 {
		return 0, t.whyNeverFree(p, product)
	}
	if _, shortage := t.FitSeats(p, claimant); shortage != nil {
		return 0, t.whyNoneFree(p, product, shortage)
	}
	queue := r.queueAhead()
	// fits reports whether a checkout of count seats would be granted now, without overtaking the queue.
	fits := func(count uint64) bool {
		r.Ask.Count = count
		_, held := r.heldBack(queue)
		return !held && r.findSeats(nil) == nil
	}
	if queue != nil && !fits(1) {
		return 0, refusals.NoneQueue
	}
	// Usually the answer is all that the pool has left, which saves the binary search.
	poolUse := t.UseOf(p)
	left := maximum - min(maximum, poolUse.Used+poolUse.Offered)
	if left > 0 && fits(left) && (left == maximum || !fits(left+1)) {
		return left, ""
	}
	// Find the lowest count for which one more seat would not fit.
	//nolint:gosec // G115: a quantity is far below 2^31
	return uint64(sort.Search(int(maximum), func(n int) bool { return !fits(uint64(n) + 1) })), ""
}

// whyNeverFree says why a pool could not grant one seat of a product even if nothing were in use. Amounts are in units
// if the product costs units, and otherwise in seats.
func (t *Tables) whyNeverFree(p *Pool, product string) refusals.NoneFree {
	ask := &fsmpb.Checkout{Product: product, Count: 1}
	seatCost := t.ClaimantOf(p, ask, "").count
	// granted is what the pool's contracts grant in total, to all pools. contractsHaveSeat is whether they leave enough
	// for one seat to this pool. A source is one such contract, and a group has sources that can be combined.
	var granted uint64
	contractsHaveSeat := false
	for group := range t.sourcesFor(p, ask, nil).groups {
		quantityOf := func(x source) uint64 { return t.contractQuantity(x.Key(), cmp.Or(x.units, product)) }
		granted += lists.Sum(group, quantityOf)
		contractsHaveSeat = contractsHaveSeat || group.capacity() >= group.weight(ask)
	}
	if granted < seatCost {
		return refusals.NoneNotGranted
	}
	productCap := cmp.Or(p.Product(product).Cap, p.Size) // a cap of 0 means none
	switch {
	case min(p.Size, productCap) < seatCost:
		return refusals.NoneTooSmall
	case contractsHaveSeat:
		// Both the pool and its contracts have room, so only reservations can be in the way.
		return refusals.NoneReserved
	case t.lineSupplyOf(p, product).limitedBy() == refusals.NoneShare:
		return refusals.NoneShare // the site's quota leaves no seats
	}
	return refusals.NonePromised // the contracts' seats are allocated to other pools
}

// whyNoneFree translates a shortage into the reason why no seat is free now.
func (t *Tables) whyNoneFree(p *Pool, product string, shortage *Shortage) refusals.NoneFree {
	counts := t.UseOf(p).countsOf(product)
	if shortage.wholePool {
		counts = t.UseOf(p).countsOf("") // all products together
	}
	switch supply := t.lineSupplyOf(p, product); {
	case shortage.Code == refusals.PoolStale:
		return refusals.NoneStale
	case shortage.Code == refusals.SeatOutOfService:
		return refusals.NoneInService
	case supply.overdrawn:
		return refusals.NoneOverdrawn
	case shortage.Code == refusals.SeatsReserved && supply.free == 0 && supply.current < supply.maximum:
		// Other pools have used up the contracts, so even a user with a reservation would get no seat.
		return refusals.NoneOtherPools
	case shortage.Code == refusals.SeatsReserved:
		return refusals.NoneReserved
	case shortage.Code == refusals.QuantityReached && shortage.used > counts.Used:
		// More of the contract is in use than this pool accounts for.
		return refusals.NoneOtherPools
	case counts.standby > 0:
		return refusals.NoneStandby
	case counts.Offered > 0:
		return refusals.NoneOffered
	}
	return refusals.NoneInUse
}
