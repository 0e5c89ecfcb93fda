package report

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
)

// This file reads the audit trail into a report's ledger, which tracks who has seats and turns audit entries into
// events. Entries are numbered by their Seq.
//
// A seat snapshot is a file with all pools, leases and tickets as of one entry. A report needs one to start in the
// middle of the trail (trail_seek.go), or to recover from missing entries (trail_breaks.go). It selects the snapshot as
// r.pendingSnapshot, and loads it when reading reaches that entry. For a report that starts from a snapshot at entry
// 500, and is half done:
//
//	r.startAfterSeq   500  where this call of readEvents began
//	r.ledger.LastSeq  700  the last entry applied
//	r.source.LastSeq  900  the last entry to read, or 0 to read all files
//
// If the cluster's clock ran ahead and was set back (a setback), the wrong times are corrected while reading.

// readEvents reads the audit entries and visits the events of all pools, whether the user may see them or not. A
// later call continues with the new entries.
func (r *reportRun) readEvents(visit func(*events.Event)) error {
	if r.ledger == nil {
		r.ledger = events.NewLedger(visit)
	}
	r.startAfterSeq = max(r.startAfterSeq, r.ledger.LastSeq)
	latestTime := r.source.Now // the present, unless an entry has a later time
	applyErr := r.loadDueSnapshot(r.startAfterSeq)
	readErr := auditdir.Walk(r.source.Path, r.startAfterSeq, func(entry *trail.Write, _ *auditfile.Hash) bool {
		if applyErr != nil || r.source.endsBefore(entry.Seq) {
			return false
		}
		entry = auditdir.WithCorrectedTime(entry, r.source.ClockSetbacks)
		entryTime := calc.TimeFromMs(entry.WallMs)
		if followsCompactedEntries := entry.Fold != nil; followsCompactedEntries {
			r.lastCompactedAt = entryTime
		}
		latestTime = calc.Later(latestTime, entryTime)
		if r.isPastEnd(entryTime) {
			return false
		}
		applyErr = r.applyEntry(entry)
		return applyErr == nil
	})
	// Note which pools count units instead of seats, and whether any mirrors another license server.
	r.noteUnitAndMonitoredPools(r.ledger)
	r.Until = r.endTime(calc.Later(latestTime, r.ledger.Now))
	r.poolFound = r.poolFound || r.ledger.Pools[r.question.Pool] != nil
	return cmp.Or(applyErr, readErr)
}

// applyEntry passes an audit entry to the ledger. Two of its steps can select a snapshot, so each is followed by
// loadDueSnapshot: skipBreakBefore if the history has a gap before the entry, and noteRestoreOrSetback if the entry
// restores a backup. Both also add a remark to the report.
func (r *reportRun) applyEntry(entry *trail.Write) error {
	r.skipBreakBefore(entry)
	loadErr := r.loadDueSnapshot(entry.Seq - 1)
	applyErr := r.ledger.Apply(entry)
	if err := cmp.Or(loadErr, applyErr); err != nil {
		return err
	}
	r.noteRestoreOrSetback(entry)
	r.Rows++
	if r.source.LastSeq > r.startAfterSeq {
		done := entry.Seq - r.startAfterSeq
		total := r.source.LastSeq - r.startAfterSeq
		r.percentDone = int(min(100, 100*done/total))
	}
	return cmp.Or(r.loadDueSnapshot(entry.Seq), r.reportProgress())
}

// loadDueSnapshot loads the pending snapshot into the ledger, once reading has reached its audit entry.
func (r *reportRun) loadDueSnapshot(seq uint64) error {
	if r.pendingSnapshot == nil || r.pendingSnapshot.Seq > seq {
		return nil
	}
	snapshot := *r.pendingSnapshot
	r.pendingSnapshot = nil
	return r.ledger.LoadSnapshot(snapshot, r.reportProgress)
}

// isOfflineReport reports whether the report has only the files, and no running node.
func (s Source) isOfflineReport() bool { return s.LastSeq == 0 }

// listSnapshots lists the seat snapshots, with their times corrected for clock setbacks.
func (r *reportRun) listSnapshots() {
	r.snapshots = audit.ListSeatSnapshots(r.source.Path)
	for i, snapshot := range r.snapshots {
		r.snapshots[i] = snapshot.WithCorrectedTime(r.source.ClockSetbacks)
	}
}

// firstSnapshotFrom returns the first snapshot at or after an audit entry. It returns nil if there is none before the
// report's end.
func (r *reportRun) firstSnapshotFrom(seq uint64) *audit.SeatSnapshot {
	i := slices.IndexFunc(r.snapshots, func(s audit.SeatSnapshot) bool { return s.Seq >= seq })
	if i < 0 || r.isPastEnd(calc.TimeFromMs(r.snapshots[i].WallMs)) || r.source.endsBefore(r.snapshots[i].Seq) {
		return nil
	}
	return &r.snapshots[i]
}

// endsBefore reports whether an audit entry is newer than the last one that the report may read.
func (s Source) endsBefore(seq uint64) bool { return !s.isOfflineReport() && seq > s.LastSeq }
