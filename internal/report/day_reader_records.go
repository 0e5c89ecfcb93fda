package report

import (
	"cmp"
	"time"

	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/internal/calc"
)

// This file collects the day records for a report's period. A day record has the events of one day of UTC, in sections
// (pages) for each pool. A node stores the records of past days, and builds any others from the audit entries, which is
// slower. For example, a report from Monday 22:00 until now, on Thursday, uses:
//
//	Monday from 22:00   built, because it is only part of a day
//	Tuesday, Wednesday  stored
//	Thursday so far     the cache of the current days (addCurrentDays), or else built
//
// If a cluster hosts many customers, their reports all need the same short periods of the past, such as that Monday
// evening. A second cache (sharedDayRecords) builds those once for all customers.
//
// r.question.To is the end that the user asked for, or zero for none. r.Until is a result: how far the data reaches.

// openRecords opens the stored records of the period, and builds the records for the time before, between and after
// them.
func (r *dayReader) openRecords() error {
	coveredUntil := r.readFrom // r.records has the records up to this time
	end := r.endTime(r.source.Now)
	// A record's index is divided into groups of pools. A hosted customer needs only the groups with their own pools.
	groups := dayrecord.GroupMask(r.source.customerPools)
	for _, date := range r.source.daysWithRecord() {
		if date.Before(coveredUntil) || date.Add(calc.Day).After(end) {
			continue // the day is not entirely within the period
		}
		record, err := dayrecord.Open(r.source.dayRecordPath(date), &r.buffer, groups, r.wantsPage)
		if err != nil {
			continue // the day is built from the audit entries instead
		}
		// Remarks warn of flaws in the history, such as a restored backup. The report gets their text only by
		// rebuilding the day from the audit entries.
		if record.HasRemarks {
			record.Close()
			continue
		}
		// Fill the gap before this day. Append the open record even after an error, so that withDayReader closes it.
		before, err := r.buildRecords(coveredUntil, date)
		r.records = append(r.records, before...)
		r.records = append(r.records, record)
		coveredUntil = date.Add(calc.Day)
		r.Until = date.Add(calc.Day)
		if err := cmp.Or(err, r.reportProgress()); err != nil {
			return err
		}
	}
	return r.addRemainingRecords(coveredUntil)
}

// addRemainingRecords adds the records for the time after the last stored one. Normally coveredUntil is a midnight, and
// the cache of the current days has all the rest. But that cache can't start in the middle of a day. So a report from
// Wednesday 22:00 until now, which has no stored day, uses:
//
//	asked by           Wednesday from 22:00  Thursday so far
//	a hosted customer  the customers' cache  the cache of the current days
//	anybody else       built                 built, because addCurrentDays returns false
func (r *dayReader) addRemainingRecords(coveredUntil time.Time) error {
	midnight := coveredUntil.Add(calc.Day - time.Nanosecond).Truncate(calc.Day) // coveredUntil, rounded up
	if !r.isPastEnd(midnight) && r.canCacheForCustomers(coveredUntil, midnight) {
		before, err := r.buildRecords(coveredUntil, midnight)
		r.records = append(r.records, before...)
		coveredUntil = midnight
		if err != nil {
			return err
		}
	}
	includesNow := !r.isPastEnd(r.source.Now)
	if includesNow {
		// On success, addCurrentDays appends to r.records and sets r.Until.
		addedFromCache := r.source.Stats.addCurrentDays(r, coveredUntil)
		if addedFromCache {
			return r.stopErr // nil, unless the report was stopped meanwhile
		}
	}
	rest, err := r.buildRecords(coveredUntil, r.question.To)
	r.records = append(r.records, rest...)
	return err
}

// buildRecords builds the records of a period from its audit entries. A zero to means up to the last entry.
func (r *dayReader) buildRecords(from, to time.Time) (list []*dayrecord.Record, err error) {
	if !to.IsZero() && !from.Before(to) {
		return nil, nil
	}
	// The number of calls is not known in advance, so each moves the progress halfway to buildPercent: 25 %, 37 %, ...
	const buildPercent = 50
	donePercent := r.percentDone + max(buildPercent-r.percentDone, 0)/2
	span := core.Span{Pool: r.question.Pool, From: from, To: to}
	err = r.runSubreport(span, donePercent, func(part *reportRun) error {
		if r.canCacheForCustomers(from, to) {
			list, err = r.source.Stats.sharedDayRecords(part)
		} else {
			list, err = part.buildDayRecords(r)
		}
		r.Until = calc.Later(r.Until, part.Until)
		return err
	})
	if core.IsNoEntries(err) {
		// This is no error: a report can start at a snapshot of the seats that is older than the oldest audit entry.
		return nil, nil
	}
	return list, err
}

// buildDayRecords builds the records of the run's period from the audit entries. Unless reader is nil, the
// record of an unfinished last day has only the pages that reader wants.
func (r *reportRun) buildDayRecords(reader *dayReader) (list []*dayrecord.Record, err error) {
	builder, err := r.newDayBuilder(func(record *dayrecord.Record) error {
		list = append(list, record)
		return nil
	})
	if err != nil {
		return list, err
	}
	if err := builder.readNewEntries(); err != nil {
		return list, err
	}
	// The builder has passed on only the finished days, and builder.date is the midnight at which its current day
	// began. That day is empty if reading never reached the period (zero), or if the period ends at that very midnight.
	hasUnfinishedDay := !builder.date.IsZero() && !builder.date.Equal(r.question.To)
	if hasUnfinishedDay {
		list = append(list, builder.buildRecord(r.Until, reader))
	}
	return list, nil
}
