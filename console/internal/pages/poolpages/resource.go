package poolpages

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/licet/licet/admin/pooldef"
	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/selection"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
)

// Each seat of a resource pool is one shared resource, such as a test rig, so the two words mean the same here.

// listsResources reports whether a pool has shared resources, and few enough to name each of them.
func listsResources(pool apiv1.Pool) bool {
	return noun.HasResources(pool) && pool.Definition.Size <= pools.MaxListedSeats
}

// listResources returns the seats of a resource pool, with their leases if the user may see those.
func listResources(req *web.Request, pool apiv1.Pool) ([]noun.Resource, error) {
	if !req.HasRight(roles.MayReadUse) {
		return noun.ResourcesOf(pool, nil), nil
	}
	var leases []apiv1.Lease
	page := client.LeasePage{Pool: pool.Definition.Name, Limit: pools.MaxListedSeats}
	for lease, err := range req.Client.AllLeases(req.Ctx, page, remote.LocalRead) {
		if err != nil {
			return nil, err
		}
		leases = append(leases, req.RedactLease(lease))
	}
	return noun.ResourcesOf(pool, leases), nil
}

// findResource returns the resource with a name or number.
func findResource(req *web.Request, pool *apiv1.Pool, name string) (seat noun.Resource, err error) {
	var resources []noun.Resource
	if listsResources(*pool) {
		resources, err = listResources(req, *pool)
	}
	// A removed seat is listed until its job has ended, but is no longer in the definition.
	seat, found := ui.Find(resources, func(x noun.Resource) bool { return x.HasNameOrNumber(name) && !x.Removed })
	if !found && err == nil {
		err = &client.Error{
			Code:   apiv1.CodeSeatNotFound,
			Status: http.StatusNotFound,
			Detail: "Pool " + pool.Definition.Name + " has no such resource.",
			Next:   "The pool's page shows its resources.",
		}
	}
	return seat, err
}

func resourcePath(pool string, seat noun.Resource) string {
	return ui.Path("pools", pool, "resources", seat.Title())
}

// resourceState returns a resource's badge. It is empty if the user can't know whether a job has the resource.
func resourceState(req *web.Request, seat noun.Resource) ui.Cell {
	cell := ui.Cell{Text: noun.ResourceState(seat)}
	switch isOut := seat.Reason() != "" || seat.Maintenance != nil; {
	case isOut:
		cell.Level = "warn"
	case !req.HasRight(roles.MayReadUse):
		return ui.Cell{}
	}
	return cell.AsBadge()
}

// addResourceTable shows which job has each of a pool's resources, and which are out of service (rules V6, V7, V14).
func addResourceTable(req *web.Request, page *ui.Page, pool apiv1.Pool) {
	name := pool.Definition.Name
	page.Filter = req.SearchFilter("Find a resource or job")
	page.Actions = slices.Concat(page.Actions,
		req.LinkIf(roles.MayManagePools, "Add a resource", ui.Path("pools", name, "add-seat")),
		req.LinkIf(roles.MayReport, "Waits by selection", "/reports/selections"+ui.QueryString("pool", name)))

	table := page.AddTable("Resources", "No resource matches your search.", noun.ResourceColumns.Titles("")...)
	resources, err := listResources(req, pool)
	table.ShowError(err)
	pattern := names.PatternOf(req.Query.Get("find"))
	for _, seat := range resources {
		texts := append(seat.ValuePairs(), seat.Title(), seat.Lease.User, seat.Lease.Client, seat.Lease.Job)
		if !pattern.Matches(strings.Join(texts, " ")) {
			continue
		}

		title, links := ui.Cell{Text: seat.Title()}, revokeResourceLink(req, seat)
		if !seat.Removed {
			title.URL = resourcePath(name, seat)
			links = append(links, req.LinksIf(roles.MayManagePools, serviceFormLink(name, seat))...)
		}
		row := noun.ResourceColumns.Values(seat, links)
		row[0], row[slices.Index(table.Head, ui.StateHeading)] = title, resourceState(req, seat)
		req.AddRow(table, row)
	}
	req.Paginate(table)
}

