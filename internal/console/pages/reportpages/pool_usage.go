package reportpages

import (
	"fmt"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/pages/auditpages"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
)

// ChartDays is how many days the charts of the overview and of a pool show.
const ChartDays = 30

// PoolUsageTab shows charts of a pool's recent usage.
func PoolUsageTab(req *web.Request, page *ui.Page, pool *apiv1.Pool) error {
	name := pool.Definition.Name
	query := ui.QueryString("pool", pool.Definition.Name)
	reports := &reportQuery{Request: req, Span: core.Span{Pool: name, From: ChartStart(req)}}
	table := page.AddTable(fmt.Sprintf("Usage in the last %d days", ChartDays), "No usage was recorded in this period.")
	denialsLink := ui.Link{
		Text: "Denials",
		URL:  "/audit" + ui.QueryString("pool", name, "show", auditpages.ShowDenials),
	}
	table.Actions = append([]ui.Link{
		{Text: "Choose another period", URL: "/reports/usage" + query},
		{Text: "Forecast", URL: "/reports/forecast" + query},
		{Text: "Try another size", URL: "/reports/what-if" + query},
	}, req.LinksIf(roles.MayRead, denialsLink)...)
	result, err := reports.run(report.Question{Kind: "usage", GroupBy: "hour"})
	if table.ShowError(err) || len(result.Points) == 0 {
		return nil
	}
	var peak, denials uint64
	for _, hour := range result.Points {
		peak = max(peak, hour.Peak)
		denials += hour.Denials
	}
	table.Footnote = formatNotes(reports.notes)
	table.Figure = chart.Timeline(result.Points, req.Zone, noun.UnitName(*pool))
	table.Tiles = []ui.Tile{
		ui.CountTile(peak, noun.UnitName(*pool), "at peak", ""),
		ui.CountTile(denials, "denial", "", ""),
	}

	table = page.AddTable("Weekly pattern", "No usage was recorded in this period.")
	if result, err := reports.run(report.Question{Kind: "week", Zone: req.Zone}); !table.ShowError(err) {
		table.Figure = chart.Week(result.Week, noun.UnitName(*pool))
	}
	return nil
}

// ChartStart returns midnight on the first day of a chart, in the user's time zone.
func ChartStart(req *web.Request) time.Time {
	year, month, today := req.Now.In(req.Zone).Date()
	return time.Date(year, month, today-ChartDays+1, 0, 0, 0, 0, req.Zone).UTC()
}
