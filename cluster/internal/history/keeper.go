// Package history keeps a node's audit trail on disk, in the files of package audit.
//
// The state holds only the recent entries. The node hands each new view to a Keeper, which appends the new entries
// to the files in a goroutine of its own, syncs them and signs checkpoints. Audit entries must be on disk before a
// snapshot replaces the Raft log entries that made them; AwaitSync waits for that.
//
// Maintain does the slow work in the background. It compacts and indexes files, saves the seats from time to time
// so that reports need not read from the beginning, and erases from disk what the state has erased. FetchMissing gets
// the entries and statistics that the node lacks from the other members, and Import from a backup.
package history

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/report"
)

// syncEvery is how often audit entries are synced to disk. A write can be acknowledged earlier, because the Raft
// log can recreate its audit entry until the next snapshot. The keeper syncs before each snapshot.
const syncEvery = 5 * time.Second

// checkpointEvery is how often new entries are signed. A node also signs the remaining entries when it stops.
const checkpointEvery = time.Hour

// Keeper writes the node's audit trail to files. The state machine submits a view after each change, and waits for the
// keeper only if entries would otherwise be lost.
//
// Entries are numbered, and linked by a chain of hashes. Other packages call an entry a "row" or a "write".
type Keeper struct {
	files    trailFiles
	dir      string
	stopNode func(error)
	// sign returns a signed checkpoint for the entries on disk, or "" if the node has no key yet.
	sign func(Checkpoint) (string, error)
	log  hclog.Logger
	// signingKey returns the signing key of a view, or nil if the node lacks it.
	signingKey  func(*fsm.View) ed25519.PrivateKey
	maintenance *maintenanceState
	intake      *intakeState
	// wasRebuilt is true if the files had made room for a backup's entries before the node started.
	wasRebuilt bool

	mu sync.Mutex
	// changed is signalled whenever a field below changes.
	changed *sync.Cond
	// pendingView is the newest view that the keeper has not started to write.
	pendingView *fsm.View
	// An entry passes three stages: the keeper takes its view, writes it to the files, and syncs those to disk. These
	// are the numbers of the last entry that has reached each stage.
	takenUpTo, writtenUpTo, syncedUpTo uint64
	// syncWantedUpTo is the last entry that a caller of AwaitSync waits for.
	syncWantedUpTo uint64
	// nextCheckpoint describes the last entry written, ready for signing.
	nextCheckpoint Checkpoint
	// signedUpTo is the last signed entry, and signedAt is when it was signed.
	signedUpTo uint64
	signedAt   time.Time
	err        error

	wake chan struct{}
	// rotateRequests receives requests to start a new file. Each request is a channel for the result.
	rotateRequests chan chan error
	stop           chan struct{}
	done           chan struct{}
}

// Checkpoint holds the data to sign for the last entry written: its number, the state's index at that point, and
// the chain hash after it.
type Checkpoint struct {
	Entry, Index    uint64
	Chain           auditfile.Hash
	DeletedUpToHere bool
	// KeptEntriesHash covers the entries that remain in a compacted file. It is nil for other checkpoints.
	KeptEntriesHash []byte
}

// trailFiles is the part of audit.Writer that the keeper uses.
type trailFiles interface {
	Append(v *fsm.View) (*auditfile.Gap, error)
	Rotate() error
	Sync() error
	Close() error
}

// Start opens the files, and starts to write and sign the entries that are handed over.
func Start(
	o auditdir.Options, log hclog.Logger, fail func(error), sign func(Checkpoint) (string, error),
) (*Keeper, error) {
	if sign != nil {
		// SignPack signs a file after it has been compacted.
		o.SignPack = func(row, index uint64, chain, kept auditfile.Hash) (string, error) {
			return sign(Checkpoint{Entry: row, Index: index, Chain: chain, KeptEntriesHash: kept[:]})
		}
	}
	k, err := openKeeper(o, log, fail)
	if err == nil {
		k.sign = sign
		go k.run()
	}
	return k, err
}

