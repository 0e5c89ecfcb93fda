package resume

import (
	"context"
	"math"
	"time"
)

// Never is the delay for a program that keeps running when the process that holds its seat dies.
const Never time.Duration = math.MaxInt64

type delayKey struct{}

// WithDelay returns a context for checkouts whose program may keep running for delay after this process has died.
// Another program may resume such a lease only after the delay, so that the two never use one seat together.
func WithDelay(ctx context.Context, delay time.Duration) context.Context {
	return context.WithValue(ctx, delayKey{}, delay)
}

// DelayOf returns what WithDelay has set, or 0.
func DelayOf(ctx context.Context) time.Duration {
	delay, _ := ctx.Value(delayKey{}).(time.Duration)
	return delay
}
