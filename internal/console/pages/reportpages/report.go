// Package reportpages has the console's pages for products, recommendations and usage reports. The command line also
// saves two of them as HTML files: [Renewal] and [LogReport].
package reportpages

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/pages/peoplepages"
	"github.com/licet/licet/internal/console/pages/poolpages"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// IndexPage lists the reports.
func IndexPage(*web.Request) (*ui.Page, error) {
	page := &ui.Page{Title: "Reports", Lead: "The more days a report covers, the longer it takes."}
	table := page.AddTable("Choose a report", "", "Report", "Question")
	table.FixedOrder = true
	table.AddRow(ui.Cell{Text: "Products", URL: "/products"},
		"Do we need to buy more, when is it busy, and who pays for what?")
	table.AddRow(ui.Cell{Text: "Renewal", URL: "/reports/renewal"},
		"What should we buy, move or drop? A summary and a section for each product, laid out for printing.")
	for _, kind := range reportKinds {
		table.AddRow(ui.Cell{Text: kind.title, URL: ui.Path("reports", kind.path)}, kind.question)
	}
	return page, nil
}

// reportQuery holds the user's selection for a report, and runs it through the API.
type reportQuery struct {
	*web.Request
	core.Span
	// whatIfSize is an additional pool size for the what-if report.
	whatIfSize uint32
	showNames  bool
	// vendorFilter chooses the vendor, if several have a product with the same name.
	vendorFilter string
	// serverFilter chooses the pools of a monitored server.
	serverFilter string
	// poolCountsUnits has the pools that count units, of which a seat may take several, instead of seats.
	poolCountsUnits map[string]bool
	// notes are the caveats of the last report that was run.
	notes []string
}

// ReportPage shows or downloads one of the reports in reportKinds.
func ReportPage(req *web.Request) (*ui.Page, error) {
	kind, found := ui.Find(reportKinds, func(x reportKind) bool { return x.path == req.HTTP.PathValue("report") })
	if !found {
		return nil, ui.ErrNoPage
	}
	query := &reportQuery{Request: req}
	table := &ui.Section{Title: "Result", Empty: "There is no data for this selection."}
	page := &ui.Page{Title: kind.title, Lead: kind.question, Filter: &ui.Form{Button: "Show"}}
	pools, err := query.loadPoolNames()
	if err != nil {
		return nil, err
	}
	placeholder := "All pools"
	if kind.path == "what-if" {
		placeholder = "Choose a pool"
	}
	query.addPoolSelect(page.Filter, pools, placeholder)
	if !query.parseFilter(page.Filter, kind) {
		return page, nil
	}

	err = kind.fill(query, table)
	if client.CodeOf(err) == apiv1.CodeForbidden {
		return nil, err
	} else if err != nil {
		page.Filter.ShowError(err)
		return page, nil
	}
	table.Footnote = formatNotes(query.notes)
	if req.Query.Has("download") {
		return req.SendSpreadsheet(kind.path, spreadsheetOf(table, kind.path))
	}
	table.Actions = ui.LinkTo("Download as a spreadsheet", req.URLWith("download", "true"))
	req.Paginate(table)
	page.Sections = []*ui.Section{table}
	if kind.path == "refusals" {
		return page, peoplepages.AddRecentDenials(req, page, query.Pool)
	}
	return page, nil
}

// formatNotes joins a report's caveats into a footnote.
func formatNotes(notes []string) string {
	var sentences []string
	for _, note := range notes {
		text := ui.Sentence(note)
		if strings.HasPrefix(note, "licet ") {
			text = note + "." // the name licet is never capitalised
		}
		sentences = append(sentences, text)
	}
	return ui.FormatDatesIn(strings.Join(sentences, " "))
}

// reportedPersonCell links a name in a report to the person's page, unless it is a pseudonym.
func reportedPersonCell(req *web.Request, name string) ui.Cell {
	if report.IsPseudonym(name) {
		return ui.Cell{Text: name}
	}
	return req.PersonCell(name)
}

