package history

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/audit/fold"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/system/pace"
)

const (
	// maintenanceInterval is the pause between two rounds of maintenance.
	maintenanceInterval = time.Second
	// retryDelay is the pause after a failed round.
	retryDelay = 10 * time.Second
	// The outcome of each command is cached until a round has handled it. A round with at least busyOutcomes new
	// outcomes counts as busy. For the next second, rounds run every busyInterval, so that the cache stays small.
	busyOutcomes = 300
	busyInterval = 100 * time.Millisecond
	// The seats in use are saved after minEntriesPerSave audit entries, or after entriesPerSavedLease for each lease
	// if that is more. This keeps the cost per entry low, however many leases there are.
	minEntriesPerSave    = 10_000
	entriesPerSavedLease = 4
	// estimateInterval is how often the node works out how far back its history will reach.
	estimateInterval = 2 * time.Second
)

// maintenanceState tracks the index, the saved seats and the hourly statistics that accompany the audit trail. They
// let a query avoid reading the whole trail. A "save" is a file that lists the seats in use at one audit entry, from
// which a report can start.
type maintenanceState struct {
	// outcomes caches the newest commands' outcomes, so that the index and the statistics needn't decode them
	// again.
	outcomes fold.OutcomeCache
	index    auditindex.Index
	packer   audit.Packer
	stats    *report.HourlyStats
	// daily holds the inputs from the last update of the daily records.
	daily dailyInputs
	// compactedUpTo is the newest entry for which compactAndIndex has nothing left to do.
	compactedUpTo uint64
	// reach estimates how much history fits within the limits of the audit trail. estimatedAt is when it was computed.
	reach       atomic.Pointer[auditindex.Retention]
	estimatedAt time.Time
	// saveNeededAt is the last entry at which the seats can't be derived from earlier entries, such as the end of a
	// gap. saved is the entry of the newest save.
	saveNeededAt, saved atomic.Uint64
	// savedMs is the time of the newest save, or of the first entry if there is no save.
	savedMs int64
	// erased is the index of the last erasure completed on this node's disk.
	erased atomic.Uint64
}

// Node gives Maintain access to its node.
type Node struct {
	Log hclog.Logger
	// View returns the current state.
	View func() *fsm.View
	// Pacer makes the maintenance yield to writes.
	Pacer *pace.Pacer
	// EraseLog removes Raft's entries and snapshots before an index.
	EraseLog func(index uint64) error
	// Stopping reports whether the node is about to stop, in which case failures are expected.
	Stopping func() bool
}

// Maintain updates the statistics and the index, saves the seats, compacts files and carries out erasures, until
// the node stops. The node can serve without this work, so a failure is only logged and retried.
func (k *Keeper) Maintain(ctx context.Context, node Node) {
	k.loadMaintenanceProgress(node)
	var lastFullRound, lastBusyRound time.Time
	pause := maintenanceInterval
	for pace.Beat(ctx, pause) { // sleeps, and returns false once ctx has ended
		state := k.maintenance
		view := node.View()
		yield := node.Pacer.Job(ctx)
		lastEntry, _, _ := view.Chain()
		if err := k.awaitWritten(ctx, lastEntry); err != nil {
			return // the node stops
		}
		// Update the statistics first, because the later steps may delete entries.
		err := state.stats.Update(view, lastEntry, view.ClockSetbacks(), yield)
		// A busy node adds short rounds between the full ones. They update only the statistics and the index.
		isShortRound := pause == busyInterval && time.Since(lastFullRound) < maintenanceInterval
		if isShortRound {
			err = errors.Join(err, state.index.Update(k.dir, view, lastEntry, yield))
		} else {
			lastFullRound = time.Now()
			err = errors.Join(err, k.runFullRound(ctx, node, view, yield))
		}
		// Drop the cached outcomes that this round has handled. Their number shows how busy the node is.
		newOutcomes := state.outcomes.Forget(view.Index())
		if newOutcomes >= busyOutcomes {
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

// runFullRound does all maintenance apart from the statistics. A step that fails doesn't stop the later ones. The steps
// call yield regularly, to give way to the node's writes.
func (k *Keeper) runFullRound(ctx context.Context, node Node, view *fsm.View, yield func() error) error {
	return errors.Join(
		k.eraseFromDisk(ctx, node, view, yield),
		k.saveSeats(view, yield),
		k.compactAndIndex(view, yield),
		k.maintenance.index.Recall(k.dir, view.Clock().WallMs, yield), // indexes the users that Update skipped
		k.saveDailyRecords(node, view, yield))
}

// loadMaintenanceProgress reads from disk how far the maintenance had got when the node last stopped.
func (k *Keeper) loadMaintenanceProgress(node Node) {
	if saves := audit.ListSeatSnapshots(k.dir); len(saves) > 0 {
		newest := saves[len(saves)-1]
		k.maintenance.saved.Store(newest.Seq)
		k.maintenance.savedMs = newest.WallMs
	}
	k.maintenance.erased.Store(k.readErasureProgress().Index)
	_ = k.estimateReach(node.View()) // the next round reports what fails
}

// needsSave reports whether the entries since the newest save can't reproduce the seats.
func (state *maintenanceState) needsSave() bool {
	return max(state.saveNeededAt.Load(), state.stats.NeededSnapshot()) > state.saved.Load()
}

// compactAndIndex compacts (in package audit, "packs") and indexes the files. It does not touch the disk of an idle
// node.
func (k *Keeper) compactAndIndex(v *fsm.View, yield func() error) error {
	state := k.maintenance
	last, _, _ := v.Chain()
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
	return k.estimateReach(v)
}

// estimateReach works out how far back the history will reach.
func (k *Keeper) estimateReach(v *fsm.View) error {
	state := k.maintenance
	state.estimatedAt = time.Now()
	reach, err := state.index.EstimateRetention(state.packer.Options, v.Clock().WallMs)
	if err == nil {
		state.reach.Store(&reach)
	}
	return err
}

// saveSeats saves the current seats if many entries or a day have passed since the last save, or if the entries
// alone can't reproduce them.
func (k *Keeper) saveSeats(v *fsm.View, yield func() error) error {
	state := k.maintenance
	lastEntry, _, _ := v.Chain()
	saved := state.saved.Load()
	if lastEntry <= saved {
		return nil
	}
	if state.savedMs == 0 {
		state.savedMs = v.Clock().WallMs // there is no save yet, so the day counts from now
	}
	manyEntries := lastEntry-saved >= uint64(max(minEntriesPerSave, entriesPerSavedLease*v.LeaseCount()))
	// The cluster's clock may have been set back since the save.
	correctedSavedMs := v.ClockSetbacks().CorrectedMs(saved, state.savedMs)
	sinceSaveMs := v.Clock().WallMs - correctedSavedMs
	dayHasPassed := sinceSaveMs >= (24 * time.Hour).Milliseconds()
	if !manyEntries && !state.needsSave() && !dayHasPassed {
		return nil
	}
	save, err := audit.SaveSeats(k.dir, v, yield)
	if err == nil {
		state.saved.Store(save.Seq)
		state.savedMs = save.WallMs
	}
	return err
}
