package report

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
)

// maxNotes is how many gaps or names a report lists individually.
const maxNotes = 5

// reportRun is one report while it is being made: the question, the position in the audit trail, and the answer so
// far.
type reportRun struct {
	Answer
	source   Source
	question Question
	ledger   *Ledger
	// snapshots lists the seat snapshots beside the audit trail. A snapshot has all pools, leases and tickets as of
	// one audit entry, so that reading can start there.
	snapshots []audit.Save
	// visiblePools says for each pool whether the user may see it under its current definition.
	visiblePools map[string]bool
	// scoped is true if the user may see only some pools.
	scoped bool
	// unitsProduct is the product that the user asked about, if it grants units. question.Product is empty in that
	// case.
	unitsProduct string
	// unitPools has the pools that count units, according to the state or the audit entries.
	unitPools map[string]*fsmpb.Stock
	monitored *monitoredSummary
	// pendingSnapshot is the snapshot that the ledger loads when it reaches the snapshot's audit entry, or nil.
	pendingSnapshot *audit.Save
	// startAfter is the audit entry after which reading starts.
	startAfter uint64
	percent    int
	// remarks become the answer's first notes. gaps are the periods that they tell the report to leave out.
	remarks []remark
	gaps    gaps
	// poolFound is true if the question's pool existed. lastCompacted is the time of the last audit entry that
	// follows compacted entries.
	poolFound     bool
	lastCompacted time.Time
	stopErr       error
}

// formatTime formats a time as RFC 3339 in UTC.
func formatTime(at time.Time) string { return at.UTC().Format(time.RFC3339) }

// timeFromMs converts Unix milliseconds to a time in UTC.
func timeFromMs(ms int64) time.Time { return time.UnixMilli(ms).UTC() }

// later returns the later of two times.
func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// endTime returns where the report ends, if the history reaches up to now.
func (r *reportRun) endTime(now time.Time) time.Time {
	if r.isPastEnd(now) {
		return r.question.To
	}
	return now.UTC()
}

// isPastEnd reports whether a time is at or after the end of the question's period.
func (r *reportRun) isPastEnd(at time.Time) bool {
	return !r.question.To.IsZero() && !at.Before(r.question.To)
}

// yield reports the progress, and lets other work run. Once it has returned an error, it keeps returning that error.
func (r *reportRun) yield() error {
	if r.stopErr == nil {
		r.stopErr = r.source.Yield(r.percent)
	}
	return r.stopErr
}

// notef adds a note to the answer.
func (r *reportRun) notef(format string, args ...any) {
	r.Notes = append(r.Notes, fmt.Sprintf(format, args...))
}

// remarkf adds a remark. Its text is stored, so change the wording in remarkWording instead.
func (r *reportRun) remarkf(from, to time.Time, format string, args ...any) {
	r.addRemark(remark{From: from, To: to, Text: fmt.Sprintf(format, args...)})
}

// addGapf adds a remark that makes the report leave out a period.
func (r *reportRun) addGapf(from, to time.Time, format string, args ...any) {
	r.addRemark(remark{From: from, To: to, Text: fmt.Sprintf(format, args...), Gap: true})
}

// addRemark adds a remark, unless the report already has one with the same text.
func (r *reportRun) addRemark(added remark) {
	if slices.ContainsFunc(r.remarks, func(known remark) bool { return added.Text == known.Text }) {
		return
	}
	r.remarks = append(r.remarks, added)
	if added.Gap {
		r.gaps = append(r.gaps, [2]time.Time{added.From, added.To})
	}
}

// noteRemarks puts the remarks about the report's time before its other notes.
func (r *reportRun) noteRemarks() {
	var notes []string
	for _, remark := range r.remarks {
		if remark.overlaps(r.From.Truncate(r.question.Step()), time.Time{}) {
			notes = append(notes, r.remarkText(remark))
		}
	}
	notes = slices.Compact(notes)
	r.Notes = append(notes, r.Notes...)
	if len(notes) > maxNotes {
		r.Notes = slices.Replace(r.Notes, maxNotes, len(notes),
			"the audit trail has more gaps, restored backups or clock corrections than are listed here")
	}
}