// run makes a report for the user's selection, and rewords its errors for the console.
func (r *reportQuery) run(question report.Question) (*report.Answer, error) {
	r.ExtendDeadline(2 * web.ReportTimeout) // the HTTP response must outlast the report
	timeout := web.ReportTimeout
	if r.Writer == nil {
		timeout = web.Day // called from the command line, where no browser is waiting
	}
	ctx, cancel := context.WithTimeout(r.Ctx, timeout)
	defer cancel()
	question.Span = r.Span
	question.ShowRealNames = r.showNames
	question.Vendor = r.vendorFilter
	question.Server = r.serverFilter
	result, err := r.Report(ctx, question)
	if err == nil {
		r.notes = result.Notes
		return result, nil
	}
	if ctx.Err() != nil {
		return result, ui.Errorf(http.StatusGatewayTimeout,
			"This report takes more than two minutes. Choose fewer days, or ask an operator to run licet report.")
	}
	fault, isFault := errors.AsType[*core.Fault](err)
	if !isFault {
		return result, err
	}
	switch fault.Code {
	case core.NoEntries: // a lack of data is shown as an empty report with a note
		r.notes = []string{fault.Detail}
		return new(report.Answer), nil
	case core.NoPool:
		return result, ui.FieldError("pool", "No pool with this name existed in that period.")
	case core.TooLong:
		return result, ui.FieldError("pool", "This report would be too long. Choose a pool, or fewer days.")
	default:
		return result, err
	}
}

// parseFilter adds the report's fields to the form, each bound to a variable, and then fills the variables from the
// URL's query. It reports whether the report can be run.
func (r *reportQuery) parseFilter(form *ui.Form, kind reportKind) bool {
	year, month, today := r.Now.In(r.Zone).Date()
	endOfToday := time.Date(year, month, today+1, 0, 0, 0, 0, r.Zone)
	end := &endOfToday // the default; parsing replaces the pointer if the user has chosen a day
	var days uint32
	if kind.defaultDays != presentOnly {
		label := "Days (default: one year)"
		if kind.defaultDays != lastYear {
			label = "Days"
			days = kind.defaultDays
		}
		ui.AddNumber(form, "days", label, &days).Required = kind.defaultDays != lastYear
		form.AddLastDay("to", "Up to", r.Zone, &end).Require()
	}
	if kind.path == "what-if" {
		ui.AddNumber(form, "seats", "Also try this many seats", &r.whatIfSize)
	}
	if kind.path == "idle" && r.HasRight(roles.MaySeeNames) {
		form.AddCheckbox("names", "Show names instead of pseudonyms (recorded in the audit trail)", &r.showNames)
	}
	if !form.ParseQuery(r.Query) {
		return false
	}
	return r.setPeriod(form, kind, days, *end, endOfToday) && (kind.path != "what-if" || r.Pool != "")
}

// setPeriod makes the report cover the days before end. It returns false if their number is invalid.
func (r *reportQuery) setPeriod(form *ui.Form, kind reportKind, days uint32, end, endOfToday time.Time) bool {
	const maxDays = 3660 // ten years
	switch {
	case kind.defaultDays == presentOnly:
		// A report about the present has no period.
	case kind.defaultDays == lastYear && days == 0:
		// Leave the start to the node, and also the end unless the user chose another day than today.
		r.To = end.UTC()
		if end.Equal(endOfToday) {
			r.To = time.Time{}
		}
	case days < 1 || days > maxDays:
		form.ShowError(ui.FieldError("days", "Choose 1 to %d days.", maxDays))
		return false
	default:
		r.From = end.In(r.Zone).AddDate(0, 0, -int(days)).UTC()
		r.To = end.UTC()
	}
	return true
}

