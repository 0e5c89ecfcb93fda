package reportpages

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/licet/licet/admin/reportview"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// productTableRows is how many rows a table has on a product's page.
const productTableRows = 8

// period is a time range that a product's page can show.
type period struct {
	key, label, titleSuffix string
	from, to                time.Time
}

func listPeriods(req *web.Request) []period {
	year, month, today := req.Now.In(req.Zone).Date()
	date := func(year int, month time.Month, day int) time.Time {
		return humanize.StartOfDay(year, month, day, req.Zone)
	}
	thisMonth, lastMonth := date(year, month, 1), date(year, month-1, 1)
	thisYear, previousYear := date(year, time.January, 1), date(year-1, time.January, 1)
	monthName, yearName := lastMonth.Format("January 2006"), fmt.Sprint(year-1)
	return []period{
		{key: "year", label: "Last 12 months", titleSuffix: "in the last 12 months", from: core.YearBefore(req.Now)},
		{key: "30-days", label: "Last 30 days", titleSuffix: "in the last 30 days", from: date(year, month, today-29)},
		{key: "week", label: "Last 7 days", titleSuffix: "in the last 7 days", from: date(year, month, today-6)},
		{key: "today", label: "Today", titleSuffix: "today", from: date(year, month, today)},
		{key: "last-month", label: monthName, titleSuffix: "in " + monthName, from: lastMonth, to: thisMonth},
		{key: "last-year", label: yearName, titleSuffix: "in " + yearName, from: previousYear, to: thisYear},
	}
}

// chosenDays is the key of a period whose days the user enters. console.css shows their fields only for this key.
const chosenDays = "days"

// periodOfDays returns the period between two days, each given by the midnight at its end.
func periodOfDays(firstDayEnd, lastDayEnd time.Time) period {
	first, last := humanize.AddDays(firstDayEnd, -1), humanize.AddDays(lastDayEnd, -1)
	suffix := "from " + first.Format(recommend.DateLayout) + " to " + last.Format(recommend.DateLayout)
	return period{key: chosenDays, titleSuffix: suffix, from: first, to: lastDayEnd}
}

// productHistory builds the charts and tables of past usage on a product's page.
type productHistory struct {
	// reportQuery runs reports for the selected Product, Pool and period. Pool is empty for all pools.
	reportQuery
	// productInfo has the product's pools, and the recommendation of how many seats to buy.
	*productInfo
	page   *ui.Page
	period period
	// chargeBy groups the seat hours: by cost centre, site, group or user.
	chargeBy string
	// denialReportOnce runs the report on denials once, and returns the same result to every caller.
	denialReportOnce func() (*report.Answer, error)
}

// addProductHistory adds the charts and tables to a product's page. If the URL asks to download one of the tables, it
// sends that table as a spreadsheet instead.
func addProductHistory(
	req *web.Request, page *ui.Page, product *productInfo, poolActions []ui.Link,
) (*ui.Page, error) {
	history := &productHistory{Request: req, productInfo: product, page: page}
	if !history.parseFilter() {
		return page, nil
	}
	if history.OnlyOwn && product.IsOnlySold() {
		addProductPoolTable(req, page, product, nil, poolActions)
		return page, nil
	}
	query := history.reportQuery // a copy, because this report runs concurrently with the others
	history.denialReportOnce = sync.OnceValues(func() (*report.Answer, error) {
		return query.run(report.Question{Kind: "denials", GroupBy: "user"})
	})
	tables := map[string]func() (*ui.Section, error){
		"refusals":   history.addDenialTable,
		"seat-hours": history.addSeatHoursTable,
	}
	titles := map[string]string{"refusals": "Denials", "seat-hours": history.hoursLabel()}
	if name := req.Query.Get("download"); tables[name] != nil {
		table, err := tables[name]()
		if err != nil {
			return nil, err
		}
		return sendTable(req, product.Name+"-"+name, name, titles[name], table)
	}
	// The report on denials takes as long as all the others together, so start it now.
	go history.denialReportOnce() //nolint:errcheck // addDenialTable gets the same result
	history.addTimeline()
	addProductPoolTable(req, page, product, history.countFullDays(), poolActions)
	history.addWeeklyPattern()
	history.addSimulation()
	for _, name := range ui.SortedKeys(tables) {
		table, err := tables[name]()
		if !table.ShowError(err) && len(table.Rows) > 0 {
			table.Actions = []ui.Link{
				{Text: "Download as a spreadsheet", URL: req.URLWith("download", name), Subject: table.Title},
			}
		}
		req.PaginateBy(table, productTableRows)
	}
	return page, nil
}

