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
		if r.reusedLease != nil && r.isKeptForInvitedTickets(r.reusedLease) {
			r.reusedLease = nil
		}
	}
	return r.reusedLease
}

// isKeptForInvitedTickets reports whether taking over a lingering lease would jump the queue, because the places in its
// holding have been offered to waiting tickets.
//
// It is called only if checkHolding has not let the request join its holding. A lingering lease is alone in its
// holding, so that leaves two reasons, which mayJoinHolding tells apart without a look at the tickets:
//
//   - The holding's contracts don't allow the request, for example because Ann has upgraded her program: false.
//   - They allow it, so the places must be kept for tickets: true.
func (r *Request) isKeptForInvitedTickets(lingering *Lease) bool {
	key := r.holdingRef.key
	if key == "" || lingering.HoldingKey() != key {
		return false
	}
	// Today mayJoinHolding decides. The rules before SessionsFitTheirSeats only serve to replay old log entries.
	return !r.Tables.Follows(rules.SessionsFitTheirSeats) ||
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
