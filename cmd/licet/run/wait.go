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

// This file gets and holds the seats of the job that `licet run` starts. A seatSet has one productRequest for each
// product. Each request has a goroutine, which reports to the set's event loop by sending seatUpdates.
//
// A borrowed seat is stored on a desktop for use offline. A shared resource is a numbered seat that stands for a thing,
// such as a test rig.

// awaitSeats returns when the job has all its seats, a request is denied, the wait limit has passed, or a signal
// arrives.
func (set *seatSet) awaitSeats(signals <-chan os.Signal, start time.Time, waitLimit time.Duration) error {
	var timeout <-chan time.Time
	if waitLimit > 0 {
		timeout = time.After(waitLimit - time.Since(start))
	}
	select {
	case <-set.ready:
		return nil
	case <-set.Lost():
		set.close()
		return set.explainFailedWait()
	case <-timeout:
		set.close()
		return set.timeoutError(waitLimit)
	case signal := <-signals:
		return exitBySignal(signal)
	}
}

// explainFailedWait returns the error for a set that has failed before the program was started. The set is closed.
func (set *seatSet) explainFailedWait() error {
	if set.jobStarted {
		// The job had got all its seats, but lost one straight away.
		next := cmp.Or(desktop.LicenseAdvice(set.Err()), "Start the program again.")
		return command.Failf(command.ExitSeatLost, next, "%s; the program was not started",
			trimFullStop(set.Err().Error()))
	}
	if poolProblem := set.describeEndedPool(); poolProblem != "" {
		if e, ok := errors.AsType[*client.Error](set.Err()); ok {
			e.Detail = "While the job was waiting, " + poolProblem + "."
			e.Next = "Ask the operator which pool to use now."
		}
	}
	return explainDenial(set.session, set.client, set.awaitedRequest.checkout, set.Err())
}

// startRequest starts the goroutine that checks out a seat, forwards its updates, and releases it when stopped.
func (set *seatSet) startRequest(ctx context.Context, req *productRequest) {
	// If the job has had a shared resource before, ask for the same one again.
	checkout := rig.RequestSame(req.checkout, req.initialLease)
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	req.stopGoroutine = func() {
		cancel()
		<-done
	}
	send := func(update seatUpdate) {
		select {
		case set.updates <- update:
		case <-ctx.Done():
		}
	}
	// If another request already reports on the wait for this pool, this one prints only its position in the queue.
	samePool := func(other *productRequest) bool { return other.waiting && other.checkout.Pool == checkout.Pool }
	log := &waitLog{set: set, request: req, positionOnly: slices.ContainsFunc(set.requests, samePool)}
	go func() {
		defer close(done)
		if err := set.acquireAndKeepSeat(ctx, checkout, log, send); err != nil {
			send(seatUpdate{request: req, err: err})
		}
	}()
}

// acquireAndKeepSeat gets a seat and holds it until ctx ends. It replaces a borrowed seat that ends before then.
func (set *seatSet) acquireAndKeepSeat(
	ctx context.Context, checkout apiv1.Checkout, log *waitLog, send func(seatUpdate),
) error {
	checkoutCtx := ctx
	if len(set.requests) > 1 {
		// The job can't start until it has its other seats, so this one needs no partition grace period yet.
		checkoutCtx = client.WithDeferredStart(ctx)
	}
	seat, err := set.acquireSeat(checkoutCtx, checkout, log, send)
	if err != nil {
		return err
	}
	for {
		borrowEnded := set.watchSeat(ctx, log.request, seat, log, send)
		if !borrowEnded {
			return nil
		}
		if seat, err = set.replaceBorrowedSeat(ctx, seat, checkout, log, send); err != nil {
			return err
		}
	}
}

