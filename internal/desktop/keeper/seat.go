package keeper

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/desktop"
)

const (
	// lookEvery is how soon the application hears of a renewal. The shortest TTL is ten seconds.
	lookEvery = 500 * time.Millisecond
	// drift is the least change of a deadline that is worth a line.
	drift = 250 * time.Millisecond
	// borrowAhead bounds the deadline of a borrowed seat. A child that is stopped must not count as
	// a seat for days.
	borrowAhead = 30 * time.Second
	// maxPause is the longest pause between two attempts to get a lost seat back.
	maxPause = 30 * time.Second
	// quietFor is how long the end of a borrow goes unreported while the keeper gets another seat. The libraries
	// wait as long for a confirmation.
	quietFor = 2 * time.Second
)

type keeper struct {
	request
	out   *sender
	store desktop.Store
	// again has a value if the application has asked for its seat again.
	again chan struct{}
	// began is the application's first lease if that had shared resources, and otherwise nil.
	began atomic.Pointer[apiv1.Lease]
	// activates is true while the keeper borrows and extends its seat. started is true once it has had a seat.
	activates, started bool

	mu sync.Mutex
	// state makes the line that says how things stand. It is nil before the first answer.
	state func() line
	// seat is the latest seat, and used is when the user last worked.
	seat *client.Seat
	used time.Time
}

// say tells the application of a new state.
func (k *keeper) say(state func() line) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.state = state
	k.out.send(state())
}

func (k *keeper) repeat() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.state != nil {
		k.out.send(k.state())
	}
}

func (k *keeper) wake() {
	select {
	case k.again <- struct{}{}:
	default:
	}
}

// holding is a seat with what belongs to it.
type holding struct {
	*desktop.Seat
	// client is nil if there is no connection file, and the seat is borrowed.
	client *client.Client
	note   *desktop.Note
	// kept is true while the cluster may have kept the lease of a lost seat.
	kept bool
	// forgotten is true if the cluster has no record of that lease (rule K14).
	forgotten bool
	// stopExtending is nil unless the seat is activated.
	stopExtending func()
}

// keep takes a seat and keeps it until ctx ends. It fails earlier only in the first attempt.
func (k *keeper) keep(ctx context.Context) error {
	k.activates = k.word == "activate"
	h, err := k.take(ctx, k.wanted(), &holding{})
	if err == nil {
		k.started = true
		k.begin(h.Lease())
	}
	for err == nil {
		why := k.watch(ctx, h)
		h.kept = !h.Lease().Borrow && errors.Is(h.Err(), client.ErrLost) && !endedOnPurpose(why)
		if ctx.Err() != nil {
			h.release(context.WithoutCancel(ctx))
			return ctx.Err()
		}
		select {
		case <-k.again: // that was for an earlier loss
		default:
		}
		if h.Lease().Borrow {
			h, err = k.replaceBorrow(ctx, h, why)
		} else {
			h, err = k.regain(ctx, h, why)
		}
	}
	return err
}

// replaceBorrow is like regain, but the application hears of no loss if another seat is free.
func (k *keeper) replaceBorrow(ctx context.Context, old *holding, why error) (*holding, error) {
	if errors.Is(why, desktop.ErrGivenBack) {
		k.activates = false // to activate again unasked would undo the return
	}
	why = desktop.BorrowEnded(why)
	reported := make(chan struct{})
	late := time.AfterFunc(quietFor, func() {
		defer close(reported)
		k.sayLost(why, true)
	})
	old.release(ctx)
	r := k.wanted()
	r.Ask.Queue = false
	h, err := k.take(ctx, r, old)
	if !late.Stop() {
		<-reported
	}
	if err != nil {
		return k.regain(ctx, old, why)
	}
	return h, nil
}

