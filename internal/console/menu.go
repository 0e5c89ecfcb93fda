package console

import (
	"slices"
	"strings"

	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
)

// part is an entry of the menu: the pages that are its tabs. The first gives it its name.
type part []link

// parts is the menu. It must fit one line of a laptop's screen, so a new page is usually a tab.
var parts = []part{
	{{Text: "Products", To: "/products"}},
	{{Text: "Pools", To: "/pools"}},
	{{Text: "People", To: "/people"}, {Text: "Seats", To: "/seats"}, {Text: "Groups", To: "/groups"}},
	{{Text: "Instances", To: "/instances"}},
	{
		{Text: "Contracts", To: "/contracts"},
		{Text: "Customers", To: customersPath},
		{Text: "Requests", To: "/requests"},
		{Text: "Vendors", To: "/vendors"},
	},
	{{Text: "Reports", To: "/reports"}},
	{{Text: "Audit", To: "/audit"}},
	{
		{Text: "Cluster", To: "/cluster"},
		{Text: "Health", To: "/cluster/checks"},
		{Text: "Settings", To: "/cluster/settings"},
		{Text: "Tokens", To: "/cluster/tokens"},
		{Text: "Roles", To: "/cluster/roles"},
		{Text: "Keys", To: "/cluster/keys"},
		{Text: "Webhooks", To: "/cluster/webhooks"},
		{Text: "Notifications", To: "/cluster/deliveries"},
	},
}

var ownPart = part{{Text: "My seats", To: "/mine"}, {Text: "Available seats", To: "/free"}}

// opens reports whether the visitor may open the route of a path.
func (v *visit) opens(path string) bool {
	right, known := v.rights[path]
	return known && (right == "" || v.may(right))
}

// parts has what the visitor may open of the menu.
func (v *visit) parts() (own []part) {
	if v.may(roles.MayList) {
		own = append(own, part{{Text: "Overview", To: "/"}})
	}
	if v.who.Instance != 0 {
		own = append(own, part{{Text: "Named users", To: address("instances", v.who.Instance)}})
	}
	for _, x := range parts {
		var tabs []link
		for _, tab := range x {
			if v.opens(tab.To) {
				tabs = append(tabs, tab)
			}
		}
		if len(tabs) > 0 {
			own = append(own, tabs)
		}
	}
	if v.who.Person != "" {
		own = append(own, ownPart)
	}
	return own
}

// listOf is the list that a form below /new adds to. Other paths stay as they are.
func (v *visit) listOf(path string) string {
	kind, is := strings.CutPrefix(path, "/new/")
	if !is {
		return path
	}
	path = "/" + strings.TrimPrefix(kind, "own-") + "s"
	if v.opens(path) {
		return path
	}
	return "/cluster" + path
}

// unused reports whether a link leads to something that the cluster doesn't use. A contract's page leads to the first
// instance and the first request.
func (v *visit) unused(x link) bool {
	switch {
	case x.Current:
		return false
	case x.To == "/instances":
		a, err := v.api.Instances(v.ctx, client.InstancePage{Limit: 1}, local)
		// Users who can't read contracts have no other way to create their first instance.
		onlyWay := v.may(roles.MayManageInstances) && !v.may(roles.MayReadContracts)
		return err == nil && len(a.Value.Instances) == 0 && !onlyWay
	case x.To == "/requests" && v.may(roles.MayReadContracts):
		a, err := v.api.Contracts(v.ctx, client.ContractPage{Limit: 1}, local)
		return err == nil && len(a.Value.Contracts) == 0
	}
	return v.needless(x)
}

// menu returns the entries of the menu, and the tabs of the one that this page belongs to.
func (v *visit) menu() (entries, tabs []link) {
	here := v.listOf(v.r.URL.Path)
	for _, x := range v.parts() {
		current := -1
		for i, tab := range x {
			if here == tab.To || strings.HasPrefix(here, tab.To+"/") {
				current = i
			}
		}
		entries = append(entries, link{Text: x[0].Text, To: x[0].To, Current: current >= 0})
		if current >= 0 && len(x) > 1 {
			tabs = append(tabs, x...)
			tabs[current].Current = true
		}
	}
	return slices.DeleteFunc(entries, v.unused), slices.DeleteFunc(tabs, v.unused)
}
