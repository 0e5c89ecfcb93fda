package history

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/audit/fold"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/system/pace"
)

const (
	maintenanceInterval = time.Second
	retryDelay          = 10 * time.Second
	// The outcome of each command is cached until a round has handled it. A round with at least busyOutcomes new
	// outcomes counts as busy. For the next second, rounds run every busyInterval, so that the cache stays small.
	busyOutcomes = 300
	busyInterval = 100 * time.Millisecond
	// A seat snapshot is taken after minEntriesPerSnapshot audit entries, or after entriesPerRow for each lease and
	// ticket if that is more. This keeps the cost per entry low, however many of those there are.
	minEntriesPerSnapshot = 10_000
	entriesPerRow         = 4
	// estimateInterval is how often the node works out how far back its history will reach.
	estimateInterval = 2 * time.Second
)

// maintenanceState tracks the index, the seat snapshots and the hourly statistics that accompany the audit trail. They
// let a query avoid reading the whole trail. A seat snapshot is a file that lists the seats in use at one audit entry,
// from which a report can start.
type maintenanceState struct {
	// mu is held during a round of maintenance, and while history from elsewhere is put in place.
	mu sync.Mutex
	// outcomes caches the newest commands' outcomes, so that the index and the statistics needn't decode them again.
	outcomes        fold.OutcomeCache
	index           auditindex.Index
	packer          audit.Packer
	stats           *report.HourlyStats
	lastDailyInputs dailyInputs
	// compactedUpTo is the newest entry for which compactAndIndex has nothing left to do.
	compactedUpTo uint64
	// retention estimates how much history fits within the limits of the audit trail. estimatedAt is when it was
	// computed.
	retention   atomic.Pointer[auditindex.Retention]
	estimatedAt time.Time
	// seatSnapshotNeededAt is the last entry at which the seats can't be derived from earlier entries, such as the end
	// of a gap. seatSnapshotEntry is the entry of the newest seat snapshot.
	seatSnapshotNeededAt, seatSnapshotEntry atomic.Uint64
	// seatSnapshotMs is the time of the newest seat snapshot, or of the first entry if there is none.
	seatSnapshotMs int64
	// lastErasureIndex and lastPersonEntry are those of the erasureProgress.
	lastErasureIndex, lastPersonEntry atomic.Uint64
}

// Node gives Maintain access to its node.
type Node struct {
	Log  hclog.Logger
	View func() *fsm.View
	// Pacer makes the maintenance yield to writes.
	Pacer *pace.Pacer
	// EraseRaftDataBefore removes Raft's entries and snapshots before an index.
	EraseRaftDataBefore func(index uint64) error
	// Stopping reports whether the node is about to stop, in which case failures are expected.
	Stopping func() bool
}

// Maintain updates the statistics and the index, takes seat snapshots, compacts files and carries out erasures, until
// the node stops. The node can serve without this work, so a failure is only logged and retried.
func (k *Keeper) Maintain(ctx context.Context, node Node) {
	// Continue from where the maintenance had got when the node last stopped.
	state := k.maintenance
	if snapshots := audit.ListSeatSnapshots(k.dir); len(snapshots) > 0 {
		newest := snapshots[len(snapshots)-1]
		state.seatSnapshotEntry.Store(newest.Seq)
		state.seatSnapshotMs = newest.WallMs
	}
	state.lastErasureIndex.Store(k.readErasureProgress().Index)
	_ = k.estimateRetention(node.View()) // the next round reports what fails

	var lastFullRound, lastBusyRound time.Time
	pause := maintenanceInterval
	for pace.SleepUntilBeat(ctx, pause) {
		view := node.View()
		if k.isOfFormerTrail(view) {
			continue
		}
		yield := node.Pacer.Job(ctx)
		lastEntry := lastAuditEntryOf(view)
		if err := k.awaitWritten(ctx, lastEntry); err != nil {
			return // the node stops
		}
		state.mu.Lock()
		// Update the statistics first, because the later steps may delete entries.
		err := state.stats.Update(view, lastEntry, view.ClockSetbacks(), yield)
		// A busy node adds short rounds between the full ones. They update only the statistics and the index.
		if pause == busyInterval && time.Since(lastFullRound) < maintenanceInterval {
			err = errors.Join(err, state.index.Update(k.dir, view, lastEntry, yield))
		} else {
			lastFullRound = time.Now()
			// A step that fails doesn't stop the later ones. Each calls yield regularly, to give way to writes.
			err = errors.Join(err,
				k.eraseFromDisk(ctx, node, view, yield),
				k.snapshotSeatsIfDue(view, yield),
				k.compactAndIndex(view, yield),
				state.index.BackfillRequesters(k.dir, view.Clock().WallMs, yield), // the users that Update skipped
				k.saveDailyRecords(node, view, yield))
		}
		state.mu.Unlock()
		// Drop the cached outcomes that this round has handled. Their number shows how busy the node is.
		if state.outcomes.DropUpTo(view.Index()) >= busyOutcomes {
			lastBusyRound = time.Now()
		}
		pause = maintenanceInterval
		if time.Since(lastBusyRound) < maintenanceInterval {
			pause = busyInterval
		}
		if err != nil && ctx.Err() == nil && !node.Stopping() {
			node.Log.Warn("audit trail maintenance (statistics, compaction or erasure) failed; will retry",
				"reason", err)
			pace.Sleep(ctx, retryDelay)
		}
	}
}

