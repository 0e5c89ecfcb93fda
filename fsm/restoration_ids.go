package fsm

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/rules"
)

// A cluster that continues from an older state doesn't know which ids, such as lease ids, were issued later. This file
// keeps it from issuing them again.

// PrepareRecovery prepares the state of a node that continues without the other nodes. It skips the ids
// that they may have issued in the meantime. nowMs is the current time, in Unix milliseconds.
func (s *State) PrepareRecovery(nowMs int64) {
	lastLease := s.Counters.LastLease
	s.skipIDs(nowMs - s.Now.WallMs)
	s.seats().NoteForgotten(lastLease, nowMs) // records which lease ids may have been lost
	if s.HasRule(rules.HoldersLearnOfRestores) {
		// A lease's home node has to confirm that the lease has ended, and the lost nodes never will (rule S5).
		s.seats().DropAllHomeNodes()
	}
}

// maxIDsPerMs is an upper bound on how many ids of one kind, such as lease ids, a cluster can issue in a millisecond.
const maxIDsPerMs = 1000

// skipIDs advances the counters past every id that could have been issued in the elapsed time.
func (s *State) skipIDs(elapsedMs int64) {
	if elapsedMs <= -base.ClockTolerance.Milliseconds() {
		// The state's clock was ahead, so the real time span is unknown. Assume a day.
		elapsedMs = base.DayMs
	}
	for _, n := range s.Counters.IDCounters() {
		*n += uint64(max(elapsedMs, 1)) * maxIDsPerMs
	}
}
