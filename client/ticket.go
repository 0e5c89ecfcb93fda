package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/system/roundtrip"
)

// cleanupTimeout limits the clean-up after a cancelled call. It can be short, because an abandoned
// ticket or lease expires anyway.
const cleanupTimeout = roundtrip.Connect

// longestPoll limits a poll for an offer, because a node reports that it is isolated only when a poll begins.
const longestPoll = 15 * time.Second

// shortestTicketTTL is the lowest ticket TTL that a pool can have.
const shortestTicketTTL = 10 * time.Second

// keepAlivesPerTTL lets a late keep-alive still arrive in time.
const keepAlivesPerTTL = 3

// Await waits until a ticket gets an offer, and claims it (rules Q2, Q3). While it waits, it keeps
// the ticket alive, passes the ticket's current state to each onTicket function, and retries through
// outages. If ctx is done first, the ticket stays in the queue until it expires. If ctx ends during
// the claim, Await spends up to three more seconds on it, so that the caller learns of the lease.
// Most programs should use Hold, which also leaves the queue when cancelled and renews the lease.
func (c *Client) Await(
	ctx context.Context, ticket apiv1.Ticket, onTicket ...func(apiv1.Ticket),
) (*Answer[apiv1.CheckoutDone], error) {
	w := ticketWaiter{client: c, ticket: ticket, spec: specOfTicket(ticket), onTicket: onTicket}
	answer, err := w.wait(ctx)
	if err != nil && ctx.Err() != nil {
		ctx, cancel := cleanupContext(ctx)
		defer cancel()
		if claimed := w.finishPendingClaim(ctx); claimed != nil {
			return claimed, nil
		}
	}
	return answer, err
}

// ticketWaiter keeps a ticket alive until it gets an offer, and claims the offer.
type ticketWaiter struct {
	client   *Client
	ticket   apiv1.Ticket
	spec     seatSpec
	onTicket []func(apiv1.Ticket)
	// checkout is the request, which Await doesn't know.
	checkout apiv1.Checkout
	// keepAliveInterval is 0 until the ticket's TTL is known. The caller of Await may have left it out.
	keepAliveInterval time.Duration
	keepAliveSentAt   time.Duration
	// pollAt is the earliest time of the next poll, if the node has deferred the last one.
	pollAt time.Duration
	// leaseTime is the pool's default lease time.
	leaseTime time.Duration
	// claimRequestID identifies the pending claim, and claimSentAt is when it was first sent.
	claimRequestID string
	claimSentAt    time.Duration
	// claimAnswer is nil until the claim has succeeded.
	claimAnswer *Answer[apiv1.CheckoutDone]
}

// wait calls step until the offer is claimed, and retries temporary failures.
func (w *ticketWaiter) wait(ctx context.Context) (*Answer[apiv1.CheckoutDone], error) {
	// Only the host that queued the request has the ticket's secret handle.
	if w.ticket.Handle == "" {
		return nil, &Error{
			Code: apiv1.CodeNotTicketHolder, Status: http.StatusForbidden,
			Detail: fmt.Sprintf("Ticket %d of %s was queued from host %s.",
				w.ticket.ID, w.ticket.User, w.ticket.Client),
			Next: "Wait for the seat on that host, or leave the queue from there.",
		}
	}
	w.keepAliveSentAt = w.client.clock()
	w.updateTicket(w.ticket)
	if err := w.reportTicket(ctx); err != nil {
		return nil, err
	}
	onOutage := outageHandler(ctx)
	failures := 0
	for {
		err := w.step(ctx)
		switch {
		case err == nil && w.claimAnswer != nil:
			return w.claimAnswer, nil
		case err == nil:
			failures = 0
			if err := w.reportTicket(ctx); err != nil {
				return nil, err
			}
		case !isTemporary(err), ctx.Err() != nil:
			return nil, err
		default:
			keepWaiting := onOutage == nil || onOutage(err)
			if !keepWaiting || !sleep(ctx, backOff(failures)) {
				return nil, err
			}
			failures++
		}
	}
}

// reportTicket passes the ticket to the onTicket functions, without its secret handle. It checks for a deadlock first,
// because the report may make a job release the seats that block it.
func (w *ticketWaiter) reportTicket(ctx context.Context) error {
	if err := w.checkDeadlock(ctx); err != nil {
		return err
	}
	shown := w.ticket
	shown.Handle = ""
	for _, report := range w.onTicket {
		report(shown)
	}
	return nil
}

