package seats

import (
	"sort"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// This file works out how many seats a pool could grant now, or why it could grant none. It makes up a request and runs
// the checks of a checkout on it, so that the answer can't differ from what a real checkout finds.

// noneFreeReasons translates the denial of a pool that serves nobody into the reason why no seat is free.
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
	// deniesAll means that the pool would serve no request for the product, even if it were active.
	deniesAll bool
}

// freeSeats returns what a pool could grant of each of its products, in their order.
func (t *Tables) freeSeats(p *Pool) []Free {
	list := make([]Free, len(p.Products))
	for i, product := range p.Products {
		list[i] = t.freeSeatsOfProduct(p, product.Name)
	}
	return list
}

func (t *Tables) freeSeatsOfProduct(p *Pool, product string) Free {
	var free Free
	request, whyDenied := t.anonymousRequest(p, product)
	if request != nil {
		free.Seats, free.Why = t.countFree(p, request)
	} else {
		free.Why = whyDenied
		free.deniesAll = whyDenied != "" && whyDenied != refusals.NoneInactive
	}
	free.Reserved = t.UseOf(p).ofProduct(product).freeReserved
	free.Dropped = free.Why != "" && t.contractsDroppedProduct(p, product)
	return free
}

// anonymousRequest makes up a request for one seat from somebody without a reservation. If the pool would deny
// everybody, it returns nil and the reason, which is empty for a denial that noneFreeReasons lacks.
func (t *Tables) anonymousRequest(p *Pool, product string) (*Request, refusals.NoneFree) {
	r := &Request{Tables: t, Ask: &fsmpb.Checkout{Pool: p.Name, Product: product, Count: 1}, ignoreLimits: true}
	if refusal := r.resolveOpenPool(); refusal != nil {
		return nil, noneFreeReasons[refusals.Code(refusal.Code)]
	}
	r.reservation = ""
	return r, ""
}

// countFree returns the most seats that r could get, or why it would get none. It changes the count that r asks for.
func (t *Tables) countFree(p *Pool, r *Request) (uint64, refusals.NoneFree) {
	product := r.Ask.Product
	claimant := r.claimant() // the request in the form in which seats are counted
	maximum := t.maxSeats(p, claimant)
	if maximum == 0 {
		return 0, t.whyNeverFree(p, product)
	}
	if _, shortage := t.FitSeats(p, claimant); shortage != nil {
		return 0, t.whyNoneFree(p, product, shortage)
	}
	queue := r.scanTicketsAhead() // the queued requests that come first
	// fits reports whether a checkout of count seats would be granted now, without overtaking the queue.
	fits := func(count uint64) bool {
		r.Ask.Count = count
		// As in a checkout, find the seats first: yieldToTickets compares its own search with this one.
		if r.findSeats(nil) != nil {
			return false
		}
		_, held := r.yieldToTickets(queue)
		return !held
	}
	if queue != nil && !fits(1) {
		return 0, refusals.NoneQueue
	}
	poolUse := t.UseOf(p)
	left := maximum - min(maximum, poolUse.Used+poolUse.Offered)
	return largestFittingCount(left, maximum, fits), ""
}

// largestFittingCount returns the largest count up to maximum that fits. It first tries the likely answer, which
// usually saves the binary search.
func largestFittingCount(likely, maximum uint64, fits func(count uint64) bool) uint64 {
	if likely > 0 && fits(likely) {
		isLargest := likely == maximum || !fits(likely+1)
		if isLargest {
			return likely
		}
	}
	// Find the lowest count for which one more seat would not fit.
	//
	//nolint:gosec // G115: a quantity is far below 2^31
	return uint64(sort.Search(int(maximum), func(n int) bool { return !fits(uint64(n) + 1) }))
}
