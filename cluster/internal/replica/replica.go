// Package replica connects the state machine to Raft. It applies entries, publishes a view after
// each, and writes and restores snapshots.
package replica

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/history"
	"github.com/licet/licet/cluster/internal/recount"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/metrics"
	"github.com/licet/licet/internal/system/pace"
)

// Replica connects the state machine to Raft. Only Raft's goroutine and ApplyAhead change the state.
// All other code reads a view, which is an immutable version of the state that is published after each entry.
//
// Raft delivers an entry only when a leader tells it to. A node that is isolated from the leader uses ApplyAhead to
// apply the entries that it knows to be committed. Apply skips those entries when Raft delivers them later.
type Replica struct {
	// applyMu guards state, fatalErr and appliedAheadIndex.
	applyMu sync.Mutex
	// appliedAheadIndex is the last entry that ApplyAhead has applied, before Raft delivered it. It is reset to 0 when
	// Raft delivers that entry.
	appliedAheadIndex uint64
	// StartSnapshotIndex is the index of the snapshot that the process started from.
	StartSnapshotIndex uint64

	state *fsm.State
	view  atomic.Pointer[fsm.View]
	// steady reads a clock that never jumps. appliedAt is its reading when the last entry was applied.
	steady    func() time.Time
	appliedAt atomic.Pointer[time.Time]
	// stopNode is called if an entry can't be applied, because the replica must not continue then.
	stopNode func(error)
	// fatalErr is the first such failure. All later entries are answered with it.
	fatalErr error
	// Trail writes the audit trail. It may be nil in tests.
	Trail *history.Keeper
	// SnapshotDir is Raft's snapshot directory. It may be empty in tests.
	SnapshotDir string
	// Metrics may be nil in tests.
	Metrics *metrics.Metrics
	// CheckSnapshotFormat returns an error if some member couldn't read this build's snapshots. It may be nil
	// in tests.
	CheckSnapshotFormat func() error
	// CountChecker checks the derived data. It may be nil in tests.
	CountChecker *recount.Checker
	// OnConfiguration is called with each committed configuration. It may be nil in tests.
	OnConfiguration func(index uint64, servers []raft.Server)

	// Digests holds the recent checksums of the state, for comparison with other nodes.
	Digests Digests
	// Pacer makes long jobs yield while entries are being applied.
	Pacer pace.Pacer

	// mu guards waiters, which maps the channel of each call of WaitForIndex to the index that it waits for.
	mu      sync.Mutex
	waiters map[chan struct{}]uint64
}

var _ raft.ConfigurationStore = (*Replica)(nil)

// New returns a Replica with an empty state. It calls fail if it can't apply an entry.
func New(steady func() time.Time, fail func(error)) *Replica {
	r := &Replica{state: fsm.New(), steady: steady, stopNode: fail, waiters: map[chan struct{}]uint64{}}
	r.view.Store(r.state.View())
	return r
}

// Applied holds an entry's outcomes, and when it was applied here.
type Applied struct {
	Outcomes     []*fsmpb.Outcome
	Began, Ended time.Time
	// TicketWaitsMs holds the waiting time of each queued request that was offered a seat, in milliseconds.
	TicketWaitsMs []int64
	// View is the state after the entry.
	View *fsm.View
}

// Apply implements raft.FSM. It returns *Applied, or an error if the replica has failed.
func (r *Replica) Apply(l *raft.Log) any {
	r.applyMu.Lock()
	defer r.applyMu.Unlock()
	if l.Index > r.appliedAheadIndex {
		return r.apply(l)
	}
	// ApplyAhead has already applied this entry.
	if l.Index == r.appliedAheadIndex {
		r.appliedAheadIndex = 0 // Raft has caught up
	}
	return r.fatalErr // normally nil
}

func (r *Replica) apply(l *raft.Log) any {
	if r.fatalErr != nil {
		return r.fatalErr
	}
	// gofail: var beforeApply struct{}
	began := time.Now()
	outcomes, err := ApplyEntry(r.state, l)
	if err != nil {
		r.fatalErr = err
		r.stopNode(err)
		return err
	}
	if err := r.publish(outcomes); err != nil {
		// The error comes from r.Trail, which stops the node itself.
		r.fatalErr = err
		return err
	}
	// gofail: var afterApply struct{}
	ended := time.Now()
	r.Pacer.MarkBusy(ended)
	if r.Metrics != nil {
		r.Metrics.Apply.Observe(ended.Sub(began).Seconds())
	}
	return &Applied{
		Outcomes: outcomes, Began: began, Ended: ended,
		TicketWaitsMs: slices.Clone(r.state.OfferWaitsMs()), View: r.view.Load(),
	}
}

// StoreConfiguration implements raft.ConfigurationStore.
func (r *Replica) StoreConfiguration(index uint64, configuration raft.Configuration) {
	if r.OnConfiguration != nil {
		r.OnConfiguration(index, configuration.Servers)
	}
}

// View returns the state after the last entry. It never blocks.
func (r *Replica) View() *fsm.View { return r.view.Load() }

// LastApplied returns the current view, and a steady time by which it had been applied here.
func (r *Replica) LastApplied() (view *fsm.View, at time.Time) {
	view = r.view.Load()
	if appliedAt := r.appliedAt.Load(); appliedAt != nil {
		at = *appliedAt
	}
	return view, at
}

// publish makes the current state visible to readers. It passes the view to the audit writer first, because a view
// holds only the recent audit entries, and readers expect the older ones in the files.
func (r *Replica) publish(outcomes []*fsmpb.Outcome) error {
	now := r.steady()
	r.appliedAt.Store(&now)
	view := r.state.View()
	if r.Trail != nil {
		if err := r.Trail.Submit(view, outcomes...); err != nil {
			return err
		}
	}
	r.Digests.record(view)
	r.view.Store(view)
	r.mu.Lock()
	defer r.mu.Unlock()
	for done, index := range r.waiters {
		if index <= view.Index() {
			delete(r.waiters, done)
			close(done)
		}
	}
	return nil
}

// WaitForIndex returns once the view has reached index.
func (r *Replica) WaitForIndex(ctx context.Context, index uint64) (*fsm.View, error) {
	if v := r.view.Load(); v.Index() >= index {
		return v, nil
	}
	done := make(chan struct{})
	r.mu.Lock()
	r.waiters[done] = index
	r.mu.Unlock()
	defer func() {
		r.mu.Lock()
		delete(r.waiters, done)
		r.mu.Unlock()
	}()
	// Check again, in case the index was reached before the waiter was registered.
	if v := r.view.Load(); v.Index() >= index {
		return v, nil
	}
	select {
	case <-done:
		return r.view.Load(), nil
	case <-ctx.Done():
		return nil, failure.Errorf(failure.IndexTimeout,
			"This node is at index %d, and did not reach index %d in time.", r.view.Load().Index(), index)
	}
}

// AppliedOf takes Apply's result out of a future, and clears it there. Raft's log cache retains
// futures, which would otherwise keep outcomes and old states in memory.
func AppliedOf(f raft.ApplyFuture) (*Applied, error) {
	switch response := f.Response().(type) {
	case *Applied:
		done := *response
		*response = Applied{}
		return &done, nil
	case error:
		return nil, response
	default:
		return nil, fmt.Errorf("the state machine returned an unexpected %T", response)
	}
}
