package web

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/remote"
	"github.com/licet/licet/internal/report/stats"
)

const (
	// maxCachedRecommendations limits the recommendations that a node caches. Each customer has separate ones.
	maxCachedRecommendations = 10 * contracts.MaxCustomers
	// CacheFactor sets how long a result is cached, as a multiple of the time that it took to compute.
	CacheFactor = 200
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
	// basis is the version of the settings, prices, pools and contracts that were used. See Options.Basis.
	basis           uint64
	recommendations []recommend.Recommendation
	err             error
	expires         time.Time
	duration        time.Duration
	// done is closed when the running computation ends. It is nil if none is running.
	done chan struct{}
}

// CachedRecommendations returns the recommendations for a product name, or for all products if it is empty. Unless
// wait is true, they may be slightly old or not ready. If there are none, it explains why on the page.
func (req *Request) CachedRecommendations(page *ui.Page, name string, wait bool) []recommend.Recommendation {
	basis := req.Basis(req.User.Customer)
	entry := req.recommendationCacheEntry(name)
	entry.mu.Lock()
	defer entry.mu.Unlock()
	if wait {
		// Let a running computation finish first. Its inputs may be old, in which case another starts below.
		req.ExtendDeadline(3 * ReportTimeout) // enough for both waits and the rest of the page
		entry.await(req.Ctx, ReportTimeout)
	}
	inputsChanged := entry.basis != basis
	outdated := inputsChanged || !time.Now().Before(entry.expires)
	if entry.done == nil && outdated {
		entry.done = make(chan struct{})
		go entry.recompute(req, name, basis)
		if wait {
			entry.await(req.Ctx, ReportTimeout)
		} else if inputsChanged && entry.duration < overviewWait {
			entry.await(req.Ctx, overviewWait)
		}
	}
	switch {
	case entry.basis != basis:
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

// recommendationCacheEntry returns the entry for a product and the user's scope. It adds an empty one if there is none.
func (req *Request) recommendationCacheEntry(product string) *cacheEntry {
	key := fmt.Sprintln(req.User.Role, req.User.Site, "/", req.User.Customer, "/",
		req.User.Only, "/", req.User.Vendor, "/", product)
	created := new(cacheEntry)
	if existing, found, _ := req.recommendations.PeekOrAdd(key, created); found {
		return existing
	}
	return created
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
// Reports on all products take turns through recommendMu. Hosted customers skip that lock: a customer may have to wait
// for their own quota of reports, and would hold up everybody else meanwhile.
func (e *cacheEntry) recompute(req *Request, name string, basis uint64) {
	allProducts := name == ""
	if allProducts && req.User.Customer == "" {
		req.recommendMu.Lock()
		defer req.recommendMu.Unlock()
	}
	ctx, cancel := req.WithTimeoutOrStop(context.WithoutCancel(req.Ctx), computeTimeout)
	defer cancel()
	began := time.Now()
	question := report.Question{Kind: "verdict", Span: core.Span{Product: name}}
	ignoreProgress := func(int) {}
	result, err := remote.Ask(ctx, req.Client, question, ignoreProgress, LocalRead)
	e.mu.Lock()
	defer e.mu.Unlock()
	close(e.done)
	e.recommendations = nil
	if result != nil {
		e.recommendations = result.Recommendations
	}
	e.basis = basis
	e.err = err
	e.done = nil
	e.duration = time.Since(began)
	e.expires = time.Now()
	worthCaching := err == nil && (allProducts || e.duration > quickComputation)
	if worthCaching {
		e.expires = e.expires.Add(min(CacheFactor*e.duration, Day))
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
