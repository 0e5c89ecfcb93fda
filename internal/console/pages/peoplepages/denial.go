package peoplepages

import (
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/console/wording"
	"github.com/licet/licet/internal/display/noun"
)

// AddRecentDenials adds the list of recent denials to a page, if the user may see it. An empty pool means all.
func AddRecentDenials(req *web.Request, page *ui.Page, pool string) error {
	if !req.HasRight(roles.MayListSeats) {
		return nil
	}
	resp, err := req.Client.Denials(req.Ctx, client.DenialQuery{Pool: pool, Limit: web.MaxListLimit}, web.LocalRead)
	if err != nil {
		return err
	}
	table := AddDenialTable(req, page, "Denied in the last 24 hours", resp.Value)
	table.Actions = req.LinksIf(roles.MayAdminister,
		ui.Link{Text: "Get notified of denials", URL: "/new/webhook?kind=seats_denied"})
	req.Paginate(table)
	return nil
}

// AddDenialTable lists denied requests with their reasons.
func AddDenialTable(req *web.Request, page *ui.Page, title string, list apiv1.DenialList) *ui.Section {
	empty := ""
	if !list.Unavailable {
		empty = "Nobody was denied a seat."
	}
	table := page.AddTable(title, empty, noun.DenialColumns.Titles()...)
	table.Lead = noun.MissingDenialsNote(list)
	for _, denial := range list.Denials {
		const userColumn, poolColumn, reasonColumn = 0, 2, 3
		row := noun.DenialColumns.Values(denial)
		if denial.User != "" {
			row[userColumn] = req.PersonCell(denial.User)
		}
		if denial.Pool != "" {
			row[poolColumn] = ui.Cell{Text: denial.Pool, URL: req.PoolPath(denial.Pool)}
		}
		const pastTense = true
		row[reasonColumn] = wording.ExplainDenial(req,
			wording.Denial{Code: apiv1.Code(denial.Code), Detail: denial.Detail, Facts: denial.Facts}, pastTense)
		req.AddRow(table, row)
	}
	return table
}
