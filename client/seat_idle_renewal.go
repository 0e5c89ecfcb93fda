package client

import (
	"errors"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// This file applies the cluster's response to the renewal of a Seat's lease. The response normally moves the deadline,
// but can also warn that the seat is idle and will be reclaimed. Times are readings of the client's clock, which are
// Durations.

// applyRenewal updates the Seat from the response to a renewal that was sent at the given time.
func (s *Seat) applyRenewal(sent time.Duration, renewal apiv1.Renewed) {
	s.renewalID = ""
	s.failedRenewals = 0
	s.lastRenewalErr = nil
	oldDeadline := s.deadline
	s.storeRenewedLease(renewal)
	s.extendDeadline(sent, seconds(renewal.TTL))
	if renewal.CutOff != "" {
		// The node is isolated by a network partition, and has only granted a short extension.
		s.applyExtension(sent, renewal)
		return
	}
	if !renewal.Warned {
		// Without an idle warning, an early end means that the pool or the contract expires within the TTL.
		s.limitDeadlineToExpiry(renewal.Ends, time.Time{}, seconds(renewal.TTL))
	}
	s.clearOutage()
	hasHomeNode := renewal.Anchor != "" // a home node can extend the lease during a network partition
	s.prepareForPartition(hasHomeNode)
	s.idle.timeoutSeconds.Store(renewal.IdleAfter)
	s.updateIdleWarning(renewal.Warned, oldDeadline)
}

// updateIdleWarning records whether a renewal came with an idle warning, and tells the program if that has changed.
// oldDeadline is the deadline from before the renewal.
func (s *Seat) updateIdleWarning(isWarned bool, oldDeadline time.Duration) {
	wasWarned := s.idle.warned
	s.idle.warned = isWarned
	switch {
	case isWarned && wasWarned:
		// A repeated idle warning must not postpone the deadline that the user was given.
		s.deadline = min(s.deadline, oldDeadline)
		s.sharedDeadline.Store(int64(s.deadline)) // the copy that other goroutines read
	case isWarned:
		s.emit(SeatEvent{Kind: SeatWarned, Left: max(s.deadline-s.client.clock(), 0)})
	case wasWarned:
		s.emit(SeatEvent{Kind: SeatKept})
	}
}

// storeRenewedLease updates the lease's values and validity. A field that the renewal omits stays as it is, and an
// empty set of values removes them.
func (s *Seat) storeRenewedLease(renewal apiv1.Renewed) {
	lease := s.Lease()
	if renewal.Values != nil {
		lease.Values = renewal.Values
		if len(*renewal.Values) == 0 {
			lease.Values = nil
		}
	}
	if renewal.Validity != nil {
		lease.Validity = renewal.Validity
	}
	s.lease.Store(&lease)
}

// leaseEndCause returns why the cluster ended a lease against its holder's will, or "".
func leaseEndCause(err error) string {
	var e *Error
	if !errors.As(err, &e) || e.Code != apiv1.CodeLeaseEnded || e.Facts["cause"] == (apiv1.Fact{}) {
		return ""
	}
	return e.Facts["cause"].String()
}
