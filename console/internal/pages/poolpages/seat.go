package poolpages

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/licet/licet/admin/pooldef"
	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/pools"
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

	table := page.AddTable("Queue", empty, noun.TicketColumns.Titles("")...)
	people := map[string]bool{}
	req.FillTable(table, "queue", func(skip uint64, limit int) (uint64, error) {
		list, err := readQueue(req, pool, skip, limit)
		addWaitingPeople(people, pool, list, "")
		for _, ticket := range list.Tickets {
			req.AddRow(table, noun.TicketColumns.Values(ticket, TicketLinks(req, ticket)))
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
			req.FormatTime(lease.Ends) + ". Another host can borrow the seat immediately."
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

// Each seat of a resource pool is one shared resource, such as a test rig, so the two words mean the same here.

// listResources returns the seats of a resource pool, with their leases.
func listResources(req *web.Request, pool apiv1.Pool) ([]noun.Resource, error) {
	var leases []apiv1.Lease
	page := client.LeasePage{Pool: pool.Definition.Name, Limit: pools.MaxListedSeats}
	for lease, err := range req.Client.AllLeases(req.Ctx, page, remote.LocalRead) {
		if err != nil {
			return nil, err
		}
		leases = append(leases, lease)
	}
	return noun.ResourcesOf(pool, leases), nil
}

// addResourceTable shows which job has each of a pool's resources, and which are out of service (rules V6, V7).
func addResourceTable(req *web.Request, page *ui.Page, pool apiv1.Pool) {
	definition := pool.Definition
	if !noun.HasResources(pool) || definition.Size > pools.MaxListedSeats {
		return
	}

	table := page.AddTable("Resources", "", noun.ResourceColumns.Titles("")...)
	req.FillTable(table, "own", func(after uint64, limit int) (next uint64, err error) {
		resources, err := listResources(req, pool)
		resources = slices.DeleteFunc(resources, func(x noun.Resource) bool { return uint64(x.Number) <= after })
		if len(resources) > limit {
			resources = resources[:limit]
			next = uint64(resources[limit-1].Number)
		}
		for _, resource := range resources {
			links := req.LinksIf(roles.MayManagePools, serviceFormLink(definition.Name, resource))
			if resource.Removed {
				links = nil
			}
			req.AddRow(table, noun.ResourceColumns.Values(resource, links))
		}
		return next, err
	})
}

// serviceFormLink links to the form that takes a resource out of service, or returns it to service.
func serviceFormLink(pool string, resource noun.Resource) ui.Link {
	text, action := "Take out of service", "disable-seat"
	if resource.Reason() != "" {
		text, action = "Return to service", "enable-seat"
	}
	target := ui.Path("pools", pool, action) + ui.QueryString("seat", fmt.Sprint(resource.Number))
	return ui.Link{Text: text, URL: target, Subject: "seat " + resource.Title()}
}

// serviceForm returns a form that sets the out-of-service reason of the seat in the query. The form reads *reason only
// when it is submitted, so an input field can fill it in. An empty reason returns the seat to service. title has a %s
// for the seat, and verb labels the button.
func serviceForm(
	req *web.Request, pool *apiv1.Pool, title, verb string, reason *string,
) (form *ui.Form, seat noun.Resource, err error) {
	definition := &pool.Definition
	resources, err := listResources(req, apiv1.Pool{Definition: *definition})
	if err != nil {
		return nil, seat, err
	}
	// A removed seat is listed until its job has ended, but is no longer in the definition.
	resources = slices.DeleteFunc(resources, func(x noun.Resource) bool { return x.Removed })
	i := slices.IndexFunc(resources, func(x noun.Resource) bool { return x.HasNameOrNumber(req.Query.Get("seat")) })
	if i < 0 || !noun.HasResources(*pool) {
		return nil, seat, &client.Error{
			Code:   apiv1.CodeSeatNotFound,
			Status: http.StatusNotFound,
			Detail: "Pool " + definition.Name + " has no such seat.",
			Next:   "The pool's page shows its seats.",
		}
	}
	// The form saves the whole definition. A pool may only have a size, so list its seats first.
	definition.Seats = noun.DefinedResources(*definition)
	definition.Seats[noun.FindResource(definition.Seats, req.Query.Get("seat"))].OutOfService = reason
	form = ui.NewConfirmation(fmt.Sprintf(title, resources[i].Title()), verb, ui.Path("pools", definition.Name))
	saveOnSubmit(req, form, pool, func() error { return nil }) // the definition already points to the reason
	return form, resources[i], nil
}

// EnableSeatForm returns a shared resource to service.
func EnableSeatForm(req *web.Request, pool *apiv1.Pool) (*ui.Form, error) {
	form, seat, err := serviceForm(req, pool, "Return seat %s to service?", "Return to service", new(""))
	if err != nil {
		return nil, err
	}
	form.Lead = humanize.JoinNonEmpty(": ", "The seat was taken out of service", seat.Reason())
	return form, nil
}

// DisableSeatForm takes a shared resource out of service.
func DisableSeatForm(req *web.Request, pool *apiv1.Pool) (*ui.Form, error) {
	reason := ""
	form, seat, err := serviceForm(req, pool, "Take seat %s out of service?", "Take out of service", &reason)
	if err != nil {
		return nil, err
	}
	form.Lead = "Nobody can check out this seat until you return it to service."
	if seat.Lease.ID != 0 {
		form.Lead += " The job of " + seat.Lease.User + " is allowed to finish. " +
			"To stop the job now, revoke its seat afterwards."
	}
	form.AddText("reason", "Reason", &reason).Require().
		SetHint("The reason is shown in lists, and to anybody who requests this seat.")
	return form, nil
}

// CreateResourcePoolForm creates a pool of shared resources, which needs no contract.
func CreateResourcePoolForm(req *web.Request) (*ui.Form, error) {
	var name string
	var seats uint64
	form := ui.NewForm("Create a resource pool", "Create the pool", "/pools")
	form.Lead = "For resources that jobs share, such as test rigs or a tool's licenses. You don't need a contract."
	form.Lead += " " + inactiveAtFirst
	if req.FromGettingStarted() {
		form.Back = "/"
	}
	form.AddName("name", "Name", &name).ShowErrors(apiv1.CodePoolExists, apiv1.CodePoolNameTaken)
	form.AddNumber("size", "Seats", &seats).Require()

	form.Apply = func(ctx context.Context) (string, error) {
		defaults, err := pooldef.Defaults(req.Ctx, req.Client)
		if err != nil {
			return "", err
		}
		definition := client.OwnPool(name, seats)
		definition.Site = req.User.Site
		definition.QueueLimit = defaults.QueueLimit
		definition.RideOut = defaults.RideOut // the partition grace period
		resp, err := req.Client.CreateInactivePool(ctx, definition)
		if req.FromGettingStarted() { // the next step there activates the pool
			return "Pool " + name + " was created.", err
		}
		form.SuccessURL = ui.Path("pools", name)
		return "Pool " + name + " was created." + missingTokenWarning(resp), err
	}
	return form, nil
}
