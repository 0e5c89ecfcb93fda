package client

import (
	"cmp"
	"errors"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
)

const (
	// maxIdleTime is the longest idle time that a renewal can report.
	maxIdleTime = 366 * 24 * time.Hour
	// checkoutRetryInterval is the pause between checkouts while the Seat waits for a seat but can't queue.
	checkoutRetryInterval = 10 * time.Second
	eventBufferSize       = 16
)

// idleState is the part of a Seat that tracks idleness. Each renewal reports how long the program has been
// unused. The pool may respond with a warning and then reclaim the seat, and the Seat checks out again when the
// user is back.
type idleState struct {
	// lastUsedAt is nil until the program first calls Active or IdleFor.
	lastUsedAt atomic.Pointer[time.Duration]
	released   atomic.Bool
	// timeoutSeconds is 0 if the pool doesn't reclaim idle seats.
	timeoutSeconds atomic.Uint32
	wakeUp         chan struct{}
	events         chan SeatEvent

	// Only the goroutine of Seat.run uses these fields. warned is true after the pool's idle warning. reportedIdleTime
	// is the idle time in the pending renewal.
	warned           bool
	reportedIdleTime time.Duration
}

// Active records that somebody is using the program now. It is cheap enough to call on every key
// press.
//
// After the first call, each renewal reports how long the program has been idle (rule L1). A Seat
// on which Active is never called is never considered idle. A program that calls Active must read
// Events or check Held, because its seat can be released.
func (s *Seat) Active() { s.IdleFor(0) }

// IdleFor is like Active, but records that the program was last used d ago.
func (s *Seat) IdleFor(d time.Duration) {
	if s.client == nil {
		return // a borrowed seat has no client, and is never idle
	}
	s.idle.lastUsedAt.Store(new(s.client.clock() - min(max(d, 0), maxIdleTime)))
	s.wakeRunLoop()
}

func (s *Seat) wakeRunLoop() { signal(s.idle.wakeUp) }

// signal wakes the reader of a buffered channel, without blocking.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// IdleAfter returns how long the program may be idle before the pool can reclaim its seat, or 0 if
// the pool never reclaims idle seats. It can change with each renewal.
func (s *Seat) IdleAfter() time.Duration { return seconds(s.idle.timeoutSeconds.Load()) }

// Held reports whether the program may work now. It is false once the seat is lost or closed.
// Unlike Lost, it also reflects temporary gaps: it is false from SeatReleased or SeatLapsed until
// SeatRegained.
func (s *Seat) Held() bool {
	return s.ctx.Err() == nil && !s.idle.released.Load() && !s.sleep.lapsed.Load()
}

// idleTime returns how long the program has been unused. It is 0 if the pool has no idle timeout.
func (s *Seat) idleTime() time.Duration {
	used := s.idle.lastUsedAt.Load()
	if used == nil || s.IdleAfter() == 0 {
		return 0
	}
	return s.client.clock() - *used
}

// isProgramInUse reports whether the program was used within the pool's idle timeout. Without a timeout, it is always
// in use.
func (s *Seat) isProgramInUse() bool {
	idle := s.idleTime()
	return idle <= 0 || idle < s.IdleAfter()
}

// usedSinceWarning reports whether the program was used since the pool's idle warning, which calls for an
// immediate renewal. It is false after a failed renewal, so that the back-off applies.
func (s *Seat) usedSinceWarning() bool {
	return s.idle.warned && s.failedRenewals == 0 && s.idle.reportedIdleTime >= s.IdleAfter() && s.isProgramInUse()
}

// ErrIdle is the reason of a SeatReleased event.
var ErrIdle = errors.New("the seat was released")

// SeatEventKind says what happened to a seat.
type SeatEventKind int

