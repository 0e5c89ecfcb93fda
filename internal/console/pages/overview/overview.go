// Package overview builds the console's home page, which says whether anybody is blocked and what needs attention. It
// collects its notes from the other groups of pages.
package overview

import (
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/pages/poolpages"
	"github.com/licet/licet/internal/console/pages/reportpages"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// builder collects the content of the overview. Each check adds notes and tables to one of several scratch pages,
// which are then combined in the order of their urgency.
type builder struct {
	*web.Request
	clusterAlarms ui.Page
	// blockedUsers has the problems that deny users now.
	blockedUsers ui.Page
	// dueSoon has the problems that can wait.
	dueSoon ui.Page
	// unusableSeats has the purchased seats that no pool can grant.
	unusableSeats ui.Page
	// hostedCustomers has the sections about hosted customers, whose licenses a vendor serves from its own cluster.
	hostedCustomers ui.Page
	// pools has all pools that the user may list. ownPools leaves out those of hosted customers.
	pools, ownPools []apiv1.Pool
	// isHostingVendor is true if the user is a vendor who hosts customers. ownContracts are then the contracts
	// that belong to no hosted customer.
	isHostingVendor bool
	ownContracts    map[string]bool
	// nodeTiles is the tile of the cluster's health.
	nodeTiles []ui.Tile
	// denials has the people who were denied and still need a seat (PeopleUnserved). PeopleLockedOut counts the
	// urgent ones, who were denied in the last hour through no mistake of their own.
	denials apiv1.DenialList
}

// Page shows the console's home page.
func Page(req *web.Request) (*ui.Page, error) {
	if !req.HasRight(roles.MayList) {
		return fallbackHomePage(req)
	}
	overview := &builder{Request: req, ownContracts: map[string]bool{}}
	checks := []func() error{
		overview.collectContracts,
		overview.collectDenials,
		overview.collectPools,
		overview.collectInstances,
		overview.collectClusterHealth,
	}
	for _, check := range checks {
		if err := check(); err != nil {
			return nil, err
		}
	}
	return overview.assemblePage(), nil
}

// assemblePage combines the results of the checks, the most urgent first.
func (b *builder) assemblePage() *ui.Page {
	page := &ui.Page{Live: true, Notes: b.clusterAlarms.Notes}
	page.Title, page.Level = b.headline()
	page.Notes = append(page.Notes, b.hostedCustomers.Notes...)
	if b.isHostingVendor {
		// A vendor sees its customers first, and its own problems under a separate heading.
		page.Sections = b.hostedCustomers.Sections
		page.AppendUnderHeading("Your own seats", &b.blockedUsers)
	} else {
		page.Notes = append(page.Notes, b.blockedUsers.Notes...)
		page.Sections = b.blockedUsers.Sections
	}
	if showsGuide := addFirstSeatGuide(b.Request, page); showsGuide {
		// The cluster is still being set up, so the guide takes the place of the usage statistics.
		page.AppendUnderHeading("Before you go into production", &b.dueSoon)
		return page
	}
	b.addTiles(page)
	page.AppendUnderHeading("Purchased seats that nobody can use", &b.unusableSeats)
	addUsageCharts(b.Request, page, b.pools)
	page.AppendUnderHeading("Due soon", &b.dueSoon)
	if !b.isHostingVendor {
		var recommendations ui.Page
		reportpages.SummariseRecommendations(b.Request, &recommendations)
		page.AppendUnderHeading("Recommendations", &recommendations)
	}
	return page
}

// headline answers whether anybody is blocked right now.
func (b *builder) headline() (title, level string) {
	poolBlocksUsers := slices.ContainsFunc(fullPools(b.ownPools), func(x apiv1.Pool) bool {
		return poolpages.AlertLevel(x) == "fail"
	})
	switch {
	case b.NodeIsolated && b.IsHostedCustomer():
		return "The license server is unavailable", "fail"
	case b.NodeIsolated:
		return "This node is isolated by a network outage", "fail"
	case b.isHostingVendor && b.clusterAlarms.HasFailure():
		return "The cluster needs attention", "fail"
	case b.isHostingVendor:
		return "Your customers", ""
	case b.denials.PeopleLockedOut > 0:
		return b.denialHeadline(), "fail"
	case poolBlocksUsers || b.blockedUsers.HasFailure():
		return "Some users are blocked right now", "fail"
	case b.clusterAlarms.HasFailure():
		return "The cluster needs attention", "fail"
	}
	return b.routineHeadline()
}

// routineHeadline is the headline when nothing is urgent.
func (b *builder) routineHeadline() (title, level string) {
	waiting := countWaiting(b.ownPools)
	full := fullPools(b.ownPools)
	switch {
	case waiting > 0:
		return countAre(waiting, "request") + " waiting for a seat", "warn"
	case b.denials.PeopleUnserved > 0:
		return b.denialHeadline(), "warn"
	case len(full) > 0:
		return "Nobody is waiting, but " + countAre(uint64(len(full)), "pool") + " full", "warn"
	case len(b.blockedUsers.Notes) > 0:
		return "Some users may be blocked", "warn"
	case b.denials.Unavailable:
		// Denials aren't listed until an upgrade is finalised, so claim only what is known.
		return "No pool is full", "ok"
	}
	return "Nobody is blocked right now", "ok"
}

func (b *builder) denialHeadline() string {
	return noun.PeopleWere(b.denials.PeopleUnserved) + " denied, and got no seat"
}

// countAre returns a phrase such as "1 pool is" or "3 pools are".
func countAre(n uint64, thing string) string {
	return humanize.Plural(n, thing) + humanize.PluralWord(n, " is", " are")
}

// isCustomerContract reports whether a contract belongs to a customer whom the user hosts.
func (b *builder) isCustomerContract(contract string) bool {
	if !b.isHostingVendor {
		return false
	}
	isForSharedResources := contracts.IsResourceContract(contract)
	return !isForSharedResources && !b.ownContracts[contract]
}

// fallbackHomePage is the home page for users who may not see the overview. It redirects to the first page of their
// menu. Only a program's token has no menu at all.
func fallbackHomePage(req *web.Request) (*ui.Page, error) {
	if menu, _ := req.Menu(); len(menu) > 0 {
		return req.Redirect(menu[0].URL)
	}
	page := &ui.Page{
		Title: "This token is for a program",
		Lead:  "It isn't tied to a person, so there are no personal seats to show.",
	}
	if len(req.User.Pools) > 0 {
		page.Lead += " It can check out seats from these pools."
	}
	for _, name := range req.User.Pools {
		page.Actions = append(page.Actions, ui.Link{Text: name, URL: ui.Path("pools", name)})
	}
	return page, nil
}
