package run

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/desktop"
	"github.com/licet/licet/internal/desktop/rig"
)

// heldSeats is a running job's view of its seats. The methods without a comment are those of client.Seat.
type heldSeats interface {
	Lost() <-chan struct{}
	Err() error
	Left() time.Duration
	Events() <-chan client.SeatEvent
	IdleAfter() time.Duration
	Active()
	// hasResource reports whether any seat is a shared resource.
	hasResource() bool
	// environ returns the job's environment, given the one that it would inherit.
	environ(inherited []string) []string
	// noteWait reports a wait in the middle of the job: the events SeatWaiting and SeatRegained.
	noteWait(e client.SeatEvent)
	// describeEndedPool says which of the job's pools was deleted or has expired. It is empty if licet knows of none.
	describeEndedPool() string
}

// seatSet checks out and holds all seats of a job. Each request has a goroutine (wait.go), which sends updates to
// eventLoop. That loop decides what to request and what to release next (turn.go), both before the job starts and
// after a suspension. A job that waits too long for one product yields: it releases its other seats for the time being.
type seatSet struct {
	session *command.Session
	client  *client.Client
	// requests are in checkout order. mainProduct is the PRODUCT argument, as opposed to those of --also.
	requests    []*productRequest
	mainProduct string
	// onOutage is called with the reason why the cluster is unavailable, and reports whether to keep waiting.
	// requestedAt is when the job first asked for a seat.
	onOutage    func(error) bool
	requestedAt time.Time
	// ready is closed when the job may start, and done when all seats have been released.
	ready, done chan struct{}
	// lost is cancelled, with the cause, when the job can't get or keep its seats.
	lost     context.Context
	markLost context.CancelCauseFunc
	cancel   context.CancelFunc
	updates  chan seatUpdate
	events   chan client.SeatEvent

	// Only eventLoop uses the fields below, until done is closed. awaited is the request that the job is waiting for,
	// or nil while the job has all its seats.
	started bool
	awaited *productRequest
	waitState
}

// productRequest is a job's request for seats of one product, with its current state.
type productRequest struct {
	checkout apiv1.Checkout
	// group is the same for requests that can compete for the same seats.
	group string
	seat  atomic.Pointer[desktop.Seat]
	// initialLease is the lease with which the job started.
	initialLease apiv1.Lease
	// queuedPool is the pool of its last ticket, or nil if it has had none.
	queuedPool atomic.Pointer[string]

	// Only eventLoop uses the fields below. stop is nil unless a goroutine checks out or holds the seat. regaining is
	// true while the seat is getting a new lease.
	stop      func()
	regaining bool
	// waiting is true while the request is queued, and outOfService if the resource that it waits for is disabled.
	waiting, outOfService bool
	// keptTicket is true if the request stayed queued while the job yielded its other seats. hadSeat is true once the
	// request has been granted.
	keptTicket, hadSeat bool
}

// seatUpdate is a message from a request's goroutine to eventLoop. One of the fields after request is set.
type seatUpdate struct {
	request *productRequest
	seat    *desktop.Seat
	err     error
	event   client.SeatEvent
	// ticket means that the request has to wait. It points to an empty ticket in a wait for a borrowed seat.
	ticket *apiv1.Ticket
}

// startSeatSet starts to check out seats in the given order. The caller closes the set.
func startSeatSet(
	s *command.Session, c *client.Client, requests []*productRequest, onOutage func(error) bool,
) *seatSet {
	set := &seatSet{
		session:     s,
		client:      c,
		requests:    requests,
		mainProduct: s.Args[1],
		onOutage:    onOutage,
		requestedAt: time.Now(),
		ready:       make(chan struct{}),
		done:        make(chan struct{}),
		updates:     make(chan seatUpdate),
		events:      make(chan client.SeatEvent),
	}
	// A signal must not release the seats: they are held until the job has ended.
	ctx := context.WithoutCancel(s.Ctx())
	set.lost, set.markLost = context.WithCancelCause(ctx)
	ctx, set.cancel = context.WithCancel(ctx)
	go set.eventLoop(ctx)
	return set
}

// close releases all seats, and leaves the queue.
func (set *seatSet) close() {
	set.cancel()
	<-set.done
}

func (set *seatSet) eventLoop(ctx context.Context) {
	defer close(set.done)
	for ctx.Err() == nil {
		if set.lost.Err() == nil {
			set.advance(ctx)
		}
		select {
		case <-ctx.Done():
		case update := <-set.updates:
			if ctx.Err() == nil {
				set.handleUpdate(ctx, update)
			}
		case <-set.yieldTimer:
			set.yieldSeats()
		case <-set.pauseTimer:
			set.pauseTimer = nil // advance may send requests again
		}
	}
	set.release(set.requests...)
}

// advance requests the first seat that is missing. If the job has all its seats, advance lets the job start or resume.
func (set *seatSet) advance(ctx context.Context) {
	if i := slices.IndexFunc(set.requests, (*productRequest).lacksSeat); i >= 0 {
		set.requestNext(ctx, set.requests[i])
		return
	}
	if set.awaited != nil {
		confirmed := set.confirmSeats(ctx)
		if !confirmed {
			// A seat was lost during the wait. Request it again, unless the job has failed.
			if set.lost.Err() == nil && ctx.Err() == nil {
				set.advance(ctx)
			}
			return
		}
	}
	switch {
	case !set.started:
		for _, req := range set.requests {
			req.initialLease = req.seat.Load().Lease()
			set.noteGranted(req.initialLease)
		}
		set.started = true
		set.endWait()
		close(set.ready)
	case set.awaited != nil:
		set.endWait()
		set.forwardEvent(ctx, client.SeatEvent{Kind: client.SeatRegained})
	}
}