// compactAndIndex compacts (in package audit, "packs") and indexes the files. It does not touch the disk of an idle
// node.
func (k *Keeper) compactAndIndex(v *fsm.View, yield func() error) error {
	state := k.maintenance
	last := lastAuditEntryOf(v)
	if last == state.compactedUpTo {
		return nil
	}
	err := errors.Join(state.packer.Pack(v.Clock().WallMs, yield), state.index.Update(k.dir, v, last, yield))
	if err != nil {
		return err
	}
	if time.Since(state.estimatedAt) < estimateInterval {
		// Leave compactedUpTo unchanged, so that a later round updates the estimate even if no more entries arrive.
		return nil
	}
	state.compactedUpTo = last
	return k.estimateRetention(v)
}

func (k *Keeper) estimateRetention(v *fsm.View) error {
	state := k.maintenance
	state.estimatedAt = time.Now()
	retention, err := state.index.EstimateRetention(state.packer.Options, v.Clock().WallMs)
	if err == nil {
		state.retention.Store(&retention)
	}
	return err
}

// snapshotSeatsIfDue takes a seat snapshot if many entries or a day have passed since the last one, or if the entries
// alone can't reproduce the seats.
func (k *Keeper) snapshotSeatsIfDue(v *fsm.View, yield func() error) error {
	state := k.maintenance
	lastEntry := lastAuditEntryOf(v)
	snapshotEntry := state.seatSnapshotEntry.Load()
	if lastEntry <= snapshotEntry {
		return nil
	}
	if state.seatSnapshotMs == 0 {
		state.seatSnapshotMs = v.Clock().WallMs // there is no snapshot yet, so the day counts from now
	}
	rows := v.LeaseCount() + v.WaitingTicketCount()
	manyEntries := lastEntry-snapshotEntry >= uint64(max(minEntriesPerSnapshot, entriesPerRow*rows))
	// The cluster's clock may have been set back since the snapshot.
	snapshotMs := v.ClockSetbacks().CorrectedMs(snapshotEntry, state.seatSnapshotMs)
	dayHasPassed := v.Clock().WallMs-snapshotMs >= (24 * time.Hour).Milliseconds()
	entriesFallShort := max(state.seatSnapshotNeededAt.Load(), state.stats.NeededSnapshot()) > snapshotEntry
	if !manyEntries && !entriesFallShort && !dayHasPassed {
		return nil
	}
	snapshot, err := audit.SaveSeatSnapshot(k.dir, v, yield)
	if err == nil {
		state.seatSnapshotEntry.Store(snapshot.Seq)
		state.seatSnapshotMs = snapshot.WallMs
	}
	return err
}

const erasedFile = "erased.json"

// erasureProgress records which erasures have been carried out on this node's disk. An erasure removes expired
// history or a person's name, first from the replicated state and then from each node's files.
type erasureProgress struct {
	// Index is the Raft log index of the last completed erasure.
	Index uint64 `json:"index"`
	// LastPersonEntry is the number of the last "forget person" audit entry that has been applied to the files.
	LastPersonEntry uint64 `json:"row"`
}

// readErasureProgress reads erasedFile. It treats a damaged file as missing, because erasing twice does no harm.
func (k *Keeper) readErasureProgress() (done erasureProgress) {
	text, err := os.ReadFile(filepath.Join(k.dir, erasedFile))
	if err != nil || json.Unmarshal(text, &done) != nil {
		return erasureProgress{}
	}
	return done
}

