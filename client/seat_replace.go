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

// IsForgotten reports whether a request failed because the cluster has no record of its lease, as after the restore
// of a backup or a recovery (rule K14). Nobody has ended such a lease, so its holder should check out again. A Seat
// does that by itself.
func IsForgotten(err error) bool {
	code := CodeOf(err)
	return leaseEndCause(err) == "forgotten" || code == apiv1.CodeLeaseNotFound || code == apiv1.CodeNotHolder
}

// replacementState is the part of a Seat that gets a new lease while the program keeps working, after a restore
// has lost the old lease or its license has ended. Only the goroutine of the pending renewal uses it.
type replacementState struct {
	// leaseID is the lease to replace. requestID identifies the new checkout, and sentAt is when it was first
	// sent.
	leaseID   uint64
	requestID string
	sentAt    time.Duration
	// replaced lists the last leases that were replaced. The restore of a newer backup can bring one of them back.
	replaced []apiv1.Lease
}

// maxReplacedLeases is how many replaced leases a Seat remembers.
const maxReplacedLeases = 8

func (state *replacementState) remember(old apiv1.Lease) {
	state.replaced = append(state.replaced, old)
	if excess := len(state.replaced) - maxReplacedLeases; excess > 0 {
		state.replaced = state.replaced[excess:]
	}
}

// mayReplace reports whether a renewal has failed for a reason that needn't cost the program its seat. If a license
// has ended, the customer may have bought a new one that is in another pool.
func (s *Seat) mayReplace(err error) bool {
	mayChangePool := leaseEndCause(err) == "license_ended" && s.checkout.Pool == ""
	return !s.survivesLeaseEnd(err) && (IsForgotten(err) || mayChangePool)
}

// replaceLease gets another lease after a renewal has failed with renewalErr. It first tries to renew the Seat's
// earlier leases, and then checks out a new one.
func (s *Seat) replaceLease(ctx context.Context, renewalErr error) renewalResult {
	old := s.Lease()
	if result, renewed := s.renewEarlierLease(ctx); renewed {
		s.replacement.remember(old)
		return result
	}
	return s.checkOutReplacement(ctx, old, renewalErr)
}

// renewEarlierLease tries to renew the leases that the Seat has replaced, in case a restore has brought one back.
func (s *Seat) renewEarlierLease(ctx context.Context) (result renewalResult, renewed bool) {
	for _, earlier := range s.replacement.replaced {
		sent := s.client.clock()
		answer, err := s.client.Renew(withoutRequestID(ctx), earlier.ID, earlier.Handle, 0)
		renewedByQuorum := err == nil && answer.Value.CutOff == ""
		if renewedByQuorum {
			earlier.TTL = answer.Value.TTL
			earlier.Ends = answer.Value.Ends
			earlier.Riding = false // the lease no longer depends on an isolated node
			return renewalResult{lease: &earlier, sent: sent}, true
		}
	}
	return renewalResult{}, false
}

// checkOutReplacement checks out a lease in place of old. After a temporary failure, the next call reuses the request
// id, so that the cluster doesn't grant two leases.
func (s *Seat) checkOutReplacement(ctx context.Context, old apiv1.Lease, renewalErr error) renewalResult {
	state := &s.replacement
	if state.leaseID != old.ID {
		*state = replacementState{
			leaseID:   old.ID,
			requestID: newRequestID(),
			sentAt:    s.client.clock(),
			replaced:  state.replaced,
		}
	}
	reportedForgotten := leaseEndCause(renewalErr) == "forgotten"
	lease, _, err := s.checkOutAgain(WithRequestID(ctx, state.requestID), reportedForgotten, nil)
	if !isTemporary(err) {
		// The outcome is known, so a further attempt is a new request (rule E2).
		state.leaseID = 0
	}
	switch {
	case err == nil:
		state.remember(old)
		return renewalResult{lease: lease, sent: state.sentAt}
	case !IsForgotten(renewalErr):
		// The license has ended and no other pool has granted a seat, so report the end of the license.
		return renewalResult{err: renewalErr}
	}
	return renewalResult{err: notRegrantedError(old.ID, err), denied: !mayBeRepaired(err)}
}

// errNotRegranted is a cause of each failure to replace a forgotten lease.
var errNotRegranted = errors.New("the forgotten lease was not replaced")

// notRegrantedError wraps the error of a checkout, to explain that a restore made the checkout necessary.
func notRegrantedError(lease uint64, err error) error {
	e := Error{Code: apiv1.CodeSeatInUse, Status: http.StatusConflict}
	if denial, ok := errors.AsType[*Error](err); ok {
		e = *denial
	}
	const format = "The license server was restored to a time before lease %d, and can't grant its seat again: %v"
	e.Detail = fmt.Sprintf(format, lease, err)
	e.Raw = nil
	e.cause = errors.Join(errNotRegranted, err)
	return &e
}

