// Package poolpages has the console's pages for pools, which grant floating seats: their settings, access rules,
// leases and queues.
package poolpages

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/admin/wording"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// ListPage lists the pools.
func ListPage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{
		Title:  "Pools",
		Lead:   "A pool grants a contract's seats to people for as long as they use a program.",
		Filter: req.SearchFilter("Find a pool"),
		Live:   true,
	}
	contract := req.Query.Get("contract")
	page.Actions = req.LinkIf(roles.MayManagePools, "Create a pool", "/new/pool"+ui.QueryString("contract", contract))
	if req.User.Customer == "" {
		page.Actions = append(page.Actions,
			req.LinkIf(roles.MayManagePools, "Create a resource pool", "/new/own-pool")...)
	}
	page.Actions = append(page.Actions, req.LinkIf(roles.MayReadSeats, "Which pool serves a product?", "/choice")...)

	table := page.AddTable("Pools", "No pools found.", noun.PoolColumns.Titles()...)
	title := "All pools"
	options := []client.ReadOption{req.SearchOption(), remote.LocalRead}
	if req.Query.Has("full") {
		title = "Pools that are full or have a queue"
		options = append(options, client.OnlyFull())
	}
	table.Title = humanize.JoinNonEmpty(" of ", title, contract) // URLs still identify the table by its original title
	req.FillTable(table, "after", func(after string, limit int) (string, error) {
		query := client.PoolPage{Contract: contract, After: after, Limit: limit}
		list, err := remote.Value(req.Client.Pools(req.Ctx, query, options...))
		for _, pool := range list.Pools {
			row := noun.PoolColumns.Values(pool)
			row[slices.Index(table.Head, ui.StateHeading)] = StateCell(pool)
			row[slices.Index(table.Head, "Products")] = productLinks(pool)
			req.AddRow(table, row).URL = ui.Path("pools", pool.Definition.Name)
		}
		return list.Next, err
	})
	return page, nil
}

// productLinks names the first products of a pool.
func productLinks(pool apiv1.Pool) (cell ui.Cell) {
	const maxProducts = 8
	all := noun.ProductsOf(pool)
	for _, product := range all[:min(len(all), maxProducts)] {
		cell.AddLink(product.Title(), ui.Path("products", product.Name))
	}
	if len(all) > maxProducts {
		cell.Parts = append(cell.Parts, ui.Link{Text: fmt.Sprintf(" and %d more", len(all)-maxProducts)})
	}
	return cell
}

// describeExpiry completes a sentence that ends with "until". It names the pool's own last day, or its contract's if
// that is earlier.
func describeExpiry(req *web.Request, pool *apiv1.Pool) string {
	validUntil := pool.Definition.ValidUntil
	switch {
	case pool.Ends == nil:
		return "it expires" // the date is not known
	case validUntil == nil || validUntil.After(*pool.Ends):
		// The contract ends first. Ends includes its grace period, and Expiry doesn't.
		return humanize.LastDayWithGrace(*cmp.Or(pool.Expiry, pool.Ends), *pool.Ends)
	case humanize.IsMidnight(validUntil.UTC()):
		// The date was set on the command line, where days end at midnight UTC.
		return humanize.LastDay(*validUntil)
	case humanize.IsMidnight(validUntil.In(req.Zone)):
		// The pool ends at midnight in the user's time zone, so its last day is the day before.
		return validUntil.In(req.Zone).AddDate(0, 0, -1).Format("2 Jan 2006")
	}
	return req.FormatTime(*validUntil)
}

// noteMonitoring adds the warnings about a monitored pool.
func noteMonitoring(req *web.Request, page *ui.Page, pool *apiv1.Pool) {
	for _, warning := range noun.StaleServerWarnings([]apiv1.Pool{*pool}) {
		page.AddNote("fail",
			nil, "This pool's data is stale: the page shows the last known state, and jobs can't get seats. %s",
			warning.Next)
	}
	page.AddWarnings("warn", nil, noun.LicenseExpiryWarnings([]apiv1.Pool{*pool}, req.Now))
	if pool.Watch != nil && pool.Watch.Ignored {
		page.AddNote("warn", nil,
			"licet no longer monitors this feature, because --features of licet observe leaves it out.")
	}
}

