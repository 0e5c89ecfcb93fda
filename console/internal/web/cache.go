package web

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/stats"
)

const (
	// maxCachedRecommendations limits the recommendations that a node caches. Each customer has separate ones.
	maxCachedRecommendations = 10 * contracts.MaxCustomers
	// CacheTimeFactor sets how long a result is cached, as a multiple of the time that it took to compute.
	CacheTimeFactor = 200
	// quickComputation is the time up to which a single product's recommendation isn't worth caching.
	quickComputation = 200 * time.Millisecond
	// computeTimeout limits one computation.
	computeTimeout = 30 * time.Minute
	// overviewWait is how long the overview waits for a computation, if the previous one took less time.
	overviewWait = time.Second
)

// cacheEntry has the recommendations for one product or for all, as users with one scope see them. Computing them can
// take seconds, which is too slow for the overview.
type cacheEntry struct {
	mu sync.Mutex
	// inputsVersion identifies the inputs from which the recommendations were computed. The inputs are the settings,
	// prices, pools and contracts.
	inputsVersion   uint64
	recommendations []recommend.Recommendation
	err             error
	expires         time.Time
	lastComputeTime time.Duration
	// done is closed when the running computation ends. It is nil if none is running.
	done chan struct{}
}

// CachedRecommendations returns the recommendations for a product, or for all products if it is empty. Unless
// wait is true, they may be slightly old or not ready. If there are none, it explains why on the page.
func (req *Request) CachedRecommendations(page *ui.Page, product string, wait bool) []recommend.Recommendation {
	inputsVersion := req.InputsVersion(req.User.Customer)
	key := fmt.Sprintln(req.User.Role, req.User.Site, "/", req.User.Customer, "/",
		req.User.Only, "/", req.User.Vendor, "/", product)
	entry := peekOrAdd(req.recommendationCache, key, new(cacheEntry))
	entry.mu.Lock()
	defer entry.mu.Unlock()
	if wait {
		req.ExtendDeadline(3 * ReportTimeout) // enough for both waits and the rest of the page
		// Let a running computation finish first. Its inputs may be old, in which case another one is needed.
		entry.await(req.Ctx, ReportTimeout)
	}
	switch started := entry.startIfOutdated(req, product, inputsVersion); {
	case started && wait:
		entry.await(req.Ctx, ReportTimeout)
	case started && entry.inputsVersion != inputsVersion && entry.lastComputeTime < overviewWait:
		// An expired result can be shown meanwhile, but one from other inputs can't, so wait briefly.
		entry.await(req.Ctx, overviewWait)
	}
	switch {
	case entry.inputsVersion != inputsVersion: // there is no result for the current inputs yet
		page.Callout = &ui.Callout{Title: "licet is calculating its recommendations.", Text: "Check again in a moment."}
	case entry.err != nil:
		page.Callout = &ui.Callout{
			Title: "No recommendation is available at the moment.",
			Text:  ui.ErrorMessage(entry.err),
		}
	default:
		return entry.recommendations
	}
	return nil
}

// startIfOutdated starts a computation, unless the result is up to date or a computation is already running.
func (e *cacheEntry) startIfOutdated(req *Request, product string, inputsVersion uint64) (started bool) {
	upToDate := e.inputsVersion == inputsVersion && time.Now().Before(e.expires)
	if upToDate || e.done != nil {
		return false
	}
	e.done = make(chan struct{})
	go e.recompute(req, product, inputsVersion)
	return true
}

// peekOrAdd returns a cache's value for a key. If there is none, it adds and returns created.
func peekOrAdd[T any](cache *lru.Cache[string, *T], key string, created *T) *T {
	existing, _, _ := cache.PeekOrAdd(key, created)
	return cmp.Or(existing, created)
}

// await waits for a running computation. The caller holds the lock, which is released during the wait.
func (e *cacheEntry) await(ctx context.Context, limit time.Duration) {
	if done := e.done; done != nil {
		e.mu.Unlock()
		defer e.mu.Lock()
		select {
		case <-done:
		case <-ctx.Done():
		case <-time.After(limit):
		}
	}
}

// recompute computes the recommendations (the report "verdict") in the background, even after the request has ended.
//
// Reports on all products are expensive, so allProductsReportMu lets only one run at a time. The customers that a
// vendor hosts on its cluster skip that lock. Their reports may have to wait for a quota, and would hold up everybody
// else.
func (e *cacheEntry) recompute(req *Request, product string, inputsVersion uint64) {
	if product == "" && req.User.Customer == "" {
		req.allProductsReportMu.Lock()
		defer req.allProductsReportMu.Unlock()
	}
	ctx, cancel := req.WithTimeoutOrStop(context.WithoutCancel(req.Ctx), computeTimeout)
	defer cancel()
	began := time.Now()
	question := report.Question{Kind: "verdict", Product: product}
	result, err := req.Report(ctx, question)
	e.mu.Lock()
	defer e.mu.Unlock()
	close(e.done)
	e.recommendations = nil
	if result != nil {
		e.recommendations = result.Recommendations
	}
	e.inputsVersion = inputsVersion
	e.err = err
	e.done = nil
	e.lastComputeTime = time.Since(began)
	e.expires = time.Now() // by default, the next request computes again
	if err == nil && (product == "" || e.lastComputeTime > quickComputation) {
		e.expires = e.expires.Add(min(CacheTimeFactor*e.lastComputeTime, Day))
	}
}

// PoolChart is the recent usage of a pool, or of one of its products if that is closer to its limit.
type PoolChart struct {
	Total stats.Point
	Hours []stats.Point
	Unit  string
}

// PoolCharts are the overview's cached charts for users with one scope.
type PoolCharts struct {
	Charts  []PoolChart
	Err     error
	Expires time.Time
}
