package client

import (
	"context"
	"errors"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/desktop/resume"
)

// During a network partition, an isolated site can't grant ordinary new leases. So a Seat records its lease in a local
// file, called a mark, and the user's next program can resume that lease (rule S7). Package resume decides when that is
// safe.
//
// This file has the checkout that offers such leases to an isolated node. seat_resume_state.go maintains the marks.

// isOpeningSeat reports whether the client checks out for a new Seat, and so may resume a lease. Only Hold sets
// c.newSeatResume, in which it receives the mark of the resumed lease.
func (c *Client) isOpeningSeat() bool { return c.newSeatResume != nil }

// resumeOrCheckOut sends a checkout. For a new Seat, it first offers to resume the leases of the user's stopped
// programs. Otherwise the user would take one of the standby seats that the site keeps for a partition, while their
// own lease is unused.
func (c *Client) resumeOrCheckOut(
	ctx context.Context, checkout apiv1.Checkout, r *request,
) (*Answer[apiv1.CheckoutDone], error) {
	if !c.isOpeningSeat() {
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
	// The cluster is reachable, so the leases that the search has found needn't be resumed.
	search.RemoveLockedMarks()
	freed := c.checkInStoppedLease(ctx, r.resumeMark)
	// The check-in has freed a seat, so repeat a denied checkout. That is pointless if the caller has set the request
	// id, because the same id gets the same denial (rule E1).
	denied := err != nil
	if denied && freed && ctx.Value(requestIDKey{}) == nil {
		return c.checkOutOnce(ctx, checkout)
	}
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

// checkInStoppedLease releases the lease of a program that was closed during a partition. Otherwise the user could have
// to wait for their own unused seat after the partition. It reports whether it has released a lease. m may be nil.
func (c *Client) checkInStoppedLease(ctx context.Context, m *resume.Mark) bool {
	if m == nil || !m.ProgramStopped || isDryRun(ctx) {
		return false
	}
	ctx, cancel := context.WithTimeout(withoutRequestID(ctx), cleanupTimeout)
	defer cancel()
	_, err := c.Return(ctx, m.ID, m.Handle)
	return err == nil
}

// tryResumableLeases sends the checkout with each resumable lease in turn, and finally without one. It continues
// only while isolated nodes reject the request.
func (c *Client) tryResumableLeases(
	ctx context.Context, checkout apiv1.Checkout, r *request, search *resume.Search,
) (*Answer[apiv1.CheckoutDone], error) {
	var failure error
	r.resumeMark = search.Next()
	for {
		offered := r.resumeMark
		r.isolatedEndpoints = nil // sendCheckout adds each isolated node that rejects the request
		answer, err := c.sendCheckout(ctx, checkout, r)
		if err != nil && !isTemporary(err) {
			return answer, err
		}
		if err == nil {
			isResumed := offered != nil && isFromIsolatedNode(answer)
			if !isResumed {
				return answer, nil // the checkout got a new lease
			}
			claimed := c.claimResumeMark(ctx, search, offered)
			if claimed {
				return answer, nil
			}
			// The mark is no longer usable, for example because an earlier attempt may have replaced its lease on the
			// other side of the partition. Offer the next lease to the same node.
			r.isolatedEndpoints = []string{answer.Endpoint}
		}
		// Report the latest error, unless that would hide an attempt that may have succeeded.
		if CodeOf(failure) != apiv1.CodeOutcomeUnknown {
			failure = err
		}
		// Look again even if there was no lease, because a program that was just closed may have left one by now.
		r.resumeMark = search.Next()
		triedEverything := r.resumeMark == nil && offered == nil
		reachedIsolatedNode := r.isolatedEndpoints != nil
		if !reachedIsolatedNode || triedEverything {
			return nil, failure
		}
		// Send the next attempt only to the isolated nodes that have responded.
		isolatedClient := c.withEndpoints(r.isolatedEndpoints)
		isolatedClient.preferredEndpoint = c.preferredEndpoint
		c = isolatedClient
	}
}

// claimResumeMark gives the new Seat the mark of the lease that an isolated node has agreed to resume. It returns
// false if the mark is no longer usable.
func (c *Client) claimResumeMark(ctx context.Context, search *resume.Search, mark *resume.Mark) bool {
	started := search.ClaimMark(mark, resume.DelayOf(ctx))
	if started {
		c.newSeatResume.mark = mark
		c.newSeatResume.handle = mark.Handle
	}
	return started
}

// waitOrResume waits in the queue for a seat. The queue can't serve an isolated site, so during an outage it tries
// to resume a lease instead, and leaves the queue if that works.
func (w *ticketWaiter) waitOrResume(ctx context.Context, checkout apiv1.Checkout) (*Answer[apiv1.CheckoutDone], error) {
	checkout.Queue = false
	checkout.Replaces = nil
	callerHandler := outageHandler(ctx)
	var resumed *Answer[apiv1.CheckoutDone]
	var sentAt time.Duration // a reading of the client's clock
	tryToResume := func(outage error) (keepWaiting bool) {
		if w.client.isOpeningSeat() && w.client.resumeStore.HasResumableLease(checkout, w.client.Nodes()) {
			sentAt = w.client.clock()
			resumed, _ = w.client.checkOutOnce(ctx, checkout) // after an error, the ticket keeps waiting
		}
		if resumed != nil {
			return false
		}
		return callerHandler == nil || callerHandler(outage)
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
	grantedByQuorum := err == nil && !isFromIsolatedNode(answer)
	mayHaveEnded := r.inDoubt || grantedByQuorum
	r.endingLeases.Finish(mayHaveEnded)
	return answer, err
}

// isFromIsolatedNode reports whether a checkout got its lease from an isolated node. The API calls that Riding.
func isFromIsolatedNode(a *Answer[apiv1.CheckoutDone]) bool {
	return a.Value.Lease != nil && a.Value.Lease.Riding
}
