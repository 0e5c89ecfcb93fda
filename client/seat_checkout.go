package client

import (
	"context"
	"errors"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// This file gets the lease for a Seat. If no seat is free, a request that may queue gets a ticket. The client then
// waits until the ticket is offered seats, and claims them.
//
// Variables named sent hold the time at which a request was sent, as a reading of the client's clock (a time.Duration).
// A lease's TTL counts from then, because the cluster can't have granted the lease sooner.

// obtainLease checks out seats, and waits for them if the request is queued. It returns the lease, and when the
// successful request was sent.
func (c *Client) obtainLease(
	ctx context.Context, checkout apiv1.Checkout, onTicket []func(apiv1.Ticket),
) (*apiv1.Lease, time.Duration, error) {
	requeuedForProof := false
	if checkout.Queue {
		ctx = withOutageLog(ctx)
	}
	// A queued request starts again, with a new request id, if its ticket or lease is gone before it can be used.
	attemptCtx := ctx
	for {
		answer, sent, err := c.checkOutOrWait(attemptCtx, checkout, onTicket)
		switch {
		case err == nil && answer.Value.Lease == nil:
			return nil, 0, &Error{
				Code: CodeBadAnswer, Detail: "The license server's response to the checkout contains no seat.",
				Next: "Check that the client and the nodes have compatible versions.", Meta: answer.Meta,
			}
		case err == nil:
			return answer.Value.Lease, sent, nil
		case ctx.Err() != nil && !errors.Is(err, ctx.Err()):
			// The caller has given up, but the error doesn't say so yet.
			return nil, 0, errors.Join(context.Cause(ctx), err)
		case errors.Is(err, errUnprovenTicket) && !requeuedForProof:
			// The ticket came without a signed proof, perhaps because the cluster was upgraded during the wait. Queue
			// once more, to get a ticket with a proof.
			requeuedForProof = true
		case checkout.Queue && isLeaseOrTicketGone(err):
			// Queue again.
		default:
			return nil, 0, err
		}
		attemptCtx = withoutRequestID(ctx)
	}
}

// checkOutOrWait makes one checkout. If the request is queued, it waits for an offer and claims it. The duration is the
// reading of the client's clock from which the lease time counts.
func (c *Client) checkOutOrWait(
	ctx context.Context, checkout apiv1.Checkout, onTicket []func(apiv1.Ticket),
) (*Answer[apiv1.CheckoutDone], time.Duration, error) {
	callerGaveUp := c.newCallerGaveUpCheck(ctx)
	answer, sent, err := c.checkOutThroughOutage(ctx, checkout)
	// A request that may queue has already been retried through any outage, provided that a node has ever responded.
	alreadyRetried := checkout.Queue && c.anyNodeResponded.Load()
	if err != nil && (callerGaveUp() || alreadyRetried) {
		// Nobody will retry this checkout. If its outcome is unknown, release any seats that it got.
		c.undoCheckout(ctx, checkout, err)
	}
	ctx = withoutRequestID(ctx)
	if err == nil && answer.Value.Ticket != nil {
		answer, sent, err = c.waitInQueueAndClaim(ctx, checkout, *answer.Value.Ticket, onTicket)
	}
	if err != nil || answer.Value.Lease == nil {
		return answer, sent, err
	}
	if checkout.Queue || isFromIsolatedNode(answer) {
		// An outage may have delayed the response for much of the lease time.
		sent, err = c.renewIfDelayed(ctx, answer.Value.Lease, sent)
	}
	return answer, sent, err
}

// waitInQueueAndClaim waits until a ticket is offered seats, and claims them. sent is when the claim was sent.
func (c *Client) waitInQueueAndClaim(
	ctx context.Context, checkout apiv1.Checkout, ticket apiv1.Ticket, onTicket []func(apiv1.Ticket),
) (answer *Answer[apiv1.CheckoutDone], sent time.Duration, err error) {
	waiter := ticketWaiter{client: c, ticket: ticket, spec: specOfCheckout(checkout), onTicket: onTicket}
	answer, err = waiter.waitOrResume(ctx, checkout)
	if err != nil {
		waiter.leaveQueue(ctx)
		// If a restored backup has lost the ticket, pause until the running programs have their seats again.
		waiter.letHoldersGoFirst(ctx, err)
	}
	return answer, waiter.claimSentAt, err
}

// isLeaseOrTicketGone reports whether a ticket or a lease was gone before the caller could use it.
func isLeaseOrTicketGone(err error) bool {
	return isLeaseGone(err) || CodeOf(err) == apiv1.CodeTicketGone || CodeOf(err) == apiv1.CodeTicketNotFound
}

// withoutRequestID removes the caller's request id from ctx, because it is meant only for the
// checkout.
func withoutRequestID(ctx context.Context) context.Context {
	return context.WithValue(ctx, requestIDKey{}, nil)
}
