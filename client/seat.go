package client

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// This file has the Seat and the methods that a program calls on it. Client.Hold starts a Seat, and the goroutine of
// Seat.run then renews its lease. Points in time are readings of the client's clock, and have the type time.Duration.

// The reasons why a seat is no longer held; see Seat.Err.
var (
	// ErrLost means that the lease has ended, or may be about to expire because it could not be
	// renewed.
	ErrLost = errors.New("the seat is lost")
	// ErrReturned means that the holder has called Close.
	ErrReturned = errors.New("the seat was released")
)

const (
	// A seat is renewed after a third of its TTL, which leaves time for retries.
	renewalsPerTTL = 3
	// The holder stops a tenth of the TTL early, because clocks drift and stopping takes time.
	safetyMarginDivisor = 10
	// Each node gets a sixth of the TTL to answer a renewal. If three nodes hang, there is still
	// time to ask a fourth.
	attemptsPerTTL = 6
	// renewalBatchDelay is how long a node may hold a renewal, to write it together with others (rule K2).
	renewalBatchDelay = time.Second
	// clockCheckInterval is how often a seat reads the clock, to notice that the machine has slept. Timers
	// stop during sleep.
	clockCheckInterval = time.Second
	// expiryLeeway is how long a seat may outlast its pool or contract. In that time, a renewal finds out
	// whether the pool or contract was extended.
	expiryLeeway = 2 * time.Second
)

// Seat is a lease that renews itself until it is closed, its context is done, or it is lost. Its
// methods are safe for concurrent use.
type Seat struct {
	client   *Client
	checkout apiv1.Checkout
	lease    atomic.Pointer[apiv1.Lease]
	// sharedDeadline is a copy of deadline for other goroutines.
	sharedDeadline atomic.Int64
	ctx            context.Context
	cancel         context.CancelCauseFunc
	// leaseCtx lasts while the lease needs renewing. It ends with ctx, or when UseBorrow switches the Seat to a
	// borrowed lease.
	leaseCtx    context.Context
	cancelLease context.CancelFunc
	// newBorrows passes the borrowed lease from UseBorrow to the Seat's goroutine.
	newBorrows chan borrowedLease
	// beforeLoss is the function that BeforeLoss has set.
	beforeLoss atomic.Pointer[func(context.Context)]
	// done is closed when the seat's goroutine has finished. checkInErr then holds the result of the check-in.
	done        chan struct{}
	checkInErr  error
	releaseOnce sync.Once
	// Each of these features has its own file, such as seat_idle.go.
	idle        idleState
	partition   partitionState
	sleep       sleepState
	license     licenseWarningState
	replacement replacementState
	resume      *resumeState

	// Only the goroutine of Seat.run uses the remaining fields. Their times are on the client's clock.

	// renewAt is when to renew, and deadline is when to stop using the seat.
	renewAt, deadline time.Duration
	// confirmedAt is when the last successful checkout or renewal was sent.
	confirmedAt  time.Duration
	clusterClock clusterClock
	// renewalID is the request id of the pending renewal, and renewalSentAt is when it was first sent.
	renewalID     string
	renewalSentAt time.Duration
	// failedRenewals counts from the last success.
	failedRenewals int
	lastRenewalErr error
	// runsWithoutLease is true if the lease has ended, but the program may continue because its pool is monitored; see
	// seat_monitored.go.
	runsWithoutLease bool
}

// Lease returns the lease as it was checked out, with its handle. The lease's ID is its fencing
// number: a later lease always has a higher one (rule K6). The lease changes when the Seat checks
// out again after sleep, idleness or a restore of the cluster, and after UseBorrow.
func (s *Seat) Lease() apiv1.Lease { return *s.lease.Load() }

// Values returns the custom values that the contract sets for the product, such as its edition, or
// nil if there are none (rule C8). They are fixed at checkout. If the seat moves to another
// contract (rule U1), the next renewal replaces them with that contract's values. With VendorKeys,
// the values are verified against the vendor's signature, also for a borrowed seat.
func (s *Seat) Values() map[string]string {
	if values := s.lease.Load().Values; values != nil {
		return maps.Clone(*values)
	}
	return nil
}

// Trial reports whether the seat belongs to a trial contract (rule C10). Each renewal updates the
// result. For a borrowed seat, it is the state at the time of borrowing. It is false if the
// cluster's version is too old to report trials.
func (s *Seat) Trial() bool {
	v := s.lease.Load().Validity
	return v != nil && v.Trial
}

