package keeper

import (
	"context"
	"errors"
	"log"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/client/desktop"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/system/skew"
)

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
	// isCounting keeps a signal from ending a request about uses, whose outcome the application must learn.
	isCounting atomic.Bool
	request
	out   *sender
	store desktop.Store
	// retryRequested has a value if the application has asked for its seat again.
	retryRequested chan struct{}
	// firstResourceLease is the application's first lease if that had shared resources.
	firstResourceLease atomic.Pointer[apiv1.Lease]
	// wantsActivation is true while the application wants an activated seat.
	wantsActivation bool
	hadSeat         atomic.Bool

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
	k.hadSeat.Store(true)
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
			return held.tracker.Cause()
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

// isRevoked reports whether an error means that an operator has taken the application's seat.
func isRevoked(err error) bool {
	e, ok := errors.AsType[*client.Error](err)
	return ok && e.Facts["cause"] == apiv1.Text("revoked")
}

// acquireSeat tries three sources in turn: a seat that is borrowed on this computer, the lease of the lost seat old,
// and a new checkout. In the first attempt, old is empty.
func (k *keeper) acquireSeat(ctx context.Context, r desktop.Request, old *heldSeat) (*heldSeat, error) {
	// A borrowed seat works without a connection, so this error only rules out the other two sources.
	c, err := k.connect()
	r.Cluster = k.Cluster
	seat, borrowErr := k.requireSameResources(k.store.HoldOffline(ctx, r))
	if seat == nil && err == nil && old.leaseMayStillExist {
		seat, err = k.resumeLease(ctx, c, old)
	}
	if old.leaseForgotten {
		// The cluster has no record of the lost lease, so ask explicitly for the resources that it had.
		r.Checkout.Replaces = replacesForSameResources(old.Lease())
	}
	if seat == nil && err == nil {
		// The checkout's error already explains why a borrow is unusable.
		seat, err = k.checkout(ctx, c, r)
		borrowErr = nil
	}
	if seat != nil {
		held := &heldSeat{Seat: seat, client: c, tracker: k.store.Track(seat, k.Request)}
		if k.wantsActivation {
			held.stopExtending = k.store.StartExtending(seat, k.Request, k.newClient)
		}
		return held, nil
	}
	if c != nil {
		c.Close()
	}
	return nil, r.AddBorrowProblem(err, borrowErr)
}

// resumeLease renews a lost lease, because checking it in and out again would give the seat to the queue. It records in
// old what it learns about the lease. It returns neither a seat nor an error if a new checkout is worth trying.
func (k *keeper) resumeLease(ctx context.Context, c *client.Client, old *heldSeat) (*desktop.Seat, error) {
	resumed, err := c.Resume(ctx, k.Checkout, old.Lease())
	old.leaseForgotten = client.IsForgotten(err)
	// Only a lease that was ended or forgotten is certainly gone. Even a rejected token may be temporary, because a
	// node that has just started knows no tokens yet.
	old.leaseMayStillExist = err != nil && !endedOnPurpose(err) && !old.leaseForgotten
	if !old.leaseMayStillExist {
		old.tracker.Stop(nil)
	}
	switch {
	case err == nil:
		return &desktop.Seat{Seat: resumed, CheckoutClient: c}, nil
	case desktop.IsUnanswered(err) || isRevoked(err):
		return nil, err
	}
	return nil, nil
}

// regainSeat reports a loss and gets a seat again. It fails only when ctx ends. It normally retries by itself,
// with growing pauses. After a final loss, such as a revocation, it tries only when the application asks.
func (k *keeper) regainSeat(ctx context.Context, old *heldSeat, cause error) (*heldSeat, error) {
	lossIsFinal := endedOnPurpose(cause) || k.resourcesGone(cause)
	retry := old.Lease().Borrow || !lossIsFinal
	// Keep a lease that might still be resumed. Keep shared resources until the application closes its seat or has them
	// again.
	if !old.leaseMayStillExist && !k.hasResources() {
		old.release(ctx)
	}
	var reportedCode apiv1.Code // a failed attempt is reported only if its error has another code
	for pause := time.Duration(0); ; pause = min(2*pause+time.Second, maxRetryPause) {
		pause = old.limitRetryPause(pause)
		retryDue := retryTimer(retry, pause)
		if code := client.CodeOf(cause); code != reportedCode && ctx.Err() == nil {
			k.reportLost(cause, retry)
			reportedCode = code
		}
		select {
		case <-retryDue:
		case <-k.retryRequested:
			reportedCode = "" // the application expects a reply, even if the error stays the same
		case <-ctx.Done():
			old.release(context.WithoutCancel(ctx))
			return nil, ctx.Err()
		}
		h, err := k.acquireSeat(ctx, k.nextRequest(), old)
		if err == nil {
			go old.release(ctx)
			return h, nil
		}
		cause = err
		if k.isTakenAway(cause) {
			retry = false
			reportedCode = "" // the application must learn that the retries have stopped
		}
		if k.isWaiting() {
			reportedCode = "" // the application must learn that it is no longer in the queue
		}
		if client.CodeOf(err) == client.CodeUnreachable {
			pause = 0 // the client has paused between its own attempts
		}
	}
}