// take uses a borrowed seat if there is one, and otherwise asks the cluster. old is the seat that was
// lost, if any.
func (k *keeper) take(ctx context.Context, r desktop.Request, old *holding) (*holding, error) {
	c, err := k.connect()
	seat, unusable := k.onlySame(k.store.Hold(ctx, r))
	if seat == nil && err == nil && old.kept {
		seat, err = k.resume(ctx, c, old)
	}
	if old.forgotten {
		r.Ask.Replaces = sameResources(old.Lease())
	}
	if seat == nil && err == nil {
		// Its error says why a borrow doesn't serve.
		seat, err = k.checkout(ctx, c, r)
		unusable = nil
	}
	if seat != nil {
		return k.hold(seat, c), nil
	}
	if c != nil {
		c.Close()
	}
	return nil, desktop.WithBorrow(err, unusable)
}

// resume renews a lost lease, because to give it back and ask again would let the queue have it. It returns neither
// a seat nor an error if a checkout is worth trying.
func (k *keeper) resume(ctx context.Context, c *client.Client, old *holding) (*desktop.Seat, error) {
	resumed, err := c.Resume(ctx, k.Ask, old.Lease())
	old.forgotten = client.IsForgotten(err)
	// Other refusals may pass: a node that has just started knows no tokens yet.
	old.kept = err != nil && !endedOnPurpose(err) && !old.forgotten
	if !old.kept {
		old.note.Stop(nil)
	}
	switch {
	case err == nil:
		return &desktop.Seat{Seat: resumed, From: c}, nil
	case desktop.Unanswered(err) || k.resourcesRevoked(err):
		return nil, err
	}
	return nil, nil
}

func (k *keeper) hold(seat *desktop.Seat, c *client.Client) *holding {
	h := &holding{Seat: seat, client: c, note: k.store.Follow(seat, k.Request)}
	if k.activates {
		h.stopExtending = k.store.Extend(seat, k.Request, k.newClient)
	}
	return h
}

func (k *keeper) sayTicket(t apiv1.Ticket) {
	if t.State != apiv1.TicketStateWaiting {
		return
	}
	l := line{"waiting", "position", number(t.Position), "ahead", number(t.Ahead)}
	if t.EstimatedWait != 0 {
		l = append(l, "estimate", number(t.EstimatedWait))
	}
	k.say(func() line { return l })
}

// sayBorrowBusy tells an application that it waits for the user's other programs to leave the borrow.
func (k *keeper) sayBorrowBusy() {
	k.sayTicket(apiv1.Ticket{State: apiv1.TicketStateWaiting, Position: 1})
}

func (k *keeper) sayLost(why error, retry bool) {
	l := append(problem("lost", why), "retry", map[bool]string{false: "0", true: "1"}[retry])
	k.say(func() line { return l })
}

func (k *keeper) sayHeld(h *holding) {
	k.say(func() line { return k.withResources(h.held()) })
}

// deadline returns how long the application may rely on the seat, and until when on the wall clock.
func (h *holding) deadline() (time.Duration, time.Time) {
	// The wall clock comes first: a sleep between the two readings then shortens the deadline.
	now := time.Now().Round(0)
	left := h.Left()
	if h.Lease().Borrow {
		const step = borrowAhead / 3
		left = min(left, now.Truncate(step).Add(borrowAhead).Sub(now))
	}
	return left, now.Add(left)
}

func (h *holding) held() line {
	left, until := h.deadline()
	l := line{"held", "for", strconv.FormatInt(left.Milliseconds(), 10), "until", strconv.FormatInt(until.UnixMilli(), 10)}
	l = append(l, about(h.Lease())...)
	if end := h.CutUntil(); !end.IsZero() {
		l = append(l, "cut_until", end.UTC().Format(time.RFC3339))
	}
	values := h.Values()
	for _, name := range slices.Sorted(maps.Keys(values)) {
		l = append(l, "value."+name, values[name])
	}
	return l
}