// ContractEnds returns when the seat's contract expires, including its grace period, or when its
// pool expires if that is earlier. It is updated in the same way as Trial. It is the zero time if
// neither expires, or if the cluster's version is too old to report it.
func (s *Seat) ContractEnds() time.Time {
	if v := s.lease.Load().Validity; v != nil && v.Ends != nil {
		return *v.Ends
	}
	return time.Time{}
}

// Context returns a context that is cancelled as soon as the program must stop using the seat. It
// carries the values of Hold's context.
func (s *Seat) Context() context.Context { return s.ctx }

// Lost returns a channel that is closed as soon as the program must stop using the seat. Err then
// says why.
//
// If renewals fail, the seat is lost a tenth of its TTL before the cluster can grant it to anybody
// else. That time is measured from when the last successful renewal was sent, on a clock that keeps
// running during sleep. If an operator revokes the lease or its pool expires, the next renewal
// detects that within a third of the TTL. When the contract expires, the seat is lost within two
// seconds.
//
// If the pool has a partition grace period (ride_out), the node at an isolated site keeps extending
// the lease for up to that period. Events and CutUntil report this.
//
// If the lease expires while the machine sleeps, the Seat checks out again as soon as it reaches
// the cluster. The seat is lost only if none is free (see WaitAfterSleep), or if the cluster is
// still unreachable a minute after the machine woke. A suspended process counts as asleep. A Seat
// for a shared resource is also lost if it can't get the same resource again.
//
// If a restore or a recovery has lost the lease, the Seat also checks out again, while the program
// keeps working. So does a Seat that named no pool when its license ends.
//
// A seat in a monitored pool comes from the other license server. It is lost only if an operator
// revokes its lease.
func (s *Seat) Lost() <-chan struct{} { return s.ctx.Done() }

// Left returns how long the seat may still be used if no further renewal succeeds. It is 0 once the
// seat is lost, closed or released as idle, and while the Seat is checking out again after the
// machine has slept.
func (s *Seat) Left() time.Duration {
	switch lease := s.lease.Load(); {
	case s.ctx.Err() != nil:
		return 0
	case lease.Borrow:
		return max(time.Until(lease.Ends), 0)
	}
	return max(time.Duration(s.sharedDeadline.Load())-s.client.clock(), 0)
}

// Confirm sends an extra renewal to check that the lease is still active. Call it before work that
// must not start on a revoked seat. The error wraps ErrLost if the lease has ended. If no node
// responds, Confirm returns nil, because the seat stays valid for the time that Left returns.
func (s *Seat) Confirm(ctx context.Context) error {
	lease := s.Lease()
	if lease.Borrow || s.Left() == 0 {
		return s.Err()
	}
	idle := uint32(min(s.idleTime(), maxIdleTime) / time.Second) //nolint:gosec // G115: at most maxIdleTime
	_, err := s.client.RenewWith(ctx, lease.ID, apiv1.Renewal{Handle: lease.Handle, Idle: idle})
	// The Seat watches the lease's count of renewals, to detect another program on the same lease. Forget the last
	// count, so that the extra renewal isn't mistaken for such a program's.
	s.resume.lastRenewalCount.Store(0)
	if IsForgotten(err) {
		// A restore or a recovery has lost the lease. Make the Seat's goroutine renew now, which replaces the lease.
		s.partition.renewNow.Store(true)
		s.wakeRunLoop()
		return nil
	}
	if !isLeaseGone(err) || s.survivesLeaseEnd(err) {
		return nil
	}
	// A lease that has expired or was replaced during the call is not a loss, because the Seat checks out again.
	if s.Left() > 0 && s.Lease().ID == lease.ID {
		return fmt.Errorf("%w: %w", ErrLost, err)
	}
	return nil
}

// Err returns nil while the seat is held. Afterwards it returns ErrReturned, an error that wraps
// ErrLost and its reason, or the cause that ended Hold's context.
func (s *Seat) Err() error { return context.Cause(s.ctx) }

// Close releases the seat (rule K3) and waits for the Seat's background work to stop, for up to the
// client's Timeout. An error means that the check-in may have failed; the seat is then free one TTL
// after its last renewal. Further calls return the same result.
//
// Close does not check in a lost seat, unless it is a shared resource. The next job gets a lost
// resource only after Close, or when the lease expires (rule V8). So call Close as soon as the
// program has stopped using the resource, and no earlier.
func (s *Seat) Close() error {
	s.cancel(ErrReturned)
	<-s.done
	s.releaseOnce.Do(s.finishResourceCheckIn)
	return s.checkInErr
}

// releaseLease checks in a lease that the Seat no longer needs. If that fails, the lease expires.
func (s *Seat) releaseLease(lease apiv1.Lease) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.ctx), cleanupTimeout)
	defer cancel()
	_, _ = s.client.Return(ctx, lease.ID, lease.Handle)
}
