package contractpages

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// usageMonths is how many months the usage report offers.
const usageMonths = 25

const monthLayout = "2006-01"

// UsageReportPage shows a contract's monthly usage, which the vendor bills, or downloads it as a signed usage report.
func UsageReportPage(req *web.Request) (*ui.Page, error) {
	contract := req.HTTP.PathValue("contract")
	now := req.Now.UTC()
	currentMonth := time.Date(now.Year(), now.Month(), 1, 0, 0, 0, 0, time.UTC)
	month, err := time.Parse(monthLayout, req.Query.Get("month"))
	if err != nil {
		month = currentMonth.AddDate(0, -1, 0)
	}
	resp, err := req.Client.ContractUsage(req.Ctx, contract, month, web.LocalRead)
	if client.CodeOf(err) == apiv1.CodeBadRequest && !req.Query.Has("month") {
		// The cluster is younger than a month.
		month = currentMonth
		resp, err = req.Client.ContractUsage(req.Ctx, contract, month, web.LocalRead)
	}
	page := &ui.Page{
		Title:  "Usage report for contract " + contract,
		Lead:   "The vendor uses this report for billing. It contains no names of people.",
		Filter: monthFilter(currentMonth, month),
	}
	// The API rejects the parameter "month" if the cluster has no records of that month.
	monthRejected := client.CodeOf(err) == apiv1.CodeBadRequest && strings.Contains(err.Error(), "month: ")
	switch {
	case monthRejected:
		page.AddTable(month.Format("January 2006"), "No usage was recorded in this month.")
		return page, nil
	case err != nil:
		return nil, err
	case req.Query.Has("download"):
		name := fmt.Sprintf("usage-%s-%s.signed", strings.ReplaceAll(contract, ":", "-"), month.Format(monthLayout))
		return req.SendFile(name, noun.SignedUsageFile(resp.Value))
	}
	page.Actions = []ui.Link{{
		Text:    "Download the signed usage report",
		URL:     req.HTTP.URL.EscapedPath() + ui.QueryString("month", month.Format(monthLayout), "download", "true"),
		Primary: true,
	}}
	addUsageNotes(page, resp.Value, month)
	addUsageTables(page, resp.Value, month)
	return page, nil
}

func monthFilter(currentMonth, chosen time.Time) *ui.Form {
	form := &ui.Form{Button: "Show"}
	field := form.AddSelect("month", "Month", new(chosen.Format(monthLayout)))
	field.Labels = map[string]string{}
	for i := range usageMonths {
		month := currentMonth.AddDate(0, -i, 0)
		field.Options = append(field.Options, month.Format(monthLayout))
		field.Labels[month.Format(monthLayout)] = month.Format("January 2006")
	}
	return form
}

// addUsageNotes points out gaps in the data. The report's months are in UTC.
func addUsageNotes(page *ui.Page, usage apiv1.ContractUsage, month time.Time) {
	formatUTC := func(t time.Time) string { return t.UTC().Format("2 Jan 2006, 15:04 UTC") }
	if usage.From.After(month) {
		page.AddNote("warn", nil, "licet started recording usage on %s.", formatUTC(usage.From))
	}
	if usage.Until.Before(month.AddDate(0, 1, 0)) {
		page.AddNote("warn", nil, "The month isn't over yet. The report covers usage until %s.", formatUTC(usage.Until))
	}
	if usage.DetailedFrom != nil && usage.DetailedFrom.After(usage.From) {
		page.AddNote("warn", nil, "Seat hours and named users are counted from %s.", formatUTC(*usage.DetailedFrom))
	}
	if usage.SetBack != nil {
		page.AddNote("warn", nil, "On %s, the license server's time was set back, or the "+
			"server was rolled back to an older copy of its data. More seats may have been in use.", formatUTC(*usage.SetBack))
	}
}

func addUsageTables(page *ui.Page, usage apiv1.ContractUsage, month time.Time) {
	period := " in " + month.Format("January 2006")
	onlyNamedUsers := len(usage.Products) == 0 && len(usage.Areas) > 0
	if !onlyNamedUsers {
		addSeatUsageTable(page, "Seats"+period, usage)
	}
	if len(usage.Areas) > 0 {
		table := page.AddTable("Named users"+period, "", "Area", "Peak", "Overdraft")
		for _, name := range ui.SortedKeys(usage.Areas) {
			table.AddRow(name, usage.Areas[name].Peak, usage.Areas[name].Overdraft)
		}
	}
}

func addSeatUsageTable(page *ui.Page, title string, usage apiv1.ContractUsage) {
	table := page.AddTable(title, "No seat was in use.", "Product", "Peak", "Overdraft", "Seat hours", "Notes")
	for _, name := range ui.SortedKeys(usage.Products) {
		product := usage.Products[name]
		var seatHours any = "not counted"
		if usage.DetailedFrom != nil {
			seatHours = roundedUsageHours(product.SeatSeconds)
		}
		nameCell := ui.Cell{Text: name, URL: ui.Path("products", name)}
		table.AddRow(nameCell, product.Peak, product.Overdraft, seatHours, productUsageNotes(product))
	}
	// Drop the last column if no product has a note.
	const notesColumn = 4
	hasNote := func(row []ui.Cell) bool { return row[notesColumn].Text != "" }
	if !slices.ContainsFunc(table.Rows, hasNote) {
		table.Head = table.Head[:notesColumn]
		for i := range table.Rows {
			table.Rows[i] = table.Rows[i][:notesColumn]
		}
	}
}

// productUsageNotes describes the units that a product used and its borrowed seats that were returned early, if any.
func productUsageNotes(product apiv1.PeakUsage) string {
	units := ""
	if product.PeakUnits != 0 {
		units = fmt.Sprintf("A peak of %s, and %.1f unit hours.",
			humanize.Plural(product.PeakUnits, "unit"), roundedUsageHours(product.UnitSeconds))
	}
	earlyReturns := ""
	if product.EarlyReturns != 0 {
		earlyReturns = humanize.Plural(product.EarlyReturns, "borrowed seat") + " returned early."
	}
	return humanize.JoinNonEmpty(" ", units, earlyReturns)
}

// roundedUsageHours converts seconds to hours, with one decimal place.
func roundedUsageHours(seconds uint64) float64 {
	const secondsPerTenthOfHour = 360
	return math.Round(float64(seconds)/secondsPerTenthOfHour) / 10
}
