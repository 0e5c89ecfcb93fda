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
	"github.com/licet/licet/internal/desktop/rig"
	"github.com/licet/licet/internal/system/roundtrip"
	"github.com/licet/licet/internal/system/skew"
)

// In a Seat and what it calls, points in time are readings of the client's clock, and have the type time.Duration.
// Variables named sent hold the time at which a request was sent. A lease's TTL counts from then, because the cluster
// can't have granted the lease sooner.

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
	renewalsPerTTL = 3
	// The holder stops a tenth of the TTL early, because clocks drift and stopping takes time.
	safetyMarginDivisor = 10
	// Each node gets a sixth of the TTL to answer a renewal. If three nodes hang, there is still
	// time to ask a fourth.
	attemptsPerTTL = 6
	// renewalBatchDelay is how long a node may hold a renewal, to write it together with others (rule K2).
	renewalBatchDelay = time.Second
	// clockCheckInterval is how often a seat reads the clock, to notice that the machine has slept. Timers
	// stop during sleep.
	clockCheckInterval = time.Second
	// expiryLeeway is how long a seat may outlast its pool or contract. In that time, a renewal finds out
	// whether the pool or contract was extended.
	expiryLeeway = 2 * time.Second
)

// Seat is a lease that renews itself until it is closed, its context is done, or it is lost. Its
// methods are safe for concurrent use.
type Seat struct {
	client   *Client
	checkout apiv1.Checkout
	lease    atomic.Pointer[apiv1.Lease]
	// sharedDeadline is a copy of deadline for other goroutines.
	sharedDeadline atomic.Int64
	ctx            context.Context
	cancel         context.CancelCauseFunc
	// leaseCtx lasts while the lease needs renewing. It ends with ctx, or when UseBorrow switches the Seat to a
	// borrowed lease.
	leaseCtx    context.Context
	cancelLease context.CancelFunc
	// newBorrows passes the borrowed lease from UseBorrow to the Seat's goroutine.
	newBorrows chan borrowedLease
	// notifications passes the events from Notify to the Seat's goroutine.
	notifications chan SeatEvent
	// beforeLoss is the function that BeforeLoss has set.
	beforeLoss atomic.Pointer[func(context.Context)]
	// done is closed when the seat's goroutine has finished. checkInErr then holds the result of the check-in.
	done        chan struct{}
	checkInErr  error
	releaseOnce sync.Once

	idle        idleState
	partition   partitionState
	sleep       sleepState
	license     licenseWarningState
	replacement replacementState
	resume      *resumeState

	// Only the goroutine of Seat.run uses the remaining fields.

	// renewAt is when to renew, and deadline is when to stop using the seat.
	renewAt, deadline time.Duration
	// confirmedAt is when the last successful checkout or renewal was sent.
	confirmedAt  time.Duration
	clusterClock clusterClock
	// renewalID is the request id of the pending renewal, and renewalSentAt is when it was first sent.
	renewalID     string
	renewalSentAt time.Duration
	// failedRenewals counts from the last success.
	failedRenewals int
	lastRenewalErr error
	// runsWithoutLease is true if the lease has ended, but the program may continue because its pool is monitored.
	runsWithoutLease bool
}

// Lease returns the lease as it was checked out, with its handle. The lease's ID is its fencing
// number: a later lease always has a higher one (rule K6). The lease changes when the Seat checks
// out again after sleep, idleness, an outage or a restore of the cluster, and after UseBorrow.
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
// result. For a borrowed seat, it is the state at the time of borrowing.
func (s *Seat) Trial() bool {
	v := s.lease.Load().Validity
	return v != nil && v.Trial
}

// ContractEnds returns when the seat's contract expires, including its grace period, or when its
// pool expires if that is earlier. It is updated in the same way as Trial. It is the zero time if
// neither expires.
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
// seconds. A program that can pause calls PauseInOutage, so that an outage doesn't cost its seat.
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
// seat is lost, closed or released as idle, and while the Seat is getting a lease again after
// sleep or an outage.
func (s *Seat) Left() time.Duration {
	switch lease := s.lease.Load(); {
	case s.ctx.Err() != nil:
		return 0
	case lease.Borrow:
		return max(time.Until(lease.Ends), 0)
	}
	return max(time.Duration(s.sharedDeadline.Load())-s.client.clock(), 0)
}

