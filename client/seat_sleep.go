package client

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// sleepThreshold is the gap between two clock readings that counts as sleep and not just load.
	sleepThreshold = 3 * time.Second
	// reconnectTimeout is how long a machine may take to reach the cluster after waking up.
	reconnectTimeout = time.Minute
)

// sleepState is the part of a Seat that notices that its machine slept or its process was stopped.
type sleepState struct {
	// programCanPause is set by WaitAfterSleep. lapsed is true from SeatLapsed until SeatRegained.
	programCanPause, lapsed atomic.Bool

	mu sync.Mutex
	// lastReading is the latest reading of the clock. wokeAt is the first reading after the last sleep.
	lastReading, wokeAt time.Duration
}

// readClock reads the clock, and also returns when the last sleep ended. It must be called every clockCheckInterval.
func (state *sleepState) readClock(c clock) (now, woke time.Duration) {
	state.mu.Lock()
	defer state.mu.Unlock()
	now = c()
	if now-state.lastReading > sleepThreshold {
		state.wokeAt = now
	}
	state.lastReading = now
	return now, state.wokeAt
}

// readClockAndWakeState reads the clock, and reports whether the seat has yet to reach the cluster after a sleep.
func (s *Seat) readClockAndWakeState() (now time.Duration, reconnecting bool) {
	now, woke := s.sleep.readClock(s.client.clock)
	return now, woke > s.confirmedAt && now-woke < reconnectTimeout
}

// WaitAfterSleep makes the Seat wait in the queue if its lease expired while the process was asleep
// or suspended, and no seat is free. By default, the seat is lost in that case. The program must
// read Events or check Held. It receives SeatLapsed, possibly SeatWaiting, and then SeatRegained.
// The same applies if the cluster was restored from a backup that lacks the lease, unless the seat
// is a shared resource.
func (s *Seat) WaitAfterSleep() { s.sleep.programCanPause.Store(true) }

// reportLapsed sends SeatLapsed, once, so that the program pauses. It does nothing unless WaitAfterSleep was called.
func (s *Seat) reportLapsed() {
	if !s.sleep.programCanPause.Load() {
		return
	}
	if alreadyLapsed := s.sleep.lapsed.Swap(true); !alreadyLapsed {
		s.emit(SeatEvent{Kind: SeatLapsed})
	}
}

// runWatchingClock runs f and keeps reading the clock, so that a slow f is not mistaken for sleep.
func (s *Seat) runWatchingClock(f func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()
	for {
		select {
		case <-done:
			return
		case <-time.After(clockCheckInterval):
			s.sleep.readClock(s.client.clock)
		}
	}
}

// regainAfterSleep recovers a seat after the machine has slept past its end. It renews the lease if that
// still exists, and otherwise checks out a new one.
func (s *Seat) regainAfterSleep() {
	lease := s.Lease()
	for failures := 0; s.leaseCtx.Err() == nil; failures++ {
		sent := s.client.clock()
		renewed, err := s.client.Renew(s.leaseCtx, lease.ID, lease.Handle, 0)
		if err == nil {
			s.applyRenewal(sent, renewed.Value)
		} else if isLeaseGone(err) {
			// Give the program's BeforeLoss function a chance to switch to a borrowed seat.
			s.runBeforeLoss(cleanupTimeout)
			isSharedResource := lease.SeatNumbers != nil
			switch {
			case isSharedResource && leaseEndCause(err) == "revoked":
			// Don't check out again what an operator has revoked. The seat is marked as lost below.
			case s.sleep.lapsed.Load():
				// The program was told to pause, so it can wait in the queue.
				s.waitForSeat(s.needsLease)
				return
			default:
				err = s.acquireNewLease(s.leaseCtx)
			}
		}
		if err == nil {
			s.reportRegained()
			return
		}
		// The timeout counts from the latest wake-up, because a laptop may wake briefly and sleep again.
		now, woke := s.sleep.readClock(s.client.clock)
		if !isTemporary(err) || now-woke >= reconnectTimeout {
			// This cancels leaseCtx, which ends the loop.
			s.endAsLost(fmt.Errorf("lease %d ended while the program was suspended or the computer was asleep: %w",
				lease.ID, err))
		}
		sleep(s.leaseCtx, backOff(failures))
	}
}