// noteDenialCauses adds notes that say why a pool denies checkouts, or can grant fewer seats than its size (rule P9).
func noteDenialCauses(req *web.Request, page *ui.Page, pool *apiv1.Pool) {
	noteMonitoring(req, page, pool)
	if pool.Watch != nil && pool.Watch.Stale {
		return // noteMonitoring has already said why nobody gets a seat
	}
	if isUnderMaintenance(*pool) {
		return // the badge and the table of windows say so
	}
	actions := contractPoolsLinks(req, pool)
	// Each text below may end with ": REASON". For a pool with one product and some capacity left, the last note gives
	// the same reason with numbers, so cut it off here.
	repeatedReason := ""
	if noun.PoolCapacity(*pool) > 0 && len(pool.Definition.Products) == 1 {
		repeatedReason = ": " + noun.CapacityReason(pool.Use.LimitedBy)
	}
	reasons := noun.DenialReasons(*pool)
	if isUsedAsSold(*pool) {
		reasons = nil
	}
	for _, text := range reasons {
		text = strings.TrimSuffix(text, repeatedReason)
		page.AddNote(cmp.Or(AlertLevel(*pool), "warn"), actions, "This pool %s.", text)
		actions = nil // only the first note gets the link
	}
	for _, product := range noun.ProductsOf(*pool) {
		limit := product.PoolSize
		if product.Cap != 0 {
			limit = min(limit, product.Cap)
		}
		if product.LimitedBy != "" && product.CurrentCapacity() > 0 {
			seats := humanize.Plural(limit, noun.UnitName(*pool))
			if !noun.HasResources(*pool) {
				seats += " for " + product.Name
			}
			page.AddNote("warn", actions, "This pool can grant only %d of its %s: %s.",
				product.CurrentCapacity(), seats, noun.CapacityReason(product.LimitedBy))
			actions = nil
		}
	}
}

// contractPoolsLinks links to all pools of the same contract, if they may explain why this pool lacks seats.
func contractPoolsLinks(req *web.Request, pool *apiv1.Pool) []ui.Link {
	// LimitedBy says why the pool can grant less than its size. All causes but its own caps lie in the contract.
	limitedByContract := pool.Use.LimitedBy != "" && pool.Use.LimitedBy != "caps"
	// The level "fail" means that the pool denies requests although some of its seats are free.
	deniesWithoutQueue := AlertLevel(*pool) == "fail" && pool.Use.Waiting == 0
	if !limitedByContract && !deniesWithoutQueue || noun.HasResources(*pool) {
		return nil
	}
	query := ui.QueryString("contract", pool.Definition.Contract)
	return req.LinkIf(roles.MayList, "View the contract's pools", "/pools"+query)
}

// DescribeMonitoring says which server a monitored pool belongs to, and how old its data is.
func DescribeMonitoring(req *web.Request, monitor *apiv1.Watch) string {
	text := "monitored on server " + monitor.Server + " and last seen " + req.FormatTimeOr(monitor.Seen, "just now")
	if expiries := strings.Join(noun.LicenseExpiries(monitor), "; "); expiries != "" {
		text += ". Its licenses are valid: " + expiries
	}
	return text
}

// TabPage returns the page function for one tab of a pool. It adds the title and the tabs, and fill adds the content.
func TabPage(fill func(*web.Request, *ui.Page, *apiv1.Pool) error) func(*web.Request, *apiv1.Pool) (*ui.Page, error) {
	return func(req *web.Request, pool *apiv1.Pool) (*ui.Page, error) {
		name := pool.Definition.Name
		page := &ui.Page{
			Title:  noun.WithCustomer("Pool "+name, pool.SoldTo),
			Badges: StateCell(*pool).Badges,
			Lead:   describePool(req, pool),
		}
		if pool.SoldTo != "" {
			page.Actions = ui.LinkTo("View the customer", ui.Path("customers", pool.SoldTo))
		}
		addTab := func(title, suffix string) {
			if route := "/pools/{pool}" + suffix; req.CanOpen(route) {
				tab := ui.Link{Text: title, URL: ui.Path("pools", name) + suffix, Current: req.Route == route}
				page.Views = append(page.Views, tab)
			}
		}
		addTab("Seats and queue", "")
		addTab("Usage", "/usage")
		addTab("Access rules", "/access")
		addTab("Settings", "/settings")
		if req.User.Customer == "" {
			addTab("History", "/history")
		}
		return page, fill(req, page, pool)
	}
}