func revokeResourceLink(req *web.Request, seat noun.Resource) []ui.Link {
	if seat.Lease.ID == 0 {
		return nil
	}
	return RevokeLink(req, seat.Lease)
}

// resourceFormLink links to a form for a resource. It has the number, which still fits after a rename.
func resourceFormLink(text, pool, form string, seat noun.Resource) ui.Link {
	target := ui.Path("pools", pool, form) + ui.QueryString("seat", fmt.Sprint(seat.Number))
	return ui.Link{Text: text, URL: target, Subject: "resource " + seat.Title()}
}

// serviceFormLink links to the form that takes a resource out of service, or returns it to service.
func serviceFormLink(pool string, seat noun.Resource) ui.Link {
	if seat.Reason() != "" {
		return resourceFormLink("Return to service", pool, "enable-seat", seat)
	}
	return resourceFormLink("Take out of service", pool, "disable-seat", seat)
}

// resourceToChange returns the resource in the query, and its entry in the pool's definition, which the form saves.
func resourceToChange(req *web.Request, pool *apiv1.Pool) (seat noun.Resource, entry *apiv1.OwnSeat, err error) {
	name := req.Query.Get("seat")
	if seat, err = findResource(req, pool, name); err != nil {
		return seat, nil, err
	}
	list := noun.DefinedResources(pool.Definition) // a pool may only have a size
	pool.Definition.Seats = list
	return seat, &list[noun.FindResource(list, name)], nil
}

// EnableSeatForm returns a shared resource to service.
func EnableSeatForm(req *web.Request, pool *apiv1.Pool) (*ui.Form, error) {
	seat, entry, err := resourceToChange(req, pool)
	if err != nil {
		return nil, err
	}
	form := ui.NewConfirmation("Return resource "+seat.Title()+" to service?", "Return to service",
		ui.Path("pools", pool.Definition.Name))
	form.Lead = humanize.JoinNonEmpty(": ", "The resource was taken out of service", seat.Reason())
	entry.OutOfService = new("")
	return saveOnSubmit(req, form, pool, func() error { return nil }), nil
}

// DisableSeatForm takes a shared resource out of service.
func DisableSeatForm(req *web.Request, pool *apiv1.Pool) (*ui.Form, error) {
	seat, entry, err := resourceToChange(req, pool)
	if err != nil {
		return nil, err
	}
	form := ui.NewConfirmation("Take resource "+seat.Title()+" out of service?", "Take out of service",
		ui.Path("pools", pool.Definition.Name))
	form.Lead = "Nobody can check out this resource until you return it to service."
	if seat.Lease.ID != 0 {
		form.Lead += " The job of " + seat.Lease.User + " is allowed to finish. " +
			"To stop the job now, revoke its seat afterwards."
	}
	entry.OutOfService = new("")
	form.AddText("reason", "Reason", entry.OutOfService).Require().
		SetHint("The reason is shown in lists, and to anybody who requests this resource.")
	return saveOnSubmit(req, form, pool, func() error { return nil }), nil
}

// AddResourceForm adds a named resource to a pool.
func AddResourceForm(req *web.Request, pool *apiv1.Pool) (*ui.Form, error) {
	definition := &pool.Definition
	if !listsResources(*pool) {
		return nil, ui.ErrNoPage
	}
	definition.Seats = append(noun.DefinedResources(*definition), apiv1.OwnSeat{})
	definition.Size++

	form := ui.NewForm("Add a resource to pool "+definition.Name, "Add the resource", ui.Path("pools", definition.Name))
	addResourceFields(form, definition, &definition.Seats[len(definition.Seats)-1]).Require()
	return saveOnSubmit(req, form, pool, func() error { return nil }), nil
}

