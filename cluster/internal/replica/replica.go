// Package replica connects the state machine to Raft. It applies entries, publishes a view after
// each, and writes and restores snapshots.
package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/fitness"
	"github.com/licet/licet/cluster/internal/history"
	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/cluster/internal/recount"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/internal/metrics"
	"github.com/licet/licet/internal/system/pace"
)

// Replica connects the state machine to Raft. Only Raft's goroutine and ApplyAhead change the state.
// All other code reads a view, which is an immutable version of the state that is published after each entry.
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
	// rulesAdoptedAt is the last entry that has raised the revision of the rules in this process, or 0.
	rulesAdoptedAt atomic.Uint64
	// stopNode is called if an entry can't be applied, because the replica must not continue then.
	stopNode func(error)
	// fatalErr is the first such failure. All later entries are answered with it.
	fatalErr error

	// Work counts the calls of Apply.
	Work *fitness.Work

	// The next seven fields may be unset, as in tests.
	Trail       *history.Keeper // writes the audit trail
	SnapshotDir string          // Raft's snapshot directory
	Metrics     *metrics.Metrics
	// CheckSnapshotFormat returns an error if some member couldn't read this build's snapshots.
	CheckSnapshotFormat func() error
	CountChecker        *recount.Checker
	// OnConfiguration is called with each committed configuration.
	OnConfiguration func(index uint64, servers []raft.Server)
	// OnApplied gets each entry's commands and their outcomes, once the view shows them. It must not block.
	OnApplied func([]*fsmpb.Command, []*fsmpb.Outcome)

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
	r := &Replica{
		Work: new(fitness.Work), state: fsm.New(), steady: steady, stopNode: fail, waiters: map[chan struct{}]uint64{},
	}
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
	defer r.Work.Begin().End()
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
	before := r.view.Load()
	if err := r.publish(outcomes); err != nil {
		// The error comes from r.Trail, which stops the node itself.
		r.fatalErr = err
		return err
	}
	if r.view.Load().Rules() > before.Rules() && before.ClusterID() != "" {
		r.rulesAdoptedAt.Store(l.Index)
	}
	// gofail: var afterApply struct{}
	if r.OnApplied != nil {
		r.OnApplied(r.state.LastCommands(), outcomes)
	}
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

// RulesAdoptedAt returns the index of the last entry that has finalised an upgrade, or 0 if this process has applied
// none.
func (r *Replica) RulesAdoptedAt() uint64 { return r.rulesAdoptedAt.Load() }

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

// ApplyAhead applies the log up to an entry that is known to be committed, if the log has that entry. An isolated node
// needs its latest leases to extend them (rule S2). Apply skips these entries when Raft delivers them later.
func (r *Replica) ApplyAhead(logs raft.LogStore, term, index uint64) {
	if r.view.Load().Index() >= index {
		return
	}
	r.applyMu.Lock()
	defer r.applyMu.Unlock()
	// If the local log has this entry with the same term, Raft guarantees that all earlier ones match the leader's too.
	last := new(raft.Log)
	if err := logs.GetLog(index, last); err != nil || last.Term != term {
		return
	}
	for next := r.view.Load().Index() + 1; next <= index && r.fatalErr == nil; next++ {
		entry := new(raft.Log)
		switch err := logs.GetLog(next, entry); {
		case err != nil && next <= r.StartSnapshotIndex:
			// The snapshot that the node started from covers this entry. The state's index is lower only because it
			// doesn't count Raft's internal entries.
		case err != nil:
			return
		case entry.Type == raft.LogCommand:
			r.apply(entry)
			r.appliedAheadIndex = next
		}
	}
}

// Stop makes ApplyAhead do nothing from now on, so that the audit trail can be closed.
func (r *Replica) Stop() {
	r.applyMu.Lock()
	defer r.applyMu.Unlock()
	r.fatalErr = raft.ErrRaftShutdown
}

// BlockApply keeps the replica from finishing an entry until release is called. Tests of whole nodes use it.
func (r *Replica) BlockApply() (release func()) {
	r.mu.Lock()
	return r.mu.Unlock
}

// Diverge changes an idle replica's state, as a bug or faulty memory would. Tests of whole nodes use it.
func (r *Replica) Diverge() { r.state.PrepareRecovery(0) }

// BrokenEntryError is the error for a panic in the state machine. That is a bug, and every node of the
// same version hits it at the same entry, also after a restart.
type BrokenEntryError struct {
	index uint64
	cause any
	stack []byte
}

func (e *BrokenEntryError) Error() string {
	return fmt.Sprintf("entry %d of the log hits a bug in this version: %v; if the other nodes stop too, "+
		"`licet cluster recover` skips the entry (docs/troubleshooting.md); please report this:\n%s",
		e.index, e.cause, e.stack)
}

// ApplyEntry applies an entry and turns a panic into a *BrokenEntryError. The state is then partly
// changed and must be discarded.
//
// A running node must not skip the entry and continue. A fixed version would apply it, and the replicas would differ.
func ApplyEntry(state *fsm.State, l *raft.Log) (outcomes []*fsmpb.Outcome, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = &BrokenEntryError{l.Index, p, debug.Stack()}
		}
	}()
	return state.Apply(l.Index, l.Term, l.Data)
}

