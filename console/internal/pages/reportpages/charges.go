package reportpages

import (
	"cmp"
	"strings"
	"time"

	"github.com/licet/licet/admin/reportview"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
)

// monthsOffered is how many months the filter lists.
const monthsOffered = 25

// ChargesPage shows or downloads a month's charges for all products. Months are in UTC, so that every reader gets the
// same amounts as the command line.
func ChargesPage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{Title: "Monthly charges", Filter: &ui.Form{Button: "Show"}}
	query := &reportQuery{Request: req}
	query.limitToOwn(page)
	month, by, ok := parseChargesFilter(req, page.Filter)
	if !ok {
		return page, nil
	}

	query.From, query.To = month, month.AddDate(0, 1, 0)
	answer, err := query.run(report.Question{Kind: "seat-hours", GroupBy: by})
	if err != nil {
		return nil, err
	}
	if req.Query.Has("download") {
		name := "charges-" + month.Format(reportnoun.MonthLayout)
		notes := append(reportnoun.ExplainCharges(by), query.Notes...)
		return req.SendSpreadsheet(name, notes, reportnoun.StatementSheet(month, by, answer))
	}

	page.Lead = "What the seats of all products cost in " + month.Format("January 2006") + " (UTC), and who pays."
	if query.To.After(req.Now) {
		page.Lead += " The month is not over in UTC, so the amounts can still change."
	}
	for _, note := range query.Notes {
		page.AddNotes("warn", reportview.FormatNotes([]string{note}))
	}
	if len(answer.Charges)+len(answer.Costs) > 0 {
		page.Actions = ui.LinkTo("Download as a spreadsheet", req.URLWith("download", "true"))
	}
	if by == "department" && req.CanOpen("/cluster/settings") {
		settings := "/cluster/settings" + ui.QueryString("charges", month.Format(reportnoun.MonthLayout))
		page.Actions = append(page.Actions, ui.LinkTo("Choose the departments", settings+"#f-departments")...)
	}
	addChargeTables(req, page, by, answer)
	return page, nil
}

func parseChargesFilter(req *web.Request, form *ui.Form) (month time.Time, by string, ok bool) {
	year, thisMonth, _ := req.Now.In(req.Zone).Date()
	monthsAgo := func(n time.Month) time.Time { return time.Date(year, thisMonth-n, 1, 0, 0, 0, 0, time.UTC) }
	chosen := monthsAgo(1).Format(reportnoun.MonthLayout)
	months := form.AddSelect("month", "Month", &chosen)
	for n := range time.Month(monthsOffered) {
		months.AddOption(monthsAgo(n).Format(reportnoun.MonthLayout), monthsAgo(n).Format("January 2006"))
	}
	by = "department"
	form.AddSelect("by", "Charge by", &by, "department", "cost-centre", "site", "user").Labels = chargeLabels
	if !form.ParseQuery(req.Query) {
		return month, by, false
	}

	month, err := humanize.ParseMonth(chosen, req.Now.In(req.Zone))
	if err != nil {
		form.ShowError(ui.FieldError("month", "Choose a month from the list."))
	}
	if chargeLabels[by] == "" {
		by = "department"
	}
	return month, by, err == nil
}

func addChargeTables(req *web.Request, page *ui.Page, by string, answer *report.Answer) {
	reader := noun.Reader{}
	number := func(value any) ui.Cell { return ui.Cell{Text: reader.Format(value), Number: true} }
	money := func(amount float64) noun.Money { return noun.Money{Amount: amount, Currency: answer.Currency} }
	payer := func(name string) string { return cmp.Or(name, reportnoun.NoPayer) }
	charges := reportnoun.ChargesWithUnused(answer)

	if len(answer.Costs) > 0 {
		payers, all := report.Totals(charges)
		totals := page.AddTable("Totals", "", chargeLabels[by], "Amount")
		totals.Lead = "All products together cost " + reader.Format(money(all)) + "."
		for _, x := range payers {
			totals.AddRow(payer(x.Payer), number(money(x.Amount)))
		}
		req.Paginate(totals)
	}

	table := page.AddTable("By product", "Nobody used a seat in this month.",
		chargeLabels[by], "Product", "Seat hours", "Rate per hour", "Amount")
	for _, x := range charges {
		table.AddRow(payer(x.Payer), ui.NameCell("products", x.Product), number(noun.Decimal(x.SeatHours)),
			number(reportnoun.RateOf(x, answer.Currency)), number(reportnoun.AmountOf(x, answer.Currency)))
	}
	if len(charges) > 0 {
		table.Footnote = strings.Join(reportnoun.ExplainCharges(by), " ") +
			" The rates are rounded here, and exact in the spreadsheet."
	}
	req.Paginate(table)
}
