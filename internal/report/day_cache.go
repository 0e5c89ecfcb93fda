package report

import (
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/stats"
)

// A day record summarises one day's audit entries for reports, and is normally stored in a file. This file caches the
// records that are not stored, such as today's, so that reports don't read the same entries again and again. That
// matters most where a vendor hosts many customers on one cluster. There are two caches: cachedPeriod for periods in
// the past, and currentDays for the period that ends now.
//
// Setting the cluster's clock back changes the times of earlier entries. So each cache notes the number of such
// setbacks, and is valid only while that number stays the same.

const (
	// maxCachedSpan is the longest period whose records are cached together.
	maxCachedSpan = 2 * calc.Day
	// maxCachedPeriods bounds HourlyStats.periodCache.
	maxCachedPeriods = 16
	// lockAttempts is how often a hosted customer's report tries to lock currentDays.
	lockAttempts = 300
	// lockWait is how long each attempt waits.
	lockWait = 100 * time.Millisecond
)

// ClearCaches empties the caches that reports share. Erasing a person requires that, because day records have names.
func (h *HourlyStats) ClearCaches() {
	cache, _ := lru.New[periodKey, *cachedPeriod](maxCachedPeriods) // it fails only for sizes below one
	// A report that is still running adds to the old cache, so erased names don't come back.
	h.periodCache.Store(cache)
	h.currentDays.Store(nil)
	h.levelCache.Purge()
}

// periodKey identifies a past period for which no stored record can be used: the first day of the audit trail, a day
// with a gap, or a part of a day. Many hosted customers ask for the same periods.
type periodKey struct {
	fromMs, toMs int64
	setbackCount int
}

type cachedPeriod struct {
	records []*dayrecord.Record
	remarks []core.Remark
	until   time.Time
}

func (s Source) askedByHostedCustomer() bool { return s.customerPools != nil }

// canCacheForCustomers reports whether the records of a period should be built once for all hosted customers.
func (r *dayReader) canCacheForCustomers(from, to time.Time) bool {
	source := r.source
	if !source.askedByHostedCustomer() || source.Stats == nil {
		return false
	}
	hasCacheableLength := from.Before(to) && to.Sub(from) <= maxCachedSpan
	return hasCacheableLength && to.Before(source.State.Clock().Wall())
}

// sharedDayRecords returns the day records of a run's period, for the pools of all customers. It builds them only
// once. It also sets the run's remarks and Until, as if the run had read the entries itself.
func (h *HourlyStats) sharedDayRecords(run *reportRun) ([]*dayrecord.Record, error) {
	cache := h.periodCache.Load()
	key := periodKey{run.question.From.UnixMilli(), run.question.To.UnixMilli(), len(run.source.ClockSetbacks)}
	cached, known := cache.Get(key)
	if !known {
		span := core.Span{From: run.question.From, To: run.question.To}
		sharedRun := &reportRun{source: run.source.unrestricted(run.reportProgress), question: Question{Span: span}}
		list, err := sharedRun.buildDayRecords(nil)
		if err != nil {
			return nil, err
		}
		cached = &cachedPeriod{list, sharedRun.remarks, sharedRun.Until}
		cache.Add(key, cached)
	}
	run.remarks = cached.remarks
	run.Until = cached.until
	return cached.records, nil
}

// unrestricted returns the source without anything that depends on the user, for results that all users share.
func (s Source) unrestricted(pauseOrStop func() error) Source {
	return Source{
		Path:          s.Path,
		LastSeq:       s.LastSeq,
		Now:           s.Now,
		ClockSetbacks: s.ClockSetbacks,
		Stats:         s.Stats,
		OnProgress:    func(int) error { return pauseOrStop() },
	}
}

// currentDays caches the records of the last day or two, which are not stored yet. Each report continues where the
// previous one stopped, so that a node reads today's audit entries only once.
type currentDays struct {
	from         time.Time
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
		// Don't count these entries towards the next report.
		current.builder.Rows = 0
	}
}

// WarmCaches fills the caches that all hosted customers share, so that the first customer needn't wait for that.
// It does so by running the reports of a customer without pools. source is as for UpdateToday.
func (h *HourlyStats) WarmCaches(source Source, view *fsm.View) {
	const noSuchCustomer = "\x00"
	source.Stats = h
	source.State = view.ForCustomer(noSuchCustomer)
	source.MaySeePool = func(*fsmpb.Pool, time.Time) bool { return false }
	questions := []Question{
		{Kind: "usage", SplitBy: string(stats.ByPool)},
		{Kind: "usage", SplitBy: string(stats.ByProduct)},
		{Kind: "denials"},
	}
	for _, q := range questions {
		q.From = core.YearBefore(source.Now)
		_, _ = source.Answer(q) // a customer's report will return the same error
	}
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

// currentDaysFrom returns the cached records that start at a time, and replaces the cache if it has others.
func (h *HourlyStats) currentDaysFrom(from time.Time, source Source) *currentDays {
	current := h.currentDays.Load()
	if current == nil || !current.from.Equal(from) || current.setbackCount != len(source.ClockSetbacks) {
		current = newCurrentDays(from, source)
		h.currentDays.Store(current)
	}
	return current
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
