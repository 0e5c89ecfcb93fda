package report

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/audit"
)

// hourReader collects the hourly statistics for a report. It takes whole hours from the stored files, and computes
// the rest from the recent changes in memory or from the audit entries.
type hourReader struct {
	*reportRun
	// wantedLevels are the levels that the report asked for. sourceLevel maps each to the level that it is read from,
	// and storedLevels combines those.
	wantedLevels, storedLevels Level
	sourceLevel                [perSiteProduct + 1]Level
	visit                      func(*Hour)
	relabelled                 Hour
	recent                     *recentChanges
	// position is the time up to which the hours have been visited.
	position time.Time
	// entriesFrom is the time from which the audit entries show who had seats, and trailComplete is true if none has
	// been deleted. Both are valid once trailChecked is true.
	entriesFrom                 time.Time
	trailComplete, trailChecked bool
	// notedMixed is true once the report has a note about errMixedSum.
	notedMixed bool
}

// visitHours visits the hourly statistics from a time to the report's end, except hours that overlap a gap. Each
// series is visited in order of time. The Hour is valid only during the call.
func (r *reportRun) visitHours(from time.Time, levels Level, visit func(*Hour)) error {
	reader := &hourReader{reportRun: r, wantedLevels: levels, visit: visit, position: from}
	reader.recent = r.source.Figures.recentOf(r.source, r.question.Pool)
	for level := range levels.all {
		reader.sourceLevel[level] = sourceLevelFor(level, r.question.Span)
		reader.storedLevels |= reader.sourceLevel[level]
	}
	days := reader.usableDays()
	for i, date := range days {
		r.percent = 100 * i / len(days)
		if err := cmp.Or(reader.visitDay(date), r.yield()); err != nil {
			return err
		}
	}
	if r.isPastEnd(reader.position) {
		r.Until = reader.position
		return nil
	}
	return reader.compute(r.question.To)
}

// sourceLevelFor returns the stored level that has a level's statistics, once they are limited to a span's pool or
// product.
func sourceLevelFor(level Level, span Span) Level {
	switch {
	case level == PerPool && span.Product != "", level == PerProduct && span.Pool != "":
		return PerPoolProduct
	case level == PerSite && span.Pool != "":
		return sourceLevelFor(PerPool, span)
	case level == PerSite && span.Product != "":
		return perSiteProduct
	}
	return level
}

// usableDays lists the stored days that the report can use.
func (r *hourReader) usableDays() (list []time.Time) {
	if r.recent.covers(r.position) && !r.recent.complete {
		return nil
	}
	for _, date := range storedDays(r.source.Path) {
		if date.Add(day).After(r.position) && !r.isPastEnd(date) {
			list = append(list, date)
		}
	}
	return list
}