// isTakenAway reports whether an attempt to get the seat back has shown that further attempts are unwanted or hopeless.
func (k *keeper) isTakenAway(err error) bool { return k.resourcesGone(err) || isRevoked(err) }

// limitRetryPause shortens the pause between attempts while the lost lease may still exist. After an outage, the
// cluster keeps the lease for only part of a TTL, and an attempt must fall within that time.
func (h *heldSeat) limitRetryPause(pause time.Duration) time.Duration {
	if !h.leaseMayStillExist {
		return pause
	}
	const attemptsPerTTL = 6
	return min(pause, time.Duration(h.Lease().TTL)*time.Second/attemptsPerTTL)
}

// retryTimer fires within the pause, or never if there is no retry. The time is random, so that
// desktops that lost their seats together don't come back together.
func retryTimer(retry bool, pause time.Duration) <-chan time.Time {
	if !retry {
		return nil
	}
	return time.After(pause/2 + rand.N(pause/2+1)) //nolint:gosec // G404: it is no secret.
}

// replaceBorrow gets a seat after a borrow has ended. Unlike regainSeat, it reports no loss if it succeeds quickly.
func (k *keeper) replaceBorrow(ctx context.Context, old *heldSeat, cause error) (*heldSeat, error) {
	if errors.Is(cause, desktop.ErrReturned) {
		k.wantsActivation = false // the user has returned the seat, so don't borrow it again
	}
	cause = desktop.BorrowEndedError(cause)
	reported := make(chan struct{})
	reportTimer := time.AfterFunc(lossReportDelay, func() {
		defer close(reported)
		k.reportLost(cause, true)
	})
	old.release(ctx)
	r := k.nextRequest()
	r.Checkout.Queue = false // this attempt must be quick, so leave any waiting to regainSeat
	h, err := k.acquireSeat(ctx, r, old)
	if !reportTimer.Stop() {
		<-reported // the loss is being reported, and that line must precede the next state
	}
	if err != nil {
		return k.regainSeat(ctx, old, cause)
	}
	return h, nil
}

func (k *keeper) reportState(state func() line) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.buildStateLine = state
	k.out.send(state())
}

func (k *keeper) repeatState() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.buildStateLine != nil {
		k.out.send(k.buildStateLine())
	}
}

func (k *keeper) reportTicket(t apiv1.Ticket) {
	if t.State != apiv1.TicketStateWaiting {
		return
	}
	l := line{"waiting", "position", humanize.FormatUint(t.Position), "ahead", humanize.FormatUint(t.Ahead)}
	if t.ProductPosition != 0 && t.ProductPosition != t.Position {
		l = append(l, "product_position", humanize.FormatUint(t.ProductPosition))
	}
	if t.EstimatedWait != 0 {
		l = append(l, "estimate", humanize.FormatUint(t.EstimatedWait))
	}
	if t.OutOfService != "" {
		until := ""
		if t.OutOfServiceUntil != nil {
			until = " until " + skew.Local(*t.OutOfServiceUntil)
		}
		l = append(l, "message", "Out of service"+until+": "+t.OutOfService)
	}
	k.reportState(func() line { return l })
}

func (k *keeper) reportLost(cause error, retry bool) {
	retryFlag := "0"
	if retry {
		retryFlag = "1"
	}
	l := append(errorLine("lost", cause), "retry", retryFlag)
	k.reportState(func() line { return l })
}

func (k *keeper) reportHeld(h *heldSeat) {
	k.reportState(func() line { return k.withResources(h.heldLine()) })
}

// deadline returns how long the application may rely on the seat, and until when on the wall clock.
func (h *heldSeat) deadline() (time.Duration, time.Time) {
	// Read the wall clock before the time left. If the computer is suspended in between, the deadline is then too
	// early, which is safe.
	now := time.Now().Round(0) // without the monotonic reading
	left := h.Left()
	if h.Lease().Borrow {
		// Advance the deadline in steps, so that the application doesn't get a new one at every poll.
		const step = maxBorrowDeadline / 3
		latest := now.Truncate(step).Add(maxBorrowDeadline)
		left = min(left, latest.Sub(now))
	}
	return left, now.Add(left)
}