// parseFilter adds the page's filter, reads it from the query, and reports whether it is valid.
func (h *productHistory) parseFilter() bool {
	form := &ui.Form{Button: "Show"}
	h.page.Filter = form
	h.limitToOwn(h.page)
	periods := listPeriods(h.Request)
	key := periods[0].key
	periodField := form.AddSelect("time", "Period", &key)
	for _, period := range periods {
		periodField.AddOption(period.key, period.label)
	}
	periodField.AddOption(chosenDays, "Other dates")
	start := ChartStart(h.Request).In(h.Zone)
	firstDayEnd, lastDayEnd := new(humanize.AddDays(start, 1)), new(humanize.AddDays(start, ChartDays))
	form.AddLastDay("from", "First day", h.Zone, &firstDayEnd).Require()
	lastDay := form.AddLastDay("to", "Last day", h.Zone, &lastDayEnd).Require()
	pools := ui.Map(h.Pools, func(pool apiv1.Pool) string { return pool.Definition.Name })
	if h.Recommendation != nil {
		for _, pool := range h.Recommendation.Pools {
			pools = append(pools, pool.Pool)
		}
	}
	h.labelPools(h.Pools)
	h.addPoolSelect(form, pools, "All pools")
	h.chargeBy = "cost-centre"
	chargeBy := form.AddSelect("by", h.hoursLabel()+" by", &h.chargeBy, ui.SortedKeys(chargeLabels)...)
	chargeBy.Labels = chargeLabels
	if h.NameIsAmbiguous {
		form.AddText("vendor", "", &h.Vendor).Kind = "hidden"
	}
	if !form.ParseQuery(h.Query) {
		return false
	}
	i := slices.IndexFunc(periods, func(x period) bool { return x.key == key })
	h.period = periods[max(i, 0)] // the first period is the default
	if key == chosenDays {
		h.period = periodOfDays(firstDayEnd.In(h.Zone), lastDayEnd.In(h.Zone))
	}
	if key == chosenDays && (lastDayEnd.Before(*firstDayEnd) || h.period.from.After(h.Now)) {
		lastDay.Error = "The first day must not be after the last day, or after today."
		return false
	}
	if chargeLabels[h.chargeBy] == "" {
		h.chargeBy = "cost-centre"
	}
	h.Product = h.productInfo.Name
	h.From = h.period.from.UTC()
	h.To = h.period.to.UTC()
	if h.NameIsAmbiguous {
		h.VendorFilter = h.Vendor
	}
	return true
}

// hoursLabel names the measure of usage. Some products are counted in units, of which one seat takes several.
func (h *productHistory) hoursLabel() string {
	if h.UnitProduct == "" {
		return "Seat hours"
	}
	return "Unit hours"
}

var chargeLabels = map[string]string{
	"cost-centre": "Cost centre", "site": "Site", "group": "Group", "department": "Department", "user": "User",
}

// footnote returns the notes of the last report, except the one about units, which the page already explains.
func (h *productHistory) footnote() string {
	isAboutUnits := func(note string) bool { return strings.Contains(note, report.InUnits) }
	return reportview.FormatNotes(slices.DeleteFunc(h.Notes, isAboutUnits))
}

// countFullDays returns the number of days on which each pool was full in the selected period.
func (h *productHistory) countFullDays() map[string]int {
	// The product's own recommendation covers a year. Other periods need a new one, for all pools.
	var recommendations []recommend.Recommendation
	if h.period.key != "year" {
		query := h.reportQuery
		query.Pool = ""
		// After an error, the page omits the full days.
		if result, _ := query.run(report.Question{Kind: "verdict"}); result != nil {
			recommendations = result.Recommendations
		}
	} else if h.Recommendation != nil {
		recommendations = append(recommendations, *h.Recommendation)
	}
	fullDays := map[string]int{}
	for _, recommendation := range recommendations {
		for _, pool := range recommendation.Pools {
			fullDays[pool.Pool] = pool.FullDays
		}
	}
	return fullDays
}

