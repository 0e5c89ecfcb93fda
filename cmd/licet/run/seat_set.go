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
	"github.com/licet/licet/client/desktop"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/desktop/rig"
)

// seatSet checks out and holds all seats of a job of `licet run`. Each request has a goroutine (wait.go), which sends
// updates to eventLoop. After each update, advance takes the next step. For a job that needs cad and solver:
//
//	update             next step                                  awaitedRequest
//	(none yet)         request cad                                cad
//	cad is granted     request solver                             solver
//	solver is queued   keep cad, and start yieldTimer             solver
//	solver is granted  confirm both seats, and let the job start  nil
//
// If yieldTimer fires first, the job yields: it releases cad for other jobs, and requests it again later. turn.go
// decides what to request and release.
//
// A started job waits again if a lease ends while the job is suspended or idle, or can't be renewed in an outage. Its
// program is then paused until the job has all its seats back.
type seatSet struct {
	session *command.Session
	client  *client.Client
	cluster *desktop.Cluster
	// requests are in checkout order. mainProduct is the PRODUCT argument, as opposed to those of --also.
	requests    []*productRequest
	mainProduct string
	// connection is the connection file from which client was made. dropsOldClient is true while the job switches to
	// another file, when a check-in is expected to fail.
	connection     connection.File
	dropsOldClient atomic.Bool
	// onOutage is called with the reason why the cluster is unavailable, and reports whether to keep waiting.
	onOutage func(error) bool
	// requestedAt is when the job first asked for a seat.
	requestedAt time.Time
	// ready is closed when the job may start, and done when all seats have been released.
	ready, done chan struct{}
	// lostCtx is cancelled, with the cause, when the job can't get or keep its seats.
	lostCtx  context.Context
	markLost context.CancelCauseFunc
	// stopEventLoop ends eventLoop, which reads updates from the requests and sends events to the job.
	stopEventLoop context.CancelFunc
	updates       chan seatUpdate
	events        chan client.SeatEvent

	// Only eventLoop uses the fields below, until done is closed.

	// jobStarted is true once ready is closed.
	jobStarted bool
	// pausesInOutage is true once a job has started that waits for the end of an outage instead of losing its seats.
	pausesInOutage bool
	// awaitedRequest is the request that the job is waiting for, or nil while the job has all its seats. requestNext
	// sets it. After a denial, it is the denied request, for the error message.
	awaitedRequest *productRequest
	// waitState has yieldTimer, and requestDelayTimer, which holds back new requests while it runs.
	waitState
}

// productRequest is a job's request for seats of one product, with its current state.
type productRequest struct {
	checkout apiv1.Checkout
	// names has the name of each of the checkout's parts, or one name if it has no parts.
	names []string
	// group is the same for requests that can compete for the same seats.
	group string
	seat  atomic.Pointer[desktop.Seat]
	// initialLease is the lease with which the job started.
	initialLease apiv1.Lease
	// ticket is the request's latest ticket, or nil if it never had one.
	ticket atomic.Pointer[apiv1.Ticket]

	// Only eventLoop uses the fields below. stopGoroutine is nil unless a goroutine checks out or holds the seat.
	stopGoroutine func()
	// regainingLease is true while seat has no lease, and is to get a new one. The request then lacks a seat.
	regainingLease bool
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
	// ticket means that the request has to wait. It is an empty ticket if the request is in no queue, but waits for a
	// seat that this host has borrowed and another job is using.
	ticket *apiv1.Ticket
}

// startSeatSet starts to check out seats in the given order. The caller closes the set.
func startSeatSet(
	s *command.Session, c *client.Client, requests []*productRequest, onOutage func(error) bool,
) *seatSet {
	set := &seatSet{
		session:     s,
		client:      c,
		cluster:     clusterOf(s, c),
		requests:    requests,
		mainProduct: s.Args[1],
		onOutage:    onOutage,
		requestedAt: time.Now(),
		ready:       make(chan struct{}),
		done:        make(chan struct{}),
		updates:     make(chan seatUpdate),
		events:      make(chan client.SeatEvent),
	}
	set.connection, _ = s.ConnectionFile() // a desktop with an offline seat has none
	// A signal must not release the seats: they are held until the job has ended.
	ctx := context.WithoutCancel(s.Ctx())
	set.lostCtx, set.markLost = context.WithCancelCause(ctx)
	ctx, set.stopEventLoop = context.WithCancel(ctx)
	go set.eventLoop(ctx)
	return set
}

