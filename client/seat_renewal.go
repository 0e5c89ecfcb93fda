package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/connection/proxy"
)

// This part keeps a Seat's lease alive. Each renewal moves the deadline, at which the program must stop using the seat.
// If the deadline passes, the seat is normally lost for good. But if the machine was asleep, the program can pause, or
// the pool has reclaimed the seat because the program was idle, the Seat regains it with a renewal or another checkout.
//
// A program can also keep its seat without renewals:
//
//	situation                                          s.ctx   s.leaseCtx
//	the lease is being renewed                         live    live
//	the lease has ended, but s.runsWithoutLease        live    live
//	UseBorrow has switched to a seat for offline use   live    done
//	the Seat is closed or lost                         done    done

// run is the Seat's background goroutine. It keeps the lease alive, and finally checks it in unless the seat was
// lost.
func (s *Seat) run() {
	defer close(s.done)
	defer close(s.idle.events)
	// Remove the mark even if the seat was lost. This program may get the lease back with Client.Resume, and a
	// remaining mark would let a second program run on the same lease.
	defer func() { s.resume.mark.Remove() }()
	s.keepRenewingLease()
	if s.ctx.Err() == nil {
		s.keepVerifyingBorrow(s.switchToBorrow()) // UseBorrow was called
	}
	if s.partition.homeTrackerDone != nil {
		<-s.partition.homeTrackerDone
	}
	switch lease := s.Lease(); {
	case errors.Is(s.Err(), ErrLost) || lease.Borrow || s.runsWithoutLease:
		// The lease has already ended, or it is borrowed and outlives the program.
	case s.idle.released.Load():
		// The seat was released as idle. Only a shared resource still needs a check-in, which Close makes.
		s.deferResourceCheckIn()
	default:
		s.checkInErr = s.checkIn(lease)
	}
}

// keepRenewingLease renews the lease until the seat ends or a borrowed seat takes its place. Each renewal runs in its
// own goroutine, so that a slow node can't make the Seat miss its deadline.
func (s *Seat) keepRenewingLease() {
	results := make(chan renewalResult, 1)
	renewalInFlight := false
	timer := time.NewTimer(clockCheckInterval)
	defer timer.Stop()
	for s.leaseCtx.Err() == nil {
		now, slept := s.readClockAndWakeState()
		s.extendIfMonitored(now)
		if now >= s.deadline && s.recoversAfterDeadline(slept) {
			s.regainExpiredSeat(results, renewalInFlight, slept)
			renewalInFlight = false
			continue
		}
		if now >= s.deadline {
			s.endAsLost(s.notRenewedError())
			break
		}
		s.warnOfOutageIfDue(now)
		s.warnOfLicenseEndIfDue(time.Now())
		s.warnOfMaintenance()
		if !renewalInFlight && s.consumeRenewalDue(now) {
			renewalInFlight = true
			s.startRenewal(now, results)
		}
		timer.Reset(s.timeToNextCheck(now, renewalInFlight))
		select {
		case <-timer.C:
		case <-s.idle.wakeUp:
		case <-s.leaseCtx.Done():
		case r := <-results:
			renewalInFlight = false
			s.handleRenewal(r)
		}
	}
	if renewalInFlight {
		s.discardResult(<-results)
	}
}

// extendIfMonitored keeps a seat in a monitored pool valid, whether or not its renewals succeed.
func (s *Seat) extendIfMonitored(now time.Duration) {
	if lease := s.lease.Load(); lease.Watched {
		s.setDeadline(max(s.deadline, now+seconds(lease.TTL)))
	}
}

// regainExpiredSeat gets a seat again after the deadline has passed. If a renewal is still in flight, it first waits
// for the result and discards it.
func (s *Seat) regainExpiredSeat(results <-chan renewalResult, renewalInFlight, slept bool) {
	regain := s.regainLapsedSeat
	switch {
	case s.idle.warned:
		regain = s.regainAfterIdle
		s.idle.warned = false
		s.sharedDeadline.Store(0)
		s.idle.released.Store(true)
		idle := s.idle.reportedIdleTime.Truncate(time.Second)
		s.emit(SeatEvent{Kind: SeatReleased, Err: fmt.Errorf("%w because the program was idle for %s", ErrIdle, idle)})
	case slept:
		s.reportLapsed()
	default:
		s.pauseForOutage(s.notRenewedError())
	}
	if renewalInFlight {
		s.runWatchingClock(func() { s.discardResult(<-results) })
	}
	s.runWatchingClock(regain)
}