// isNoEntries reports whether an error says that the audit trail has no entries for the period.
func isNoEntries(err error) bool {
	failure, ok := errors.AsType[*Fault](err)
	return ok && failure.Code == NoRows
}

// This file reads the audit trail into a report's ledger. Beside the trail, a node stores seat snapshots, each with all
// pools, leases and tickets as of one audit entry. They let a report start in the middle of the trail, and recover
// after a gap or a restored backup.

// listSnapshots lists the seat snapshots, with their times corrected for clock setbacks.
func (r *reportRun) listSnapshots() {
	r.snapshots = audit.Saves(r.source.Path)
	for i, snapshot := range r.snapshots {
		r.snapshots[i] = snapshot.Dated(r.source.Setbacks)
	}
}

// snapshotFrom returns the first snapshot at or after an audit entry. It returns nil if there is none before the
// report's end.
func (r *reportRun) snapshotFrom(seq uint64) *audit.Save {
	i := slices.IndexFunc(r.snapshots, func(s audit.Save) bool { return s.Row >= seq })
	if i < 0 || r.isPastEnd(timeFromMs(r.snapshots[i].WallMs)) || r.source.Last != 0 && r.snapshots[i].Row > r.source.Last {
		return nil
	}
	return &r.snapshots[i]
}

// firstEntry returns the oldest audit entry, or nil if there is none.
func (s Source) firstEntry() (*trail.Write, error) {
	if s.Figures == nil {
		return new(audit.Beginning).Row(s.Path)
	}
	return s.Figures.beginning.Row(s.Path)
}

// seek chooses where to start reading: at the last snapshot before a time, or else at the first audit entry. If the
// audit trail doesn't reach back that far, the report starts later.
func (r *reportRun) seek(needed time.Time) error {
	first, err := r.source.firstEntry()
	if err == nil && r.source.Last == 0 {
		r.source.Setbacks, err = audit.Setbacks(r.source.Path)
	}
	switch {
	case err != nil:
		return err
	case first == nil:
		return faultf(NoRows, "the audit trail is empty")
	}
	first = audit.Dated(first, r.source.Setbacks)
	if r.isPastEnd(timeFromMs(first.WallMs)) {
		return faultf(NoRows, "the audit trail has no entries for this period; it begins at %s",
			formatTime(timeFromMs(first.WallMs)))
	}
	r.From = later(r.question.From, timeFromMs(first.WallMs))
	r.startAfter = first.FirstSeq() - 1
	r.listSnapshots()
	if r.startAfter > 0 {
		r.seekInTrimmedTrail(first, needed)
	}
	for i, snapshot := range r.snapshots {
		if snapshot.Row >= r.startAfter && snapshot.Row <= r.source.Last && timeFromMs(snapshot.WallMs).Before(needed) {
			r.pendingSnapshot = &r.snapshots[i]
		}
	}
	if r.pendingSnapshot != nil {
		r.startAfter = r.pendingSnapshot.Row
	}
	return nil
}

// seekInTrimmedTrail handles an audit trail whose first entries were deleted. Only a snapshot can say who had seats
// then.
func (r *reportRun) seekInTrimmedTrail(first *trail.Write, needed time.Time) {
	r.pendingSnapshot = r.snapshotFrom(r.startAfter)
	if r.pendingSnapshot == nil {
		r.remarkf(time.Time{}, timeFromMs(endOfTimeMs),
			"the trail begins with row %d, at %s; seats that were taken before are not counted, "+
				"so more may have been in use",
			first.Seq, formatTime(timeFromMs(first.WallMs)))
	} else if at := timeFromMs(r.pendingSnapshot.WallMs); at.After(needed) {
		r.From = later(r.question.From, at)
		r.question.From = r.From
		r.remarkf(time.Time{}, at, "the report knows nothing before %s: older history was deleted, or this node never had it", formatTime(at))
	}
}