// The kinds of SeatEvent.
const (
	// SeatWarned means that the seat is idle, and will be released after Left unless somebody uses
	// the program.
	SeatWarned SeatEventKind = iota + 1
	// SeatKept cancels a SeatWarned event.
	SeatKept
	// SeatReleased means that the idle seat was released. The program must pause until
	// SeatRegained.
	SeatReleased
	// SeatWaiting follows SeatReleased or SeatLapsed if the program needs its seat again, and has to
	// wait for it.
	SeatWaiting
	// SeatRegained means that the program has a seat again.
	SeatRegained
	// SeatCutOff means that the site is isolated, or the nodes are too slow. The seat stays valid for
	// Left.
	SeatCutOff
	// SeatEnding warns that the seat will be lost after Left, unless the cluster becomes reachable
	// again. For an activated seat, it comes up to a week before the offline period ends.
	SeatEnding
	// SeatAllWell follows SeatCutOff, SeatEnding or a suspension once the cluster has renewed the lease again.
	SeatAllWell
	// SeatLapsed means that the lease could not be renewed in time; see WaitAfterSleep and
	// PauseInOutage. The program must pause until SeatRegained.
	SeatLapsed
	// SeatLicenseEnding warns that the seat's contract or pool expires after Left. It is sent three
	// days before the expiry, and again 15 minutes before. It is also sent when the vendor suspends
	// a hosted customer.
	SeatLicenseEnding
	// SeatMaintenance warns once, up to 24 hours beforehand, of the maintenance in the seat's Lease.
	// The program keeps its seat, but could not get another during the maintenance.
	SeatMaintenance
)

// SeatEvent reports a change to a seat that is caused by idleness (rule L2), a network partition,
// sleep or an expiring license.
type SeatEvent struct {
	Kind SeatEventKind
	// Left is the time until the seat ends, for SeatWarned, SeatCutOff, SeatEnding and SeatLicenseEnding.
	Left time.Duration
	// Message is a text to show to the user, for SeatCutOff, SeatEnding, SeatAllWell, SeatLicenseEnding
	// and SeatMaintenance. For SeatWaiting, it says what to do if waiting alone may not help.
	Message string
	// Ticket has the position in the queue, for SeatWaiting. It is nil if the request could not be
	// queued; Err then says why.
	Ticket *apiv1.Ticket
	// Err is the reason, for SeatReleased and SeatWaiting.
	Err error
}

// Events returns the channel on which the Seat reports idle warnings, the release of an idle seat,
// a new checkout once the program is used again, network partitions, and a license that is about to
// expire. None of these events closes the Seat or cancels its context. The channel buffers the last
// 16 events, and is closed when the Seat ends.
//
// Until Events is called, messages about network outages go to the standard logger, so that the
// user still sees them.
func (s *Seat) Events() <-chan SeatEvent {
	s.partition.hasListener.Store(true)
	return s.idle.events
}

// emit sends an event without blocking. If the buffer is full, it drops the oldest event.
func (s *Seat) emit(e SeatEvent) {
	if len(s.idle.events) == eventBufferSize {
		select {
		case <-s.idle.events:
		default:
		}
	}
	s.idle.events <- e
}

// regainAfterIdle checks in the idle lease, waits until the program is used, and checks out again. A lease of shared
// resources is left to expire, because the program needs time to stop using them, and is renewed if it is still there.
func (s *Seat) regainAfterIdle() {
	lease := s.Lease()
	if lease.SeatNumbers == nil {
		_, _ = s.client.Return(s.leaseCtx, lease.ID, lease.Handle) // if this fails, the lease expires in a moment
	} else if s.awaitUse() {
		switch err := s.renewLease(lease); {
		case err == nil:
			s.reportRegained()
			return
		case leaseEndCause(err) == "revoked", isResumedByAnother(err):
			s.endAsLost(err)
			return
		}
	}
	s.waitForSeat(s.awaitUse, false)
}

// waitForSeat checks out a new lease, through the queue if necessary. Before each attempt it calls wantsSeat, which
// may block until the seat is needed, and must return false once s.leaseCtx has ended. The program gets a SeatWaiting
// event whenever its position in the queue or the reason for the delay changes. If the cluster has forgotten the old
// lease, the program also waits for an operator to restore or recreate what it needs.
func (s *Seat) waitForSeat(wantsSeat func() bool, forgotten bool) {
	var last apiv1.Ticket
	reportPosition := func(t apiv1.Ticket) {
		changed := t.Position != last.Position || t.ProductPosition != last.ProductPosition ||
			t.OutOfService != last.OutOfService
		if t.State == apiv1.TicketStateWaiting && changed {
			last = t
			s.emit(SeatEvent{Kind: SeatWaiting, Ticket: &t})
		}
	}
	var lastCode apiv1.Code
	reportDelay := func(err error) (keepWaiting bool) {
		if CodeOf(err) != lastCode {
			lastCode = CodeOf(err)
			s.emit(SeatEvent{Kind: SeatWaiting, Err: err})
		}
		return true
	}
	ctx := WithOutageHandler(s.leaseCtx, reportDelay)
	for wantsSeat() {
		err := s.acquireNewLease(ctx, reportPosition)
		switch {
		case err == nil:
			s.reportRegained()
			return
		case s.leaseCtx.Err() != nil:
			// The Seat no longer needs a lease, so wantsSeat ends the loop.
		case !s.isWorthWaiting(err) && (!forgotten || !mayBeRepaired(err)):
			s.endAsLost(err) // this ends the Seat, and so the loop
		default:
			reportDelay(err)
		}
		sleep(s.leaseCtx, checkoutRetryInterval)
	}
}

