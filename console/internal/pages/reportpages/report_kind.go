package reportpages

import (
	"math"
	"time"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/console/internal/pages/poolpages"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// reportKind describes one report.
type reportKind struct {
	// path is the last part of the report's URL, and question tells the user what the report answers.
	path, title, question string
	// defaultDays is the length of the default period, or presentOnly, or lastYear.
	defaultDays uint32
	// fill runs the report and puts its result into a table.
	fill func(*reportQuery, *ui.Section) error
}

// Special values of reportKind.defaultDays.
const (
	// presentOnly marks a report about the present, which has no period.
	presentOnly = 0
	// lastYear makes the form's number of days optional. Without a number, the node uses its default period of one
	// year, as it does for the command line.
	lastYear = math.MaxUint32
)

var reportKinds = []reportKind{
	{
		path: "usage", title: "Usage", question: "How many seats were in use? " +
			"Choose a pool for daily values, and a period of up to 2 days for hourly values.",
		defaultDays: 30, fill: fillUsageReport,
	},
	{
		path:        "refusals", // the released URL of the denials report
		title:       "Denials",
		question:    "Why were people denied a seat, and would more seats have helped?",
		defaultDays: 30,
		fill:        fillDenialReport,
	},
	{
		path: "selections", title: "Selections",
		question:    "Which kinds of shared resource do jobs wait for, and how busy are they?",
		defaultDays: 30, fill: fillSelectionReport,
	},
	{
		path:        "idle",
		title:       "Idle seats",
		question:    "Who holds a seat but doesn't seem to be using it?",
		defaultDays: presentOnly,
		fill:        fillIdleReport,
	},
	{
		path: "forecast", title: "Forecast",
		question:    "When will the seats run out? A forecast needs three weeks of usage data.",
		defaultDays: lastYear, fill: fillForecastReport,
	},
	{
		path: "what-if", title: "What if",
		question:    "How many requests would have gone unserved if a pool had more or fewer seats?",
		defaultDays: lastYear, fill: fillWhatIfReport,
	},
}

// fillUsageReport shows each pool's usage in the whole period, or the hours or days of the selected pool.
func fillUsageReport(query *reportQuery, table *ui.Section) error {
	if query.Pool != "" {
		return fillUsageOverTime(query, table)
	}
	result, err := query.run(report.Question{Kind: "usage", GroupBy: "all"})
	if err != nil {
		return err
	}
	columns := reportnoun.Usage(stats.ByPool, "hour")
	table.Head = append([]string{"Pool"}, columns.Titles()...)
	for _, point := range result.Points {
		poolCell := query.AddRow(table, append([]any{point.Pool}, columns.Values(point)...))
		poolCell.URL = query.URLWith("pool", point.Pool)
	}
	table.Figure = chart.PoolPeaks(result.Points).Figure()
	return nil
}

// fillUsageOverTime shows the selected pool's usage by hour, or by day if the period is longer than two days.
func fillUsageOverTime(query *reportQuery, table *ui.Section) error {
	result, err := query.run(report.Question{Kind: "usage", GroupBy: "hour"})
	if err != nil {
		return err
	}
	columns := reportnoun.Usage(stats.ByPool, "hour")
	table.Head = append([]string{"Time (" + query.Zone.String() + ")"}, columns.Titles()...)
	// The chart needs the hours, so the days are added up from them.
	step := chart.Daily
	const maxHourlyPeriod = 2*web.Day + time.Hour // a day has 25 hours when summer time ends
	if query.To.Sub(query.From) <= maxHourlyPeriod {
		step = chart.Hourly
	}
	for _, point := range step.Sum(result.Points, query.Zone) {
		var start any = noun.Day(point.From)
		if step == chart.Hourly {
			start = point.From
		}
		query.AddRow(table, append([]any{start}, columns.Values(point)...))
	}
	unit := "seat"
	if query.poolCountsUnits[query.Pool] {
		unit = "unit"
	}
	table.Figure = chart.Timeline(result.Points, query.Zone, unit)
	return nil
}

// fillDenialReport counts denials by reason.
func fillDenialReport(query *reportQuery, table *ui.Section) error {
	result, err := query.run(report.Question{Kind: "denials"})
	if err != nil {
		return err
	}
	columns := reportnoun.Denials("reason")
	table.Head = columns.Titles()
	table.Figure = chart.Denials(result.Denials, "reason").Figure()
	for _, denial := range result.Denials {
		query.AddRow(table, columns.Values(denial))
	}
	return nil
}

// fillSelectionReport shows how the requests for each selection of shared resources have fared.
func fillSelectionReport(query *reportQuery, table *ui.Section) error {
	result, err := query.run(report.Question{Kind: "denials", GroupBy: report.BySelection})
	if err != nil {
		return err
	}
	table.Head = reportnoun.Selections.Titles()
	table.Empty = "No job asked for a shared resource in this period."
	for _, use := range result.Selections {
		query.AddRow(table, reportnoun.Selections.Values(use)).URL = query.PoolPath(use.Pool)
	}
	return nil
}

// fillIdleReport lists the leases that seem idle.
func fillIdleReport(query *reportQuery, table *ui.Section) error {
	result, err := query.run(report.Question{Kind: "holders"})
	if err != nil {
		return err
	}
	columns := reportnoun.Holders(query.Now)
	idle := ui.Filter(result.Holders, func(x report.Holder) bool { return x.Idle != "" })
	table.Head = columns.Titles("") // adds an untitled column for the link that revokes a lease
	table.Empty = "No seat seems idle."
	table.Figure = chart.HoursHeld(idle, query.Now).Figure()
	const userColumn, poolColumn, productColumn = 0, 2, 3
	for _, holder := range idle {
		lingers := holder.Idle == report.Lingers
		lease := apiv1.Lease{ID: holder.Lease, User: holder.User, Client: holder.Client, Lingering: lingers}
		row := columns.Values(holder, poolpages.RevokeLink(query.Request, lease))
		row[userColumn] = query.ReportedPersonCell(holder.User)
		row[poolColumn] = query.LinkCellIf(roles.MayReadPool, holder.Pool, ui.Path("pools", holder.Pool))
		row[productColumn] = ui.NameCell("products", holder.Product)
		query.AddRow(table, row)
	}
	return nil
}

// fillForecastReport shows when each pool will run out of seats.
func fillForecastReport(query *reportQuery, table *ui.Section) error {
	result, err := query.run(report.Question{Kind: "forecast"})
	if err != nil {
		return err
	}
	addForecasts(query.Request, table, result.Points)
	return nil
}

// addForecasts fills a table with the forecast for each pool, which it computes from the pool's daily usage.
func addForecasts(req *web.Request, table *ui.Section, days []stats.Point) {
	columns := reportnoun.Forecasts(stats.ByPool)
	list := stats.Forecasts(days)
	isSpreadsheet := req.Query.Has("download")
	if isSpreadsheet {
		// Leave out the last column, because scripts rely on the spreadsheet's columns.
		columns = columns[:len(columns)-1]
	}
	table.Head = columns.Titles()
	table.Empty = "No full day of usage has been recorded for this selection."
	table.Figure = chart.ForecastBars(days, list)
	for _, forecast := range list {
		values := columns.Values(forecast)
		for i, value := range values {
			if text, ok := value.(string); ok && !isSpreadsheet {
				values[i] = ui.FormatDatesIn(text)
			}
		}
		poolCell := req.AddRow(table, values)
		*poolCell = req.LinkCellIf(roles.MayReadPool, forecast.Pool, ui.Path("pools", forecast.Pool))
	}
}

// fillWhatIfReport simulates the selected pool with other sizes.
func fillWhatIfReport(query *reportQuery, table *ui.Section) error {
	question := report.Question{Kind: "what-if", SeatChanges: replay.DefaultChanges()}
	result, err := query.run(question)
	if err != nil {
		return err
	}
	if query.whatIfSize > 0 && len(result.Scenarios) > 0 {
		// The user wants to try a further size, whatIfSize. A question can only name differences from the pool's
		// current size, which the first answer has just revealed, so ask again.
		currentSize := int64(min(result.Scenarios[0].Size, math.MaxInt32))
		question.SeatChanges = append(question.SeatChanges, int64(query.whatIfSize)-currentSize)
		if result, err = query.run(question); err != nil {
			return err
		}
	}
	table.Head = reportnoun.Scenarios.Titles()
	table.Figure = chart.UnservedBySeats(result.Scenarios).Figure()
	for _, scenario := range result.Scenarios {
		query.AddRow(table, reportnoun.Scenarios.Values(scenario))
	}
	return nil
}