// visitDay visits the hours of a stored day. It skips a file that it can't use, and that day is then computed from
// the audit entries if they still exist.
func (r *hourReader) visitDay(date time.Time) error {
	// Without a node, audit entries come first, because they can be verified.
	if r.source.Last == 0 && r.entriesCover(date) {
		return nil
	}
	stored, err := r.readDay(date)
	if errors.Is(err, errMixedSum) {
		if !r.entriesCover(date) && !r.notedMixed {
			r.notedMixed = true
			r.notef("the report leaves out days whose audit entries were deleted%s; run it for each pool separately",
				r.unlessCustomer(" and whose totals include pools that you may not see"))
		}
		return nil
	}
	if err != nil {
		if !r.entriesCover(date) {
			r.notef("the statistics of %s can't be read%s", date.Format(time.DateOnly), r.unlessCustomer(": "+err.Error()))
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
	r.noteStart(from)
	r.addRemarks(stored.Remarks, from, to)
	stored.visitHours(from, to, r.emit)
	r.position = to
	return nil
}

// usablePeriod returns the part of a day that the report takes from its file. If the report starts or ends within an
// hour, that hour is left to be computed, or is counted whole if that is no longer possible.
func (r *hourReader) usablePeriod(stored *storedDay) (from, to time.Time) {
	widenedNote := "the audit entries of %s were deleted, so the report counts that whole hour"
	canSplit := r.canCompute
	if r.source.ownPools != nil && r.source.State.HostsSeveralCustomers() {
		// Splitting an hour from the audit trail would make one customer read the entries of all.
		widenedNote = "the report counts the whole hour of %s"
		canSplit = r.recent.covers
	}
	from = stored.From
	to = stored.To
	if r.position.After(from) && r.position.Before(to) {
		from = ceilHour(r.position)
		if from.After(r.position) && !canSplit(r.position) {
			from = later(stored.From, r.position.Truncate(time.Hour))
			r.notef(widenedNote, formatTime(r.position))
		}
	}
	if end := r.question.To; !end.IsZero() && end.Before(to) && end.After(from) {
		to = end.Truncate(time.Hour)
		if to.Before(end) && !canSplit(to) {
			to = ceilHour(end)
			r.notef(widenedNote, formatTime(end))
		}
	}
	if !r.position.Before(stored.To) || r.isPastEnd(from) {
		return to, to
	}
	return from, to
}

// fillUpTo computes the hours between the position and the next stored hour, or else notes a gap.
func (r *hourReader) fillUpTo(to time.Time) error {
	switch {
	case !r.position.Before(to):
	case r.canCompute(to.Add(-time.Millisecond)):
		return r.compute(to)
	case !r.From.IsZero():
		r.noteMissing(to)
	}
	return nil
}

func (r *hourReader) noteMissing(to time.Time) {
	r.addGapf(r.position, to.Add(-time.Millisecond),
		"this node has no figures from %s to %s; the report leaves that time out. Another node may have them",
		formatTime(r.position), formatTime(to))
}

func (r *hourReader) canCompute(from time.Time) bool {
	return r.recent.covers(from) || r.entriesCover(from)
}

// entriesCover reports whether the audit entries show who had seats at a time.
func (r *hourReader) entriesCover(at time.Time) bool {
	if !r.trailChecked {
		r.trailChecked = true
		first, _ := r.source.firstEntry() // whoever goes on to read the audit entries reports the error
		r.trailComplete = first != nil && first.FirstSeq() == 1
		if first != nil && !r.trailComplete {
			for _, snapshot := range audit.Saves(r.source.Path) {
				if snapshot.Row+1 >= first.FirstSeq() && r.entriesFrom.IsZero() {
					r.entriesFrom = timeFromMs(snapshot.Dated(r.source.Setbacks).WallMs)
				}
			}
		}
	}
	return r.trailComplete || !r.entriesFrom.IsZero() && !at.Before(r.entriesFrom)
}

// compute computes and visits the hours up to a time, or up to the report's end if to is zero.
func (r *hourReader) compute(to time.Time) (err error) {
	part := &reportRun{source: r.source, question: r.question, percent: r.percent, unitPools: r.unitPools}
	part.question.From = r.position
	part.question.To = to
	aggregator := &Aggregator{Span: part.question.Span, levels: r.storedLevels, covers: r.source.Covers, afterHour: func(time.Time) error { return r.yield() }}
	if r.recent.covers(r.position) && !part.isPastEnd(r.recent.from) {
		r.noteStart(later(r.position, r.recent.from))
		r.addRemarks(r.recent.remarks, r.position, to)
		aggregator.visit = r.emit
		r.recent.feed(aggregator)
		r.Until = part.endTime(later(r.source.Now, r.recent.end))
		r.poolFound = r.poolFound || r.recent.hasPool(r.question.Pool)
	} else {
		err = r.computeFromEntries(part, aggregator)
		hasStoredHours := !r.From.IsZero() || !to.Equal(r.question.To)
		if isNoEntries(err) && hasStoredHours {
			r.Until = r.position
			return nil
		}
	}
	if err == nil {
		err = aggregator.finish(r.Until)
	}
	r.position = r.Until
	return err
}

func (r *hourReader) computeFromEntries(part *reportRun, aggregator *Aggregator) error {
	if err := part.seek(r.position); err != nil {
		return err
	}
	if !r.From.IsZero() {
		// The stored statistics cover the earlier time, so drop the remarks about where the audit trail begins.
		part.remarks = nil
		if part.From.After(r.position) {
			r.noteMissing(part.From)
		}
	}
	r.noteStart(part.From)
	aggregator.visit = func(hour *Hour) {
		if !part.gaps.overlap(hour.From, hour.To) {
			r.emit(hour)
		}
	}
	part.source.Yield = func(percent int) error {
		r.percent = max(r.percent, percent)
		return cmp.Or(r.yield(), aggregator.err)
	}
	err := part.readEvents(aggregator.addEvent)
	r.addRemarks(part.remarks, r.position.Truncate(r.question.Step()), time.Time{})
	r.Rows += part.Rows
	r.Until = part.Until
	r.poolFound = r.poolFound || part.poolFound
	return err
}

// noteStart notes the first time that the report covers.
func (r *hourReader) noteStart(at time.Time) {
	if r.From.IsZero() {
		r.From = at
	}
}

// addRemarks adds the remarks that overlap a period to the report.
func (r *hourReader) addRemarks(list []remark, from, to time.Time) {
	for _, remark := range list {
		if remark.overlaps(from, to) {
			r.addRemark(remark)
		}
	}
}

// errMixedSum means that a stored sum includes both pools that the user may see and others.
var errMixedSum = errors.New("the sum includes other pools")

// readDay reads a stored day's series that belong in the report. A user who may see only some pools gets a sum only
// if they may see all pools in it.
func (r *hourReader) readDay(date time.Time) (*storedDay, error) {
	levels := r.storedLevels
	covers := r.source.Covers
	own := r.source.ownPools
	if covers != nil && levels&sumLevels != 0 {
		// The series of all single pools show which pools each sum includes.
		levels |= PerPool | PerPoolProduct
		own = nil
	}
	scope := sumVisibility{covers, map[Label]bool{}, map[Label]bool{}}
	stored, err := r.source.Figures.readDay(r.source.Path, date, levels, own, func(label *Label) bool {
		if r.question.Pool != "" && label.Pool != r.question.Pool {
			return false
		}
		visible := scope.check(label)
		r.poolFound = r.poolFound || visible
		return visible && label.Level&r.storedLevels != 0 && (r.question.Product == "" || label.Product == r.question.Product)
	})
	if err != nil || covers == nil {
		return stored, err
	}
	stored.series = slices.DeleteFunc(stored.series, func(series Series) bool { return series.Level&sumLevels != 0 && !scope.hasVisible[series.Label] })
	if slices.ContainsFunc(stored.series, func(series Series) bool { return scope.hasHidden[series.Label] }) {
		return nil, errMixedSum
	}
	return stored, nil
}

// sumVisibility tracks which sums include pools that the user may see, and which include hidden pools.
type sumVisibility struct {
	covers                func(*fsmpb.Pool, time.Time) bool
	hasVisible, hasHidden map[Label]bool
}

// check reports whether the user may see a label's pool, and notes that for the sums that include the pool.
func (s sumVisibility) check(label *Label) bool {
	if s.covers == nil || label.Level&sumLevels != 0 {
		return true
	}
	pool := &fsmpb.Pool{Name: label.Pool, Site: label.Site, Contract: label.Contract}
	visible := s.covers(pool, timeFromMs(label.createdMs))
	for _, sum := range labelsOf(&fsmpb.PoolRecord{Pool: pool}, label.Product)[1:] {
		s.hasVisible[sum] = s.hasVisible[sum] || visible
		s.hasHidden[sum] = s.hasHidden[sum] || !visible
	}
	return visible
}

// emit visits an hour once for each wanted level that is read from the hour's level.
func (r *hourReader) emit(hour *Hour) {
	if r.gaps.overlap(hour.From, hour.To) {
		return
	}
	r.monitored.add(hour)
	for level := range r.wantedLevels.all {
		switch {
		case r.sourceLevel[level] != hour.Level:
		case level == hour.Level:
			r.visit(hour)
		default:
			r.relabelled = *hour
			r.relabelled.Level = level
			switch level {
			case PerSite:
				r.relabelled.Label = Label{Level: level, Site: hour.Site, Product: hour.Product}
			case PerProduct:
				r.relabelled.Label = Label{Level: level, Product: hour.Product}
			}
			r.visit(&r.relabelled)
		}
	}
}
