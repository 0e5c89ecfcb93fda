package client

import (
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// ErrIdle is the reason of a SeatReleased event.
var ErrIdle = errors.New("the seat went back to its pool")

// SeatEventKind says what happened to a seat.
type SeatEventKind int

// The kinds of SeatEvent.
const (
	// SeatWarned says that the seat goes back after Left, unless somebody uses the program.
	SeatWarned SeatEventKind = iota + 1
	// SeatKept lifts the warning.
	SeatKept
	// SeatReleased says that the seat went back. The program must not work until SeatRegained.
	SeatReleased
	// SeatWaiting says that the person is back, but has no seat yet.
	SeatWaiting
	// SeatRegained says that the program has a seat again.
	SeatRegained
	// SeatCutOff says that the site is cut off from the cluster, and that the seat lasts for Left.
	SeatCutOff
	// SeatEnding warns that the seat is lost after Left, unless the cluster comes back.
	SeatEnding
	// SeatAllWell follows these two when the cluster has renewed the seat again.
	SeatAllWell
)

// SeatEvent is something that happened to a seat that is idle (rule L2) or cut off.
type SeatEvent struct {
	Kind SeatEventKind
	// Left is the time until the seat ends, for SeatWarned, SeatCutOff and SeatEnding.
	Left time.Duration
	// Message tells the user of SeatCutOff, SeatEnding and SeatAllWell. It is empty for the others.
	Message string
	// Ticket is the place in the queue, for SeatWaiting. It is nil if Err says why there is none.
	Ticket *apiv1.Ticket
	// Err is the reason, for SeatReleased and SeatWaiting.
	Err error
}

const (
	// maxIdle is the longest idle time that a renewal can report.
	maxIdle = 366 * 24 * time.Hour
	// askAgainAfter is the pause between a returning person's requests, if they can't queue.
	askAgainAfter = 10 * time.Second
	keptEvents    = 16
)

// idling is the part of a Seat that reports idleness and acts on the pool's answer.
type idling struct {
	// used is the time of the last use, on the client's clock. It is nil until the program reports.
	used     atomic.Pointer[time.Duration]
	released atomic.Bool
	// limit is the pool's idle time in seconds, or 0 if it takes no seats back.
	limit  atomic.Uint32
	poked  chan struct{}
	events chan SeatEvent

	// Only the keep goroutine uses these. reported is the idle time in the pending renewal.
	warned   bool
	reported time.Duration
}

// Active notes that somebody uses the program now. It is cheap enough for every key press.
//
// From the first call on, the Seat's renewals tell the pool how long ago the last one was (rule L1).
// A Seat that never reports is never idle. A program that reports must follow Events or ask Held.
func (s *Seat) Active() { s.IdleFor(0) }

// IdleFor is like Active, for a last use that was d ago.
func (s *Seat) IdleFor(d time.Duration) {
	if s.c == nil {
		return // a borrow is never idle
	}
	used := s.c.clock() - min(max(d, 0), maxIdle)
	s.idle.used.Store(&used)
	s.poke()
}

// poke wakes the keep goroutine.
func (s *Seat) poke() {
	select {
	case s.idle.poked <- struct{}{}:
	default:
	}
}

// IdleAfter returns how long the program may be unused before the pool can take its seat back, or 0
// if the pool never does. It can change with each renewal.
func (s *Seat) IdleAfter() time.Duration { return seconds(s.idle.limit.Load()) }

// Held reports whether the program may work now. Unlike Lost, it also covers the time for which an
// idle seat has gone back.
func (s *Seat) Held() bool { return s.ctx.Err() == nil && !s.idle.released.Load() }

// Events returns the channel on which the Seat tells of warnings, of giving an idle seat back, and of
// taking one again once the program is used. None of these ends the Seat or its context. The channel
// keeps the last 16 events, and is closed when the Seat has ended. A borrow has no channel.
//
// It also tells of a cut. Until Events is called, those messages go to the standard logger, so that
// the user hears of them in any case.
func (s *Seat) Events() <-chan SeatEvent {
	s.cut.followed.Store(true)
	return s.idle.events
}

func (s *Seat) tell(e SeatEvent) {
	if len(s.idle.events) == keptEvents {
		select {
		case <-s.idle.events:
		default:
		}
	}
	s.idle.events <- e
}

// idleTime returns for how long nobody has used the program. It is 0 if the pool doesn't ask, because
// nodes of earlier versions refuse a renewal that says so.
func (s *Seat) idleTime() time.Duration {
	used := s.idle.used.Load()
	if used == nil || s.IdleAfter() == 0 {
		return 0
	}
	return s.c.clock() - *used
}

// inUse reports whether the program was used within the pool's idle time.
func (s *Seat) inUse() bool { return s.idleTime() < max(s.IdleAfter(), 1) }

// cameBack reports whether the program was used since the pool's warning, which the pool must hear at
// once. After a failure the renewal waits for its turn.
func (s *Seat) cameBack() bool {
	return s.idle.warned && s.failed == 0 && s.idle.reported >= s.IdleAfter() && s.inUse()
}

// renewed takes the answer to a renewal that was sent at the given time.
func (s *Seat) renewed(sent time.Duration, x apiv1.Renewed) {
	ends, was := s.ends, s.idle.warned
	if x.Values != nil {
		moved := s.Lease()
		if moved.Values = x.Values; len(*x.Values) == 0 {
			moved.Values = nil
		}
		s.lease.Store(&moved)
	}
	s.extend(sent, seconds(x.TTL))
	if x.CutOff != "" {
		s.ride(sent, x)
		return
	}
	s.allWell()
	s.settle(x.Anchor != "")
	s.idle.limit.Store(x.IdleAfter)
	switch s.idle.warned = x.Warned; {
	case x.Warned && was:
		s.ends = min(s.ends, ends)
		s.until.Store(int64(s.ends))
	case x.Warned:
		s.tell(SeatEvent{Kind: SeatWarned, Left: max(s.ends-s.c.clock(), 0)})
	case was:
		s.tell(SeatEvent{Kind: SeatKept})
	}
}

// takenAsIdle reports whether a renewal failed because the pool took the seat back.
func takenAsIdle(err error) bool {
	var e *Error
	return errors.As(err, &e) && e.Code == apiv1.CodeLeaseEnded && e.Facts["cause"].String() == "idle"
}

// release tells the program that it has no seat.
func (s *Seat) release() {
	s.idle.warned = false
	s.until.Store(0)
	s.idle.released.Store(true)
	why := fmt.Errorf("%w, because nobody had used the program for %s", ErrIdle, s.idle.reported.Truncate(time.Second))
	s.tell(SeatEvent{Kind: SeatReleased, Err: why})
}

// regain returns the idle lease, waits until the program is used, and takes a seat again.
func (s *Seat) regain() {
	s.id, s.failed, s.last = "", 0, nil
	// If this fails, the lease runs out in a moment.
	_, _ = s.c.Return(s.ctx, s.Lease().ID, s.Lease().Handle)
	ask := s.ask
	ask.Queue = true
	var position uint64
	queued := func(t apiv1.Ticket) {
		if t.State == apiv1.TicketStateWaiting && t.Position != position {
			position = t.Position
			s.tell(SeatEvent{Kind: SeatWaiting, Ticket: &t})
		}
	}
	for said := apiv1.Code(""); s.awaitUse(); {
		lease, sent, err := s.c.obtain(s.ctx, ask, []func(apiv1.Ticket){queued})
		var e *Error
		switch {
		case err == nil:
			s.adopt(sent, lease)
			s.idle.released.Store(false)
			s.tell(SeatEvent{Kind: SeatRegained})
			return
		case s.ctx.Err() != nil:
		case !isTemporary(err) && (!errors.As(err, &e) || e.Status != http.StatusConflict):
			s.lose(err)
		case CodeOf(err) != said:
			said = CodeOf(err)
			s.tell(SeatEvent{Kind: SeatWaiting, Err: err})
		}
		sleep(s.ctx, askAgainAfter)
	}
}

// awaitUse waits until somebody uses the program. It returns false if the Seat ends first.
func (s *Seat) awaitUse() bool {
	for s.ctx.Err() == nil && !s.inUse() {
		select {
		case <-s.idle.poked:
		case <-s.ctx.Done():
		}
	}
	return s.ctx.Err() == nil
}
