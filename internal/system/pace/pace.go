// Package pace slows down background work, such as reports and snapshots, so that requests get the processors first.
// It also has a sleep that ends with its context, and one that makes polling loops wake together.
package pace

import (
	"context"
	"io"
	"sync"
	"time"
)

const (
	// timeSlice is how long work runs without a break.
	timeSlice = time.Millisecond
	// busyFor is how long after a write the node counts as busy.
	busyFor = time.Second
)

// Pacer limits all background work of a busy node to half a processor in total. The zero value is ready, and a nil
// Pacer never pauses a job. It is safe for concurrent use.
type Pacer struct {
	mu          sync.Mutex
	busyUntil   time.Time
	nextSliceAt time.Time
}

// MarkBusy records that the node has just served a write.
func (p *Pacer) MarkBusy(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.busyUntil = now.Add(busyFor)
}

// reserveSlice reserves a job's next time slice, and returns how long the job must wait for it.
func (p *Pacer) reserveSlice(now time.Time) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now.After(p.busyUntil) {
		return 0
	}
	wait := max(timeSlice, p.nextSliceAt.Sub(now))
	p.nextSliceAt = now.Add(wait + 2*timeSlice) // one slice of work, and one of rest
	return wait
}

// Job returns a function that one goroutine calls between small steps of work. The function pauses when the time slice
// is used up, and returns an error once ctx has ended.
func (p *Pacer) Job(ctx context.Context) (yield func() error) {
	sliceStart := time.Now()
	return func() error {
		if p != nil && time.Since(sliceStart) >= timeSlice {
			if wait := p.reserveSlice(time.Now()); wait > 0 {
				Sleep(ctx, wait)
			}
			sliceStart = time.Now()
		}
		return ctx.Err()
	}
}

// Writer returns a writer that yields before each write, as a Job does.
func (p *Pacer) Writer(w io.Writer) io.Writer { return pacedWriter{w, p.Job(context.Background())} }

type pacedWriter struct {
	w     io.Writer
	yield func() error
}

func (w pacedWriter) Write(b []byte) (int, error) {
	if err := w.yield(); err != nil {
		return 0, err
	}
	return w.w.Write(b)
}

// beatInterval aligns the timers of polling loops, so that the process wakes once for all of them. Waking is most of
// their cost.
const beatInterval = 100 * time.Millisecond

// SleepUntilBeat sleeps for [UntilBeat] of interval, and so wakes together with other polling loops. It returns false
// if ctx ends first.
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
