// Package waiters lets requests sleep until the audit trail has an entry that concerns them, such as an offer for a
// ticket. It also spaces out the polls of the tickets that have no open request.
package waiters

import (
	"context"
	"sync"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/system/pace"
)

const readRetryDelay = 100 * time.Millisecond

// Topic is something that a change can concern: either a ticket, or the value of a field, such as the pool "design".
type Topic struct {
	Ticket       uint64
	Field, Value string
}

// Set wakes requests that wait for a change in the node's state. One goroutine finds the topics of each change, so a
// change costs nothing for the requests that it doesn't concern. It runs only while there are waiters.
type Set struct {
	// ReadView returns the node's own state, once the node has applied the log up to minIndex.
	ReadView func(ctx context.Context, minIndex uint64) (*fsm.View, error)
	// Topics visits the topics of the changes between two views. It returns false if it can't find them all.
	Topics func(before, after *fsm.View, visit func(Topic)) bool

	mu      sync.Mutex
	byTopic map[Topic]map[*waiter]struct{}
	// examined is the last view whose changes have woken their waiters, and stopWatching ends the goroutine. Both are
	// nil while there are no waiters.
	examined     *fsm.View
	stopWatching context.CancelFunc
}

type waiter struct {
	done chan struct{}
	// quiet is set when done is closed, to the last view before the change.
	quiet *fsm.View
}

func (w *waiter) wake(quiet *fsm.View) {
	if w.quiet == nil {
		w.quiet = quiet
		close(w.done)
	}
}

// Subscribe closes done when a change after the view seen may concern one of the topics. The caller must call
// unsubscribe once. It returns a view up to which there was no such change, and which can be older than seen.
func (s *Set) Subscribe(seen *fsm.View, topics ...Topic) (done <-chan struct{}, unsubscribe func() *fsm.View) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.examined == nil {
		ctx, cancel := context.WithCancel(context.Background())
		s.byTopic = map[Topic]map[*waiter]struct{}{}
		s.examined = seen
		s.stopWatching = cancel
		go s.watchViews(ctx, seen.Index())
	}

	w := &waiter{done: make(chan struct{})}
	for _, topic := range topics {
		if s.byTopic[topic] == nil {
			s.byTopic[topic] = map[*waiter]struct{}{}
		}
		s.byTopic[topic][w] = struct{}{}
	}
	if seen.Index() < s.examined.Index() {
		w.wake(seen) // it has come too late for some changes
	}
	return w.done, func() *fsm.View { return s.unsubscribe(w, topics) }
}

func (s *Set) unsubscribe(w *waiter, topics []Topic) *fsm.View {
	s.mu.Lock()
	defer s.mu.Unlock()
	w.wake(s.examined)
	for _, topic := range topics {
		delete(s.byTopic[topic], w)
		if len(s.byTopic[topic]) == 0 {
			delete(s.byTopic, topic)
		}
	}

	if len(s.byTopic) == 0 {
		s.stopWatching()
		s.examined, s.stopWatching = nil, nil
	}
	return w.quiet
}

// watchViews examines the views after an index until ctx ends. On a busy node, one step covers several log entries.
func (s *Set) watchViews(ctx context.Context, index uint64) {
	for ctx.Err() == nil {
		v, err := s.ReadView(ctx, index+1)
		if err != nil {
			// Usually the read timed out because nothing was applied. If it failed at once, this avoids a busy loop.
			pace.Sleep(ctx, readRetryDelay)
			continue
		}
		index = v.Index()
		s.examine(ctx, v)
	}
}

func (s *Set) examine(ctx context.Context, v *fsm.View) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if ctx.Err() != nil {
		return // the waiters now belong to another goroutine, if there are any
	}

	wake := func(topic Topic) {
		for w := range s.byTopic[topic] {
			w.wake(s.examined)
		}
	}
	if !s.Topics(s.examined, v, wake) {
		for topic := range s.byTopic {
			wake(topic)
		}
	}
	s.examined = v
}
