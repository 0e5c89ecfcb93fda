package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/desktop/rig"
)

// Say that a program got its lease at 10:00, and an operator then restores the backup of 09:00. The next renewal fails,
// because the cluster has forgotten the lease. replaceLease asks for another while the program keeps working, and
// Seat.run acts on the result:
//
//	a new lease           the program notices nothing
//	a repairable failure  the loop retries until the old lease's deadline, and then asks recoversAfterDeadline
//	a final denial        pauseOrLose pauses the program until a seat is free, or ends the Seat
//
// A Seat also needs a new lease after its machine has slept or its program was idle. acquireNewLease gets that one.
//
// A new lease must have the same shared resources as the old one, because the program is using those devices.

// IsForgotten reports whether a request failed because the cluster has no record of its lease, as after the restore
// of a backup or a recovery (rule K14). Nobody has ended such a lease, so its holder should check out again. A Seat
// does that by itself.
func IsForgotten(err error) bool {
	code := CodeOf(err)
	// A cluster that doesn't know of its loss finds no lease with the id, or finds somebody else's (CodeNotHolder).
	return leaseEndCause(err) == "forgotten" || code == apiv1.CodeLeaseNotFound || code == apiv1.CodeNotHolder
}

// replacementState is the part of a Seat that gets a new lease while the program keeps working, after a restore
// has lost the old lease or its license has ended. Only the goroutine of the pending renewal uses it.
type replacementState struct {
	// oldLeaseID is the lease that a pending checkout replaces, or 0 if no checkout is pending.
	oldLeaseID uint64
	// requestID identifies that checkout. sentAt is when it was first sent.
	requestID string
	sentAt    time.Duration
	// earlierLeases lists the last leases that were replaced. The restore of a newer backup can bring one of them back.
	earlierLeases []apiv1.Lease
}

const maxEarlierLeases = 8

func (state *replacementState) remember(old apiv1.Lease) {
	state.earlierLeases = append(state.earlierLeases, old)
	if len(state.earlierLeases) > maxEarlierLeases {
		state.earlierLeases = state.earlierLeases[1:]
	}
}

// mayReplaceLease reports whether the Seat should try to get a new lease after a renewal has failed with err.
func (s *Seat) mayReplaceLease(err error) bool {
	if s.survivesLeaseEnd(err) {
		return false // the program has its seat from a monitored license server, and can go on without a lease
	}
	// If the license has ended, the customer may have bought a new one that is in another pool. That helps only if the
	// program has left the choice of pool to the cluster.
	mayChangePool := leaseEndCause(err) == "license_ended" && s.checkout.Pool == ""
	return IsForgotten(err) || mayChangePool
}

// replaceLease gets another lease after a renewal has failed with renewalErr. It first tries to renew the Seat's
// earlier leases, in case a restore has brought one back.
func (s *Seat) replaceLease(ctx context.Context, renewalErr error) renewalResult {
	old := s.Lease()
	for _, earlier := range s.replacement.earlierLeases {
		sent := s.client.clock()
		answer, err := s.client.Renew(withoutRequestID(ctx), earlier.ID, earlier.Handle, 0)
		// An isolated node's extension doesn't show that the cluster has the lease.
		if err == nil && answer.Value.CutOff == "" {
			earlier.TTL = answer.Value.TTL
			earlier.Ends = answer.Value.Ends
			earlier.Riding = false
			s.replacement.remember(old)
			return renewalResult{newLease: &earlier, newLeaseSentAt: sent}
		}
	}
	return s.checkOutReplacement(ctx, old, renewalErr)
}

// checkOutReplacement checks out a lease in place of old. After a temporary failure, the next call reuses the request
// id, so that the cluster doesn't grant two leases.
func (s *Seat) checkOutReplacement(ctx context.Context, old apiv1.Lease, renewalErr error) renewalResult {
	state := &s.replacement
	if state.oldLeaseID != old.ID {
		state.oldLeaseID = old.ID
		state.requestID = newRequestID()
		state.sentAt = s.client.clock()
	}
	forgotten := leaseEndCause(renewalErr) == "forgotten"
	lease, _, err := s.checkOutAgain(WithRequestID(ctx, state.requestID), forgotten, nil)
	if !isTemporary(err) {
		// The outcome is known, so a further attempt is a new request (rule E2).
		state.oldLeaseID = 0
	}
	switch {
	case err == nil:
		state.remember(old)
		return renewalResult{newLease: lease, newLeaseSentAt: state.sentAt}
	case !IsForgotten(renewalErr):
		// The license has ended and no other pool has granted a seat, so report the end of the license.
		return renewalResult{err: renewalErr}
	}
	return renewalResult{err: notRegrantedError(old.ID, err), replacementDenied: !mayBeRepaired(err)}
}

