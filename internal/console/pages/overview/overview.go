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
	// alarms has the cluster's faults.
	alarms ui.Page
	// blocked has the problems that deny users now.
	blocked ui.Page
	// dueSoon has the problems that can wait.
	dueSoon ui.Page
	// unusable has the purchased seats that no pool can grant.
	unusable ui.Page
	// customers has the sections about hosted customers, whose licenses a vendor serves from its own cluster.
	customers ui.Page
	// pools has all pools that the user may list. ownPools leaves out those of hosted customers.
	pools, ownPools []apiv1.Pool
	// hosting is true if the user is a vendor who hosts customers. ownContracts are then the contracts
	// that belong to no hosted customer.
	hosting      bool
	ownContracts map[string]bool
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
		overview.checkContracts,
		overview.checkDenials,
		overview.checkPools,
		overview.checkInstances,
		overview.checkCluster,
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
	page := &ui.Page{Live: true, Notes: b.alarms.Notes}
	page.Title, page.Level = b.headline()
	page.Notes = append(page.Notes, b.customers.Notes...)
	if b.hosting {
		// A vendor sees its customers first, and its own problems under a separate heading.
		page.Sections = b.customers.Sections
		page.AddGroup("Your own seats", &b.blocked)
	} else {
		page.Notes = append(page.Notes, b.blocked.Notes...)
		page.Sections = b.blocked.Sections
	}
	if showsGuide := addFirstSeatGuide(b.Request, page); showsGuide {
		// The cluster is still being set up, so the guide takes the place of the usage statistics.
		page.AddGroup("Before you go into production", &b.dueSoon)
		return page
	}
	b.addTiles(page)
	page.AddGroup("Purchased seats that nobody can use", &b.unusable)
	addUsageCharts(b.Request, page, b.pools)
	page.AddGroup("Due soon", &b.dueSoon)
	if !b.hosting {
		var recommendations ui.Page
		reportpages.SummariseRecommendations(b.Request, &recommendations)
		page.AddGroup("Recommendations", &recommendations)
	}
	return page
}

// headline answers whether anybody is blocked right now.
func (b *builder) headline() (title, level string) {
	poolBlocksUsers := slices.ContainsFunc(fullPools(b.ownPools), func(x apiv1.Pool) bool {
		return poolpages.AlertLevel(x) == "fail"
	})
	switch {
	case b.Isolated && b.IsHostedCustomer():
		return "The license server is unavailable", "fail"
	case b.Isolated:
		return "This node is isolated by a network outage", "fail"
	case b.hosting && b.alarms.HasFailure():
		return "The cluster needs attention", "fail"
	case b.hosting:
		return "Your customers", ""
	case b.denials.PeopleLockedOut > 0:
		return b.denialHeadline(), "fail"
	case poolBlocksUsers || b.blocked.HasFailure():
		return "Some users are blocked right now", "fail"
	case b.alarms.HasFailure():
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
	case len(b.blocked.Notes) > 0:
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
	if !b.hosting {
		return false
	}
	isForSharedResources := contracts.IsOwn(contract)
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
