package client

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// This file creates and starts a Seat.
//
// Variables named sent hold the time at which a request was sent, as a reading of the client's clock (a time.Duration).
// A lease's TTL counts from then, because the cluster can't have granted the lease sooner.

// Hold checks out seats and renews their lease until the Seat is closed (rules K1, K2). The seats
// are also released when ctx is done, so a project connection ends with its context (rule T1). If
// the program crashes, the renewals stop and the seats are free one lease time (TTL) later.
//
// If the request is queued, Hold waits for an offer and claims it, unless ctx is done first
// (rules Q2, Q3). While it waits, it calls each onTicket function with the current ticket, on the
// caller's goroutine: at the start, after each change, and at least three times per ticket TTL.
//
// A request that may queue keeps waiting through a network partition or another outage, even if it
// starts during one, and queues again if its ticket was dropped in the meantime. It fails only if no
// node has ever responded to the client; see RetryInOutage.
//
// At an isolated site, Hold gets the lease of the user's last program on this machine, if that has
// crashed or was closed during the partition (rule S7). A shared resource is passed on only after Close.
//
// The error is an *Error, joined with the context's error if ctx is done. Hold does not support dry
// runs or borrowing; use Checkout for those.
func (c *Client) Hold(ctx context.Context, checkout apiv1.Checkout, onTicket ...func(apiv1.Ticket)) (*Seat, error) {
	switch {
	case checkout.BorrowDays != 0:
		return nil, invalidRequest(errors.New("a borrowed seat needs no renewal, so use Checkout instead of Hold"))
	case isDryRun(ctx):
		return nil, errDryHold()
	}
	// Check out through a copy of the client, which differs in two ways. It asks for a home node, the node that
	// extends the lease during a network partition. And it fills in newSeatResume with the lease's mark, a record on
	// this machine with which the user's next program can take over the lease.
	checkoutClient := *c
	checkoutClient.wantsHomeNode = true
	checkoutClient.newSeatResume = new(resumeState)
	lease, sent, err := checkoutClient.obtainLease(ctx, checkout, onTicket)
	if err != nil {
		checkoutClient.newSeatResume.mark.RecordProgramStopped() // leave any resumable lease to the next program
		return nil, err
	}
	s := c.newSeat(ctx, checkout, lease)
	s.resume = checkoutClient.newSeatResume
	s.sleep.lastReading = sent
	s.adoptLease(sent, lease)
	go s.run()
	return s, nil
}

// Resume returns a new Seat for a lease whose Seat was lost because no node could renew it. The
// cluster keeps leases through an outage, so the program can continue without losing its seat to a
// queued request. checkout is the request that obtained the lease. If the error says that the lease has
// ended, call Hold instead. Once Resume has succeeded, closing the lost Seat doesn't affect the
// lease.
//
// A renewal does not prove which product a lease is for. With VendorKeys, take lease only from
// Seat.Lease, and never from a file.
func (c *Client) Resume(ctx context.Context, checkout apiv1.Checkout, lease apiv1.Lease) (*Seat, error) {
	if isDryRun(ctx) {
		return nil, errDryHold()
	}
	s := c.newSeat(ctx, checkout, &lease)
	sent := c.clock()
	answer, err := s.client.Renew(s.ctx, lease.ID, lease.Handle, 0)
	if err != nil {
		s.cancel(err)
		return nil, err
	}
	pendingCheckIns.Delete(lease.Handle) // closing the lost Seat must no longer check in the lease
	// A crashed process may have recorded the lease as resumable. Remove that record, or a second program could
	// start on the same lease.
	const removeRecord = true
	c.resumeStore.SuspendForCheckIn(lease.Handle).Finish(removeRecord)
	s.sleep.lastReading = sent
	s.applyRenewal(sent, answer.Value)
	go s.run()
	return s, nil
}

func errDryHold() error {
	return invalidRequest(errors.New("holding a seat does not support a dry run"))
}

// newSeat makes the Seat for a lease, and doesn't start it.
func (c *Client) newSeat(ctx context.Context, checkout apiv1.Checkout, lease *apiv1.Lease) *Seat {
	seatClient := *c
	seatClient.wantsHomeNode = true
	seatClient.attemptTimeout = min(c.attemptTimeout, seconds(lease.TTL)/attemptsPerTTL)
	// The Seat has its own preferred node, so that the client's other calls don't redirect its renewals.
	seatClient.preferredEndpoint = new(atomic.Pointer[string])
	seatClient.preferredEndpoint.Store(c.preferredEndpoint.Load())
	s := newOfflineSeat(ctx, checkout, lease)
	s.client = &seatClient
	s.idle.wakeUp = make(chan struct{}, 1)
	return s
}

// newOfflineSeat makes a Seat without a client, which is all that a borrowed seat needs.
func newOfflineSeat(ctx context.Context, checkout apiv1.Checkout, lease *apiv1.Lease) *Seat {
	checkout.Replaces = nil
	s := &Seat{
		checkout:   checkout,
		done:       make(chan struct{}),
		newBorrows: make(chan borrowedLease, 1),
		resume:     new(resumeState),
	}
	s.lease.Store(lease)
	s.idle.events = make(chan SeatEvent, eventBufferSize)
	s.ctx, s.cancel = context.WithCancelCause(withoutRequestID(ctx))
	s.leaseCtx, s.cancelLease = context.WithCancel(s.ctx)
	return s
}

// adoptLease makes the Seat use a new lease. sent is when its checkout was sent.
func (s *Seat) adoptLease(sent time.Duration, lease *apiv1.Lease) {
	s.renewalID = ""
	s.failedRenewals = 0
	s.lastRenewalErr = nil
	s.lease.Store(lease)
	s.idle.timeoutSeconds.Store(lease.IdleAfter)
	s.extendDeadline(sent, seconds(lease.TTL))
	s.clusterClock = clusterClock{}
	s.limitDeadlineToExpiry(lease.Ends, lease.Since, seconds(lease.TTL))
	fromIsolatedNode := lease.Riding
	if fromIsolatedNode {
		s.adoptIsolatedLease(sent, lease)
	} else {
		s.clearOutage()
	}
	hasHomeNode := lease.Anchor != ""
	mayHaveGracePeriod := hasHomeNode || awaitsStart(s.ctx) // a job may get its grace period when it starts
	s.prepareForPartition(mayHaveGracePeriod)
}

func seconds(n uint32) time.Duration { return time.Duration(n) * time.Second }
