package client

import (
	"context"
	"errors"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/desktop/resume"
)

// Say a network partition isolates Ann's site, and she closes her program and starts it again. The isolated node can't
// grant an ordinary new lease, but her old lease still exists. So a Seat records its lease in a local file, called a
// mark, and her next program offers that lease in its checkout, to resume it (rule S7).
//
// Two programs must never use one lease, so a mark can be:
//
//	locked     search.Next has found that its program has stopped, and keeps other programs away from it
//	claimed    a node has agreed to resume the lease, and the new Seat owns the mark
//	closing    its program has stopped, and the next one waits for the result of the check-in
//	suspended  a request that may end the lease is under way, so nobody may resume it

// resumeOrCheckOut sends a checkout. For a new Seat, it first offers to resume the leases of the user's stopped
// programs. Otherwise the user would take one of the standby seats that the site keeps for a partition, while their
// own lease is unused.
func (c *Client) resumeOrCheckOut(
	ctx context.Context, checkout apiv1.Checkout, r *request,
) (*Answer[apiv1.CheckoutDone], error) {
	if c.newSeatResume == nil {
		return c.sendCheckout(ctx, checkout, r)
	}
	search, err := c.resumeStore.Search(checkout, c.Nodes())
	if err != nil {
		return nil, invalidRequest(err)
	}
	defer search.Close()
	answer, err := c.tryResumableLeases(ctx, checkout, r, search)
	if !decidedByQuorum(answer, err) {
		return answer, err
	}
	// The cluster is reachable, so nothing needs resuming. But a stopped program's lease may still take up a seat.
	gotSeat := err == nil && answer.Value.Lease != nil
	for m := r.resumeMark; m != nil && mayTakeOver(checkout, m); m = search.Next() {
		if gotSeat {
			c.discardStoppedLease(ctx, m)
			break
		}
		replaced, replaceErr := c.replaceStoppedLease(ctx, checkout, m)
		if replaceErr == nil {
			if err == nil {
				c.releaseCheckout(withoutRequestID(ctx), answer.Value) // gives up the ticket
			}
			return replaced, nil
		}
		if !decidedByQuorum(nil, replaceErr) {
			break
		}
		c.discardStoppedLease(ctx, m)
	}
	return answer, err
}

// mayTakeOver reports whether a checkout may end the lease of a mark. If it names a lease to replace, its caller
// decides which leases end, unless the caller only has an outdated handle of the mark's lease.
func mayTakeOver(checkout apiv1.Checkout, m *resume.Mark) bool {
	named := checkout.Replaces
	return named == nil || named.Handle != m.Handle && resume.SameLease(named.Handle, m.Handle)
}

// replaceStoppedLease checks out in place of a stopped program's lease (rule K9). A check-in would give the seat to the
// queue. The first checkout doesn't do this, because a lease can't be resumed once its replacement is in doubt.
func (c *Client) replaceStoppedLease(
	ctx context.Context, checkout apiv1.Checkout, m *resume.Mark,
) (*Answer[apiv1.CheckoutDone], error) {
	plain := *c
	plain.newSeatResume = nil
	checkout.Queue = false
	checkout.Replaces = &apiv1.Replaced{Lease: m.ID, Handle: m.Handle}
	answer, err := plain.checkOutOnce(withoutRequestID(ctx), checkout)
	if err == nil {
		m.Remove()
	}
	plain.undoCheckout(ctx, checkout, err)
	return answer, err
}

// decidedByQuorum reports whether the cluster itself has granted or denied a checkout, and not an isolated node.
func decidedByQuorum(a *Answer[apiv1.CheckoutDone], err error) bool {
	if e, ok := errors.AsType[*Error](err); ok {
		hasLogIndex := e.Meta.Index != 0 // an isolated node's own decision has none
		mayBeForged := e.Code == CodeUnproven
		return hasLogIndex && !mayBeForged && !isTemporary(err)
	}
	return err == nil && !isFromIsolatedNode(a)
}

