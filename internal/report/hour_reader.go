package report

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/stats"
)

// A report gets its hourly statistics from three places: a stored file for each day, which has only whole hours; the
// recent changes, which a running node keeps in memory; and the audit entries, which may have been deleted. For
// example, on Wednesday a user asks for a report from Monday 9:30 until now:
//
//	Monday 9:30 to 10:00        fillUpTo computes it from the audit entries
//	up to the last stored hour  visitDay reads it from the files
//	the rest                    computeHoursUntil computes it from the recent changes

// hourReader collects the hourly statistics for a report. question.From and question.To are the period that the user
// asked for, whereas From and Until are the period for which data has been found.
type hourReader struct {
	*reportRun
	levels stats.Level
	visit  func(*stats.Hour)
	// sums is flushed after each stored day and each computed hour. It is empty unless visit adds to it.
	sums   stats.Sums
	recent *stats.RecentChanges // may be nil
	// visitedUntil is the reader's position, which only moves forward.
	visitedUntil time.Time
	// entriesFrom is the time from which the audit entries show who had seats. It is computed only if it is needed.
	entriesFrom func() time.Time
	// checkedForUnits has the products that noteDeletedUnitPool has already looked up.
	checkedForUnits map[poolProduct]bool
}

// visitHours visits the hourly statistics of the question's period, except hours that overlap a gap. Each series comes
// in order of time, and an Hour is valid only during the call. The stats.SumLevels include all pools, so a report on
// only some of them needs visitSums.
func (r *reportRun) visitHours(levels stats.Level, visit func(*stats.Hour)) error {
	return (&hourReader{reportRun: r, levels: levels, visit: visit}).read()
}

// visitSums adds up the hours of the report's pools, as labelOf groups them. Reports combine peaks in no other way. One
// of the stats.SumLevels among levels supplies the peaks of the days that were stored without steps.
func (r *reportRun) visitSums(
	levels stats.Level, visit func(*stats.Hour), labelOf func(*stats.Hour) stats.Label,
) error {
	if r.source.customerPools != nil {
		levels &^= stats.SumLevels // they cover all customers
	}
	reader := &hourReader{reportRun: r, levels: levels | stats.WithSteps}
	reader.sums = stats.Sums{LabelOf: labelOf, Visit: visit}
	if r.showsSizes() {
		reader.sums.SizeOf = r.source.jointSize
	}
	reader.visit = reader.sums.Add
	err := reader.read()
	if reader.sums.SizeIsEstimate {
		r.notef("the size of several shared pools may be too low: where licet doesn't know what their contract " +
			"granted, it counts the largest pool, or their peak")
	}
	if until := reader.sums.InexactUntil; !until.IsZero() {
		r.notef("before %s, a peak of several pools may be too high: some hours have only each pool's own peak",
			humanize.FormatTime(until))
	}
	return err
}

func (r *hourReader) read() error {
	r.visitedUntil = r.question.From
	r.entriesFrom = sync.OnceValue(r.findEntriesFrom)
	r.checkedForUnits = map[poolProduct]bool{}
	r.recent = r.source.Stats.recentChangesOf(r.source, r.question.Pool)
	// Normally, a period that the recent changes cover is short, and needs no files. But if they go back to the
	// cluster's creation, Covers is true for any period, and says nothing about its length. Use the files then.
	var days []time.Time
	if !r.recent.Covers(r.visitedUntil) || r.recent.CoversAllHistory {
		days = slices.DeleteFunc(stats.StoredDays(r.source.Path), func(date time.Time) bool {
			return !date.Add(core.Day).After(r.visitedUntil) || r.isPastEnd(date)
		})
	}
	for i, date := range days {
		r.percentDone = 100 * i / len(days)
		if err := cmp.Or(r.visitDay(date), r.reportProgress()); err != nil {
			return err
		}
	}
	if r.isPastEnd(r.visitedUntil) {
		r.Until = r.visitedUntil
		return nil
	}
	return r.computeHoursUntil(r.question.To)
}

// visitDay skips a file that it can't use, and that day is then computed from the audit entries if they still exist.
func (r *hourReader) visitDay(date time.Time) error {
	// An offline report prefers the audit entries to the stored statistics, because entries can be verified.
	if r.source.isOfflineReport() && r.entriesCover(date) {
		return nil
	}
	stored, err := r.readDay(date)
	if err != nil {
		if !r.entriesCover(date) {
			r.notef("the statistics of %s can't be read%s", date.Format(time.DateOnly),
				r.hideFromCustomer(": "+err.Error()))
		}
		return nil
	}
	from, to := r.usablePeriod(stored)
	if !from.Before(to) {
		return nil
	}
	if err := r.fillUpTo(from); err != nil {
		return err
	}
	r.From = cmp.Or(r.From, from)
	r.addRemarks(stored.Remarks, from, to)
	stored.VisitHours(from, to, r.emit)
	r.sums.Flush()
	r.visitedUntil = to
	return nil
}

