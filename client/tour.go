package client

import (
	"math/rand/v2"
	"time"
)

// The shortest and longest back-off before an endpoint is retried. A Retry-After header overrides
// them.
const (
	leastWait = 50 * time.Millisecond
	mostWait  = 2 * time.Second
)

// rotation decides which endpoint a call tries next. A failed endpoint backs off, and the others
// take turns meanwhile.
type rotation struct {
	stops []stop
	// turn is the index of the stop that comes next.
	turn int
}

type stop struct {
	endpoint string
	// open is the earliest time for the next attempt. Zero means at once.
	open   time.Time
	failed int
	// out is true if the endpoint is excluded for the rest of the call.
	out bool
}

func newRotation(endpoints []string, first int) *rotation {
	t := &rotation{stops: make([]stop, len(endpoints)), turn: first % len(endpoints)}
	for i, endpoint := range endpoints {
		t.stops[i].endpoint = endpoint
	}
	return t
}

// next returns the stop that is available soonest, and how long to wait for it. Available stops
// take turns. It returns nil if all stops are out.
func (t *rotation) next(now time.Time) (s *stop, wait time.Duration) {
	at := 0
	for i := range t.stops {
		n := (t.turn + i) % len(t.stops)
		candidate := &t.stops[n]
		left := max(0, candidate.open.Sub(now))
		if !candidate.out && (s == nil || left < wait) {
			s = candidate
			wait = left
			at = n
		}
	}
	t.turn = (at + 1) % len(t.stops)
	return s, wait
}

// failure pauses a stop for the time that its node asked for, or else for a growing back-off.
// Jitter keeps clients from all returning to a recovered node at once.
func (s *stop) failure(now time.Time, after time.Duration) {
	wait := backOff(s.failed)
	s.failed++
	if after > 0 {
		wait = after + jitter(after/8)
	}
	s.open = now.Add(wait)
}

// backOff returns an exponential wait with jitter. failed counts the failures before the latest
// one.
func backOff(failed int) time.Duration {
	wait := min(mostWait, leastWait<<min(failed, 10))
	return wait/2 + jitter(wait/2)
}

func jitter(most time.Duration) time.Duration {
	return rand.N(max(most, 1)) //nolint:gosec // G404: nobody gains by guessing how long a client waits
}
