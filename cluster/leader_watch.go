package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/failure"
)

// leaderTick is how often a request that waits for a leader tries again. It covers changes that
// Raft doesn't announce, such as a known leader becoming ready to serve.
const leaderTick = 50 * time.Millisecond

// leaderWatch tracks the current leader. It is safe for concurrent use.
type leaderWatch struct {
	raft *raft.Raft
	// site is the node's site, or its id if it has none.
	site string
	// patience is how long requests wait after the leader was lost. It is longer than an election,
	// but short enough that an isolated node fails quickly.
	patience time.Duration
	// tell is called on each change of leader, with the time spent without one. id is empty if
	// there is no leader now.
	tell func(id string, without time.Duration)

	mu      sync.Mutex
	current string
	id      string
	since   time.Time // start of the current outage, or zero
	lost    time.Time // start of the previous outage
	has     bool      // the node has caught up with the current leader
	change  chan struct{}
	// present is cancelled, by calling end, when the leader changes.
	present context.Context
	end     context.CancelFunc
}

// newLeaderWatch returns a watch whose leader contexts are derived from ctx.
func newLeaderWatch(ctx context.Context, r *raft.Raft, patience time.Duration, tell func(string, time.Duration)) *leaderWatch {
	w := &leaderWatch{raft: r, patience: patience, tell: tell, since: time.Now(), change: make(chan struct{})}
	w.present, w.end = context.WithCancel(ctx)
	return w
}

// follow keeps the watch up to date until ctx ends.
func (w *leaderWatch) follow(ctx context.Context) {
	events := make(chan raft.Observation, 16)
	observer := raft.NewObserver(events, false, func(o *raft.Observation) bool {
		_, ok := o.Data.(raft.LeaderObservation)
		return ok
	})
	w.raft.RegisterObserver(observer)
	defer w.raft.DeregisterObserver(observer)
	for {
		// Events are only wake-up calls. Dropping one is harmless, because refresh reads the
		// current leader.
		w.refresh(ctx)
		select {
		case <-events:
		case <-ctx.Done():
			return
		}
	}
}

func (w *leaderWatch) refresh(ctx context.Context) {
	if id, without, other := w.update(ctx); other {
		w.tell(id, without)
	}
}

// update reads the current leader from Raft. other reports whether the leader has changed or was
// lost.
func (w *leaderWatch) update(ctx context.Context) (leader string, without time.Duration, other bool) {
	address, id := w.raft.LeaderWithID()
	w.mu.Lock()
	defer w.mu.Unlock()
	if string(address) == w.current && string(id) == w.id {
		return "", 0, false
	}
	without, other = w.without(), string(id) != w.id
	w.current, w.id = string(address), string(id)
	w.has = false
	if !w.since.IsZero() {
		w.lost = w.since
	}
	w.since = time.Time{}
	if w.current == "" {
		w.since = time.Now()
	}
	w.end()
	w.present, w.end = context.WithCancel(ctx)
	w.wakeLocked()
	return w.id, without, other
}

// without returns how long there has been no leader. The caller holds w.mu.
func (w *leaderWatch) without() time.Duration {
	if w.since.IsZero() {
		return 0
	}
	return time.Since(w.since)
}

// outage returns how long there has been no leader.
func (w *leaderWatch) outage() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.without()
}

// wake tells waiting requests to try again, because the leader has become ready.
func (w *leaderWatch) wake() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.wakeLocked()
}

func (w *leaderWatch) wakeLocked() {
	close(w.change)
	w.change = make(chan struct{})
}

// address returns the leader's address, or "" if there is no known leader.
func (w *leaderWatch) address() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.current
}

// leaderContext returns a context for calls to the leader. It ends when the leader changes, because
// an isolated leader may never answer and its successor can be asked instead.
func (w *leaderWatch) leaderContext() context.Context {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.present
}

// followed records that the node has caught up, unless the leader has changed since the context was
// obtained.
func (w *leaderWatch) followed(reign context.Context) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.has = w.has || w.present == reign
}

// isFollowed reports whether the node has caught up with the current leader.
func (w *leaderWatch) isFollowed() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.has
}

// lostAt returns when the node last lost its leader.
func (w *leaderWatch) lostAt() time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lost
}

func (w *leaderWatch) leaderID() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.id
}

// changed returns a channel that is closed at the next change.
func (w *leaderWatch) changed() <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.change
}

// wait blocks until another attempt is worthwhile. It returns an error if ctx ends, or if there has
// been no leader for longer than an election takes.
func (w *leaderWatch) wait(ctx context.Context, changed <-chan struct{}) *failure.Error {
	gone := w.outage()
	if gone >= aloneAfter && w.raft.LastIndex() > 0 {
		return failure.CutOff(w.site, gone)
	}
	if gone > w.patience {
		return failure.Errorf(failure.NoLeader, "This node has known no leader for %s: it is cut off from the majority, or there is none.",
			gone.Round(100*time.Millisecond))
	}
	tick := time.NewTimer(leaderTick)
	defer tick.Stop()
	select {
	case <-changed:
	case <-tick.C:
	case <-ctx.Done():
	}
	if ctx.Err() != nil {
		return failure.Errorf(failure.NoLeader, "No leader was found in time; nothing was done.")
	}
	return nil
}