// consumeRenewalDue reports whether to send a renewal now. It clears any request for an immediate renewal.
func (s *Seat) consumeRenewalDue(now time.Duration) bool {
	return !s.runsWithoutLease && (s.partition.renewNow.Swap(false) || now >= s.renewAt || s.usedSinceWarning())
}

// timeToNextCheck returns how long keepRenewingLease may sleep.
func (s *Seat) timeToNextCheck(now time.Duration, renewalInFlight bool) time.Duration {
	if renewalInFlight || s.runsWithoutLease {
		return min(clockCheckInterval, s.deadline-now)
	}
	return min(clockCheckInterval, s.deadline-now, s.renewAt-now)
}

func (s *Seat) setDeadline(deadline time.Duration) {
	s.deadline = deadline
	s.sharedDeadline.Store(int64(deadline))
}

// extendDeadline records a successful checkout or renewal, and sets the seat's next renewal and its end.
func (s *Seat) extendDeadline(sent, ttl time.Duration) {
	s.renewalID = ""
	s.failedRenewals = 0
	s.lastRenewalErr = nil
	if len(s.client.vendorKeys) > 0 {
		// A client with vendor keys relies on a response only for as long as its proof is valid.
		ttl = min(ttl, proofLifetime)
	}
	s.confirmedAt = sent
	s.setDeadline(sent + ttl - ttl/safetyMarginDivisor)
	// Add jitter, so that programs that start together don't renew together.
	interval := ttl / renewalsPerTTL
	s.renewAt = sent + interval - jitter(interval/4)
}

// notRenewedError returns the error for a seat that was not renewed in time.
func (s *Seat) notRenewedError() error {
	// If the deadline got within a few seconds of the end of the partition grace period, the length of the outage is
	// the cause, rather than a failed renewal.
	if graceEnd := time.Duration(s.partition.graceEnd.Load()); graceEnd != 0 && s.deadline >= graceEnd-maxElectionTime {
		return &Error{
			Code: apiv1.CodeNoLeader, Status: http.StatusServiceUnavailable, cause: s.lastRenewalErr,
			Detail: s.partition.outage + " has lasted too long, and your seat can't be extended any further.",
			Next:   s.partition.outageAdvice, userAdvice: s.partition.outageAdvice,
		}
	}
	cause := s.lastRenewalErr
	if cause == nil {
		cause = &Error{
			Code: CodeUnreachable, Detail: "No license server responded to the renewal in time.",
			Next: "Check your network connection, and whether the computer was asleep.",
		}
	}
	return fmt.Errorf("lease %d was not renewed in time: %w", s.Lease().ID, cause)
}

// endAsLost ends the seat, unless a borrow has taken the place of its lease. A shared resource, such as a test rig, is
// checked in only by Close, because the program may still be using it.
func (s *Seat) endAsLost(cause error) {
	if s.leaseCtx.Err() == nil {
		if !isResumedByAnother(cause) {
			s.deferResourceCheckIn()
		}
		s.cancel(fmt.Errorf("%w: %w", ErrLost, cause))
	}
}

type renewalResult struct {
	answer *Answer[apiv1.Renewed]
	err    error
	// newLease is set if the old lease had to be replaced.
	newLease          *apiv1.Lease
	newLeaseSentAt    time.Duration
	replacementDenied bool
	// homeExtension is the length of the home node's extension, if another node has renewed the lease after it.
	homeExtension time.Duration
}