// usablePeriod returns the whole hours that the report takes from a day's file. If the report starts or ends within an
// hour, the rounding depends on whether that part of the hour can be computed:
//
//	the report        it can be computed   it can't, so the user gets the whole hour and widenedNote
//	starts at 9:30    from = 10:00         from = 9:00
//	ends at 16:30     to = 16:00           to = 17:00
func (r *hourReader) usablePeriod(stored *stats.StoredDay) (from, to time.Time) {
	widenedNote := "the audit entries of %s were deleted, so the report counts that whole hour"
	canComputePartHour := r.canCompute
	if r.askedByCustomer() && r.source.State.HostsSeveralCustomers() {
		// Computing from the audit trail would mean reading the entries of all customers.
		widenedNote = "the report counts the whole hour of %s"
		canComputePartHour = r.recent.Covers
	}
	from = stored.From
	to = stored.To
	if r.visitedUntil.After(from) && r.visitedUntil.Before(to) {
		from = core.CeilHour(r.visitedUntil)
		if from.After(r.visitedUntil) && !canComputePartHour(r.visitedUntil) {
			from = core.Later(stored.From, r.visitedUntil.Truncate(time.Hour))
			r.notef(widenedNote, humanize.FormatTime(r.visitedUntil))
		}
	}
	if end := r.question.To; end.Before(to) && end.After(from) {
		to = end.Truncate(time.Hour)
		if to.Before(end) && !canComputePartHour(to) {
			to = core.CeilHour(end)
			r.notef(widenedNote, humanize.FormatTime(end))
		}
	}
	if !r.visitedUntil.Before(stored.To) || r.isPastEnd(from) {
		return to, to // an empty period, because the report needs nothing from this day
	}
	return from, to
}

func (r *hourReader) fillUpTo(to time.Time) error {
	switch {
	case !r.visitedUntil.Before(to):
	case r.canCompute(to.Add(-time.Millisecond)): // computeFromEntries reports a missing beginning
		return r.computeHoursUntil(to)
	case r.hasFoundData(): // the time before the report's first data is not a gap
		r.addGapUpTo(to)
	}
	return nil
}

func (r *hourReader) addGapUpTo(to time.Time) {
	r.addGapf(r.visitedUntil, to.Add(-time.Millisecond),
		"this node has no figures from %s to %s; the report leaves that time out. Another node may have them",
		humanize.FormatTime(r.visitedUntil), humanize.FormatTime(to))
}

func (r *hourReader) hasFoundData() bool { return !r.From.IsZero() }

// computeHoursUntil computes and emits the hours from visitedUntil up to a time, which is either r.question.To, which
// may be zero, or the end of a hole in the stored files.
func (r *hourReader) computeHoursUntil(to time.Time) (err error) {
	part := r.partFor(core.Span{Pool: r.question.Pool, Product: r.question.Product, From: r.visitedUntil, To: to})
	aggregator := &stats.Aggregator{
		Span:         part.question.Span,
		Levels:       r.levels,
		IncludesPool: r.source.MaySeePool,
		AfterHour: func(time.Time) error {
			r.sums.Flush()
			return r.reportProgress()
		},
	}
	// Memory must have every change since visitedUntil, and the period must end after the first of them. A period from
	// 7:00 to 8:00, before the cluster existed, passes only the first test. computeFromEntries reports it as empty.
	if r.recent.Covers(r.visitedUntil) && !part.isPastEnd(r.recent.From) {
		r.From = cmp.Or(r.From, core.Later(r.visitedUntil, r.recent.From))
		r.addRemarks(r.recent.Remarks, r.visitedUntil, part.question.To)
		aggregator.VisitHour = r.emit
		r.recent.Feed(aggregator)
		r.Until = part.endTime(core.Later(r.source.Now, r.recent.LastEntryAt))
		r.poolFound = r.poolFound || r.recent.HasPool(r.question.Pool)
	} else {
		err = r.computeFromEntries(part, aggregator)
		// A period without entries is not an error if the report has stored hours before or after it.
		storedHoursFollow := !to.Equal(r.question.To)
		if core.IsNoEntries(err) && (r.hasFoundData() || storedHoursFollow) {
			r.Until = r.visitedUntil
			return nil
		}
	}
	if err == nil {
		err = aggregator.Finish(r.Until)
		r.sums.Flush()
	}
	r.visitedUntil = r.Until
	return err
}