// watch passes each new deadline on, until the seat is lost or ctx ends. It returns the reason.
func (k *keeper) watch(ctx context.Context, h *holding) error {
	tick := time.NewTicker(lookEvery)
	defer tick.Stop()
	k.follow(h.Seat.Seat)
	var reportedEnd time.Time
	var reportedLease uint64
	for {
		// After a sleep no time is left, and nothing is reported until the seat is back or lost.
		left, until := h.deadline()
		if lease := h.Lease().ID; left > 0 && (lease != reportedLease || until.Sub(reportedEnd).Abs() > drift) {
			reportedEnd = until
			reportedLease = lease
			k.sayHeld(h)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-h.Lost():
			return h.Err()
		case e := <-h.Events():
			k.pass(h, e)
			if e.Message == "" && e.Kind != client.SeatWarned && e.Kind != client.SeatKept {
				reportedEnd = time.Time{}
			}
		case <-k.again:
			if !h.Held() {
				k.active()
			}
		case <-h.note.Gone():
			return desktop.ErrGivenBack
		case <-tick.C:
		}
	}
}

// release gives the seat back, and also a lost one that the cluster may have kept.
func (h *holding) release(ctx context.Context) {
	err := h.Close()
	if lease := h.Lease(); h.kept {
		_, err = h.client.Return(ctx, lease.ID, lease.Handle)
	}
	h.note.Stop(err)
	if h.stopExtending != nil {
		h.stopExtending()
	}
	if h.client != nil {
		h.client.Close()
	}
}

// regain reports a loss and gets a seat again. It fails only when ctx ends.
func (k *keeper) regain(ctx context.Context, old *holding, why error) (*holding, error) {
	retry := old.Lease().Borrow || !endedOnPurpose(why) && !k.resourcesGone(why)
	if k.releasesAtLoss(old) {
		old.release(ctx)
	}
	for pause, lastCode := time.Duration(0), apiv1.Code(""); ; pause = min(2*pause+time.Second, maxPause) {
		if old.kept {
			// The lease lasts for part of a TTL once the cluster is back.
			pause = min(pause, time.Duration(old.Lease().TTL)*time.Second/6)
		}
		later := retryTimer(retry, pause)
		if code := client.CodeOf(why); code != lastCode && ctx.Err() == nil {
			k.sayLost(why, retry)
			lastCode = code
		}
		select {
		case <-later:
		case <-k.again:
			lastCode = ""
		case <-ctx.Done():
			old.release(context.WithoutCancel(ctx))
			return nil, ctx.Err()
		}
		h, err := k.take(ctx, k.wanted(), old)
		if err == nil {
			go old.release(ctx)
			return h, nil
		}
		why = err
		if k.resourcesGone(why) {
			retry = false
			lastCode = ""
		}
		if k.waited() {
			lastCode = ""
		}
		if client.CodeOf(err) == client.CodeUnreachable {
			pause = 0 // the client has paused between its own attempts
		}
	}
}

// releasesAtLoss reports whether a lost lease is returned at once. A lease of shared resources stays
// until the application closes its seat, or has the resources again.
func (k *keeper) releasesAtLoss(old *holding) bool {
	return !old.kept && !k.hasResources()
}

// retryTimer fires within the pause, or never if there is no retry. The time is random, so that
// desktops that lost their seats together don't come back together.
func retryTimer(retry bool, pause time.Duration) <-chan time.Time {
	if !retry {
		return nil
	}
	return time.After(pause/2 + rand.N(pause/2+1)) //nolint:gosec // G404: it is no secret.
}

// waited reports whether the application last heard that it waits.
func (k *keeper) waited() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.state().word() == "waiting"
}

// endedOnPurpose reports whether the cluster ended a lease that was renewed in time. To take the
// seat again unasked would undo what an operator did.
func endedOnPurpose(why error) bool {
	return client.CodeOf(why) == apiv1.CodeLeaseEnded && !client.IsForgotten(why)
}
