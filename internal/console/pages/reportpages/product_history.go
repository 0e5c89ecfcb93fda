package reportpages

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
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
		return time.Date(year, month, day, 0, 0, 0, 0, req.Zone)
	}
	lastMonth := date(year, month-1, 1).Format("January 2006")
	return []period{
		{key: "year", label: "Last 12 months", titleSuffix: "in the last 12 months", from: core.YearBefore(req.Now)},
		{key: "30-days", label: "Last 30 days", titleSuffix: "in the last 30 days", from: date(year, month, today-29)},
		{key: "week", label: "Last 7 days", titleSuffix: "in the last 7 days", from: date(year, month, today-6)},
		{key: "today", label: "Today", titleSuffix: "today", from: date(year, month, today)},
		{
			key:         "last-month",
			label:       lastMonth,
			titleSuffix: "in " + lastMonth,
			from:        date(year, month-1, 1),
			to:          date(year, month, 1),
		},
		{
			key:         "last-year",
			label:       fmt.Sprint(year - 1),
			titleSuffix: fmt.Sprint("in ", year-1),
			from:        date(year-1, time.January, 1),
			to:          date(year, time.January, 1),
		},
	}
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
func addProductHistory(req *web.Request, page *ui.Page, product *productInfo) (*ui.Page, error) {
	history := &productHistory{reportQuery: reportQuery{Request: req}, productInfo: product, page: page}
	if !history.parseFilter() {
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
	if name := req.Query.Get("download"); tables[name] != nil {
		table, err := tables[name]()
		if err != nil {
			return nil, err
		}
		return req.SendSpreadsheet(product.name+"-"+name, spreadsheetOf(table, name))
	}
	// The report on denials takes as long as all the others together, so start it now.
	go history.denialReportOnce() //nolint:errcheck // addDenialTable gets the same result
	history.addTimeline()
	addProductPoolTable(req, page, product, history.countFullDays())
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
	periods := listPeriods(h.Request)
	key := periods[0].key
	periodField := form.AddSelect("time", "Period", &key)
	periodField.Labels = map[string]string{}
	for _, period := range periods {
		periodField.Options = append(periodField.Options, period.key)
		periodField.Labels[period.key] = period.label
	}
	h.addPoolSelect(form, h.selectablePools(), "All pools")
	h.chargeBy = "cost-centre"
	chargeBy := form.AddSelect("by", h.hoursLabel()+" by", &h.chargeBy, "cost-centre", "site", "group", "user")
	chargeBy.Labels = chargeLabels
	if h.nameIsAmbiguous {
		form.AddText("vendor", "", &h.vendor).Kind = "hidden"
	}
	h.page.Filter = form
	if !form.ParseQuery(h.Query) {
		return false
	}
	i := slices.IndexFunc(periods, func(x period) bool { return x.key == key })
	h.period = periods[max(i, 0)] // the first period is the default
	if chargeLabels[h.chargeBy] == "" {
		h.chargeBy = "cost-centre"
	}
	h.Product = h.productInfo.name
	h.From = h.period.from.UTC()
	h.To = h.period.to.UTC()
	if h.nameIsAmbiguous {
		h.vendorFilter = h.vendor
	}
	return true
}

// selectablePools returns the names of the product's current pools, and of those in its recommendation.
func (h *productHistory) selectablePools() (pools []string) {
	for _, pool := range h.pools {
		pools = append(pools, pool.Definition.Name)
	}
	if h.recommendation != nil {
		for _, pool := range h.recommendation.Pools {
			pools = append(pools, pool.Pool)
		}
	}
	return pools
}

// hoursLabel names the measure of usage. Some products are counted in units, of which one seat takes several.
func (h *productHistory) hoursLabel() string {
	if h.unitProduct == "" {
		return "Seat hours"
	}
	return "Unit hours"
}

var chargeLabels = map[string]string{"cost-centre": "Cost centre", "site": "Site", "group": "Group", "user": "User"}

// footnote returns the notes of the last report, except the one about units, which the page already explains.
func (h *productHistory) footnote() string {
	return formatNotes(slices.DeleteFunc(h.notes, func(note string) bool {
		isAboutUnits := strings.Contains(note, ", not seats")
		return isAboutUnits
	}))
}

// countFullDays returns the number of days on which each pool was full in the selected period.
func (h *productHistory) countFullDays() map[string]int {
	fullDays := map[string]int{}
	for _, recommendation := range h.recommendationsForPeriod() {
		for _, pool := range recommendation.Pools {
			fullDays[pool.Pool] = pool.FullDays
		}
	}
	return fullDays
}

// recommendationsForPeriod returns the recommendations for all of the product's pools in the selected period.
func (h *productHistory) recommendationsForPeriod() []recommend.Recommendation {
	// The product's own recommendation covers a year. Other periods need a new one, from the report "verdict".
	if h.period.key == "year" {
		if h.recommendation == nil {
			return nil
		}
		return []recommend.Recommendation{*h.recommendation}
	}
	query := h.reportQuery
	query.Pool = ""
	result, _ := query.run(report.Question{Kind: "verdict"}) // after an error, the page omits the full days
	if result == nil {
		return nil
	}
	return result.Recommendations
}

// addSeatHoursTable lists the seat hours for chargeback, the largest share first.
func (h *productHistory) addSeatHoursTable() (*ui.Section, error) {
	hoursHeading := h.hoursLabel()
	payer := chargeLabels[h.chargeBy]
	table := h.page.AddTable(hoursHeading+" "+h.period.titleSuffix, "Nobody used this product in this period.",
		payer, hoursHeading, "Share")
	table.HalfWidth = true
	result, err := h.run(report.Question{Kind: "seat-hours", GroupBy: h.chargeBy})
	if err != nil {
		return table, err
	}
	sums := sumChargesByPayer(result.Charges)
	hasCosts := len(sums.costs) > 0
	if hasCosts {
		heading := "Cost"
		if h.Query.Has("download") {
			heading = result.Currency // a spreadsheet's cells are plain numbers
		}
		table.Head = append(table.Head, heading)
	}
	names := ui.SortedKeys(sums.hours)
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(sums.hours[b], sums.hours[a]) })
	for _, name := range names {
		payerCell := ui.Cell{Text: cmp.Or(name, "not specified")}
		if h.chargeBy == "user" {
			payerCell = reportedPersonCell(h.Request, name)
		}
		hoursCell := ui.Cell{Text: h.formatHours(sums.hours[name]), Number: true}
		shareCell := shareOfHoursCell(sums.hours[name], sums.totalHours, sums.largestHours)
		if hasCosts {
			table.AddRow(payerCell, hoursCell, shareCell, h.chargebackCostCell(sums.costs[name], result.Currency))
		} else {
			table.AddRow(payerCell, hoursCell, shareCell)
		}
	}
	if len(names) > 0 {
		table.Lead = "Total for chargeback: " + h.formatHours(sums.totalHours) + " hours."
		table.Footnote = h.footnote()
	}
	return table, nil
}

