package desktop

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// This file gets a seat for a job (`licet run`) or for an application (through its child process licet-seat). It tries
// three sources in turn:
//
//  1. A borrow: a seat that was checked out for use offline, and is kept as an Entry in the Store.
//  2. An abandoned lease, whose process on this machine has died.
//  3. An ordinary checkout from the cluster.

// optionalQueryTimeout limits optional queries to the cluster, so that a borrowed seat starts quickly without a
// network.
const optionalQueryTimeout = 2 * time.Second

// checkoutRetryInterval is how often a job that waits for a borrowed seat asks the cluster for another.
const checkoutRetryInterval = 30 * time.Second

// Take gives a job or an application a borrowed seat if there is one, and otherwise asks the cluster.
// The caller passes the seat to Track at once.
func (s Store) Take(ctx context.Context, c *client.Client, r Request, onTicket ...func(apiv1.Ticket)) (*Seat, error) {
	validBorrows := slices.DeleteFunc(s.borrows(r), Entry.hasExpired)
	if len(validBorrows) == 0 {
		// The cluster may still have a borrow whose file was lost. takeOrRecover fetches it if no seat is free.
		return s.takeOrRecover(ctx, c, r, onTicket...)
	}
	return s.acquireSeat(ctx, c, r, onTicket...)
}

// acquireSeat tries the stored borrows and then the cluster. If another job is using the borrow and the request may
// wait, it repeats both until one has a seat.
func (s Store) acquireSeat(
	ctx context.Context,
	c *client.Client,
	r Request,
	onTicket ...func(apiv1.Ticket),
) (*Seat, error) {
	var lastAttempt time.Time
	for {
		// If the user borrows a seat after this moment, checkoutWithLock sees its new file and returns errNewBorrow.
		knownFiles := s.fileNames()
		borrowed, borrowErr := s.holdBorrowRepairingClock(ctx, c, r)
		if borrowed != nil {
			return borrowed, nil
		}
		// If another job is using the borrow, poll for it here, and only now and then ask the cluster for a free seat.
		// Don't join the cluster's queue, where the job might have to wait until its own user's borrow expires.
		waitsLocally := r.OnBorrowBusy != nil && r.Checkout.Queue && errors.Is(borrowErr, errBorrowBusy)
		attempt := r
		attempt.Checkout.Queue = r.Checkout.Queue && !waitsLocally
		if !waitsLocally || time.Since(lastAttempt) > checkoutRetryInterval {
			seat, err := s.checkoutWithLock(ctx, c, attempt, knownFiles, onTicket...)
			switch {
			case err == nil:
				return seat, nil
			case errors.Is(err, errNewBorrow):
				continue
			case !waitsLocally || !isTemporary(err):
				return nil, AddBorrowProblem(err, borrowErr)
			}
			lastAttempt = time.Now()
			r.OnBorrowBusy()
		}
		if !sleep(ctx, pollInterval) {
			return nil, ctx.Err()
		}
	}
}

// isTemporary reports whether a checkout that has failed is worth repeating later.
func isTemporary(err error) bool {
	var e *client.Error
	denied := errors.As(err, &e) && e.Status == http.StatusConflict
	return denied || IsUnanswered(err)
}
