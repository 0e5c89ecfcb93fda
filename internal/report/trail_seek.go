package report

import (
	"time"

	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/calc"
)

// This file finds where a report starts to read the audit trail. A seat snapshot, which has all pools, leases and
// tickets as of one entry, lets it skip the earlier entries. Entries are numbered by their Seq; messages call them
// rows.

// seek prepares to read the events since neededFrom. It sets r.startAfterSeq so that reading starts at the last
// snapshot before that time, or else at the first audit entry.
//
// It also sets r.From, the start of the reported period. That is the time that the user asked for, or later if the
// audit trail doesn't reach back that far.
func (r *reportRun) seek(neededFrom time.Time) error {
	first, err := r.source.firstEntry()
	if err != nil {
		return err
	}
	if r.source.isOfflineReport() {
		// No node can say when the cluster's clock was set back, so search the files.
		if r.source.ClockSetbacks, err = auditdir.FindSetbacks(r.source.Path); err != nil {
			return err
		}
	}
	if first == nil {
		return core.Faultf(core.NoEntries, "the audit trail is empty")
	}
	first = auditdir.WithCorrectedTime(first, r.source.ClockSetbacks)
	trailStart := calc.TimeFromMs(first.WallMs)
	if r.isPastEnd(trailStart) {
		return core.Faultf(core.NoEntries, "the audit trail has no entries for this period; it begins at %s",
			calc.FormatTime(trailStart))
	}
	r.From = calc.Later(r.question.From, trailStart)
	r.startAfterSeq = first.FirstSeq() - 1
	r.listSnapshots()
	if isTrimmed := r.startAfterSeq > 0; isTrimmed {
		r.seekInTrimmedTrail(first, neededFrom)
	}
	if snapshot := r.lastSnapshotBefore(neededFrom); snapshot != nil {
		r.pendingSnapshot = snapshot
	}
	if r.pendingSnapshot != nil {
		r.startAfterSeq = r.pendingSnapshot.Seq
	}
	return nil
}

// lastSnapshotBefore returns the last snapshot before a time that lies between r.startAfterSeq and Source.LastSeq, or
// nil. For an offline report, Source.LastSeq is 0, so no snapshot lets it skip any entries. This is intended: entries
// can be verified, but snapshots can't.
func (r *reportRun) lastSnapshotBefore(at time.Time) (last *audit.SeatSnapshot) {
	for i, snapshot := range r.snapshots {
		inRange := r.startAfterSeq <= snapshot.Seq && snapshot.Seq <= r.source.LastSeq
		if inRange && calc.TimeFromMs(snapshot.WallMs).Before(at) {
			last = &r.snapshots[i]
		}
	}
	return last
}

// seekInTrimmedTrail handles an audit trail whose first entries were deleted. Only a snapshot can say who had seats
// then.
func (r *reportRun) seekInTrimmedTrail(first *trail.Write, neededFrom time.Time) {
	r.pendingSnapshot = r.firstSnapshotFrom(r.startAfterSeq)
	var beginningOfTime time.Time // a remark applies to the period between the two times that addRemarkf gets
	if r.pendingSnapshot == nil {
		r.addRemarkf(beginningOfTime, calc.TimeFromMs(calc.EndOfTimeMs),
			"the trail begins with row %d, at %s; seats that were taken before are not counted, "+
				"so more may have been in use",
			first.Seq, calc.FormatTime(calc.TimeFromMs(first.WallMs)))
		return
	}
	if at := calc.TimeFromMs(r.pendingSnapshot.WallMs); at.After(neededFrom) {
		// Nothing is known before the snapshot, so go on as if the user had asked for a period that starts there.
		r.From = calc.Later(r.question.From, at)
		r.question.From = r.From
		r.addRemarkf(beginningOfTime, at,
			"the report knows nothing before %s: older history was deleted, or this node never had it",
			calc.FormatTime(at))
	}
}

// firstEntry returns the oldest audit entry, or nil if there is none.
func (s Source) firstEntry() (*trail.Write, error) {
	if s.Stats == nil {
		// The hourly statistics own the shared cache. Without them, read through an empty one.
		return new(auditdir.FirstEntryCache).Entry(s.Path)
	}
	return s.Stats.firstEntryCache.Entry(s.Path)
}