// payerSums has the seat hours and the costs of each payer. Payers without costs are missing from costs.
type payerSums struct {
	hours, costs             map[string]float64
	totalHours, largestHours float64
}

// sumChargesByPayer adds up each payer's charges. If several products share units, a payer has a charge for each.
func sumChargesByPayer(charges []report.Charge) payerSums {
	sums := payerSums{hours: map[string]float64{}, costs: map[string]float64{}}
	for _, charge := range charges {
		sums.hours[charge.Payer] += charge.SeatHours
		if charge.Amount > 0 {
			sums.costs[charge.Payer] += charge.Amount
		}
		sums.totalHours += charge.SeatHours
		sums.largestHours = max(sums.largestHours, sums.hours[charge.Payer])
	}
	return sums
}

// shareOfHoursCell shows a payer's hours as a percentage of the total, with a bar that is scaled to the largest payer.
func shareOfHoursCell(hours, total, largest float64) ui.Cell {
	// The longest bar stays short of full, which would look like a shortage.
	const longestBar, fullBar = 99, 100
	return ui.Cell{
		Text: fmt.Sprintf("%.1f %%", 100*hours/total),
		Used: uint64(math.Round(longestBar * hours / largest)),
		Size: fullBar,
	}
}

// chargebackCostCell shows an amount with its currency on the page, and as a plain number in a spreadsheet.
func (h *productHistory) chargebackCostCell(amount float64, currency string) ui.Cell {
	if h.Query.Has("download") {
		return ui.Cell{Text: fmt.Sprintf("%.2f", amount), Number: true}
	}
	return ui.Cell{Text: recommend.Money(amount, currency), Number: true}
}

// formatHours formats a number of hours: exact in a spreadsheet, and easy to read on the page.
func (h *productHistory) formatHours(hours float64) string {
	if h.Query.Has("download") || hours < 100 {
		return fmt.Sprintf("%.2f", hours)
	}
	return ui.GroupThousands(fmt.Sprintf("%.0f", hours))
}

// This part adds the charts to a product's page: usage over time, the weekly pattern, and a simulation of other pool
// sizes. AddTable creates any section of a page, including one that shows only a chart (Figure).

// addTimeline adds a chart of the hourly usage, and a tile with its peak. It returns the section with the chart.
func (h *productHistory) addTimeline() *ui.Section {
	ofPool := ""
	if h.Pool != "" {
		ofPool = "of " + h.Pool
	}
	table := h.page.AddTable(humanize.JoinNonEmpty(" ", "Usage", ofPool, h.period.titleSuffix),
		"No usage was recorded in this period.")
	result, err := h.run(report.Question{Kind: "usage", GroupBy: "hour", SplitBy: stats.Total})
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

// This part adds the table of denials to a product's page. A true denial is a request that got no seat within ten
// minutes.

// addDenialTable lists the people who were denied or had to wait, ordered by their true denials. It also adds a tile
// with the number of unserved requests.
func (h *productHistory) addDenialTable() (*ui.Section, error) {
	when := h.period.titleSuffix
	table := h.page.AddTable("Denials "+when, "Nobody was denied, and nobody had to wait.",
		"User", "True denials", "Requests", "Main reason")
	table.HalfWidth = true
	if h.isPolled() { // the seats are on another license server, of which licet sees only the status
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
		table.AddRow(reportedPersonCell(h.Request, denial.Group), denial.TrueDenials, denial.Attempts,
			humanize.JoinNonEmpty(": see the pool's ", reason, humanize.CodeToWords(denial.Setting)))
	}
	if len(people) > 0 {
		table.Lead = "True denials are requests that got no seat within ten minutes. " +
			"Jobs are expected to wait, so they don't count."
		table.Footnote = formatNotes(result.Notes)
	}
	// Without the monitored server's log, licet misses denials, so a tile with 0 would mislead.
	if unserved == 0 && h.isPolled() {
		return table, nil
	}
	h.page.AddTile(fmt.Sprint(unserved), humanize.PluralWord(unserved, "request", "requests")+" unserved for lack of "+
		h.unitName()+"s "+when)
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
