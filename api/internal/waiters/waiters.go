// Package waiters lets requests sleep until the node's state meets a condition, such as an offer for a ticket or a
// new audit entry.
package waiters

import (
	"context"
	"sync"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/system/pace"
)

const (
	readRetryDelay = 100 * time.Millisecond
	// CheckInterval is the minimum time between two checks of the waiters. A busy node produces
	// hundreds of views a second, and checking each one for every waiter would take most of a CPU.
	CheckInterval = 20 * time.Millisecond
)

// Set wakes requests that wait for a change in the node's state. One goroutine checks new views
// for all of them. It runs only while there are waiters.
type Set struct {
	// ReadView returns the node's own state, once the node has applied the log up to minIndex.
	ReadView func(ctx context.Context, minIndex uint64) (*fsm.View, error)

	mu      sync.Mutex
	waiters map[*waiter]struct{}
	// stopWatching ends the goroutine. It is nil while there are no waiters.
	stopWatching context.CancelFunc
}

type waiter struct {
	condition func(*fsm.View) bool
	done      chan struct{}
}

// Subscribe registers a waiter. done is closed when a later view satisfies the condition. The caller must check the
// current view itself, and must call unsubscribe.
func (w *Set) Subscribe(condition func(*fsm.View) bool) (done <-chan struct{}, unsubscribe func()) {
	entry := &waiter{condition: condition, done: make(chan struct{})}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.waiters == nil {
		w.waiters = make(map[*waiter]struct{})
	}
	w.waiters[entry] = struct{}{}
	if w.stopWatching == nil {
		ctx, cancel := context.WithCancel(context.Background())
		w.stopWatching = cancel
		go w.watchViews(ctx)
	}
	return entry.done, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.waiters, entry)
		if len(w.waiters) == 0 && w.stopWatching != nil {
			w.stopWatching()
			w.stopWatching = nil
		}
	}
}

// watchViews checks new views until ctx ends. It skips the views that appear during a check.
func (w *Set) watchViews(ctx context.Context) {
	nextIndex := uint64(0)
	for ctx.Err() == nil {
		v, err := w.ReadView(ctx, nextIndex)
		if err != nil {
			// Usually the read timed out because nothing was applied. If it failed at once, this avoids a busy loop.
			pace.Sleep(ctx, readRetryDelay)
			continue
		}
		nextIndex = v.Index() + 1
		w.wakeSatisfied(v)
		pace.Sleep(ctx, CheckInterval)
	}
}

func (w *Set) wakeSatisfied(v *fsm.View) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for entry := range w.waiters {
		if entry.condition(v) {
			delete(w.waiters, entry)
			close(entry.done)
		}
	}
}
