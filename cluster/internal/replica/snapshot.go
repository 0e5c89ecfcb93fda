package replica

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/history"
	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/cluster/internal/recount"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/metrics"
	"github.com/licet/licet/internal/system/pace"
)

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

// Restore implements raft.FSM. It builds the new state separately, and switches to it only when it
// is complete.
func (r *Replica) Restore(source io.ReadCloser) error {
	// gofail: var beforeRestore struct{}
	state, err := fsm.Restore(source)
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

// Persist implements raft.FSMSnapshot.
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

// Release implements raft.FSMSnapshot.
func (s snapshot) Release() {}
