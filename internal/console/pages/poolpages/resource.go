package poolpages

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/pooldef"
	"github.com/licet/licet/internal/humanize"
)

// This file has the table and the forms for resource pools. Each seat of such a pool is one shared resource, such as a
// test rig, so "seat" and "resource" mean the same here.

// listResources returns the seats of a resource pool, with their leases.
func listResources(req *web.Request, definition apiv1.PoolDefinition) ([]noun.Resource, error) {
	var leases []apiv1.Lease
	page := client.LeasePage{Pool: definition.Name, Limit: seats.MaxListedSeats}
	for {
		resp, err := req.Client.Leases(req.Ctx, page, web.LocalRead)
		if err != nil {
			return nil, err
		}
		leases = append(leases, resp.Value.Leases...)
		page.After = resp.Value.Next
		if page.After == 0 {
			return noun.ResourcesOf(definition, leases), nil
		}
	}
}

// addResourceTable shows which job has each of a pool's resources, and which are out of service (rules V6, V7).
func addResourceTable(req *web.Request, page *ui.Page, pool apiv1.Pool) {
	definition := pool.Definition
	if !noun.HasResources(pool) || definition.Size > seats.MaxListedSeats {
		return
	}

	const linksTitle = "" // the last column has no heading
	table := page.AddTable("Resources", "", noun.ResourceColumns.Titles(linksTitle)...)
	const cursorParam = "own" // the query parameter with the last resource number of the previous page
	web.FillTable(req, table, cursorParam, web.RowsPerPage, func(after uint64, limit int) (next uint64, err error) {
		resources, err := listResources(req, definition)
		if err != nil {
			return 0, err
		}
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
		return next, nil
	})
}

// serviceFormLink links to the form that takes a resource out of service, or returns it to service.
func serviceFormLink(pool string, resource noun.Resource) ui.Link {
	link := ui.Link{
		Text:    "Take out of service",
		URL:     ui.Path("pools", pool, "disable-seat"),
		Subject: "seat " + resource.Title(),
	}
	if outOfService := resource.Reason() != ""; outOfService {
		link.Text = "Return to service"
		link.URL = ui.Path("pools", pool, "enable-seat")
	}
	link.URL += ui.QueryString("seat", fmt.Sprint(resource.Number))
	return link
}

// serviceForm returns a form that sets the out-of-service reason of the seat in the query. The form reads *reason only
// when it is submitted, so an input field can fill it in. An empty reason returns the seat to service. title has a %s
// for the seat, and verb labels the button.
func serviceForm(req *web.Request, title, verb string, reason *string) (form *ui.Form, seat noun.Resource, err error) {
	pool, err := poolInPath(req)
	if err != nil {
		return nil, seat, err
	}
	definition := &pool.Definition
	resources, err := listResources(req, *definition)
	if err != nil {
		return nil, seat, err
	}
	i := slices.IndexFunc(resources, func(x noun.Resource) bool { return x.HasNameOrNumber(req.Query.Get("seat")) })
	if i < 0 || !noun.HasResources(*pool) {
		return nil, seat, &client.Error{
			Code:   apiv1.CodeSeatNotFound,
			Status: http.StatusNotFound,
			Detail: "Pool " + definition.Name + " has no such seat.",
			Next:   "The pool's page shows its seats.",
		}
	}
	// The form saves the whole definition. A pool may only have a size, so list its seats first. They are in the same
	// order as resources.
	definition.Seats = noun.DefinedResources(*definition)
	definition.Seats[i].OutOfService = reason
	form = &ui.Form{
		Title:        fmt.Sprintf(title, resources[i].Title()),
		Back:         ui.Path("pools", definition.Name),
		DryRunOnOpen: true,
	}
	nothingToCollect := func() error { return nil } // the definition already points to the reason
	form = saveOnSubmit(req, form, pool, nothingToCollect)
	form.Button = verb
	return form, resources[i], nil
}

// EnableSeatForm returns a shared resource to service.
func EnableSeatForm(req *web.Request) (*ui.Form, error) {
	noReason := ""
	form, seat, err := serviceForm(req, "Return seat %s to service?", "Return to service", &noReason)
	if err != nil {
		return nil, err
	}
	form.Lead = humanize.JoinNonEmpty(": ", "The seat was taken out of service", seat.Reason())
	return form, nil
}

// DisableSeatForm takes a shared resource out of service.
func DisableSeatForm(req *web.Request) (*ui.Form, error) {
	reason := ""
	form, seat, err := serviceForm(req, "Take seat %s out of service?", "Take out of service", &reason)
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
	var (
		name  string
		seats uint64
	)
	back := "/pools"
	if req.FromGettingStarted() {
		back = "/"
	}

	form := &ui.Form{
		Title:  "Create a resource pool",
		Lead:   "For resources that jobs share, such as test rigs or a tool's licenses. You don't need a contract.",
		Button: "Create the pool",
		Back:   back,
	}
	form.AddName("name", "Name", &name).ShowErrors(apiv1.CodePoolExists, apiv1.CodePoolNameTaken)
	ui.AddNumber(form, "size", "Seats", &seats).Require()

	form.Apply = func(ctx context.Context) (string, error) {
		defaults, err := pooldef.Defaults(req.Ctx, req.Client)
		if err != nil {
			return "", err
		}
		definition := client.OwnPool(name, seats)
		definition.Site = req.User.Site
		definition.QueueLimit = defaults.QueueLimit
		definition.RideOut = defaults.RideOut // the partition grace period
		resp, err := req.Client.CreatePool(ctx, definition)
		// The message is shown only if err is nil.
		if req.FromGettingStarted() {
			return "Pool " + name + " was created.", err
		}
		form.SuccessURL = ui.Path("pools", name)
		return "Pool " + name + " was created and is active." + missingTokenWarning(resp), err
	}
	return form, nil
}
