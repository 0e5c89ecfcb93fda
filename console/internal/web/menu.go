package web

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/guide"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/report"
)

// menuEntry is an entry of the main menu, as a list of its tabs. It is named after the first tab.
type menuEntry []ui.Link

// mainMenu lists the entries. It must fit on one line of a laptop's screen, so a new page is usually a tab.
var mainMenu = []menuEntry{
	{{Text: "Customers", URL: CustomersPath}},
	{{Text: "Products", URL: "/products"}},
	{{Text: "Pools", URL: "/pools"}},
	{{Text: "People", URL: "/people"}, {Text: "Seats", URL: "/seats"}, {Text: "Groups", URL: "/groups"}},
	{{Text: "Instances", URL: "/instances"}},
	{
		{Text: "Contracts", URL: "/contracts"},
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
		if tabs := ui.Filter(entry, func(tab ui.Link) bool { return req.CanOpen(tab.URL) }); len(tabs) > 0 {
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
		list, err := req.Read(req.Client.Instances, client.InstancePage{Limit: 1})
		// Users who can't read contracts have no other way to create their first instance.
		onlyWay := req.HasRight(roles.MayManageInstances) && !req.HasRight(roles.MayReadContracts)
		return err == nil && len(list.Instances) == 0 && !onlyWay
	case link.URL == "/requests" && req.HasRight(roles.MayReadContracts):
		list, err := req.ContractsAfter("", 1)
		return err == nil && len(list.Contracts) == 0
	}
	return link.URL == CustomersPath && !req.HostsCustomers()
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

const (
	// ManualPath is the path below which the console serves the manual.
	ManualPath = "/manual"
	// customersGuide is the only guide that is written for hosted customers. The others explain the cluster.
	customersGuide = "hosted-licenses"
)

// Guides maps a route to the part of the manual that explains it. A route without an entry uses its parent's.
var Guides = map[string]string{ //nolint:gosec // G101: these are the names of pages
	"/":          "console",
	"/{$}":       "console#the-overview",
	"/search":    "troubleshooting#a-user-is-denied-a-seat",
	"/mine":      "console#the-page-for-users",
	"/free":      "console#the-page-for-users",
	"/audit":     "pools#find-out-who-changed-something",
	"/customers": "hosting",

	"/customers/{customer}": "reference/customers#support",

	"/contracts":                   "pools#load-the-contract",
	"/contracts/{contract}":        "pools#renew-a-contract-or-buy-more-seats",
	"/contracts/{contract}/shares": "sign-in#delegate-a-site",
	"/contracts/{contract}/usage":  "issue-licenses#bill-for-usage",
	"/vendors":                     "pools#add-a-vendor",
	"/requests":                    "pools#renew-a-contract-or-buy-more-seats",

	"/contracts/{contract}/responsible": "notifications#choose-who-gets-them",

	"/instances":              "named-users",
	"/instances/{id}/import":  "named-users#import-a-list",
	"/instances/{id}/dormant": "named-users#free-the-licenses-of-dormant-users",

	"/pools":                        "pools#create-a-pool",
	"/choice":                       "pools#create-a-pool",
	"/pools/{pool}":                 "pools#see-who-has-the-seats",
	"/pools/{pool}/usage":           "reports#how-many-seats-are-in-use",
	"/pools/{pool}/settings":        "reference/pool-file",
	"/pools/{pool}/change":          "reference/pool-file",
	"/pools/{pool}/access":          "access-rules",
	"/pools/{pool}/guest":           "access-rules#give-a-contractor-access-until-a-date",
	"/pools/{pool}/guest/remove":    "access-rules#give-a-contractor-access-until-a-date",
	"/people/{name}/end":            "access-rules#give-a-contractor-access-until-a-date",
	"/pools/{pool}/reserve":         "access-rules#reserve-seats",
	"/pools/{pool}/limit":           "access-rules#limit-each-user",
	"/pools/{pool}/trust":           "access-rules#how-licet-knows-who-is-asking",
	"/pools/{pool}/add-contract":    "pools#renew-a-contract-or-buy-more-seats",
	"/pools/{pool}/remove-contract": "pools#renew-a-contract-or-buy-more-seats",
	"/pools/{pool}/resources":       "console#manage-shared-resources",
	"/pools/{pool}/add-seat":        "console#manage-shared-resources",
	"/pools/{pool}/change-seat":     "console#manage-shared-resources",
	"/pools/{pool}/remove-seat":     "console#manage-shared-resources",
	"/pools/{pool}/maintenance":     "console#plan-maintenance",
	"/pools/{pool}/disable-seat":    "jobs#take-a-broken-rig-out-of-service",
	"/pools/{pool}/enable-seat":     "jobs#take-a-broken-rig-out-of-service",
	"/pools/{pool}/start":           "pools#close-a-pool",
	"/pools/{pool}/stop":            "pools#close-a-pool",
	"/pools/{pool}/delete":          "pools#close-a-pool",
	"/groups":                       "access-rules#create-groups",
	"/people":                       "troubleshooting#a-user-is-denied-a-seat",
	"/people/{name}/block":          "sign-in#block-somebody-who-leaves",
	"/people/{name}/forget":         "privacy#erase-a-person",
	"/seats":                        "pools#take-back-a-seat",
	"/products":                     "reports#how-many-seats-should-we-renew",
	"/reports":                      "reports",
	"/reports/charges":              "reports#which-department-pays-for-what",

	"/cluster":            "high-availability",
	"/cluster/sites":      "high-availability#if-a-site-has-lost-power",
	"/cluster/checks":     "monitoring#check-the-cluster",
	"/cluster/settings":   "reference/settings",
	"/cluster/tokens":     "sign-in#give-colleagues-access",
	"/cluster/roles":      "sign-in#give-colleagues-access",
	"/cluster/keys":       "security#rotate-the-clusters-keys",
	"/cluster/webhooks":   "notifications#send-them-to-a-chat-or-a-webhook",
	"/cluster/deliveries": "notifications#if-a-notification-doesnt-arrive",
	"/cluster/restore":    "backup#restore-a-backup",

	"/new/own-pool": "jobs",
}

// GuideURL is the address of the guide to the page that the user has opened. It is empty within the manual.
func (req *Request) GuideURL() string {
	switch {
	case req.Route == "" || strings.HasPrefix(req.Route, ManualPath):
		return ""
	case req.IsHostedCustomer():
		return ManualPath + "/" + customersGuide
	}
	route := req.Route
	if Guides[req.Route] == "" {
		// A form such as /new/pool uses the guide of the list that it adds to, /pools. Other routes stay unchanged.
		route = req.listPathFor(req.Route)
	}
	for Guides[route] == "" {
		route = path.Dir(route)
	}
	return ManualPath + "/" + Guides[route]
}

// GuidePage shows one page of the manual.
func GuidePage(req *Request) (*ui.Page, error) {
	article, err := guide.Read(req.HTTP.PathValue("guide"), ManualPath)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, ui.ErrNoPage
	}
	page := &ui.Page{Title: article.Title, Article: article.Body}
	if !req.IsHostedCustomer() {
		page.Actions = ui.LinkTo("All guides", ManualPath)
	}
	return page, err
}

// ManualPage shows the manual's table of contents.
func ManualPage(req *Request) (*ui.Page, error) {
	if req.IsHostedCustomer() {
		return req.Redirect(ManualPath + "/" + customersGuide)
	}
	page := &ui.Page{
		Title: "Manual",
		Lead:  "This manual is part of the program, so it describes the version that you run.",
	}
	for _, part := range guide.Contents() {
		table := page.AddTable(part.Title, "")
		table.HalfWidth = true
		for _, article := range part.Pages {
			table.AddRow(ui.Cell{Text: article.Title, URL: ManualPath + "/" + article.Name})
		}
	}
	return page, nil
}

// LinksIf returns the links if the user has the right, and otherwise nil.
func (req *Request) LinksIf(right roles.Right, links ...ui.Link) []ui.Link {
	if req.HasRight(right) {
		return links
	}
	return nil
}

// LinkIf is LinksIf for one plain link.
func (req *Request) LinkIf(right roles.Right, text, target string) []ui.Link {
	return req.LinksIf(right, ui.Link{Text: text, URL: target})
}

// LinkCellIf returns a cell with a name, which is a link if the user has the right.
func (req *Request) LinkCellIf(right roles.Right, name, target string) ui.Cell {
	if req.HasRight(right) {
		return ui.Cell{Text: name, URL: target}
	}
	return ui.Cell{Text: name}
}

// PersonLink returns a person's name, linked to their page if the user may open it.
func (req *Request) PersonLink(name string) ui.Link {
	if name != "" && (req.HasRight(roles.MayListSeats) || req.IsSelf(name)) {
		return ui.Link{Text: name, URL: ui.PersonPath(name)}
	}
	return ui.Link{Text: name}
}

// PersonCell is PersonLink as a cell.
func (req *Request) PersonCell(name string) ui.Cell {
	return ui.Cell{Text: name, URL: req.PersonLink(name).URL}
}

// ReportedPersonCell is PersonCell for a name in a report, which may be a pseudonym.
func (req *Request) ReportedPersonCell(name string) ui.Cell {
	if report.IsPseudonym(name) {
		return ui.Cell{Text: name}
	}
	return req.PersonCell(name)
}

// ProductLink returns a product's name, linked to its page if the user may see products.
func (req *Request) ProductLink(name string) ui.Link {
	if req.CanSeeProducts() {
		return ui.Link{Text: name, URL: ui.Path("products", name)}
	}
	return ui.Link{Text: name}
}

// PoolPath is the most detailed page about a pool that the user's scope allows.
func (req *Request) PoolPath(name string) string {
	switch {
	case req.HasRight(roles.MayReadPool):
		return ui.Path("pools", name)
	case req.HasRight(roles.MayListSeats):
		return "/seats" + ui.QueryString("pool", name)
	case req.HasRight(roles.MayReport):
		return "/reports/usage" + ui.QueryString("pool", name)
	}
	return "/free"
}

// LoadContractLink returns the button that loads a contract, if the user may do so.
func (req *Request) LoadContractLink() []ui.Link {
	return req.LinkIf(roles.MayLoadContracts, "Load a contract", "/new/contract")
}

// RenewalLink leads to the renewal report.
var RenewalLink = ui.Link{Text: "Prepare the renewal", URL: "/reports/renewal"}

// CustomersPath is the path of the list of hosted customers.
const CustomersPath = "/customers"

// LinkProduct links the product in a table's newest row to the product's page.
func (req *Request) LinkProduct(table *ui.Section, product string) {
	namesProduct := func(head string) bool { return head == "Product" || head == "Program" || head == "Token" }
	if i := slices.IndexFunc(table.Head, namesProduct); i >= 0 {
		table.Rows[len(table.Rows)-1][i].URL = req.ProductLink(product).URL
	}
}
