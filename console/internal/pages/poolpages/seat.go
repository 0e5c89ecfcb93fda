package poolpages

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
)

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
	table := page.AddTable("Seats in use", empty, noun.LeaseColumns.Titles("")...)
	var leases []apiv1.Lease
	req.FillTable(table, "seats", func(after uint64, limit int) (uint64, error) {
		query := client.LeasePage{Pool: pool, After: after, Limit: limit}
		list, err := remote.Value(req.Client.Leases(req.Ctx, query, req.SearchOption(), remote.LocalRead))
		leases = append(leases, list.Leases...)
		for _, lease := range list.Leases {
			req.AddRow(table, noun.LeaseColumns.Values(req.RedactLease(lease), RevokeLink(req, lease)))
			req.LinkProduct(table, lease.Product)
		}
		return list.Next, err
	})
	table.Lead = humanize.JoinNonEmpty(" ", table.Lead, noun.SharedLoginNote(leases))
	if term := req.Query.Get("find"); len(table.Rows) == 0 && term != "" {
		table.Actions = ui.LinkTo("Search all people", "/people"+ui.QueryString("find", term))
	}
}

// RevokeLink returns the button that revokes a lease. It returns nil if licet can't revoke the lease.
func RevokeLink(req *web.Request, lease apiv1.Lease) []ui.Link {
	if lease.Lingering || lease.Revoked || lease.Outside { // it is already ending, or another server has granted it
		return nil
	}
	return req.LinksIf(roles.MayEndSeats,
		ui.Link{Text: "Revoke", URL: ui.Path("seats", lease.ID, "end"), Subject: lease.User + " on " + lease.Client})
}

// addQueueTable lists the requests in a pool's queue. If the pool monitors another license server, the requests in that
// server's own queue are only counted.
func addQueueTable(req *web.Request, page *ui.Page, pool apiv1.Pool) {
	empty := "Nobody is waiting."
	if QueuedAtServer(pool) > 0 {
		empty = "No job is waiting in licet's queue."
	} else if pool.Definition.QueueLimit == 0 {
		empty = "This pool has no queue."
	}

	columns := noun.TicketColumns
	if noun.HasResources(pool) {
		columns = noun.ResourceTicketColumns()
	}
	table := page.AddTable("Queue", empty, columns.Titles("")...)
	people := map[string]bool{}
	req.FillTable(table, "queue", func(skip uint64, limit int) (uint64, error) {
		list, err := readQueue(req, pool, skip, limit)
		addWaitingPeople(people, pool, list, "")
		for _, ticket := range list.Tickets {
			req.AddRow(table, columns.Values(ticket, TicketLinks(req, ticket)))
			req.LinkProduct(table, ticket.Product)
		}
		return list.Next, err
	})

	inServerQueue := QueuedAtServer(pool)
	if people := len(people); people > 0 {
		inLicetQueue := pool.Use.Waiting - inServerQueue
		waiting := fmt.Sprintf("%d %s waiting, with %s.",
			people, humanize.PluralWord(people, "person is", "people are"), humanize.Plural(inLicetQueue, "request"))
		table.Lead = humanize.JoinNonEmpty(" ", waiting, table.Lead)
	}
	if inServerQueue > 0 {
		table.Lead = humanize.JoinNonEmpty(" ", table.Lead,
			"The monitored server has "+humanize.Plural(inServerQueue, "request")+" in its own queue.")
	}
}

func readQueue(req *web.Request, pool apiv1.Pool, skip uint64, limit int) (apiv1.TicketList, error) {
	name := pool.Definition.Name
	return remote.Value(req.Client.Tickets(req.Ctx, name, skip, limit, client.InQueueOrder(), remote.LocalRead))
}

// TicketLinks returns the buttons that move a waiting request to the front, and remove it from the queue.
func TicketLinks(req *web.Request, ticket apiv1.Ticket) (links []ui.Link) {
	subject := fmt.Sprintf("ticket %d of %s", ticket.ID, ticket.User)
	if ticket.Position > 1 {
		front := ui.Link{Text: "Move to the front", URL: ui.Path("tickets", ticket.ID, "front"), Subject: subject}
		links = req.LinksIf(roles.MayManagePools, front)
	}

	remove := ui.Link{Text: "Remove", URL: ui.Path("tickets", ticket.ID, "remove"), Subject: subject}
	return append(links, req.LinksIf(roles.MayEndSeats, remove)...)
}

