package desktop

import (
	"context"
	"errors"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/desktop/resume"
)

// A process keeps its lease as a locked Entry in the Store. If the process dies, the lease is abandoned, but takes up a
// seat until it expires. This file lets the user's next checkout take over that seat.

// lockExistingOnly is the flag with which Entry.tryLock doesn't create a missing lock file.
const lockExistingOnly = 0

// checkout asks the cluster for a seat. If one of the user's processes has died here with such a seat, the new lease
// replaces the old one. Renewing the old lease would be unsafe, because the user can edit the store.
func (s Store) checkout(
	ctx context.Context, c *client.Client, r Request, onTicket ...func(apiv1.Ticket),
) (*client.Seat, error) {
	if r.NoConnectionFile {
		return nil, &client.Error{Code: client.CodeUnreachable, Detail: "This computer has no connection file."}
	}
	seat, err := s.replaceAbandonedThroughOutage(ctx, c, r)
	if seat != nil || err != nil {
		return seat, err
	}
	return c.Hold(ctx, r.Checkout, onTicket...)
}

// replaceAbandonedThroughOutage calls replaceAbandoned. A request that may queue also waits for an outage to end. The
// checkouts of replaceAbandoned never queue, so they have to be retried here.
func (s Store) replaceAbandonedThroughOutage(ctx context.Context, c *client.Client, r Request) (*client.Seat, error) {
	if !r.Checkout.Queue {
		return s.replaceAbandoned(ctx, c, r)
	}
	var seat *client.Seat
	err := c.RetryInOutage(ctx, func() (err error) {
		seat, err = s.replaceAbandoned(ctx, c, r)
		return err
	})
	return seat, err
}

// replaceAbandoned gets a seat in place of a lease whose process has died. At an isolated site, the client resumes a
// lease instead, if it may. It returns nil, nil if the caller should go on with an ordinary checkout.
func (s Store) replaceAbandoned(ctx context.Context, c *client.Client, r Request) (*client.Seat, error) {
	dead, err := r.filterByVendor(ctx, c, s.abandonedLeases(r), client.Stale())
	if err != nil {
		return nil, err
	}
	for _, e := range dead {
		if !e.tryLock(lockExistingOnly) {
			continue // another program was quicker
		}
		checkout := r.Checkout
		checkout.Queue = false
		checkout.Replaces = &apiv1.Replaced{Lease: e.Lease.ID, Handle: e.Lease.Handle}
		seat, err := c.Hold(ctx, checkout)
		if errors.Is(err, resume.ErrInUse) {
			e.unlock()
			continue // another program has resumed the lease
		}
		if shouldCheckInFirst(err) {
			err = checkInAbandoned(ctx, c, e)
		}
		if err != nil {
			e.unlock()
			return nil, err
		}
		e.Remove()
		if seat != nil { // nil if the old lease was only checked in
			return seat, nil
		}
	}
	return nil, nil
}

// checkInAbandoned frees the seat of an abandoned lease. Any definite response counts as success, even a rejection.
func checkInAbandoned(ctx context.Context, c *client.Client, e Entry) error {
	if _, err := c.Return(ctx, e.Lease.ID, e.Lease.Handle); isInconclusive(err) {
		return err
	}
	return nil
}

// shouldCheckInFirst reports whether a failed replacement calls for checking the old lease in and trying an ordinary
// checkout. That is so if the cluster is too old to replace leases, or if the quorum has denied the replacement. A
// denial by the quorum has a log index, whereas an isolated node's denial has none.
func shouldCheckInFirst(err error) bool {
	e, failed := errors.AsType[*client.Error](err)
	return failed && !isInconclusive(err) && (isClusterTooOld(err) || e.Meta.Index != 0)
}

// abandonedLeases returns the request's leases whose process has died.
func (s Store) abandonedLeases(r Request) []Entry {
	return slices.DeleteFunc(s.replaceableLeases(r), func(e Entry) bool { return !e.isAbandoned() })
}

// isAbandoned reports whether the entry's process has died, which leaves its lock file unlocked.
func (e Entry) isAbandoned() bool {
	dead := e.tryLock(lockExistingOnly)
	e.unlock()
	return dead
}
