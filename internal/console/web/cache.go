package web

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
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
	entry := req.recommendationCacheEntry(product)
	entry.mu.Lock()
	defer entry.mu.Unlock()
	if wait {
		entry.refreshAndWait(req, product, inputsVersion)
	} else {
		entry.refreshInBackground(req, product, inputsVersion)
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

// refreshAndWait brings the entry up to date, and waits for the result. The caller holds the lock.
func (e *cacheEntry) refreshAndWait(req *Request, product string, inputsVersion uint64) {
	req.ExtendDeadline(3 * ReportTimeout) // enough for both waits and the rest of the page
	// Let a running computation finish first. Its inputs may be old, in which case another one is needed.
	e.await(req.Ctx, ReportTimeout)
	if started := e.startIfOutdated(req, product, inputsVersion); started {
		e.await(req.Ctx, ReportTimeout)
	}
}

// refreshInBackground starts to bring the entry up to date. An expired result can be shown meanwhile, but one from
// other inputs can't. In that case it waits briefly, if the computation is usually quick. The caller holds the lock.
func (e *cacheEntry) refreshInBackground(req *Request, product string, inputsVersion uint64) {
	inputsChanged := e.inputsVersion != inputsVersion
	started := e.startIfOutdated(req, product, inputsVersion)
	if started && inputsChanged && e.lastComputeTime < overviewWait {
		e.await(req.Ctx, overviewWait)
	}
}

// startIfOutdated starts a computation, unless the result is up to date or a computation is already running.
func (e *cacheEntry) startIfOutdated(req *Request, product string, inputsVersion uint64) (started bool) {
	upToDate := e.inputsVersion == inputsVersion && time.Now().Before(e.expires)
	running := e.done != nil
	if upToDate || running {
		return false
	}
	e.done = make(chan struct{})
	go e.recompute(req, product, inputsVersion)
	return true
}

// recommendationCacheEntry returns the entry for a product and the user's scope. It adds an empty one if there is none.
func (req *Request) recommendationCacheEntry(product string) *cacheEntry {
	key := fmt.Sprintln(req.User.Role, req.User.Site, "/", req.User.Customer, "/",
		req.User.Only, "/", req.User.Vendor, "/", product)
	created := new(cacheEntry)
	if existing, found, _ := req.recommendationCache.PeekOrAdd(key, created); found {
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
//
// Reports on all products are expensive, so allProductsReportMu lets only one run at a time. The customers that a
// vendor hosts on its cluster skip that lock. Their reports may have to wait for a quota, and would hold up everybody
// else.
func (e *cacheEntry) recompute(req *Request, product string, inputsVersion uint64) {
	allProducts := product == ""
	if allProducts && req.User.Customer == "" {
		req.allProductsReportMu.Lock()
		defer req.allProductsReportMu.Unlock()
	}
	ctx, cancel := req.WithTimeoutOrStop(context.WithoutCancel(req.Ctx), computeTimeout)
	defer cancel()
	began := time.Now()
	question := report.Question{Kind: "verdict", Span: core.Span{Product: product}}
	ignoreProgress := func(int) {}
	result, err := remote.Ask(ctx, req.Client, question, ignoreProgress, LocalRead)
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
	worthCaching := err == nil && (allProducts || e.lastComputeTime > quickComputation)
	if worthCaching {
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

// ReadContract returns a contract. If the user may not read contracts, the result has only the ID, and its revision
// is 0.
func (req *Request) ReadContract(id string) (*apiv1.Contract, error) {
	if !req.HasRight(roles.MayReadContracts) {
		return &apiv1.Contract{ID: id}, nil
	}
	resp, err := req.Client.Contract(req.Ctx, id, LocalRead)
	if err != nil {
		return nil, err
	}
	return &resp.Value, nil
}

// ContractOrShowChooser returns the contract in the query, for a form that creates something. If there is none, it
// responds with a choice of contracts or a redirect, and returns nil.
func (req *Request) ContractOrShowChooser() (*apiv1.Contract, error) {
	if id := strings.TrimSpace(req.Query.Get("contract")); id != "" {
		return req.ReadContract(id)
	}
	page := &ui.Page{Title: "Choose a contract"}
	if !req.HasRight(roles.MayReadContracts) {
		page.Filter = &ui.Form{Button: "Continue"}
		page.Filter.AddText("contract", "Contract ID", new(string))
		req.Render(page)
		return nil, nil
	}
	query := client.ContractPage{After: req.Query.Get("after"), Limit: RowsPerPage}
	resp, err := req.Client.Contracts(req.Ctx, query, LocalRead)
	if err != nil {
		return nil, err
	}
	if all := resp.Value.Contracts; len(all) == 1 && !req.Query.Has("after") {
		_, err = req.Redirect(req.URLWith("contract", all[0].ID))
		return nil, err
	}

	table := page.AddTable("Contracts", "No contract is loaded yet.", "Contract", "Customer")
	for _, contract := range resp.Value.Contracts {
		table.AddRow(ui.Cell{Text: contract.ID, URL: req.URLWith("contract", contract.ID)}, contract.Customer)
	}
	table.Actions = slices.Concat(pagingLinks(req, "after", resp.Value.Next), req.LoadContractLink())
	req.Render(page)
	return nil, nil
}

// AllContracts returns the contracts that the user may read.
func (req *Request) AllContracts() (all []apiv1.Contract, err error) {
	if !req.HasRight(roles.MayReadContracts) {
		return nil, nil
	}
	page := client.ContractPage{Limit: MaxListLimit}
	for {
		resp, err := req.Client.Contracts(req.Ctx, page, LocalRead)
		if err != nil {
			return nil, err
		}
		all = append(all, resp.Value.Contracts...)
		page.After = resp.Value.Next
		if page.After == "" {
			return all, nil
		}
	}
}

// AllPools returns the pools that the user may list.
func (req *Request) AllPools() (all []apiv1.Pool, err error) {
	if !req.HasRight(roles.MayList) {
		return nil, nil
	}
	page := client.PoolPage{Limit: MaxListLimit}
	for {
		resp, err := req.Client.Pools(req.Ctx, page, LocalRead)
		if err != nil {
			return nil, err
		}
		all = append(all, resp.Value.Pools...)
		page.After = resp.Value.Next
		if page.After == "" {
			return all, nil
		}
	}
}

// MaxListLimit is the largest number of items that the API returns at once.
const MaxListLimit = 1000
