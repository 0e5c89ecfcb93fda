package clusterpages

import (
	"context"
	"fmt"

	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
)

// DeliveriesPage lists failed, pending and delivered notifications.
func DeliveriesPage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{
		Title: "Notifications",
		Lead: "licet sends notifications by e-mail and to webhooks. If a delivery fails, " +
			"licet retries it for a while.",
		Live: true,
	}
	sections := []struct{ state, title string }{{"dead", "Failed"}, {"waiting", "Pending"}, {"delivered", "Delivered"}}
	for _, section := range sections {
		table := page.AddTable(section.title, "None.", noun.DeliveryColumns.Titles("")...)
		web.FillTable(req, table, section.state, web.RowsPerPage, func(after uint64, limit int) (uint64, error) {
			query := client.DeliveryPage{
				State:      section.state,
				NumberPage: client.NumberPage{After: after, Limit: limit},
			}
			resp, err := req.Client.Deliveries(req.Ctx, query, web.LocalRead)
			if err != nil {
				return 0, err
			}
			for _, delivery := range resp.Value.Deliveries {
				req.AddRow(table, noun.DeliveryColumns.Values(delivery,
					req.LinksIf(roles.MayAdminister, ui.Link{
						Text:    "Send again",
						URL:     ui.Path("cluster", "deliveries", delivery.ID, "resend"),
						Subject: fmt.Sprint("notification ", delivery.ID),
					})))
				if row := table.Rows[len(table.Rows)-1]; delivery.Reason != "" {
					reasonColumn := len(row) - 2 // the last column has the link
					row[reasonColumn] = ui.Cell{Parts: ui.MarkCommands(delivery.Reason)}
				}
			}
			return resp.Value.Next, nil
		})
	}
	return page, nil
}

// ResendForm queues a notification again.
func ResendForm(req *web.Request) (*ui.Form, error) {
	return &ui.Form{
		Title: fmt.Sprintf("Send notification %d again?", req.PathID()), Button: "Send again",
		Back: "/cluster/deliveries",
		Apply: func(ctx context.Context) (string, error) {
			_, err := req.Client.ResendDelivery(ctx, req.PathID())
			return "The notification is queued for delivery.", err
		},
	}, nil
}