// RemoveTicketForm takes somebody's request out of the queue (rule Q13).
func RemoveTicketForm(req *web.Request) (*ui.Form, error) {
	ticket, err := req.Read(req.Client.Ticket, req.PathID())
	// After a double click, the ticket is gone. The cluster then recognises the form's request ID.
	isGone := client.CodeOf(err) == apiv1.CodeTicketGone && req.HTTP.Method == http.MethodPost
	if err != nil && !isGone {
		return nil, err
	}

	form := ui.NewConfirmation("Remove the request of "+cmp.Or(ticket.User, "this user")+" from the queue?",
		"Remove the request", "")
	reason := ""
	form.AddText("reason", "Reason", &reason).SetHint("Optional. The reason is recorded in the audit trail.")
	form.AddText("user", "", &ticket.User).Kind = "hidden"
	form.AddText("pool", "", &ticket.Pool).Kind = "hidden"
	back := func() string {
		if req.HasRight(roles.MayReadUse) {
			return ui.Path("pools", ticket.Pool)
		}
		return ui.PersonPath(ticket.User)
	}
	form.Back = back()

	if !isGone {
		form.DryRun = func(ctx context.Context) ([]string, error) {
			_, err := req.Client.RevokeTicket(req.WithFormID(ctx, form), req.PathID(), reason)
			return []string{fmt.Sprintf("%s on %s will stop waiting for %s, and won't queue again by itself.",
				strings.TrimSpace("The job "+ticket.Job), ticket.Client, ticket.Product)}, err
		}
	}
	form.Apply = func(ctx context.Context) (string, error) {
		form.Back = back() // now from the hidden fields
		_, err := req.Client.RevokeTicket(ctx, req.PathID(), reason)
		return "The request of " + ticket.User + " was removed.", err
	}
	return form, nil
}

// MoveToFrontForm puts a waiting request ahead of all others (rule Q11).
func MoveToFrontForm(req *web.Request) (*ui.Form, error) {
	ticket, err := req.Read(req.Client.Ticket, req.PathID())
	if err != nil {
		return nil, err
	}

	form := ui.NewConfirmation("Move the request of "+ticket.User+" to the front?", "Move to the front",
		ui.Path("pools", ticket.Pool))
	form.Lead = fmt.Sprintf("The request for %s on %s gets the next seats that become free. "+
		"Nobody loses a seat that is in use or offered.", ticket.Product, ticket.Client)
	form.DryRun = func(ctx context.Context) ([]string, error) {
		_, err := req.Client.MoveToFront(ctx, ticket.ID)
		return nil, err
	}
	form.Apply = func(ctx context.Context) (string, error) {
		moved, err := remote.Value(req.Client.MoveToFront(ctx, ticket.ID))
		return noun.DescribeMoveToFront(moved), err
	}
	return form, nil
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
		list, err := readQueue(req, pool, 0, 1)
		if err != nil {
			return 0, err
		}
		addWaitingPeople(people, pool, list, product)
	}
	return len(people), nil
}

func addWaitingPeople(people map[string]bool, pool apiv1.Pool, queue apiv1.TicketList, product string) {
	domain := person.Domain(cmp.Or(pool.Definition.LoginDomain, pool.CompanyDomain))
	for awaited, users := range queue.WaitingUsers {
		if product != "" && awaited != product {
			continue
		}
		for _, user := range users {
			people[domain.Address(names.Key(user))] = true
		}
	}
}

func addProjectTable(req *web.Request, page *ui.Page, pool string) {
	table := page.AddTable("Open projects", "", noun.ProjectColumns.Titles("")...)
	req.FillTable(table, "projects", func(after string, limit int) (string, error) {
		list, err := remote.Value(req.Client.Projects(req.Ctx, pool, after, limit, remote.LocalRead))
		for _, project := range list.Projects {
			query := ui.QueryString("project", project.Project, "from", project.Product)
			link := ui.Link{Text: "Convert", URL: ui.Path("pools", pool, "convert") + query, Subject: project.Project}
			req.AddRow(table, noun.ProjectColumns.Values(project, req.LinksIf(roles.MayManagePools, link)))
			req.LinkProduct(table, project.Product)
		}
		return list.Next, err
	})
	// Remove the table again if it has nothing to show. FillTable puts an error's message into table.Empty.
	if len(table.Rows) == 0 && table.Empty == "" {
		page.Sections = page.Sections[:len(page.Sections)-1]
	}
}