// Confirm sends an extra renewal to check that the lease is still active. Call it before work that
// must not start on a revoked seat. The error wraps ErrLost if the lease has ended. If no node
// responds, Confirm returns nil, because the seat stays valid for the time that Left returns.
func (s *Seat) Confirm(ctx context.Context) error {
	lease := s.Lease()
	if lease.Borrow || s.Left() == 0 {
		return s.Err()
	}
	idle := uint32(min(s.idleTime(), maxIdleTime) / time.Second) //nolint:gosec // G115: at most maxIdleTime
	_, err := s.client.RenewWith(ctx, lease.ID, apiv1.Renewal{Handle: lease.Handle, Idle: idle})
	if IsForgotten(err) {
		// A restore or a recovery has lost the lease. Make the Seat's goroutine renew now, which replaces the lease.
		s.partition.renewNow.Store(true)
		s.wakeRunLoop()
		return nil
	}
	if !isLeaseGone(err) || s.survivesLeaseEnd(err) {
		return nil
	}
	// A lease that has expired or was replaced during the call is not a loss, because the Seat checks out again.
	if s.Left() > 0 && s.Lease().ID == lease.ID {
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
	s.cancel(ErrReturned)
	<-s.done
	s.releaseOnce.Do(func() {
		if lease := s.Lease(); pendingCheckIns.CompareAndDelete(lease.Handle, s.done) {
			s.releaseLease(lease)
		}
	})
	return s.checkInErr
}

// releaseLease checks in a lease that the Seat no longer needs. If that fails, the lease expires.
func (s *Seat) releaseLease(lease apiv1.Lease) {
	ctx, cancel := cleanupContext(s.ctx)
	defer cancel()
	_, _ = s.client.Return(ctx, lease.ID, lease.Handle)
}

// obtainLease checks out seats, and waits for them if the request is queued. It also returns when the successful
// request was sent.
func (c *Client) obtainLease(
	ctx context.Context, checkout apiv1.Checkout, onTicket []func(apiv1.Ticket),
) (*apiv1.Lease, time.Duration, error) {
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
				Next: checkVersionsAdvice, Meta: answer.Meta,
			}
		case err == nil:
			return answer.Value.Lease, sent, nil
		case ctx.Err() != nil && !errors.Is(err, ctx.Err()):
			// The caller has given up, but the error doesn't say so yet.
			return nil, 0, errors.Join(context.Cause(ctx), err)
		case checkout.Queue && (isLeaseGone(err) || IsTicketLost(err)):
			// Queue again.
		default:
			return nil, 0, err
		}
		attemptCtx = withoutRequestID(ctx)
	}
}

