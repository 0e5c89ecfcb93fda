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
	return causeOf(err) == "forgotten" || code == apiv1.CodeLeaseNotFound || code == apiv1.CodeNotHolder
}

// replacing is the part of a Seat that gets a new lease while the program keeps working. Only the pending renewal
// uses it.
type replacing struct {
	// lease is the one to replace, id is the checkout's request id, and sent is when that was first sent.
	lease uint64
	id    string
	sent  time.Duration
	// before lists the last leases that were replaced. The restore of a newer backup can bring one of them back.
	before []apiv1.Lease
}

// keptLeases is how many replaced leases a Seat remembers.
const keptLeases = 8

func (x *replacing) remember(old apiv1.Lease) {
	x.before = append(x.before, old)
	x.before = x.before[max(len(x.before)-keptLeases, 0):]
}

// mayReplace reports whether a renewal has failed for a reason that needn't cost the program its seat. If a license
// has ended, another pool may have its successor.
func (s *Seat) mayReplace(err error) bool {
	return !s.outlasts(err) && (IsForgotten(err) || causeOf(err) == "license_ended" && s.ask.Pool == "")
}

// replace finds a lease in place of one that could not be renewed for the reason why.
func (s *Seat) replace(ctx context.Context, why error) renewal {
	old := s.Lease()
	x := &s.again
	for _, earlier := range x.before {
		sent := s.c.clock()
		a, err := s.c.Renew(withoutRequestID(ctx), earlier.ID, earlier.Handle, 0)
		if err == nil && a.Value.CutOff == "" {
			x.remember(old)
			earlier.TTL = a.Value.TTL
			earlier.Ends = a.Value.Ends
			earlier.Riding = false
			return renewal{lease: &earlier, sent: sent}
		}
	}
	if x.lease != old.ID {
		*x = replacing{lease: old.ID, id: newRequestID(), sent: s.c.clock(), before: x.before}
	}
	lease, _, err := s.checkOutAgain(WithRequestID(ctx, x.id), causeOf(why) == "forgotten", nil)
	if !isTemporary(err) {
		// The outcome is known, so a further attempt is a new request (rule E2).
		x.lease = 0
	}
	switch {
	case err == nil:
		x.remember(old)
		return renewal{lease: lease, sent: x.sent}
	case !IsForgotten(why):
		return renewal{err: why}
	}
	return renewal{err: notRegranted(old.ID, err), denied: !mayBeRepaired(err)}
}

// errNotRegranted is a cause of each failure to replace a forgotten lease.
var errNotRegranted = errors.New("the forgotten lease was not replaced")

// notRegranted adds the restore to the error of a checkout.
func notRegranted(lease uint64, err error) error {
	e := Error{Code: apiv1.CodeSeatInUse, Status: http.StatusConflict}
	if denial, ok := errors.AsType[*Error](err); ok {
		e = *denial
	}
	const words = "The license server was restored to a time before lease %d, and can't grant its seat again: %v"
	e.Detail = fmt.Sprintf(words, lease, err)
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

// giveWay stops using a forgotten lease that could not be replaced. A program that can pause waits for
// another seat, but a job doesn't go back to a shared resource that another job has used under it.
func (s *Seat) giveWay(denial error) {
	if !s.mayPause() {
		s.awaitBorrow(min(leaveWithin, s.Left()))
		s.lose(denial)
		return
	}
	s.until.Store(0)
	s.lapse()
	s.whileAwake(func() { s.queueUp(s.isLeased) })
}

func (s *Seat) mayPause() bool { return s.sleeps.waits.Load() && s.Lease().SeatNumbers == nil }

// outlivesItsEnd reports whether the Seat asks for another seat when its time is up, instead of being lost.
func (s *Seat) outlivesItsEnd(slept bool) bool {
	return slept || s.idle.warned || s.mayPause() && errors.Is(s.last, errNotRegranted)
}

func (s *Seat) isLeased() bool { return s.leased.Err() == nil }

// discard releases the new lease of a renewal that came too late.
func (s *Seat) discard(r renewal) {
	if r.lease != nil {
		s.drop(*r.lease)
	}
}

// retake checks out a new lease, and continues with it.
func (s *Seat) retake(ctx context.Context, onTicket ...func(apiv1.Ticket)) error {
	lease, sent, err := s.checkOutAgain(ctx, false, onTicket)
	if err == nil {
		s.adopt(sent, lease)
	}
	return err
}

// checkOutAgain repeats the Seat's request. It queues only if the caller passes an onTicket function. A program that
// held shared resources is using those particular ones, so no others will do.
func (s *Seat) checkOutAgain(
	ctx context.Context, forgotten bool, onTicket []func(apiv1.Ticket),
) (*apiv1.Lease, time.Duration, error) {
	ask := s.ask
	old := s.Lease()
	ask.Queue = len(onTicket) > 0
	named := rig.RequestSame(ask, old)
	plain := named
	plain.Seat = ask.Seat
	// Older clusters reject the numbers, so a single resource goes by its name unless the cluster is known to be newer.
	numbered := len(rig.Of(old)) > 1 || forgotten && old.SeatNumbers != nil
	if numbered {
		named.Replaces = &apiv1.Replaced{Lease: old.ID, Handle: old.Handle, SeatNumbers: old.SeatNumbers}
	}
	lease, sent, err := s.c.obtain(ctx, named, onTicket)
	if (numbered || named.Seat != ask.Seat) && rig.IsUnsupported(CodeOf(err)) {
		lease, sent, err = s.c.obtain(withoutRequestID(ctx), plain, onTicket)
	}
	if err != nil {
		return nil, 0, err
	}
	if err := rig.CheckSame(old, *lease); err != nil {
		s.drop(*lease)
		return nil, 0, err
	}
	return lease, sent, nil
}