func openKeeper(o auditdir.Options, log hclog.Logger, fail func(error)) (*Keeper, error) {
	state := &maintenanceState{packer: audit.Packer{Options: o}}
	state.stats = report.NewHourlyStats(o.Dir)
	// The statistics and the search index share the outcomes that Submit keeps.
	state.stats.Outcomes = &state.outcomes
	state.index.Outcomes = &state.outcomes
	state.stats.Index = &state.index
	// OnDiscontinuity gets the number of an entry that ends a gap or restores a backup. Earlier entries then no longer
	// show who holds seats, so maintenance must save a new snapshot of the seats.
	intake := &intakeState{imports: make(chan *Incoming, maxWaitingImports), comparedUpTo: map[string]uint64{}}
	intake.breaks.Store(new([]uint64))
	o.OnDiscontinuity = func(seq uint64) {
		state.seatSnapshotNeededAt.Store(seq)
		intake.addBreak(seq)
	}
	if err := removeIncoming(o.Dir); err != nil {
		return nil, fmt.Errorf("can't open the audit trail: %w", err)
	}
	files, repairs, err := audit.Open(o)
	if err != nil {
		return nil, fmt.Errorf("can't open the audit trail: %w", err)
	}
	for _, r := range repairs {
		if r.DamagedCopyPath == "" {
			log.Info("the last write to the audit trail was incomplete; writing the entry again",
				"file", r.File, "bytes", r.TruncatedBytes)
			continue
		}
		log.Error("the audit trail was damaged; restoring the entries that the node's state still has",
			"file", r.File, "bytes", r.TruncatedBytes, "reason", r.Reason, "copy", r.DamagedCopyPath)
	}
	k := &Keeper{
		files:          files,
		dir:            o.Dir,
		stopNode:       fail,
		log:            log,
		signingKey:     o.ErasureKey,
		maintenance:    state,
		intake:         intake,
		takenUpTo:      files.LastSeq(),
		writtenUpTo:    files.LastSeq(),
		rotateRequests: make(chan chan error),
		wake:           make(chan struct{}, 1),
		stop:           make(chan struct{}),
		done:           make(chan struct{}),
	}
	k.changed = sync.NewCond(&k.mu)
	_, err = os.Stat(filepath.Join(o.Dir, audit.FormerDir))
	k.wasRebuilt = err == nil
	state.lastPersonEntry.Store(k.readErasureProgress().LastPersonEntry)
	return k, nil
}

// Submit hands a view to the keeper, with the outcomes of its last log entry if the caller has them. The view replaces
// the pending one. If that would lose unwritten entries, Submit waits until the keeper has taken the pending view.
func (k *Keeper) Submit(v *fsm.View, outcomes ...*fsmpb.Outcome) error {
	k.maintenance.outcomes.InheritedUpTo.Store(v.InheritedTrail().GetLastRow())
	k.maintenance.outcomes.Add(v.Index(), outcomes)
	k.mu.Lock()
	defer k.mu.Unlock()
	for k.err == nil && k.pendingView != nil && v.OldestWrite() > k.takenUpTo+1 {
		k.changed.Wait()
	}
	if k.err != nil {
		return k.err
	}
	k.pendingView = v
	k.wakeWriter()
	return nil
}