// startRenewal sends a renewal in the background. It keeps the previous request id if that renewal's outcome is unknown
// (rule E2).
func (s *Seat) startRenewal(now time.Duration, results chan<- renewalResult) {
	if s.renewalID == "" {
		s.renewalID = newRequestID()
		s.renewalSentAt = now
		s.idle.reportedIdleTime = min(s.idleTime(), maxIdleTime)
	}
	if s.deadline-now <= s.client.attemptTimeout+maxBackOff {
		proxy.RetryPasswords() // the next renewal may come too late
	}
	ctx := WithRequestID(s.leaseCtx, s.renewalID)
	// The node may delay a healthy seat's renewal, to batch it with others, if the delay is a small part of the attempt
	// timeout and three attempts fit before the deadline.
	healthy := s.failedRenewals == 0 && s.partition.isolatedSince == nil && !s.idle.warned
	mayBatch := healthy && s.client.attemptTimeout >= 3*renewalBatchDelay && s.deadline-now >= 3*s.client.attemptTimeout
	go func() { results <- s.renew(ctx, mayBatch) }()
}

// renew sends one renewal. If the cluster has lost the lease or its license has ended, it may get a replacement.
func (s *Seat) renew(ctx context.Context, mayBatch bool) renewalResult {
	lease := s.Lease()
	idle := uint32(s.idle.reportedIdleTime / time.Second) //nolint:gosec // G115: at most maxIdleTime
	s.preferHomeNode()
	renewal := apiv1.Renewal{Handle: lease.Handle, Idle: idle}
	answer, err := s.client.renew(ctx, lease.ID, renewal, mayBatch)
	result := renewalResult{answer: answer, err: err}
	if err == nil && answer.Value.CutOff != "" {
		result = s.retryAtQuorum(ctx, result, renewal)
	}
	if s.mayReplaceLease(result.err) {
		return s.replaceLease(ctx, result.err)
	}
	return result
}

func (s *Seat) handleRenewal(result renewalResult) {
	defer s.reportSuspension(result.err)
	switch {
	case result.newLease != nil:
		s.adoptLease(result.newLeaseSentAt, result.newLease)
	case result.replacementDenied:
		s.pauseOrLose(result.err)
	case result.err != nil:
		s.handleFailedRenewal(result.err)
	default:
		s.applyRenewal(s.renewalSentAt, result.answer.Value)
		if result.homeExtension > 0 {
			// The node stops being a home node when its extension expires (rule S3), so return to it before then.
			s.renewAt = min(s.renewAt, s.renewalSentAt+result.homeExtension/renewalsPerTTL)
		}
	}
}

// handleFailedRenewal decides what becomes of the seat if its lease has ended, and otherwise schedules a retry.
func (s *Seat) handleFailedRenewal(err error) {
	if leaseEndCause(err) == "idle" {
		// Move the deadline into the past, so that keepRenewingLease calls regainExpiredSeat next.
		s.idle.warned = true
		s.deadline = 0
		return
	}
	if isLeaseGone(err) && s.survivesLeaseEnd(err) {
		s.runsWithoutLease = true
		return
	}
	now, slept := s.readClockAndWakeState()
	expiredDuringSleep := slept && now >= s.deadline // keepRenewingLease then checks out again
	if isLeaseGone(err) && !expiredDuringSleep {
		s.runBeforeLoss(s.deadline - now)
		s.endAsLost(err)
		return
	}
	if CodeOf(err) != apiv1.CodeOutcomeUnknown {
		s.renewalID = "" // the renewal has certainly failed
	}
	s.lastRenewalErr = err
	s.renewAt = s.client.clock() + backOff(s.failedRenewals)
	s.failedRenewals++
}

// isLeaseGone reports whether a renewal failed because the lease no longer exists.
func isLeaseGone(err error) bool {
	code := CodeOf(err)
	return code == apiv1.CodeLeaseEnded || code == apiv1.CodeLeaseNotFound || code == apiv1.CodeNotHolder
}

// clusterClock converts the cluster's timestamps to the client's clock, which measures time from an arbitrary
// start. The machine's wall clock can't be used for this, because it may be wrong.
type clusterClock struct {
	// leaseEnd is the lease's expiry in the cluster's latest response.
	leaseEnd time.Time
	// epoch and previousEpoch are lower bounds for the cluster's time when the client's clock read zero. They
	// come from the last two responses that changed leaseEnd. Two are kept because the latest lease may have
	// been shortened by the contract's expiry, which makes its bound too low.
	epoch, previousEpoch time.Time
}

