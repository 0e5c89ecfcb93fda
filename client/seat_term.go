package client

import "time"

// clusterClock tells where the cluster's times are on the client's clock.
type clusterClock struct {
	// leaseEnd is the end that the cluster gave last.
	leaseEnd time.Time
	// epoch and before are the cluster's time at the clock's zero, or earlier. They come from the last
	// two answers that moved the end, because the last may have been cut short.
	epoch, previousEpoch time.Time
}

// limitDeadline brings the seat's end forward if its pool or contract ends within the TTL (rule C5). since is
// a time that the cluster's clock has passed. The machine's wall clock may be wrong, so it has no say.
func (s *Seat) limitDeadline(leaseEnd, since time.Time, ttl time.Duration) {
	if leaseEnd.IsZero() {
		return
	}
	now := s.client.clock()
	estimate := &s.clusterClock
	if !leaseEnd.Equal(estimate.leaseEnd) {
		estimate.leaseEnd = leaseEnd
		estimate.previousEpoch = estimate.epoch
		estimate.epoch = later(since, leaseEnd.Add(-ttl)).Add(-now)
	}
	// An end that has passed means that the cluster's clock was set back.
	if localEnd := leaseEnd.Sub(later(estimate.epoch, estimate.previousEpoch)); localEnd > now {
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