// isWorthWaiting reports whether a denied checkout may succeed later.
//
// If the contract or pool has expired, the answer depends on why the seat is gone. A person who returns to an idle
// program can wait until the license is renewed. But a process that has slept may be a batch job, which would hang.
func (s *Seat) isWorthWaiting(err error) bool {
	e, ok := errors.AsType[*Error](err)
	if !ok {
		return false
	}
	if s.sleep.lapsed.Load() && (e.Code == apiv1.CodeContractEnded || e.Code == apiv1.CodePoolEnded) {
		return false
	}
	// A user whose sign-in has expired overnight can sign in again.
	signedOut := e.Code == apiv1.CodeUnauthorized && s.client.reauthenticate != nil
	deniedForNow := e.Status == http.StatusConflict // for example, because the pool is full
	return isTemporary(err) || deniedForNow || signedOut
}

// reportRegained tells a program that had to stop that it may work again.
func (s *Seat) reportRegained() {
	if s.Left() == 0 {
		return // the machine has slept again, and the new lease has expired too
	}
	s.sleep.inOutage.Store(false)
	released := s.idle.released.Swap(false)
	lapsed := s.sleep.lapsed.Swap(false)
	if released || lapsed {
		s.emit(SeatEvent{Kind: SeatRegained})
	}
}

// awaitUse waits until somebody uses the program. It returns false if the Seat ends first.
func (s *Seat) awaitUse() bool {
	for s.needsLease() && !s.isProgramInUse() {
		select {
		case <-s.idle.wakeUp:
		case <-s.leaseCtx.Done():
		}
	}
	return s.needsLease()
}

// renewLease renews a lease whose deadline has passed, and continues with it.
func (s *Seat) renewLease(lease apiv1.Lease) error {
	sent := s.client.clock()
	answer, err := s.client.Renew(s.leaseCtx, lease.ID, lease.Handle, 0)
	if err == nil {
		s.applyRenewal(sent, answer.Value)
	}
	return err
}

// applyRenewal updates the Seat from the response to a renewal that was sent at the given time.
func (s *Seat) applyRenewal(sent time.Duration, renewal apiv1.Renewed) {
	oldDeadline := s.deadline
	// A field that the renewal omits stays as it is, and an empty set of values removes them.
	lease := s.Lease()
	lease.Validity = cmp.Or(renewal.Validity, lease.Validity)
	lease.Values = cmp.Or(renewal.Values, lease.Values)
	if renewal.Values != nil && len(*renewal.Values) == 0 {
		lease.Values = nil
	}
	lease.Maintenance = renewal.Maintenance // without it, the window is over or cancelled
	s.lease.Store(&lease)
	s.extendDeadline(sent, seconds(renewal.TTL))
	s.prepareForPartition(renewal.Anchor != "" || renewal.CutOff != "")
	if renewal.CutOff != "" {
		// The node is isolated by a network partition, and has only granted a short extension.
		s.applyExtension(sent, renewal)
	} else {
		if !renewal.Warned {
			// Without an idle warning, an early end means that the pool or the contract expires within the TTL.
			s.limitDeadlineToExpiry(renewal.Ends, time.Time{}, seconds(renewal.TTL))
		}
		s.clearOutage()
		s.idle.timeoutSeconds.Store(renewal.IdleAfter)
	}
	wasWarned := s.idle.warned
	s.idle.warned = renewal.Warned
	switch {
	case renewal.Warned && wasWarned:
		// A repeated idle warning must not postpone the deadline that the user was given.
		s.setDeadline(min(s.deadline, oldDeadline))
	case renewal.Warned:
		s.emit(SeatEvent{Kind: SeatWarned, Left: max(s.deadline-s.client.clock(), 0)})
	case wasWarned:
		s.emit(SeatEvent{Kind: SeatKept})
	}
}

// leaseEndCause returns why the cluster ended a lease against its holder's will, or "".
func leaseEndCause(err error) string {
	if e, ok := errors.AsType[*Error](err); ok && e.Code == apiv1.CodeLeaseEnded && e.hasFact("cause") {
		return e.Facts["cause"].String()
	}
	return ""
}
