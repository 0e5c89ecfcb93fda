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
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
)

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
		entryTime := core.TimeFromMs(entry.WallMs)
		if entry.Fold != nil {
			r.lastCompactedAt = entryTime
		}
		latestTime = core.Later(latestTime, entryTime)
		if r.isPastEnd(entryTime) {
			return false
		}
		applyErr = r.applyEntry(entry)
		return applyErr == nil
	})
	r.notePools()
	r.Until = r.endTime(core.Later(latestTime, r.ledger.Now))
	r.poolFound = r.poolFound || r.ledger.Pools[r.question.Pool] != nil
	return cmp.Or(applyErr, readErr)
}

// applyEntry passes an audit entry to the ledger. A gap before the entry and a restore each make a snapshot due.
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
		total := r.source.LastSeq - r.startAfterSeq
		r.percentDone = int(min(100, 100*(entry.Seq-r.startAfterSeq)/total))
	}
	return cmp.Or(r.loadDueSnapshot(entry.Seq), r.reportProgress())
}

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

func (r *reportRun) listSnapshots() {
	r.snapshots = audit.ListSeatSnapshots(r.source.Path)
	for i, snapshot := range r.snapshots {
		r.snapshots[i] = snapshot.WithCorrectedTime(r.source.ClockSetbacks)
	}
}

// firstSnapshotFrom returns the first snapshot at or after an audit entry and before the report's end, or nil.
func (r *reportRun) firstSnapshotFrom(seq uint64) *audit.SeatSnapshot {
	i := slices.IndexFunc(r.snapshots, func(s audit.SeatSnapshot) bool { return s.Seq >= seq })
	if i < 0 || r.isPastEnd(core.TimeFromMs(r.snapshots[i].WallMs)) || r.source.endsBefore(r.snapshots[i].Seq) {
		return nil
	}
	return &r.snapshots[i]
}

func (s Source) endsBefore(seq uint64) bool { return !s.isOfflineReport() && seq > s.LastSeq }

// skipBreakBefore leaves out the time until the next seat snapshot, if entries or some of their changes are missing.
func (r *reportRun) skipBreakBefore(entry *trail.Write) {
	if missing := r.ledger.MissingBefore(entry); missing > 0 {
		why := fmt.Sprintf("%d rows are missing", missing)
		r.skipToSnapshot(entry.FirstSeq()-1, core.TimeFromMs(entry.WallMs), why, ". Another node may have them")
	} else if r.ledger.LastEntryOmitsChanges {
		why := fmt.Sprintf("row %d changed more seats than it lists, so seats are unknown", r.ledger.LastSeq)
		r.skipToSnapshot(r.ledger.LastSeq, r.ledger.Now, why, "")
	}
}

// neededSnapshotSeq looks for a break in the history at an entry that is about to be applied. It returns the number of
// the earliest entry whose snapshot would repair the break, or 0 if there is no break.
func (r *reportRun) neededSnapshotSeq(entry *trail.Write) uint64 {
	switch {
	case entry.Kind == events.KindRestore:
		return entry.Seq
	case r.ledger.LastEntryOmitsChanges:
		return r.ledger.LastSeq
	case r.ledger.MissingBefore(entry) > 0:
		return entry.FirstSeq() - 1
	}
	return 0
}

func (r *reportRun) noteRestoreOrSetback(entry *trail.Write) {
	now := r.ledger.Now
	if entry.Kind == events.KindRestore {
		r.pendingSnapshot = r.firstSnapshotFrom(entry.Seq)
		until, caveat := r.effectOfBreak(now)
		r.addRemarkf(now, until, "a backup was restored at %s%s", humanize.FormatTime(now), caveat)
	}
	if setback := entry.ClockSetback(); setback != nil && !now.Before(r.From) {
		r.addRemarkf(now, now,
			"the cluster's time was set back from %s to %s; "+
				"what happened at a later time before that counts for that moment",
			humanize.FormatTime(core.TimeFromMs(setback.FromMs)), humanize.FormatTime(core.TimeFromMs(setback.ToMs)))
	}
}

