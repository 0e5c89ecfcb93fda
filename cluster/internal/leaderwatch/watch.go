// Package leaderwatch tracks which node leads, and lets requests wait for a leader.
package leaderwatch

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/links"
)

// retryInterval is how often a request that waits for a leader tries again. It covers changes that
// Raft doesn't announce, such as a known leader becoming ready to serve.
const retryInterval = 50 * time.Millisecond

// Watch tracks the current leader. It is safe for concurrent use.
type Watch struct {
	raft *raft.Raft
	// Site is the node's site, or its id if it has none.
	Site string
	// Links shows whether the node can call its leader. Set it before Run.
	Links *links.Table
	// maxNotice is the longest time that Raft takes to notice a silent leader.
	maxNotice time.Duration
	// maxWait is how long requests wait after the last contact with a leader. It is longer than an election,
	// but short enough that an isolated node fails quickly.
	maxWait time.Duration
	// onChange is called on each change of leader, with the time spent without one. id is empty if
	// there is no leader now.
	onChange func(id string, without time.Duration)

	mu                  sync.Mutex
	address             string        // the leader's address, or ""
	id                  string        // the leader's id, or ""
	outageStart         time.Time     // start of the current outage, or zero
	silentBefore        time.Duration // how long the leader had been silent by then
	previousOutageStart time.Time     // start of the last outage that has ended
	changedAt           time.Time     // when the leader last changed
	caughtUp            bool          // the node has caught up with the current leader
	nextChange          chan struct{} // closed and replaced to wake the waiting requests
	// leaderCtx is cancelled, by cancelLeaderCtx, when the leader changes.
	leaderCtx       context.Context
	cancelLeaderCtx context.CancelFunc
}

// New returns a watch whose leader contexts are derived from ctx.
func New(ctx context.Context, r *raft.Raft, onChange func(string, time.Duration)) *Watch {
	w := &Watch{raft: r, onChange: onChange, outageStart: time.Now(), nextChange: make(chan struct{})}
	config := r.ReloadableConfig()
	w.maxNotice = 3 * config.HeartbeatTimeout
	w.maxWait = max(w.maxNotice+config.ElectionTimeout, IsolatedAfter/2)
	w.leaderCtx, w.cancelLeaderCtx = context.WithCancel(ctx)
	return w
}

// Run keeps the watch up to date until ctx ends.
func (w *Watch) Run(ctx context.Context) {
	events := make(chan raft.Observation, 16)
	observer := raft.NewObserver(events, false, func(o *raft.Observation) bool {
		_, ok := o.Data.(raft.LeaderObservation)
		return ok
	})
	w.raft.RegisterObserver(observer)
	defer w.raft.DeregisterObserver(observer)
	for {
		// Raft drops an event if the channel is full. That is harmless, because update reads the current leader.
		if id, outage, changed := w.update(ctx); changed {
			w.onChange(id, outage) // without the lock
		}
		select {
		case <-events:
		case <-ctx.Done():
			return
		}
	}
}

// update reads the current leader from Raft. changed reports whether the leader has changed or was lost. It is
// false if the same leader only has a new address. outage is how long there was no leader before.
func (w *Watch) update(ctx context.Context) (leader string, outage time.Duration, changed bool) {
	address, id := w.raft.LeaderWithID()
	w.mu.Lock()
	defer w.mu.Unlock()
	if string(address) == w.address && string(id) == w.id {
		return "", 0, false
	}
	outage = w.leaderlessFor()
	changed = string(id) != w.id
	w.address = string(address)
	w.id = string(id)
	w.caughtUp = false
	w.changedAt = time.Now()
	if !w.outageStart.IsZero() {
		w.previousOutageStart = w.outageStart
	}
	w.outageStart = time.Time{}
	if w.address == "" {
		w.outageStart = time.Now()
		w.silentBefore = time.Since(w.raft.LastContact())
		if w.silentBefore > w.maxNotice {
			w.silentBefore = 0 // this node was the leader, or its process was suspended
		}
	}
	w.cancelLeaderCtx()
	w.leaderCtx, w.cancelLeaderCtx = context.WithCancel(ctx)
	w.wakeLocked()
	return w.id, outage, changed
}

// leaderlessFor returns how long there has been no leader. The caller holds w.mu.
func (w *Watch) leaderlessFor() time.Duration {
	if w.outageStart.IsZero() {
		return 0
	}
	return w.silentBefore + time.Since(w.outageStart)
}

// UnreachableFor returns how long there has been no leader that this node can call. A known leader doesn't count if the
// link to it is broken: over a one-way link, a node hears from its leader but can forward nothing to it.
func (w *Watch) UnreachableFor() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.address == "" {
		return w.leaderlessFor()
	}
	// Count failed probes only since that node became the leader. Before, it may simply have been down.
	failingFor := min(w.Links.FailingFor(w.id), time.Since(w.changedAt))
	if failingFor >= links.BrokenAfter {
		return failingFor
	}
	return 0
}

// WakeWaiters tells waiting requests to try again, because the leader has become ready.
func (w *Watch) WakeWaiters() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.wakeLocked()
}

func (w *Watch) wakeLocked() {
	close(w.nextChange)
	w.nextChange = make(chan struct{})
}

// Address returns the leader's address, or "" if there is no known leader.
func (w *Watch) Address() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.address
}

// ContextUntilChange returns a context for calls to the leader. It ends when the leader changes, because
// an isolated leader may never answer and its successor can be asked instead.
func (w *Watch) ContextUntilChange() context.Context {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.leaderCtx
}

// MarkCaughtUp records that the node has caught up, unless the leader has changed since the context was obtained.
func (w *Watch) MarkCaughtUp(leaderCtx context.Context) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.leaderCtx == leaderCtx {
		w.caughtUp = true
	}
}

// IsCaughtUp reports whether the node has caught up with the current leader.
func (w *Watch) IsCaughtUp() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.caughtUp
}

// PreviousOutageStart returns when the last outage began, not counting an outage that is still going on.
func (w *Watch) PreviousOutageStart() time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.previousOutageStart
}

// ID returns the leader's id, or "" if there is no known leader.
func (w *Watch) ID() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.id
}

// NextChange returns a channel that is closed at the next change.
func (w *Watch) NextChange() <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.nextChange
}

// WaitBeforeRetry blocks until another attempt is worthwhile. It returns an error if ctx ends, or if there has
// been no leader for longer than an election takes. Get changed from NextChange before each attempt, so that a change
// during the attempt is not missed.
func (w *Watch) WaitBeforeRetry(ctx context.Context, changed <-chan struct{}) *failure.Error {
	outage := w.UnreachableFor()
	// A node with an empty log has yet to join a cluster, so it doesn't count as isolated.
	if outage >= IsolatedAfter && w.raft.LastIndex() > 0 {
		return failure.Isolated(w.Site, outage)
	}
	if outage > w.maxWait {
		return failure.Errorf(failure.NoLeader,
			"This node has had no leader for %s: either a network partition has isolated it, or the cluster has lost "+
				"its quorum.",
			outage.Round(100*time.Millisecond))
	}
	select {
	case <-changed:
	case <-time.After(retryInterval):
	case <-ctx.Done():
	}
	if ctx.Err() != nil {
		return failure.Errorf(failure.NoLeader, "No leader was found in time; nothing was done.")
	}
	return nil
}

// IsolatedAfter is how long a node must have been without a leader before it reports that it is isolated.
const IsolatedAfter = 10 * time.Second