// endWait resets the state of a finished wait. The job may have to wait again after a suspension.
func (set *seatSet) endWait() {
	set.awaited = nil
	set.waitState = waitState{}
	for _, req := range set.requests {
		req.keptTicket = false
	}
}

// confirmSeats starts the leases of a job with several products, and reports whether the job still has them all.
// Without this check, a seat that was revoked during the wait would seem valid until its next renewal. Starting a lease
// also gives it a home node, which keeps the lease alive during a network partition.
func (set *seatSet) confirmSeats(ctx context.Context) bool {
	if len(set.requests) == 1 {
		return true
	}
	for i, req := range set.requests {
		seat := req.seat.Load()
		keepWaiting := func(err error) bool { return req.checkout.Queue && seat.Left() > 0 && set.onOutage(err) }
		err := set.client.RetryInOutage(client.WithOutageHandler(ctx, keepWaiting), func() error {
			return seat.Start(ctx)
		})
		if err == nil {
			continue
		}
		if ctx.Err() == nil {
			set.handleUpdate(ctx, seatUpdate{request: req, err: err})
		}
		if !set.started {
			// The earlier leases have home nodes now. If the job kept them, and a partition began while it waits, their
			// seats would stay taken without being used.
			set.release(set.requests[:i]...)
		}
		return false
	}
	return true
}

// handleUpdate applies an update from a request.
func (set *seatSet) handleUpdate(ctx context.Context, update seatUpdate) {
	switch req := update.request; {
	case update.seat != nil:
		// A job that resumes must get back the shared resources with which it started.
		if err := rig.CheckSame(req.initialLease, update.seat.Lease()); err != nil {
			set.fail(fmt.Errorf("%w: %w", client.ErrLost, err))
			return
		}
		req.seat.Store(update.seat)
		set.markGranted(req)
	case update.ticket != nil:
		set.markWaiting(req, update.ticket.OutOfService != "")
	case update.err != nil:
		set.handleRequestError(req, update.err)
	default:
		set.handleSeatEvent(ctx, req, update.event)
	}
}

// handleRequestError handles a failed checkout or the loss of a seat. The job fails, unless the checkout may be
// retried, or the seat was lost before the job started.
func (set *seatSet) handleRequestError(req *productRequest, err error) {
	checkoutFailed := req.seat.Load() == nil
	seatLost := !checkoutFailed
	switch {
	case checkoutFailed && set.mayRetry(req, err):
		set.retryLater(req)
	case checkoutFailed && set.started:
		// The running job could not get its seat back.
		set.fail(fmt.Errorf("%w: %w", client.ErrLost, err))
	case seatLost && !set.started:
		set.session.Note("%s: %v; the job has not started yet, and is queuing again",
			req.checkout.Product, trimFullStop(err.Error()))
		set.release(req)
	default:
		// Either the checkout was denied before the start, or the running job has lost its seat.
		set.awaited = req
		set.fail(err)
	}
}

// fail stops all further checkouts. The job keeps the seats that it has until it ends.
func (set *seatSet) fail(cause error) {
	set.markLost(cause)
	set.yieldTimer, set.pauseTimer = nil, nil
}

// handleSeatEvent acts on an event of a seat.
func (set *seatSet) handleSeatEvent(ctx context.Context, req *productRequest, e client.SeatEvent) {
	switch e.Kind {
	case client.SeatRegained:
		set.markGranted(req)
		return
	case client.SeatLapsed, client.SeatReleased, client.SeatWaiting:
		req.regaining = true
	}
	// The job gets the event first, so that it is paused before its other seats are released.
	set.forwardEvent(ctx, e)
	// Waiting can make the job release its other seats. That is pointless during an outage, because no other job could
	// check them out.
	if e.Kind == client.SeatWaiting && !desktop.Unanswered(e.Err) {
		set.markWaiting(req, e.Ticket != nil && e.Ticket.OutOfService != "")
	}
}

func (set *seatSet) forwardEvent(ctx context.Context, e client.SeatEvent) {
	if set.started {
		select {
		case set.events <- e:
		case <-ctx.Done():
		}
	}
}

func (set *seatSet) Lost() <-chan struct{}           { return set.lost.Done() }
func (set *seatSet) Err() error                      { return context.Cause(set.lost) }
func (set *seatSet) Events() <-chan client.SeatEvent { return set.events }

func (set *seatSet) Left() time.Duration {
	left := time.Duration(math.MaxInt64)
	for _, req := range set.requests {
		seat := req.seat.Load()
		if seat == nil {
			return 0
		}
		left = min(left, seat.Left())
	}
	return left
}

// singleSeat returns the seat of a job with one product, or nil. Only such a job can be idle. A job with a license and
// a test rig, for example, would have to give up the rig while it waits to get the license back.
func (set *seatSet) singleSeat() *desktop.Seat {
	if len(set.requests) > 1 {
		return nil
	}
	return set.requests[0].seat.Load()
}

func (set *seatSet) IdleAfter() time.Duration {
	if seat := set.singleSeat(); seat != nil {
		return seat.IdleAfter()
	}
	return 0
}

func (set *seatSet) Active() {
	if seat := set.singleSeat(); seat != nil {
		seat.Active()
	}
}

func (set *seatSet) hasResource() bool {
	return slices.ContainsFunc(set.requests, func(req *productRequest) bool {
		return req.initialLease.SeatNumbers != nil
	})
}

func (set *seatSet) noteWait(e client.SeatEvent) {
	if e.Kind == client.SeatRegained {
		set.session.Note("the program has a seat again")
	}
}
