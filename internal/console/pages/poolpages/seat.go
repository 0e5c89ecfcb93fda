package poolpages

import (
	"context"
	"fmt"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// This file has the console's tables of seats in use (leases), queued requests (tickets) and open projects, and the
// form that converts a project.

// untitledButtonColumn is the heading of a table's last column, which has each row's button.
const untitledButtonColumn = ""

// SeatsPage is where a help desk finds a stuck seat.
func SeatsPage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{Title: "Seats", Lead: "Find a stuck seat and revoke it.", Filter: &ui.Form{Button: "Find"}}
	page.Filter.AddText("find", "User or host", new(string)) // req.SearchOption reads the value from the query
	pool := req.Query.Get("pool")
	if pool != "" {
		page.Title = "Seats of pool " + pool
		page.Filter.AddText("pool", "", &pool).Kind = "hidden"
	}
	if page.Filter.ParseQuery(req.Query) {
		addLeaseTable(req, page, pool)
	}
	return page, nil
}

func addLeaseTable(req *web.Request, page *ui.Page, pool string) {
	empty := "Nobody with a seat matches your search."
	if req.Query.Get("find") == "" {
		empty = "No seats are in use."
	}
	table := page.AddTable("Seats in use", empty, noun.LeaseColumns.Titles(untitledButtonColumn)...)
	web.FillTable(req, table, "seats", web.RowsPerPage, func(after uint64, limit int) (uint64, error) {
		query := client.LeasePage{Pool: pool, After: after, Limit: limit}
		resp, err := req.Client.Leases(req.Ctx, query, req.SearchOption(), web.LocalRead)
		if err != nil {
			return 0, err
		}
		for _, lease := range resp.Value.Leases {
			req.AddRow(table, noun.LeaseColumns.Values(req.RedactLease(lease), RevokeLink(req, lease)))
			req.LinkProduct(table, lease.Product)
		}
		return resp.Value.Next, nil
	})
	if term := req.Query.Get("find"); len(table.Rows) == 0 && term != "" {
		table.Actions = []ui.Link{{Text: "Search all people", URL: "/people" + ui.QueryString("find", term)}}
	}
}

// RevokeLink returns the button that revokes a lease. It returns nil if licet can't revoke the lease.
func RevokeLink(req *web.Request, lease apiv1.Lease) []ui.Link {
	alreadyEnding := lease.Lingering || lease.Revoked
	grantedByOtherServer := lease.Outside
	if alreadyEnding || grantedByOtherServer {
		return nil
	}
	return req.LinksIf(roles.MayEndSeats,
		ui.Link{Text: "Revoke", URL: ui.Path("seats", lease.ID, "end"), Subject: lease.User + " on " + lease.Client})
}

// addQueueTable lists the requests in a pool's queue. If the pool monitors another license server, the requests in that
// server's own queue are only counted.
func addQueueTable(req *web.Request, page *ui.Page, pool apiv1.Pool) {
	definition := pool.Definition
	empty := "Nobody is waiting."
	if definition.QueueLimit == 0 {
		empty = "This pool has no queue."
	}

	table := page.AddTable("Queue", empty, noun.TicketColumns.Titles()...)
	inServerQueue := QueuedAtServer(pool)
	const anyProduct = ""
	if people, err := CountWaitingPeople(req, anyProduct, pool); err == nil && people > 0 {
		inLicetQueue := pool.Use.Waiting - inServerQueue
		table.Lead = fmt.Sprintf("%d %s waiting, with %s.",
			people, humanize.PluralWord(people, "person is", "people are"), humanize.Plural(inLicetQueue, "request"))
	}
	if inServerQueue > 0 {
		table.Lead = humanize.JoinNonEmpty(" ", table.Lead,
			"The monitored server has "+humanize.Plural(inServerQueue, "request")+" in its own queue.")
		table.Empty = "No job is waiting in licet's queue."
	}
	web.FillTable(req, table, "queue", web.RowsPerPage, func(after uint64, limit int) (uint64, error) {
		resp, err := req.Client.Tickets(req.Ctx, definition.Name, after, limit, web.LocalRead)
		if err != nil {
			return 0, err
		}
		for _, ticket := range resp.Value.Tickets {
			req.AddRow(table, noun.TicketColumns.Values(ticket))
			req.LinkProduct(table, ticket.Product)
		}
		return resp.Value.Next, nil
	})
}