func (k *Keeper) wakeWriter() {
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

// run is the goroutine that writes, syncs, rotates and signs the files, until Close is called.
func (k *Keeper) run() {
	defer close(k.done)
	tick := time.NewTicker(syncEvery)
	defer tick.Stop()
	for {
		select {
		case <-k.wake:
			k.writePending()
			if k.isSyncWanted() {
				k.syncFiles()
			}
		case done := <-k.rotateRequests:
			err := k.files.Rotate()
			k.failOnError(err)
			done <- err
		case <-tick.C:
			k.syncFiles()
			k.signCheckpoint(checkpointEvery)
		case <-k.stop:
			k.writePending()
			k.syncFiles()
			k.signCheckpoint(0)
			k.failOnError(k.files.Close())
			return
		}
	}
}

// writePending takes the pending view and appends its new entries to the files.
func (k *Keeper) writePending() {
	v := k.takePending()
	if v == nil {
		return
	}
	gap, err := k.files.Append(v)
	if gap != nil {
		k.log.Info("this node's audit trail has a gap, which it fills from other nodes or a backup",
			"from", gap.From, "to", gap.To)
		k.maintenance.stats.SetFetching(v.Clock().Wall())
		k.intake.needsScan.Store(true)
		k.wakeFetcher()
	}
	if err != nil {
		k.failOnError(err)
		return
	}
	last, head, _ := v.Chain()
	k.mu.Lock()
	defer k.mu.Unlock()
	k.writtenUpTo = max(k.writtenUpTo, last)
	k.nextCheckpoint = Checkpoint{Entry: last, Index: v.Index(), Chain: head}
	k.changed.Broadcast()
}

func lastAuditEntryOf(v *fsm.View) uint64 {
	last, _, _ := v.Chain()
	return last
}

// isOfFormerTrail reports whether the node is replaying its log from before a rebuild. The files have other entries
// under the view's numbers.
func (k *Keeper) isOfFormerTrail(v *fsm.View) bool { return k.wasRebuilt && v.InheritedTrail() == nil }

func (k *Keeper) takePending() *fsm.View {
	k.mu.Lock()
	defer k.mu.Unlock()
	v := k.pendingView
	k.pendingView = nil
	if v == nil || k.err != nil {
		return nil
	}
	k.takenUpTo = max(k.takenUpTo, lastAuditEntryOf(v))
	k.changed.Broadcast()
	return v
}

func (k *Keeper) isSyncWanted() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.syncWantedUpTo > k.syncedUpTo
}

