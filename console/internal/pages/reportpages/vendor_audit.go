package reportpages

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/admin/reportview"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/stats"
)

// VendorAuditPage shows the monthly peaks of a period, and downloads them with all its sessions.
func VendorAuditPage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{
		Title: "Vendor audit", Filter: &ui.Form{Button: "Show"},
		Lead: "One spreadsheet has these peaks, and each session with its user, host, start and end.",
	}
	query := &reportQuery{Request: req}
	query.limitToOwn(page)
	product := page.Filter.AddText("product", "Product (default: all)", &query.Product)
	if !query.parseAuditFilter(page.Filter) {
		return page, nil
	}
	if req.Query.Has("download") {
		return query.sendAudit()
	}

	answer, err := query.run(report.Question{Kind: "usage", GroupBy: "month", SplitBy: stats.ByProduct})
	if err != nil {
		page.Filter.ShowError(err)
		return page, nil
	}
	table := page.AddTable("Monthly peaks", "There is no data for this selection.", "Product", "Month", "Peak")
	table.Footnote = reportview.FormatNotes(query.Notes)
	for _, point := range answer.Points {
		table.AddRow(point.Product, point.From.Format("Jan 2006"), point.Peak)
		product.Options = append(product.Options, point.Product)
	}
	product.Options = slices.Compact(product.Options)
	if len(answer.Points) > 0 {
		page.Actions = ui.LinkTo("Download as a spreadsheet", req.URLWith("download", "true"))
	}
	req.Paginate(table)
	return page, nil
}

// parseAuditFilter adds the other fields, and reads them all. The default period is this month and the twelve before.
func (r *reportQuery) parseAuditFilter(form *ui.Form) bool {
	year, month, today := r.Now.UTC().Date()
	firstDayEnd := new(time.Date(year-1, month, 2, 0, 0, 0, 0, time.UTC))
	lastDayEnd := new(time.Date(year, month, today+1, 0, 0, 0, 0, time.UTC))
	form.AddText("vendor", "Vendor (default: all)", &r.VendorFilter)
	form.AddLastDay("from", "First day (UTC)", time.UTC, &firstDayEnd).Require()
	lastDay := form.AddLastDay("to", "Last day (UTC)", time.UTC, &lastDayEnd).Require()
	if r.HasRight(roles.MaySeeNames) {
		form.AddCheckbox("names", "Show names instead of pseudonyms (recorded in the audit trail)", &r.ShowNames)
	}
	if !form.ParseQuery(r.Query) {
		return false
	}

	r.From, r.To = firstDayEnd.AddDate(0, 0, -1), *lastDayEnd
	if !r.From.Before(r.To) {
		lastDay.Error = "The last day is before the first."
	}
	return lastDay.Error == ""
}

func (r *reportQuery) sendAudit() (*ui.Page, error) {
	release, err := r.AcquireWorkSlot()
	if err != nil {
		return nil, err
	}
	defer release()

	answer, err := r.run(report.Question{Kind: "sessions"})
	if err != nil {
		return nil, err
	}
	notes, tables := reportnoun.AuditSheets(answer)
	return r.SendSpreadsheet(cmp.Or(r.Product, r.VendorFilter, "all")+"-sessions", append(notes, r.Notes...), tables...)
}