// ConvertProjectForm exchanges a project's token for one of another type. Some products are licensed per project: each
// open project holds a token, which admits either one user or a whole team.
func ConvertProjectForm(req *web.Request, pool *apiv1.Pool) (*ui.Form, error) {
	definition := pool.Definition
	conversion := apiv1.Conversion{Project: req.Query.Get("project")}
	// Each product of the pool is a type of token. Don't offer the type that the project already has.
	delete(definition.Products, req.Query.Get("from"))
	form := ui.NewForm("Convert project "+conversion.Project, "Convert", ui.Path("pools", definition.Name))
	form.Lead = "The project exchanges its token for a token of another type. Nobody is disconnected."
	form.AddSelect("product", "New token", &conversion.Product, ui.SortedKeys(definition.Products)...).Require().
		ShowErrors(apiv1.CodeCapReached, apiv1.CodeProjectShared, apiv1.CodeQuantityReached)
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.ConvertProject(ctx, definition.Name, conversion)
		return "Project " + conversion.Project + " now has a token of type " + conversion.Product + ".", err
	}
	return form, nil
}

// RevokeSeatForm revokes a lease.
func RevokeSeatForm(req *web.Request) (*ui.Form, error) {
	lease, err := req.Read(req.Client.Lease, req.PathID())
	if err != nil {
		return nil, err
	}
	reason := ""
	form := ui.NewConfirmation("Revoke the seat of "+lease.User+"?", "Revoke the seat", "/seats")
	if req.Query.Get("back") == "person" { // the user came from a person's page
		form.Back = ui.PersonPath(lease.User)
	} else if customer := req.Query.Get("customer"); customer != "" {
		form.Back = ui.Path("customers", customer)
		form.Title, form.Button = "Free the seat of "+lease.Client+"?", "Free the seat"
	} else if req.HasRight(roles.MayReadPool) {
		form.Back = ui.Path("pools", lease.Pool)
	}
	form.AddText("reason", "Reason", &reason).
		SetHint("Optional. The reason is sent to the program and recorded in the audit trail.")

	form.DryRun = func(ctx context.Context) ([]string, error) {
		ended, err := remote.Value(req.Client.Revoke(ctx, lease.ID, reason))
		if client.CodeOf(err) == apiv1.CodeBorrowNotReturnable && strings.Contains(ui.AsAPIError(err).Next, "`") {
			form.Lead = ui.AsAPIError(err).Next // the vendor's command, which an error message would leave out
			err = ui.Errorf(http.StatusConflict, "%s", ui.FormatTimestamps(ui.AsAPIError(err).Detail, req.FormatTime))
		}
		return append(describeRevocation(req, lease, ended), describeMove(req, lease)...), err
	}
	form.Apply = func(ctx context.Context) (string, error) {
		ended, err := remote.Value(req.Client.Revoke(ctx, lease.ID, reason))
		result := cmp.Or(req.DescribeDelayedRelease(ended), "was revoked")
		return fmt.Sprintf("The seat of %s on %s %s.", lease.User, lease.Client, result), err
	}
	return form, nil
}

// describeMove says so if freeing the seat of the customer in the query takes one of their license's moves.
func describeMove(req *web.Request, lease apiv1.Lease) []string {
	id := req.Query.Get("customer")
	if id == "" || !lease.Borrow {
		return nil
	}
	customer, err := req.Read(req.Client.Customer, id)
	countsMoves := func(x noun.License) bool { return x.Name == lease.Product && x.CountsMoves() }
	if err != nil || customer.Details == nil || !slices.ContainsFunc(noun.LicensesOf(customer.Details), countsMoves) {
		return nil
	}
	return []string{"Freeing an activated computer's seat takes one of the license's moves."}
}

// describeRevocation says what revoking a lease means for its user, and until when the seat stays taken.
func describeRevocation(req *web.Request, lease apiv1.Lease, ended apiv1.LeaseEnded) []string {
	if ended.Kept {
		return []string{
			"This program may close, and unsaved work may be lost.",
			"Other programs share the seat, so it stays in use.",
		}
	}
	effect := "The program may close, and unsaved work may be lost."
	if lease.Borrow {
		effect = "The seat is borrowed: the program on that host may still run until " +
			req.FormatTime(lease.Ends) + "."
		if ended.HeldUntil == nil { // a shared resource stays taken (rule V8)
			effect += " Another host can borrow the seat immediately."
		}
	}
	seats := noun.DescribeSeats(lease.Product, lease.Project, lease.Count)
	lines := []string{fmt.Sprintf("%s will lose %s on %s.", lease.User, seats, lease.Client), effect}
	if willBeReleased := req.DescribeDelayedRelease(ended); willBeReleased != "" {
		lines = append(lines, "The seat stays taken for now, and "+willBeReleased+".")
		if lease.SeatNumbers != nil { // the seat is a shared resource
			lines = append(lines, fmt.Sprintf("To free it at once, run “licet lease revoke %d --force”. "+
				"A job that is still running then shares the resource with the next one.", lease.ID))
		}
	}
	return append(lines, noun.DescribeRisks(ended.AtRisk, req.FormatTime)...)
}
