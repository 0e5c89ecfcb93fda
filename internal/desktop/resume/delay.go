package resume

import (
	"context"
	"math"
	"time"
)

// Never is the delay for a program that keeps running when the process that holds its seat dies.
const Never time.Duration = math.MaxInt64

type delayKey struct{}

// WithDelay says how long the program that uses a context's seats may outlive this process.
func WithDelay(ctx context.Context, delay time.Duration) context.Context {
	return context.WithValue(ctx, delayKey{}, delay)
}

// DelayOf returns what WithDelay has set, or 0.
func DelayOf(ctx context.Context) time.Duration {
	delay, _ := ctx.Value(delayKey{}).(time.Duration)
	return delay
}
