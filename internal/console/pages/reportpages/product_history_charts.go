package reportpages

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/stats"
)

// This file adds the charts to a product's page: usage over time, the weekly pattern, and a simulation of other pool
// sizes. AddTable creates any section of a page, including one that shows only a chart (Figure).

// addTimeline adds a chart of the hourly usage, and a tile with its peak. It returns the section with the chart.
func (h *productHistory) addTimeline() *ui.Section {
	ofPool := ""
	if h.Pool != "" {
		ofPool = "of " + h.Pool
	}
	table := h.page.AddTable(humanize.JoinNonEmpty(" ", "Usage", ofPool, h.period.titleSuffix),
		"No usage was recorded in this period.")
	result, err := h.run(report.Question{Kind: "usage", GroupBy: "hour", SplitBy: string(stats.Total)})
	if table.ShowError(err) || len(result.Points) == 0 {
		return table
	}
	// Shared pools can grant the same seats, so the sum of their sizes is capped at the purchased seats.
	purchased, _ := h.purchasedSeats(h.Request)
	sizesOverlap := purchased > 0 && h.Pool == "" && slices.ContainsFunc(h.pools, func(x apiv1.Pool) bool {
		return x.Definition.Shared
	})
	peak := uint64(0)
	for i, point := range result.Points {
		peak = max(peak, point.Peak)
		if sizesOverlap {
			result.Points[i].Size = min(point.Size, purchased)
		}
	}
	h.explainTimeline(table, result.Points[0].From)
	table.Footnote = h.footnote()
	table.Figure = chart.Timeline(result.Points, h.Zone, h.unitName())
	inPool := ""
	if h.Pool != "" {
		inPool = "in " + h.Pool
	}
	h.page.AddTile(fmt.Sprint(peak), humanize.JoinNonEmpty(" ", "at peak", inPool, h.period.titleSuffix))
	return table
}

// explainTimeline says if the history begins late, or if the chart hides a shortage in one pool.
func (h *productHistory) explainTimeline(table *ui.Section, first time.Time) {
	if first.Sub(h.From) > web.Day {
		table.Lead = "The history begins on " + first.In(h.Zone).Format("2 Jan 2006") + "."
	}
	// The sum can have seats to spare while one pool denies checkouts, which seems to contradict the recommendation.
	if pool := h.poolWithLargestShortage(); pool != "" && h.Pool == "" && len(h.recommendation.Pools) > 1 {
		table.Lead = humanize.JoinNonEmpty(" ", "The chart shows all pools combined. The shortage is in "+pool+".",
			table.Lead)
		if h.page.Filter != nil {
			table.Actions = []ui.Link{{Text: "Show only " + pool, URL: h.URLWith("pool", pool)}}
		}
	}
}

// addWeeklyPattern charts the selected pool, or else the pool with the largest shortage.
func (h *productHistory) addWeeklyPattern() {
	query := h.reportQuery
	if h.recommendation != nil && len(h.recommendation.Pools) > 1 {
		query.Pool = cmp.Or(query.Pool, h.poolWithLargestShortage())
	}
	table := h.page.AddTable(humanize.JoinNonEmpty(" in ", "Weekly pattern", query.Pool),
		"No usage was recorded in this period.")
	table.HalfWidth = true
	if result, err := query.run(report.Question{Kind: "week", Zone: h.Zone}); !table.ShowError(err) {
		table.Figure = chart.Week(result.Week, h.unitName())
	}
}

// addSimulation charts the simulated pool sizes. It adds a table for the selected pool, or else for the pool with the
// largest shortage, or else for the first pool.
func (h *productHistory) addSimulation() {
	charted := h.addSimulationCharts(h.page, h.Pool)
	for _, pool := range charted {
		wanted := cmp.Or(h.Pool, h.poolWithLargestShortage())
		if wanted == "" || pool.Pool == wanted {
			h.addSimulatedSizesTable(pool)
			return
		}
	}
}

// addSimulatedSizesTable lists how a pool would have served its requests with other numbers of seats.
func (h *productHistory) addSimulatedSizesTable(pool recommend.PoolResult) {
	const secondsPerMinute, secondsPerHour = 60, 3600
	table := h.page.AddTable("Simulated sizes of "+pool.Pool+", in "+h.unitName()+"s",
		"", "Size", "Unserved requests", "Hours that users wait", "Average job wait in minutes", "Note")
	table.Lead = reportnoun.DescribeTarget(h.recommendation.Target)
	table.HalfWidth = true
	table.FixedOrder = true
	for _, scenario := range pool.Simulation.Curve {
		// Unless a pool is selected, list only the current size and those near the recommended size.
		const maxDistance = 2
		distance := max(scenario.SeatChange-pool.SeatChange(), pool.SeatChange()-scenario.SeatChange)
		if h.Pool != "" || scenario.SeatChange == 0 || distance <= maxDistance {
			var jobWait any = ""
			if scenario.Jobs > 0 {
				jobWait = scenario.JobWaitSeconds / secondsPerMinute
			}
			table.AddRow(scenario.Size, scenario.Unserved, scenario.PeopleWaitSeconds/secondsPerHour,
				jobWait, reportnoun.Mark(pool, scenario))
		}
	}
	table.Actions = h.LinksIf(roles.MayAdminister, ui.Link{Text: "Edit the target", URL: "/cluster/settings"})
	if len(table.Rows) < len(pool.Simulation.Curve) {
		table.Actions = append(table.Actions, ui.Link{Text: "Show all sizes", URL: h.URLWith("pool", pool.Pool)})
	}
}
