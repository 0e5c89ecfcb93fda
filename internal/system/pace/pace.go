// Package pace has background work, such as reports and snapshots, leave the processors to requests.
package pace

import (
	"context"
	"io"
	"sync"
	"time"
)

const (
	// slice is how long work runs without a break.
	slice = time.Millisecond
	// busyFor is how long after a write the node counts as busy.
	busyFor = time.Second
)

// Pacer gives all long work of a busy node half a processor together. The zero value is ready, and nil paces nothing.
// Safe for concurrent use.
type Pacer struct {
	mu        sync.Mutex
	busyUntil time.Time
	// next is when the next slice may begin.
	next time.Time
}

// Busy says that the node has just served a write.
func (p *Pacer) Busy(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.busyUntil = now.Add(busyFor)
}

// rest is how long work waits that has had its slice.
func (p *Pacer) rest(now time.Time) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now.After(p.busyUntil) {
		return 0
	}
	wait := max(slice, p.next.Sub(now))
	p.next = now.Add(wait + 2*slice)
	return wait
}

// Job returns the function that one goroutine calls between small steps. It takes the breaks, and ends with ctx.
func (p *Pacer) Job(ctx context.Context) (yield func() error) {
	began := time.Now()
	return func() error {
		if p != nil && time.Since(began) >= slice {
			if wait := p.rest(time.Now()); wait > 0 {
				Sleep(ctx, wait)
			}
			began = time.Now()
		}
		return ctx.Err()
	}
}

// Writer paces work that writes as it goes.
func (p *Pacer) Writer(w io.Writer) io.Writer { return writer{w, p.Job(context.Background())} }

type writer struct {
	w     io.Writer
	yield func() error
}

func (w writer) Write(b []byte) (int, error) {
	if err := w.yield(); err != nil {
		return 0, err
	}
	return w.w.Write(b)
}
