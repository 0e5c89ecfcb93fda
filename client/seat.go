package client

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// The reasons why a seat is no longer held; see Seat.Err.
var (
	// ErrLost means that the lease has ended, or may be about to expire because it could not be
	// renewed.
	ErrLost = errors.New("the seat is lost")
	// ErrReturned means that the holder has called Close.
	ErrReturned = errors.New("the seat was released")
)

const (
	// A seat is renewed after a third of its TTL, which leaves time for retries.
	renewals = 3
	// The holder stops a tenth of the TTL early, because clocks drift and stopping takes time.
	margins = 10
	// Each node gets a sixth of the TTL to answer a renewal. If three nodes hang, there is still
	// time to ask a fourth.
	answers = 6
	// gathering is how long a node may hold a renewal, to write it together with others (rule K2).
	gathering = time.Second
	// watchEvery is how often a seat reads the clock, to notice that the machine has slept. Timers
	// stop during sleep.
	watchEvery = time.Second
	// lastWord is how long a seat outlasts its pool or contract at most. A renewal then learns
	// whether that was prolonged.
	lastWord = 2 * time.Second
)

// Seat is a lease that renews itself until it is closed, its context is done, or it is lost. Its
// methods are safe for concurrent use.
type Seat struct {
	c     *Client
	ask   apiv1.Checkout
	lease atomic.Pointer[apiv1.Lease]
	// until is a copy of ends for other goroutines.
	until atomic.Int64
	ctx   context.Context
	end   context.CancelCauseFunc
	// leased ends with ctx, or when leave says that borrows has one to go on with.
	leased  context.Context
	leave   context.CancelFunc
	borrows chan borrowed
	// beforeLoss is the function that BeforeLoss has set.
	beforeLoss atomic.Pointer[func(context.Context)]
	// over is closed when the seat's goroutine has finished. returned then holds the error from
	// returning the lease.
	over     chan struct{}
	returned error
	cleared  sync.Once
	idle     idling
	cut      riding
	sleeps   sleeping
	license  licenseWatch
	again    replacing
	resuming *resuming

	// Only the keep goroutine uses the remaining fields. Their times are on the client's clock.

	// due is when to renew, and ends is when to stop using the seat.
	due, ends time.Duration
	// confirmed is when the last request was sent that the cluster granted.
	confirmed time.Duration
	term      term
	// id is the request id of the pending renewal, and sent is when it was first sent.
	id   string
	sent time.Duration
	// failed counts the failed renewals since the last success, and last is the latest error.
	failed int
	last   error
	// leaseGone is true if the seat is a monitored server's, and has outlasted its lease.
	leaseGone bool
}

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
func (c *Client) Hold(ctx context.Context, ask apiv1.Checkout, onTicket ...func(apiv1.Ticket)) (*Seat, error) {
	switch {
	case ask.BorrowDays != 0:
		return nil, refused(errors.New("a borrowed seat needs no renewal, so use Checkout instead of Hold"))
	case isDryRun(ctx):
		return nil, errDryHold()
	}
	anchoring := *c
	anchoring.anchors = true
	anchoring.resumed = new(resuming)
	lease, sent, err := anchoring.obtain(ctx, ask, onTicket)
	if err != nil {
		anchoring.resumed.mark.Stop()
		return nil, err
	}
	s := c.newSeat(ctx, ask, lease)
	s.resuming = anchoring.resumed
	s.sleeps.seen = sent
	s.adopt(sent, lease)
	go s.keep()
	return s, nil
}

// obtain takes seats, and waits for them if the request queues. It returns the lease, and when the
// request that got it was sent.
func (c *Client) obtain(
	ctx context.Context, ask apiv1.Checkout, onTicket []func(apiv1.Ticket),
) (*apiv1.Lease, time.Duration, error) {
	again := false
	if ask.Queue {
		ctx = withOutageLog(ctx)
	}
	for first := ctx; ; first = withoutRequestID(ctx) {
		a, sent, err := c.takeOrWait(first, ask, onTicket)
		switch {
		case err == nil && a.Value.Lease == nil:
			return nil, 0, &Error{
				Code: CodeBadAnswer, Detail: "The license server's response to the checkout contains no seat.",
				Next: "Check that the client and the nodes have compatible versions.", Meta: a.Meta,
			}
		case err == nil:
			return a.Value.Lease, sent, nil
		case ctx.Err() != nil && !errors.Is(err, ctx.Err()):
			return nil, 0, errors.Join(context.Cause(ctx), err)
		case errors.Is(err, errOlderTicket) && !again:
			// The cluster may have been upgraded during the wait. A new ticket will have its proof.
			again = true
		case !ask.Queue || !expired(err):
			return nil, 0, err
		}
	}
}

