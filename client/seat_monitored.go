package client

import "time"

// In a monitored pool, licet only decides when a program may start. The other license server grants the seat, so an
// outage of licet is no reason to stop the program. If the lease expires meanwhile, the cluster goes on counting the
// seat from that server's status (rule O4). The API marks a lease in a monitored pool as Watched.

// extendIfMonitored keeps a seat in a monitored pool valid, whether or not its renewals succeed.
func (s *Seat) extendIfMonitored(now time.Duration) {
	if lease := s.lease.Load(); lease.Watched {
		s.deadline = max(s.deadline, now+seconds(lease.TTL))
		s.sharedDeadline.Store(int64(s.deadline))
	}
}

// survivesLeaseEnd reports whether the program may go on after an error that says that its lease has ended.
func (s *Seat) survivesLeaseEnd(err error) bool {
	return s.lease.Load().Watched && leaseEndCause(err) != "revoked"
}
