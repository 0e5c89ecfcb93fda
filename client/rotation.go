package client

import (
	"math/rand/v2"
	"time"
)

// The shortest and longest back-off before an endpoint is retried. A Retry-After header overrides
// them.
const (
	minBackOff = 50 * time.Millisecond
	maxBackOff = 2 * time.Second
)

// endpointRotation decides which endpoint a call tries next. A failed endpoint backs off, and the others
// take turns meanwhile.
type endpointRotation struct {
	endpoints []endpointState
	// nextIndex is the index of the endpoint whose turn is next.
	nextIndex int
}

// endpointState is the back-off state of one endpoint during a call.
type endpointState struct {
	endpoint string
	// retryAt is the earliest time for the next attempt. Zero means at once.
	retryAt  time.Time
	failures int
	// excluded is true if the endpoint is not tried again during this call.
	excluded bool
}

func newEndpointRotation(endpoints []string, first int) *endpointRotation {
	order := &endpointRotation{endpoints: make([]endpointState, len(endpoints)), nextIndex: first % len(endpoints)}
	for i, endpoint := range endpoints {
		order.endpoints[i].endpoint = endpoint
	}
	return order
}

// next returns the endpoint that is available soonest, and how long to wait for it. Available endpoints take
// turns. It returns nil if all are excluded.
func (r *endpointRotation) next(now time.Time) (best *endpointState, wait time.Duration) {
	bestIndex := 0
	for i := range r.endpoints {
		n := (r.nextIndex + i) % len(r.endpoints)
		candidate := &r.endpoints[n]
		left := max(0, candidate.retryAt.Sub(now))
		isSooner := best == nil || left < wait
		if isSooner && !candidate.excluded {
			best = candidate
			wait = left
			bestIndex = n
		}
	}
	r.nextIndex = (bestIndex + 1) % len(r.endpoints)
	return best, wait
}

// recordFailure pauses an endpoint for the time that its node asked for, or else for a growing back-off. Jitter
// keeps clients from all returning to a recovered node at once.
func (s *endpointState) recordFailure(now time.Time, requestedWait time.Duration) {
	wait := backOff(s.failures)
	s.failures++
	if requestedWait > 0 {
		wait = requestedWait + jitter(requestedWait/8)
	}
	s.retryAt = now.Add(wait)
}

// backOff returns an exponential wait with jitter. failed counts the failures before the latest
// one.
func backOff(failed int) time.Duration {
	const maxDoublings = 10 // keeps the shift from overflowing
	wait := min(maxBackOff, minBackOff<<min(failed, maxDoublings))
	return wait/2 + jitter(wait/2)
}

func jitter(limit time.Duration) time.Duration {
	return rand.N(max(limit, 1)) //nolint:gosec // G404: nobody gains by guessing how long a client waits
}