// takeOrWait makes one checkout, and follows its ticket if it gets one.
func (c *Client) takeOrWait(
	ctx context.Context, ask apiv1.Checkout, onTicket []func(apiv1.Ticket),
) (*Answer[apiv1.CheckoutDone], time.Duration, error) {
	cut := c.cutShort(ctx)
	a, sent, err := c.takeInOutage(ctx, ask)
	if cut() || ask.Queue && c.answered.Load() {
		c.undo(ctx, ask, err)
	}
	ctx = withoutRequestID(ctx)
	if err == nil && a.Value.Ticket != nil {
		w := waiting{c: c, ticket: *a.Value.Ticket, wanted: seatsOf(ask), onTicket: onTicket}
		if a, err = w.waitOrResume(ctx, ask); err != nil {
			w.leave(ctx)
			w.letHoldersGoFirst(ctx, err)
		}
		sent = w.sent
	}
	if err == nil && a.Value.Lease != nil && (ask.Queue || isLocal(a)) {
		sent, err = c.refresh(ctx, a.Value.Lease, sent)
	}
	return a, sent, err
}

// expired reports whether a ticket or a lease was gone before the caller could use it.
func expired(err error) bool {
	return ended(err) || CodeOf(err) == apiv1.CodeTicketGone || CodeOf(err) == apiv1.CodeTicketNotFound
}

// withoutRequestID removes the caller's request id from ctx, because it is meant only for the
// checkout.
func withoutRequestID(ctx context.Context) context.Context {
	return context.WithValue(ctx, requestIDKey{}, nil)
}

// Resume returns a new Seat for a lease whose Seat was lost because no node could renew it. The
// cluster keeps leases through an outage, so the program can continue without losing its seat to a
// queued request. ask is the request that obtained the lease. If the error says that the lease has
// ended, call Hold instead. Once Resume has succeeded, closing the lost Seat doesn't affect the
// lease.
//
// A renewal does not prove which product a lease is for. With VendorKeys, take lease only from
// Seat.Lease, and never from a file.
func (c *Client) Resume(ctx context.Context, ask apiv1.Checkout, lease apiv1.Lease) (*Seat, error) {
	if isDryRun(ctx) {
		return nil, errDryHold()
	}
	s := c.newSeat(ctx, ask, &lease)
	sent := c.clock()
	a, err := s.c.Renew(s.ctx, lease.ID, lease.Handle, 0)
	if err != nil {
		s.end(err)
		return nil, err
	}
	unreturned.Delete(lease.Handle)
	// A process that has died may have left a mark, with which a second program could start.
	c.marks.BeforeCheckIn(lease.Handle).Finish(true)
	s.sleeps.seen = sent
	s.renewed(sent, a.Value)
	go s.keep()
	return s, nil
}

func errDryHold() error { return refused(errors.New("holding a seat does not support a dry run")) }

// newSeat makes the Seat for a lease, and doesn't start it.
func (c *Client) newSeat(ctx context.Context, ask apiv1.Checkout, lease *apiv1.Lease) *Seat {
	own := *c
	own.anchors = true
	own.attempt = min(c.attempt, seconds(lease.TTL)/answers)
	// The seat stays with its node, whichever the client's other calls use.
	own.preferred = new(atomic.Pointer[string])
	own.preferred.Store(c.preferred.Load())
	s := seatFor(ctx, ask, lease)
	s.c = &own
	s.idle.poked = make(chan struct{}, 1)
	return s
}

func seatFor(ctx context.Context, ask apiv1.Checkout, lease *apiv1.Lease) *Seat {
	ask.Replaces = nil
	s := &Seat{ask: ask, over: make(chan struct{}), borrows: make(chan borrowed, 1), resuming: new(resuming)}
	s.lease.Store(lease)
	s.idle.events = make(chan SeatEvent, keptEvents)
	s.ctx, s.end = context.WithCancelCause(withoutRequestID(ctx))
	s.leased, s.leave = context.WithCancel(s.ctx)
	return s
}

// adopt takes a new lease. sent is when its request was sent.
func (s *Seat) adopt(sent time.Duration, lease *apiv1.Lease) {
	s.id = ""
	s.failed = 0
	s.last = nil
	s.lease.Store(lease)
	s.idle.limit.Store(lease.IdleAfter)
	s.extend(sent, seconds(lease.TTL))
	s.term = term{}
	s.endBy(lease.Ends, lease.Since, seconds(lease.TTL))
	if lease.Riding {
		s.adoptLocal(sent, lease)
	} else {
		s.allWell()
	}
	s.settle(lease.Anchor != "" || awaitsStart(s.ctx))
}

func seconds(n uint32) time.Duration { return time.Duration(n) * time.Second }

// Lease returns the lease as it was checked out, with its handle. The lease's ID is its fencing
// number: a later lease always has a higher one (rule K6). The lease changes when the Seat checks
// out again after sleep, idleness or a restore of the cluster, and after UseBorrow.
func (s *Seat) Lease() apiv1.Lease { return *s.lease.Load() }