func (k *Keeper) syncFiles() {
	k.mu.Lock()
	written := k.writtenUpTo
	broken := k.err != nil
	k.mu.Unlock()
	if broken {
		return
	}
	if err := k.files.Sync(); err != nil {
		k.failOnError(err)
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.syncedUpTo = max(k.syncedUpTo, written)
	k.changed.Broadcast()
}

// signCheckpoint signs any new entries, unless the last checkpoint is younger than minInterval. Call it right after
// a sync, so that the entries are on disk.
func (k *Keeper) signCheckpoint(minInterval time.Duration) {
	k.mu.Lock()
	checkpoint := k.nextCheckpoint
	due := k.err == nil && checkpoint.Entry > k.signedUpTo && time.Since(k.signedAt) >= minInterval
	k.mu.Unlock()
	if !due || k.sign == nil {
		return
	}
	document, err := k.sign(checkpoint)
	if err != nil {
		k.failOnError(err)
		return
	}
	if document == "" {
		return // the node has no signing key yet
	}
	if err := auditdir.AppendCheckpoint(k.dir, document); err != nil {
		k.failOnError(err)
		return
	}
	k.signedUpTo = checkpoint.Entry
	k.signedAt = time.Now()
}

// failOnError stops the node if err is not nil. A node that can't store its audit entries must not accept more writes.
func (k *Keeper) failOnError(err error) {
	if err == nil {
		return
	}
	err = fmt.Errorf("can't write the audit trail: %w; %s", err, raftstore.AdviceFor(err))
	k.mu.Lock()
	first := k.err == nil
	k.err = errors.Join(k.err, err)
	k.changed.Broadcast()
	k.mu.Unlock()
	if first {
		k.stopNode(err)
	}
}

// AwaitSync returns once all entries of a view are on disk.
func (k *Keeper) AwaitSync(v *fsm.View) error {
	last := lastAuditEntryOf(v)
	k.mu.Lock()
	defer k.mu.Unlock()
	for k.err == nil && k.syncedUpTo < last {
		k.syncWantedUpTo = max(k.syncWantedUpTo, last)
		k.wakeWriter()
		k.changed.Wait()
	}
	return k.err
}

// awaitWritten waits until the files contain the given entry, or ctx ends.
func (k *Keeper) awaitWritten(ctx context.Context, entry uint64) error {
	stop := context.AfterFunc(ctx, func() {
		k.mu.Lock()
		defer k.mu.Unlock()
		k.changed.Broadcast()
	})
	defer stop()
	k.mu.Lock()
	defer k.mu.Unlock()
	for k.err == nil && k.writtenUpTo < entry && ctx.Err() == nil {
		k.changed.Wait()
	}
	return cmp.Or(k.err, ctx.Err())
}

// rotateAfter waits until the files contain the given entry, and then starts a new file.
func (k *Keeper) rotateAfter(ctx context.Context, entry uint64) error {
	if err := k.awaitWritten(ctx, entry); err != nil {
		return err
	}
	done := make(chan error, 1)
	select {
	case k.rotateRequests <- done:
		return <-done
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Close writes the remaining entries. No view may be handed over afterwards.
func (k *Keeper) Close() error {
	close(k.stop)
	<-k.done
	return k.err
}

// Entries returns up to limit audit entries that follow entry number after. It reads them from the view, or from
// this node's files if the view no longer holds them. It skips entries that are in neither. A trail.Write is one
// audit entry.
func (k *Keeper) Entries(ctx context.Context, v *fsm.View, after uint64, limit int) ([]*trail.Write, error) {
	oldestInView := v.OldestWrite()
	if after+1 >= oldestInView {
		return k.signErased(v, v.WritesAfter(after, limit)), nil
	}
	if err := k.awaitWritten(ctx, oldestInView-1); err != nil {
		return nil, err
	}
	entries, err := auditdir.ReadEntries(k.dir, after, limit)
	if err != nil {
		return nil, fmt.Errorf("can't read the audit trail: %w", err)
	}
	// Use the files only for the entries that the view no longer holds. The view supplies the rest.
	entries, compacted := cutEntriesAt(entries, oldestInView)
	recent := k.signErased(v, v.WritesAfter(oldestInView-1, limit-len(entries)))
	if compacted > 0 && len(recent) > 0 {
		// Compaction has removed the entries just before the view's oldest one. In the files, that entry has a Fold,
		// which records how many were removed. The view's version lacks the Fold, so add it to a copy.
		_, _, precedingHash := v.Chain()
		oldest := *recent[0]
		oldest.Fold = &trail.Fold{OmittedRows: compacted, PreviousChain: precedingHash}
		recent[0] = &oldest
	}
	return append(entries, recent...), nil
}

// cutEntriesAt returns the entries whose numbers are below seq. compacted is how many entries immediately before seq
// were removed by compaction, according to the first entry that is cut off.
func cutEntriesAt(entries []*trail.Write, seq uint64) (before []*trail.Write, compacted uint64) {
	for i, entry := range entries {
		if entry.Seq < seq {
			continue
		}
		if firstCovered := entry.FirstSeq(); firstCovered < seq {
			compacted = seq - firstCovered
		}
		return entries[:i], compacted
	}
	return entries, 0
}

// signErased signs the entries whose names were erased. The state machine can't do that, because it has no private key.
func (k *Keeper) signErased(v *fsm.View, entries []*trail.Write) []*trail.Write {
	for i, entry := range entries {
		if entry.Erased() {
			entries[i] = entry.Sealed(k.signingKey(v))
		}
	}
	return entries
}

// LastWrittenEntry returns the number of the last entry in the files.
func (k *Keeper) LastWrittenEntry() uint64 {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.writtenUpTo
}

// AwaitDir waits until the audit files hold all entries of a view, and returns their directory.
func (k *Keeper) AwaitDir(ctx context.Context, v *fsm.View) (string, error) {
	return k.dir, k.awaitWritten(ctx, lastAuditEntryOf(v))
}

// Retention returns how far back the history goes, or nil until Maintain has started.
func (k *Keeper) Retention() *auditindex.Retention { return k.maintenance.retention.Load() }

// SearchIndex returns the index that lets a search skip audit entries.
func (k *Keeper) SearchIndex() *auditindex.Index { return &k.maintenance.index }

// HourlyStats returns the hourly statistics of the trail.
func (k *Keeper) HourlyStats() *report.HourlyStats { return k.maintenance.stats }

// LastErasureIndex returns the index of the last erasure completed on this node's disk, or 0.
func (k *Keeper) LastErasureIndex() uint64 { return k.maintenance.lastErasureIndex.Load() }
