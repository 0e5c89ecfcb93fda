package request

import (
	"context"
	"sync"
	"time"
)

// DeadlineContext is like the context of context.WithDeadline, but starts its timer only on first use. A stale
// read never waits, so it needs no timer.
type DeadlineContext struct {
	parent   context.Context
	deadline time.Time

	once   sync.Once
	inner  context.Context
	cancel context.CancelFunc
}

// WithDeadline returns a context that ends at the given time, or with its parent. The caller must call Stop.
func WithDeadline(parent context.Context, at time.Time) *DeadlineContext {
	return &DeadlineContext{parent: parent, deadline: at}
}

func (d *DeadlineContext) startTimer() context.Context {
	d.once.Do(func() { d.inner, d.cancel = context.WithDeadline(d.parent, d.deadline) })
	return d.inner
}

// Stop cancels the context. If the timer has not started, Stop doesn't start it.
func (d *DeadlineContext) Stop() {
	d.once.Do(func() { d.inner, d.cancel = context.WithCancel(context.Background()) })
	d.cancel()
}

// Deadline implements context.Context.
func (d *DeadlineContext) Deadline() (time.Time, bool) {
	if parentDeadline, ok := d.parent.Deadline(); ok && parentDeadline.Before(d.deadline) {
		return parentDeadline, true
	}
	return d.deadline, true
}

// Done implements context.Context.
func (d *DeadlineContext) Done() <-chan struct{} { return d.startTimer().Done() }

// Err implements context.Context.
func (d *DeadlineContext) Err() error { return d.startTimer().Err() }

// Value implements context.Context.
func (d *DeadlineContext) Value(key any) any { return d.startTimer().Value(key) }

// ShortenToDeadline shortens wait so that there is time to respond before the context's deadline.
func ShortenToDeadline(ctx context.Context, wait time.Duration) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		remaining := time.Until(deadline)
		timeToRespond := min(remaining/4, time.Second)
		return min(wait, remaining-timeToRespond)
	}
	return wait
}
