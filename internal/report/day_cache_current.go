package report

import (
	"time"

	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/internal/calc"
)

// A day record summarises one day's audit entries for reports. This file caches the newest records. That matters most
// where a vendor hosts many customers on one cluster, whose reports all read the same audit trail.

// currentDays caches the records of the last day or two, which are not stored yet. Each report continues where the
// previous one stopped, so that a node reads today's audit entries only once.
type currentDays struct {
	from time.Time
	// setbackCount is how often the cluster's clock had been set back. Another setback changes the times of earlier
	// entries, and so invalidates the cache.
	setbackCount int
	// semaphore guards the fields below. Unlike with a mutex, a wait for it can time out.
	semaphore chan struct{}
	// builder has the unfinished day. It is nil before the first update and after a failed one.
	builder          *dayBuilder
	finishedDays     []*dayrecord.Record
	lastUpdateFailed bool
}

func newCurrentDays(from time.Time, source Source) *currentDays {
	return &currentDays{from: from, setbackCount: len(source.ClockSetbacks), semaphore: make(chan struct{}, 1)}
}

// addCurrentDays gives a reader the cached records from a time until now, and reports whether it could. h may be nil.
func (h *HourlyStats) addCurrentDays(reader *dayReader, from time.Time) bool {
	if h == nil || !reader.canUseCurrentDays(from) {
		return false
	}
	// If the cache is busy, a report normally reads the entries itself. A hosted customer's report waits instead,
	// because it would have to read the entries of all customers.
	waits := 0
	if reader.source.askedByHostedCustomer() {
		waits = lockAttempts
	}
	current := h.currentDaysFrom(from, reader.source)
	if !current.tryLock(waits, reader.reportProgress) {
		return false
	}
	defer current.unlock()
	if !current.update(reader.source.unrestricted(reader.reportProgress)) {
		return false
	}
	builder := current.builder
	reader.records = append(reader.records, current.finishedDays...)
	reader.records = append(reader.records, builder.buildRecord(builder.Until, reader))
	reader.Until = builder.Until
	// Count the newly read entries for this report alone, and keep no reference to the report in the cache.
	reader.Rows += builder.Rows
	builder.Rows = 0
	builder.source = Source{}
	return true
}

// canUseCurrentDays reports whether the records from a time until now can be cached. The time must be recent, and be
// midnight. For a hosted customer, it can also be the time at which the cluster was created.
func (r *dayReader) canUseCurrentDays(from time.Time) bool {
	if from.After(r.source.Now) || r.source.Now.Sub(from) > maxCachedSpan {
		return false
	}
	if from.Equal(from.Truncate(calc.Day)) {
		return true
	}
	return r.source.askedByHostedCustomer() && from.Equal(r.clusterCreated)
}

// currentDaysFrom returns the cached records that start at a time, and replaces the cache if it has others.
func (h *HourlyStats) currentDaysFrom(from time.Time, source Source) *currentDays {
	current := h.currentDays.Load()
	if current == nil || !current.from.Equal(from) || current.setbackCount != len(source.ClockSetbacks) {
		current = newCurrentDays(from, source)
		h.currentDays.Store(current)
	}
	return current
}

// UpdateToday adds the new audit entries to today's record. Otherwise a hosted customer's report would first have to
// read what all customers have done since the last report. The audit files must have all entries up to source.LastSeq,
// and source.Now must be that entry's time.
func (h *HourlyStats) UpdateToday(source Source) {
	h.currentDays.CompareAndSwap(nil, newCurrentDays(source.Now.UTC().Truncate(calc.Day), source))
	current := h.currentDays.Load()
	if current == nil {
		return // ClearCaches has run in between
	}
	isOutdated := current.setbackCount != len(source.ClockSetbacks) || source.Now.Sub(current.from) > maxCachedSpan
	if isOutdated {
		return // the next report replaces the cache
	}
	if !current.tryLockNow() {
		return
	}
	defer current.unlock()
	isBehind := current.builder == nil || current.lastEntryRead() < source.LastSeq
	// After a failure, the next report tries again and reports the error.
	if current.lastUpdateFailed || !isBehind {
		return
	}
	updated := current.update(source)
	if updated {
		// Rows tells a report how many entries were read for it, and these were read for no report.
		current.builder.Rows = 0
	}
}

// update reads the new audit entries. It returns false after an error, or if the history has a flaw such as a gap. The
// report then reads the entries itself, and reports the problem.
func (c *currentDays) update(source Source) bool {
	err := c.feedBuilder(source)
	c.lastUpdateFailed = err != nil || len(c.builder.remarks) > 0 // each remark describes a flaw
	if c.lastUpdateFailed {
		c.builder = nil
		c.finishedDays = nil
	}
	return !c.lastUpdateFailed
}

// feedBuilder passes the new audit entries to the builder, which it first creates if necessary.
func (c *currentDays) feedBuilder(source Source) (err error) {
	if c.builder == nil {
		run := &reportRun{source: source, question: Question{Span: core.Span{From: c.from}}}
		c.builder, err = run.newDayBuilder(func(record *dayrecord.Record) error {
			c.finishedDays = append(c.finishedDays, record)
			return nil
		})
		if err != nil {
			return err
		}
	} else if source.LastSeq <= c.lastEntryRead()+maxEntriesBehind {
		// Only a few entries are new. Read them all even if this report is cancelled, because an error discards the
		// builder, and the next report would have to read the whole day.
		source.OnProgress = func(int) error { return nil }
	}
	c.builder.source = source
	return c.builder.readNewEntries()
}

func (c *currentDays) lastEntryRead() uint64 { return c.builder.ledger.LastSeq }

// tryLock waits for the lock up to the given number of times, and stops early if pauseOrStop fails. It doesn't wait for
// ever, because the report that has the lock may be blocked by a slow client.
func (c *currentDays) tryLock(waits int, pauseOrStop func() error) bool {
	for ; waits > 0 && pauseOrStop() == nil; waits-- {
		select {
		case c.semaphore <- struct{}{}:
			return true
		case <-time.After(lockWait):
		}
	}
	return c.tryLockNow()
}

// tryLockNow takes the lock if it is free.
func (c *currentDays) tryLockNow() bool {
	select {
	case c.semaphore <- struct{}{}:
		return true
	default:
		return false
	}
}

func (c *currentDays) unlock() { <-c.semaphore }
