package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/rig"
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
	// before is the lease that was last replaced. The restore of a newer backup can bring it back.
	before apiv1.Lease
}

// mayReplace reports whether a renewal has failed for a reason that needn't cost the program its seat. If a license
// has ended, another pool may have its successor.
func (s *Seat) mayReplace(err error) bool {
	return !s.outlasts(err) && (IsForgotten(err) || causeOf(err) == "license_ended" && s.ask.Pool == "")
}

// replace checks out a new lease in place of one that could not be renewed for the reason why.
func (s *Seat) replace(ctx context.Context, why error) renewal {
	old, x := s.Lease(), &s.again
	if x.lease != old.ID {
		*x = replacing{lease: old.ID, id: newRequestID(), sent: s.c.clock(), before: x.before}
	}
	if x.before.ID != 0 {
		s.drop(x.before)
	}
	lease, _, err := s.checkOutAgain(WithRequestID(ctx, x.id), nil)
	if !isTemporary(err) {
		// The outcome is known, so a further attempt is a new request (rule E2).
		x.lease = 0
	}
	switch {
	case err == nil:
		x.before = old
		return renewal{lease: lease, sent: x.sent}
	case !IsForgotten(why):
		return renewal{err: why}
	}
	const words = "the license server was restored to a time before lease %d, and can't grant its seat again: %w"
	return renewal{err: fmt.Errorf(words, old.ID, err), denied: !mayBeRepaired(err)}
}

// mayBeRepaired reports whether a failed checkout is worth repeating while the seat lasts. An operator may still be
// bringing back pools and tokens.
func mayBeRepaired(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && (isTemporary(err) || e.Status == http.StatusUnauthorized ||
		e.Code == apiv1.CodePoolNotFound || e.Code == apiv1.CodeNoPool)
}

// giveWay stops using a forgotten lease whose seat the cluster has denied. A program that can pause waits for
// another seat, but a job doesn't go back to a shared resource that another job has used under it.
func (s *Seat) giveWay(denial error) {
	if !s.sleeps.waits.Load() || s.Lease().SeatNumbers != nil {
		s.awaitBorrow(leaveWithin)
		s.lose(denial)
		return
	}
	s.until.Store(0)
	s.lapse()
	s.whileAwake(func() { s.queueUp(s.isLeased) })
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
	lease, sent, err := s.checkOutAgain(ctx, onTicket)
	if err == nil {
		s.adopt(sent, lease)
	}
	return err
}

// checkOutAgain repeats the Seat's request. It queues only if the caller passes an onTicket function. A program that
// held shared resources is using those particular ones, so no others will do.
func (s *Seat) checkOutAgain(ctx context.Context, onTicket []func(apiv1.Ticket)) (*apiv1.Lease, time.Duration, error) {
	ask, old := s.ask, s.Lease()
	ask.Queue = len(onTicket) > 0
	named := rig.Again(ask, old)
	plain := named
	plain.Seat = ask.Seat
	several := len(rig.Of(old)) > 1
	if several {
		named.Replaces = &apiv1.Replaced{Lease: old.ID, Handle: old.Handle, SeatNumbers: old.SeatNumbers}
	}
	lease, sent, err := s.c.obtain(ctx, named, onTicket)
	if (several || named.Seat != ask.Seat) && rig.CannotName(CodeOf(err)) {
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