// mayBeRepaired reports whether a failed checkout is worth repeating while the seat lasts. An operator may still be
// bringing back pools and tokens.
func mayBeRepaired(err error) bool {
	code := CodeOf(err)
	return isTemporary(err) || code == apiv1.CodeUnauthorized ||
		code == apiv1.CodePoolNotFound || code == apiv1.CodeNoPool
}

// pauseOrLose stops using a forgotten lease that could not be replaced. A program that can pause waits for
// another seat. A shared resource is always lost, because another job may have used it meanwhile.
func (s *Seat) pauseOrLose(denial error) {
	if !s.mayPause() {
		// Give the program's BeforeLoss function a last chance to borrow a seat.
		s.awaitBorrow(min(cleanupTimeout, s.Left()))
		s.markLost(denial)
		return
	}
	// End the seat's remaining time, tell the program to pause, and queue for a new seat.
	s.sharedDeadline.Store(0)
	s.markLapsed()
	s.runWatchingClock(func() { s.waitForSeat(s.needsLease) })
}

// mayPause reports whether the program has called WaitAfterSleep, and holds no shared resource.
func (s *Seat) mayPause() bool { return s.sleep.waitForSeat.Load() && s.Lease().SeatNumbers == nil }

// recoversAfterDeadline reports whether the Seat asks for another seat when its time is up, instead of being lost.
// It does so after the machine has slept, after the pool has warned that the seat is idle, and if a program that can
// pause is still without a replacement for a forgotten lease.
func (s *Seat) recoversAfterDeadline(slept bool) bool {
	if slept || s.idle.warned {
		return true
	}
	return s.mayPause() && errors.Is(s.lastErr, errNotRegranted)
}

// needsLease reports whether the Seat is still open, and has not switched to a borrowed lease.
func (s *Seat) needsLease() bool { return s.leaseCtx.Err() == nil }

// discardResult releases the new lease of a renewal that came too late.
func (s *Seat) discardResult(r renewalResult) {
	if r.lease != nil {
		s.releaseLease(*r.lease)
	}
}

// acquireNewLease checks out a new lease, and continues with it.
func (s *Seat) acquireNewLease(ctx context.Context, onTicket ...func(apiv1.Ticket)) error {
	const notReportedForgotten = false
	lease, sent, err := s.checkOutAgain(ctx, notReportedForgotten, onTicket)
	if err == nil {
		s.adoptLease(sent, lease)
	}
	return err
}

// checkOutAgain repeats the Seat's request. It queues only if the caller passes an onTicket function. A program that
// held shared resources is using those particular ones, so no others will do.
//
// reportedForgotten is true if the cluster itself gave "forgotten" as the cause of the old lease's end. The results
// are the new lease and the reading of the client's clock when its request was sent.
func (s *Seat) checkOutAgain(
	ctx context.Context, reportedForgotten bool, onTicket []func(apiv1.Ticket),
) (*apiv1.Lease, time.Duration, error) {
	checkout := s.checkout
	old := s.Lease()
	checkout.Queue = len(onTicket) > 0
	sameResources := rig.RequestSame(checkout, old)
	// The fallback is for a cluster that can't select resources. It may grant other ones, which CheckSame rejects.
	fallback := sameResources
	fallback.Seat = checkout.Seat
	// Older clusters reject seat numbers, so a single resource is normally requested by name. Only a newer cluster
	// reports a lease as forgotten, so numbers are safe in that case.
	hasForgottenResources := reportedForgotten && old.SeatNumbers != nil
	byNumber := len(rig.Of(old)) > 1 || hasForgottenResources
	if byNumber {
		sameResources.Replaces = &apiv1.Replaced{Lease: old.ID, Handle: old.Handle, SeatNumbers: old.SeatNumbers}
	}
	lease, sent, err := s.client.obtainLease(ctx, sameResources, onTicket)
	selectsResources := byNumber || sameResources.Seat != checkout.Seat
	if selectsResources && rig.IsUnsupported(CodeOf(err)) {
		lease, sent, err = s.client.obtainLease(withoutRequestID(ctx), fallback, onTicket)
	}
	if err != nil {
		return nil, 0, err
	}
	if err := rig.CheckSame(old, *lease); err != nil {
		s.releaseLease(*lease)
		return nil, 0, err
	}
	return lease, sent, nil
}
