package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/desktop/resume"
)

// A Seat leaves a mark on its machine, with which the user's next program can have the same lease while the site is
// isolated (rule S7). Package resume says when that is safe.

// resuming is the part of a Seat that owns its lease's handle.
type resuming struct {
	// mark belongs to the lease with this handle. It is nil if that lease can't be resumed.
	mark   *resume.Mark
	handle string
	// renewals is the lease's count of renewals in the last response, or 0 if this Seat may have sent others since.
	// gaps is the number of responses in a row in which the count has skipped a number.
	renewals atomic.Uint64
	gaps     int
}

// maxGaps is how many gaps show that another program renews the lease. A delayed request can cause a single one.
const maxGaps = 3

// resumeOrCheckOut sends a checkout. For a new Seat, it first offers the leases of the user's stopped programs, so that
// the user doesn't take a standby seat while their own is idle.
func (c *Client) resumeOrCheckOut(
	ctx context.Context, ask apiv1.Checkout, r *request,
) (*Answer[apiv1.CheckoutDone], error) {
	if c.resumed == nil {
		return c.sendCheckout(ctx, ask, r)
	}
	search, err := c.marks.Search(ask, c.Nodes())
	if err != nil {
		return nil, refused(err)
	}
	defer search.Close()
	a, err := c.offerEach(ctx, ask, r, search)
	if !decidedByQuorum(a, err) {
		return a, err
	}
	search.Forget()
	freed := c.finishCheckIn(ctx, r.resumes)
	// A caller's own request id would only bring the same denial again (rule E1).
	if err != nil && freed && ctx.Value(requestIDKey{}) == nil {
		return c.take(ctx, ask)
	}
	return a, err
}

func decidedByQuorum(a *Answer[apiv1.CheckoutDone], err error) bool {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Meta.Index != 0 && e.Code != CodeUnproven && !isTemporary(err)
	}
	return err == nil && !isLocal(a)
}

// finishCheckIn releases the lease of a program that was closed during a partition, so that the lease doesn't keep its
// own user waiting once the link is back. It reports whether it has done so. m may be nil.
func (c *Client) finishCheckIn(ctx context.Context, m *resume.Mark) bool {
	if m == nil || !m.Stopped || isDryRun(ctx) {
		return false
	}
	ctx, cancel := context.WithTimeout(withoutRequestID(ctx), leaveWithin)
	defer cancel()
	_, err := c.Return(ctx, m.ID, m.Handle)
	return err == nil
}

// offerEach repeats a checkout with each lease of a search, and then with none, while only isolated nodes reject it.
func (c *Client) offerEach(
	ctx context.Context, ask apiv1.Checkout, r *request, search *resume.Search,
) (*Answer[apiv1.CheckoutDone], error) {
	var failure error
	for r.resumes = search.Next(); ; {
		offered := r.resumes
		r.isolated = nil
		a, err := c.sendCheckout(ctx, ask, r)
		switch {
		case isTemporary(err):
		case err != nil || offered == nil || !isLocal(a):
			return a, err
		case search.Start(offered, resume.DelayOf(ctx)):
			c.resumed.mark = offered
			c.resumed.handle = offered.Handle
			return a, nil
		default:
			// An earlier attempt may have replaced the lease on the other side of the partition.
			r.isolated = []string{a.Endpoint}
		}
		if CodeOf(failure) != apiv1.CodeOutcomeUnknown {
			failure = err
		}
		// Look again even if there was no lease, because a program that was just closed may have left one by now.
		r.resumes = search.Next()
		if r.isolated == nil || r.resumes == nil && offered == nil {
			return nil, failure
		}
		near := c.only(r.isolated)
		near.preferred = c.preferred
		c = near
	}
}