func (h *heldSeat) heldLine() line {
	left, until := h.deadline()
	l := line{
		"held",
		"for", strconv.FormatInt(left.Milliseconds(), 10),
		"until", strconv.FormatInt(until.UnixMilli(), 10),
	}
	l = append(l, leaseFields(h.Lease())...)
	if end := h.CutUntil(); !end.IsZero() {
		// During a network partition, this field has the end of the grace period.
		l = append(l, "cut_until", end.UTC().Format(time.RFC3339))
	}
	values := h.Values()
	for _, name := range slices.Sorted(maps.Keys(values)) {
		l = append(l, "value."+name, values[name])
	}
	return l
}

func (k *keeper) isWaiting() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.buildStateLine().verb() == "waiting"
}

// codeIdle is the error code for a seat that was released as idle. It is checked out again when the user is back.
const codeIdle = "idle"

// noticeCodes maps seat events to the codes of the pipe protocol's "notice" line.
var noticeCodes = map[client.SeatEventKind]string{
	client.SeatCutOff: "cut_off", client.SeatEnding: "ending", client.SeatAllWell: "all_well",
	client.SeatLicenseEnding: "license_ending", client.SeatMaintenance: "maintenance",
}

// recordActivity records that the user is working. The time also applies to seats that are checked out later.
func (k *keeper) recordActivity() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.lastActivity = time.Now()
	if k.seat != nil {
		k.seat.Active()
	}
}

// trackActivity passes the user's activity on to a new seat. If the application has never reported any activity,
// the seat is never idle (rule L1).
func (k *keeper) trackActivity(seat *client.Seat) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.seat = seat
	if !k.lastActivity.IsZero() {
		seat.IdleFor(time.Since(k.lastActivity))
	}
}

// reportEvent tells the application what happens to a seat that is idle (rule L2) or in a network partition.
func (k *keeper) reportEvent(h *heldSeat, e client.SeatEvent) {
	switch {
	case e.Message != "":
		// Only the kinds in noticeCodes have a message. Send the seat's state first, so that the application can read
		// the state's cut_until field when it gets the notification.
		if h.Left() > 0 {
			k.reportHeld(h)
		}
		k.out.send(line{"notice", "code", noticeCodes[e.Kind], "message", e.Message})
	case e.Kind == client.SeatWarned:
		secondsLeft := max(int(e.Left/time.Second), 1)
		k.out.send(line{"idle", "in", strconv.Itoa(secondsLeft)})
	case e.Kind == client.SeatKept:
		k.out.send(line{"idle", "in", "0"}) // 0 withdraws the warning
	case e.Kind == client.SeatReleased:
		k.reportLost(&client.Error{
			Code: codeIdle, Detail: asSentence(e.Err),
			Next: "Continue working, and the program will check out a seat again.",
		}, true)
	case e.Ticket != nil: // the request for a new seat is queued
		k.reportTicket(*e.Ticket)
	case e.Err != nil: // the request for a new seat could not be queued
		k.reportLost(e.Err, true)
	}
}

const outageMessage = "The license servers are unavailable, possibly because of a network outage. " +
	"The program keeps waiting for a seat."

// waitReporter tells the application why one request for a seat has to wait.
type waitReporter struct {
	keeper *keeper
	// lastTicket is the latest ticket, if there was one. inOutage is true if an outage was reported since.
	lastTicket apiv1.Ticket
	inOutage   bool
}

func (w *waitReporter) onTicket(t apiv1.Ticket) {
	w.lastTicket = t
	w.inOutage = false
	w.keeper.reportTicket(t)
}

// onOutage is a handler for client.WithOutageHandler. It sends "waiting" and not "notice", because an application's
// notification callback may expect to have a seat. It always returns true, so that the client keeps waiting.
func (w *waitReporter) onOutage(err error) bool {
	if !w.inOutage {
		w.inOutage = true
		log.Print("Waiting for the license servers to be available again: ", err)
		l := line{
			"waiting",
			// Without a position, the C library wouldn't let the user cancel.
			"position", humanize.FormatUint(max(w.lastTicket.Position, 1)),
			"ahead", humanize.FormatUint(w.lastTicket.Ahead),
			"message", outageMessage,
		}
		w.keeper.reportState(func() line { return l })
	}
	return true
}
