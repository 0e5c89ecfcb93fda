package keeper

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/desktop"
)

// The keeper is a child process that holds a seat for an application. A seat is either a lease that is renewed online,
// or a borrow, which is stored on this computer for offline use. keepSeat is the main loop: it gets a seat
// (seat_acquire.go), reports its state (seat_report.go), and replaces it after a loss (seat_regain.go).

const (
	// pollInterval is how soon the application hears of a renewal. The shortest TTL is ten seconds.
	pollInterval = 500 * time.Millisecond
	// minDeadlineChange is the smallest change of a deadline that is reported to the application.
	minDeadlineChange = 250 * time.Millisecond
	// maxBorrowDeadline limits the deadline that is reported for a borrowed seat. Otherwise an application could keep
	// its seat for days while the keeper is suspended.
	maxBorrowDeadline = 30 * time.Second
	// maxRetryPause is the longest pause between two attempts to get a lost seat back.
	maxRetryPause = 30 * time.Second
	// lossReportDelay is how long the end of a borrow goes unreported while the keeper gets another seat. The client
	// library in the application waits equally long for its seat to be confirmed.
	lossReportDelay = 2 * time.Second
)

// keeper holds one application's seat. It reports each change of state, and tries to get a lost seat back.
type keeper struct {
	request
	out   *sender
	store desktop.Store
	// retryRequested has a value if the application has asked for its seat again.
	retryRequested chan struct{}
	// firstResourceLease is the application's first lease if that had shared resources, such as test rigs.
	firstResourceLease atomic.Pointer[apiv1.Lease]
	// wantsActivation is true while the application wants an activated seat: one that the keeper borrows for offline
	// use, and keeps extending in the background.
	wantsActivation bool
	hadSeat         bool

	mu sync.Mutex
	// buildStateLine returns the line that describes the current state. It is a function so that a repeated line has
	// the current time left. It is nil before the first report.
	buildStateLine func() line
	// seat is the latest seat, and lastActivity is when the user last worked.
	seat         *client.Seat
	lastActivity time.Time
}

// heldSeat is a seat together with the client and the background work that must be stopped with it.
type heldSeat struct {
	*desktop.Seat
	// client is nil for a borrowed seat on a computer that has no connection file.
	client  *client.Client
	tracker *desktop.Tracker
	// leaseMayStillExist is true while the cluster may have kept the lease of a lost seat.
	leaseMayStillExist bool
	// leaseForgotten is true if the cluster has no record of that lease (rule K14).
	leaseForgotten bool
	// stopExtending is nil unless the seat is activated.
	stopExtending func()
}

// keepSeat takes a seat and keeps it until ctx ends. If it can't get the first seat, it fails at once. After
// that, it replaces each seat that is lost.
func (k *keeper) keepSeat(ctx context.Context) error {
	k.wantsActivation = k.verb == "activate"
	held, err := k.acquireSeat(ctx, k.nextRequest(), &heldSeat{})
	if err != nil {
		return err
	}
	k.hadSeat = true
	k.recordFirstLease(held.Lease())
	for err == nil {
		cause := k.watchSeat(ctx, held)
		// The client gives up a lease that it can't renew in time, but the cluster may still have that lease.
		lostOnlineLease := !held.Lease().Borrow && errors.Is(held.Err(), client.ErrLost)
		held.leaseMayStillExist = lostOnlineLease && !endedOnPurpose(cause)
		if ctx.Err() != nil {
			held.release(context.WithoutCancel(ctx))
			return ctx.Err()
		}
		select {
		case <-k.retryRequested: // discard a request that was made before this loss
		default:
		}
		if held.Lease().Borrow {
			held, err = k.replaceBorrow(ctx, held, cause)
		} else {
			held, err = k.regainSeat(ctx, held, cause)
		}
	}
	return err
}

// watchSeat passes each new deadline on, until the seat is lost or ctx ends. It returns the reason.
func (k *keeper) watchSeat(ctx context.Context, held *heldSeat) error {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	k.trackActivity(held.Seat.Seat)
	var reportedEnd time.Time
	var reportedLease uint64
	for {
		// If the computer was suspended, no time may be left. Nothing is then reported until a renewal or a loss.
		left, until := held.deadline()
		lease := held.Lease().ID
		changed := lease != reportedLease || until.Sub(reportedEnd).Abs() > minDeadlineChange
		if left > 0 && changed {
			reportedEnd = until
			reportedLease = lease
			k.reportHeld(held)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-held.Lost():
			return held.Err()
		case e := <-held.Events():
			k.reportEvent(held, e)
			onlyNotifies := e.Message != "" || e.Kind == client.SeatWarned || e.Kind == client.SeatKept
			if !onlyNotifies {
				// The event may have changed the reported state, so force a new "held" line.
				reportedEnd = time.Time{}
			}
		case <-k.retryRequested:
			if !held.Held() {
				k.recordActivity() // activity makes the client regain a seat that was released as idle
			}
		case <-held.tracker.Returned():
			return desktop.ErrReturned
		case <-tick.C:
		}
	}
}

// release gives the seat back, and also a lost one that the cluster may have kept.
func (h *heldSeat) release(ctx context.Context) {
	err := h.Close()
	if lease := h.Lease(); h.leaseMayStillExist {
		_, err = h.client.Return(ctx, lease.ID, lease.Handle)
	}
	h.tracker.Stop(err)
	if h.stopExtending != nil {
		h.stopExtending()
	}
	if h.client != nil {
		h.client.Close()
	}
}

// endedOnPurpose reports whether the cluster ended a lease that was renewed in time, for example because an operator
// revoked it. An automatic checkout would undo that.
func endedOnPurpose(cause error) bool {
	return client.CodeOf(cause) == apiv1.CodeLeaseEnded && !client.IsForgotten(cause)
}
