package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// leaveWithin limits the clean-up after a cancelled call. It can be short, because an abandoned
// ticket or lease expires anyway.
const leaveWithin = 3 * time.Second

// longestPoll limits a poll for an offer, because a node reports that it is isolated only when a poll begins.
const longestPoll = 15 * time.Second

// Await waits until a ticket gets an offer, and claims it (rules Q2, Q3). While it waits, it keeps
// the ticket alive, passes the ticket's current state to each onTicket function, and retries through
// outages. If ctx is done first, the ticket stays in the queue until it expires. Most programs
// should use Hold, which also leaves the queue when cancelled and renews the lease.
func (c *Client) Await(
	ctx context.Context, ticket apiv1.Ticket, onTicket ...func(apiv1.Ticket),
) (*Answer[apiv1.CheckoutDone], error) {
	w := waiting{c: c, ticket: ticket, wanted: seatsOfTicket(ticket), onTicket: onTicket}
	return w.wait(ctx)
}

// waiting holds the state of a wait for a ticket's offer.
type waiting struct {
	c        *Client
	ticket   apiv1.Ticket
	wanted   seats
	onTicket []func(apiv1.Ticket)
	// each is the time between keep-alives. kept is when the last one was sent, on the client's
	// clock.
	each, kept time.Duration
	// leaseTime is the pool's default lease time.
	leaseTime time.Duration
	// claim is the request id of the pending claim. sent is when it was first sent, on the client's
	// clock.
	claim string
	sent  time.Duration
	done  *Answer[apiv1.CheckoutDone]
}

func (w *waiting) wait(ctx context.Context) (*Answer[apiv1.CheckoutDone], error) {
	if w.ticket.Handle == "" {
		return nil, &Error{
			Code: apiv1.CodeNotTicketHolder, Status: http.StatusForbidden,
			Detail: fmt.Sprintf("Ticket %d of %s was queued from host %s.",
				w.ticket.ID, w.ticket.User, w.ticket.Client),
			Next: "Wait for the seat on that host, or leave the queue from there.",
		}
	}
	w.kept = w.c.clock()
	w.say()
	handle := outageHandler(ctx)
	for failed := 0; ; {
		err := w.step(ctx)
		switch {
		case err == nil && w.done != nil:
			return w.done, nil
		case err == nil:
			failed = 0
			w.say()
		case !isTemporary(err), ctx.Err() != nil, handle != nil && !handle(err), !sleep(ctx, backOff(failed)):
			return nil, err
		default:
			failed++
		}
	}
}

// say passes the ticket to the onTicket functions, without its secret handle.
func (w *waiting) say() {
	shown := w.ticket
	shown.Handle = ""
	for _, report := range w.onTicket {
		report(shown)
	}
}

// step makes the next request for the ticket: it reads the TTL, claims the offer, polls, or sends a
// keep-alive.
func (w *waiting) step(ctx context.Context) error {
	if w.each == 0 {
		return w.learn(ctx)
	}
	if w.ticket.State == apiv1.TicketStateOffered {
		return w.take(ctx)
	}
	if left := min(w.each-(w.c.clock()-w.kept), longestPoll); left >= time.Second {
		// Time out early, so that a hung node can't make us miss the keep-alive.
		ctx, cancel := context.WithTimeout(ctx, left+w.each/2)
		defer cancel()
		return w.now(w.c.WaitTicket(ctx, w.ticket.ID, left, WithHandle(w.ticket.Handle), FailIfIsolated()))
	}
	sent := w.c.clock()
	keep := routeKeepTicket.write(ctx, w.ticket.ID).with(apiv1.Held{Handle: w.ticket.Handle})
	keep.hurried = true
	err := w.now(call[apiv1.Ticket](ctx, w.c, keep))
	if err == nil {
		w.kept = sent
	}
	return err
}

// learn reads the pool's ticket TTL. Keep-alives go out every third of it, so a late one still
// arrives in time.
func (w *waiting) learn(ctx context.Context) error {
	pool, err := w.c.Pool(ctx, w.ticket.Pool)
	if e, ok := errors.AsType[*Error](err); ok && e.Meta.Endpoint != "" && isTemporary(err) {
		// Reading the pool needs a valid sign-in, but keeping the ticket doesn't (rule K6).
		_, _ = w.c.KeepTicket(ctx, w.ticket.ID, w.ticket.Handle)
	}
	if err != nil {
		return err
	}
	w.each = max(seconds(pool.Value.Definition.TicketTTL)/3, time.Second)
	w.leaseTime = seconds(pool.Value.Definition.TTLDefault)
	own := *w.c
	own.attempt = min(own.attempt, w.each/2)
	w.c = &own
	return nil
}

func (w *waiting) now(a *Answer[apiv1.Ticket], err error) error {
	if err == nil {
		if a.Value.Pool != w.ticket.Pool && a.Value.State == apiv1.TicketStateWaiting {
			// The ticket has moved to a pool that may have another ticket TTL (rule Q7).
			w.each = 0
		}
		handle := w.ticket.Handle
		w.ticket = a.Value
		w.ticket.Handle = handle
	}
	return err
}

// take claims the offer. It reuses the request id until the outcome is known (rule E2).
func (w *waiting) take(ctx context.Context) error {
	if w.claim == "" {
		w.claim, w.sent = newRequestID(), w.c.clock()
	}
	a, err := w.c.claim(WithRequestID(ctx, w.claim), w.ticket.ID, w.ticket.Handle, &w.wanted)
	switch {
	case err == nil:
		w.done = a
	case CodeOf(err) == apiv1.CodeNotOffered:
		// The pool was deactivated or changed. The offer is withdrawn, but the ticket keeps its
		// place.
		w.claim = ""
		w.ticket.State = apiv1.TicketStateWaiting
		err = nil
	}
	return err
}

// leave tries to give up the ticket or decline its offer. If a pending claim has succeeded, it
// returns the seats instead.
func (w *waiting) leave(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveWithin)
	defer cancel()
	if w.claim != "" {
		if a, err := w.c.claim(WithRequestID(ctx, w.claim), w.ticket.ID, w.ticket.Handle, &w.wanted); err == nil {
			w.c.putBack(ctx, a.Value)
			return
		}
	}
	if w.ticket.Handle != "" {
		_, _ = w.c.LeaveQueue(ctx, w.ticket.ID, w.ticket.Handle)
	}
}

// letHoldersGoFirst pauses if a restore has lost the ticket. The seats that it waited for look free until their
// programs have checked out again, which they do with their next renewal (rule K14). Tickets further back pause a
// little longer, so that the queue keeps its order.
func (w *waiting) letHoldersGoFirst(ctx context.Context, err error) {
	const perTicket, longest = 200 * time.Millisecond, 20 * time.Minute
	if e, ok := errors.AsType[*Error](err); ok && e.Facts["cause"] == apiv1.Text("forgotten") {
		ahead := time.Duration(min(w.ticket.Ahead, 300)) * perTicket
		sleep(ctx, min(w.leaseTime/renewals, longest)+election+ahead)
	}
}

// isTemporary reports whether the same request may succeed if it is simply retried later.
func isTemporary(err error) bool {
	var e *Error
	switch {
	case !errors.As(err, &e), e.Code == apiv1.CodeUnsupported:
		return false
	case e.Code == CodeUnreachable, e.Code == CodeUntrusted, e.Code == apiv1.CodeOutcomeUnknown:
		return true
	}
	return e.Status >= 500 || e.Status == http.StatusTooManyRequests
}
