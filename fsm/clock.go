package fsm

import "time"

// Clock is the state's time. It holds the wall clock and the total time for which the lease clock
// has stood still. The lease clock is their difference (rule D2).
type Clock struct {
	// WallMs is the wall clock, in Unix milliseconds. Only an operator can set it back.
	WallMs int64
	// PauseMs is the total time without a leader, plus all forward jumps of the wall clock, minus
	// all setbacks.
	PauseMs int64
}

// Wall returns the wall clock as a time in UTC. Use it to compare dates.
func (c Clock) Wall() time.Time { return time.UnixMilli(c.WallMs).UTC() }

// LeaseMs returns the lease clock. It advances with the wall clock, stands still while there is no
// leader, and never goes back.
func (c Clock) LeaseMs() int64 { return c.WallMs - c.PauseMs }

// tick advances the clock to a leader's timestamp. Up to pauseMs of that step counts as time
// without a leader. An older timestamp leaves the clock unchanged.
func (c Clock) tick(stampMs, pauseMs int64) Clock {
	wall := max(c.WallMs, stampMs)
	if c.WallMs == 0 {
		return Clock{WallMs: wall}
	}
	pause := min(max(pauseMs, 0), wall-c.WallMs)
	return Clock{WallMs: wall, PauseMs: c.PauseMs + pause}
}

// stamp holds the leader's timestamp of an entry, and the wall clock before that entry.
type stamp struct{ ms, beforeMs int64 }

func (s *State) tick(stampMs, pauseMs int64) {
	before := s.clock
	s.stamp, s.clock = stamp{stampMs, before.WallMs}, before.tick(stampMs, pauseMs)
	if s.clock.PauseMs-before.PauseMs >= ClockTolerance.Milliseconds() && s.follows(outcomesOutlastOutages) {
		// A jump or an outage makes all outcomes look old, just when clients retry their requests.
		// Keep them for another RequestTTL (rule E1).
		s.counters.rememberUntil = s.clock.LeaseMs() + int64(s.meta.Settings.RequestTTL)*1000 //nolint:gosec // G115: settings are bounded
	}
}

// At returns a copy of the view with its clock advanced to wall time nowMs.
func (v *View) At(nowMs int64) *View {
	s := v.Fork()
	s.tick(nowMs, 0)
	return &View{tables: s.tables}
}