// step makes the next request for the ticket.
func (w *ticketWaiter) step(ctx context.Context) error {
	if w.ticket.State == apiv1.TicketStateOffered {
		return w.claimOffer(ctx)
	}

	interval := cmp.Or(w.keepAliveInterval, shortestTicketTTL/keepAlivesPerTTL)
	keepAliveAt := w.keepAliveSentAt + interval
	sleep(ctx, min(w.pollAt, keepAliveAt)-w.client.clock()) // if ctx ends, the request reports that
	pollTime := min(keepAliveAt-w.client.clock(), longestPoll)
	if pollTime < time.Second { // the keep-alive is due, or nearly so
		return w.sendKeepAlive(ctx)
	}

	// Time out early, so that a hung node can't make us miss the keep-alive.
	ctx, cancel := context.WithTimeout(ctx, pollTime+interval/2)
	defer cancel()
	poll := ticketPoll(w.ticket.ID, pollTime, WithHandle(w.ticket.Handle), FailIfIsolated())
	poll.mayDefer = true
	answer, err := call[apiv1.Ticket](ctx, w.client, poll)
	if err != nil {
		return err
	}

	if answer.Value.TicketTTL > w.ticket.TicketTTL {
		// A longer TTL applies only from the next keep-alive, so make that one due now.
		w.keepAliveSentAt -= seconds(answer.Value.TicketTTL)
	}
	w.updateTicket(answer.Value)
	pause := time.Duration(answer.Value.PollAfterMs) * time.Millisecond
	w.pollAt = w.client.clock() + pause - jitter(pause/8)
	return nil
}

func (w *ticketWaiter) sendKeepAlive(ctx context.Context) error {
	sent := w.client.clock()
	keep := routeKeepTicket.write(ctx, w.ticket.ID).with(apiv1.Held{Handle: w.ticket.Handle})
	keep.failIfIsolated = true
	answer, err := call[apiv1.Ticket](ctx, w.client, keep)
	if err != nil {
		return err
	}
	w.updateTicket(answer.Value)
	w.keepAliveSentAt = sent
	return nil
}

func (w *ticketWaiter) setTimes(ticketTTL, leaseTTL uint32) {
	w.keepAliveInterval = max(seconds(ticketTTL)/keepAlivesPerTTL, time.Second)
	w.leaseTime = seconds(leaseTTL)

	// Give up on a hung node in time to send the keep-alive to another. The client is shared, so change a copy.
	w.client = new(*w.client)
	w.client.attemptTimeout = min(w.client.attemptTimeout, w.keepAliveInterval/2)
}

// updateTicket stores the ticket from a response, but keeps the secret handle.
func (w *ticketWaiter) updateTicket(latest apiv1.Ticket) {
	if latest.TicketTTL != 0 {
		w.setTimes(latest.TicketTTL, latest.TTLDefault)
	}
	latest.Handle = w.ticket.Handle
	w.ticket = latest
}

// claimOffer claims the offer. It reuses the request id until the outcome is known (rule E2).
func (w *ticketWaiter) claimOffer(ctx context.Context) error {
	if w.claimRequestID == "" {
		w.claimRequestID = newRequestID()
		w.claimSentAt = w.client.clock()
	}
	answer, err := w.client.claim(WithRequestID(ctx, w.claimRequestID), w.ticket.ID, w.ticket.Handle, &w.spec)
	switch {
	case err == nil:
		w.claimAnswer = answer
	case CodeOf(err) == apiv1.CodeNotOffered:
		// The pool was deactivated or changed. The offer is withdrawn, but the ticket keeps its place.
		w.claimRequestID = ""
		w.ticket.State = apiv1.TicketStateWaiting
		err = nil
	}
	return err
}

// finishPendingClaim repeats a claim whose outcome is unknown, with the same request id. It returns nil unless there is
// such a claim and it has succeeded.
func (w *ticketWaiter) finishPendingClaim(ctx context.Context) *Answer[apiv1.CheckoutDone] {
	if w.claimRequestID != "" {
		_ = w.claimOffer(ctx) // the caller already has an error to report
	}
	return w.claimAnswer
}

// leaveQueue tries to give up the ticket or decline its offer. If a pending claim has succeeded, it
// checks the seats in instead.
func (w *ticketWaiter) leaveQueue(ctx context.Context) {
	ctx, cancel := cleanupContext(ctx)
	defer cancel()
	if claimed := w.finishPendingClaim(ctx); claimed != nil {
		w.client.releaseCheckout(ctx, claimed.Value)
		return
	}
	if w.ticket.Handle != "" {
		_, _ = w.client.LeaveQueue(ctx, w.ticket.ID, w.ticket.Handle)
	}
}

