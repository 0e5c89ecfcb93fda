package run

import (
	"context"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/desktop"
	"github.com/licet/licet/internal/desktop/resume"
)

// This file checks out one seat for the job that `licet run` starts. If no seat is free, the request gets a ticket,
// which is a place in the queue. On a desktop, a seat that the user has borrowed for offline use can serve instead.

// acquireSeat checks out a seat for log.request, and waits in the queue if necessary. It fails if the job would wait
// for its own seats. log tells the user about the wait, and send tells the seatSet's event loop.
func (set *seatSet) acquireSeat(
	ctx context.Context, checkout apiv1.Checkout, log *waitLog, send func(seatUpdate),
) (*desktop.Seat, error) {
	ctx, abort := context.WithCancelCause(client.WithOutageHandler(ctx, set.onOutage))
	// If licet is killed, a later job on this host may take over the lease. That job must wait for KillGrace, by when
	// this job's program has been stopped. With --on-loss warn, the program keeps running, so no job may take over.
	ctx = resume.WithDelay(ctx, desktop.KillGrace)
	if set.session.String("on-loss") == lossWarn {
		ctx = resume.WithDelay(ctx, resume.Never)
	}
	var deadlock error
	onTicket := func(t apiv1.Ticket) {
		log.request.queuedPool.Store(&t.Pool)
		if t.State != apiv1.TicketStateWaiting || deadlock != nil {
			return
		}
		// Check this before sending the update, which may make the job release the seats that block it.
		deadlock = set.checkDeadlock(ctx, checkout)
		if deadlock != nil {
			abort(deadlock)
			return
		}
		send(seatUpdate{request: log.request, ticket: &t})
		if ctx.Err() == nil {
			log.noteTicket(ctx, t)
		}
	}
	// onBorrowBusy is called if the job has to wait for a borrowed seat that another program is using.
	onBorrowBusy := func() {
		log.noteBorrowBusy()
		send(seatUpdate{request: log.request, ticket: new(apiv1.Ticket)}) // an empty ticket just means "waiting"
	}
	seat, err := holdSeat(ctx, set.session, set.client, checkout, onTicket, onBorrowBusy)
	if compatible, retry := set.checkoutForOlderNode(checkout, log.request, err); retry {
		seat, err = holdSeat(ctx, set.session, set.client, compatible, onTicket, onBorrowBusy)
	}
	if deadlock != nil {
		if seat != nil {
			_ = set.checkIn(seat) // checkIn has reported the error
		}
		return nil, deadlock
	}
	return seat, err
}

// checkoutForOlderNode removes the fields Job and Seat from a checkout, because older nodes reject them. It keeps the
// values that the user has given explicitly. retry is true if the removed fields may have caused err.
func (set *seatSet) checkoutForOlderNode(
	checkout apiv1.Checkout, req *productRequest, err error,
) (compatible apiv1.Checkout, retry bool) {
	compatible = checkout
	compatible.Seat = req.checkout.Seat // as the user gave it
	if !set.session.IsSet("job") {
		compatible.Job = ""
	}
	code := client.CodeOf(err)
	rejected := code == apiv1.CodeUnsupported || code == apiv1.CodeBadRequest
	differs := compatible.Job != checkout.Job || compatible.Seat != checkout.Seat
	return compatible, rejected && differs
}

// checkDeadlock returns an error if a request could only be served with seats that this job holds, or an
// enclosing `licet run` that has started this one.
func (set *seatSet) checkDeadlock(ctx context.Context, checkout apiv1.Checkout) error {
	own := set.leases()
	err := checkSelfDeadlock(ctx, set.session, set.client, checkout, own)
	if len(set.leases()) < len(own) {
		// The job has released seats during the check, so the check may have mistaken another job's seats for its own.
		return nil
	}
	return err
}

// holdSeat checks out a seat. On a desktop, it prefers a seat that is already borrowed.
func holdSeat(
	ctx context.Context, s *command.Session, c *client.Client, checkout apiv1.Checkout,
	onTicket func(apiv1.Ticket), onBorrowBusy func(),
) (*desktop.Seat, error) {
	if !s.Program.Desktop {
		seat, err := c.Hold(ctx, checkout, onTicket)
		if err != nil {
			return nil, err
		}
		return &desktop.Seat{Seat: seat}, nil
	}
	request := desktop.Request{Checkout: checkout, Endpoints: c.Endpoints(), NoConnectionFile: isOffline(s)}
	// An enclosing job would never free the borrowed seat, so don't wait for it.
	holdsProduct := func(o outerSeat) bool { return o.product == checkout.Product && processExists(o.pid) }
	if !slices.ContainsFunc(parseOuterSeats(s), holdsProduct) {
		request.OnBorrowBusy = onBorrowBusy
	}
	return desktop.Open(s.Getenv).Take(ctx, c, request, onTicket)
}

// borrowedPool returns the pool from which this desktop has borrowed the seat, or "". It needs no cluster for that.
func borrowedPool(s *command.Session, c *client.Client, checkout apiv1.Checkout) string {
	if !s.Program.Desktop {
		return ""
	}
	return desktop.Open(s.Getenv).BorrowedPool(s.Ctx(), desktop.Request{Checkout: checkout, Endpoints: c.Endpoints()})
}

// leases returns the job's current leases.
func (set *seatSet) leases() (list []apiv1.Lease) {
	for _, req := range set.requests {
		if seat := req.seat.Load(); seat != nil {
			list = append(list, seat.Lease())
		}
	}
	return list
}
