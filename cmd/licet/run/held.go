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
type held interface {
	Lost() <-chan struct{}
	Err() error
	Left() time.Duration
	Events() <-chan client.SeatEvent
	IdleAfter() time.Duration
	Active()
	// own reports whether any seat is a shared resource.
	own() bool
	// environ returns the job's environment, given the one that it would inherit.
	environ(inherited []string) []string
	// noteWait reports a wait in the middle of the job: the events SeatWaiting and SeatRegained.
	noteWait(e client.SeatEvent)
	// poolGone says which of the job's pools was deleted or has expired. It is empty if licet knows of none.
	poolGone() string
}

// seatSet checks out and holds all seats of a job. Each request has a goroutine (wait.go), which sends updates to
// eventLoop. That loop decides what to request and what to release next (turn.go), both before the job starts and
// after a suspension.
type seatSet struct {
	s *command.Session
	c *client.Client
	// requests are in checkout order. mainProduct is the PRODUCT argument, as opposed to those of --also.
	kinds []*seatKind
	first string
	// onOutage is called with the reason why the job waits for the cluster. requestedAt is when it first asked for a
	// seat.
	outage func(error) bool
	begun  time.Time
	// ready is closed when the job may start, and done when all seats have been released.
	complete, over chan struct{}
	// lost is cancelled, with the cause, when the job can't get or keep its seats.
	lost   context.Context
	lose   context.CancelCauseFunc
	end    context.CancelFunc
	news   chan seatNews
	events chan client.SeatEvent

	// Only eventLoop uses the fields below, until done is closed. awaited is nil while the job has all its seats.
	started bool
	awaited *seatKind
	turns
}

// productRequest is a job's request for seats of one product, with its current state.
type seatKind struct {
	ask apiv1.Checkout
	// group is the same for requests that can compete for the same seats.
	group string
	seat  atomic.Pointer[desktop.Seat]
	// began is the lease with which the job started.
	began apiv1.Lease
	// queued is the pool of its last ticket, or nil if it has had none.
	queued atomic.Pointer[string]

	// Only eventLoop uses the fields below. stop is nil unless a goroutine checks out or holds the seat. regaining is
	// true while the seat is getting a new lease.
	stop func()
	away bool
	// waiting is true while the request is queued, and outOfService if the resource that it waits for is disabled.
	waits, broken bool
	// keptTicket is true if the request stayed queued while the job yielded its other seats. hadSeat is true once the
	// request has been granted.
	kept, had bool
}

// seatUpdate is a message from a request's goroutine to eventLoop. One of the fields after request is set.
type seatNews struct {
	of    *seatKind
	seat  *desktop.Seat
	err   error
	event client.SeatEvent
	// ticket means that the request has to wait. It points to an empty ticket in a wait for a borrowed seat.
	waits *apiv1.Ticket
}

// startSeatSet starts to check out seats in the given order. The caller closes the set.
func takeSeats(s *command.Session, c *client.Client, kinds []*seatKind, outage func(error) bool) *seatSet {
	x := &seatSet{
		s:        s,
		c:        c,
		kinds:    kinds,
		first:    s.Args[1],
		outage:   outage,
		begun:    time.Now(),
		complete: make(chan struct{}),
		over:     make(chan struct{}),
		news:     make(chan seatNews),
		events:   make(chan client.SeatEvent),
	}
	// A signal must not release the seats: they are held until the job has ended.
	ctx := context.WithoutCancel(s.Ctx())
	x.lost, x.lose = context.WithCancelCause(ctx)
	ctx, x.end = context.WithCancel(ctx)
	go x.keep(ctx)
	return x
}

// close releases all seats, and leaves the queue.
func (x *seatSet) close() {
	x.end()
	<-x.over
}

func (x *seatSet) keep(ctx context.Context) {
	defer close(x.over)
	for ctx.Err() == nil {
		if x.lost.Err() == nil {
			x.advance(ctx)
		}
		select {
		case <-ctx.Done():
		case n := <-x.news:
			if ctx.Err() == nil {
				x.handleNews(ctx, n)
			}
		case <-x.giveWay:
			x.yield()
		case <-x.pause:
			x.pause = nil
		}
	}
	x.release(x.kinds...)
}

// advance takes the first seat that is missing, or else lets the job run.
func (x *seatSet) advance(ctx context.Context) {
	switch i := slices.IndexFunc(x.kinds, (*seatKind).missing); {
	case i >= 0:
		x.pursue(ctx, x.kinds[i])
	case x.awaited != nil && !x.confirm(ctx):
		if x.lost.Err() == nil && ctx.Err() == nil {
			x.advance(ctx)
		}
	case !x.started:
		for _, k := range x.kinds {
			k.began = k.seat.Load().Lease()
			x.noteGranted(k.began)
		}
		x.started = true
		x.endWait()
		close(x.complete)
	case x.awaited != nil:
		x.endWait()
		x.forwardEvent(ctx, client.SeatEvent{Kind: client.SeatRegained})
	}
}

