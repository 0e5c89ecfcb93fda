package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// This file lets the conditions for a checkout, such as free seats and limits per user, treat the user's own seats as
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
	// The other replaced leases share the seat that addUse has just handled, but each has its own entry in the limits.
	for _, l := range r.replacedLeases {
		if l != reused {
			r.Tables.tallyLease(d, l)
		}
	}
}