// errNotRegranted is a cause of each failure to replace a forgotten lease.
var errNotRegranted = errors.New("the forgotten lease was not replaced")

// notRegrantedError wraps the error of a checkout, to explain that a restore made the checkout necessary.
func notRegrantedError(lease uint64, err error) error {
	// An error that is not from the API, such as that the new lease has other resources, becomes "seat in use".
	e := Error{Code: apiv1.CodeSeatInUse, Status: http.StatusConflict}
	if denial, ok := errors.AsType[*Error](err); ok {
		e = *denial
	}
	const format = "The license server was restored to a time before lease %d, and can't grant its seat again: %v"
	e.Detail = fmt.Sprintf(format, lease, err)
	e.Raw = nil // the original response no longer matches Detail
	e.cause = errors.Join(errNotRegranted, err)
	return &e
}

// mayBeRepaired reports whether a failed checkout is worth repeating until the old lease would have expired. After a
// restore, an operator may still be recreating the pools and tokens that the backup lacked.
func mayBeRepaired(err error) bool {
	code := CodeOf(err)
	return isTemporary(err) || code == apiv1.CodeUnauthorized ||
		code == apiv1.CodePoolNotFound || code == apiv1.CodeNoPool
}

// pauseOrLose stops using a forgotten lease that could not be replaced. A program that can pause waits for
// another seat. A shared resource is always lost, because another job may have used it meanwhile.
func (s *Seat) pauseOrLose(denial error) {
	if !s.mayPause() {
		s.runBeforeLoss(min(cleanupTimeout, s.Left()))
		s.endAsLost(denial)
		return
	}
	s.sharedDeadline.Store(0)
	s.reportLapsed()
	s.runWatchingClock(func() { s.waitForSeat(s.needsLease, true) })
}

// mayPause reports whether the program can pause until it has a seat again. A program declares that by calling
// WaitAfterSleep. It never applies to shared resources.
func (s *Seat) mayPause() bool { return s.sleep.programCanPause.Load() && s.Lease().SeatNumbers == nil }

// recoversAfterDeadline reports whether the Seat asks for another lease when its own has run out, instead of being
// lost. It does so in four cases:
//   - The machine has slept.
//   - The pool has warned that the seat is idle. The user will need a seat again when they come back.
//   - A forgotten lease has not been replaced yet, and the program can pause.
//   - The cluster has made no decision, and the program pauses in an outage.
func (s *Seat) recoversAfterDeadline(slept bool) bool {
	return slept || s.idle.warned || s.mayPause() && errors.Is(s.lastRenewalErr, errNotRegranted) ||
		s.pausesAfter(s.lastRenewalErr)
}

// needsLease reports whether the Seat is still open, and has not switched to a borrowed lease.
func (s *Seat) needsLease() bool { return s.leaseCtx.Err() == nil }

// discardResult releases any new lease from a renewal that ended after Seat.run had given up on it.
func (s *Seat) discardResult(r renewalResult) {
	if r.newLease != nil {
		s.releaseLease(*r.newLease)
	}
}

// acquireNewLease checks out a new lease, and continues with it.
func (s *Seat) acquireNewLease(ctx context.Context, onTicket ...func(apiv1.Ticket)) error {
	lease, sent, err := s.checkOutAgain(ctx, false, onTicket)
	if err == nil {
		s.adoptLease(sent, lease)
	}
	return err
}

// checkOutAgain repeats the Seat's original checkout, and adds a selection of the old lease's shared resources, if any.
// It fails if it gets other resources. It queues only if the caller passes an onTicket function.
func (s *Seat) checkOutAgain(
	ctx context.Context, forgotten bool, onTicket []func(apiv1.Ticket),
) (*apiv1.Lease, time.Duration, error) {
	checkout := s.checkout
	old := s.Lease()
	checkout.Queue = len(onTicket) > 0
	request := rig.RequestSame(checkout, old) // if old has a single resource, this puts its name into request.Seat
	// Only numbers can select several resources. They also let a restored cluster end the outdated leases that its
	// backup has on the resources of a forgotten lease.
	if len(rig.ResourcesOf(old)) > 1 || forgotten && old.SeatNumbers != nil {
		request.Replaces = &apiv1.Replaced{Lease: old.ID, Handle: old.Handle, SeatNumbers: old.SeatNumbers}
	}
	lease, sent, err := s.client.obtainLease(ctx, request, onTicket)
	if err != nil {
		return nil, 0, err
	}
	if err := rig.CheckSame(old, *lease); err != nil {
		s.releaseLease(*lease)
		return nil, 0, err
	}
	return lease, sent, nil
}
