package fitness

import (
	"testing"
	"testing/synctest"
	"time"
)

// throttle runs the meter for a while in a process that gets a turn at the start of each period.
func throttle(m *Meter, turn, period, lasting time.Duration) {
	began := time.Now()
	m.watchProcessor(func(d time.Duration) bool {
		if phase := (time.Since(began) + d) % period; phase >= turn {
			d += period - phase
		}
		<-time.After(d)
		return time.Since(began) <= lasting
	})
}

func TestStarvationIsNoticedInAnyRhythm(t *testing.T) {
	const ms = time.Millisecond
	for _, turn := range []time.Duration{ms, 10 * ms, 50 * ms, 150 * ms} {
		for period := turn + slowWakeUp; period < 3*time.Second; period += 10 * ms {
			synctest.Test(t, func(t *testing.T) {
				var m Meter
				throttle(&m, turn, period, 3*time.Second)
				if m.Delays() == nil {
					t.Errorf("with %s of every %s, the node would take over from a starved leader", turn, period)
				}
				throttle(&m, turn, period, 30*time.Second)
				if got := OfDelays(m.Delays()); got.Cause != Starved || got.Delay < period-turn || got.Delay > period {
					t.Errorf("with %s of every %s, the node's health is %+v", turn, period, got)
				}
				throttle(&m, time.Second, time.Second, tolerance+time.Second)
				if got := m.Delays(); got != nil {
					t.Errorf("after %s of every %s, the node still reports %v", turn, period, got)
				}
			})
		}
	}
}

func TestBusyNodeIsNotStarved(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct{ turn, period time.Duration }{
		"short waits":        {5 * ms, 120 * ms},
		"a hiccup a second":  {700 * ms, time.Second},
		"suspended at times": {10 * time.Second, time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			var m Meter
			for range 10 {
				throttle(&m, c.turn, c.period, time.Minute)
				if got := OfDelays(m.Delays()); !got.Healthy {
					t.Fatalf("%s: the node's health is %+v", name, got)
				}
			}
		})
	}
}