// describePool says how full a pool is, and where its seats come from: a vendor's contract, the company's own
// resources, or another license server that licet monitors.
func describePool(req *web.Request, pool *apiv1.Pool) string {
	definition := pool.Definition
	if noun.HasResources(*pool) {
		return fmt.Sprintf("%d of %s in use. %s",
			pool.Use.Used, humanize.Plural(definition.Size, "shared resource"), definition.Note)
	}

	source := "from contract " + strings.Join(noun.ContractsOf(definition), " and ") +
		", until " + describeExpiry(req, pool)
	if pool.Watch != nil {
		source = DescribeMonitoring(req, pool.Watch)
	}
	return fmt.Sprintf("%d of %s in use, %s. %s", pool.Use.Used,
		humanize.Plural(noun.PoolCapacity(*pool), noun.UnitName(*pool)), source, definition.Note)
}

// SeatsTab shows who holds and who waits for a pool's seats.
func SeatsTab(req *web.Request, page *ui.Page, pool *apiv1.Pool) error {
	name := pool.Definition.Name
	page.Live = true
	switch pool.State {
	case apiv1.PoolStateActive:
	case apiv1.PoolStateInactive:
		page.AddNote("warn", req.LinkIf(roles.MayManagePools, "Activate", ui.Path("pools", name, "start")),
			"This pool is inactive and grants no seats.")
	default:
		page.AddNote("fail", nil, "This pool %s.", noun.PoolState(*pool).Words)
	}
	if state := noun.StandbyState(*pool); state != "" {
		page.Lead += " Standby seats of " + state + "."
	}
	noteDenialCauses(req, page, pool)
	page.AddWarnings("warn", nil, noun.PoolWarnings(*pool, req.Now))
	addSeatTables(req, page, pool)
	page.Actions = append(page.Actions,
		req.LinkIf(roles.MayManagePools, "Plan maintenance", ui.Path("pools", name, "maintenance"))...)
	if len(pool.Maintenance) > 0 {
		page.Sections = slices.Insert(page.Sections, 0, maintenanceTable(req, pool))
	}
	if noun.HasResources(*pool) {
		return nil
	}

	table := page.AddTable("Products", "", noun.PoolProductColumns.Titles()...)
	for _, product := range noun.ProductsOf(*pool) {
		req.AddRow(table, noun.PoolProductColumns.Values(product)).URL = req.ProductLink(product.Name).URL
	}
	return nil
}

// addSeatTables lists a pool's resources or else its leases, and its queue and projects.
func addSeatTables(req *web.Request, page *ui.Page, pool *apiv1.Pool) {
	if listsResources(*pool) {
		addResourceTable(req, page, *pool)
	} else if req.HasRight(roles.MayReadUse) {
		page.Filter = req.SearchFilter("Find a user or host")
		addLeaseTable(req, page, pool.Definition.Name)
	}
	if !req.HasRight(roles.MayReadUse) {
		return
	}

	addQueueTable(req, page, *pool)
	if pool.Use.Waiting > 0 {
		slices.Reverse(page.Sections) // the queue comes first, so that a long list of seats doesn't hide it
	}
	addProjectTable(req, page, pool.Definition.Name)
}

