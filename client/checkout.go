package client

import (
	"context"
	"errors"
	"net/url"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

// Checkout checks out seats (rules K1 to K6). The response has a lease, or a ticket if no seats are
// free and the request may queue. Keep the secret handle: it is the only proof that you hold the
// lease or ticket. If checkout.Pool is empty, the cluster chooses a pool (rule K8). For a client with
// VendorKeys, it chooses only among the pools with that vendor's product.
//
// If ctx is done before the response arrives, Checkout spends up to three more seconds releasing
// any seats that were granted. It does not do that if you set a request id with WithRequestID,
// because you can then repeat the request and get the seats.
//
// If checkout.Queue is set and ctx comes from WithOutageHandler, Checkout waits for an outage to end. It
// then sends the request again if the lease of an earlier attempt has expired meanwhile.
func (c *Client) Checkout(ctx context.Context, checkout apiv1.Checkout) (*Answer[apiv1.CheckoutDone], error) {
	_, hasRequestID := ctx.Value(requestIDKey{}).(string)
	waitsInOutage := checkout.Queue && outageHandler(ctx) != nil && !isDryRun(ctx)
	for {
		callerGaveUp := c.newCallerGaveUpCheck(ctx)
		answer, sentAt, err := c.checkOutThroughOutage(ctx, checkout)
		if err != nil {
			// The cluster may have granted seats all the same. Release them if the caller has stopped waiting, and
			// has no request id with which to get them later.
			stoppedWaiting := waitsInOutage || callerGaveUp()
			if stoppedWaiting && !hasRequestID {
				c.undoCheckout(ctx, checkout, err)
			}
			return answer, err
		}
		if !waitsInOutage || answer.Value.Lease == nil {
			return answer, nil
		}
		// An outage may have delayed the response for most of the lease time, or longer.
		if _, err = c.renewIfDelayed(ctx, answer.Value.Lease, sentAt); err == nil {
			return answer, nil
		}
		if !isLeaseGone(err) {
			return nil, err
		}
		ctx = withoutRequestID(ctx) // check out again
	}
}

// newCallerGaveUpCheck is called just before a request. The result tells whether the caller has abandoned the request
// through ctx, rather than the client's own Timeout ending it. ctx.Err alone can't tell, because nodes give up a few
// milliseconds before the deadline.
func (c *Client) newCallerGaveUpCheck(ctx context.Context) func() bool {
	deadline, hasDeadline := ctx.Deadline()
	contextEndsFirst := hasDeadline && deadline.Before(time.Now().Add(c.timeout))
	return func() bool { return contextEndsFirst || ctx.Err() != nil }
}

// undoCheckout releases the seats of an abandoned checkout whose outcome is unknown. It repeats the request to
// learn what was granted: with the same request id, the cluster returns its earlier result.
func (c *Client) undoCheckout(ctx context.Context, checkout apiv1.Checkout, err error) {
	e, ok := errors.AsType[*Error](err)
	if !ok || e.Code != apiv1.CodeOutcomeUnknown {
		return
	}
	ctx, cancel := cleanupContext(ctx)
	defer cancel()
	if answer, err := c.checkOutOnce(WithRequestID(ctx, e.RequestID), checkout); err == nil {
		c.releaseCheckout(ctx, answer.Value)
	}
}

// cleanupContext returns the context for cleaning up after a call, even if ctx is done.
func cleanupContext(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(withoutRequestID(ctx)), cleanupTimeout)
}

// abandonCheckout is like releaseCheckout, but works even if ctx is done.
func (c *Client) abandonCheckout(ctx context.Context, done apiv1.CheckoutDone) {
	ctx, cancel := cleanupContext(ctx)
	defer cancel()
	c.releaseCheckout(ctx, done)
}

// releaseCheckout checks in the lease or borrowed seat that a checkout has got, or gives up its ticket.
func (c *Client) releaseCheckout(ctx context.Context, done apiv1.CheckoutDone) {
	switch {
	case done.Lease != nil && done.Lease.Replaced != 0:
		// This borrowed seat has replaced the user's earlier one, so returning it would leave them with none. The
		// machine receives the new seat when it borrows again (rule K11).
	case done.Lease != nil && done.Lease.Token != "": // only a borrowed seat has a token
		_, _ = c.ReturnBorrow(ctx, done.Lease.Token)
	case done.Lease != nil:
		_, _ = c.Return(ctx, done.Lease.ID, done.Lease.Handle)
	case done.Ticket != nil && done.Ticket.Handle != "":
		_, _ = c.LeaveQueue(ctx, done.Ticket.ID, done.Ticket.Handle)
	}
}

// sendWithVendorKeys sends a checkout with the ids of the client's vendor keys, so that the cluster picks seats
// from that vendor's contracts (rule C6).
func sendWithVendorKeys[T any](
	ctx context.Context, c *Client, checkout apiv1.Checkout, r *request,
) (*Answer[T], error) {
	if checkout.VendorKeys == nil {
		for _, key := range c.vendorKeys {
			checkout.VendorKeys = append(checkout.VendorKeys, signed.KeyID(key))
		}
	}
	return call[T](ctx, c, r.with(checkout))
}

// checkOutOnce sends one checkout, without waiting for an outage to end or for a ticket's offer.
func (c *Client) checkOutOnce(ctx context.Context, checkout apiv1.Checkout) (*Answer[apiv1.CheckoutDone], error) {
	r := routeCheckout.write(ctx)
	r.checkResponse = specOfCheckout(checkout).checkResponse
	r.product, r.mayBorrow = checkout.Product, checkout.BorrowDays > 0
	r.failIfIsolated = true
	answer, err := c.resumeOrCheckOut(ctx, checkout, r)
	c.releaseUnproven(ctx, err, checkout.Replaces)
	if e, ok := errors.AsType[*Error](err); ok && r.mayBorrow && e.advisesQueue() {
		e.Next = "A request to borrow can't wait in the queue. Try again when a seat is free."
		e.Raw = nil // the node's response still has the wrong advice
	}
	return answer, err
}

