package seats

import (
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file has three checks of a checkout (Request.Ask). They run in this order, and store what they find in the
// Request. For example, in a pool of 10 seats with 8 in use:
//
//	checkCount    Could the pool ever grant it?  Denies a request for 11 seats.
//	chooseSeats   Are the seats free now?        Denies a request for 3, which may queue as a ticket.
//	yieldToQueue  Is it this request's turn?     Denies a request for 1 while that ticket waits.
//
// Some requests can use seats that are already taken:
//
//	joinedHolding   a seat that several leases share; the request joins it, and needs no other
//	replacedLeases  the leases that end when the new one begins, as when a borrow (an offline lease) is extended
//	reusedLease     the lease whose seats the request takes over: the first replaced lease, or the user's
//	                lingering lease, which is checked in but still kept for them
//
// countReusedSeats(store.Remove) takes the reused seats out of the pool's counts, so that a check sees them as free.
// The deferred call with store.Add puts them back.
//
// HasRule(rules.X) is true today. It is false for log entries from before the change X, which must replay with the same
// result, down to the facts of a denial.

// chooseSeats finds the request's seats, and stores them in r.seats. A request that joins a holding needs none.
//
// Replacing a borrow takes more than free seats. If Ann has borrowed 2 seats until Friday, a copy of that borrow works
// offline until then. So coverReplacedBorrow denies a replacement with fewer seats or an earlier end, with the code
// LeaseNotReplaced. The end depends on the seats' contracts, so this check follows each choice of seats.
func (r *Request) chooseSeats() *fsmpb.Refusal {
	if r.joinedHolding != nil {
		return nil
	}
	// In a pool that mirrors another license server, that server may still count the job's earlier seats. The job then
	// gets them back, even if none are free (rule O4).
	if r.regainsMonitoredSeats && r.reusedLease != nil {
		r.seats = r.reusedLease.Held
		return nil
	}
	refusal := r.chooseFreeSeats()
	if refusal == nil || refusal.Code == string(refusals.LeaseNotReplaced) {
		return refusal // there is no shortage, so the exception below doesn't apply
	}
	// If the contract has shrunk to 5 seats while 8 are in use, none is free. Ann may still be able to extend her
	// borrow on the seats that she has (rule C4). extendAfterReduction then sets r.seats.
	if extended := r.extendAfterReduction(); extended {
		return nil
	}
	return refusal
}

// chooseFreeSeats is the normal case of chooseSeats.
func (r *Request) chooseFreeSeats() *fsmpb.Refusal {
	if refusal := r.checkLowWater(); refusal != nil {
		return refusal
	}
	r.adoptLingeringLease() // sets r.reusedLease to any lingering lease, so that findSeats sees its seats as free
	shortage := r.findSeats(nil)
	if shortage == nil {
		return r.coverReplacedBorrow()
	}
	return r.shortageRefusal(shortage)
}

// findSeats stores free seats in r.seats, or returns why there are none. The first search ignores the queue.
// yieldToTickets may search again with earlierClaims, the seats that must be left for earlier tickets.
func (r *Request) findSeats(earlierClaims contractClaims) (shortage *Shortage) {
	claimant := r.claimant()
	claimant.earlierClaims = earlierClaims
	claimant.reusedLease = r.reusedLease
	// During the search, the seats that the request takes over from an earlier lease count as free.
	r.countReusedSeats(store.Remove)
	defer r.countReusedSeats(store.Add)
	r.seats, shortage = r.Tables.FitSeats(r.pool, claimant)
	if shortage == nil && r.Ask.BorrowDays > 0 {
		r.endsMs = r.borrowEndsMs() // a borrow can't outlast the contracts of the seats just chosen
	}
	return shortage
}

// shortageRefusal turns a shortage into a denial.
func (r *Request) shortageRefusal(shortage *Shortage) *fsmpb.Refusal {
	if shortage.awaitedResource != nil {
		return shortage.resourceRefusal(r.pool)
	}
	if shortage.Code == refusals.PoolStale {
		// The pool mirrors another license server, whose last known status is too old.
		seen := time.UnixMilli(r.Tables.LastObservation(r.pool).GetSeenMs()).UTC().Format(time.RFC3339)
		return refusals.New(refusals.PoolStale, "pool", r.pool.Name, "server", r.pool.Monitoring.Server, "seen", seen)
	}
	r.unitsPerSeat = shortage.unitsPerSeat // for the denial's text, if the product is priced in units
	total := r.Tables.UseOf(r.pool)
	facts := []any{
		"pool", r.pool.Name, "product", r.product.Name, "asked", r.Ask.Count,
		"used", shortage.used, "limit", shortage.limit, "offered", total.Offered, "ahead", total.Waiting,
	}
	if shortage.Code == refusals.QuantityReached && r.Tables.HasRule(rules.SeatsMoveAsRequests) {
		if only := r.Tables.describeGrantingContracts(r.pool, r.Ask); only != "" {
			facts = append(facts, "only", only) // the contracts that could grant the request, if not all could
		}
	}
	if out := r.pool.Size - r.Tables.sizeInService(r.pool); out > 0 {
		facts = append(facts, "out_of_service", out)
	}
	return refusals.New(shortage.Code, facts...)
}

// checkLowWater denies a borrow that would take some of the seats that the pool keeps for online use, its low-water
// mark (rule K4).
func (r *Request) checkLowWater() *fsmpb.Refusal {
	// A borrow must not count against its own replacement. Lingering leases are adopted only after this check.
	if r.replacedLeases != nil {
		r.countReusedSeats(store.Remove)
		defer r.countReusedSeats(store.Add)
	}
	if r.Ask.BorrowDays == 0 || !r.Tables.belowLowWater(r.pool, r.claimant()) {
		return nil
	}
	return refusals.New(refusals.BorrowLowWater, "pool", r.pool.Name, "product", r.product.Name, "asked", r.Ask.Count,
		"borrowed", r.Tables.UseOf(r.pool).ofProduct(r.product.Name).borrowed,
		"limit", r.pool.borrowLimit(r.product.Name), "low_water", r.product.LowWater)
}

// yieldToQueue denies a request whose seats an earlier ticket is waiting for, unless it can find others (rule Q1).
func (r *Request) yieldToQueue() *fsmpb.Refusal {
	// onlyChangesPool means that a lease moves to a pool in which nobody waits, and keeps its contracts.
	if r.joinedHolding != nil || r.reusesOwnSeats() || r.onlyChangesPool() {
		return nil // the request takes no seats that a ticket could get
	}
	if ahead, mustWait := r.yieldToTickets(r.scanTicketsAhead()); mustWait {
		return r.queueAheadRefusal(ahead)
	}
	// A pool can also limit a user or group, say to 4 seats. If an earlier ticket needs the rest of those 4, the
	// request must wait, even if the pool has other seats free. r.turn() is its place in the queue.
	limits := limitQueue{tables: r.Tables, pool: r.pool}
	if limits.blocks(r.Ask, r.turn()) {
		return r.queueAheadRefusal(r.Tables.UseOf(r.pool).Waiting)
	}
	if r.Tables.HasRule(rules.BorrowsCountUntilTheyEnd) {
		// To leave the tickets their seats, yieldToTickets may have moved r.seats to other contracts, so check again.
		return r.coverReplacedBorrow()
	}
	return nil
}

func (r *Request) queueAheadRefusal(ahead uint64) *fsmpb.Refusal {
	total := r.Tables.UseOf(r.pool)
	return refusals.New(refusals.QueueAhead, "pool", r.pool.Name, "product", r.product.Name, "asked", r.Ask.Count,
		"used", total.Used, "limit", r.pool.Size, "offered", total.Offered, "ahead", ahead)
}

// LacksSeats reports whether a request was denied only for lack of seats, so that it may queue
// (rule Q1).
func LacksSeats(refusal *fsmpb.Refusal) bool {
	return refusals.Code(refusal.GetCode()).Is(refusals.Queues)
}

// checkCount refuses a request for seats that the pool can never have.
func (r *Request) checkCount() *fsmpb.Refusal {
	if r.Ask.Seat != "" && r.pool.findResource(r.Ask.Seat) == nil {
		return refusals.New(refusals.SeatNotFound, "pool", r.pool.Name, "seat", r.Ask.Seat)
	}
	if r.joinedHolding != nil {
		return nil
	}
	if maximum := r.Tables.maxSeats(r.pool, r.claimant()); r.Ask.Count > maximum {
		facts := []any{"pool", r.pool.Name, "product", r.product.Name, "asked", r.Ask.Count, "max", maximum}
		if maximum == 0 && r.Tables.HasRule(rules.EmptyPoolsSayWhy) {
			facts = append(facts, "why", string(r.Tables.whyNeverFree(r.pool, r.product.Name)))
		}
		return refusals.New(refusals.CountAboveLimit, facts...)
	}
	return nil
}

// claimant returns the parts of the request that matter for counting seats.
func (r *Request) claimant() Claimant {
	claimant := r.Tables.ClaimantOf(r.pool, r.Ask, r.reservation)
	claimant.ignoreLimits = r.ignoreLimits
	return claimant
}
