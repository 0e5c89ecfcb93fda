// Package poolpages has the console's pages for pools, which grant floating seats: their settings, access rules,
// leases and queues.
package poolpages

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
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
	createLink := ui.Link{
		Text: "Create a pool",
		URL:  "/new/pool" + ui.QueryString("contract", req.Query.Get("contract")),
	}
	page.Actions = req.LinksIf(roles.MayManagePools, createLink)
	if req.User.Customer == "" { // the user is not limited to one customer
		page.Actions = append(page.Actions,
			req.LinksIf(roles.MayManagePools, ui.Link{Text: "Create a resource pool", URL: "/new/own-pool"})...)
	}
	choiceLink := ui.Link{Text: "Which pool serves a product?", URL: "/choice"}
	page.Actions = append(page.Actions, req.LinksIf(roles.MayReadSeats, choiceLink)...)
	title := "All pools"
	if req.Query.Has("full") {
		title = "Pools that are full or have a queue"
	}
	if contract := req.Query.Get("contract"); contract != "" {
		title += " of " + contract
	}
	table := addPoolTable(req, page)
	table.Title = title // URLs still identify the table by its original title
	return page, nil
}

func addPoolTable(req *web.Request, page *ui.Page) *ui.Section {
	table := page.AddTable("Pools", "No pools found.", noun.PoolColumns.Titles()...)
	options := []client.ReadOption{req.SearchOption(), web.LocalRead}
	if req.Query.Has("full") {
		options = append(options, client.OnlyFull())
	}
	web.FillTable(req, table, "after", web.RowsPerPage, func(after string, limit int) (string, error) {
		query := client.PoolPage{Contract: req.Query.Get("contract"), After: after, Limit: limit}
		resp, err := req.Client.Pools(req.Ctx, query, options...)
		if err != nil {
			return "", err
		}
		for _, pool := range resp.Value.Pools {
			addPoolListRow(req, table, pool)
		}
		return resp.Value.Next, nil
	})
	return table
}

// addPoolListRow adds a pool's row, and replaces the plain text of its name, state and products with links and badges.
func addPoolListRow(req *web.Request, table *ui.Section, pool apiv1.Pool) {
	nameCell := req.AddRow(table, noun.PoolColumns.Values(pool))
	nameCell.URL = ui.Path("pools", pool.Definition.Name)
	row := table.Rows[len(table.Rows)-1]
	row[slices.Index(table.Head, ui.StateHeading)] = StateCell(pool)
	row[slices.Index(table.Head, "Products")] = productLinks(pool)
}

// productLinks names the first products of a pool.
func productLinks(pool apiv1.Pool) (cell ui.Cell) {
	const maxProducts = 8
	all := noun.ProductsOf(pool)
	for i, product := range all[:min(len(all), maxProducts)] {
		separator := ""
		if i > 0 {
			separator = ", "
		}
		link := ui.Link{Text: product.Title(), URL: ui.Path("products", product.Name)}
		cell.Parts = append(cell.Parts, ui.Link{Text: separator}, link) // a part without a URL is plain text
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

// noteMonitoring adds the warnings about a monitored pool, which mirrors another license server. Only such a pool has
// a Watch.
func noteMonitoring(req *web.Request, page *ui.Page, pool *apiv1.Pool) {
	for _, warning := range noun.StaleServerWarnings([]apiv1.Pool{*pool}) {
		page.AddNote("fail",
			nil, "This pool's data is stale: the page shows the last known state, and jobs can't get seats. %s",
			warning.Next)
	}
	for _, warning := range noun.LicenseExpiryWarnings([]apiv1.Pool{*pool}, req.Now) {
		page.AddNote("warn", nil, "%s %s", ui.Sentence(warning.What), warning.Next)
	}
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
	actions := contractPoolsLinks(req, pool)
	// Each text below may end with ": REASON". For a pool with one product and some capacity left, noteReducedCapacity
	// gives the same reason with numbers, so cut it off here.
	repeatedReason := ""
	if noun.PoolCapacity(*pool) > 0 && len(pool.Definition.Products) == 1 {
		repeatedReason = ": " + noun.CapacityReason(pool.Use.LimitedBy)
	}
	for _, text := range noun.DenialReasons(*pool) {
		text = strings.TrimSuffix(text, repeatedReason)
		page.AddNote(cmp.Or(AlertLevel(*pool), "warn"), actions, "This pool %s.", text)
		actions = nil // only the first note gets the link
	}
	noteReducedCapacity(page, pool, actions)
}

// contractPoolsLinks links to all pools of the same contract, if they may explain why this pool lacks seats.
func contractPoolsLinks(req *web.Request, pool *apiv1.Pool) []ui.Link {
	// LimitedBy says why the pool can grant less than its size. All causes but its own caps lie in the contract.
	limitedByContract := pool.Use.LimitedBy != "" && pool.Use.LimitedBy != "caps"
	// The level "fail" means that the pool denies requests although some of its seats are free.
	deniesWithoutQueue := AlertLevel(*pool) == "fail" && pool.Use.Waiting == 0
	if !limitedByContract && !deniesWithoutQueue {
		return nil
	}
	return req.LinksIf(roles.MayList, ui.Link{
		Text: "View the contract's pools",
		URL:  "/pools" + ui.QueryString("contract", pool.Definition.Contract),
	})
}

// noteReducedCapacity adds a note for each product of which a pool can grant fewer seats than it defines.
// Only the first note gets the actions.
func noteReducedCapacity(page *ui.Page, pool *apiv1.Pool, actions []ui.Link) {
	for _, product := range noun.ProductsOf(*pool) {
		limit := product.PoolSize
		if product.Cap != 0 {
			limit = min(limit, product.Cap)
		}
		if product.LimitedBy != "" && product.CurrentCapacity() > 0 {
			page.AddNote("warn", actions, "This pool can grant only %d of its %s for %s: %s.",
				product.CurrentCapacity(), humanize.Plural(limit, noun.UnitName(*pool)),
				product.Name, noun.CapacityReason(product.LimitedBy))
			actions = nil
		}
	}
}

// poolInPath returns the pool that the URL names.
func poolInPath(req *web.Request) (*apiv1.Pool, error) {
	resp, err := req.Client.Pool(req.Ctx, req.HTTP.PathValue("pool"), web.LocalRead)
	if err != nil {
		return nil, err
	}
	return &resp.Value, nil
}

// DescribeMonitoring says which server a monitored pool belongs to, and how old its data is.
func DescribeMonitoring(req *web.Request, monitor *apiv1.Watch) string {
	text := "monitored on server " + monitor.Server + " and last seen " + req.FormatTimeOr(monitor.Seen, "just now")
	if expiries := strings.Join(noun.LicenseExpiries(monitor), "; "); expiries != "" {
		text += ". Its licenses are valid: " + expiries
	}
	return text
}