// Values returns the custom values that the contract sets for the product, such as its edition, or
// nil if there are none (rule C8). They are fixed at checkout. If the seat moves to another
// contract (rule U1), the next renewal replaces them with that contract's values. With VendorKeys,
// the values are verified against the vendor's signature, also for a borrowed seat.
func (s *Seat) Values() map[string]string {
	if values := s.lease.Load().Values; values != nil {
		return maps.Clone(*values)
	}
	return nil
}

// Trial reports whether the seat belongs to a trial contract (rule C10). Each renewal updates the
// result. For a borrowed seat, it is the state at the time of borrowing. It is false if the
// cluster's version is too old to report trials.
func (s *Seat) Trial() bool {
	v := s.lease.Load().Validity
	return v != nil && v.Trial
}

// ContractEnds returns when the seat's contract expires, including its grace period, or when its
// pool expires if that is earlier. It is updated in the same way as Trial. It is the zero time if
// neither expires, or if the cluster's version is too old to report it.
func (s *Seat) ContractEnds() time.Time {
	if v := s.lease.Load().Validity; v != nil && v.Ends != nil {
		return *v.Ends
	}
	return time.Time{}
}

// Context returns a context that is cancelled as soon as the program must stop using the seat. It
// carries the values of Hold's context.
func (s *Seat) Context() context.Context { return s.ctx }

// Lost returns a channel that is closed as soon as the program must stop using the seat. Err then
// says why.
//
// If renewals fail, the seat is lost a tenth of its TTL before the cluster can grant it to anybody
// else. That time is measured from when the last successful renewal was sent, on a clock that keeps
// running during sleep. If an operator revokes the lease or its pool expires, the next renewal
// detects that within a third of the TTL. When the contract expires, the seat is lost within two
// seconds.
//
// If the pool has a partition grace period (ride_out), the node at an isolated site keeps extending
// the lease for up to that period. Events and CutUntil report this.
//
// If the lease expires while the machine sleeps, the Seat checks out again as soon as it reaches
// the cluster. The seat is lost only if none is free (see WaitAfterSleep), or if the cluster is
// still unreachable a minute after the machine woke. A suspended process counts as asleep. A Seat
// for a shared resource is also lost if it can't get the same resource again.
//
// If a restore or a recovery has lost the lease, the Seat also checks out again, while the program
// keeps working. So does a Seat that named no pool when its license ends.
//
// A seat in a monitored pool comes from the other license server. It is lost only if an operator
// revokes its lease.
func (s *Seat) Lost() <-chan struct{} { return s.ctx.Done() }

// Left returns how long the seat may still be used if no further renewal succeeds. It is 0 once the
// seat is lost, closed or released as idle, and while the Seat is checking out again after the
// machine has slept.
func (s *Seat) Left() time.Duration {
	switch lease := s.lease.Load(); {
	case s.ctx.Err() != nil:
		return 0
	case lease.Borrow:
		return max(time.Until(lease.Ends), 0)
	}
	return max(time.Duration(s.until.Load())-s.c.clock(), 0)
}

// Confirm sends an extra renewal to check that the lease is still active. Call it before work that
// must not start on a revoked seat. The error wraps ErrLost if the lease has ended. If no node
// responds, Confirm returns nil, because the seat stays valid for the time that Left returns.
func (s *Seat) Confirm(ctx context.Context) error {
	lease := s.Lease()
	if lease.Borrow || s.Left() == 0 {
		return s.Err()
	}
	idle := uint32(min(s.idleTime(), maxIdle) / time.Second) //nolint:gosec // G115: at most maxIdle
	// A lease that has run out meanwhile is taken again.
	_, err := s.c.RenewWith(ctx, lease.ID, apiv1.Renewal{Handle: lease.Handle, Idle: idle})
	s.resuming.renewals.Store(0)
	if IsForgotten(err) {
		s.cut.moves.Store(true)
		s.poke()
		return nil
	}
	if ended(err) && !s.outlasts(err) && s.Left() > 0 && s.Lease().ID == lease.ID {
		return fmt.Errorf("%w: %w", ErrLost, err)
	}
	return nil
}

// Err returns nil while the seat is held. Afterwards it returns ErrReturned, an error that wraps
// ErrLost and its reason, or the cause that ended Hold's context.
func (s *Seat) Err() error { return context.Cause(s.ctx) }

// Close releases the seat (rule K3) and waits for the Seat's background work to stop, for up to the
// client's Timeout. An error means that the check-in may have failed; the seat is then free one TTL
// after its last renewal. Further calls return the same result.
//
// Close does not check in a lost seat, unless it is a shared resource. The next job gets a lost
// resource only after Close, or when the lease expires (rule V8). So call Close as soon as the
// program has stopped using the resource, and no earlier.
func (s *Seat) Close() error {
	s.end(ErrReturned)
	<-s.over
	s.cleared.Do(s.returnResources)
	return s.returned
}

// drop returns a lease that the seat has no use for. If that fails, the lease runs out.
func (s *Seat) drop(lease apiv1.Lease) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.ctx), leaveWithin)
	defer cancel()
	_, _ = s.c.Return(ctx, lease.ID, lease.Handle)
}
