package client

import (
	"context"
	"fmt"
	"sync/atomic"
)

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
	if home := s.partition.homeEndpoint.Load(); home != nil {
		s.client.preferredEndpoint.Store(home)
	}
	// A renewal without deferredStartKey asks the node to become the home node.
	ctx = context.WithValue(withoutRequestID(ctx), deferredStartKey{}, nil)
	answer, err := s.client.Renew(ctx, lease.ID, lease.Handle, 0)
	switch {
	case err == nil:
		s.recordHomeSite(lease.ID, answer.Value.Anchor)
	case s.survivesLeaseEnd(err):
		// In a monitored pool, another license server grants the seat, so the job can start anyway.
	case isLeaseGone(err):
		return fmt.Errorf("%w: %w", ErrLost, err)
	default:
		return err
	}
	started := s.ctx.Value(deferredStartKey{}).(*atomic.Bool)
	started.Store(true)
	return s.Err()
}

// recordHomeSite records the site of a lease's home node, unless the seat has another lease by now.
func (s *Seat) recordHomeSite(id uint64, site string) {
	old := s.lease.Load()
	if lease := *old; lease.ID == id {
		lease.Anchor = site
		s.lease.CompareAndSwap(old, &lease)
	}
}