// loadPoolNames returns the pools that the user can choose from. A user who may not list pools gets the
// pools that occur in the last week's reports. For other users, loadPoolNames also fills in r.poolCountsUnits.
func (r *reportQuery) loadPoolNames() (names []string, err error) {
	if !r.HasRight(roles.MayList) {
		lastWeek := &reportQuery{Request: r.Request, Span: core.Span{From: r.Now.Add(-7 * web.Day).Truncate(web.Day)}}
		result, err := lastWeek.run(report.Question{Kind: "usage", GroupBy: "all"})
		if err != nil {
			return nil, err
		}
		return ui.Map(result.Points, func(point stats.Point) string { return point.Pool }), nil
	}
	pools, err := r.AllPools()
	r.poolCountsUnits = map[string]bool{}
	for _, pool := range pools {
		names = append(names, pool.Definition.Name)
		r.poolCountsUnits[pool.Definition.Name] = pool.Units != ""
	}
	return names, err
}

// addPoolSelect offers the given pools and the one in the query, because reports also cover deleted pools.
func (r *reportQuery) addPoolSelect(form *ui.Form, names []string, emptyLabel string) {
	names = append(names, "", r.Query.Get("pool"))
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	form.AddSelect("pool", "Pool", &r.Pool, names...).Labels = map[string]string{"": emptyLabel}
}

// spreadsheetOf returns the section as the spreadsheet of the named report.
func spreadsheetOf(table *ui.Section, name string) [][]string {
	rows := table.SpreadsheetRows()
	rows[0] = slices.Clone(table.Head)
	for i, heading := range table.Head {
		rows[0][i] = cmp.Or(releasedHeadings[name][heading], heading)
	}
	return rows
}

// releasedHeadings maps the headings on a report's page to those in its spreadsheet, where the two differ.
// Formulas and scripts find a column by its heading, so a spreadsheet keeps the headings that were released.
var releasedHeadings = map[string]map[string]string{
	"usage": {"Peak": "Most in use", "Denials": "Refusals"},
	"refusals": {
		"Denials": "Requests", "True denials": "Missed", "Served within 10 minutes": "Got one within 10 minutes",
		"Undecided": "Too early to say", "Users": "People", "Seat shortage": "For want of seats", "User": "Person",
	},
	"idle": {"User": "Person", "Host": "Machine"},
	"forecast": {
		"Forecast": "Outlook", "Recent peak": "Most in use lately", "Recent days at capacity": "Days full lately",
		"Weekly growth": "Growth a week", "Runs out on": "Runs out",
	},
	"what-if": {
		"Change": "Difference", "Requests": "Needed a seat", "Unserved": "Missed", "Denials": "Refusals",
		"Served from the queue": "Waited", "Hours that users wait": "Hours that people wait",
		"Blocked by rules": "Missed by a rule", "Average job wait in minutes": "Minutes that a job waits",
	},
	"seat-hours": {"User": "Person"},
}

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
	// Package report counts days in UTC, so days in the user's time zone are added up from hours.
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
		row[userColumn] = reportedPersonCell(query.Request, holder.User)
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
		// Leave out the last column, so that the spreadsheet has the same columns as in earlier releases.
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

// catalogue assembles products from contracts, pools and recommendations.
type catalogue struct {
	// nameFilter limits the catalogue to one product name, if it is set.
	nameFilter string
	// products is keyed by name and vendor.
	products map[[2]string]*productInfo
	// vendorByContract has the vendor of each contract that the user may read.
	vendorByContract map[string]string
}

// findOrAdd returns a product's entry, and adds it if it is new. For a product that doesn't match the filter, it
// returns a throwaway entry, so that callers needn't check the filter.
func (c *catalogue) findOrAdd(name, vendor string) *productInfo {
	key := [2]string{name, vendor}
	product := cmp.Or(c.products[key], &productInfo{name: name, vendor: vendor})
	if c.nameFilter == "" || c.nameFilter == name {
		c.products[key] = product
	}
	return product
}