// endWait forgets the wait that is over, so that one after a suspension starts afresh.
func (x *seatSet) endWait() {
	x.awaited, x.turns = nil, turns{}
	for _, k := range x.kinds {
		k.kept = false
	}
}

// confirmSeats starts the leases of a job with several products, which gives them their home nodes. It reports
// whether the job still has them all. A seat that was revoked during the wait would otherwise count until its next
// renewal.
func (x *seatSet) confirm(ctx context.Context) bool {
	if len(x.kinds) == 1 {
		return true
	}
	for i, k := range x.kinds {
		seat := k.seat.Load()
		waits := func(err error) bool { return k.ask.Queue && seat.Left() > 0 && x.outage(err) }
		err := x.c.RetryInOutage(client.WithOutageHandler(ctx, waits), func() error { return seat.Start(ctx) })
		if err == nil {
			continue
		}
		if ctx.Err() == nil {
			x.handleNews(ctx, seatNews{of: k, err: err})
		}
		if !x.started {
			// The earlier seats have home nodes by now, so a partition during the next wait would strand them.
			x.release(x.kinds[:i]...)
		}
		return false
	}
	return true
}

func (x *seatSet) handleNews(ctx context.Context, n seatNews) {
	switch k := n.of; {
	case n.seat != nil:
		if err := rig.CheckSame(k.began, n.seat.Lease()); err != nil {
			x.fail(fmt.Errorf("%w: %w", client.ErrLost, err))
			return
		}
		k.seat.Store(n.seat)
		x.served(k)
	case n.waits != nil:
		x.mustWait(k, n.waits.OutOfService != "")
	case n.err == nil:
		x.follow(ctx, k, n.event)
	case k.seat.Load() == nil && x.mayAskAgain(k, n.err):
		x.askAgainLater(k)
	case k.seat.Load() == nil && x.started:
		x.fail(fmt.Errorf("%w: %w", client.ErrLost, n.err))
	case k.seat.Load() == nil, x.started:
		x.awaited = k
		x.fail(n.err)
	default:
		x.s.Note("%s: %v; the job has not started yet, and is queuing again", k.ask.Product, withoutStop(n.err.Error()))
		x.release(k)
	}
}

// fail stops all further checkouts. The job keeps the seats that it has until it ends.
func (x *seatSet) fail(why error) {
	x.lose(why)
	x.giveWay, x.pause = nil, nil
}

// follow acts on an event of a seat.
func (x *seatSet) follow(ctx context.Context, k *seatKind, e client.SeatEvent) {
	switch e.Kind {
	case client.SeatRegained:
		x.served(k)
		return
	case client.SeatLapsed, client.SeatReleased, client.SeatWaiting:
		k.away = true
	}
	// The job gets the event first, so that it is paused before its other seats are released.
	x.forwardEvent(ctx, e)
	// During an outage, other jobs couldn't get the seats either.
	if e.Kind == client.SeatWaiting && !desktop.Unanswered(e.Err) {
		x.mustWait(k, e.Ticket != nil && e.Ticket.OutOfService != "")
	}
}

func (x *seatSet) forwardEvent(ctx context.Context, e client.SeatEvent) {
	if x.started {
		select {
		case x.events <- e:
		case <-ctx.Done():
		}
	}
}

func (x *seatSet) Lost() <-chan struct{}           { return x.lost.Done() }
func (x *seatSet) Err() error                      { return context.Cause(x.lost) }
func (x *seatSet) Events() <-chan client.SeatEvent { return x.events }

func (x *seatSet) Left() time.Duration {
	left := time.Duration(math.MaxInt64)
	for _, k := range x.kinds {
		seat := k.seat.Load()
		if seat == nil {
			return 0
		}
		left = min(left, seat.Left())
	}
	return left
}

// singleSeat returns the seat of a job with one product, or nil. A job with several is never idle: it would have to
// give up its rig to wait for its license again.
func (x *seatSet) only() *desktop.Seat {
	if len(x.kinds) > 1 {
		return nil
	}
	return x.kinds[0].seat.Load()
}

func (x *seatSet) IdleAfter() time.Duration {
	if seat := x.only(); seat != nil {
		return seat.IdleAfter()
	}
	return 0
}

func (x *seatSet) Active() {
	if seat := x.only(); seat != nil {
		seat.Active()
	}
}

func (x *seatSet) own() bool {
	return slices.ContainsFunc(x.kinds, func(k *seatKind) bool { return k.began.SeatNumbers != nil })
}

func (x *seatSet) noteWait(e client.SeatEvent) {
	if e.Kind == client.SeatRegained {
		x.s.Note("the program has a seat again")
	}
}