// checkOutOrWait makes one checkout. If the request is queued, it waits for an offer and claims it.
func (c *Client) checkOutOrWait(
	ctx context.Context, checkout apiv1.Checkout, onTicket []func(apiv1.Ticket),
) (*Answer[apiv1.CheckoutDone], time.Duration, error) {
	callerGaveUp := c.newCallerGaveUpCheck(ctx)
	answer, sent, err := c.checkOutThroughOutage(ctx, checkout)
	// A request that may queue has already been retried through any outage, provided that a node was ever reached.
	alreadyRetried := checkout.Queue && c.hasReachedNode()
	if err != nil && (callerGaveUp() || alreadyRetried) {
		// Nobody will retry this checkout. If its outcome is unknown, release any seats that it got.
		c.undoCheckout(ctx, checkout, err)
	}
	ctx = withoutRequestID(ctx)
	if err == nil && answer.Value.Ticket != nil {
		w := ticketWaiter{client: c, ticket: *answer.Value.Ticket, spec: specOfCheckout(checkout), onTicket: onTicket}
		w.checkout = checkout
		if answer, err = w.waitOrResume(ctx); err != nil {
			w.leaveQueue(ctx)
			w.letHoldersGoFirst(ctx, err)
		}
		sent = w.claimSentAt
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

// withoutRequestID removes the caller's request id from ctx, because it is meant only for the
// checkout.
func withoutRequestID(ctx context.Context) context.Context {
	return context.WithValue(ctx, requestIDKey{}, nil)
}

// Hold checks out seats and renews their lease until the Seat is closed (rules K1, K2). The seats
// are also released when ctx is done, so a project connection ends with its context (rule T1). If
// the program crashes, the renewals stop and the seats are free one lease time (TTL) later.
//
// If the request is queued, Hold waits for an offer and claims it, unless ctx is done first
// (rules Q2, Q3). While it waits, it calls each onTicket function with the current ticket, on the
// caller's goroutine: at the start, after each change, and at least three times per ticket TTL.
// It fails with CodeDeadlock instead of waiting for the seats of an enclosing `licet run`.
//
// A request that may queue keeps waiting through a network partition or another outage, even if it
// starts during one, and queues again if its ticket was dropped in the meantime. It fails only if the
// client has never reached a node; see RetryInOutage. If somebody cancels the ticket, Hold fails with
// apiv1.CodeTicketGone (rule Q12).
//
// At an isolated site, Hold gets the lease of the user's last program on this machine, if that has
// crashed or was closed during the partition (rule S7). A shared resource is passed on only after Close.
// At any other site, Hold replaces that lease if no seat is free.
//
// The error is an *Error, joined with the context's error if ctx is done. Hold does not support dry
// runs or borrowing; use Checkout for those.
func (c *Client) Hold(ctx context.Context, checkout apiv1.Checkout, onTicket ...func(apiv1.Ticket)) (*Seat, error) {
	switch {
	case checkout.BorrowDays != 0:
		return nil, invalidRequest(errors.New("a borrowed seat needs no renewal, so use Checkout instead of Hold"))
	case isDryRun(ctx):
		return nil, invalidRequest(errDryHold)
	}
	checkoutClient := *c
	checkoutClient.wantsHomeNode = true
	checkoutClient.newSeatResume = new(resumeState)
	var lease *apiv1.Lease
	var sent time.Duration
	var err error
	// A slow checkout must not count as sleep, or the program could outlast its lease by reconnectTimeout.
	sleep := &sleepState{lastReading: c.clock()}
	sleep.runWatching(c.clock, func() { lease, sent, err = checkoutClient.obtainLease(ctx, checkout, onTicket) })
	if err != nil {
		checkoutClient.newSeatResume.mark.RecordProgramStopped() // leave any resumable lease to the next program
		c.ExplainDeadlock(ctx, checkout, err)
		return nil, err
	}
	s := c.newSeat(ctx, checkout, lease)
	s.resume = checkoutClient.newSeatResume
	s.sleep.lastReading, s.sleep.wokeAt = sleep.lastReading, sleep.wokeAt
	s.adoptLease(sent, lease)
	go s.run()
	return s, nil
}

// Resume returns a new Seat for a lease whose Seat was lost because no node could renew it. The
// cluster keeps leases through an outage, so the program can continue without losing its seat to a
// queued request. checkout is the request that obtained the lease. If the error says that the lease has
// ended, call Hold instead. Once Resume has succeeded, closing the lost Seat doesn't affect the
// lease.
//
// A renewal does not prove which product a lease is for. With VendorKeys, take lease only from
// Seat.Lease, and never from a file.
func (c *Client) Resume(ctx context.Context, checkout apiv1.Checkout, lease apiv1.Lease) (*Seat, error) {
	if isDryRun(ctx) {
		return nil, invalidRequest(errDryHold)
	}
	s := c.newSeat(ctx, checkout, &lease)
	sent := c.clock()
	s.sleep.lastReading = sent
	var answer *Answer[apiv1.Renewed]
	var err error
	s.runWatchingClock(func() { answer, err = s.client.Renew(s.ctx, lease.ID, lease.Handle, 0) })
	if err != nil {
		s.cancel(err)
		return nil, err
	}
	pendingCheckIns.Delete(lease.Handle) // closing the lost Seat must no longer check in the lease
	// A crashed process may have recorded the lease as resumable. Remove that record, or a second program could
	// start on the same lease.
	c.resumeStore.SuspendForCheckIn(lease.Handle).Finish(true)
	s.applyRenewal(sent, answer.Value)
	go s.run()
	return s, nil
}

var errDryHold = errors.New("holding a seat does not support a dry run")

// newSeat makes the Seat for a lease, and doesn't start it.
func (c *Client) newSeat(ctx context.Context, checkout apiv1.Checkout, lease *apiv1.Lease) *Seat {
	seatClient := *c
	seatClient.wantsHomeNode = true
	// Even with a short TTL, a far site's node needs time to commit, or it would extend the lease as if isolated.
	ttl := seconds(lease.TTL)
	seatClient.attemptTimeout = min(c.attemptTimeout, max(ttl/attemptsPerTTL, min(roundtrip.Commit, ttl/4)))
	// The Seat has its own preferred node, so that the client's other calls don't redirect its renewals.
	seatClient.preferredEndpoint = new(atomic.Pointer[string])
	seatClient.preferredEndpoint.Store(c.preferredEndpoint.Load())
	s := newOfflineSeat(ctx, checkout, lease)
	s.client = &seatClient
	seatClient.hasLapsed = func() bool { return s.Left() == 0 }
	s.idle.wakeUp = make(chan struct{}, 1)
	return s
}

// newOfflineSeat makes a Seat without a client, which is all that a borrowed seat needs.
func newOfflineSeat(ctx context.Context, checkout apiv1.Checkout, lease *apiv1.Lease) *Seat {
	checkout.Replaces = nil
	s := &Seat{
		checkout:   checkout,
		done:       make(chan struct{}),
		newBorrows: make(chan borrowedLease, 1),
		resume:     new(resumeState),

		notifications: make(chan SeatEvent, eventBufferSize),
	}
	s.lease.Store(lease)
	s.idle.events = make(chan SeatEvent, eventBufferSize)
	s.ctx, s.cancel = context.WithCancelCause(withoutRequestID(ctx))
	s.leaseCtx, s.cancelLease = context.WithCancel(s.ctx)
	return s
}

// adoptLease makes the Seat use a new lease. sent is when its checkout was sent.
func (s *Seat) adoptLease(sent time.Duration, lease *apiv1.Lease) {
	s.lease.Store(lease)
	s.idle.timeoutSeconds.Store(lease.IdleAfter)
	s.extendDeadline(sent, seconds(lease.TTL))
	s.clusterClock = clusterClock{}
	s.limitDeadlineToExpiry(lease.Ends, lease.Since, seconds(lease.TTL))
	if lease.Riding {
		s.adoptIsolatedLease(sent, lease)
	} else {
		s.clearOutage()
	}
	s.prepareForPartition(lease.Anchor != "" || awaitsStart(s.ctx)) // a job may get its home node when it starts
}

func seconds(n uint32) time.Duration { return time.Duration(n) * time.Second }

// deferredStartKey is the context key for an *atomic.Bool, which becomes true when Seat.Start has succeeded.
type deferredStartKey struct{}

// WithDeferredStart returns a context for one call of Hold, by a job that can't start at once because it needs other
// seats too. Until you call Seat.Start, the lease gets no home node, which is the node that extends it during a network
// partition. If a partition begins before then, other sites can use the seat after one lease time, instead of after
// the whole partition grace period (rule S1).
func WithDeferredStart(ctx context.Context) context.Context {
	return context.WithValue(ctx, deferredStartKey{}, new(atomic.Bool))
}

// awaitsStart reports whether ctx belongs to a seat whose job has yet to start.
func awaitsStart(ctx context.Context) bool {
	started, deferred := ctx.Value(deferredStartKey{}).(*atomic.Bool)
	return deferred && !started.Load()
}

// Start gives a seat from WithDeferredStart its home node, so that the job can keep working through a network
// partition. Start the job only after Start has succeeded; you can repeat the call with RetryInOutage. The error wraps
// ErrLost if the lease has ended. For any other seat, Start is the same as Confirm.
func (s *Seat) Start(ctx context.Context) error {
	lease := s.Lease()
	if lease.Borrow || !awaitsStart(s.ctx) {
		return s.Confirm(ctx)
	}
	s.preferHomeNode()
	// A renewal without deferredStartKey asks the node to become the home node.
	ctx = context.WithValue(withoutRequestID(ctx), deferredStartKey{}, nil)
	answer, err := s.client.Renew(ctx, lease.ID, lease.Handle, 0)
	switch {
	case err == nil:
		if old := s.lease.Load(); old.ID == lease.ID {
			updated := *old
			updated.Anchor = answer.Value.Anchor
			s.lease.CompareAndSwap(old, &updated)
		}
	case s.survivesLeaseEnd(err):
		// In a monitored pool, another license server grants the seat, so the job can start anyway.
	case isLeaseGone(err):
		return fmt.Errorf("%w: %w", ErrLost, err)
	default:
		return err
	}
	s.ctx.Value(deferredStartKey{}).(*atomic.Bool).Store(true)
	return s.Err()
}

// pendingCheckIns holds the leases of shared resources that a lost Seat will check in when it is closed. The key is the
// lease's handle. The value identifies the Seat by its done channel, so that a Seat that is never closed can still be
// garbage collected.
//
// Resume removes the entry, because closing the lost Seat would otherwise free the resources that the new Seat is
// using. The map is not part of a Client, because another Client may resume the lease.
var pendingCheckIns sync.Map

// Resources returns the shared resources that the seat has, such as test rigs, with their names, numbers and values
// (rules V5, V6). A resource without a name has its number as its name. To ask for one particular resource, set
// Checkout.Seat.
//
// The result is nil for a vendor's seat. It is also nil for a borrowed seat, whose token doesn't name its resources.
func (s *Seat) Resources() (resources []apiv1.LentSeat) {
	for _, resource := range rig.ResourcesOf(s.Lease()) {
		resources = append(resources, apiv1.LentSeat{
			Number: resource.Number,
			Name:   rig.Name(resource),
			Values: maps.Clone(resource.Values),
		})
	}
	return resources
}

// deferResourceCheckIn defers the check-in of shared resources until Close, because the program may still be using them
// although the Seat has stopped renewing (rule V8).
func (s *Seat) deferResourceCheckIn() {
	if lease := s.Lease(); lease.SeatNumbers != nil {
		pendingCheckIns.Store(lease.Handle, s.done)
	}
}

// licenseWarningLeadTimes lists how long before the license expires the user is warned. The first warning allows for a
// weekend, and the second leaves time to save. The contact address is notified much earlier.
var licenseWarningLeadTimes = []time.Duration{3 * 24 * time.Hour, finalWarningTime}

// licenseWarningState is the part of a Seat that warns of the end of its license. Only Seat.run uses it.
type licenseWarningState struct {
	// warnedExpiry is the expiry that the user was last warned of, and warningsGiven is how many of
	// licenseWarningLeadTimes were due then.
	warnedExpiry       time.Time
	warningsGiven      int
	suspensionReported bool
	// warnedWindow is the id of the maintenance window that the user was last warned of.
	warnedWindow uint64
}

// warnOfMaintenance tells the user about a window that the cluster has newly named (rule V14).
func (s *Seat) warnOfMaintenance() {
	if lease := s.lease.Load(); lease.Maintenance != nil && lease.Maintenance.ID != s.license.warnedWindow {
		s.license.warnedWindow = lease.Maintenance.ID
		s.emit(SeatEvent{Kind: SeatMaintenance, Message: rig.MaintenanceWarning(*lease, skew.Local)})
	}
}

// warnOfLicenseEndIfDue tells the user when a further warning is due (rule C10).
func (s *Seat) warnOfLicenseEndIfDue(now time.Time) {
	ends := s.ContractEnds()
	left := ends.Sub(now)
	if ends.IsZero() || left <= 0 {
		return
	}
	due := 0
	for due < len(licenseWarningLeadTimes) && left <= licenseWarningLeadTimes[due] {
		due++
	}
	alreadyWarned := ends.Equal(s.license.warnedExpiry) && due <= s.license.warningsGiven
	if due == 0 || alreadyWarned {
		return
	}
	s.license.warnedExpiry = ends
	s.license.warningsGiven = due
	message := "The license for this seat expires "
	if s.Trial() {
		message = "Your trial expires "
	}
	next := "Tell your license administrator."
	if s.Lease().Borrow { // its user may be a private buyer
		next = "To keep working, have the license renewed, and connect to the license server before then."
	}
	if left > finalWarningTime {
		message += "on " + ends.Local().Format("Monday 2 January, 15:04") + ". " + next
	} else {
		message += "at " + timeOfDay(now, left) + ". Save your work."
	}
	// Use emit instead of announce, which would log the message if the program has not called Events yet.
	s.emit(SeatEvent{Kind: SeatLicenseEnding, Left: left, Message: message})
}

// reportSuspension tells the user when the vendor has suspended the license, and when it works again (rule M8). err is
// the result of a renewal.
func (s *Seat) reportSuspension(err error) {
	e, ok := errors.AsType[*Error](err)
	switch {
	case err == nil && s.license.suspensionReported:
		s.license.suspensionReported = false
		s.emit(SeatEvent{Kind: SeatAllWell, Message: "The vendor has resumed your company's licenses."})
	case ok && e.Code == apiv1.CodeCustomerSuspended && !s.license.suspensionReported:
		s.license.suspensionReported = true
		left := s.Left()
		message := e.Detail + " Your seat ends at " + timeOfDay(time.Now(), left) + ", so save your work. " + e.Next
		s.emit(SeatEvent{Kind: SeatLicenseEnding, Left: left, Message: message})
	}
}

// survivesLeaseEnd reports whether the program may go on after an error that says that its lease has ended. In a
// monitored pool (Watched), the other license server grants the seat, and licet only decides when a program may start.
// If the lease expires, the cluster goes on counting the seat from that server's status (rule O4).
func (s *Seat) survivesLeaseEnd(err error) bool {
	return s.lease.Load().Watched && leaseEndCause(err) != "revoked"
}
