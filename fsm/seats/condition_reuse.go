package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// adoptLingeringLease sets r.reusedLease to the user's lingering lease, if there is one, and returns r.reusedLease. A
// checkout can reuse the seats of that lease, but the claim of an offer can't.
func (r *Request) adoptLingeringLease() *Lease {
	// Only floating seats linger. If the product's model has changed since, a leftover lease must not be reused.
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

// isKeptForInvitedTickets reports whether a request that has joined no holding must leave a lingering lease alone.
// That is so if the lease is in a holding that suits the request. The request can then have been kept out for only
// one reason: the holding's free room, including this lease's, is promised to waiting tickets.
func (r *Request) isKeptForInvitedTickets(lingering *Lease) bool {
	key := r.holdingRef.key
	if key == "" || lingering.HoldingKey() != key {
		return false
	}
	return !r.Tables.Follows(rules.SessionsFitTheirSeats) ||
		r.Tables.mayJoinHolding(r.pool, r.Tables.Holding(key), r.Ask)
}

// countReusedSeats lets a check see the pool as if the leases that the request takes over had already ended. With
// store.Remove, it takes them out of all counts. The caller must put them back with store.Add after the check.
func (r *Request) countReusedSeats(d store.Direction) {
	own := cmp.Or(r.reusedLease, r.replacedInOtherPool)
	if own == nil {
		return
	}
	delta := r.Tables.occupantOf(own).useDelta()
	if d == store.Remove {
		delta = delta.negative()
	}
	r.Tables.addUse(r.Tables.PoolByID(own.PoolID), own.Product, delta)
	r.Tables.tallyLease(d, own) // the counts for the limits on users and groups
	if own.Borrow {
		r.Tables.indexBorrow(d, own)
	}
	for _, l := range r.replacedLeases {
		if l != own {
			r.Tables.tallyLease(d, l)
		}
	}
}