// Explain evaluates a checkout without performing it, and reports which of its conditions pass and
// which fail (rule K7).
func (c *Client) Explain(
	ctx context.Context, checkout apiv1.Checkout, options ...ReadOption,
) (*Answer[apiv1.Explanation], error) {
	return sendWithVendorKeys[apiv1.Explanation](ctx, c, checkout, routeExplainCheckout.read(options))
}

// Bulk sends up to 1,000 checkouts, renewals and check-ins as one write. Each item succeeds or
// fails on its own, and the response has a result or an error for each, in order. The response
// carries no proof, so a client with VendorKeys can use Bulk only for check-ins.
func (c *Client) Bulk(ctx context.Context, items []apiv1.BulkItem) (*Answer[apiv1.BulkDone], error) {
	needsProof := func(item apiv1.BulkItem) bool { return item.CheckIn == nil }
	if len(c.vendorKeys) > 0 && slices.ContainsFunc(items, needsProof) {
		return nil, invalidRequest(errors.New("a bulk response has no proof for a client with vendor keys; " +
			"check out and renew seats one at a time"))
	}
	r := routeBulk.write(ctx).with(apiv1.Bulk{Items: items})
	isBorrow := func(item apiv1.BulkItem) bool { return item.Checkout != nil && item.Checkout.BorrowDays > 0 }
	r.mayBorrow = slices.ContainsFunc(items, isBorrow)
	// Unlike a single request, assume in advance that the leases end, so that no later program resumes them.
	for _, item := range items {
		switch {
		case !r.mutates: // a dry run ends no lease
		case item.CheckIn != nil:
			c.resumeStore.SuspendForCheckIn(item.CheckIn.Handle).Finish(true)
		case item.Checkout != nil:
			c.resumeStore.SuspendForCheckout(*item.Checkout).Finish(true)
		}
	}
	return call[apiv1.BulkDone](ctx, c, r)
}

// Renew extends a lease (rule K2). handle is the lease's secret handle. ttl is the new lease time
// in seconds, and 0 keeps the current one.
func (c *Client) Renew(ctx context.Context, id uint64, handle string, ttl uint32) (*Answer[apiv1.Renewed], error) {
	return c.RenewWith(ctx, id, apiv1.Renewal{Handle: handle, TTL: ttl})
}

// RenewWith is like Renew, but can also report how long the program has been idle (rule L1). If the
// response has Warned set, the lease was not extended, and TTL is the time that remains.
func (c *Client) RenewWith(ctx context.Context, id uint64, renewal apiv1.Renewal) (*Answer[apiv1.Renewed], error) {
	return c.renew(ctx, id, renewal, false)
}

func (c *Client) renew(
	ctx context.Context, id uint64, renewal apiv1.Renewal, mayBatch bool,
) (*Answer[apiv1.Renewed], error) {
	r := routeRenewLease.write(ctx, id).with(renewal)
	r.checkResponse = requireRenewalOf(id)
	r.mayBatch = mayBatch
	return call[apiv1.Renewed](ctx, c, r)
}

// Return checks in a lease (rule K3). handle is the lease's secret handle. Return also succeeds if
// the lease has already ended.
func (c *Client) Return(ctx context.Context, id uint64, handle string) (*Answer[apiv1.LeaseEnded], error) {
	r := routeReturnLease.write(ctx, id).with(apiv1.Held{Handle: handle})
	r.failIfIsolated = true
	// The next program may resume the lease only if the check-in has certainly failed (rule S7).
	if r.mutates {
		r.endingLeases = c.resumeStore.SuspendForCheckIn(handle)
	}
	a, err := call[apiv1.LeaseEnded](ctx, c, r)
	r.endingLeases.Finish(err == nil || r.inDoubt)
	return a, err
}

// WithHandle sends the secret handle of the lease or ticket to read. A client token needs it unless
// the token is limited to one user.
func WithHandle(handle string) ReadOption { return func(q url.Values) { q.Set("handle", handle) } }

// ConvertProject switches an open project from a team product to a mono product, or the reverse. It
// needs the handle of one of the project's connections (rule T5). A client with VendorKeys requires
// a proof of the conversion.
func (c *Client) ConvertProject(ctx context.Context, pool string, to apiv1.Conversion) (*Answer[apiv1.Project], error) {
	r := routeConvertProject.write(ctx, pool).with(to)
	r.checkResponse = requireProof
	return call[apiv1.Project](ctx, c, r)
}

// DenialQuery selects recent denials. The zero value selects the newest 100.
type DenialQuery struct {
	Pool string
	// Unserved selects only the entries that DenialList.PeopleUnserved counts.
	Unserved bool
	// Limit is at most 1,000.
	Limit uint64
	// User selects one person, by login or e-mail address.
	User string
}

// Denials lists who was denied a seat in the last 24 hours, newest first (rule K16).
func (c *Client) Denials(ctx context.Context, q DenialQuery, options ...ReadOption) (*Answer[apiv1.DenialList], error) {
	r := routeListDenials.read(options).set("pool", q.Pool).set("limit", q.Limit).set("unserved", q.Unserved)
	return call[apiv1.DenialList](ctx, c, r.set("user", q.User))
}
