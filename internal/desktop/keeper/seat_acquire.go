package keeper

import (
	"context"

	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/desktop"
)

// This file makes one attempt to get a seat for the keeper's application. If an earlier seat came with shared
// resources, such as test rigs, the new one must have the same.

// acquireSeat tries three sources in turn: a seat that is borrowed on this computer, the lease of the lost seat old,
// and a new checkout. In the first attempt, old is empty.
func (k *keeper) acquireSeat(ctx context.Context, r desktop.Request, old *heldSeat) (*heldSeat, error) {
	// A borrowed seat works without a connection, so this error only rules out the other two sources.
	c, err := k.connect()
	seat, borrowErr := k.requireSameResources(k.store.HoldOffline(ctx, r))
	if seat == nil && err == nil && old.leaseMayStillExist {
		seat, err = k.resumeLease(ctx, c, old)
	}
	if old.leaseForgotten {
		// The cluster has no record of the lost lease, so ask explicitly for the resources that it had.
		r.Checkout.Replaces = replacesForSameResources(old.Lease())
	}
	if seat == nil && err == nil {
		// The checkout's error already explains why a borrow is unusable.
		seat, err = k.checkout(ctx, c, r)
		borrowErr = nil
	}
	if seat != nil {
		return k.newHeldSeat(seat, c), nil
	}
	if c != nil {
		c.Close()
	}
	return nil, desktop.AddBorrowProblem(err, borrowErr)
}

// resumeLease renews a lost lease, because checking it in and out again would give the seat to the queue. It records in
// old what it learns about the lease. It returns neither a seat nor an error if a new checkout is worth trying.
func (k *keeper) resumeLease(ctx context.Context, c *client.Client, old *heldSeat) (*desktop.Seat, error) {
	resumed, err := c.Resume(ctx, k.Checkout, old.Lease())
	old.leaseForgotten = client.IsForgotten(err)
	// Only a lease that was ended or forgotten is certainly gone. Even a rejected token may be temporary, because a
	// node that has just started knows no tokens yet.
	old.leaseMayStillExist = err != nil && !endedOnPurpose(err) && !old.leaseForgotten
	if !old.leaseMayStillExist {
		old.tracker.Stop(nil)
	}
	switch {
	case err == nil:
		return &desktop.Seat{Seat: resumed, CheckoutClient: c}, nil
	case desktop.IsUnanswered(err) || k.resourcesRevoked(err):
		return nil, err
	}
	return nil, nil
}

func (k *keeper) newHeldSeat(seat *desktop.Seat, c *client.Client) *heldSeat {
	h := &heldSeat{Seat: seat, client: c, tracker: k.store.Track(seat, k.Request)}
	if k.wantsActivation {
		h.stopExtending = k.store.StartExtending(seat, k.Request, k.newClient)
	}
	return h
}
