package contractpages

import (
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/internal/display/noun"
)

// addBalances adds a table of the contracts' counted products, if they have any.
func addBalances(req *web.Request, page *ui.Page, contracts ...apiv1.Contract) {
	balances, columns := noun.BalancesOf(contracts...), noun.BalanceColumns()
	if len(balances) == 0 {
		return
	}

	table := page.AddTable("Uses", "", columns.Titles()...)
	for _, x := range balances {
		req.AddRow(table, columns.Values(x))
	}
	for _, note := range noun.BalanceNotes(balances) {
		page.AddNote("warn", nil, "%s", note)
	}
}

// addMonthOfUses adds the counted products of a signed usage report.
func addMonthOfUses(page *ui.Page, title string, usage apiv1.ContractUsage) {
	if len(usage.Uses) == 0 {
		return
	}

	table := page.AddTable(title, "", "Product", "Used", "Overage", "Left")
	for _, row := range noun.MonthOfUsesRows(usage) {
		table.AddRow(row...)
	}
	if usage.UsesMayBeLow {
		page.AddNote("warn", nil, "%s", noun.UsesMayBeLowNote)
	}
}
