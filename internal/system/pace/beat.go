package pace

import (
	"context"
	"time"
)

// beatInterval aligns the timers of polling loops, so that the process wakes once for all of them. Waking is most of
// their cost.
const beatInterval = 100 * time.Millisecond

// SleepUntilBeat sleeps for about interval, and wakes together with other polling loops. It returns false if ctx ends
// first.
func SleepUntilBeat(ctx context.Context, interval time.Duration) bool {
	return Sleep(ctx, UntilBeat(interval))
}

// Sleep waits for d. It returns false if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// UntilBeat shortens an interval, which must be a multiple of 100 ms, so that it ends on a tenth of a second.
func UntilBeat(interval time.Duration) time.Duration {
	return interval - time.Duration(time.Now().UnixNano())%beatInterval
}
