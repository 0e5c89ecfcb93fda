package report

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/stats"
)

// A report gets its hourly statistics from three places: a stored file for each day, which has only whole hours; the
// recent changes, which a running node keeps in memory; and the audit entries, which may have been deleted. For
// example, on Wednesday a user asks for a report from Monday 9:30 until now:
//
//	Monday 9:30 to 10:00        fillUpTo computes it from the audit entries
//	up to the last stored hour  visitDay reads it from the files
//	the rest                    computeHoursUntil computes it from the recent changes
//
// canCompute says whether the recent changes or the audit entries reach back to a time, and entriesCover asks only
// about the entries. A gap is a period that none of the three places covers. A note is a sentence for the user, and a
// remark is a note about a certain period.

// hourReader collects the hourly statistics for a report. It takes whole hours from the stored files, and computes
// the rest from the recent changes in memory or from the audit entries.
type hourReader struct {
	// reportRun is the report so far. question.From and question.To are the period that the user asked for, whereas
	// From and Until are the period for which data has been found.
	*reportRun
	// A level is a way to group seats, such as by pool. Each is a bit, so a stats.Level can also hold a set.
	// wantedLevels are those that the report shows. A filter can require a finer level: a report by pool for one
	// product must read the level by pool and product. sourceLevel maps each wanted level to the one to read, and
	// storedLevels is the set of those. The method emit gives each hour its wanted level again, and calls visit.
	wantedLevels, storedLevels stats.Level
	sourceLevel                [stats.PerSiteProduct + 1]stats.Level
	visit                      func(*stats.Hour)
	// relabelled is the buffer in which an hour gets its wanted level.
	relabelled stats.Hour
	// recent has the latest changes, which a running node keeps in memory. It may be nil.
	recent *stats.RecentChanges
	// visitedUntil is the reader's position. It begins at the report's start (Monday 9:30), and only moves forward.
	visitedUntil time.Time
	// entriesFrom is the time from which the audit entries show who had seats, and trailComplete is true if none has
	// been deleted. Both are valid once trailStartKnown is true.
	entriesFrom                    time.Time
	trailComplete, trailStartKnown bool
	notedHiddenPools               bool
	// checkedForUnits has the products that noteDeletedUnitPool has already looked up.
	checkedForUnits map[poolProduct]bool
}

// visitHours visits the hourly statistics from a time to the report's end, except hours that overlap a gap. Each
// series is visited in order of time. The Hour is valid only during the call.
func (r *reportRun) visitHours(from time.Time, levels stats.Level, visit func(*stats.Hour)) error {
	reader := &hourReader{reportRun: r, wantedLevels: levels, visit: visit, visitedUntil: from}
	reader.checkedForUnits = map[poolProduct]bool{}
	reader.recent = r.source.Stats.recentChangesOf(r.source, r.question.Pool)
	for level := range levels.All {
		reader.sourceLevel[level] = sourceLevelFor(level, r.question.Span)
		reader.storedLevels |= reader.sourceLevel[level]
	}
	days := reader.usableDays()
	for i, date := range days {
		r.percentDone = 100 * i / len(days)
		if err := cmp.Or(reader.visitDay(date), r.reportProgress()); err != nil {
			return err
		}
	}
	if r.isPastEnd(reader.visitedUntil) {
		r.Until = reader.visitedUntil
		return nil
	}
	return reader.computeHoursUntil(r.question.To)
}

// usableDays lists the stored days that the report can use.
func (r *hourReader) usableDays() (list []time.Time) {
	// Normally, a period that the recent changes cover is short, and needs no files. But if they go back to the
	// cluster's creation, Covers is true for any period, and says nothing about its length. Use the files then.
	if r.recent.Covers(r.visitedUntil) && !r.recent.CoversAllHistory {
		return nil
	}
	for _, date := range stats.StoredDays(r.source.Path) {
		if date.Add(calc.Day).After(r.visitedUntil) && !r.isPastEnd(date) {
			list = append(list, date)
		}
	}
	return list
}

