package reportpages

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
)

// countedSummary takes the place of a recommendation, which is about seats.
const countedSummary = "Sold by the number of uses"

// showUses is the page of a counted product: its balances, and its recent uses by day, user and department (rule X6).
func showUses(req *web.Request, page *ui.Page, product *productInfo) *ui.Page {
	page.Lead = countedSummary + "."
	if !req.HasRight(roles.MayReport) {
		return page
	}

	isOthers := func(vendor string) bool { return cmp.Or(vendor, contracts.FirstVendor) != product.Vendor }
	balances := page.AddTable("Balances", "Nobody has uses of this product.")
	for _, by := range []string{"day", "user", "department"} {
		table := page.AddTable(fmt.Sprintf("Uses by %s in the last %d days", by, ChartDays),
			"No uses were spent in this period.")
		query := client.UseQuery{Product: product.Name, By: by, From: req.Now.AddDate(0, 0, 1-ChartDays)}
		report, err := req.Read(req.Client.ReportUses, query)
		if table.ShowError(err) {
			balances.ShowError(err)
			continue
		}

		entries := slices.DeleteFunc(report.Entries, func(x apiv1.UseEntry) bool { return isOthers(x.Vendor) })
		fillTable(req, table, noun.UseEntryColumns(by), entries)
		if report.More {
			table.Footnote = "The list is incomplete. `licet report usage --uses` can select fewer days."
		}
		if by != "day" {
			continue
		}

		list := slices.DeleteFunc(noun.ForecastsOf(report), func(x noun.Balance) bool { return isOthers(x.Vendor) })
		fillTable(req, balances, noun.ForecastColumns(), list)
		for _, note := range noun.BalanceNotes(list) {
			page.AddNote("warn", nil, "%s", note)
		}
	}
	return page
}

func fillTable[T any](req *web.Request, table *ui.Section, columns noun.Table[T], rows []T) {
	table.Head = columns.Titles()
	for _, row := range rows {
		req.AddRow(table, columns.Values(row))
	}
	req.Paginate(table)
}