// letHoldersGoFirst pauses before the caller queues again, if err says that the cluster has "forgotten" the ticket
// because it was restored from a backup.
//
// Such a cluster has also forgotten recent leases, so their seats look free although programs still use them. The
// programs check out again at their next renewal (rule K14), and the pause gives them time for that. Tickets further
// back pause a little longer, so that the queue keeps its order.
func (w *ticketWaiter) letHoldersGoFirst(ctx context.Context, err error) {
	const (
		perTicket          = 200 * time.Millisecond
		maxAhead           = 300
		maxRenewalInterval = 20 * time.Minute
	)
	if e, ok := errors.AsType[*Error](err); ok && e.Facts["cause"] == apiv1.Text("forgotten") {
		renewalInterval := min(w.leaseTime/renewalsPerTTL, maxRenewalInterval)
		queueDelay := time.Duration(min(w.ticket.Ahead, maxAhead)) * perTicket
		sleep(ctx, renewalInterval+maxElectionTime+queueDelay)
	}
}

// IsTicketLost reports whether a request failed because its ticket has expired or was dropped, so that its holder
// should queue again. It is false if somebody has cancelled the ticket (rule Q12).
func IsTicketLost(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && (e.Code == apiv1.CodeTicketNotFound ||
		e.Code == apiv1.CodeTicketGone && e.Facts["cause"] != apiv1.Text("cancelled"))
}

// ForTicket makes Explain say what a ticket of the checkout's user and host is waiting for.
func ForTicket(id uint64) ReadOption {
	return func(q url.Values) { q.Set("ticket", strconv.FormatUint(id, 10)) }
}

// FrontOfQueue makes Tickets return only the first waiting tickets, in queue order.
func FrontOfQueue() ReadOption { return func(q url.Values) { q.Set("front", "true") } }

// InQueueOrder makes Tickets split its pages by queue order, and also list the waiting users. The
// cursor is then the number of tickets to skip.
func InQueueOrder() ReadOption { return func(q url.Values) { q.Set("in_order", "true") } }

// isTemporary reports whether a request got no decision, so that it may succeed if it is simply retried later. Every
// failure counts, unless a node has rejected the request or the client itself has found it hopeless.
func isTemporary(err error) bool {
	e, ok := errors.AsType[*Error](err)
	if !ok {
		return false
	}
	switch e.Code {
	case apiv1.CodeUnsupported, apiv1.CodeBadRequest, apiv1.CodeForbidden, CodeUnproven, CodeKeyMistyped:
		return false
	case CodeBadAnswer, apiv1.CodeOutcomeUnknown:
		return true // the status may be that of a proxy or a login page
	}
	return e.Status/100 != 4 || e.Status == http.StatusTooManyRequests || e.Status == http.StatusRequestTimeout
}

// MaxWait is the longest time that WaitTicket can wait.
const MaxWait = 60 * time.Second

// WaitTicket waits until a ticket's position changes or it gets an offer, and then returns the
// ticket (rule Q3). It returns at once if there already is an offer, and after wait at the latest.
// wait is in whole seconds, up to MaxWait. Waiting does not keep the ticket alive, so call
// KeepTicket in between.
func (c *Client) WaitTicket(
	ctx context.Context, id uint64, wait time.Duration, options ...ReadOption,
) (*Answer[apiv1.Ticket], error) {
	return call[apiv1.Ticket](ctx, c, ticketPoll(id, wait, options...))
}

func ticketPoll(id uint64, wait time.Duration, options ...ReadOption) *request {
	r := routeGetTicket.read(options, id)
	r.longPollTime = min(max(wait, 0), MaxWait).Truncate(time.Second)
	r.query.Set("wait", strconv.Itoa(int(r.longPollTime/time.Second)))
	return r
}

// ClaimOffer turns a ticket's offer into a lease. The lease has the same handle as the ticket (rule
// Q2).
func (c *Client) ClaimOffer(ctx context.Context, id uint64, handle string) (*Answer[apiv1.CheckoutDone], error) {
	return c.claim(ctx, id, handle, nil)
}

// claim claims an offer. If wanted is set, a proof must be for those seats. Unproven seats are released again.
func (c *Client) claim(
	ctx context.Context, id uint64, handle string, wanted *seatSpec,
) (*Answer[apiv1.CheckoutDone], error) {
	r := routeClaimOffer.write(ctx, id).with(apiv1.Held{Handle: handle})
	r.checkResponse = requireProof
	if wanted != nil {
		r.checkResponse = wanted.checkResponse
	}
	answer, err := call[apiv1.CheckoutDone](ctx, c, r)
	c.releaseUnproven(ctx, err, nil)
	return answer, err
}