// readEvents reads the audit entries and visits the events of all pools, whether the user may see them or not. A
// later call continues with the new entries.
func (r *reportRun) readEvents(visit func(*Event)) error {
	if r.ledger == nil {
		r.ledger = NewLedger(visit)
	}
	r.startAfter = max(r.startAfter, r.ledger.Last)
	now := r.source.Now
	failure := r.loadDueSnapshot(r.startAfter)
	err := audit.Walk(r.source.Path, r.startAfter, func(entry *trail.Write, _ *audit.Hash) bool {
		if failure != nil || r.source.Last != 0 && entry.Seq > r.source.Last {
			return false
		}
		entry = audit.Dated(entry, r.source.Setbacks)
		if entry.Fold != nil {
			r.lastCompacted = timeFromMs(entry.WallMs)
		}
		now = later(now, timeFromMs(entry.WallMs))
		if r.isPastEnd(timeFromMs(entry.WallMs)) {
			return false
		}
		failure = r.applyEntry(entry)
		return failure == nil
	})
	r.rememberPools(r.ledger)
	r.Until = r.endTime(later(now, r.ledger.End))
	r.poolFound = r.poolFound || r.ledger.pools[r.question.Pool] != nil
	return cmp.Or(failure, err)
}

// snapshotNeeded returns 0 if the ledger can go on with an entry. After a gap or a restored backup, it returns the
// audit entry at or after which the ledger needs a snapshot.
func (r *reportRun) snapshotNeeded(entry *trail.Write) uint64 {
	switch last := r.ledger.Last; {
	case entry.Kind == kindRestore:
		return entry.Seq
	case r.ledger.incomplete:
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
		r.skipToSnapshot(entry.FirstSeq()-1, timeFromMs(entry.WallMs), why, ". Another node may have them")
	case r.ledger.incomplete:
		why := fmt.Sprintf("row %d changed more seats than it lists, so seats are unknown", last)
		r.skipToSnapshot(last, r.ledger.End, why, "")
	}
	if err := cmp.Or(r.loadDueSnapshot(entry.Seq-1), r.ledger.Apply(entry)); err != nil {
		return err
	}
	now := r.ledger.End
	if entry.Kind == kindRestore {
		r.pendingSnapshot = r.snapshotFrom(entry.Seq)
		until, caveat := r.effectOfBreak(now)
		r.remarkf(now, until, "a backup was restored at %s%s", formatTime(now), caveat)
	}
	if setback := entry.ClockSetback(); setback != nil && !now.Before(r.From) {
		r.remarkf(now, now,
			"the cluster's time was set back from %s to %s; "+
				"what happened at a later time before that counts for that moment",
			formatTime(timeFromMs(setback.FromMs)), formatTime(timeFromMs(setback.ToMs)))
	}
	r.Rows++
	if r.source.Last > r.startAfter {
		r.percent = int(min(100, 100*(entry.Seq-r.startAfter)/(r.source.Last-r.startAfter)))
	}
	return cmp.Or(r.loadDueSnapshot(entry.Seq), r.yield())
}

// skipToSnapshot leaves out the time up to the first snapshot at or after an audit entry, or up to next if there is
// none.
func (r *reportRun) skipToSnapshot(seq uint64, next time.Time, why, advice string) {
	r.pendingSnapshot = r.snapshotFrom(seq)
	if r.pendingSnapshot != nil {
		next = timeFromMs(r.pendingSnapshot.WallMs)
	}
	from := r.ledger.End
	until, caveat := r.effectOfBreak(next)
	r.addRemark(remark{
		From: from, To: next, Gap: true, Lasts: until,
		Text: fmt.Sprintf("%s from %s to %s; the report leaves that time out%s%s", why, formatTime(from), formatTime(next), caveat, advice),
	})
}

// effectOfBreak returns until when a break in the history affects the numbers, and a warning if no snapshot follows
// it.
func (r *reportRun) effectOfBreak(at time.Time) (until time.Time, text string) {
	if r.pendingSnapshot != nil {
		return later(at, timeFromMs(r.pendingSnapshot.WallMs)), ""
	}
	return timeFromMs(endOfTimeMs), ", and seats that were out then may not be counted"
}

// loadDueSnapshot loads the pending snapshot into the ledger, once reading has reached its audit entry.
func (r *reportRun) loadDueSnapshot(seq uint64) error {
	if r.pendingSnapshot == nil || r.pendingSnapshot.Row > seq {
		return nil
	}
	snapshot := *r.pendingSnapshot
	r.pendingSnapshot = nil
	return r.ledger.LoadSnapshot(snapshot, r.yield)
}
