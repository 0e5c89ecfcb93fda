// Package reportpages has the console's pages for products, recommendations and usage reports. The command line also
// saves two of them as HTML files: [Renewal] and [LogReport].
package reportpages

import (
	"context"
	"errors"
	"math"
	"net/http"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/console/pages/peoplepages"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/remote"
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
	i := slices.IndexFunc(reportKinds, func(x reportKind) bool { return x.path == req.HTTP.PathValue("report") })
	if i < 0 {
		return nil, ui.ErrNoPage
	}
	kind := reportKinds[i]
	query := &reportQuery{Request: req}
	table := &ui.Section{
		Title: "Result", Empty: "There is no data for this selection.",
	}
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
	table.Actions = []ui.Link{{Text: "Download as a spreadsheet", URL: req.URLWith("download", "true")}}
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
	ignoreProgress := func(int) {}
	result, err := remote.Ask(ctx, r.Client, question, ignoreProgress, web.LocalRead)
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
