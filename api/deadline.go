package api

import (
	"context"
	"sync"
	"time"
)

// deadline is like the context of context.WithDeadline, but starts its timer only on first use. A stale
// read never waits, so it needs no timer.
type deadline struct {
	parent context.Context
	at     time.Time

	once   sync.Once
	timed  context.Context
	cancel context.CancelFunc
}

// newDeadline returns a context that ends at the given time, or with its parent. The caller must call Stop.
func newDeadline(parent context.Context, at time.Time) *deadline {
	return &deadline{parent: parent, at: at}
}

func (d *deadline) started() context.Context {
	d.once.Do(func() { d.timed, d.cancel = context.WithDeadline(d.parent, d.at) })
	return d.timed
}

// stop cancels the context. If the timer has not started, stop doesn't start it.
func (d *deadline) stop() {
	d.once.Do(func() { d.timed, d.cancel = context.WithCancel(context.Background()) })
	d.cancel()
}

// Deadline implements context.Context.
func (d *deadline) Deadline() (time.Time, bool) {
	if at, ends := d.parent.Deadline(); ends && at.Before(d.at) {
		return at, true
	}
	return d.at, true
}

// Done implements context.Context.
func (d *deadline) Done() <-chan struct{} { return d.started().Done() }

// Err implements context.Context.
func (d *deadline) Err() error { return d.started().Err() }

// Value implements context.Context.
func (d *deadline) Value(key any) any { return d.started().Value(key) }

// withinDeadline shortens wait so that there is time to respond before the context's deadline.
func withinDeadline(ctx context.Context, wait time.Duration) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		left := time.Until(deadline)
		return min(wait, left-min(left/4, time.Second))
	}
	return wait
}
