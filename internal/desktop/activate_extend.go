package desktop

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// An activated application runs on a borrow, which is a seat that works offline for a limited time. This file extends
// the borrow in the background while the application runs, by borrowing the seat again.

const (
	// extendInterval is how often a running program extends its borrow. A trial is extended more often, so that the
	// program soon notices a purchase.
	extendInterval      = day
	trialExtendInterval = time.Hour
	// extendRetryInterval is the pause after an attempt that has failed.
	extendRetryInterval = 10 * time.Minute
	// firstResponseTimeout is how long after its start a program that wants to exit still waits for the cluster's first
	// response. A short-lived program must get to extend its borrow, but must not be slow to exit without a network.
	firstResponseTimeout = 500 * time.Millisecond
	// finishTimeout is how much longer the program waits for the extension, if the cluster has responded.
	finishTimeout = 3 * time.Second
)

// StartExtending extends a seat's borrow in the background, now and from time to time, until stop is called.
func (s Store) StartExtending(seat *Seat, r Request, connect Connect) (stop func()) {
	worker := &extender{
		store:             s,
		request:           r.forActivation(),
		seat:              seat,
		connect:           connect,
		activationDecided: seat.justBorrowed,
	}
	worker.request.onlyExtend = true
	// Ask for an explicit number of seats, so that the user's other programs can't enlarge the borrow.
	worker.request.Checkout.Count = max(r.Checkout.Count, 1)
	return worker.start()
}

// extender extends the borrow of a running program. The seat's Tracker then switches to the new borrow.
type extender struct {
	store   Store
	request Request
	seat    *Seat
	connect Connect
	// activationDecided is true once the cluster has granted or denied a borrow since the program started. Until then,
	// an attempt may bring back a borrow that was revoked or moved away, because starting the program shows that the
	// user wants the seat here. Later attempts are automatic, and must not do that.
	activationDecided bool
	// clusterResponded is true while an attempt is under way to which the cluster has responded.
	clusterResponded atomic.Bool
}

// start runs the extender in a goroutine, until stop is called.
func (x *extender) start() (stop func()) {
	// The two contexts let stop work in two stages, so that an attempt that is under way can finish.
	// Ending loopCtx prevents further attempts, and ending attemptCtx aborts the current one.
	attemptCtx, abortAttempt := context.WithCancel(context.WithoutCancel(x.seat.Context()))
	loopCtx, stopLoop := context.WithCancel(x.seat.Context())
	// goroutineCtx only signals that the goroutine has returned.
	goroutineCtx, markFinished := context.WithCancel(attemptCtx)
	started := time.Now()
	go func() {
		defer markFinished()
		x.run(attemptCtx, loopCtx)
	}()
	return func() {
		defer abortAttempt()
		stopLoop()
		x.awaitLastAttempt(goroutineCtx, started)
	}
}

// awaitLastAttempt waits for the goroutine to return, within the limits of firstResponseTimeout and finishTimeout.
func (x *extender) awaitLastAttempt(goroutineCtx context.Context, started time.Time) {
	// sleep returns false if its context ends first.
	stillRunning := sleep(goroutineCtx, firstResponseTimeout-time.Since(started))
	if stillRunning && x.clusterResponded.Load() {
		sleep(goroutineCtx, finishTimeout)
	}
}

// run makes attempts until loopCtx ends. attemptCtx may last a little longer, so that the last attempt can finish.
func (x *extender) run(attemptCtx, loopCtx context.Context) {
	var err error
	if !x.activationDecided {
		err = x.attempt(attemptCtx)
	}
	// Timers stop while a laptop sleeps, so poll the wall clock. Round(0) strips the monotonic reading, and Abs
	// allows for a clock that was set back.
	lastAttempt := time.Now().Round(0)
	for sleep(loopCtx, time.Second) {
		failed := err != nil
		if time.Since(lastAttempt).Abs() >= extensionDelay(x.seat.Lease(), lastAttempt, failed) {
			err = x.attempt(attemptCtx)
			lastAttempt = time.Now().Round(0)
		}
	}
}

// extensionDelay returns the pause after an attempt. It shrinks towards the borrow's end, so that a late purchase or
// a short time online still keeps the program running.
func extensionDelay(l apiv1.Lease, attempt time.Time, failed bool) time.Duration {
	interval := extendInterval
	switch {
	case failed:
		interval = extendRetryInterval
	case l.Validity != nil && l.Validity.Trial:
		interval = trialExtendInterval
	}
	return min(interval, l.Ends.Sub(attempt)/2)
}

// attempt tries once to extend the borrow.
func (x *extender) attempt(ctx context.Context) error {
	if !x.seat.Lease().Borrow {
		return nil // this program has an ordinary lease, because another one uses the borrow
	}
	c, err := x.connect()
	if err != nil {
		return err
	}
	defer c.Close()
	// Borrow holds up the user's other requests, so first test with a cheap read whether the cluster responds.
	if _, err := c.Keys(ctx); err != nil {
		return err
	}
	x.clusterResponded.Store(true)
	defer x.clusterResponded.Store(false)
	r := x.request
	r.Endpoints = c.Endpoints()
	if x.activationDecided {
		if err := x.store.removeRevokedBorrows(ctx, c, r); err != nil {
			return err
		}
	}
	_, err = x.store.Borrow(ctx, c, r)
	if !isInconclusive(err) {
		x.activationDecided = true
	}
	return err
}

// removeRevokedBorrows removes the borrows that were revoked or moved, because an automatic extension would bring them
// back.
func (s Store) removeRevokedBorrows(ctx context.Context, c *client.Client, r Request) error {
	borrowsOfThisMachine := slices.DeleteFunc(s.unexpiredBorrows(&r), Entry.isTiedToOtherMachine)
	for _, e := range borrowsOfThisMachine {
		state := e.ConfirmWithCluster(ctx, c)
		// stateMissing comes from an older cluster, which lacks the borrow but can't say whether it has ended.
		isGone := state == apiv1.BorrowStateEnded || state == stateMissing
		if !isGone {
			continue
		}
		// The cluster may still have a seat for this machine, if a response was lost or the license was restored.
		// recoverBorrow stores such a seat.
		afterLease := e.Lease.ID - 1 // consider this borrow's own lease and all newer ones
		recovered, err := s.recoverBorrow(ctx, c, r.forEntry(e), afterLease)
		switch {
		case err != nil:
			return err
		case state == stateMissing && !recovered:
			return errors.New("the cluster is too old to say why it lacks the borrow")
		}
		e.Remove()
	}
	return nil
}
