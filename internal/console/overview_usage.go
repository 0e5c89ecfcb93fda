package console

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/remote"
	"github.com/licet/licet/internal/report/stats"
)

const (
	// chartAge is the shortest time that the overview's charts are cached.
	chartAge = time.Minute
	// chartWait is how long a page waits for new charts.
	chartWait = 100 * time.Millisecond
	// chartedPools is how many pools get a chart on the overview.
	chartedPools = 2
)

// chartDays is how many days the charts of the overview and of a pool show.
const chartDays = 30

// tiles adds the numbers of this moment.
func (s *survey) tiles(p *page) {
	if len(s.pools) == 0 && s.nodes == nil {
		return
	}
	used := map[string]uint64{}
	for _, x := range s.pools {
		used[noun.UnitName(x)] += x.Use.Used
	}
	t := p.table("Right now", "")
	for _, measure := range sorted(used) {
		t.Figures = append(t.Figures, counted(used[measure], measure, "in use", "/seats"))
	}
	if len(s.pools) > 0 {
		waiting := counted(waitingIn(s.pools), "request", "waiting", "/pools?full=true")
		full := fmt.Sprint(len(fullPools(s.pools)), " of ", len(s.pools))
		t.Figures = append(t.Figures, waiting, keyFigure{Value: full, Of: "pools full", To: "/pools"})
	}
	t.Figures = append(t.Figures, s.nodes...)
}

// poolChart is the recent usage of a pool, or of one of its products if that is tighter.
type poolChart struct {
	total   stats.Point
	hours   []stats.Point
	measure string
}

// poolCharts are the overview's charts for one kind of visitor.
type poolCharts struct {
	charts []poolChart
	err    error
	until  time.Time
}

// recentUsage adds the charts of the tightest pools.
func (v *visit) recentUsage(p *page, pools []apiv1.Pool) {
	if len(pools) == 0 || !v.may(roles.MayReport) {
		return
	}
	kept, ready := v.keptCharts(pools)
	if len(kept.charts) == 0 {
		empty := "licet is drawing the charts."
		if ready {
			empty = "No usage has been recorded yet."
		}
		p.table("Tightest pools", empty).failed(kept.err)
		return
	}
	// The cached hours serve all time zones, so they begin a little early.
	first := v.chartBegins()
	for i, x := range kept.charts {
		name := humanize.JoinNonEmpty(", product ", x.total.Pool, x.total.Product)
		prefix := "Next tightest: "
		if i == 0 {
			prefix = "Tightest pool: "
		}
		s := p.table(prefix+name, "No usage has been recorded yet.")
		s.Half = true
		shown := slices.DeleteFunc(slices.Clone(x.hours), func(h stats.Point) bool { return h.From.Before(first) })
		s.Figure = chart.Timeline(shown, v.zone, x.measure)
		s.Actions = []link{{Text: "Usage and denials", To: address("pools", x.total.Pool, "usage"), Of: name}}
	}
}

// chartBegins is the visitor's midnight at the start of a chart.
func (v *visit) chartBegins() time.Time {
	year, month, today := v.now.In(v.zone).Date()
	return time.Date(year, month, today-chartDays+1, 0, 0, 0, 0, v.zone).UTC()
}

// keptCharts keeps the overview quick with thousands of pools: a slow report goes on when the visitor has left, and
// the page shows the one before it meanwhile.
func (v *visit) keptCharts(pools []apiv1.Pool) (kept poolCharts, ready bool) {
	key := fmt.Sprintf("%q", []string{v.who.Role, v.who.Site, v.who.Customer, v.who.Only})
	kept, ready = v.charted.Get(key)
	if ready && v.now.Before(kept.until) {
		return kept, true
	}
	made := v.charting.DoChan(key, func() (any, error) {
		ctx, cancel := v.untilStop(context.WithoutCancel(v.ctx), reportTime)
		defer cancel()
		var fresh poolCharts
		fresh.charts, fresh.err = v.tightestPools(ctx, pools)
		fresh.until = time.Now().Add(max(chartAge, adviceRest*time.Since(v.now)))
		v.charted.Add(key, fresh)
		return fresh, nil
	})
	select {
	case x := <-made:
		return x.Val.(poolCharts), true
	case <-time.After(chartWait):
		return kept, ready
	}
}

func (v *visit) tightestPools(ctx context.Context, pools []apiv1.Pool) (charts []poolChart, err error) {
	uncharted := map[string]*apiv1.Pool{}
	for i, x := range pools {
		uncharted[x.Definition.Name] = &pools[i]
	}
	// A product can reach its cap in a pool that is half empty.
	var totals []stats.Point
	for _, split := range []stats.Split{stats.ByPool, stats.ByProduct} {
		points, err := v.recentPoints(ctx, report.Question{By: "all", Per: string(split)})
		if err != nil {
			return nil, err
		}
		totals = append(totals, points...)
	}
	slices.SortStableFunc(totals, func(a, b stats.Point) int { return slices.Compare(tightness(b), tightness(a)) })
	for _, x := range totals {
		pool := uncharted[x.Pool]
		if pool == nil || len(charts) == chartedPools {
			continue
		}
		delete(uncharted, x.Pool)
		q := report.Question{By: "hour", Per: string(stats.Total), Span: core.Span{Pool: x.Pool, Product: x.Product}}
		hours, err := v.recentPoints(ctx, q)
		if err != nil {
			return nil, err
		}
		charts = append(charts, poolChart{x, hours, noun.UnitName(*pool)})
	}
	return charts, nil
}

// tightness is a sort key. A pool that was full and denied requests is tighter than one that was only full.
func tightness(x stats.Point) []float64 {
	short := 0.0
	if x.FullDays > 0 && x.Denials > 0 {
		short = 1
	}
	load := min(1, float64(x.Peak)/float64(max(x.Size, 1)))
	return []float64{short, float64(x.FullDays), load, float64(x.Denials)}
}

// recentPoints returns a usage report for the charts' period.
func (v *visit) recentPoints(ctx context.Context, q report.Question) ([]stats.Point, error) {
	q.Kind = "usage"
	q.From = v.now.Add(-chartDays * day).Truncate(time.Hour)
	a, err := remote.Ask(ctx, v.api, q, func(int) {}, local)
	if fault, is := errors.AsType[*core.Fault](err); is && fault.Code == core.NoRows {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return a.Points, nil
}
