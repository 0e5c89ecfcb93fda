package client

import (
	"sync"
	"time"

	"github.com/licet/licet/internal/system/uptime"
)

// clock returns the time elapsed since an arbitrary start. Unlike Go's monotonic clock on most
// systems, it keeps running while the machine sleeps. The cluster's clock does too, so a closed
// laptop must not think that its seat lasts longer.
type clock func() time.Duration

func newClock() clock {
	if _, ok := uptime.Read(); ok {
		return func() time.Duration {
			now, _ := uptime.Read()
			return now
		}
	}
	begin := time.Now()
	monotonic := func() time.Duration { return time.Since(begin) }
	wall := func() time.Time { return time.Now().Round(0) }
	return combineClocks(monotonic, wall)
}

// combineClocks builds a clock from two unreliable ones: a monotonic clock that may stop during sleep,
// and the wall clock, which may be set. Each reading advances by the larger of their two steps, so
// the result is never slow. Setting the wall clock forward makes it fast.
func combineClocks(monotonic func() time.Duration, wall func() time.Time) clock {
	var mu sync.Mutex
	var total time.Duration
	lastMonotonic := monotonic()
	lastWall := wall()
	return func() time.Duration {
		mu.Lock()
		defer mu.Unlock()
		nowMonotonic := monotonic()
		nowWall := wall()
		total += max(nowMonotonic-lastMonotonic, nowWall.Sub(lastWall))
		lastMonotonic = nowMonotonic
		lastWall = nowWall
		return total
	}
}
