package base

import (
	"time"

	"github.com/licet/licet/fsm/rules"
)

// HourMs is an hour in milliseconds.
const HourMs = 3_600_000

// DayMs is a day in milliseconds.
const DayMs = 24 * HourMs

// MaxDateMs is the end of the year 9900. RFC 3339 allows only four-digit years.
const MaxDateMs = 250_271_596_800_000

const (
	// ClockTolerance is the smallest difference between the state's time and the nodes' clocks that
	// the SetClock command corrects. A pause of this length also counts as an outage or a clock jump.
	ClockTolerance = time.Minute
	// MaxClockContracts is the maximum number of contracts that the outcome of a SetClock lists.
	MaxClockContracts = 100
)

// Clock is the state's time. It consists of two clocks: the wall clock for dates, and the lease clock, by which leases
// expire. The lease clock is WallMs minus PauseMs, so an outage uses up no lease time (rule D2).
type Clock struct {
	// WallMs is the wall clock, in Unix milliseconds. Only an operator can set it back.
	WallMs int64
	// PauseMs is the total time without a leader, plus all forward jumps of the wall clock, minus
	// all setbacks. Jumps and setbacks change both fields alike, so they don't move the lease clock.
	PauseMs int64
}

// Wall returns the wall clock as a time in UTC. Use it to compare dates.
func (c Clock) Wall() time.Time { return time.UnixMilli(c.WallMs).UTC() }

// LeaseMs returns the lease clock. It advances with the wall clock, stands still while there is no
// leader, and never goes back.
func (c Clock) LeaseMs() int64 { return c.WallMs - c.PauseMs }

// Tick advances the clock to a leader's timestamp. Up to pauseMs of that step counts as time
// without a leader. An older timestamp leaves the clock unchanged.
func (c Clock) Tick(stampMs, pauseMs int64) Clock {
	wall := max(c.WallMs, stampMs)
	if c.WallMs == 0 {
		// This is the first timestamp, so there is no step that could include a pause.
		return Clock{WallMs: wall}
	}
	step := wall - c.WallMs
	pause := min(max(pauseMs, 0), step)
	return Clock{WallMs: wall, PauseMs: c.PauseMs + pause}
}

// Stamp describes the log entry that is being applied. SetClock, the command with which an operator corrects the wall
// clock, reads the correct time and the former time from it.
type Stamp struct {
	// LeaderMs is the leader's timestamp of the entry. It may be earlier than the wall clock.
	LeaderMs int64
	// PreviousWallMs is the wall clock before the entry.
	PreviousWallMs int64
}

// Tick advances the state's clock to the timestamp of a log entry, as Clock.Tick does.
func (s *State) Tick(stampMs, pauseMs int64) {
	before := s.Now
	s.Stamp = Stamp{LeaderMs: stampMs, PreviousWallMs: before.WallMs}
	s.Now = before.Tick(stampMs, pauseMs)

	pausedMs := s.Now.PauseMs - before.PauseMs
	if pausedMs >= ClockTolerance.Milliseconds() && s.HasRule(rules.OutcomesOutlastOutages) {
		// The state remembers the outcome of each request for RequestTTL, to answer retries. A clock jump or an outage
		// makes all outcomes look old, just when clients retry. Keep them for another RequestTTL (rule E1).
		ttlMs := int64(s.Meta.Settings.RequestTTL) * 1000 //nolint:gosec // G115: settings are bounded
		s.Counters.KeepOutcomesUntilMs = s.Now.LeaseMs() + ttlMs
	}
}

// MonthOf returns the number of months from the year 0 to t, in UTC. Meter.Month holds such a number.
func MonthOf(t time.Time) int64 {
	year, month, _ := t.UTC().Date()
	return int64(year)*12 + int64(month) - 1
}