// SettingsTab shows a pool's settings. It takes them from the edit form, so the two can't differ.
func SettingsTab(req *web.Request, page *ui.Page, pool *apiv1.Pool) error {
	contract, err := mergedContract(req, pool)
	if err != nil {
		return err
	}
	// The form has fields for every product of the contract, so drop the products that the pool doesn't have.
	maps.DeleteFunc(contract.Products, func(name string, _ apiv1.Product) bool {
		_, ok := pool.Definition.Products[name]
		return !ok
	})
	form := new(ui.Form)
	base := ui.Path("pools", pool.Definition.Name)
	addPoolFields(req, form, contract, &pool.Definition)
	editLink := ui.Link{Text: "Edit the settings", URL: base + "/change", Primary: true}
	page.Actions = append(req.LinksIf(roles.MayManagePools, editLink), page.Actions...)
	addSettingTables(page, form, pool)
	if noun.IsFixed(pool.Definition) {
		page.Sections[0].AddFact(wording.Label("fixed"), "yes")
	}
	addContractTable(req, page, pool)
	addClosingTable(req, page, pool)
	return nil
}

// addSettingTables shows the values of a pool's form. A pool can have hundreds of products, so their empty fields are
// left out. A pool of resources doesn't show that it has a product.
func addSettingTables(page *ui.Page, form *ui.Form, pool *apiv1.Pool) {
	firstTitle, ownProduct := "Size and products", ""
	if noun.HasResources(*pool) {
		firstTitle, ownProduct = "Size", "products."+noun.ProductsOf(*pool)[0].Name
	}
	isLeftOut := func(field *ui.Field) bool {
		isProductField := field.Name == "others" || strings.HasPrefix(field.Name, "products.")
		return field.Parse == nil || field.Name == ownProduct || isProductField && field.Value == ""
	}

	for _, set := range form.FieldSets() {
		fields := slices.DeleteFunc(slices.Clone(set.Fields), isLeftOut)
		if len(set.Fields) == 0 || len(fields) == 0 && ownProduct != "" {
			continue
		}
		table := page.AddTable(cmp.Or(set.Label, firstTitle), "Nothing is set.")
		table.HalfWidth = true
		for _, field := range fields {
			table.AddFact(field.Label, field.DisplayValue(field.Value))
		}
	}
}

// addClosingTable puts the buttons that deactivate and delete a pool at the end of its settings.
func addClosingTable(req *web.Request, page *ui.Page, pool *apiv1.Pool) {
	if !req.HasRight(roles.MayManagePools) {
		return
	}
	base := ui.Path("pools", pool.Definition.Name)
	table := page.AddTable("Close the pool", "")
	switch pool.State {
	case apiv1.PoolStateActive:
		table.AddRow("Deny new checkouts, and keep the settings.", ui.LinkTo("Deactivate", base+"/stop"))
	case apiv1.PoolStateInactive:
		table.AddRow("Grant seats again.", ui.LinkTo("Activate", base+"/start"))
	}
	if !noun.IsFixed(pool.Definition) || req.HasRight(roles.MayAdminister) {
		table.AddRow("End all leases, and delete the pool permanently.", ui.LinkTo("Delete", base+"/delete"))
	}
	if len(table.Rows) == 0 {
		table.Empty = "Only an operator can delete this pool."
	}
}

// AlertLevel is "fail" for an active pool that denies requests although some of its seats are free. It is "warn" for a
// pool that is merely full, has a queue or is under maintenance. To a vendor, a customer's full pool is normal.
func AlertLevel(pool apiv1.Pool) (level string) {
	if pool.State != apiv1.PoolStateActive || pool.Watch != nil && pool.Watch.Ignored {
		return ""
	}
	if isUnderMaintenance(pool) {
		return "warn"
	}
	for _, product := range noun.CurrentProducts(pool) {
		// NoneFree is the reason why the product has no free seat, or "" if it has one.
		switch {
		case product.NoneFree == "", product.NoneFree == "not_started",
			product.NoneFree == "reserved" && allReserved(pool, product):
			// A seat is free, or none is meant to be.
		case pool.SoldTo != "" && noun.IsFull(product.ProductUse):
		case isBusy(product):
			level = "warn"
		default:
			return "fail"
		}
	}
	if pool.Use.Waiting > 0 {
		return "warn"
	}
	return level
}

