package report

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
)

// This file reads the audit trail into a report's ledger. Beside the trail, a node stores seat snapshots, each with all
// pools, leases and tickets as of one audit entry. They let a report start in the middle of the trail, and recover
// after a gap or a restored backup.
//
// Source.Last is the newest audit entry of the node that runs the report. It is 0 for an offline report, which has only
// the files.

// listSnapshots lists the seat snapshots, with their times corrected for clock setbacks.
func (r *reportRun) listSnapshots() {
	r.snapshots = audit.ListSeatSnapshots(r.source.Path)
	for i, snapshot := range r.snapshots {
		r.snapshots[i] = snapshot.WithCorrectedTime(r.source.Setbacks)
	}
}

// snapshotFrom returns the first snapshot at or after an audit entry. It returns nil if there is none before the
// report's end.
func (r *reportRun) snapshotFrom(seq uint64) *audit.SeatSnapshot {
	i := slices.IndexFunc(r.snapshots, func(s audit.SeatSnapshot) bool { return s.Seq >= seq })
	if i < 0 || r.isPastEnd(calc.TimeFromMs(r.snapshots[i].WallMs)) || r.source.endsBefore(r.snapshots[i].Seq) {
		return nil
	}
	return &r.snapshots[i]
}

// endsBefore reports whether an audit entry is newer than the last one that the report may read.
func (s Source) endsBefore(seq uint64) bool { return s.Last != 0 && seq > s.Last }

// firstEntry returns the oldest audit entry, or nil if there is none.
func (s Source) firstEntry() (*trail.Write, error) {
	if s.Stats == nil {
		return new(auditdir.FirstEntryCache).Entry(s.Path)
	}
	return s.Stats.firstEntryCache.Entry(s.Path)
}

// seek chooses where to start reading: at the last snapshot before a time, or else at the first audit entry. If the
// audit trail doesn't reach back that far, the report starts later.
func (r *reportRun) seek(from time.Time) error {
	first, err := r.source.firstEntry()
	if err != nil {
		return err
	}
	if offline := r.source.Last == 0; offline {
		// No node can say when the cluster's clock was set back, so search the files.
		if r.source.Setbacks, err = auditdir.FindSetbacks(r.source.Path); err != nil {
			return err
		}
	}
	if first == nil {
		return core.Faultf(core.NoRows, "the audit trail is empty")
	}
	first = auditdir.WithCorrectedTime(first, r.source.Setbacks)
	if r.isPastEnd(calc.TimeFromMs(first.WallMs)) {
		return core.Faultf(core.NoRows, "the audit trail has no entries for this period; it begins at %s",
			calc.FormatTime(calc.TimeFromMs(first.WallMs)))
	}
	r.From = calc.Later(r.question.From, calc.TimeFromMs(first.WallMs))
	r.startAfter = first.FirstSeq() - 1
	r.listSnapshots()
	if r.startAfter > 0 {
		r.seekInTrimmedTrail(first, from)
	}
	if snapshot := r.lastSnapshotBefore(from); snapshot != nil {
		r.pendingSnapshot = snapshot
	}
	if r.pendingSnapshot != nil {
		r.startAfter = r.pendingSnapshot.Seq
	}
	return nil
}

// lastSnapshotBefore returns the last snapshot before a time that lies between r.startAfter and Source.Last, or nil.
// An offline report thus skips no audit entries. It prefers them to snapshots, because they can be verified.
func (r *reportRun) lastSnapshotBefore(at time.Time) (last *audit.SeatSnapshot) {
	for i, snapshot := range r.snapshots {
		inRange := r.startAfter <= snapshot.Seq && snapshot.Seq <= r.source.Last
		if inRange && calc.TimeFromMs(snapshot.WallMs).Before(at) {
			last = &r.snapshots[i]
		}
	}
	return last
}

// seekInTrimmedTrail handles an audit trail whose first entries were deleted. Only a snapshot can say who had seats
// then.
func (r *reportRun) seekInTrimmedTrail(first *trail.Write, from time.Time) {
	r.pendingSnapshot = r.snapshotFrom(r.startAfter)
	if r.pendingSnapshot == nil {
		r.remarkf(time.Time{}, calc.TimeFromMs(calc.EndOfTimeMs),
			"the trail begins with row %d, at %s; seats that were taken before are not counted, "+
				"so more may have been in use",
			first.Seq, calc.FormatTime(calc.TimeFromMs(first.WallMs)))
	} else if at := calc.TimeFromMs(r.pendingSnapshot.WallMs); at.After(from) {
		r.From = calc.Later(r.question.From, at)
		r.question.From = r.From
		r.remarkf(time.Time{}, at,
			"the report knows nothing before %s: older history was deleted, or this node never had it",
			calc.FormatTime(at))
	}
}

