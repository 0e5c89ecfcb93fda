package report

import (
	"cmp"
	"errors"
	"time"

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
