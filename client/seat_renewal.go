package client

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// This file keeps a Seat's lease alive. Each renewal moves the deadline, at which the program must stop using the seat.
// If the deadline passes, the seat is normally lost for good. But if the machine was asleep, or the pool has reclaimed
// the seat because the program was idle, the Seat regains it with another checkout.
//
// A program can also keep its seat without renewals:
//
//	situation                                          s.ctx   s.leaseCtx
//	the lease is being renewed                         live    live
//	the lease has ended, but s.runsWithoutLease        live    live
//	UseBorrow has switched to a seat for offline use   live    done
//	the Seat is closed or lost                         done    done
//
// runsWithoutLease occurs only in a pool that monitors another license server, from which the program has its license.
//
// Points in time, such as now, sent and the deadline, are readings of the client's clock, of the type time.Duration.

// run is the Seat's background goroutine. It keeps the lease alive, and finally checks it in unless the seat was
// lost.
func (s *Seat) run() {
	defer close(s.done)
	defer close(s.idle.events)
	// A record on disk (the mark) lets another program take over the lease if this one dies. Remove the mark even if
	// the seat was lost. This program may get the lease back with Client.Resume, and a remaining mark would let a
	// second program run on the same lease.
	defer s.resume.removeMark()
	s.keepRenewingLease()
	if s.ctx.Err() == nil {
		// The Seat is still held, so keepRenewingLease has returned because UseBorrow was called.
		s.keepVerifyingBorrow(s.switchToBorrow())
	}
	if s.partition.homeTrackerDone != nil {
		// Wait for the goroutine that tracks which node can extend the lease during a network partition.
		<-s.partition.homeTrackerDone
	}
	s.checkInUnlessEnded()
}

// checkInUnlessEnded gives the lease back once the Seat has stopped renewing it.
func (s *Seat) checkInUnlessEnded() {
	lease := s.Lease()
	switch {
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
		s.extendIfMonitored(now) // a seat of a monitored license server stays valid without renewals
		if now >= s.deadline && s.recoversAfterDeadline(slept) {
			s.regainExpiredSeat(results, renewalInFlight)
			renewalInFlight = false
			continue
		}
		if now >= s.deadline {
			s.endAsLost(s.notRenewedError())
			break
		}
		s.warnOfOutageIfDue(now)
		s.warnOfLicenseEndIfDue(time.Now())
		if !renewalInFlight && s.consumeRenewalDue(now) {
			renewalInFlight = true
			s.prepareRenewal(now)
			ctx := WithRequestID(s.leaseCtx, s.renewalID)
			mayBatch := s.mayBatchRenewal(now)
			go func() { results <- s.renew(ctx, mayBatch) }()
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

// regainExpiredSeat gets a seat again after the deadline has passed, usually because the program was idle or the
// machine slept. If a renewal is still in flight, it first waits for the result and discards it.
func (s *Seat) regainExpiredSeat(results <-chan renewalResult, renewalInFlight bool) {
	var regain func()
	if s.idle.warned { // the pool has warned that it would reclaim the idle seat
		s.reportReleased()
		regain = s.regainAfterIdle
	} else {
		s.reportLapsed()
		regain = s.regainAfterSleep
	}
	// runWatchingClock keeps reading the clock, so that a long wait is not mistaken for the machine sleeping.
	if renewalInFlight {
		s.runWatchingClock(func() { s.discardResult(<-results) })
	}
	s.runWatchingClock(regain)
}

// consumeRenewalDue reports whether to send a renewal now. It clears any request for an immediate renewal.
func (s *Seat) consumeRenewalDue(now time.Duration) bool {
	if s.runsWithoutLease {
		return false
	}
	requested := s.partition.renewNow.Swap(false)
	return requested || now >= s.renewAt || s.usedSinceWarning()
}

// timeToNextCheck returns how long keepRenewingLease may sleep.
func (s *Seat) timeToNextCheck(now time.Duration, renewalInFlight bool) time.Duration {
	if renewalInFlight || s.runsWithoutLease {
		return min(clockCheckInterval, s.deadline-now)
	}
	return min(clockCheckInterval, s.deadline-now, s.renewAt-now)
}

// extendDeadline sets the seat's next renewal and its end. It counts from sent, because the cluster can't
// have started the TTL earlier.
func (s *Seat) extendDeadline(sent, ttl time.Duration) {
	if len(s.client.vendorKeys) > 0 {
		// A client with vendor keys relies on a response only for as long as its proof is valid.
		ttl = min(ttl, proofLifetime)
	}
	s.confirmedAt = sent
	s.deadline = sent + ttl - ttl/safetyMarginDivisor // stop a little before the cluster lets the lease expire
	s.sharedDeadline.Store(int64(s.deadline))
	// Add jitter, so that programs that start together don't renew together.
	interval := ttl / renewalsPerTTL
	s.renewAt = sent + interval - jitter(interval/4)
}

// notRenewedError returns the error for a seat that was not renewed in time. It includes the last renewal
// error, if there is one.
func (s *Seat) notRenewedError() error {
	graceEnd := time.Duration(s.partition.graceEnd.Load()) // the end of the partition grace period, or 0
	// During a network partition, an isolated node can extend the lease until graceEnd. If the deadline got within a
	// few seconds of that limit, report the length of the outage as the cause, rather than a failed renewal.
	gracePeriodOver := graceEnd != 0 && s.deadline >= graceEnd-maxElectionTime
	if gracePeriodOver {
		return &Error{
			Code: apiv1.CodeNoLeader, Status: http.StatusServiceUnavailable, cause: s.lastRenewalErr,
			Detail: "The network outage at site " + s.partition.isolatedSite + " has lasted too long, " +
				"and your seat can't be extended any further.",
			Next: waitForNetwork,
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
		s.deferResourceCheckIn()
		s.cancel(fmt.Errorf("%w: %w", ErrLost, cause))
	}
}
