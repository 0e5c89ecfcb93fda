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

const (
	// minChartAge is the shortest time that the overview's charts are cached.
	minChartAge = time.Minute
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
		empty := "licet is drawing the charts."
		if ready {
			empty = "No usage has been recorded yet."
		}
		page.AddTable("Tightest pools", empty).ShowError(cached.Err)
		return
	}
	// The cached hours serve all time zones, so they begin a little early.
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
	cached, ready = req.Charts.Get(key)
	if ready && req.Now.Before(cached.Expires) {
		return cached, true
	}
	result := req.ChartCalls.DoChan(key, func() (any, error) {
		ctx, cancel := req.WithTimeoutOrStop(context.WithoutCancel(req.Ctx), web.ReportTimeout)
		defer cancel()
		var created web.PoolCharts
		created.Charts, created.Err = tightestPools(ctx, req, pools)
		// The longer the charts took to compute, the longer they are cached.
		created.Expires = time.Now().Add(max(minChartAge, web.CacheFactor*time.Since(req.Now)))
		req.Charts.Add(key, created)
		return created, nil
	})
	select {
	case done := <-result:
		return done.Val.(web.PoolCharts), true
	case <-time.After(chartWait):
		return cached, ready
	}
}

// tightestPools returns the hourly usage of the maxCharts pools that came closest to their limits.
func tightestPools(ctx context.Context, req *web.Request, pools []apiv1.Pool) (charts []web.PoolChart, err error) {
	uncharted := map[string]*apiv1.Pool{}
	for i, pool := range pools {
		uncharted[pool.Definition.Name] = &pools[i]
	}
	// A product can reach its cap in a pool that is half empty.
	var totals []stats.Point
	for _, split := range []stats.Split{stats.ByPool, stats.ByProduct} {
		points, err := recentPoints(ctx, req, report.Question{By: "all", Per: string(split)})
		if err != nil {
			return nil, err
		}
		totals = append(totals, points...)
	}
	slices.SortStableFunc(totals, func(a, b stats.Point) int { return slices.Compare(tightness(b), tightness(a)) })
	for _, point := range totals {
		pool := uncharted[point.Pool]
		if pool == nil || len(charts) == maxCharts {
			continue
		}
		delete(uncharted, point.Pool)
		question := report.Question{
			By:   "hour",
			Per:  string(stats.Total),
			Span: core.Span{Pool: point.Pool, Product: point.Product},
		}
		hours, err := recentPoints(ctx, req, question)
		if err != nil {
			return nil, err
		}
		charts = append(charts, web.PoolChart{Total: point, Hours: hours, Unit: noun.UnitName(*pool)})
	}
	return charts, nil
}

// tightness is a sort key. A pool that was full and denied requests is tighter than one that was only full.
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
	result, err := remote.Ask(ctx, req.Client, question, func(int) {}, web.LocalRead)
	if fault, ok := errors.AsType[*core.Fault](err); ok && fault.Code == core.NoRows {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return result.Points, nil
}
