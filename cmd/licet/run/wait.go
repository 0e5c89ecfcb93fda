package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/desktop"
	"github.com/licet/licet/internal/desktop/resume"
	"github.com/licet/licet/internal/desktop/rig"
)

// await returns when the job has all its seats, a request is denied, the wait limit has passed, or a signal arrives.
func (x *seatSet) await(signals <-chan os.Signal, begun time.Time, waitLimit time.Duration) error {
	var late <-chan time.Time
	if waitLimit > 0 {
		late = time.After(waitLimit - time.Since(begun))
	}
	select {
	case <-x.complete:
		return nil
	case <-x.Lost():
		x.close()
		if x.started {
			next := cmp.Or(desktop.LicenseAdvice(x.Err()), "Start the program again.")
			return command.Failf(command.ExitSeatLost, next, "%s; the program was not started",
				withoutStop(x.Err().Error()))
		}
		if gone := x.poolGone(); gone != "" {
			if e, ok := errors.AsType[*client.Error](x.Err()); ok {
				e.Detail = "While the job was waiting, " + gone + "."
				e.Next = "Ask the operator which pool to use now."
			}
		}
		return withRealCause(x.s, x.c, x.awaited.ask, x.Err())
	case <-late:
		x.close()
		return x.timeoutError(waitLimit)
	case signal := <-signals:
		return endedBy(signal)
	}
}

// begin starts the goroutine that checks out a seat, forwards its updates, and releases it when stopped.
func (x *seatSet) begin(ctx context.Context, k *seatKind) {
	ask := rig.RequestSame(k.ask, k.began)
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	k.stop = func() { cancel(); <-done }
	send := func(n seatNews) {
		select {
		case x.news <- n:
		case <-ctx.Done():
		}
	}
	samePool := func(other *seatKind) bool { return other.waits && other.ask.Pool == ask.Pool }
	log := &waitLog{x: x, kind: k, brief: slices.ContainsFunc(x.kinds, samePool)}
	go func() {
		defer close(done)
		first := ctx
		if len(x.kinds) > 1 {
			first = client.WithDeferredStart(ctx)
		}
		seat, err := x.take(first, ask, log, send)
		if err != nil {
			send(seatNews{of: k, err: err})
			return
		}
		for x.hold(ctx, k, seat, log, send) {
			if seat, err = x.followBorrow(ctx, seat, ask, log, send); err != nil {
				send(seatNews{of: k, err: err})
				return
			}
		}
	}()
}

// followBorrow gets an ordinary seat after a borrowed one. A user who returns that seat, or lets it expire within reach
// of the cluster, doesn't mean to end the program.
func (x *seatSet) followBorrow(
	ctx context.Context, old *desktop.Seat, ask apiv1.Checkout, log *waitLog, send func(seatNews),
) (*desktop.Seat, error) {
	ask.Queue = false
	if !errors.Is(old.Err(), client.ErrBorrowEnded) {
		seat, err := x.take(ctx, ask, log, send)
		if err != nil {
			return nil, fmt.Errorf("the borrowed seat was returned, and no other seat is available: %w", err)
		}
		return seat, nil
	}
	// The new seat lasts as long as its context, so that can't have a deadline.
	ctx, giveUp := context.WithCancelCause(ctx)
	timer := time.AfterFunc(regainTimeout, func() { giveUp(old.Err()) })
	defer timer.Stop()
	// The cluster may count the expired seat for another moment.
	for retries := time.Tick(pollInterval); ctx.Err() == nil; <-retries {
		if seat, err := x.take(ctx, ask, log, send); err == nil {
			return seat, nil
		}
	}
	return nil, old.Err()
}

// hold forwards a seat's updates until it is stopped, and then releases the seat. It ends earlier, with true, if the
// seat was borrowed, and was returned or has expired.
func (x *seatSet) hold(ctx context.Context, k *seatKind, seat *desktop.Seat, log *waitLog, send func(seatNews)) bool {
	var note *desktop.Tracker
	var looks <-chan time.Time
	if x.s.Program.Desktop {
		note = desktop.Open(x.s.Getenv).Follow(seat, desktop.Request{Checkout: k.ask, Endpoints: x.c.Endpoints()})
		looks = time.Tick(pollInterval)
	}
	defer func() {
		err := x.returnSeat(seat)
		if errors.Is(seat.Err(), client.ErrLost) {
			err = seat.Err()
		}
		if note != nil {
			note.Stop(err)
		}
	}()
	if k.ask.Queue {
		seat.WaitAfterSleep()
	}
	send(seatNews{of: k, seat: seat})
	for events := seat.Events(); ; {
		select {
		case e, open := <-events:
			if !open {
				events = nil
				continue
			}
			send(seatNews{of: k, event: e})
			log.handleEvent(ctx, e)
		case <-looks:
			if note.WasReturned() {
				return true
			}
		case <-seat.Lost():
			if errors.Is(seat.Err(), client.ErrBorrowEnded) && seat.Lease().SeatNumbers == nil {
				return true
			}
			send(seatNews{of: k, err: seat.Err()})
			// Other jobs can get a lost seat once it is released, so wait until this job has ended.
			<-ctx.Done()
			return false
		}
	}
}