// waitOrResume is like wait. No offer reaches an isolated site, so it leaves the queue for a lease that it can resume.
func (w *waiting) waitOrResume(ctx context.Context, ask apiv1.Checkout) (*Answer[apiv1.CheckoutDone], error) {
	ask.Queue = false
	ask.Replaces = nil
	handle := outageHandler(ctx)
	var resumed *Answer[apiv1.CheckoutDone]
	var sent time.Duration
	a, err := w.wait(WithOutageHandler(ctx, func(outage error) bool {
		if w.c.resumed != nil && w.c.marks.Has(ask, w.c.Nodes()) {
			sent = w.c.clock()
			resumed, _ = w.c.take(ctx, ask) // else the ticket keeps waiting
		}
		return resumed == nil && (handle == nil || handle(outage))
	}))
	if resumed == nil {
		return a, err
	}
	go w.leave(ctx) // this is likely to time out, and the ticket then expires
	w.sent = sent
	return resumed, nil
}

// sendCheckout sends a checkout, and keeps programs from resuming the leases that it may have replaced.
func (c *Client) sendCheckout(
	ctx context.Context, ask apiv1.Checkout, r *request,
) (*Answer[apiv1.CheckoutDone], error) {
	if r.changes {
		r.ending = c.marks.BeforeCheckout(ask)
	}
	a, err := sendAsk[apiv1.CheckoutDone](ctx, c, ask, r)
	r.ending.Finish(r.inDoubt || err == nil && !isLocal(a))
	return a, err
}

// isLocal reports whether an isolated node has served a checkout by extending a lease.
func isLocal(a *Answer[apiv1.CheckoutDone]) bool { return a.Value.Lease != nil && a.Value.Lease.Riding }

// adoptLocal is the part of adopt for a lease from an isolated node.
func (s *Seat) adoptLocal(sent time.Duration, lease *apiv1.Lease) {
	left := seconds(lease.TTL)
	if lease.RideUntil != nil {
		left += max(lease.RideUntil.Sub(lease.Ends), 0)
	}
	// The node has been isolated for longer than an election takes, so the user hears of it at once.
	s.cut.since = new(sent - election)
	rideFor := uint32(left / time.Second) //nolint:gosec // G115: a grace period is at most seven days
	s.ride(sent, apiv1.Renewed{CutOff: lease.Anchor, RideFor: rideFor})
}

// markLease replaces the mark of the Seat's previous lease. Only a lease with a home node gets one.
func (s *Seat) markLease(hasHome bool) {
	lease := s.Lease()
	x := s.resuming
	if lease.Handle == x.handle {
		return
	}
	x.forget()
	if hasHome {
		x.mark = s.c.marks.Keep(lease, s.c.Nodes(), resume.DelayOf(s.ctx))
		x.handle = lease.Handle
	}
}

func (x *resuming) forget() {
	x.mark.Forget()
	x.mark = nil
	x.handle = ""
}

// checkIn releases the lease of a program that has stopped. If that certainly fails, the next program can resume it.
func (s *Seat) checkIn(lease apiv1.Lease) error {
	if home := s.cut.home.Load(); home != nil {
		// A request to another site could get lost, and would then be in doubt.
		s.c.preferred.Store(home)
	}
	_, err := s.c.Return(context.WithoutCancel(s.ctx), lease.ID, lease.Handle)
	if err != nil {
		s.resuming.mark.Stop()
		s.resuming.mark = nil
	}
	return err
}

// checkSoleHolder ends a Seat from an isolated node if another program keeps renewing its lease. Otherwise somebody who
// has extracted a handle could keep any number of programs running on one lease long after the partition. A proof
// covers the count of renewals, so a proxy can't hide the others.
func (s *Seat) checkSoleHolder(renewed apiv1.Renewed) {
	x := s.resuming
	if !s.Lease().Riding || renewed.CutOff != "" {
		return
	}
	if before := x.renewals.Swap(renewed.Renewals); before == 0 || renewed.Renewals <= before+1 {
		x.gaps = 0
		return
	}
	x.gaps++
	if x.gaps >= maxGaps {
		s.lose(&Error{
			Code: apiv1.CodeLeaseEnded, Status: http.StatusGone, Next: "Start the program again.",
			Detail: fmt.Sprintf("Another program is using lease %d, which covers only one.", renewed.Lease),
		})
	}
}
