package pace

import (
	"context"
	"time"
)

// beat is the grid on which loops look for work. They then wake the process once between them, and
// that waking is most of their cost.
const beat = 100 * time.Millisecond

// Beat sleeps for UntilBeat(every). It returns false if ctx ends first.
func Beat(ctx context.Context, every time.Duration) bool { return Sleep(ctx, UntilBeat(every)) }

// Sleep waits for d. It returns false if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// UntilBeat shortens a multiple of 100 ms, so that it ends on a tenth of a second.
func UntilBeat(every time.Duration) time.Duration {
	return every - time.Duration(time.Now().UnixNano())%beat
}
