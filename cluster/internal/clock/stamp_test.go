package clock

import (
	"testing"
	"time"
)

// movedClock is a clock that a test moves. passed is the elapsed time, and ahead is the wall
// clock's offset.
type movedClock struct{ passed, ahead time.Duration }

func (c *movedClock) Now() (wall, steady time.Time) {
	steady = time.Unix(1_700_000_000, 0).Add(c.passed)
	return steady.Add(c.ahead), steady
}

// D2: when the leader's wall clock steps by less than the allowed skew, the lease clock still
// follows elapsed time. It never runs fast, and runs slow only by the slew towards a wall clock
// that is behind.
func TestD2StampsRunEvenly(t *testing.T) {
	for _, steps := range [][]time.Duration{
		{0, 0},
		{300 * time.Millisecond, 0},
		{-560 * time.Millisecond, 0},
		{-560 * time.Millisecond, 0, -560 * time.Millisecond, 0},
		{300 * time.Millisecond, -300 * time.Millisecond, 300 * time.Millisecond},
		{500 * time.Millisecond, 900 * time.Millisecond, 0, 900 * time.Millisecond},
		{time.Second, 2 * time.Second, 1500 * time.Millisecond, 100 * time.Microsecond, -time.Second},
	} {
		source := new(movedClock)
		c := New(source, 5*time.Second)
		state := stamped{t: t}
		state.take(c)
		for i, ahead := range steps {
			source.passed += time.Second
			source.ahead = ahead
			state.take(c)
			passed := int64(i+1) * 1000
			if state.lease > passed+1 || state.lease < passed-passed/Slew-2 {
				t.Errorf("steps to %v: after %d ms leases have had %d ms", steps, passed, state.lease)
			}
		}
	}
}

// D2: the lease clock follows elapsed time across leaders whose clocks differ within the allowed
// skew.
func TestD2TermsRunEvenly(t *testing.T) {
	sources := []*movedClock{{ahead: 4 * time.Second}, {}, {ahead: time.Second}}
	var clocks []*Clock
	for _, s := range sources {
		clocks = append(clocks, New(s, 5*time.Second))
	}
	state := stamped{t: t}
	var passed int64
	var applied time.Time
	for term := range 30 {
		c := clocks[term%3]
		if term > 0 {
			c.ContinueFrom(state.wall + c.Since(applied).Milliseconds())
		}
		for range 10 {
			state.take(c)
			applied = c.Steady()
			for _, s := range sources {
				s.passed += 200 * time.Millisecond
			}
			passed += 200
			if ms := state.wall - sources[0].wall().UnixMilli(); ms > 0 {
				t.Fatalf("the state's clock is %d ms ahead of every node's", ms)
			}
		}
	}
	state.take(clocks[0])
	if state.lease > passed+30 || state.lease < passed-passed/Slew-60 {
		t.Errorf("after %d ms leases have had %d ms", passed, state.lease)
	}
}

// If the wall clock falls behind by a few seconds, the stamps converge on it within hours.
func TestStampsComeNearToTheWallClock(t *testing.T) {
	source := &movedClock{ahead: 2 * time.Second}
	c := New(source, 5*time.Second)
	state := stamped{t: t}
	state.take(c)
	source.ahead = 0
	for range 2 * Slew {
		source.passed += time.Second
		state.take(c)
	}
	if off := state.wall - source.wall().UnixMilli(); off > 1 {
		t.Errorf("stamps are still %d ms ahead", off)
	}
}

// D2: the lease clock follows elapsed time, however far the cluster's time is from the wall clock.
func TestD2StampsRunOnFromTheClustersTime(t *testing.T) {
	for _, off := range []time.Duration{2 * time.Hour, -2 * time.Hour} {
		source := new(movedClock)
		c := New(source, 5*time.Second)
		state := stamped{t: t, wall: source.wall().Add(off).UnixMilli()}
		c.ContinueFrom(state.wall)
		// The first entry is lost, so the next one must report the jump.
		_, jumped, _ := c.Stamp()
		c.ReportJumpAgain(jumped)
		source.passed += time.Minute
		state.take(c)
		if state.lease > 60_000 || state.lease < 60_000-60_000/Slew {
			t.Errorf("with the cluster's time off by %s, leases have had %d ms of a minute", off, state.lease)
		}
	}
}

func (c *movedClock) wall() time.Time {
	wall, _ := c.Now()
	return wall
}

// stamped processes stamps as the state machine does. It tracks the wall clock and the lease clock.
type stamped struct {
	t           *testing.T
	wall, lease int64
}

func (s *stamped) take(c *Clock) {
	s.t.Helper()
	ms, jumped, fault := c.Stamp()
	if fault != nil {
		s.t.Fatalf("the clock refused to stamp an entry: %v", fault)
	}
	if s.wall != 0 {
		passed := max(0, ms-s.wall)
		s.lease += passed - min(jumped, passed)
	}
	s.wall = max(s.wall, ms)
}