// skipToSnapshot selects the first snapshot at or after the entry seq, and marks the time until then as a gap, or until
// gapEnd if there is no such snapshot. why begins the remark about the gap, and advice ends it.
func (r *reportRun) skipToSnapshot(seq uint64, gapEnd time.Time, why, advice string) {
	gapStart := r.ledger.Now
	r.pendingSnapshot = r.firstSnapshotFrom(seq)
	if r.pendingSnapshot != nil {
		gapEnd = core.TimeFromMs(r.pendingSnapshot.WallMs)
	}
	until, caveat := r.effectOfBreak(gapEnd)
	r.addRemark(core.Remark{
		From: gapStart, To: gapEnd, IsGap: true, AppliesUntil: until,
		Text: fmt.Sprintf("%s from %s to %s; the report leaves that time out%s%s",
			why, humanize.FormatTime(gapStart), humanize.FormatTime(gapEnd), caveat, advice),
	})
}

// effectOfBreak returns until when a break in the history affects the numbers, which is normally until the pending
// snapshot. Without a snapshot, the effect never ends, and caveat has a clause for the remark that says so.
func (r *reportRun) effectOfBreak(at time.Time) (until time.Time, caveat string) {
	if r.pendingSnapshot != nil {
		return core.Later(at, core.TimeFromMs(r.pendingSnapshot.WallMs)), ""
	}
	return core.TimeFromMs(core.EndOfTimeMs), ", and seats that were out then may not be counted"
}

// seek sets r.startAfterSeq so that reading starts at the last snapshot before neededFrom, or else at the first audit
// entry. It sets r.From to the time that the user asked for, or later if the audit trail doesn't reach back that far.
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
	trailStart := core.TimeFromMs(first.WallMs)
	if r.isPastEnd(trailStart) {
		return core.Faultf(core.NoEntries, "the audit trail has no entries for this period; it begins at %s",
			humanize.FormatTime(trailStart))
	}
	r.From = core.Later(r.question.From, trailStart)
	r.startAfterSeq = first.FirstSeq() - 1
	r.listSnapshots()
	if r.startAfterSeq > 0 {
		r.seekInTrimmedTrail(first, neededFrom)
	}
	// An offline report has no LastSeq, and so skips no entries: they can be verified, but snapshots can't.
	for i, snapshot := range r.snapshots {
		inRange := r.startAfterSeq <= snapshot.Seq && snapshot.Seq <= r.source.LastSeq
		if inRange && core.TimeFromMs(snapshot.WallMs).Before(neededFrom) {
			r.pendingSnapshot = &r.snapshots[i]
		}
	}
	if r.pendingSnapshot != nil {
		r.startAfterSeq = r.pendingSnapshot.Seq
	}
	return nil
}

// seekInTrimmedTrail is for an audit trail whose first entries were deleted. Only a snapshot can say who had seats.
func (r *reportRun) seekInTrimmedTrail(first *trail.Write, neededFrom time.Time) {
	r.pendingSnapshot = r.firstSnapshotFrom(r.startAfterSeq)
	if r.pendingSnapshot == nil {
		r.addRemarkf(time.Time{}, core.TimeFromMs(core.EndOfTimeMs),
			"the trail begins with row %d, at %s; seats that were taken before are not counted, "+
				"so more may have been in use",
			first.Seq, humanize.FormatTime(core.TimeFromMs(first.WallMs)))
		return
	}
	if at := core.TimeFromMs(r.pendingSnapshot.WallMs); at.After(neededFrom) {
		// Nothing is known before the snapshot, so go on as if the user had asked for a period that starts there.
		r.From = core.Later(r.question.From, at)
		r.question.From = r.From
		r.addRemarkf(time.Time{}, at,
			"the report knows nothing before %s: older history was deleted, or this node never had it",
			humanize.FormatTime(at))
	}
}

// firstEntry returns the oldest audit entry, or nil if there is none.
func (s Source) firstEntry() (*trail.Write, error) {
	if s.Stats == nil {
		return new(auditdir.FirstEntryCache).Entry(s.Path)
	}
	return s.Stats.firstEntryCache.Entry(s.Path)
}

// trailStart returns the earliest time that the audit entries before to cover, and whether none has been deleted.
func (s Source) trailStart(to time.Time) (start time.Time, whole bool, err error) {
	run := s.runFor(core.Span{To: to})
	err = run.seek(time.Time{})
	return run.From, run.startAfterSeq == 0, err
}

// runFor returns a run that only reads, and whose notes nobody sees.
func (s Source) runFor(span core.Span) *reportRun {
	return &reportRun{source: s, question: Question{Span: span}}
}