// replaceBorrowedSeat checks out an ordinary seat after a borrowed seat was returned or has expired, so that the
// program can keep running.
func (set *seatSet) replaceBorrowedSeat(
	ctx context.Context, old *desktop.Seat, checkout apiv1.Checkout, log *waitLog, send func(seatUpdate),
) (*desktop.Seat, error) {
	checkout.Queue = false
	expired := errors.Is(old.Err(), client.ErrBorrowEnded)
	if !expired {
		seat, err := set.acquireSeat(ctx, checkout, log, send)
		if err != nil {
			return nil, fmt.Errorf("the borrowed seat was returned, and no other seat is available: %w", err)
		}
		return seat, nil
	}
	// The cluster may count the expired seat for another moment, so retry for a while. Limit the retries with a timer
	// that can be stopped, because a deadline on the context would also end the new seat.
	ctx, giveUp := context.WithCancelCause(ctx)
	timer := time.AfterFunc(regainTimeout, func() { giveUp(old.Err()) })
	defer timer.Stop()
	ticks := time.Tick(pollInterval)
	for ctx.Err() == nil {
		if seat, err := set.acquireSeat(ctx, checkout, log, send); err == nil {
			return seat, nil
		}
		<-ticks
	}
	return nil, old.Err()
}

// watchSeat forwards a seat's updates until ctx ends, and then releases the seat. If a borrowed seat is returned or
// expires, watchSeat returns true at once, and the caller replaces the seat. A shared resource that expires is lost
// instead.
func (set *seatSet) watchSeat(
	ctx context.Context, req *productRequest, seat *desktop.Seat, log *waitLog, send func(seatUpdate),
) (borrowEnded bool) {
	// On a desktop, the tracker notices if another process returns the borrowed seat.
	var tracker *desktop.Tracker
	var ticks <-chan time.Time
	if set.session.Program.Desktop {
		request := desktop.Request{Checkout: req.checkout, Endpoints: set.client.Endpoints()}
		tracker = desktop.Open(set.session.Getenv).Track(seat, request)
		ticks = time.Tick(pollInterval)
	}
	defer func() {
		err := set.checkIn(seat)
		if errors.Is(seat.Err(), client.ErrLost) {
			err = seat.Err()
		}
		if tracker != nil {
			tracker.Stop(err)
		}
	}()
	if req.checkout.Queue {
		seat.WaitAfterSleep()
	}
	send(seatUpdate{request: req, seat: seat})
	events := seat.Events()
	for {
		select {
		case e, open := <-events:
			if !open {
				events = nil
				continue
			}
			send(seatUpdate{request: req, event: e})
			log.handleEvent(ctx, e)
		case <-ticks:
			if tracker.WasReturned() {
				return true
			}
		case <-seat.Lost(): // also closed when ctx ends
			if errors.Is(seat.Err(), client.ErrBorrowEnded) && !isSharedResourceLease(seat.Lease()) {
				return true
			}
			send(seatUpdate{request: req, err: seat.Err()})
			// Other jobs can get a lost seat once it is released, so wait until this job has ended.
			<-ctx.Done()
			return false
		}
	}
}

func isSharedResourceLease(lease apiv1.Lease) bool { return lease.SeatNumbers != nil }

// acquireSeat waits for a seat, unless that wait could never end.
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

// checkIn releases a seat. If that fails, it prints a note and returns the error.
func (set *seatSet) checkIn(seat *desktop.Seat) error {
	err := seat.Close()
	if err != nil {
		set.noteFailedCheckIn(seat, err)
	}
	return err
}

// noteFailedCheckIn tells the user when a seat that could not be released becomes free.
func (set *seatSet) noteFailedCheckIn(seat *desktop.Seat, err error) {
	lease := seat.Lease()
	homeNode := lease.Anchor // the node that may extend the lease during a network partition
	partitionGraceEnd := seat.CutUntil()
	if homeNode == "" && partitionGraceEnd.IsZero() {
		set.session.Note(
			"the seat could not be released (%s); it becomes free when the cluster lets its lease expire, "+
				"at the earliest one lease time (TTL) after the last renewal",
			trimFullStop(err.Error()),
		)
		return
	}
	next := ""
	if isSharedResourceLease(lease) {
		next = fmt.Sprintf(". Your next job on this host may get it meanwhile. If no job will run here, "+
			"`licet lease revoke %d --force` at a site that has a quorum frees it now", lease.ID)
	} else if client.CodeOf(err) == apiv1.CodeNoLeader && lease.Project == "" && !lease.Watched {
		// An isolated node lets the next program on this host resume the lease, unless the lease belongs to a project
		// or to a monitored (Watched) pool (rule S7).
		next = ". Until then, you can start a program with it again on this host"
	}
	set.session.Note(
		"the seat could not be released (%s); it stays taken until its lease has expired and its home "+
			"node can reach the cluster, or until the partition grace period is over%s",
		trimFullStop(err.Error()),
		next,
	)
}
