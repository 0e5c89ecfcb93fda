package client

import "time"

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
		earliestClusterTime := later(since, leaseEnd.Add(-ttl))
		estimate.epoch = earliestClusterTime.Add(-now)
	}
	bestEpoch := later(estimate.epoch, estimate.previousEpoch)
	localEnd := leaseEnd.Sub(bestEpoch)
	// Ignore an expiry that seems to be in the past: it means that the cluster's clock was set back.
	if localEnd > now {
		s.renewAt = min(s.renewAt, localEnd)
		s.deadline = min(s.deadline, localEnd+expiryLeeway)
		s.sharedDeadline.Store(int64(s.deadline))
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
