package client

import (
	"sync/atomic"
	"time"
)

// This file tracks whether somebody is using the program that holds a Seat. seat_idle_renewal.go handles the pool's
// warning about an idle seat, and seat_idle_regain.go gets a new seat when the user is back.

const (
	// maxIdleTime is the longest idle time that a renewal can report.
	maxIdleTime = 366 * 24 * time.Hour
	// checkoutRetryInterval is the pause between checkouts while the Seat waits for a seat but can't queue.
	checkoutRetryInterval = 10 * time.Second
	eventBufferSize       = 16
)

// idleState is the part of a Seat that tracks idleness. Each renewal reports how long the program has been
// unused. The pool may respond with a warning and then reclaim the seat, and the Seat checks out again when the
// user is back.
type idleState struct {
	// lastUsedAt is the time of the last use, on the client's clock, whose readings are Durations. It is nil until
	// the program first calls Active or IdleFor.
	lastUsedAt atomic.Pointer[time.Duration]
	released   atomic.Bool
	// timeoutSeconds is 0 if the pool doesn't reclaim idle seats.
	timeoutSeconds atomic.Uint32
	wakeUp         chan struct{}
	events         chan SeatEvent

	// Only the goroutine of Seat.run uses these fields. warned is true after the pool's idle warning. reportedIdleTime
	// is the idle time in the pending renewal.
	warned           bool
	reportedIdleTime time.Duration
}

// Active records that somebody is using the program now. It is cheap enough to call on every key
// press.
//
// After the first call, each renewal reports how long the program has been idle (rule L1). A Seat
// on which Active is never called is never considered idle. A program that calls Active must read
// Events or check Held, because its seat can be released.
func (s *Seat) Active() { s.IdleFor(0) }

// IdleFor is like Active, but records that the program was last used d ago.
func (s *Seat) IdleFor(d time.Duration) {
	if s.client == nil {
		return // a borrowed seat has no client, and is never idle
	}
	used := s.client.clock() - min(max(d, 0), maxIdleTime)
	s.idle.lastUsedAt.Store(&used)
	s.wakeRunLoop()
}

// wakeRunLoop wakes the goroutine of Seat.run.
func (s *Seat) wakeRunLoop() {
	select {
	case s.idle.wakeUp <- struct{}{}:
	default:
	}
}

// IdleAfter returns how long the program may be idle before the pool can reclaim its seat, or 0 if
// the pool never reclaims idle seats. It can change with each renewal.
func (s *Seat) IdleAfter() time.Duration { return seconds(s.idle.timeoutSeconds.Load()) }

// Held reports whether the program may work now. It is false once the seat is lost or closed.
// Unlike Lost, it also reflects temporary gaps: it is false from SeatReleased or SeatLapsed until
// SeatRegained.
func (s *Seat) Held() bool {
	return s.ctx.Err() == nil && !s.idle.released.Load() && !s.sleep.lapsed.Load()
}

// idleTime returns how long the program has been unused. It is 0 if the pool has no idle timeout, because nodes
// of earlier versions reject a renewal that reports idle time.
func (s *Seat) idleTime() time.Duration {
	used := s.idle.lastUsedAt.Load()
	if used == nil || s.IdleAfter() == 0 {
		return 0
	}
	return s.client.clock() - *used
}

// isProgramInUse reports whether the program was used within the pool's idle timeout. Without a timeout, it is always
// in use.
func (s *Seat) isProgramInUse() bool {
	idle := s.idleTime()
	return idle <= 0 || idle < s.IdleAfter()
}

// usedSinceWarning reports whether the program was used since the pool's idle warning, which calls for an
// immediate renewal. It is false after a failed renewal, so that the back-off applies.
func (s *Seat) usedSinceWarning() bool {
	if !s.idle.warned || s.failedRenewals != 0 {
		return false
	}
	lastRenewalSaidIdle := s.idle.reportedIdleTime >= s.IdleAfter()
	return lastRenewalSaidIdle && s.isProgramInUse()
}
