package client

import (
	"context"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// This file sends one renewal of a Seat's lease, and handles the result. The loop in keepRenewingLease decides when to
// do so. s.deadline is when the program must stop using the seat unless a renewal succeeds. Like all points in time
// here, it is a reading of the client's clock, and has the type time.Duration.

// renewalResult is the result of one renewal request.
type renewalResult struct {
	answer *Answer[apiv1.Renewed]
	err    error
	// newLease is set if the old lease had to be replaced.
	newLease          *apiv1.Lease
	newLeaseSentAt    time.Duration
	replacementDenied bool
}

// prepareRenewal picks a request id for a renewal. It keeps the previous id if that renewal's outcome is
// unknown (rule E2).
func (s *Seat) prepareRenewal(now time.Duration) {
	if s.renewalID == "" {
		s.renewalID = newRequestID()
		s.renewalSentAt = now
		s.idle.reportedIdleTime = min(s.idleTime(), maxIdleTime)
	}
}

// mayBatchRenewal reports whether the node may delay the renewal to batch it with others. The seat must be
// healthy, the delay a small part of the attempt timeout, and three attempts must fit before the deadline.
func (s *Seat) mayBatchRenewal(now time.Duration) bool {
	healthy := s.failedRenewals == 0 && s.partition.isolatedSince == nil && !s.idle.warned
	delayIsSmall := s.client.attemptTimeout >= 3*renewalBatchDelay
	hasTimeToRetry := s.deadline-now >= 3*s.client.attemptTimeout
	return healthy && delayIsSmall && hasTimeToRetry
}

// renew sends one renewal. It tries the lease's home node first, which can extend the lease even during a network
// partition. If the cluster has lost the lease or its license has ended, renew may check out a replacement.
func (s *Seat) renew(ctx context.Context, mayBatch bool) renewalResult {
	lease := s.Lease()
	idle := uint32(s.idle.reportedIdleTime / time.Second) //nolint:gosec // G115: at most maxIdleTime
	if home := s.partition.homeEndpoint.Load(); home != nil {
		s.client.preferredEndpoint.Store(home)
	}
	renewal := apiv1.Renewal{Handle: lease.Handle, Idle: idle}
	answer, err := s.client.renew(ctx, lease.ID, renewal, mayBatch)
	result := renewalResult{answer: answer, err: err}
	if err == nil && answer.Value.CutOff != "" {
		// An isolated node has only extended the lease. Another node may still reach a quorum.
		result = s.retryAtQuorum(ctx, result, renewal)
	}
	if s.mayReplaceLease(result.err) {
		return s.replaceLease(ctx, result.err)
	}
	return result
}

// handleRenewal updates the seat with the result of a renewal.
func (s *Seat) handleRenewal(result renewalResult) {
	defer s.reportSuspension(result.err)
	switch {
	case result.newLease != nil:
		s.adoptLease(result.newLeaseSentAt, result.newLease)
	case result.replacementDenied:
		s.pauseOrLose(result.err) // a program that can pause waits for another seat
	case result.err != nil:
		s.handleFailedRenewal(result.err)
	default:
		s.applyRenewal(s.renewalSentAt, result.answer.Value)
		s.endIfLeaseIsShared(result.answer.Value) // detects another program that renews the same lease
	}
}

// handleFailedRenewal decides what becomes of the seat if its lease has ended, and otherwise schedules a retry.
func (s *Seat) handleFailedRenewal(err error) {
	if leaseEndCause(err) == "idle" {
		// The pool has reclaimed the idle seat. Move the deadline into the past, so that keepRenewingLease calls
		// regainExpiredSeat next.
		s.idle.warned = true
		s.deadline = 0
		return
	}
	if isLeaseGone(err) && s.survivesLeaseEnd(err) {
		// The pool only monitors another license server, so the program may continue without a lease.
		s.runsWithoutLease = true
		return
	}
	now, slept := s.readClockAndWakeState()
	expiredDuringSleep := slept && now >= s.deadline // keepRenewingLease then checks out again
	if isLeaseGone(err) && !expiredDuringSleep {
		// Give the BeforeLoss callback time to switch to a borrowed seat. If it does, endAsLost has no effect.
		s.runBeforeLoss(s.deadline - now)
		s.endAsLost(err)
		return
	}
	s.scheduleRenewalRetry(err)
}

// scheduleRenewalRetry records a failed renewal, and schedules the next one after a back-off.
func (s *Seat) scheduleRenewalRetry(err error) {
	if CodeOf(err) != apiv1.CodeOutcomeUnknown {
		// The renewal certainly failed, so the next one gets a new request id.
		s.renewalID = ""
	}
	s.lastRenewalErr = err
	s.renewAt = s.client.clock() + backOff(s.failedRenewals)
	s.failedRenewals++
}

// isLeaseGone reports whether a renewal failed because the lease no longer exists.
func isLeaseGone(err error) bool {
	switch CodeOf(err) {
	case apiv1.CodeLeaseEnded, apiv1.CodeLeaseNotFound, apiv1.CodeNotHolder:
		return true
	}
	return false
}
