package seats

import (
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file checks whether a pool has free seats for a checkout (Request.Ask), and whether a queued request (a ticket)
// should get them first. A request needs no seats if it joins a holding, which is a seat that several leases share.

// chooseSeats looks for free seats, and stores them in r.seats. A request that joins a holding needs none.
func (r *Request) chooseSeats() *fsmpb.Refusal {
	if r.joinedHolding != nil {
		return nil
	}
	// The pool may mirror another license server, at which the job still has these seats (rule O4).
	if r.regainsMonitoredSeats && r.reusedLease != nil {
		r.seats = r.reusedLease.Held
		return nil
	}
	refusal := r.chooseFreeSeats()
	if refusal == nil || refusal.Code == string(refusals.LeaseNotReplaced) {
		return refusal // seats are not what the request lacks
	}
	// Even without free seats, a borrow may be extended if the shortage comes from a reduced contract (rule C4).
	if extended := r.extendAfterReduction(); extended {
		return nil
	}
	return refusal
}

// chooseFreeSeats is the normal case of chooseSeats. If the request replaces a borrow, coverReplacedBorrow also checks
// that the seats stay taken for as long as the old borrow could still be used.
func (r *Request) chooseFreeSeats() *fsmpb.Refusal {
	if refusal := r.checkLowWater(); refusal != nil {
		return refusal
	}
	r.adoptLingeringLease()
	shortage := r.findSeats(nil)
	if shortage == nil {
		return r.coverReplacedBorrow()
	}
	return r.shortageRefusal(shortage)
}

// findSeats stores free seats in r.seats, or returns why there are none. It skips the seats that earlier tickets
// claim.
func (r *Request) findSeats(earlierClaims contractClaims) (shortage *Shortage) {
	claimant := r.claimant()
	claimant.earlierClaims = earlierClaims
	claimant.reusedLease = r.reusedLease
	// During the search, the seats that the request takes over from an earlier lease count as free.
	r.countReusedSeats(store.Remove)
	defer r.countReusedSeats(store.Add)
	r.seats, shortage = r.Tables.FitSeats(r.pool, claimant)
	if shortage == nil && r.Ask.BorrowDays > 0 {
		r.endsMs = r.borrowEndsMs()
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
	r.unitsPerSeat = shortage.unitsPerSeat
	total := r.Tables.UseOf(r.pool)
	facts := []any{
		"pool", r.pool.Name, "product", r.product.Name, "asked", r.Ask.Count,
		"used", shortage.used, "limit", shortage.limit, "offered", total.Offered, "ahead", total.Waiting,
	}
	if shortage.Code == refusals.QuantityReached && r.Tables.Follows(rules.SeatsMoveAsRequests) {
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
	if r.joinedHolding != nil || r.reusesOwnSeats() || r.onlyChangesPool() {
		return nil // the request takes no seats that a ticket could get
	}
	if ahead, mustWait := r.yieldToTickets(r.scanTicketsAhead()); mustWait {
		return r.queueAheadRefusal(ahead)
	}
	// Earlier tickets also keep their room in the pool's limits for users and groups.
	limits := limitQueue{tables: r.Tables, pool: r.pool}
	if limits.blocks(r.Ask, r.turn()) {
		return r.queueAheadRefusal(r.Tables.UseOf(r.pool).Waiting)
	}
	if r.Tables.Follows(rules.BorrowsCountUntilTheyEnd) {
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
		if maximum == 0 && r.Tables.Follows(rules.EmptyPoolsSayWhy) {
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
