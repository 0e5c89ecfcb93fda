package peoplepages

import (
	"cmp"
	"context"
	"net/http"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/admin/wording"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
)

// calloutFor adds links to the remedies to a diagnosis, which may be nil.
func (v *personView) calloutFor(diagnosis *wording.Diagnosis) *ui.Callout {
	if diagnosis == nil {
		return nil
	}
	diagnosis.Actions = v.remedyLinks(diagnosis.Pool, diagnosis.Code)
	if x := diagnosis.Waiting; x != nil && v.CanOpen("/instances/{id}/admit") {
		target := ui.Path("instances", x.Account.Serial, "admit") + ui.QueryString("area", x.Account.Area)
		diagnosis.Actions = ui.LinkTo("Activate waiting users", target)
	}
	return &diagnosis.Callout
}

// remedyLinks returns links to the pages where the cause of a denial can be seen or changed.
func (v *personView) remedyLinks(pool string, code apiv1.Code) []ui.Link {
	if pool == "" || code == apiv1.CodePoolNotFound || code == apiv1.CodePersonBlocked ||
		!v.HasRight(roles.MayListSeats) {
		return nil
	}
	poolURL := v.ObjectLink("pool", pool).URL // empty if the viewer may not open the pool's page
	seeAccess := refusals.Code(code).Is(refusals.SeeAccess)
	switch {
	case !seeAccess && refusals.Code(code).Is(refusals.SeeHolders):
		return ui.LinkTo("View seats in use", cmp.Or(poolURL, "/seats"+ui.QueryString("pool", pool)))
	case poolURL == "":
		return nil
	case seeAccess:
		return ui.LinkTo("View access rules", poolURL+"/access")
	}
	return ui.LinkTo("View the pool", poolURL)
}

// AddRecentDenials adds the list of recent denials to a page, if the user may see it. An empty pool means all.
func AddRecentDenials(req *web.Request, page *ui.Page, pool string) error {
	if !req.HasRight(roles.MayListSeats) {
		return nil
	}
	list, err := req.Read(req.Client.Denials, client.DenialQuery{Pool: pool, Limit: remote.MaxListLimit})
	if err != nil {
		return err
	}
	table := AddDenialTable(req, page, "Denied in the last 24 hours", list)
	table.Actions = req.LinkIf(roles.MayAdminister, "Get notified of denials", "/new/webhook?kind=seats_denied")
	req.Paginate(table)
	return nil
}

// AddDenialTable lists denied requests with their reasons.
func AddDenialTable(req *web.Request, page *ui.Page, title string, list apiv1.DenialList) *ui.Section {
	table := page.AddTable(title, "Nobody was denied a seat.", noun.DenialColumns.Titles()...)
	table.Lead = noun.MissingDenialsNote(list)
	for _, denial := range list.Denials {
		const userColumn, poolColumn, reasonColumn = 0, 2, 3
		row := noun.DenialColumns.Values(denial)
		if denial.Customer != "" {
			row[userColumn] = ui.Cell{Parts: []ui.Link{
				{Text: denial.User, URL: req.PersonCellAt(denial.User, denial.Customer).URL},
				{Text: " at "},
				{Text: denial.Customer, URL: ui.Path("customers", denial.Customer)},
			}}
		} else if denial.User != "" {
			row[userColumn] = req.PersonCell(denial.User)
		}
		if denial.Pool != "" {
			row[poolColumn] = ui.Cell{Text: denial.Pool, URL: req.PoolPath(denial.Pool)}
		}
		row[reasonColumn] = wording.ExplainDenial(req,
			wording.Denial{Code: apiv1.Code(denial.Code), Detail: denial.Detail, Facts: denial.Facts})
		req.AddRow(table, row)
	}
	return table
}

var errNoPerson = ui.Errorf(http.StatusForbidden,
	"Your token isn't tied to a person, so there are no personal seats to show.")

// MySeatsPage shows the signed-in user's own seats and queued requests.
func MySeatsPage(req *web.Request) (*ui.Page, error) {
	if req.User.Person == "" {
		return nil, errNoPerson
	}
	return buildPersonPage(req, req.User.Person)
}

// AvailableSeatsPage lists the products that the signed-in user may check out.
func AvailableSeatsPage(req *web.Request) (*ui.Page, error) {
	if req.User.Person == "" {
		return nil, errNoPerson
	}
	page := &ui.Page{Title: "Available seats", Lead: "To check out a seat, start the program.", Live: true}
	table := page.AddTable("Programs that you may use",
		"You don't have access to any pool.", "Program", "Pool", "For you", "In use", "Requests waiting")
	req.FillTable(table, "after", func(after string, limit int) (string, error) {
		list, err := remote.Value(req.Client.MyPools(req.Ctx, after, limit, remote.LocalRead))
		for _, pool := range list.Pools {
			for _, product := range pool.Products {
				availability := ui.BadgeCell("No seat free", "warn")
				if product.Free {
					availability = ui.BadgeCell("Seat free", "ok")
				}
				table.AddRow(ui.Cell{Text: product.Name, URL: req.ProductLink(product.Name).URL}, pool.Name,
					availability, product.Used, product.Waiting)
			}
		}
		return list.Next, err
	})
	return page, nil
}

// ReleaseSeatForm releases one of the user's own seats.
func ReleaseSeatForm(req *web.Request) (*ui.Form, error) {
	resp, err := req.Client.MySeats(req.Ctx, remote.LocalRead)
	if err != nil {
		return nil, err
	}
	lease, found := ui.Find(resp.Value.Leases, func(x apiv1.Lease) bool { return x.ID == req.PathID() })
	if !found {
		return nil, ui.Errorf(http.StatusNotFound, "You don't hold this seat. It may already have been released.")
	}
	form := ui.NewConfirmation("Release your seat of "+lease.Product+"?", "Release", "/mine")
	form.DryRun = func(ctx context.Context) ([]string, error) {
		_, err := req.Client.ReturnMine(ctx, lease.ID)
		loss := lease.Product + " on " + lease.Client + " will lose its seat."
		return []string{loss + " The program may close, and unsaved work may be lost."}, err
	}
	form.Apply = func(ctx context.Context) (string, error) {
		resp, err := req.Client.ReturnMine(ctx, lease.ID)
		if err == nil && resp.Value.WaitsFor != "" {
			return "You have given up the seat. It " + req.DescribeDelayedRelease(resp.Value) + ".", nil
		}
		return "You have released the seat.", err
	}
	return form, nil
}

// LeaveQueueForm cancels one of the user's own queued requests.
func LeaveQueueForm(req *web.Request) (*ui.Form, error) {
	form := ui.NewForm("Stop waiting?", "Stop waiting", "/mine")
	form.Lead = "You will lose your place in the queue, and the program will stop waiting."
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.LeaveMine(ctx, req.PathID())
		return "You have left the queue.", err
	}
	return form, nil
}
