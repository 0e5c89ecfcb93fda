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
	"github.com/licet/licet/internal/desktop/rig"
)

// This file gets and holds the seats of the job that `licet run` starts. A seatSet has one productRequest for each
// product. Each request has a goroutine, which reports to the set's event loop by sending seatUpdates.
//
// A borrowed seat is stored on a desktop for use offline. A shared resource is a numbered seat that stands for a thing,
// such as a test rig.

// awaitSeats returns when the job has all its seats, a request is denied, the wait limit has passed, or a signal
// arrives. The caller always closes the set. awaitSeats closes it early only to explain a failure, because the event
// loop's fields can't be read until the loop has ended.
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
		// jobStarted only means that the job was allowed to start. It got all its seats, but lost one straight away.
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

// acquireAndKeepSeat gets a seat for log.request, and holds it until ctx ends. It replaces a borrowed seat that ends
// before then. log tells the user about any wait, and send passes updates to the event loop.
func (set *seatSet) acquireAndKeepSeat(
	ctx context.Context, checkout apiv1.Checkout, log *waitLog, send func(seatUpdate),
) error {
	checkoutCtx := ctx
	if len(set.requests) > 1 {
		// During a network partition, the cluster normally keeps a seat taken so that its program can keep working.
		// This job may still have to wait for other seats, so defer that protection until confirmSeats.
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
	checkout.Queue = false // the program is already running, so it can't wait in a queue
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
	// A desktop lists its seats in a local store. The tracker maintains this seat's entry, and notices if another
	// process returns the borrowed seat.
	var tracker *desktop.Tracker
	var ticks <-chan time.Time
	if set.session.Program.Desktop {
		request := desktop.Request{Checkout: req.checkout, Endpoints: set.client.Endpoints()}
		tracker = desktop.Open(set.session.Getenv).Track(seat, request)
		ticks = time.Tick(pollInterval)
	}
	defer func() {
		// After a failed check-in or renewal, the cluster may still have the lease. The tracker needs that error to
		// decide whether to keep the entry. checkIn itself tells the user if it fails.
		err := set.checkIn(seat)
		if errors.Is(seat.Err(), client.ErrLost) {
			err = seat.Err()
		}
		if tracker != nil {
			tracker.Stop(err)
		}
	}()
	if req.checkout.Queue {
		// This only sets an option: if the lease expires while the job is suspended, queue again instead of failing.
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
			// The program may still be running, and the cluster may still count the seat as taken. Delay the check-in
			// until the job has ended, so that it doesn't hand another job a seat or test rig that is still in use.
			<-ctx.Done()
			return false
		}
	}
}

func isSharedResourceLease(lease apiv1.Lease) bool { return lease.SeatNumbers != nil }