// keptDigests is the number of recent entries whose digest a node remembers. Under load, two nodes
// are rarely at the same index.
const keptDigests = 1024

// Digests holds a replica's digests (checksums of the whole state) after its most recent entries, so that nodes can
// compare their states. It is safe for concurrent use.
type Digests struct {
	mu   sync.Mutex
	ring [keptDigests]indexedDigest
}

func (d *Digests) record(v *fsm.View) {
	latest := indexedDigest{v.Index(), v.Digest()}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.ring[latest.index%keptDigests] = latest
}

// At returns the digest after an entry in hex, or "" if it is no longer known.
func (d *Digests) At(index uint64) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	if kept := d.ring[index%keptDigests]; index != 0 && kept.index == index {
		return kept.digest.String()
	}
	return ""
}

type indexedDigest struct {
	index  uint64
	digest store.Digest
}

// recoveryReplica replays the log for `licet cluster recover`, after the other members are lost. Before its snapshot,
// it advances the id counters past any ids that the lost nodes may have issued.
type recoveryReplica struct {
	*Replica
	wall     func() time.Time
	isBroken func(index uint64) bool
}

// Apply implements raft.FSM. It skips broken entries, on which the state machine panics. That is safe because no node
// of this version has acknowledged their commands.
func (r recoveryReplica) Apply(l *raft.Log) any {
	if r.isBroken(l.Index) {
		return nil
	}
	return r.Replica.Apply(l)
}

func (r recoveryReplica) Snapshot() (raft.FSMSnapshot, error) {
	if r.fatalErr != nil {
		return nil, r.fatalErr
	}
	if r.state.View().ClusterID() == "" {
		return nil, errors.New("the state has no identity: the cluster was never initialised")
	}
	r.state.PrepareRecovery(r.wall().UnixMilli())
	if err := r.publish(nil); err != nil {
		return nil, err
	}
	return r.Replica.Snapshot()
}

// ForRecovery returns the replica as a recovery needs it. broken says which entries to leave out.
func (r *Replica) ForRecovery(wall func() time.Time, broken func(index uint64) bool) raft.FSM {
	return recoveryReplica{r, wall, broken}
}

// Snapshot implements raft.FSM. It only captures the current view, so it is cheap.
func (r *Replica) Snapshot() (raft.FSMSnapshot, error) {
	r.applyMu.Lock()
	defer r.applyMu.Unlock()
	if r.fatalErr != nil {
		return nil, r.fatalErr
	}
	if r.appliedAheadIndex != 0 {
		// The state includes entries that Raft has yet to deliver, so Raft would give the snapshot too low an index.
		return nil, raft.ErrNothingNewToSnapshot
	}
	// gofail: var snapshotBegun struct{}
	if r.CheckSnapshotFormat != nil {
		if err := r.CheckSnapshotFormat(); err != nil {
			return nil, err
		}
	}
	return snapshot{r.view.Load(), r.Trail, r.SnapshotDir, r.Metrics, &r.Pacer, r.CountChecker}, nil
}

// Restore implements raft.FSM. It switches to the new state only when that is complete.
func (r *Replica) Restore(source io.ReadCloser) error {
	// gofail: var beforeRestore struct{}
	state, err := readSnapshot(source)
	if err != nil {
		return fmt.Errorf("rejected the snapshot and kept the current state: %w", err)
	}
	// gofail: var restoreFails string
	// return errors.New(restoreFails)
	r.applyMu.Lock()
	defer r.applyMu.Unlock()
	r.state = state
	r.appliedAheadIndex = 0
	// gofail: var afterRestore struct{}
	return r.publish(nil)
}

// snapshot is an immutable view that Raft writes to disk in the background.
type snapshot struct {
	view    *fsm.View
	trail   *history.Keeper
	dir     string
	metrics *metrics.Metrics
	pacer   *pace.Pacer
	counts  *recount.Checker
}

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	// Postpone the snapshot while the state's derived counts are wrong. A node that started from it would recompute
	// them, and then decide differently from its peers.
	if s.counts != nil {
		if err := s.counts.CheckBeforeSnapshot(s.view); err != nil {
			return errors.Join(err, sink.Cancel())
		}
	}
	began := time.Now()
	err := s.write(sink)
	if s.metrics == nil {
		return err
	}
	if err != nil {
		s.metrics.SnapshotFaults.Inc()
		return err
	}
	s.metrics.Snapshot.Observe(time.Since(began).Seconds())
	return nil
}

// write stores the view, and closes or cancels the sink. It syncs the audit entries first, because a replay starts
// at the snapshot and can't recreate earlier ones.
func (s snapshot) write(sink raft.SnapshotSink) error {
	if s.trail != nil {
		if err := s.trail.AwaitSync(s.view); err != nil {
			return errors.Join(err, sink.Cancel())
		}
	}
	// gofail: var snapshotFails string
	// return errors.Join(errors.New(snapshotFails), sink.Cancel())
	syncing, err := raftstore.NewSyncingSink(sink, s.dir)
	if err == nil {
		err = errors.Join(s.view.Snapshot(s.pacer.Writer(syncing)), syncing.Release())
	}
	if err != nil {
		return errors.Join(err, sink.Cancel())
	}
	// gofail: var snapshotWritten struct{}
	return sink.Close()
}

func (s snapshot) Release() {}