// readEvents reads the audit entries and visits the events of all pools, whether the user may see them or not. A
// later call continues with the new entries.
func (r *reportRun) readEvents(visit func(*events.Event)) error {
	if r.ledger == nil {
		r.ledger = events.NewLedger(visit)
	}
	r.startAfter = max(r.startAfter, r.ledger.Last)
	now := r.source.Now
	applyErr := r.loadDueSnapshot(r.startAfter)
	readErr := auditdir.Walk(r.source.Path, r.startAfter, func(entry *trail.Write, _ *auditfile.Hash) bool {
		if applyErr != nil || r.source.endsBefore(entry.Seq) {
			return false
		}
		entry = auditdir.WithCorrectedTime(entry, r.source.Setbacks)
		if entry.Fold != nil {
			r.lastCompacted = calc.TimeFromMs(entry.WallMs)
		}
		now = calc.Later(now, calc.TimeFromMs(entry.WallMs))
		if r.isPastEnd(calc.TimeFromMs(entry.WallMs)) {
			return false
		}
		applyErr = r.applyEntry(entry)
		return applyErr == nil
	})
	r.rememberPools(r.ledger)
	r.Until = r.endTime(calc.Later(now, r.ledger.End))
	r.poolFound = r.poolFound || r.ledger.Pools[r.question.Pool] != nil
	return cmp.Or(applyErr, readErr)
}

// snapshotNeeded returns 0 if the ledger can go on with an entry. After a gap or a restored backup, it returns the
// audit entry at or after which the ledger needs a snapshot.
func (r *reportRun) snapshotNeeded(entry *trail.Write) uint64 {
	switch last := r.ledger.Last; {
	case entry.Kind == events.KindRestore:
		return entry.Seq
	case r.ledger.Incomplete:
		return last
	case last != 0 && entry.FirstSeq() > last+1:
		return entry.FirstSeq() - 1
	}
	return 0
}

// applyEntry passes an audit entry to the ledger, and adds a remark about any break in the history.
func (r *reportRun) applyEntry(entry *trail.Write) error {
	switch last := r.ledger.Last; {
	case last != 0 && entry.FirstSeq() > last+1:
		why := fmt.Sprintf("%d rows are missing", entry.FirstSeq()-last-1)
		r.skipToSnapshot(entry.FirstSeq()-1, calc.TimeFromMs(entry.WallMs), why, ". Another node may have them")
	case r.ledger.Incomplete:
		why := fmt.Sprintf("row %d changed more seats than it lists, so seats are unknown", last)
		r.skipToSnapshot(last, r.ledger.End, why, "")
	}
	if err := cmp.Or(r.loadDueSnapshot(entry.Seq-1), r.ledger.Apply(entry)); err != nil {
		return err
	}
	r.noteRestoreOrSetback(entry)
	r.Rows++
	if r.source.Last > r.startAfter {
		done := entry.Seq - r.startAfter
		total := r.source.Last - r.startAfter
		r.percent = int(min(100, 100*done/total))
	}
	return cmp.Or(r.loadDueSnapshot(entry.Seq), r.yield())
}

// noteRestoreOrSetback adds a remark if the entry that was just applied restored a backup or set the clock back. After
// a restore, it also selects the snapshot from which the ledger learns the restored seats.
func (r *reportRun) noteRestoreOrSetback(entry *trail.Write) {
	now := r.ledger.End
	if entry.Kind == events.KindRestore {
		r.pendingSnapshot = r.snapshotFrom(entry.Seq)
		until, caveat := r.effectOfBreak(now)
		r.remarkf(now, until, "a backup was restored at %s%s", calc.FormatTime(now), caveat)
	}
	if setback := entry.ClockSetback(); setback != nil && !now.Before(r.From) {
		r.remarkf(now, now,
			"the cluster's time was set back from %s to %s; "+
				"what happened at a later time before that counts for that moment",
			calc.FormatTime(calc.TimeFromMs(setback.FromMs)), calc.FormatTime(calc.TimeFromMs(setback.ToMs)))
	}
}

// skipToSnapshot leaves out the time up to the first snapshot at or after an audit entry, or up to next if there is
// none.
func (r *reportRun) skipToSnapshot(seq uint64, next time.Time, why, advice string) {
	r.pendingSnapshot = r.snapshotFrom(seq)
	if r.pendingSnapshot != nil {
		next = calc.TimeFromMs(r.pendingSnapshot.WallMs)
	}
	from := r.ledger.End
	until, caveat := r.effectOfBreak(next)
	r.addRemark(core.Remark{
		From: from, To: next, Gap: true, AppliesUntil: until,
		Text: fmt.Sprintf("%s from %s to %s; the report leaves that time out%s%s",
			why, calc.FormatTime(from), calc.FormatTime(next), caveat, advice),
	})
}

// effectOfBreak returns until when a break in the history affects the numbers, and a warning if no snapshot follows
// it.
func (r *reportRun) effectOfBreak(at time.Time) (until time.Time, text string) {
	if r.pendingSnapshot != nil {
		return calc.Later(at, calc.TimeFromMs(r.pendingSnapshot.WallMs)), ""
	}
	return calc.TimeFromMs(calc.EndOfTimeMs), ", and seats that were out then may not be counted"
}

// loadDueSnapshot loads the pending snapshot into the ledger, once reading has reached its audit entry.
func (r *reportRun) loadDueSnapshot(seq uint64) error {
	if r.pendingSnapshot == nil || r.pendingSnapshot.Seq > seq {
		return nil
	}
	snapshot := *r.pendingSnapshot
	r.pendingSnapshot = nil
	return r.ledger.LoadSnapshot(snapshot, r.yield)
}