// addSeatHoursTable lists the seat hours for chargeback, the largest share first.
func (h *productHistory) addSeatHoursTable() (*ui.Section, error) {
	hoursHeading := h.hoursLabel()
	payer := chargeLabels[h.chargeBy]
	table := h.page.AddTable(hoursHeading+" "+h.period.titleSuffix, "Nobody had a seat in this period.",
		payer, hoursHeading, "Share")
	table.HalfWidth = true
	result, err := h.run(report.Question{Kind: "seat-hours", GroupBy: h.chargeBy})
	if err != nil {
		return table, err
	}
	// If several products share units, a payer has a charge for each.
	hours, costs := map[string]float64{}, map[string]float64{}
	var total, largest float64
	for _, charge := range reportnoun.ChargesWithUnused(result) {
		hours[charge.Payer] += charge.SeatHours
		if charge.Amount > 0 {
			costs[charge.Payer] += charge.Amount
		}
		total += charge.SeatHours
		largest = max(largest, hours[charge.Payer])
	}
	costHeading := "Cost"
	formatCost := func(amount float64) string { return recommend.Money(amount, result.Currency) }
	if h.Query.Has("download") { // a spreadsheet's cells are plain numbers
		costHeading = result.Currency
		formatCost = func(amount float64) string { return fmt.Sprintf("%.2f", amount) }
	}
	if len(costs) > 0 {
		table.Head = append(table.Head, costHeading)
	}
	names := ui.SortedKeys(hours)
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(hours[b], hours[a]) })
	for _, name := range names {
		payerCell := ui.Cell{Text: cmp.Or(name, reportnoun.NoPayer)}
		if h.chargeBy == "user" && name != reportnoun.UnusedPayer {
			payerCell = h.ReportedPersonCell(name)
		}
		// The largest payer's bar stays short of full, which would look like a shortage.
		bar := uint64(math.Round(99 * hours[name] / cmp.Or(largest, 1)))
		share := ui.Cell{Text: fmt.Sprintf("%.1f %%", 100*hours[name]/cmp.Or(total, 1)), Used: bar, Size: 100}
		row := []any{payerCell, ui.Cell{Text: h.formatHours(hours[name]), Number: true}, share}
		if len(costs) > 0 {
			row = append(row, ui.Cell{Text: formatCost(costs[name]), Number: true, Currency: result.Currency})
		}
		table.AddRow(row...)
	}
	if len(names) > 0 {
		table.Lead = "Total for chargeback: " + h.formatHours(total) + " hours."
		table.Footnote = h.footnote()
	}
	return table, nil
}

// formatHours formats a number of hours: exact in a spreadsheet, and easy to read on the page.
func (h *productHistory) formatHours(hours float64) string {
	if h.Query.Has("download") || hours < 100 {
		return fmt.Sprintf("%.2f", hours)
	}
	return humanize.GroupThousands(fmt.Sprintf("%.0f", hours))
}

// addTimeline adds a chart of the hourly usage, and a tile with its peak.
func (h *productHistory) addTimeline() {
	title := humanize.JoinNonEmpty(" ", humanize.JoinNonEmpty(" of ", "Usage", h.Pool), h.period.titleSuffix)
	table := h.page.AddTable(title, "No usage was recorded in this period.")
	result, err := h.run(report.Question{Kind: "usage", GroupBy: "hour", SplitBy: stats.Total})
	if table.ShowError(err) || len(result.Points) == 0 {
		return
	}
	peak := uint64(0)
	for _, point := range result.Points {
		peak = max(peak, point.Peak)
	}
	h.explainTimeline(table, result.Points[0].From)
	table.Footnote = h.footnote()
	table.Figure = h.Timeline(&h.Viewer, result.Points, h.Pool)
	label := humanize.JoinNonEmpty(" in ", "at peak", h.Pool)
	h.page.AddTile(fmt.Sprint(peak), humanize.JoinNonEmpty(" ", label, h.period.titleSuffix))
}

// explainTimeline says if the history begins late, or if the chart hides a shortage in one pool.
func (h *productHistory) explainTimeline(table *ui.Section, first time.Time) {
	if first.Sub(h.From) > web.Day {
		table.Lead = "The history begins on " + first.In(h.Zone).Format("2 Jan 2006") + "."
	}
	// The sum can have seats to spare while one pool denies checkouts, which seems to contradict the recommendation.
	if pool := h.PoolWithLargestShortage(); pool != "" && h.Pool == "" && len(h.Recommendation.Pools) > 1 {
		table.Lead = humanize.JoinNonEmpty(" ", "The chart shows all pools combined. The shortage is in "+pool+".",
			table.Lead)
		if h.page.Filter != nil {
			table.Actions = ui.LinkTo("Show only "+pool, h.URLWith("pool", pool))
		}
	}
}