func (c *catalogue) addContract(contract apiv1.Contract) {
	vendor := cmp.Or(contract.Vendor, contracts.FirstVendor)
	c.vendorByContract[contract.ID] = vendor
	if contract.Ended {
		return
	}
	for name, line := range contract.Products {
		product := c.findOrAdd(name, vendor)
		product.contracts = append(product.contracts, contract)
		// Terms.Uses names another product, whose units pay for this product's seats.
		if line.Terms != nil && line.Terms.Uses != "" {
			product.unitProduct = line.Terms.Uses
			product.unitsPerSeat = line.Terms.Cost
			// The product that grants the units is counted in them too.
			c.findOrAdd(line.Terms.Uses, vendor).unitProduct = line.Terms.Uses
		}
	}
}

func (c *catalogue) addPool(pool apiv1.Pool) {
	if pool.Watch != nil && pool.Watch.Ignored { // an ignored feature of a monitored server
		return
	}
	contract := pool.Definition.Contract
	names := ui.SortedKeys(pool.Definition.Products)
	if pool.Units != "" && !slices.Contains(names, pool.Units) {
		names = append(names, pool.Units)
	}
	for _, name := range names {
		vendor := cmp.Or(c.vendorByContract[contract], contracts.VendorOf(contract), contracts.FirstVendor)
		product := c.findOrAdd(name, vendor)
		product.pools = append(product.pools, pool)
		product.unitProduct = cmp.Or(product.unitProduct, pool.Units)
		product.unitsPerSeat = cmp.Or(product.unitsPerSeat, pool.Use.Products[name].Cost)
	}
}

// addRecommendation attaches a recommendation to the products of its pools. If the user may not list pools, the
// recommendation is the only source, so it adds the product.
func (c *catalogue) addRecommendation(recommendation *recommend.Recommendation, mayListPools bool) {
	if !mayListPools {
		product := c.findOrAdd(cmp.Or(c.nameFilter, recommendation.Product),
			cmp.Or(recommendation.Vendor, contracts.FirstVendor))
		product.recommendation = recommendation
		product.unitProduct = ""
		if recommendation.CountsUnits {
			product.unitProduct = recommendation.Product
		}
		return
	}
	isCovered := func(pool apiv1.Pool) bool {
		return slices.ContainsFunc(recommendation.Pools, func(p recommend.PoolResult) bool {
			return p.Pool == pool.Definition.Name
		})
	}
	for _, product := range c.products {
		if product.purchasedProduct() == recommendation.Product && slices.ContainsFunc(product.pools, isCovered) {
			product.recommendation = recommendation
		}
	}
}

// listProducts returns the products with a name, or all if it is empty. It calls recommendations only if they are
// needed.
func listProducts(
	req *web.Request, name string, recommendations func() []recommend.Recommendation,
) ([]*productInfo, error) {
	collected := &catalogue{
		nameFilter: name, products: map[[2]string]*productInfo{}, vendorByContract: map[string]string{},
	}
	readableContracts, err := req.AllContracts()
	if err != nil {
		return nil, err
	}
	for _, contract := range readableContracts {
		collected.addContract(contract)
	}
	// Read the pools before the recommendations. If a pool changes in between, the page has its old revision, so the
	// API rejects a move of seats that is based on the outdated data.
	pools, err := req.AllPools()
	if err != nil {
		return nil, err
	}
	for _, pool := range pools {
		collected.addPool(pool)
	}
	// For a user who may not list pools, the recommendations can add products that aren't known yet.
	mayHaveProducts := len(collected.products) > 0 || !req.HasRight(roles.MayList)
	if req.HasRight(roles.MayReport) && mayHaveProducts {
		for _, recommendation := range recommendations() {
			collected.addRecommendation(&recommendation, req.HasRight(roles.MayList))
		}
	}
	return collected.sortedProducts(), nil
}

// sortedProducts returns the products by name and vendor, and marks the names that several vendors use as ambiguous.
func (c *catalogue) sortedProducts() []*productInfo {
	list := slices.SortedFunc(maps.Values(c.products), func(a, b *productInfo) int {
		return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.vendor, b.vendor))
	})
	// Neighbours with the same name belong to different vendors.
	for i := 1; i < len(list); i++ {
		if list[i].name == list[i-1].name {
			list[i-1].nameIsAmbiguous = true
			list[i].nameIsAmbiguous = true
		}
	}
	return list
}