// isUsedAsSold reports whether a customer's pool has no other trouble than that its seats may all be in use.
func isUsedAsSold(pool apiv1.Pool) bool { return pool.SoldTo != "" && AlertLevel(pool) == "" }

// isBusy reports whether a product has no free seat only because of other users, so that waiting helps.
func isBusy(product noun.PoolProduct) bool {
	return noun.IsFull(product.ProductUse) || product.NoneFree == "reserved" || product.NoneFree == "queue"
}

// allReserved reports whether a product is meant only for those who have a reservation.
func allReserved(pool apiv1.Pool, product noun.PoolProduct) bool {
	var reservedInPool, reservedForProduct uint64
	for _, reservation := range noun.ReservationsOf(pool) {
		reservedInPool += reservation.Seats
		if reservation.Product == product.Name {
			reservedForProduct += reservation.Seats
		}
	}
	return reservedInPool >= pool.Definition.Size || product.Cap != 0 && reservedForProduct >= product.Cap
}

// StateCell returns a pool's badges, with an explanation if they need one (rule P9).
func StateCell(pool apiv1.Pool) ui.Cell {
	state, reason := stateBadge(pool)
	cell := ui.Cell{Badges: []ui.Badge{state}, Text: reason}
	if pool.Watch != nil {
		cell.Badges = append(cell.Badges, ui.Badge{Text: "Monitored"})
	}
	return cell
}

// stateBadge returns a pool's main badge. Watch is set for a pool that monitors another license server.
func stateBadge(pool apiv1.Pool) (state ui.Badge, reason string) {
	switch {
	case pool.State == apiv1.PoolStateInactive:
		return ui.Badge{Text: "Inactive"}, ""
	case pool.State == apiv1.PoolStateEnded:
		return ui.Badge{Text: "Ended", Level: "fail"}, ""
	case pool.State == apiv1.PoolStateDeleting:
		return ui.Badge{Text: "Being deleted"}, ""
	case pool.Watch != nil && pool.Watch.Ignored:
		return ui.Badge{Text: "Ignored"}, "left out by --features"
	case pool.Watch != nil && pool.Watch.Stale:
		return ui.Badge{Text: "Stale", Level: "fail"}, ""
	case isUnderMaintenance(pool):
		return ui.Badge{Text: "Maintenance", Level: "warn"}, ""
	}
	return availabilityBadge(pool)
}

// availabilityBadge says whether an active pool has free seats.
func availabilityBadge(pool apiv1.Pool) (state ui.Badge, reason string) {
	level := AlertLevel(pool)
	current := noun.CurrentProducts(pool)
	unavailable := ui.Filter(current, func(p noun.PoolProduct) bool { return p.NoneFree != "" })
	switch {
	case len(current) == 0 && len(pool.Definition.Products) > 0:
		return ui.Badge{Text: "Empty"}, "its products are no longer in a contract"
	case len(unavailable) == 0 && pool.Watch != nil && pool.Watch.NoRoom:
		return ui.Badge{Text: "Full", Level: cmp.Or(level, "warn")}, "its free seats are too few for a request"
	case len(unavailable) == 0 && pool.Use.Waiting > 0:
		reason = "seats are free"
		if len(pool.Definition.Limits) > 0 {
			reason += ": check its limits"
		}
		return ui.Badge{Text: "Queue", Level: level}, reason
	case len(unavailable) == 0, isUsedAsSold(pool) && noun.IsFull(unavailable[0].ProductUse):
		return ui.Badge{Text: "Active", Level: "ok"}, ""
	case unavailable[0].NoneFree == "suspended":
		return ui.Badge{Text: "Suspended", Level: "warn"}, ""
	case slices.ContainsFunc(unavailable, func(p noun.PoolProduct) bool { return !isBusy(p) }):
		return ui.Badge{Text: "No seats", Level: level}, denialReasons(pool)
	case len(unavailable) < len(current):
		return ui.Badge{Text: "Partly full", Level: level}, denialReasons(pool)
	}
	return ui.Badge{Text: "Full", Level: level}, denialReasons(pool)
}

