package client

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// asleep is the gap between two clock readings that counts as sleep and not just load.
	asleep = 3 * time.Second
	// reconnect is how long a machine may take to reach the cluster after waking up.
	reconnect = time.Minute
)

// sleeping is the part of a Seat that notices that its machine slept or its process was stopped.
type sleeping struct {
	// waits is set by WaitAfterSleep. lapsed is true from SeatLapsed until SeatRegained.
	waits, lapsed atomic.Bool

	mu sync.Mutex
	// seen is the last reading of the clock, and woke the first after the last sleep.
	seen, woke time.Duration
}

// look reads the clock, and also returns when the last sleep ended. It must be called every watchEvery.
func (x *sleeping) look(c clock) (now, woke time.Duration) {
	x.mu.Lock()
	defer x.mu.Unlock()
	now = c()
	if now-x.seen > asleep {
		x.woke = now
	}
	x.seen = now
	return now, x.woke
}

// justWoke reads the clock, and reports whether the seat has yet to reach the cluster after a sleep.
func (s *Seat) justWoke() (now time.Duration, _ bool) {
	now, woke := s.sleeps.look(s.c.clock)
	return now, woke > s.confirmed && now-woke < reconnect
}

// WaitAfterSleep makes the Seat wait in the queue if its lease expired while the process was asleep
// or suspended, and no seat is free. By default, the seat is lost in that case. The program must
// read Events or check Held. It receives SeatLapsed, possibly SeatWaiting, and then SeatRegained.
// The same applies if a restore has lost the lease of a vendor's seat, and no seat is free.
func (s *Seat) WaitAfterSleep() { s.sleeps.waits.Store(true) }

func (s *Seat) lapse() {
	if s.sleeps.waits.Load() && !s.sleeps.lapsed.Swap(true) {
		s.emit(SeatEvent{Kind: SeatLapsed})
	}
}

// whileAwake runs f, and reads the clock meanwhile, so that only a sleep leaves a gap.
func (s *Seat) whileAwake(f func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()
	for {
		select {
		case <-done:
			return
		case <-time.After(watchEvery):
			s.sleeps.look(s.c.clock)
		}
	}
}

// takeAgain recovers a seat after the machine has slept past its end. It renews the lease if that
// still exists, and otherwise checks out a new one.
func (s *Seat) takeAgain() {
	lease := s.Lease()
	for failed := 0; s.leased.Err() == nil; failed++ {
		sent := s.c.clock()
		renewed, err := s.c.Renew(s.leased, lease.ID, lease.Handle, 0)
		if ended(err) {
			s.awaitBorrow(leaveWithin)
		}
		switch {
		case err == nil:
			s.renewed(sent, renewed.Value)
		case !ended(err):
		case lease.SeatNumbers != nil && causeOf(err) == "revoked":
			// An operator wanted the job off its rig.
		case s.sleeps.lapsed.Load():
			s.queueUp(s.isLeased)
			return
		default:
			err = s.retake(s.leased)
		}
		if err == nil {
			s.back()
			return
		}
		// A laptop that wakes for a moment in its bag gets a new minute when it is opened.
		if now, woke := s.sleeps.look(s.c.clock); !isTemporary(err) || now-woke >= reconnect {
			s.lose(fmt.Errorf("lease %d ended while the program was suspended or the computer was asleep: %w",
				lease.ID, err))
		}
		sleep(s.leased, backOff(failed))
	}
}
