package seats

import (
	"cmp"
	"sort"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
)

// This part works out how many seats a pool could grant now, or why it could grant none. It makes up a request and runs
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

// This part chooses the reason that a pool's status gives for having no free seat. A pool gets its seats from
// contracts, which may supply other pools too. lineSupplyOf adds up what those contracts can give this pool of one
// product.

// whyNoneFree translates a shortage into the reason why no seat is free now.
func (t *Tables) whyNoneFree(p *Pool, product string, shortage *Shortage) refusals.NoneFree {
	counts := t.UseOf(p).countsOf(product)
	if shortage.wholePool {
		counts = t.UseOf(p).countsOf("") // all products together
	}
	supply := t.lineSupplyOf(p, product)
	// The contracts have no seat left, and would supply more if the other pools used nothing.
	usedUpByOtherPools := supply.free == 0 && supply.currentCapacity < supply.maxCapacity
	switch {
	case shortage.Code == refusals.PoolStale:
		return refusals.NoneStale
	case shortage.Code == refusals.SeatOutOfService:
		return refusals.NoneInService
	case supply.overdrawn:
		return refusals.NoneOverdrawn
	case shortage.Code == refusals.SeatsReserved && usedUpByOtherPools:
		// Even a user with a reservation would get no seat.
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

// whyNeverFree says why a pool could not grant one seat of a product even if nothing were in use. Amounts are in units
// if the product costs units, and otherwise in seats.
func (t *Tables) whyNeverFree(p *Pool, product string) refusals.NoneFree {
	ask := &fsmpb.Checkout{Product: product, Count: 1}
	const noReservation = ""
	seatCost := t.ClaimantOf(p, ask, noReservation).count
	granted, contractsHaveSeat := t.contractGrantsFor(p, ask)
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

// contractGrantsFor returns how much of the requested product a pool's contracts grant in total, to all pools. enough
// reports whether the part that is available to this pool could serve the request if nothing were in use.
func (t *Tables) contractGrantsFor(p *Pool, ask *fsmpb.Checkout) (total uint64, enough bool) {
	quantityOf := func(contract source) uint64 {
		// If a seat costs units, count the product that provides the units.
		return t.contractQuantity(contract.Key(), cmp.Or(contract.unitLine, ask.Product))
	}
	// Each group has contracts whose seats one request can combine.
	for group := range t.sourcesFor(p, ask, nil).groups {
		total += lists.Sum(group, quantityOf)
		enough = enough || group.capacity() >= group.amountNeeded(ask)
	}
	return total, enough
}
