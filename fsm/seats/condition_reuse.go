package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A checkout can take over the seats of a lease that it replaces, or of a lingering lease, which was checked in but is
// still kept for its user. Either lease may be part of a holding, a seat that several leases share.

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

// isKeptForInvitedTickets reports whether queued requests (tickets) come first for a lingering lease's place in its
// holding. The caller's request has not joined that holding. If the holding suits the request nevertheless, the only
// possible reason is that all its free places were offered to tickets. Earlier rules assume that it suits.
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
	for _, l := range r.replacedLeases {
		if l != reused {
			r.Tables.tallyLease(d, l)
		}
	}
}
