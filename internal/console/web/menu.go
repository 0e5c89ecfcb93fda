package web

import (
	"slices"
	"strings"

	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
)

// menuEntry is an entry of the main menu, as a list of its tabs. It is named after the first tab.
type menuEntry []ui.Link

// mainMenu lists the entries. It must fit on one line of a laptop's screen, so a new page is usually a tab.
var mainMenu = []menuEntry{
	{{Text: "Products", URL: "/products"}},
	{{Text: "Pools", URL: "/pools"}},
	{{Text: "People", URL: "/people"}, {Text: "Seats", URL: "/seats"}, {Text: "Groups", URL: "/groups"}},
	{{Text: "Instances", URL: "/instances"}},
	{
		{Text: "Contracts", URL: "/contracts"},
		{Text: "Customers", URL: CustomersPath},
		{Text: "Requests", URL: "/requests"},
		{Text: "Vendors", URL: "/vendors"},
	},
	{{Text: "Reports", URL: "/reports"}},
	{{Text: "Audit", URL: "/audit"}},
	{
		{Text: "Cluster", URL: "/cluster"},
		{Text: "Health", URL: "/cluster/checks"},
		{Text: "Settings", URL: "/cluster/settings"},
		{Text: "Tokens", URL: "/cluster/tokens"},
		{Text: "Roles", URL: "/cluster/roles"},
		{Text: "Keys", URL: "/cluster/keys"},
		{Text: "Webhooks", URL: "/cluster/webhooks"},
		{Text: "Notifications", URL: "/cluster/deliveries"},
	},
}

var personalEntry = menuEntry{{Text: "My seats", URL: "/mine"}, {Text: "Available seats", URL: "/free"}}

// CanOpen reports whether the user may open the route of a path.
func (req *Request) CanOpen(path string) bool {
	right, known := req.RouteRights[path]
	return known && (right == "" || req.HasRight(right))
}

// allowedMenu returns the entries and tabs that the user may open.
func (req *Request) allowedMenu() (allowed []menuEntry) {
	if req.HasRight(roles.MayList) {
		allowed = append(allowed, menuEntry{{Text: "Overview", URL: "/"}})
	}
	if req.User.Instance != 0 {
		allowed = append(allowed, menuEntry{{Text: "Named users", URL: ui.Path("instances", req.User.Instance)}})
	}
	for _, entry := range mainMenu {
		var tabs []ui.Link
		for _, tab := range entry {
			if req.CanOpen(tab.URL) {
				tabs = append(tabs, tab)
			}
		}
		if len(tabs) > 0 {
			allowed = append(allowed, tabs)
		}
	}
	if req.User.Person != "" {
		allowed = append(allowed, personalEntry)
	}
	return allowed
}

// listPathFor maps a form below /new to the list that it adds to: /new/pool and /new/own-pool to /pools, and
// /new/token to /cluster/tokens. It returns other paths unchanged.
func (req *Request) listPathFor(path string) string {
	kind, ok := strings.CutPrefix(path, "/new/")
	if !ok {
		return path
	}
	path = "/" + strings.TrimPrefix(kind, "own-") + "s"
	if req.CanOpen(path) {
		return path
	}
	return "/cluster" + path
}

// isUnusedFeature reports whether the menu hides a link because the cluster doesn't use that feature yet. Users can
// still create their first instance or license request from a contract's page.
func (req *Request) isUnusedFeature(link ui.Link) bool {
	switch {
	case link.Current:
		return false
	case link.URL == "/instances":
		resp, err := req.Client.Instances(req.Ctx, client.InstancePage{Limit: 1}, LocalRead)
		// Users who can't read contracts have no other way to create their first instance.
		onlyWay := req.HasRight(roles.MayManageInstances) && !req.HasRight(roles.MayReadContracts)
		return err == nil && len(resp.Value.Instances) == 0 && !onlyWay
	case link.URL == "/requests" && req.HasRight(roles.MayReadContracts):
		resp, err := req.Client.Contracts(req.Ctx, client.ContractPage{Limit: 1}, LocalRead)
		return err == nil && len(resp.Value.Contracts) == 0
	}
	return req.isUnusedCustomersTab(link)
}

// Menu returns the entries of the menu, and the tabs of the one that this page belongs to.
func (req *Request) Menu() (entries, tabs []ui.Link) {
	currentPath := req.listPathFor(req.HTTP.URL.Path)
	for _, entry := range req.allowedMenu() {
		current := -1
		for i, tab := range entry {
			if currentPath == tab.URL || strings.HasPrefix(currentPath, tab.URL+"/") {
				current = i
			}
		}
		entries = append(entries, ui.Link{Text: entry[0].Text, URL: entry[0].URL, Current: current >= 0})
		if current >= 0 && len(entry) > 1 {
			tabs = append(tabs, entry...)
			tabs[current].Current = true
		}
	}
	return slices.DeleteFunc(entries, req.isUnusedFeature), slices.DeleteFunc(tabs, req.isUnusedFeature)
}

// isUnusedCustomersTab reports whether a tab is the customers' tab in a cluster that hosts no customers.
func (req *Request) isUnusedCustomersTab(tab ui.Link) bool {
	return tab.URL == CustomersPath && !tab.Current && !req.HostsCustomers()
}