func (r *hourReader) computeFromEntries(part *reportRun, aggregator *stats.Aggregator) error {
	if err := part.seek(r.visitedUntil); err != nil {
		return err
	}
	if r.hasFoundData() {
		// seek's remark that the history begins at part.From would be wrong. There is only a gap.
		part.remarks = nil
		if part.From.After(r.visitedUntil) {
			r.addGapUpTo(part.From)
		}
	}
	r.From = cmp.Or(r.From, part.From)
	poolsChanged := false
	aggregator.VisitHour = func(hour *stats.Hour) {
		if poolsChanged {
			part.notePools() // a sum must not mix units and seats
			poolsChanged = false
		}
		if !part.gaps.Overlap(hour.From, hour.To) {
			r.emit(hour)
		}
	}
	part.source.OnProgress = func(percent int) error {
		r.percentDone = max(r.percentDone, percent)
		return cmp.Or(r.reportProgress(), aggregator.Err)
	}
	err := part.readEvents(func(event *events.Event) {
		aggregator.AddEvent(event)
		poolsChanged = poolsChanged || event.Kind == events.PoolDefined
	})
	// Reading starts at an earlier snapshot, and may yield remarks about hours that r already has.
	stepStart, _ := stats.StepAround(r.visitedUntil.In(r.question.Calendar()), r.question.Step())
	r.addRemarks(part.remarks, stepStart, time.Time{})
	r.Rows += part.Rows
	r.Until = part.Until
	r.poolFound = r.poolFound || part.poolFound
	return err
}

// canCompute reports whether the statistics since a time can be computed without the stored files.
func (r *hourReader) canCompute(from time.Time) bool {
	return r.recent.Covers(from) || r.entriesCover(from)
}

func (r *hourReader) entriesCover(at time.Time) bool { return !at.Before(r.entriesFrom()) }

// findEntriesFrom returns zero for a whole audit trail. If old entries have been deleted, the trail shows who had seats
// only from the first seat snapshot after which no entry is missing.
func (r *hourReader) findEntriesFrom() time.Time {
	first, _ := r.source.firstEntry() // whoever goes on to read the audit entries reports the error
	if first != nil && first.FirstSeq() == 1 {
		return time.Time{}
	}
	for _, snapshot := range audit.ListSeatSnapshots(r.source.Path) {
		if first != nil && snapshot.Seq+1 >= first.FirstSeq() {
			return core.TimeFromMs(snapshot.WithCorrectedTime(r.source.ClockSetbacks).WallMs)
		}
	}
	return core.TimeFromMs(core.EndOfTimeMs)
}

func (r *hourReader) emit(hour *stats.Hour) {
	if r.gaps.Overlap(hour.From, hour.To) {
		return
	}
	if r.sums.Visit == nil || hour.Level&stats.SumLevels == 0 {
		r.monitored.add(hour)
	}
	r.noteDeletedUnitPool(hour)

	size := hour.Size
	if hour.Level == stats.PerPoolProduct && r.showsSizes() {
		key := supplyKey{hour.Pool, hour.Contract, hour.Product}
		hour.Size = r.usableSeats(key, size, hour.To.Add(-time.Millisecond))
	}
	r.visit(hour)
	hour.Size = size // the next hour may be built on this one
}

func (r *reportRun) showsSizes() bool {
	return r.question.Kind != "week" && r.question.Kind != "seat-hours" && r.question.SplitBy != stats.BySite
}

// readDay reads the series of a stored day that belong in the report. A stored sum is left to the caller to judge.
func (r *hourReader) readDay(date time.Time) (*stats.StoredDay, error) {
	levels := r.levels
	if own := r.source.customerPools; own != nil && len(own) == 0 && !r.askedByCustomer() {
		levels = stats.PerSite // a vendor without pools of its own needs only the header, and this level is small
	}
	return r.source.Stats.readDay(r.source.Path, date, levels, r.source.customerPools, func(label *stats.Label) bool {
		if r.question.Pool != "" && label.Pool != r.question.Pool {
			return false
		}
		if label.Level&stats.SumLevels == 0 && !r.source.maySeeSeries(label) {
			return false
		}
		r.poolFound = true
		return r.question.Product == "" || label.Product == r.question.Product
	})
}