// close releases all seats, and leaves the queue.
func (set *seatSet) close() {
	set.stopEventLoop()
	<-set.done
}

func (set *seatSet) eventLoop(ctx context.Context) {
	defer close(set.done)
	for ctx.Err() == nil {
		if !set.hasFailed() {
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
		case <-set.requestDelayTimer:
			set.requestDelayTimer = nil // advance may send requests again
		case <-set.reconnectTicks:
			set.followConnectionFile(ctx)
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
	wasWaiting := set.awaitedRequest != nil
	if wasWaiting && !set.confirmSeats(ctx) {
		// A seat was lost during the wait. Unless the job has failed, that seat now counts as missing, so the second
		// call requests it and returns.
		if !set.hasFailed() && ctx.Err() == nil {
			set.advance(ctx)
		}
		return
	}
	switch {
	case !set.jobStarted:
		for _, req := range set.requests {
			req.initialLease = req.seat.Load().Lease()
			set.noteGranted(req.initialLease)
		}
		set.jobStarted = true
		set.pausesInOutage = !set.hasSharedResource()
		for _, req := range set.requests {
			set.protectFromOutage(req)
		}
		set.endWait()
		close(set.ready)
	case wasWaiting:
		set.endWait()
		set.forwardEvent(ctx, client.SeatEvent{Kind: client.SeatRegained})
	}
}

// protectFromOutage makes a request's seat outlast an outage, if the job can be paused meanwhile.
func (set *seatSet) protectFromOutage(req *productRequest) {
	if set.pausesInOutage {
		req.seat.Load().PauseInOutage()
	}
}

func (set *seatSet) hasFailed() bool { return set.lostCtx.Err() != nil }

// endWait resets the state of a finished wait. The job may have to wait again after a suspension.
func (set *seatSet) endWait() {
	set.awaitedRequest = nil
	set.waitState = waitState{}
	for _, req := range set.requests {
		req.keptTicket = false
	}
}

// confirmSeats tells the cluster that the job starts to use its seats, and reports whether the job still has them all.
// Without this check, a seat that was revoked while the job waited for another would seem valid until its next renewal.
func (set *seatSet) confirmSeats(ctx context.Context) bool {
	if len(set.requests) == 1 {
		return true // the only seat has just been granted
	}
	for i, req := range set.requests {
		// If the job is willing to queue, retry through an outage for as long as the lease lasts.
		seat := req.seat.Load()
		keepWaiting := func(err error) bool { return req.checkout.Queue && seat.Left() > 0 && set.onOutage(err) }
		start := func() error { return seat.Start(ctx) }
		err := set.client.RetryInOutage(client.WithOutageHandler(ctx, keepWaiting), start)
		if err == nil {
			continue
		}
		switch {
		case ctx.Err() != nil:
		case set.pausesInOutage && desktop.IsUnanswered(err):
			set.release(req) // the job stays paused, and checks out again
		default:
			set.handleUpdate(ctx, seatUpdate{request: req, err: err}) // as if its goroutine had reported the loss
		}
		if !set.jobStarted {
			// A confirmed lease stays alive during a network partition. The job has to wait again, so release the
			// leases confirmed so far, or a partition could keep their seats taken without any use.
			set.release(set.requests[:i]...)
		}
		return false
	}
	return true
}

func (set *seatSet) handleUpdate(ctx context.Context, update seatUpdate) {
	switch req := update.request; {
	case update.seat != nil:
		// A job that resumes must get back the shared resources with which it started.
		if err := rig.CheckSame(req.initialLease, update.seat.Lease()); err != nil {
			set.fail(fmt.Errorf("%w: %w", client.ErrLost, err))
			return
		}
		req.seat.Store(update.seat)
		set.protectFromOutage(req)
		set.markGranted(req)
	case update.ticket != nil:
		set.beginWaiting(req, update.ticket.OutOfService != "")
	case update.err != nil:
		if !set.survivesByReconnecting(ctx, req, update.err) {
			set.handleRequestError(req, update.err)
		}
	default:
		set.handleSeatEvent(ctx, req, update.event)
	}
}

// handleRequestError handles a failed checkout or the loss of a seat. The job fails, unless the checkout may be
// retried, or the seat was lost before the job started.
func (set *seatSet) handleRequestError(req *productRequest, err error) {
	checkoutFailed := req.seat.Load() == nil
	switch {
	case checkoutFailed && set.mayRetry(req, err):
		set.retryLater(req)
	case checkoutFailed && set.jobStarted:
		// The running job could not get its seat back.
		set.fail(fmt.Errorf("%w: %w", client.ErrLost, err))
	case !checkoutFailed && !set.jobStarted:
		set.session.Note("%s: %v; the job has not started yet, and is queuing again",
			req.checkout.Product, trimFullStop(err.Error()))
		set.release(req)
	default:
		// Either the checkout was denied before the start, or the running job has lost its seat.
		set.awaitedRequest = req
		set.fail(err)
	}
}

// fail stops all further checkouts. The job keeps the seats that it has until it ends.
func (set *seatSet) fail(cause error) {
	set.markLost(cause)
	set.yieldTimer, set.requestDelayTimer, set.reconnectTicks = nil, nil, nil
}

// handleSeatEvent follows a seat that loses its lease for a while, and gets a new one by itself:
//
//	SeatLapsed    the lease ran out while the job was suspended, or in an outage
//	SeatReleased  the lease was released because the job was idle
//	SeatWaiting   the job needs the seat again, but has to wait
//	SeatRegained  the seat has a lease again
//
// The job gets every event except SeatRegained, which would resume it while other seats may still be missing.
// advance sends that event once all seats are back.
func (set *seatSet) handleSeatEvent(ctx context.Context, req *productRequest, e client.SeatEvent) {
	switch e.Kind {
	case client.SeatRegained:
		set.markGranted(req)
		return
	case client.SeatLapsed, client.SeatReleased, client.SeatWaiting:
		req.regainingLease = true
	}
	// The job gets the event first, so that it is paused before its other seats are released.
	set.forwardEvent(ctx, e)
	if e.Kind == client.SeatWaiting && e.Err != nil {
		set.watchConnectionFile()
	}
	// beginWaiting can make the job release its other seats. That is pointless during an outage, because no other job
	// could check them out.
	if e.Kind == client.SeatWaiting && !desktop.IsUnanswered(e.Err) {
		set.beginWaiting(req, e.Ticket != nil && e.Ticket.OutOfService != "")
	}
}

func (set *seatSet) forwardEvent(ctx context.Context, e client.SeatEvent) {
	if set.jobStarted {
		select {
		case set.events <- e:
		case <-ctx.Done():
		}
	}
}

// Err says why the job can't get or keep its seats.
func (set *seatSet) Err() error { return context.Cause(set.lostCtx) }

// left is how long the job may keep running without a renewal.
func (set *seatSet) left() time.Duration {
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

// singleSeat returns the seat of a job with one product, or nil. Only such a job releases its seat when it is idle.
// If a job with a license and a test rig did so, it would have to give up the rig while it waits for the license again.
func (set *seatSet) singleSeat() *desktop.Seat {
	if len(set.requests) > 1 {
		return nil
	}
	return set.requests[0].seat.Load()
}

func (set *seatSet) hasSharedResource() bool {
	return slices.ContainsFunc(set.requests, func(req *productRequest) bool {
		return isSharedResourceLease(req.initialLease)
	})
}