// take waits for a seat, unless that wait could never end.
func (x *seatSet) take(
	ctx context.Context, ask apiv1.Checkout, log *waitLog, send func(seatNews),
) (*desktop.Seat, error) {
	ctx, refuse := context.WithCancelCause(client.WithOutageHandler(ctx, x.outage))
	ctx = resume.WithDelay(ctx, desktop.KillGrace)
	if x.s.String("on-loss") == lossWarn {
		ctx = resume.WithDelay(ctx, resume.Never)
	}
	var hopeless error
	onTicket := func(t apiv1.Ticket) {
		log.kind.queued.Store(&t.Pool)
		if t.State != apiv1.TicketStateWaiting || hopeless != nil {
			return
		}
		// Check this before sending the update, which may make the job release the seats that block it.
		hopeless = x.waitsInVain(ctx, ask)
		if hopeless != nil {
			refuse(hopeless)
			return
		}
		send(seatNews{of: log.kind, waits: &t})
		if ctx.Err() == nil {
			log.ticket(ctx, t)
		}
	}
	busy := func() {
		log.borrowBusy()
		send(seatNews{of: log.kind, waits: new(apiv1.Ticket)})
	}
	seat, err := holdSeat(ctx, x.s, x.c, ask, onTicket, busy)
	// Older nodes reject the job field and a seat's number. Retry without them, unless the user gave them.
	plain := ask
	plain.Seat = log.kind.ask.Seat
	if !x.s.IsSet("job") {
		plain.Job = ""
	}
	code := client.CodeOf(err)
	rejected := code == apiv1.CodeUnsupported || code == apiv1.CodeBadRequest
	if rejected && (plain.Job != ask.Job || plain.Seat != ask.Seat) {
		seat, err = holdSeat(ctx, x.s, x.c, plain, onTicket, busy)
	}
	if hopeless != nil {
		if seat != nil {
			_ = x.returnSeat(seat) // returnSeat has reported the error
		}
		return nil, hopeless
	}
	return seat, err
}

// waitsInVain returns an error if a request could only be served with seats that this job or one around it holds.
func (x *seatSet) waitsInVain(ctx context.Context, ask apiv1.Checkout) error {
	own := x.leases()
	err := waitsForItself(ctx, x.s, x.c, ask, own)
	if len(x.leases()) < len(own) {
		return nil // the job gave way meanwhile, so the cluster may have counted another job's seats
	}
	return err
}

// holdSeat checks out a seat. On a desktop, it prefers a seat that is already borrowed.
func holdSeat(
	ctx context.Context, s *command.Session, c *client.Client, ask apiv1.Checkout,
	onTicket func(apiv1.Ticket), waits func(),
) (*desktop.Seat, error) {
	if !s.Program.Desktop {
		seat, err := c.Hold(ctx, ask, onTicket)
		if err != nil {
			return nil, err
		}
		return &desktop.Seat{Seat: seat}, nil
	}
	r := desktop.Request{Checkout: ask, Endpoints: c.Endpoints(), Offline: isOffline(s)}
	// An enclosing job would never free the borrowed seat, so don't wait for it.
	holdsProduct := func(o outerSeat) bool { return o.product == ask.Product && processExists(o.pid) }
	if !slices.ContainsFunc(namedOuter(s), holdsProduct) {
		r.OnWait = waits
	}
	return desktop.Open(s.Getenv).Take(ctx, c, r, onTicket)
}

// borrowedFrom returns the pool from which this desktop has borrowed the seat, or "". It needs no cluster for that.
func borrowedFrom(s *command.Session, c *client.Client, ask apiv1.Checkout) string {
	if !s.Program.Desktop {
		return ""
	}
	return desktop.Open(s.Getenv).BorrowedFrom(s.Ctx(), desktop.Request{Checkout: ask, Endpoints: c.Endpoints()})
}

// leases returns the job's current leases.
func (x *seatSet) leases() (list []apiv1.Lease) {
	for _, k := range x.kinds {
		if seat := k.seat.Load(); seat != nil {
			list = append(list, seat.Lease())
		}
	}
	return list
}

// returnSeat releases a seat. If that fails, it prints a note and returns the error.
func (x *seatSet) returnSeat(seat *desktop.Seat) error {
	err := seat.Close()
	switch lease := seat.Lease(); {
	case err == nil:
	case lease.Anchor == "" && seat.CutUntil().IsZero():
		x.s.Note("the seat could not be released (%s); it becomes free when the cluster lets its lease expire, "+
			"at the earliest one lease time (TTL) after the last renewal", withoutStop(err.Error()))
	default:
		next := ""
		if lease.SeatNumbers != nil {
			next = fmt.Sprintf(". Your next job on this host may get it meanwhile. If no job will run here, "+
				"`licet lease revoke %d --force` at a site that has a quorum frees it now", lease.ID)
		} else if client.CodeOf(err) == apiv1.CodeNoLeader && lease.Project == "" && !lease.Watched {
			next = ". Until then, you can start a program with it again on this host"
		}
		x.s.Note("the seat could not be released (%s); it stays taken until its lease has expired and its home "+
			"node can reach the cluster, or until the partition grace period is over%s", withoutStop(err.Error()), next)
	}
	return err
}
