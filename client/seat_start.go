package client

import (
	"context"
	"fmt"
	"sync/atomic"
)

type deferredKey struct{}

// WithDeferredStart returns a context for one call of Hold, by a job that can't start at once because it needs other
// seats too. The lease gets no home node until you call Seat.Start. So a network partition keeps the seat from other
// sites for one lease time, instead of the whole partition grace period (rule S1).
func WithDeferredStart(ctx context.Context) context.Context {
	return context.WithValue(ctx, deferredKey{}, new(atomic.Bool))
}

// awaitsStart reports whether ctx belongs to a seat whose job has yet to start.
func awaitsStart(ctx context.Context) bool {
	started, deferred := ctx.Value(deferredKey{}).(*atomic.Bool)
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
	if home := s.partition.home.Load(); home != nil {
		s.client.preferred.Store(home)
	}
	ctx = context.WithValue(withoutRequestID(ctx), deferredKey{}, nil)
	switch a, err := s.client.Renew(ctx, lease.ID, lease.Handle, 0); {
	case err == nil:
		s.recordHomeSite(lease.ID, a.Value.Anchor)
	case s.survivesLeaseEnd(err):
	case isLeaseGone(err):
		return fmt.Errorf("%w: %w", ErrLost, err)
	default:
		return err
	}
	s.ctx.Value(deferredKey{}).(*atomic.Bool).Store(true)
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
