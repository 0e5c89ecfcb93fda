package web

import (
	"errors"
	"io/fs"
	"path"
	"strings"

	"github.com/licet/licet/internal/console/guide"
	"github.com/licet/licet/internal/console/ui"
)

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
	"/pools/{pool}/reserve":         "access-rules#reserve-seats",
	"/pools/{pool}/limit":           "access-rules#limit-each-user",
	"/pools/{pool}/trust":           "access-rules#how-licet-knows-who-is-asking",
	"/pools/{pool}/add-contract":    "pools#renew-a-contract-or-buy-more-seats",
	"/pools/{pool}/remove-contract": "pools#renew-a-contract-or-buy-more-seats",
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
		page.Actions = []ui.Link{{Text: "All guides", URL: ManualPath}}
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