// eraseFromDisk removes the data that the state has erased from the audit files, the snapshots and Raft's
// log (rules R3, R4). The changed files must be signed, so it does nothing while this node lacks the signing key.
func (k *Keeper) eraseFromDisk(ctx context.Context, node Node, view *fsm.View, yield func() error) error {
	index := view.LastErasureIndex() // the Raft log index of the state's last erasure, or 0
	signingKey := k.signingKey(view)
	if index == 0 || index == k.LastErasureIndex() || signingKey == nil {
		return nil
	}
	lastEntry := lastAuditEntryOf(view)
	if err := k.rotateAfter(ctx, lastEntry); err != nil {
		return err
	}
	k.maintenance.index.ForgetRequesters()
	progress := k.readErasureProgress()
	nameEraser := view.Eraser(progress.LastPersonEntry)
	// Each of the next steps runs, even if an earlier one has failed.
	erasure := audit.Erasure{
		DeleteBeforeMs: view.RetainedFromMs(),
		Setbacks:       view.ClockSetbacks(),
		NameEraser:     nameEraser,
		SigningKey:     signingKey,
		TrustedKeys:    view.SigningKeys(),
		Yield:          yield,
		SignDeletion: func(w *trail.Write) (string, error) {
			return k.sign(Checkpoint{Entry: w.Seq, Index: w.Index, Chain: w.Chain, DeletedUpToHere: true})
		},
	}
	lastDeleted, auditErr := audit.Erase(k.dir, erasure)
	if _, err := audit.Erase(filepath.Join(k.dir, audit.FormerDir), erasure); !errors.Is(err, os.ErrNotExist) {
		auditErr = errors.Join(auditErr, err)
	}
	dayRecordsErr := report.EraseDayRecords(k.dir, nameEraser, view.RetainedFromMs(), yield)
	indexErr := k.maintenance.index.Trim(k.dir)
	logErr := node.EraseRaftDataBefore(index)
	if err := cmp.Or(auditErr, dayRecordsErr, indexErr, logErr); err != nil {
		return err
	}
	k.maintenance.stats.ClearCaches()
	if lastDeleted > 0 {
		// Reports start from a snapshot of the seats in use. The snapshots may have been deleted with the entries, so
		// ask for a new one.
		k.maintenance.seatSnapshotNeededAt.Store(lastEntry)
	}
	done := erasureProgress{Index: index, LastPersonEntry: max(progress.LastPersonEntry, nameEraser.Last())}
	text, err := json.Marshal(done)
	if err != nil {
		return err
	}
	if err := atomicfile.Write(filepath.Join(k.dir, erasedFile), text); err != nil {
		return err
	}
	k.maintenance.lastPersonEntry.Store(done.LastPersonEntry)
	k.maintenance.lastErasureIndex.Store(index)
	node.Log.Info("erased expired history and the data of erased people from this node",
		"index", index, "deleted_up_to_row", lastDeleted)
	return nil
}

// dailyInputs holds the values on which the daily records depend. The records need work only when these change.
type dailyInputs struct {
	hour              int64 // hours since the Unix epoch
	lastErasureIndex  uint64
	clockSetbackCount int
	hasCustomers      bool // whether the cluster hosts several customers
}

const secondsPerHour = 3600

func (d dailyInputs) day() int64 { return d.hour / 24 }

// errErasurePending interrupts the work on the records, so that an erasure doesn't have to wait for it.
var errErasurePending = errors.New("an erasure waits")

// saveDailyRecords stores a record of the seat hours of each day that has ended, so that reports needn't read that
// day's audit entries. It does nothing with the data of an older release, whose nodes wouldn't erase the
// names in the records if the operator went back to them.
func (k *Keeper) saveDailyRecords(node Node, view *fsm.View, yield func() error) error {
	lastEntry := lastAuditEntryOf(view)
	now := time.UnixMilli(view.Clock().WallMs)
	inputs := dailyInputs{
		hour:              now.Unix() / secondsPerHour,
		lastErasureIndex:  view.LastErasureIndex(),
		clockSetbackCount: len(view.ClockSetbacks()),
		hasCustomers:      view.HostsSeveralCustomers(),
	}
	if view.Rules() < rules.OldestServed {
		return nil
	}
	if k.LastWrittenEntry() < lastEntry || k.LastErasureIndex() != view.LastErasureIndex() {
		return nil // the files are behind
	}
	yieldOrStop := func(int) error {
		// Processing a year of entries takes a while. The days that are done stay, and a later round does the rest.
		if node.View().LastErasureIndex() != inputs.lastErasureIndex {
			return errErasurePending
		}
		return yield()
	}
	source := report.Source{
		Path:          k.dir,
		LastSeq:       lastEntry,
		Now:           now,
		ClockSetbacks: view.ClockSetbacks(),
		Stats:         k.maintenance.stats,
		State:         view,
		OnProgress:    yieldOrStop,
	}
	if inputs == k.maintenance.lastDailyInputs {
		// The stored records are up to date. Only today's record, which is in memory, can be behind.
		if inputs.hasCustomers {
			k.maintenance.stats.UpdateToday(source)
		}
		return nil
	}
	return k.updateRecordsAndCaches(source, view, inputs)
}

// updateRecordsAndCaches brings the daily records up to date after their inputs have changed. It clears the caches of
// reports on each new day, and fills them again if the cluster hosts customers.
func (k *Keeper) updateRecordsAndCaches(source report.Source, view *fsm.View, inputs dailyInputs) error {
	err := report.UpdateDayRecords(source)
	if errors.Is(err, errErasurePending) {
		return nil
	}
	// The caches contain people's names, so clear them even if the update has failed.
	if inputs.day() != k.maintenance.lastDailyInputs.day() {
		k.maintenance.stats.ClearCaches()
	}
	if err != nil {
		return err
	}
	before := k.maintenance.lastDailyInputs
	k.maintenance.lastDailyInputs = inputs
	hasNewErasure := inputs.lastErasureIndex != before.lastErasureIndex
	cachesAreCold := !before.hasCustomers || inputs.day() != before.day() || hasNewErasure
	if inputs.hasCustomers && cachesAreCold {
		k.maintenance.stats.WarmCaches(source, view)
	}
	return nil
}