// denialReasons returns the first few reasons why a pool denies checkouts, without the words that its badge repeats.
func denialReasons(pool apiv1.Pool) string {
	const maxReasons = 3
	all := noun.DenialReasons(pool)
	reasons := all[:min(len(all), maxReasons)]
	for i, text := range reasons {
		// For example, "is full: the contract grants no more" becomes "the contract grants no more".
		for _, prefix := range []string{"is full", "can't grant seats:", "has ", ":", " "} {
			text = strings.TrimPrefix(text, prefix)
		}
		reasons[i] = text
	}
	if len(all) > maxReasons {
		reasons = append(reasons, "and so on")
	}
	return humanize.JoinNonEmpty("; ", reasons...)
}

// stateChangeForm asks the user to confirm activating, deactivating or deleting a pool. effect is the sentence
// that the user confirms, and outcome completes the message "Pool NAME ..." afterwards.
func stateChangeForm(
	req *web.Request, verb, effect, outcome string,
	change func(context.Context, string) (*client.Answer[apiv1.PoolChange], error),
) *ui.Form {
	name := req.HTTP.PathValue("pool")
	form := ui.NewConfirmation(verb+" pool "+name+"?", verb, ui.Path("pools", name, "settings"))
	form.SuccessURL = ui.Path("pools", name)
	form.PreviewAndApply("Pool "+name+" "+outcome+".", func(ctx context.Context) ([]string, error) {
		resp, err := change(ctx, name)
		if err != nil {
			return nil, err
		}
		return slices.Concat([]string{effect}, describeAffected(resp.Value, "This affects"),
			noun.DescribeRisks(resp.Value.AtRisk, req.FormatTime)), nil
	})
	return form
}

// describeAffected says which leases and queued requests a change to a pool affects.
func describeAffected(change apiv1.PoolChange, prefix string) (lines []string) {
	if change.LeasesTotal > 0 {
		summary := prefix + " " + humanize.Plural(change.LeasesTotal, "seat") + " in use"
		lines = append(lines, humanize.JoinNonEmpty(": ", summary, humanize.AbbreviateList(change.Users))+".")
	}
	if change.TicketsTotal > 0 {
		lines = append(lines,
			humanize.Plural(change.TicketsTotal, "waiting request")+" will be removed from the queue.")
	}
	return lines
}

// ActivateForm lets a pool grant seats.
func ActivateForm(req *web.Request, pool *apiv1.Pool) (*ui.Form, error) {
	effect := "Everybody who has access to the pool will be able to check out seats."
	outcome := "is active"
	if noun.PoolCapacity(*pool) == 0 {
		reason := noun.NoCapacityReason(pool.Use.LimitedBy)
		effect = "The pool has no seats to grant yet: " + reason + "."
		outcome = "is active, but has no seats to grant: " + reason
	}
	form := stateChangeForm(req, "Activate", effect, outcome, req.Client.ActivatePool)
	if req.FromGettingStarted() {
		form.Back, form.SuccessURL = "/", "/"
	}
	return form, nil
}

// DeactivateForm makes a pool deny new checkouts.
func DeactivateForm(req *web.Request) (*ui.Form, error) {
	return stateChangeForm(req, "Deactivate", "The pool will deny all new checkouts.",
		"is inactive", req.Client.DeactivatePool), nil
}

// DeleteForm deletes a pool and ends its leases.
func DeleteForm(req *web.Request) (*ui.Form, error) {
	effect := "The pool will be permanently deleted, and all its leases will end."
	// An error is ignored here, because the form's preview reports it.
	if pool, _ := req.Read(req.Client.Pool, req.HTTP.PathValue("pool")); pool.Watch != nil {
		effect = "The pool's settings will be lost, and its jobs will end. " +
			"The pool is recreated if the monitored server reports its feature again."
	}
	form := stateChangeForm(req, "Delete", effect, "was deleted",
		func(ctx context.Context, name string) (*client.Answer[apiv1.PoolChange], error) {
			return req.Client.DeletePool(ctx, name, true) // by force, even if seats are in use
		})
	form.SuccessURL = "/pools"
	return form, nil
}
