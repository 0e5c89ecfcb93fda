package peoplepages

import (
	"context"
	"net/http"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
)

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
	web.FillTable(req, table, "after", web.RowsPerPage, func(after string, limit int) (string, error) {
		resp, err := req.Client.MyPools(req.Ctx, after, limit, web.LocalRead)
		if err != nil {
			return "", err
		}
		for _, pool := range resp.Value.Pools {
			for _, product := range pool.Products {
				availability := ui.BadgeCell("No seat free", "warn")
				if product.Free {
					availability = ui.BadgeCell("Seat free", "ok")
				}
				table.AddRow(ui.Cell{Text: product.Name, URL: req.ProductLink(product.Name).URL}, pool.Name,
					availability, product.Used, product.Waiting)
			}
		}
		return resp.Value.Next, nil
	})
	return page, nil
}

// ReleaseSeatForm releases one of the user's own seats.
func ReleaseSeatForm(req *web.Request) (*ui.Form, error) {
	resp, err := req.Client.MySeats(req.Ctx, web.LocalRead)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(resp.Value.Leases, func(x apiv1.Lease) bool { return x.ID == req.PathID() })
	if i < 0 {
		return nil, ui.Errorf(http.StatusNotFound, "You don't hold this seat. It may already have been released.")
	}
	lease := resp.Value.Leases[i]
	return &ui.Form{
		Title: "Release your seat of " + lease.Product + "?", Button: "Release", Back: "/mine", DryRunOnOpen: true,
		DryRun: func(ctx context.Context) ([]string, error) {
			_, err := req.Client.ReturnMine(ctx, lease.ID)
			return []string{
				lease.Product + " on " + lease.Client + " will lose its seat. " +
					"The program may close, and unsaved work may be lost.",
			}, err
		},
		Apply: func(ctx context.Context) (string, error) {
			resp, err := req.Client.ReturnMine(ctx, lease.ID)
			if err == nil && resp.Value.WaitsFor != "" {
				return "You have given up the seat. It " + req.DescribeDelayedRelease(resp.Value) + ".", nil
			}
			return "You have released the seat.", err
		},
	}, nil
}

// LeaveQueueForm cancels one of the user's own queued requests.
func LeaveQueueForm(req *web.Request) (*ui.Form, error) {
	return &ui.Form{
		Title: "Stop waiting?", Lead: "You will lose your place in the queue.", Button: "Stop waiting", Back: "/mine",
		Apply: func(ctx context.Context) (string, error) {
			_, err := req.Client.LeaveMine(ctx, req.PathID())
			return "You have left the queue.", err
		},
	}, nil
}