// limitDeadlineToExpiry brings the seat's deadline forward if its pool or contract expires within the TTL (rule C5).
// leaseEnd is the lease's expiry on the cluster's clock. since is a past time on that clock, or zero.
func (s *Seat) limitDeadlineToExpiry(leaseEnd, since time.Time, ttl time.Duration) {
	if leaseEnd.IsZero() {
		return
	}
	now := s.client.clock()
	estimate := &s.clusterClock
	if !leaseEnd.Equal(estimate.leaseEnd) {
		estimate.leaseEnd = leaseEnd
		estimate.previousEpoch = estimate.epoch
		// A lease lasts at most ttl, so the cluster's clock has passed both leaseEnd-ttl and since.
		estimate.epoch = later(since, leaseEnd.Add(-ttl)).Add(-now)
	}
	localEnd := leaseEnd.Sub(later(estimate.epoch, estimate.previousEpoch))
	// Ignore an expiry that seems to be in the past: it means that the cluster's clock was set back.
	if localEnd > now {
		s.renewAt = min(s.renewAt, localEnd)
		s.setDeadline(min(s.deadline, localEnd+expiryLeeway))
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

const (
	// sleepThreshold is the gap between two clock readings that counts as sleep and not just load.
	sleepThreshold = 3 * time.Second
	// reconnectTimeout is how long a machine may take to reach the cluster after waking up.
	reconnectTimeout = time.Minute
)

// sleepState is the part of a Seat that notices that its machine slept or its process was stopped, and pauses the
// program.
type sleepState struct {
	// programCanPause is set by WaitAfterSleep. lapsed is true from SeatLapsed until SeatRegained.
	programCanPause, lapsed atomic.Bool
	// pausesInOutage is set by PauseInOutage. inOutage is true from pauseForOutage until SeatRegained.
	pausesInOutage, inOutage atomic.Bool
	// remedy is the advice that the program has last got about this outage. Only the goroutine of Seat.run uses it.
	remedy string

	mu sync.Mutex
	// lastReading is the latest reading of the clock. wokeAt is the first reading after the last sleep.
	lastReading, wokeAt time.Duration
}

// readClock reads the clock, and also returns when the last sleep ended. It must be called every clockCheckInterval.
func (state *sleepState) readClock(c clock) (now, woke time.Duration) {
	state.mu.Lock()
	defer state.mu.Unlock()
	now = c()
	if now-state.lastReading > sleepThreshold {
		state.wokeAt = now
	}
	state.lastReading = now
	return now, state.wokeAt
}

// readClockAndWakeState reads the clock, and reports whether the seat has yet to reach the cluster after a sleep.
func (s *Seat) readClockAndWakeState() (now time.Duration, reconnecting bool) {
	now, woke := s.sleep.readClock(s.client.clock)
	return now, woke > s.confirmedAt && now-woke < reconnectTimeout
}

// WaitAfterSleep makes the Seat wait in the queue if its lease expired while the process was asleep
// or suspended, and no seat is free. By default, the seat is lost in that case. The program must
// read Events or check Held. It receives SeatLapsed, possibly SeatWaiting, and then SeatRegained.
// The same applies if the cluster was restored from a backup that lacks the lease, unless the seat
// is a shared resource.
func (s *Seat) WaitAfterSleep() { s.sleep.programCanPause.Store(true) }

// reportLapsed sends SeatLapsed, once, so that the program pauses. It does nothing unless WaitAfterSleep was called.
func (s *Seat) reportLapsed() {
	if s.sleep.programCanPause.Load() && !s.sleep.lapsed.Swap(true) {
		s.emit(SeatEvent{Kind: SeatLapsed})
	}
}

// PauseInOutage keeps the Seat open if the cluster has made no decision about it by the time that it
// would be lost, whatever the reason. The program must read Events or check Held. It receives
// SeatLapsed and SeatWaiting, and must pause until SeatRegained. The Seat gets its old lease back if
// the cluster has kept it, and otherwise checks out again, through the queue if no seat is free.
//
// The seat is still lost if it was revoked meanwhile, or if its license has ended.
// PauseInOutage has no effect on a Seat for a shared resource.
func (s *Seat) PauseInOutage() { s.sleep.pausesInOutage.Store(true) }

// pausesAfter reports whether the program pauses, instead of losing its seat, when its time is up and the last request
// has ended with err. err is nil if that request is still unanswered.
func (s *Seat) pausesAfter(err error) bool {
	return s.sleep.pausesInOutage.Load() && s.Lease().SeatNumbers == nil && (err == nil || isTemporary(err))
}

// pauseForOutage tells the program once to pause, and why. It tells the reason again if somebody has to act.
func (s *Seat) pauseForOutage(cause error) {
	if !s.sleep.lapsed.Swap(true) {
		s.emit(SeatEvent{Kind: SeatLapsed})
	}
	remedy := ""
	if e, ok := errors.AsType[*Error](cause); ok && (e.hasKnownCause || !isTemporary(e)) {
		remedy = e.Advice()
	}
	if wasInOutage := s.sleep.inOutage.Swap(true); !wasInOutage || remedy != "" && remedy != s.sleep.remedy {
		s.sleep.remedy = remedy
		s.emit(SeatEvent{Kind: SeatWaiting, Err: cause, Message: remedy})
	}
}

// runWatchingClock runs f and keeps reading the clock, so that a slow f is not mistaken for sleep.
func (s *Seat) runWatchingClock(f func()) { s.sleep.runWatching(s.client.clock, f) }

// runWatching runs f on the caller's goroutine, and reads the clock meanwhile.
func (state *sleepState) runWatching(c clock, f func()) {
	done := make(chan struct{})
	go func() {
		for {
			select {
			case <-done:
				return
			case <-time.After(clockCheckInterval):
				state.readClock(c)
			}
		}
	}()
	defer func() { done <- struct{}{} }()
	f()
}

// regainLapsedSeat recovers a seat whose deadline has passed during sleep or an outage. It renews the lease if that
// still exists, and otherwise checks out a new one.
func (s *Seat) regainLapsedSeat() {
	lease := s.Lease()
	for failures := 0; s.leaseCtx.Err() == nil; failures++ {
		err := s.renewLease(lease)
		if isLeaseGone(err) {
			s.runBeforeLoss(cleanupTimeout)
			switch {
			case s.isTakenAway(err):
				s.endAsLost(err)
				return
			case s.sleep.lapsed.Load():
				// The program was told to pause, so it can wait in the queue.
				s.waitForSeat(s.needsLease, IsForgotten(err))
				return
			}
			err = s.acquireNewLease(s.leaseCtx)
		}
		if err == nil {
			s.reportRegained()
			return
		}
		now, woke := s.sleep.readClock(s.client.clock)
		switch inOutage := s.sleep.inOutage.Load(); {
		case s.leaseCtx.Err() != nil:
		case !inOutage && isTemporary(err) && now-woke < reconnectTimeout:
			// The timeout counts from the latest wake-up, because a laptop may wake briefly and sleep again.
		case inOutage || s.pausesAfter(err):
			// A paused program uses no seat, so it also outlasts a rejection. A rebuilt cluster knows no token until
			// its backup is restored.
			s.pauseForOutage(err)
		default:
			// This cancels leaseCtx, which ends the loop.
			s.endAsLost(fmt.Errorf("lease %d ended while the program was suspended or the computer was asleep: %w",
				lease.ID, err))
		}
		sleep(s.leaseCtx, backOff(failures))
	}
}

// isTakenAway reports whether somebody has ended a lapsed lease on purpose, so that the Seat must not check out again.
// A vendor's seat that was revoked during sleep doesn't count, because that is how an operator frees an unused seat.
func (s *Seat) isTakenAway(err error) bool {
	revoked := leaseEndCause(err) == "revoked"
	return isResumedByAnother(err) || revoked && (s.Lease().SeatNumbers != nil || s.sleep.inOutage.Load())
}