// discardStoppedLease removes a mark that its user doesn't need. If the program was closed, it makes up for the
// check-in that failed.
func (c *Client) discardStoppedLease(ctx context.Context, m *resume.Mark) {
	m.Remove()
	if m.ProgramStopped {
		ctx, cancel := context.WithTimeout(withoutRequestID(ctx), cleanupTimeout)
		defer cancel()
		_, _ = c.Return(ctx, m.ID, m.Handle) // otherwise the lease expires
	}
}

// tryResumableLeases sends the checkout with each resumable lease in turn, and finally without one. If Ann has the
// marks A and B, it offers A, then B, then none. An attempt can end in these ways:
//
//	permanent error, such as a denial     return the error
//	new lease or ticket                   return it
//	lease resumed, and its mark claimed   return it
//	lease resumed, but the claim fails    try the next
//	rejected by an isolated node          try the next, or fail if this was the last
//	any other temporary error             fail
func (c *Client) tryResumableLeases(
	ctx context.Context, checkout apiv1.Checkout, r *request, search *resume.Search,
) (*Answer[apiv1.CheckoutDone], error) {
	var failure error
	waitCtx, stopWaiting := context.WithTimeout(ctx, c.timeout)
	r.resumeMark = search.NextOrWait(waitCtx)
	stopWaiting()
	for {
		offered := r.resumeMark
		r.isolatedEndpoints = nil // sendCheckout adds each isolated node that rejects the request
		answer, err := c.sendCheckout(ctx, checkout, r)
		if err != nil && !isTemporary(err) {
			return answer, err
		}
		if err == nil {
			if offered == nil || !isFromIsolatedNode(answer) {
				return answer, nil // the checkout got a new lease
			}
			// The delay is how long the program may outlive this process. The mark records it for the next search.
			if search.ClaimMark(offered, resume.DelayOf(ctx)) {
				*c.newSeatResume = resumeState{mark: offered, handle: offered.Handle}
				return answer, nil
			}
			// The mark is no longer usable, for example because an earlier attempt may have replaced its lease on the
			// other side of the partition. Offer the next lease to the same node.
			r.isolatedEndpoints = []string{answer.Endpoint}
		}
		// Report the latest error, unless that would hide an attempt that may have succeeded. After a failed claim, err
		// is nil, but another attempt always follows.
		if CodeOf(failure) != apiv1.CodeOutcomeUnknown {
			failure = err
		}
		// Look again even if there was no lease, because a program that was just closed may have left one by now.
		r.resumeMark = search.Next()
		triedEverything := r.resumeMark == nil && offered == nil
		if r.isolatedEndpoints == nil || triedEverything {
			return nil, failure
		}
		// Send the next attempt only to the isolated nodes that have responded.
		isolatedClient := c.withEndpoints(r.isolatedEndpoints)
		isolatedClient.preferredEndpoint = c.preferredEndpoint
		c = isolatedClient
	}
}

// waitOrResume waits in the queue for a seat. The queue can't serve an isolated site, so during an outage it tries
// to resume a lease instead, and leaves the queue if that works.
func (w *ticketWaiter) waitOrResume(ctx context.Context) (*Answer[apiv1.CheckoutDone], error) {
	// This copy of the checkout is only for resuming. It must not get a second ticket, or replace a lease, which would
	// suspend that lease's mark.
	checkout := w.checkout
	checkout.Queue = false
	checkout.Replaces = nil
	callerHandler := outageHandler(ctx)
	var resumed *Answer[apiv1.CheckoutDone]
	var sentAt time.Duration
	tryToResume := func(outage error) (keepWaiting bool) {
		if w.client.newSeatResume != nil && w.client.resumeStore.HasResumableLease(checkout, w.client.Nodes()) {
			sentAt = w.client.clock()
			resumed, _ = w.client.checkOutOnce(ctx, checkout) // after an error, the ticket keeps waiting
		}
		return resumed == nil && (callerHandler == nil || callerHandler(outage))
	}
	answer, err := w.wait(WithOutageHandler(ctx, tryToResume))
	if resumed == nil {
		return answer, err
	}
	go w.leaveQueue(ctx)   // this is likely to time out, and the ticket then expires
	w.claimSentAt = sentAt // the Seat counts its lease time from this moment
	return resumed, nil
}