// addWeeklyPattern charts the selected pool, or else the pool with the largest shortage.
func (h *productHistory) addWeeklyPattern() {
	query := h.reportQuery
	if h.Recommendation != nil && len(h.Recommendation.Pools) > 1 {
		query.Pool = cmp.Or(query.Pool, h.PoolWithLargestShortage())
	}
	table := h.page.AddTable(humanize.JoinNonEmpty(" in ", "Weekly pattern", query.Pool),
		"No usage was recorded in this period.")
	table.HalfWidth = true
	if result, err := query.run(report.Question{Kind: "week", Zone: h.Zone}); !table.ShowError(err) {
		table.Figure = chart.Week(result.Week, h.UnitName())
	}
}

// addSimulation charts the simulated pool sizes. It adds a table for the selected pool, or else for the pool with the
// largest shortage, or else for the first pool.
func (h *productHistory) addSimulation() {
	for _, pool := range h.AddSimulationCharts(h.page, h.Pool) {
		wanted := cmp.Or(h.Pool, h.PoolWithLargestShortage())
		if wanted == "" || pool.Pool == wanted {
			h.addSimulatedSizesTable(pool)
			return
		}
	}
}

// addSimulatedSizesTable lists how a pool would have served its requests with other numbers of seats.
func (h *productHistory) addSimulatedSizesTable(pool recommend.PoolResult) {
	const secondsPerMinute, secondsPerHour = 60, 3600
	table := h.page.AddTable("Simulated sizes of "+pool.Pool+", in "+h.UnitName()+"s",
		"", "Size", "Unserved requests", "Hours that users wait", "Average job wait in minutes", "Note")
	table.Lead = reportnoun.DescribeTarget(h.Recommendation.Target)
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
	table.Actions = h.LinkIf(roles.MayAdminister, "Edit the target", "/cluster/settings")
	if len(table.Rows) < len(pool.Simulation.Curve) {
		table.Actions = append(table.Actions, ui.Link{Text: "Show all sizes", URL: h.URLWith("pool", pool.Pool)})
	}
}

// addDenialTable lists the people who were denied or had to wait, ordered by their true denials. It also adds a tile
// with the number of unserved requests.
func (h *productHistory) addDenialTable() (*ui.Section, error) {
	when := h.period.titleSuffix
	table := h.page.AddTable("Denials "+when, "Nobody was denied, and nobody had to wait.",
		"User", "True denials", "Requests", "Main reason")
	table.HalfWidth = true
	if isPolled(h.productInfo) { // the seats are on another license server, of which licet sees only the status
		table.Empty = "licet doesn't read the monitored server's log, " +
			"so it can't see who was denied or had to wait there."
	}
	result, err := h.denialReportOnce()
	if err != nil {
		return table, err
	}
	people, unserved := sumDenialsByPerson(result.Denials)
	for _, denial := range people {
		reason := humanize.CodeToWords(denial.Reason)
		if denial.Reason == replay.Queueing {
			reason = "had to wait"
		}
		table.AddRow(h.ReportedPersonCell(denial.Group), denial.TrueDenials, denial.Attempts,
			humanize.JoinNonEmpty(": see the pool's ", reason, humanize.CodeToWords(denial.Setting)))
	}
	if len(people) > 0 {
		table.Lead = "True denials are requests that got no seat within ten minutes. " +
			"Jobs are expected to wait, so they don't count."
		table.Footnote = reportview.FormatNotes(result.Notes)
	}
	// Without the monitored server's log, licet misses denials, so a tile with 0 would mislead.
	if unserved == 0 && isPolled(h.productInfo) {
		return table, nil
	}
	h.page.AddTile(fmt.Sprint(unserved), humanize.PluralWord(unserved, "request", "requests")+" unserved for lack of "+
		h.UnitName()+"s "+when)
	return table, nil
}

// sumDenialsByPerson returns one row for each person, with their most frequent reason, ordered by true denials.
// unserved is the total of the true denials for lack of seats.
func sumDenialsByPerson(denials []*replay.DenialCount) (people []replay.DenialCount, unserved uint64) {
	// The report has consecutive rows for each person (Group), with the most frequent reason first.
	// Add a person's other rows to that first row.
	for _, denial := range denials {
		if denial.IsShortage {
			unserved += denial.TrueDenials
		}
		if n := len(people); n > 0 && people[n-1].Group == denial.Group {
			people[n-1].TrueDenials += denial.TrueDenials
			people[n-1].Attempts += denial.Attempts
		} else {
			people = append(people, *denial)
		}
	}
	slices.SortStableFunc(people, func(a, b replay.DenialCount) int {
		return cmp.Or(cmp.Compare(b.TrueDenials, a.TrueDenials), cmp.Compare(b.Attempts, a.Attempts))
	})
	return people, unserved
}
