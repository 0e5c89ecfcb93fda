package report

import (
	"cmp"
	"time"

	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/stats"
)

// This file computes the hourly statistics that a report can't take from the stored files, beginning at r.visitedUntil.
// It prefers the recent changes that a running node keeps in memory (r.recent), and otherwise replays the audit
// entries. Either source feeds a stats.Aggregator, which adds the changes up by hour.
//
// For example, a user asks for 8:00 to 18:00, the cluster's history begins at 9:00, and the stored files end at 15:00.
// The report r then computes the rest with a temporary report, part:
//
//	      asked for (question.From, question.To)  data found (From, Until)
//	part  15:00 to 18:00                          15:00 to 18:00, set by seek and readEvents
//	r     8:00 to 18:00                           9:00 to 18:00, once part is done
//
// r.visitedUntil is the cursor, which moves from 15:00 to 18:00: all earlier hours have been passed to r.emit. A zero
// question.To means that the period has no end. Remarks tell the report's reader about missing data.

// computeHoursUntil computes and emits the hours from the cursor up to a time, and advances the cursor. to is either
// r.question.To, which may be zero, or the end of a hole in the stored files.
func (r *hourReader) computeHoursUntil(to time.Time) (err error) {
	// part is the same report, limited to the period to compute.
	part := &reportRun{source: r.source, question: r.question, percentDone: r.percentDone, unitPools: r.unitPools}
	part.question.From = r.visitedUntil
	part.question.To = to
	aggregator := &stats.Aggregator{
		Span:         part.question.Span,
		Levels:       r.storedLevels,
		IncludesPool: r.source.MaySeePool,
		AfterHour:    func(time.Time) error { return r.reportProgress() },
	}
	// Memory must have every change since the cursor, and the period must end after the first of them. A period from
	// 7:00 to 8:00, before the cluster existed, passes only the first test. computeFromEntries reports it as empty.
	inRecentChanges := r.recent.Covers(r.visitedUntil) && !part.isPastEnd(r.recent.From)
	if inRecentChanges {
		r.computeFromRecent(part, aggregator)
	} else {
		err = r.computeFromEntries(part, aggregator)
		// A period without entries is not an error if the report has stored hours before or after it. No hour was
		// emitted, so the cursor stays, and the data so far ends there.
		storedHoursFollow := !to.Equal(r.question.To)
		if core.IsNoEntries(err) && (r.hasFoundData() || storedHoursFollow) {
			r.Until = r.visitedUntil
			return nil
		}
	}
	if err == nil {
		err = aggregator.Finish(r.Until)
	}
	r.visitedUntil = r.Until
	return err
}

// computeFromRecent feeds the recent changes to the aggregator, and extends the report to the end of part.
func (r *hourReader) computeFromRecent(part *reportRun, aggregator *stats.Aggregator) {
	r.setStartOnce(calc.Later(r.visitedUntil, r.recent.From))
	r.addRemarks(r.recent.Remarks, r.visitedUntil, part.question.To)
	aggregator.VisitHour = r.emit
	r.recent.Feed(aggregator)
	r.Until = part.endTime(calc.Later(r.source.Now, r.recent.LastEntryAt))
	r.poolFound = r.poolFound || r.recent.HasPool(r.question.Pool)
}

// computeFromEntries feeds the audit entries of part to the aggregator, and extends the report to the end of part.
func (r *hourReader) computeFromEntries(part *reportRun, aggregator *stats.Aggregator) error {
	// seek finds where to start reading. If the audit trail doesn't reach back to the cursor, part.From is later than
	// the cursor.
	if err := part.seek(r.visitedUntil); err != nil {
		return err
	}
	if r.hasFoundData() {
		// Say that the entries before 16:00 were deleted. seek's remark that the history begins then is wrong for r,
		// which has data from 9:00. Report only the gap from 15:00 to 16:00.
		part.remarks = nil
		if part.From.After(r.visitedUntil) {
			r.addGapUpTo(part.From)
		}
	}
	r.setStartOnce(part.From)
	aggregator.VisitHour = func(hour *stats.Hour) {
		if !part.gaps.Overlap(hour.From, hour.To) {
			r.emit(hour)
		}
	}
	part.source.OnProgress = func(percent int) error {
		r.percentDone = max(r.percentDone, percent)
		return cmp.Or(r.reportProgress(), aggregator.Err)
	}
	err := part.readEvents(aggregator.AddEvent)
	// Reading starts at a snapshot of the seats, say at 12:00, and may yield remarks about hours that r already has.
	// Copy only those from the cursor's hour on, or from its day if the report's step is a day.
	stepStart := r.visitedUntil.Truncate(r.question.Step())
	var noEnd time.Time
	r.addRemarks(part.remarks, stepStart, noEnd)
	r.Rows += part.Rows
	r.Until = part.Until
	r.poolFound = r.poolFound || part.poolFound
	return err
}

// canCompute reports whether the statistics since a time can be computed without the stored files.
func (r *hourReader) canCompute(from time.Time) bool {
	return r.recent.Covers(from) || r.entriesCover(from)
}

// entriesCover reports whether the audit entries show who had seats at a time.
func (r *hourReader) entriesCover(at time.Time) bool {
	if !r.trailStartKnown {
		r.findTrailStart()
	}
	if r.trailComplete {
		return true
	}
	return !r.entriesFrom.IsZero() && !at.Before(r.entriesFrom)
}

// findTrailStart sets trailComplete and entriesFrom. If old entries have been deleted, the trail shows who had seats
// only from the first snapshot of the seats after which no entry is missing.
func (r *hourReader) findTrailStart() {
	r.trailStartKnown = true
	first, _ := r.source.firstEntry() // whoever goes on to read the audit entries reports the error
	if first == nil {
		return
	}
	if first.FirstSeq() == 1 {
		r.trailComplete = true
		return
	}
	for _, snapshot := range audit.ListSeatSnapshots(r.source.Path) {
		nextEntryExists := snapshot.Seq+1 >= first.FirstSeq()
		if nextEntryExists && r.entriesFrom.IsZero() {
			r.entriesFrom = calc.TimeFromMs(snapshot.WithCorrectedTime(r.source.ClockSetbacks).WallMs)
		}
	}
}
