package client

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// A Seat can be without a lease for a while: after the pool has reclaimed it as idle (released), or after it has
// expired while the machine slept (lapsed). This file checks out a new lease, and tells the program when to pause and
// resume.

// reportReleased tells the program that it has no seat.
func (s *Seat) reportReleased() {
	s.idle.warned = false
	s.sharedDeadline.Store(0)
	s.idle.released.Store(true)
	cause := fmt.Errorf("%w because the program was idle for %s",
		ErrIdle, s.idle.reportedIdleTime.Truncate(time.Second))
	s.emit(SeatEvent{Kind: SeatReleased, Err: cause})
}

// regainAfterIdle checks in the idle lease, waits until the program is used, and checks out again. A lease of
// shared resources is left to expire, because the program needs time to stop using them.
func (s *Seat) regainAfterIdle() {
	lease := s.Lease()
	hasResources := lease.SeatNumbers != nil
	if hasResources {
		// awaitUseAndRenew waits for the user, and renews the old lease if it has not expired by then.
		if finished := s.awaitUseAndRenew(); finished {
			return // the old lease is in use again, or the Seat has ended
		}
	} else {
		// If the check-in fails, the lease expires in a moment.
		_, _ = s.client.Return(s.leaseCtx, lease.ID, lease.Handle)
	}
	s.waitForSeat(s.awaitUse)
}

// waitForSeat checks out a new lease, through the queue if necessary. Before each attempt it calls wantsSeat, which
// may block until the seat is needed, and must return false once s.leaseCtx has ended. The program gets a SeatWaiting
// event whenever its position in the queue or the reason for the delay changes.
func (s *Seat) waitForSeat(wantsSeat func() bool) {
	var last apiv1.Ticket
	reportPosition := func(t apiv1.Ticket) {
		changed := t.Position != last.Position || t.OutOfService != last.OutOfService
		if t.State == apiv1.TicketStateWaiting && changed {
			last = t
			s.emit(SeatEvent{Kind: SeatWaiting, Ticket: &t})
		}
	}
	var lastCode apiv1.Code
	reportDelay := func(err error) (keepWaiting bool) {
		if CodeOf(err) != lastCode {
			lastCode = CodeOf(err)
			s.emit(SeatEvent{Kind: SeatWaiting, Err: err})
		}
		return true
	}
	ctx := WithOutageHandler(s.leaseCtx, reportDelay)
	for wantsSeat() {
		err := s.acquireNewLease(ctx, reportPosition)
		switch {
		case err == nil:
			s.reportRegained()
			return
		case s.leaseCtx.Err() != nil:
			// The Seat no longer needs a lease, so wantsSeat ends the loop.
		case !s.isWorthWaiting(err):
			s.endAsLost(err) // this ends the Seat, and so the loop
		default:
			reportDelay(err)
		}
		sleep(s.leaseCtx, checkoutRetryInterval)
	}
}

// isWorthWaiting reports whether a denied checkout may succeed later.
//
// If the contract or pool has expired, the answer depends on why the seat is gone. A person who returns to an idle
// program can wait until the license is renewed. But a process that has slept may be a batch job, which would hang.
func (s *Seat) isWorthWaiting(err error) bool {
	var e *Error
	if !errors.As(err, &e) {
		return false
	}
	if s.sleep.lapsed.Load() && (e.Code == apiv1.CodeContractEnded || e.Code == apiv1.CodePoolEnded) {
		return false
	}
	// A user whose sign-in has expired overnight can sign in again.
	signedOut := e.Code == apiv1.CodeUnauthorized && s.client.reauthenticate != nil
	deniedForNow := e.Status == http.StatusConflict // for example, because the pool is full
	return isTemporary(err) || deniedForNow || signedOut
}

// reportRegained tells a program that had to stop that it may work again.
func (s *Seat) reportRegained() {
	if s.Left() == 0 {
		return // the machine has slept again, and the new lease has expired too
	}
	released := s.idle.released.Swap(false)
	lapsed := s.sleep.lapsed.Swap(false)
	if released || lapsed {
		s.emit(SeatEvent{Kind: SeatRegained})
	}
}

// awaitUse waits until somebody uses the program. It returns false if the Seat ends first.
func (s *Seat) awaitUse() bool {
	for s.leaseCtx.Err() == nil && !s.isProgramInUse() {
		select {
		case <-s.idle.wakeUp:
		case <-s.leaseCtx.Done():
		}
	}
	return s.leaseCtx.Err() == nil
}
