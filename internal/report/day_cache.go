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
// records of past periods that have no such file. Where a vendor hosts many customers on one cluster, each customer's
// report would otherwise read the same entries again. day_cache_current.go caches the period that ends now.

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
	// setbackCount is how often the cluster's clock has been set back, which changes the times of earlier entries.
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