// sendCheckout sends a checkout. A checkout can replace earlier leases, which nobody may resume afterwards. So their
// marks are suspended first, and become usable again only if those leases have certainly not ended.
func (c *Client) sendCheckout(
	ctx context.Context, checkout apiv1.Checkout, r *request,
) (*Answer[apiv1.CheckoutDone], error) {
	if r.mutates {
		r.endingLeases = c.resumeStore.SuspendForCheckout(checkout)
	}
	answer, err := sendWithVendorKeys[apiv1.CheckoutDone](ctx, c, checkout, r)
	r.endingLeases.Finish(r.inDoubt || err == nil && !isFromIsolatedNode(answer))
	return answer, err
}

// isFromIsolatedNode reports whether a checkout got its lease from an isolated node. The API calls that Riding.
func isFromIsolatedNode(a *Answer[apiv1.CheckoutDone]) bool {
	return a.Value.Lease != nil && a.Value.Lease.Riding
}

// resumeState is the part of a Seat that maintains the mark.
type resumeState struct {
	// mark belongs to the lease with this handle. It is nil if that lease can't be resumed.
	mark   *resume.Mark
	handle string
}

// adoptIsolatedLease starts the grace period for a new lease that came from an isolated node.
func (s *Seat) adoptIsolatedLease(sentAt time.Duration, lease *apiv1.Lease) {
	graceLeft := seconds(lease.TTL)
	if graceEnd := lease.RideUntil; graceEnd != nil {
		graceLeft += max(graceEnd.Sub(lease.Ends), 0)
	}
	// The user is told of an outage once it has lasted longer than an election. This one already has, so backdate it.
	s.partition.isolatedSince = new(sentAt - maxElectionTime)
	graceSeconds := uint32(graceLeft / time.Second) //nolint:gosec // G115: a grace period is at most seven days
	// Proceed as if the isolated node had renewed the lease.
	s.applyExtension(sentAt, apiv1.Renewed{CutOff: lease.Anchor, RideFor: graceSeconds})
}

// updateResumeMark replaces the mark of the Seat's previous lease. Only a lease with a home node gets one.
func (s *Seat) updateResumeMark(hasHome bool) {
	lease := s.Lease()
	state := s.resume
	if lease.Handle == state.handle {
		return
	}
	// A resumed lease only has a new handle. Remove its old mark last, so that the lease is never without an owner.
	defer state.mark.Remove()
	*state = resumeState{}
	if hasHome {
		state.mark = s.client.resumeStore.CreateMark(lease, s.client.Nodes(), resume.DelayOf(s.ctx))
		state.handle = lease.Handle
	}
}

// checkIn releases the lease of a program that has stopped. If that certainly fails, the next program can resume it.
func (s *Seat) checkIn(lease apiv1.Lease) error {
	// If a request to another site got lost, nobody would know whether the lease has ended, so it couldn't be resumed.
	s.preferHomeNode()
	s.resume.mark.RecordClosing()
	newContext := resume.CheckInContext
	if s.sleep.inOutage.Load() {
		newContext = cleanupContext // no node has responded for a lease time, so don't keep the user waiting
	}
	ctx, cancel := newContext(s.ctx)
	defer cancel()
	_, err := s.client.Return(ctx, lease.ID, lease.Handle)
	if err != nil {
		s.resume.mark.RecordProgramStopped() // leaves the mark to the next program
		s.resume.mark = nil
	}
	return err
}

// isResumedByAnother reports whether a renewal failed because a later program has resumed the lease. Such a loss is
// final: a request that names the lease again could take it back.
func isResumedByAnother(err error) bool { return leaseEndCause(err) == "resumed" }