// visitDay visits the hours of a stored day. It skips a file that it can't use, and that day is then computed from
// the audit entries if they still exist.
func (r *hourReader) visitDay(date time.Time) error {
	// An offline report prefers the audit entries to the stored statistics, because entries can be verified.
	if r.source.isOfflineReport() && r.entriesCover(date) {
		return nil
	}
	stored, err := r.readDay(date)
	if err != nil {
		if !r.entriesCover(date) {
			r.noteOmittedDay(date, err)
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
	r.setStartOnce(from)
	r.addRemarks(stored.Remarks, from, to)
	stored.VisitHours(from, to, r.emit)
	r.visitedUntil = to
	return nil
}

// noteOmittedDay tells the user why the report leaves out a day. err is the error of readDay: either the file is
// unreadable, or its totals include pools that this user may not see. The second reason is noted only once.
func (r *hourReader) noteOmittedDay(date time.Time, err error) {
	if !errors.Is(err, errSumHasHiddenPools) {
		r.notef("the statistics of %s can't be read%s", date.Format(time.DateOnly),
			r.hideFromCustomer(": "+err.Error()))
		return
	}
	if !r.notedHiddenPools {
		r.notedHiddenPools = true
		r.notef("the report leaves out days whose audit entries were deleted%s; run it for each pool separately",
			r.hideFromCustomer(" and whose totals include pools that you may not see"))
	}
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
		// A vendor runs this cluster for several customers, and one of them asks. Use only the recent changes, because
		// computing from the audit trail would mean reading the entries of all customers.
		widenedNote = "the report counts the whole hour of %s"
		canComputePartHour = r.recent.Covers
	}
	from = stored.From
	to = stored.To
	startsThisDay := r.visitedUntil.After(from) && r.visitedUntil.Before(to)
	if startsThisDay {
		from = calc.CeilHour(r.visitedUntil)
		if from.After(r.visitedUntil) && !canComputePartHour(r.visitedUntil) {
			from = calc.Later(stored.From, r.visitedUntil.Truncate(time.Hour))
			r.notef(widenedNote, calc.FormatTime(r.visitedUntil))
		}
	}
	end := r.question.To
	endsThisDay := !end.IsZero() && end.Before(to) && end.After(from)
	if endsThisDay {
		to = end.Truncate(time.Hour)
		if to.Before(end) && !canComputePartHour(to) {
			to = calc.CeilHour(end)
			r.notef(widenedNote, calc.FormatTime(end))
		}
	}
	if !r.visitedUntil.Before(stored.To) || r.isPastEnd(from) {
		return to, to // an empty period, because the report needs nothing from this day
	}
	return from, to
}

// fillUpTo computes the hours between visitedUntil and the next stored hour, or else notes a gap.
func (r *hourReader) fillUpTo(to time.Time) error {
	if !r.visitedUntil.Before(to) {
		return nil
	}
	// It is enough that the end of the period can be computed, because computeFromEntries reports a missing beginning.
	lastMoment := to.Add(-time.Millisecond)
	if r.canCompute(lastMoment) {
		return r.computeHoursUntil(to)
	}
	// The time before the report's first data is not a gap.
	if r.hasFoundData() {
		r.addGapUpTo(to)
	}
	return nil
}

// addGapUpTo tells the user that there is no data between visitedUntil and a later time.
func (r *hourReader) addGapUpTo(to time.Time) {
	r.addGapf(r.visitedUntil, to.Add(-time.Millisecond),
		"this node has no figures from %s to %s; the report leaves that time out. Another node may have them",
		calc.FormatTime(r.visitedUntil), calc.FormatTime(to))
}

func (r *hourReader) hasFoundData() bool { return !r.From.IsZero() }

// setStartOnce sets the time at which the report's data begins, unless earlier data has been found.
func (r *hourReader) setStartOnce(at time.Time) {
	if !r.hasFoundData() {
		r.From = at
	}
}

// addRemarks adds the remarks that overlap a period to the report.
func (r *hourReader) addRemarks(list []core.Remark, from, to time.Time) {
	for _, remark := range list {
		if remark.Overlaps(from, to) {
			r.addRemark(remark)
		}
	}
}

// This part computes the hourly statistics that a report can't take from the stored files, beginning at r.visitedUntil.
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

// A level is a way to group the hourly statistics, such as by pool or by site. A report that is limited to one pool or
// product must read a finer level than it shows. This file chooses that level, and relabels its hours for the report.

// sourceLevelFor returns the stored level that has a level's statistics, once they are limited to a span's pool or
// product. For example, the statistics by pool for one product are in the level by pool and product.
func sourceLevelFor(level stats.Level, span core.Span) stats.Level {
	switch {
	case level == stats.PerPool && span.Product != "", level == stats.PerProduct && span.Pool != "":
		return stats.PerPoolProduct
	case level == stats.PerSite && span.Pool != "":
		return sourceLevelFor(stats.PerPool, span)
	case level == stats.PerSite && span.Product != "":
		return stats.PerSiteProduct
	}
	return level
}

// emit visits an hour once for each wanted level that is read from the hour's level.
func (r *hourReader) emit(hour *stats.Hour) {
	if r.gaps.Overlap(hour.From, hour.To) {
		return
	}
	r.monitored.add(hour)
	r.noteDeletedUnitPool(hour)
	for level := range r.wantedLevels.All {
		if r.sourceLevel[level] == hour.Level {
			r.visit(r.relabel(hour, level))
		}
	}
}

// relabel returns an hour with the label of the given level. The result is valid until the next call.
func (r *hourReader) relabel(hour *stats.Hour, level stats.Level) *stats.Hour {
	if level == hour.Level {
		return hour
	}
	r.relabelled = *hour
	r.relabelled.Level = level
	switch level {
	case stats.PerSite:
		r.relabelled.Label = stats.Label{Level: level, Site: hour.Site, Product: hour.Product}
	case stats.PerProduct:
		r.relabelled.Label = stats.Label{Level: level, Product: hour.Product}
	}
	return &r.relabelled
}

// This part reads a day's stored statistics without revealing pools that the user may not see. The day has several
// series of hours. Each has a label, whose Level is one bit that says what the series covers: a single pool (PerPool,
// PerPoolProduct) or a sum of pools, such as a site (any bit of SumLevels).
//
// Suppose that the user may see pools A and B, but not X:
//
//	a site with  its sum
//	A and B      is returned
//	X            is dropped
//	A and X      would reveal X's usage, so readDay fails, and the report leaves out the day
//
// A sum can be judged only after all pools. So readDay first accepts the sums, while noting the visibility of their
// pools, and dropHiddenSums then applies the table.

// errSumHasHiddenPools means that a stored sum over several pools, such as a site's, includes both pools that the user
// may see and others.
var errSumHasHiddenPools = errors.New("the sum includes other pools")

// readDay reads a stored day's series that belong in the report. A user who may see only some pools gets a sum only
// if they may see all pools in it.
func (r *hourReader) readDay(date time.Time) (*stats.StoredDay, error) {
	// r.storedLevels has the levels that the report needs. Any others are scanned only for their labels.
	levelsToScan := r.storedLevels
	maySeePool := r.source.MaySeePool   // nil if the user may see all pools
	onlyPools := r.source.customerPools // nil reads all pools
	if maySeePool != nil && levelsToScan&stats.SumLevels != 0 {
		// A stored sum doesn't list its pools. To find them, also look at the label of every single pool, including the
		// hidden ones.
		levelsToScan |= stats.PerPool | stats.PerPoolProduct
		onlyPools = nil
	}
	sums := sumVisibility{maySeePool: maySeePool, hasVisible: map[stats.Label]bool{}, hasHidden: map[stats.Label]bool{}}
	// selectSeries sees the label of each series in the file. On the way, it fills in sums and r.poolFound.
	selectSeries := func(label *stats.Label) bool {
		if r.question.Pool != "" && label.Pool != r.question.Pool {
			return false
		}
		accepted := sums.noteAndAccept(label)
		r.poolFound = r.poolFound || accepted
		levelWanted := label.Level&r.storedLevels != 0
		productWanted := r.question.Product == "" || label.Product == r.question.Product
		return accepted && levelWanted && productWanted
	}
	stored, err := r.source.Stats.readDay(r.source.Path, date, levelsToScan, onlyPools, selectSeries)
	if err != nil || maySeePool == nil {
		return stored, err
	}
	return sums.dropHiddenSums(stored)
}

// sumVisibility tracks which sums include pools that the user may see, and which include hidden pools.
type sumVisibility struct {
	maySeePool            func(*fsmpb.Pool, time.Time) bool
	hasVisible, hasHidden map[stats.Label]bool
}

// noteAndAccept reports whether the user may see a label's pool, and notes that for the sums that include the pool.
// It returns true for the label of a sum, which can be judged only after all pools.
func (s sumVisibility) noteAndAccept(label *stats.Label) bool {
	if s.maySeePool == nil || label.Level&stats.SumLevels != 0 {
		return true
	}
	pool := &fsmpb.Pool{Name: label.Pool, Site: label.Site, Contract: label.Contract}
	visible := s.maySeePool(pool, calc.TimeFromMs(label.CreatedMs))
	sums := stats.LabelsOf(&fsmpb.PoolRecord{Pool: pool}, label.Product)[1:] // the first label is the pool's own
	for _, sum := range sums {
		s.hasVisible[sum] = s.hasVisible[sum] || visible
		s.hasHidden[sum] = s.hasHidden[sum] || !visible
	}
	return visible
}

// dropHiddenSums removes from a day the sums that have only hidden pools. It returns errSumHasHiddenPools if a
// remaining sum includes a hidden pool.
func (s sumVisibility) dropHiddenSums(stored *stats.StoredDay) (*stats.StoredDay, error) {
	stored.Series = slices.DeleteFunc(stored.Series, func(series stats.Series) bool {
		return series.Level&stats.SumLevels != 0 && !s.hasVisible[series.Label]
	})
	if slices.ContainsFunc(stored.Series, func(series stats.Series) bool { return s.hasHidden[series.Label] }) {
		return nil, errSumHasHiddenPools
	}
	return stored, nil
}
