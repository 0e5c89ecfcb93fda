package overview

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/pages/reportpages"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/remote"
	"github.com/licet/licet/internal/report/stats"
)

// This file adds usage to the console's overview page: tiles with the current numbers, and charts of the "tightest"
// pools, which are those that have recently come closest to running out of seats.

const (
	// minChartCacheTime is the shortest time that the overview's charts are cached.
	minChartCacheTime = time.Minute
	// chartWait is how long a page waits for new charts.
	chartWait = 100 * time.Millisecond
	// maxCharts is how many pools get a chart on the overview.
	maxCharts = 2
)

// addTiles adds the current numbers of seats in use, waiting requests, full pools and healthy nodes.
func (b *builder) addTiles(page *ui.Page) {
	if len(b.pools) == 0 && b.nodeTiles == nil {
		return
	}
	used := map[string]uint64{}
	for _, pool := range b.pools {
		used[noun.UnitName(pool)] += pool.Use.Used
	}
	table := page.AddTable("Right now", "")
	for _, unit := range ui.SortedKeys(used) {
		table.Tiles = append(table.Tiles, ui.CountTile(used[unit], unit, "in use", "/seats"))
	}
	if len(b.pools) > 0 {
		waiting := ui.CountTile(countWaiting(b.pools), "request", "waiting", "/pools?full=true")
		full := fmt.Sprint(len(fullPools(b.pools)), " of ", len(b.pools))
		table.Tiles = append(table.Tiles, waiting, ui.Tile{Value: full, Label: "pools full", URL: "/pools"})
	}
	table.Tiles = append(table.Tiles, b.nodeTiles...)
}

// addUsageCharts adds the charts of the pools that are closest to their limits.
func addUsageCharts(req *web.Request, page *ui.Page, pools []apiv1.Pool) {
	if len(pools) == 0 || !req.HasRight(roles.MayReport) {
		return
	}
	cached, ready := cachedCharts(req, pools)
	if len(cached.Charts) == 0 {
		placeholder := "licet is drawing the charts."
		if ready {
			placeholder = "No usage has been recorded yet."
		}
		page.AddTable("Tightest pools", placeholder).ShowError(cached.Err)
		return
	}
	// Users in all time zones share the cached charts, so cut off the hours before this user's first day.
	start := reportpages.ChartStart(req)
	for i, usage := range cached.Charts {
		name := humanize.JoinNonEmpty(", product ", usage.Total.Pool, usage.Total.Product)
		prefix := "Next tightest: "
		if i == 0 {
			prefix = "Tightest pool: "
		}
		table := page.AddTable(prefix+name, "No usage has been recorded yet.")
		table.HalfWidth = true
		shown := slices.DeleteFunc(slices.Clone(usage.Hours), func(h stats.Point) bool { return h.From.Before(start) })
		table.Figure = chart.Timeline(shown, req.Zone, usage.Unit)
		table.Actions = []ui.Link{
			{Text: "Usage and denials", URL: ui.Path("pools", usage.Total.Pool, "usage"), Subject: name},
		}
	}
}

// cachedCharts returns the charts for users with this user's rights, and recomputes them when they have expired. A
// slow computation continues in the background, and the previous charts are returned meanwhile. ready is false if
// there are none yet.
func cachedCharts(req *web.Request, pools []apiv1.Pool) (cached web.PoolCharts, ready bool) {
	key := fmt.Sprintf("%q", []string{req.User.Role, req.User.Site, req.User.Customer, req.User.Only})
	cached, ready = req.ChartCache.Get(key)
	if ready && req.Now.Before(cached.Expires) {
		return cached, true
	}
	// Concurrent requests with the same key share one computation.
	result := req.ChartSingleflight.DoChan(key, func() (any, error) {
		charts := computePoolCharts(req, pools)
		req.ChartCache.Add(key, charts)
		return charts, nil
	})
	select {
	case done := <-result:
		return done.Val.(web.PoolCharts), true
	case <-time.After(chartWait):
		return cached, ready
	}
}

// computePoolCharts computes an entry for the cache. It carries on after the page has been sent.
func computePoolCharts(req *web.Request, pools []apiv1.Pool) web.PoolCharts {
	ctx, cancel := req.WithTimeoutOrStop(context.WithoutCancel(req.Ctx), web.ReportTimeout)
	defer cancel()
	charts, err := tightestPools(ctx, req, pools)
	// The longer the charts took to compute, the longer they are cached.
	cacheTime := max(minChartCacheTime, web.CacheTimeFactor*time.Since(req.Now))
	return web.PoolCharts{Charts: charts, Err: err, Expires: time.Now().Add(cacheTime)}
}

// tightestPools returns the hourly usage of the maxCharts pools that came closest to their limits.
func tightestPools(ctx context.Context, req *web.Request, pools []apiv1.Pool) (charts []web.PoolChart, err error) {
	uncharted := map[string]*apiv1.Pool{}
	for i, pool := range pools {
		uncharted[pool.Definition.Name] = &pools[i]
	}
	totals, err := totalsByTightness(ctx, req)
	if err != nil {
		return nil, err
	}
	for _, total := range totals {
		if len(charts) == maxCharts {
			break
		}
		pool := uncharted[total.Pool]
		if pool == nil {
			continue // the pool already has a chart, or is not among the current pools
		}
		delete(uncharted, total.Pool)
		question := report.Question{
			GroupBy: "hour",
			SplitBy: string(stats.Total),
			Span:    core.Span{Pool: total.Pool, Product: total.Product},
		}
		hours, err := recentPoints(ctx, req, question)
		if err != nil {
			return nil, err
		}
		charts = append(charts, web.PoolChart{Total: total, Hours: hours, Unit: noun.UnitName(*pool)})
	}
	return charts, nil
}

// totalsByTightness returns one total of the charts' period for each pool, and for each product in a pool, the
// tightest first. Products are included because one can reach its cap in a pool that is half empty.
func totalsByTightness(ctx context.Context, req *web.Request) ([]stats.Point, error) {
	var totals []stats.Point
	for _, split := range []stats.Split{stats.ByPool, stats.ByProduct} {
		points, err := recentPoints(ctx, req, report.Question{GroupBy: "all", SplitBy: string(split)})
		if err != nil {
			return nil, err
		}
		totals = append(totals, points...)
	}
	slices.SortStableFunc(totals, func(a, b stats.Point) int { return slices.Compare(tightness(b), tightness(a)) })
	return totals, nil
}

// tightness returns a sort key whose most important criterion comes first: a pool that was full and denied requests is
// tighter than one that was only full.
func tightness(point stats.Point) []float64 {
	deniedWhileFull := 0.0
	if point.FullDays > 0 && point.Denials > 0 {
		deniedWhileFull = 1
	}
	load := min(1, float64(point.Peak)/float64(max(point.Size, 1)))
	return []float64{deniedWhileFull, float64(point.FullDays), load, float64(point.Denials)}
}

// recentPoints returns a usage report for the charts' period.
func recentPoints(ctx context.Context, req *web.Request, question report.Question) ([]stats.Point, error) {
	question.Kind = "usage"
	question.From = req.Now.Add(-reportpages.ChartDays * web.Day).Truncate(time.Hour)
	ignoreProgress := func(int) {}
	result, err := remote.Ask(ctx, req.Client, question, ignoreProgress, web.LocalRead)
	if fault, ok := errors.AsType[*core.Fault](err); ok && fault.Code == core.NoEntries {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return result.Points, nil
}
