package console

import (
	"slices"
	"strings"

	"github.com/licet/licet/fsm"
)

// part is an entry of the menu: the pages that are its tabs. The first gives it its name.
type part []link

// parts is the menu. It must fit one line of a laptop's screen, so a new page is usually a tab.
var parts = []part{
	{{Text: "Products", To: "/products"}},
	{{Text: "Pools", To: "/pools"}},
	{{Text: "People", To: "/people"}, {Text: "Seats", To: "/seats"}, {Text: "Groups", To: "/groups"}},
	{{Text: "Instances", To: "/instances"}},
	{{Text: "Contracts", To: "/contracts"}, {Text: "Customers", To: customersPath}, {Text: "Requests", To: "/requests"}, {Text: "Vendors", To: "/vendors"}},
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
	if v.may(fsm.MayList) {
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

// menu returns the entries of the menu, and the tabs of the one that this page belongs to.
func (v *visit) menu() (entries, tabs []link) {
	here := v.r.URL.Path
	if kind, is := strings.CutPrefix(here, "/new/"); is {
		here = "/" + strings.TrimPrefix(kind, "own-") + "s"
		here = either(v.opens(here), here, "/cluster"+here)
	}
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
	return entries, slices.DeleteFunc(tabs, v.needless)
}