// QueuedAtServer counts the requests that wait at other license servers, which licet monitors. A pool that mirrors
// such a server has a Watch.
func QueuedAtServer(pools ...apiv1.Pool) (n uint64) {
	for _, pool := range pools {
		if pool.Watch != nil {
			n += pool.Watch.Queued
		}
	}
	return n
}

// CountWaitingPeople counts the people who wait for a product in the pools. An empty product means any. One person may
// have several tickets, which are queued requests (rule Q5).
func CountWaitingPeople(req *web.Request, product string, pools ...apiv1.Pool) (int, error) {
	people := map[string]bool{}
	for _, pool := range pools {
		if pool.Use.Waiting == 0 {
			continue
		}
		var after uint64
		for {
			resp, err := req.Client.Tickets(req.Ctx, pool.Definition.Name, after, web.MaxListLimit, web.LocalRead)
			if err != nil {
				return 0, err
			}
			for _, ticket := range resp.Value.Tickets {
				if ticket.State == apiv1.TicketStateWaiting && (product == "" || ticket.Product == product) {
					// The login ann and the address ann@LoginDomain are the same person.
					login := strings.TrimSuffix(strings.ToLower(ticket.User), "@"+pool.Definition.LoginDomain)
					people[login] = true
				}
			}
			after = resp.Value.Next
			if after == 0 {
				break
			}
		}
	}
	return len(people), nil
}

func addProjectTable(req *web.Request, page *ui.Page, pool string) {
	table := page.AddTable("Open projects", "", noun.ProjectColumns.Titles(untitledButtonColumn)...)
	web.FillTable(req, table, "projects", web.RowsPerPage, func(after string, limit int) (string, error) {
		resp, err := req.Client.Projects(req.Ctx, pool, after, limit, web.LocalRead)
		if err != nil {
			return "", err
		}
		for _, project := range resp.Value.Projects {
			convertURL := ui.Path("pools", pool, "convert") +
				ui.QueryString("project", project.Project, "from", project.Product)
			convertLink := ui.Link{Text: "Convert", URL: convertURL, Subject: project.Project}
			actions := req.LinksIf(roles.MayManagePools, convertLink)
			req.AddRow(table, noun.ProjectColumns.Values(project, actions))
			req.LinkProduct(table, project.Product)
		}
		return resp.Value.Next, nil
	})
	// Remove the table again if it has nothing to show. FillTable puts an error's message into table.Empty.
	showsError := table.Empty != ""
	if len(table.Rows) == 0 && !showsError {
		page.Sections = page.Sections[:len(page.Sections)-1]
	}
}

// ConvertProjectForm exchanges a project's token for one of another type. Some products are licensed per project: each
// open project holds a token, which admits either one user or a whole team.
func ConvertProjectForm(req *web.Request) (*ui.Form, error) {
	pool, err := poolInPath(req)
	if err != nil {
		return nil, err
	}
	definition := pool.Definition
	conversion := apiv1.Conversion{Project: req.Query.Get("project")}
	// Each product of the pool is a type of token. Don't offer the type that the project already has.
	delete(definition.Products, req.Query.Get("from"))
	form := &ui.Form{
		Title:  "Convert project " + conversion.Project,
		Lead:   "The project exchanges its token for a token of another type. Nobody is disconnected.",
		Button: "Convert",
		Back:   ui.Path("pools", definition.Name),
	}
	form.AddSelect("product", "New token", &conversion.Product, ui.SortedKeys(definition.Products)...).Require().
		ShowErrors(apiv1.CodeCapReached, apiv1.CodeProjectShared, apiv1.CodeQuantityReached)
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.ConvertProject(ctx, definition.Name, conversion)
		return "Project " + conversion.Project + " now has a token of type " + conversion.Product + ".", err
	}
	return form, nil
}
