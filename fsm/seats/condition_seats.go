package seats

import (
	"cmp"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// This part has three checks of a checkout (Request.Ask). They run in this order, and store what they find in the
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
		return cmp.Or(r.coverReplacedBorrow(), r.checkSharers())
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
		old := r.replacedLeases[0]
		if r.reusedLease == nil && old.PoolID == r.pool.ID && r.Tables.holdingOn(old) != nil {
			// The borrow's seats stay with the sessions that share it, but are no longer borrowed.
			borrowed := useDelta{borrowed: old.useDelta().borrowed}
			r.Tables.addUse(r.pool, old.Product, borrowed.negative())
			defer r.Tables.addUse(r.pool, old.Product, borrowed)
		}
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
		return cmp.Or(r.coverReplacedBorrow(), r.checkSharers())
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

// This part lets the conditions for a checkout, such as free seats and limits per user, treat the user's own seats as
// free. For example, Ann closes her program. Her lease lingers: it is checked in, but keeps its seat for her for a
// while. When she starts the program again, she gets that seat, although the pool is full. A checkout that replaces
// running leases takes over their seats likewise.
//
// Several leases can share one seat, called a holding, which may have a limited number of places. The Request notes:
//
//	replacedLeases       all leases that it replaces; if there are several, they share one holding
//	reusedLease          the lingering or replaced lease in this pool whose seats it takes over
//	replacedInOtherPool  the same for a replaced lease in another pool
//	holdingRef           the key of the holding that it would belong to, whether or not that exists or has room
//	joinedHolding        that holding, if an earlier check (checkHolding) has let the request join it

// adoptLingeringLease sets r.reusedLease to the lingering lease that a new checkout can take over, if there is one, and
// returns r.reusedLease. It changes nothing for a request that replaces leases. Nor does it for a queued request (a
// ticket), which gets lingering seats from the queue instead (offerLingering).
func (r *Request) adoptLingeringLease() *Lease {
	// Only floating seats, which users take turns with, linger. If the product has changed to another license model
	// since, a leftover lease must not be reused.
	if r.phase != PhaseCheckout || r.model != signed.Floating || r.replacedLeases != nil {
		return r.reusedLease
	}
	if r.joinedHolding != nil {
		r.reusedLease = r.Tables.lingeringInHolding(r.holdingRef.key)
	} else if r.pool.Linger > 0 {
		r.reusedLease = r.Tables.lingeringLeaseFor(r.pool, r.Ask)
		if r.reusedLease != nil && r.isPromisedToTickets(r.reusedLease) {
			r.reusedLease = nil
		}
	}
	return r.reusedLease
}

// isPromisedToTickets reports whether taking over a lingering lease would jump the queue. Say that Ann's lease lingers,
// alone in its holding, and she starts a program. One of three things is true:
//
//	the holding's contracts  its places            Ann's request
//	allow the program        are free              has joined the holding, and doesn't get here
//	allow the program        are kept for tickets  must leave the lease alone: true
//	don't allow it           don't matter          may take over the lease: false
//
// So the contracts alone tell the last two cases apart, and they are all that mayJoinHolding checks.
func (r *Request) isPromisedToTickets(lingering *Lease) bool {
	key := r.holdingRef.key
	if key == "" || lingering.HoldingKey() != key {
		return false // the request would not share this lease's seat
	}
	// Today mayJoinHolding decides. The rules before SessionsFitTheirSeats only serve to replay old log entries.
	return !r.Tables.HasRule(rules.SessionsFitTheirSeats) ||
		r.Tables.mayJoinHolding(r.pool, r.Tables.Holding(key), r.Ask)
}

// countReusedSeats temporarily changes the tables, so that a check sees the pool as if the leases that the request
// takes over had ended. Call it with store.Remove before the check, and with store.Add afterwards.
func (r *Request) countReusedSeats(d store.Direction) {
	reused := cmp.Or(r.reusedLease, r.replacedInOtherPool)
	if reused == nil {
		return
	}
	delta := r.Tables.occupantOf(reused).useDelta()
	if d == store.Remove {
		delta = delta.negative()
	}
	r.Tables.addUse(r.Tables.PoolByID(reused.PoolID), reused.Product, delta)
	r.Tables.tallyLease(d, reused) // the counts for the limits on users and groups
	if reused.Borrow {
		r.Tables.indexBorrow(d, reused)
	}
	// The other sessions share the seat that addUse has just handled, but each has its own entry in the limits.
	sessions := r.replacedLeases
	if r.sharers != nil && len(r.pool.Limits) > 0 {
		sessions = r.Tables.leasesOf(holdingOccupant(r.sharers))
	}
	for _, l := range sessions {
		if l != reused {
			r.Tables.tallyLease(d, l)
		}
	}
}
