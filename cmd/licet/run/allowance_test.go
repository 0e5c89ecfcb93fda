package run

import (
	"testing"
	"time"

	"github.com/licet/licet/cmd/licet/process"
)

// K2: a job on a rig ends after its seat was given up, but before the cluster may lend that again.
func TestRigsJobRunsOnlyWithinItsLease(t *testing.T) {
	for _, ttl := range []time.Duration{10 * time.Second, time.Hour} {
		a, start := allowance{enforced: true, hasSharedResource: true}, wallClock()
		if !a.update(start, ttl*9/10) || a.update(start.Add(time.Second), ttl*9/10-time.Second) {
			t.Errorf("%s: the job must hear of each end once", ttl)
		}
		a.update(start.Add(ttl*9/10), 0)
		if a.isPastDeadline(start.Add(ttl*9/10)) || !a.isPastDeadline(start.Add(ttl*96/100)) {
			t.Errorf("%s: the job may run for %s", ttl, a.Until.Sub(start))
		}
		if again := start.Add(2 * ttl); !a.update(again, ttl/2) || a.isPastDeadline(again) {
			t.Errorf("%s: the job stays paused with a new seat", ttl)
		}
	}
}

// K2
func TestProgramIsKilledBeforeItsLeaseExpires(t *testing.T) {
	j, start := job{allowance: allowance{enforced: true}}, wallClock()
	j.allowance.update(start, 18*time.Second)
	j.allowance.update(start.Add(18*time.Second), 0)
	// In the last case, the machine has slept.
	for asked, want := range map[time.Duration]float64{time.Second: 11, 18 * time.Second: 19, time.Minute: 70} {
		if got := j.terms().KillTime(start.Add(asked)).Sub(start); got.Seconds() != want {
			t.Errorf("asked to exit after %s: killed after %s, want %vs", asked, got, want)
		}
	}
}

// L2: which jobs are paused while they have no seat.
func TestWhoIsPausedWithoutASeat(t *testing.T) {
	now := wallClock()
	for name, tt := range map[string]struct {
		allowance
		paused bool
	}{
		"a rig's job":                           {allowance{enforced: true, hasSharedResource: true}, true},
		"a rig's job with --on-loss warn":       {allowance{hasSharedResource: true, waitingForSeat: true}, false},
		"a program whose laptop has just woken": {allowance{enforced: true}, false},
		"a program that waits":                  {allowance{enforced: true, waitingForSeat: true}, true},
		"a program that waits, and got a signal": {
			allowance{enforced: true, waitingForSeat: true, cleanupUntil: now.Add(time.Second)}, false,
		},
		"a program that had time for its signal": {
			allowance{enforced: true, waitingForSeat: true, cleanupUntil: now}, true,
		},
		"an idle program": {allowance{enforced: true, hasSharedResource: true, releasedAsIdle: true}, false},
		"an idle program that is used again": {
			allowance{enforced: true, hasSharedResource: true, releasedAsIdle: true, waitingForSeat: true}, true,
		},
	} {
		tt.update(now, 0)
		if tt.isPastDeadline(now) != tt.paused {
			t.Errorf("%s: paused should be %v", name, tt.paused)
		}
		tt.update(now, time.Minute)
		if tt.isPastDeadline(now) {
			t.Errorf("%s: it is paused with a seat", name)
		}
	}
}

// L1: work counts as use, and a timer that ticks doesn't.
func TestSignsOfUse(t *testing.T) {
	before := usageSample{process.Activity{CPUTime: time.Second}, time.Now()}
	for now, used := range map[process.Activity]bool{
		{CPUTime: 1020 * time.Millisecond}:        false,
		{CPUTime: 1030 * time.Millisecond}:        true,
		{CPUTime: time.Second, LastInputStamp: 1}: true,
		{}: true,
	} {
		if (usageSample{now, before.at.Add(usageInterval)}).usedSince(before) != used {
			t.Errorf("%+v: used should be %v", now, used)
		}
	}
}