// EditResourceForm renames a resource and changes its values. The entry keeps its id, and so its history (rule V12).
func EditResourceForm(req *web.Request, pool *apiv1.Pool) (*ui.Form, error) {
	seat, entry, err := resourceToChange(req, pool)
	if err != nil {
		return nil, err
	}
	name := pool.Definition.Name
	form := ui.NewForm("Edit resource "+seat.Title(), "Save", resourcePath(name, seat))
	form.Lead = "A running job keeps the values that it started with."
	addResourceFields(form, &pool.Definition, entry).ShowErrors(apiv1.CodeSeatNameInUse)
	return saveOnSubmit(req, form, pool, func() error {
		form.SuccessURL = resourcePath(name, noun.Resource{OwnSeat: *entry})
		return nil
	}), nil
}

// addResourceFields adds the inputs for an entry in a definition's list of resources, and returns that for the name.
func addResourceFields(form *ui.Form, definition *apiv1.PoolDefinition, entry *apiv1.OwnSeat) *ui.Field {
	name := form.AddText("name", "Name", &entry.Name).SuggestNames()
	form.Validate = func() error {
		namesakes := ui.Filter(definition.Seats, func(x apiv1.OwnSeat) bool { return x.Name == entry.Name })
		if entry.Name != "" && len(namesakes) > 1 {
			return ui.FieldError("name", "The pool already has a resource with this name.")
		}
		return nil
	}

	stored := noun.Resource{OwnSeat: *entry}.ValuePairs()
	form.AddField("lines", "values", "Values", strings.Join(stored, "\n"), func(input string) (message string) {
		entry.Values, message = parseValues(input, stored)
		return message
	}).SetHint("One KEY=TEXT on each line, such as address=192.0.2.5 or bus=can,wifi. " +
		"Jobs get the values in their environment, and can select by them.")
	return name
}

// parseValues reads each line as the flag --value would be read. A stored line stays whole, because a pool file can
// have a value such as args=a=1,b=2.
func parseValues(input string, stored []string) (values map[string]string, message string) {
	var pairs []string
	for line := range strings.Lines(input) {
		line = strings.TrimSpace(line)
		if pair, found := ui.Find(stored, func(x string) bool { return strings.TrimSpace(x) == line }); found {
			pairs = append(pairs, pair)
		} else if line != "" {
			pairs = append(pairs, selection.Pairs(line)...)
		}
	}

	values = map[string]string{}
	for _, pair := range pairs {
		key, text, found := strings.Cut(pair, "=")
		switch {
		case !found:
			return nil, fmt.Sprintf("“%.80s” is not KEY=TEXT.", pair)
		case values[key] != "":
			return nil, fmt.Sprintf("The key %.80s appears twice. To keep both texts, separate them with a comma.", key)
		}
		values[key] = text
	}
	maps.DeleteFunc(values, func(_, text string) bool { return text == "" })
	return values, ""
}

// RemoveResourceForm removes a resource from its pool.
func RemoveResourceForm(req *web.Request, pool *apiv1.Pool) (*ui.Form, error) {
	seat, _, err := resourceToChange(req, pool)
	if err != nil {
		return nil, err
	}
	definition := &pool.Definition
	definition.Seats = ui.Filter(definition.Seats, func(x apiv1.OwnSeat) bool { return x.Number != seat.Number })
	definition.Size--

	form := ui.NewConfirmation("Remove resource "+seat.Title()+"?", "Remove the resource",
		resourcePath(definition.Name, seat))
	form.Lead = "The resource is removed permanently, with its values. For a repair, take it out of service instead."
	form.SuccessURL = ui.Path("pools", definition.Name)
	return saveOnSubmit(req, form, pool, func() error {
		if definition.Size == 0 {
			return ui.Errorf(http.StatusConflict, "This is the pool's only resource. Delete the pool instead.")
		}
		return nil
	}), nil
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
