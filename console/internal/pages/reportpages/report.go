// Package reportpages has the console's pages for products, recommendations and usage reports.
package reportpages

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/admin/reportview"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/pages/peoplepages"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/stats"
)

// IndexPage lists the reports.
func IndexPage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{Title: "Reports", Lead: "The more days a report covers, the longer it takes."}
	table := page.AddTable("Choose a report", "", "Report", "Question")
	table.FixedOrder = true
	products := "Do we need to buy more, and when is it busy?"
	renewal := "What should we buy, move or drop? A summary and a section for each product, laid out for printing."
	if req.HostsCustomers() {
		products = "How many seats are in use, and when is it busy?"
		renewal = "Which licenses of other vendors should we renew? The list of customers has their own renewals."
	}
	table.AddRow(ui.Cell{Text: "Products", URL: "/products"}, products)
	table.AddRow(ui.Cell{Text: "Monthly charges", URL: "/reports/charges"},
		"Which department pays for what? All products in one spreadsheet, with rates and totals.")
	table.AddRow(ui.Cell{Text: "Renewal", URL: "/reports/renewal"}, renewal)
	table.AddRow(ui.Cell{Text: "Named users", URL: "/reports/named-users"}, "How many named users should we renew?")
	table.AddRow(ui.Cell{Text: "Vendor audit", URL: "/reports/sessions"},
		"Who used a product, where and when? Each session and the monthly peaks in one spreadsheet.")
	for _, kind := range reportKinds {
		table.AddRow(ui.Cell{Text: kind.title, URL: ui.Path("reports", kind.path)}, kind.question)
	}
	return page, nil
}

// reportQuery holds the user's selection for a report, and runs it through the API.
type reportQuery struct {
	*web.Request
	reportview.Selection
	// whatIfSize is an additional pool size for the what-if report.
	whatIfSize uint32
	// poolCountsUnits has the pools that count units, of which a seat may take several, instead of seats.
	poolCountsUnits map[string]bool
	// poolLabels has the titles of the pools that were sold to hosted customers.
	poolLabels map[string]string
	// hasManyCustomers is true if there are too many pools to offer them all.
	hasManyCustomers bool
}

// limitToOwn makes a page leave out the pools of many hosted customers, whose history takes long to read, unless the
// user asks for them. It returns the filter for lists.
func (r *reportQuery) limitToOwn(page *ui.Page) client.ReadOption {
	routine, withoutRoutine := r.ManyCustomers()
	r.hasManyCustomers = routine != nil
	if !r.hasManyCustomers {
		return withoutRoutine
	}

	page.Filter.AddCheckbox("customers", "Include all customers (slow)", new(bool))
	r.OnlyOwn = r.Query.Get("customers") == "" && r.Query.Get("pool") == "" && !r.Query.Has("download")
	if r.OnlyOwn {
		page.AddNote("ok", nil, "The history on this page covers only your own pools, because you have so many "+
			"customers. A spreadsheet includes them all.")
	}
	return withoutRoutine
}

func (r *reportQuery) run(question report.Question) (*report.Answer, error) {
	return r.Run(&r.Viewer, question)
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
	pools, err := query.loadPoolNames(query.limitToOwn(page))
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
	table.Footnote = reportview.FormatNotes(query.Notes)
	if req.Query.Has("download") {
		return sendTable(req, kind.path, kind.path, kind.title, table)
	}
	table.Actions = ui.LinkTo("Download as a spreadsheet", req.URLWith("download", "true"))
	req.Paginate(table)
	req.NameCustomers(table)
	page.Sections = []*ui.Section{table}
	if kind.path == "refusals" {
		return page, peoplepages.AddRecentDenials(req, page, query.Pool)
	}
	return page, nil
}

// parseFilter adds the report's fields to the form, each bound to a variable, and then fills the variables from the
// URL's query. It reports whether the report can be run.
func (r *reportQuery) parseFilter(form *ui.Form, kind reportKind) bool {
	zone := r.Zone
	if kind.path == "forecast" { // every reader gets the same forecast
		zone = time.UTC
	}
	endOfToday := humanize.AddDays(r.Now.In(zone), 1)
	end := &endOfToday // the default; parsing replaces the pointer if the user has chosen a day
	var days uint32
	if kind.defaultDays != presentOnly {
		label := "Days (default: one year)"
		if kind.defaultDays != lastYear {
			label = "Days"
			days = kind.defaultDays
		}
		form.AddNumber("days", label, &days).Required = kind.defaultDays != lastYear
		form.AddLastDay("to", "Up to", zone, &end).Require()
	}
	if kind.path == "what-if" {
		form.AddNumber("seats", "Also try this many seats", &r.whatIfSize)
	}
	if kind.path == "idle" && r.HasRight(roles.MaySeeNames) {
		form.AddCheckbox("names", "Show names instead of pseudonyms (recorded in the audit trail)", &r.ShowNames)
	}
	if !form.ParseQuery(r.Query) {
		return false
	}
	return r.setPeriod(form, kind, days, end.In(zone), endOfToday) && (kind.path != "what-if" || r.Pool != "")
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
		r.From = humanize.AddDays(end, -int(days)).UTC()
		r.To = end.UTC()
	}
	return true
}

// loadPoolNames returns the pools that the user can choose from. A user who may not list pools gets the
// pools that occur in the last week's reports. For other users, loadPoolNames also fills in r.poolCountsUnits.
func (r *reportQuery) loadPoolNames(filter client.ReadOption) (names []string, err error) {
	if !r.HasRight(roles.MayList) {
		lastWeek := &reportQuery{Request: r.Request, From: r.Now.Add(-7 * web.Day).Truncate(web.Day)}
		result, err := lastWeek.run(report.Question{Kind: "usage", GroupBy: "all"})
		if err != nil {
			return nil, err
		}
		return ui.Map(result.Points, func(point stats.Point) string { return point.Pool }), nil
	}
	pools, err := r.AllPools(filter)
	r.labelPools(pools)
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
	labels := map[string]string{"": emptyLabel}
	maps.Copy(labels, r.poolLabels)
	field := form.AddSelect("pool", "Pool", &r.Pool, names...)
	field.Labels = labels
	if r.hasManyCustomers {
		field.Kind = "text" // the options are only suggestions
	}
}

// labelPools makes addPoolSelect offer each sold pool under its customer's name.
func (r *reportQuery) labelPools(pools []apiv1.Pool) {
	r.poolLabels = map[string]string{}
	for _, pool := range pools {
		if pool.SoldTo != "" {
			r.poolLabels[pool.Definition.Name] = pool.SoldTo + " (" + pool.Definition.Name + ")"
		}
	}
}

// sendTable responds with a report's table as a workbook. kind is the report's key in releasedHeadings.
func sendTable(req *web.Request, file, kind, title string, section *ui.Section) (*ui.Page, error) {
	notes, table := section.Sheet(title)
	for i, heading := range table.Header {
		table.Header[i] = cmp.Or(releasedHeadings[kind][heading], heading)
	}
	return req.SendSpreadsheet(file, notes, table)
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
