package console

import (
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// mostListed is the largest number of items that the API returns at once.
const mostListed = 1000

// fewNotes is how many things of one kind a summary names.
const fewNotes = 5

// fewPools is how many pools the steps to a first seat look at.
const fewPools = 15

// shortListLength is the largest number of products that a reader can take in at once.
const shortListLength = 15

const (
	// endsSoon is how long before its expiry a contract needs attention.
	endsSoon = 90 * day
	// endedLately is how long an expired contract or pool is still reported.
	endedLately = 30 * day
)

// survey collects the overview in parts, by how urgent they are.
type survey struct {
	*visit
	// alarms are the cluster's faults, and blocked is what denies users now. due can wait.
	alarms, blocked, due page
	// unusable has the purchased seats that no pool can grant.
	unusable page
	// customers has the sections of a vendor who hosts some.
	customers page
	// pools are all that the visitor may list, and own are those that aren't a hosted customer's.
	pools, own []apiv1.Pool
	// hosting is true if the visitor is a vendor who hosts customers. ownContracts are then the contracts
	// that belong to no hosted customer.
	hosting      bool
	ownContracts map[string]bool
	// nodes is the tile of the cluster's health.
	nodes []keyFigure
	// denials has the people who still need a seat.
	denials apiv1.DenialList
}

func overview(v *visit) (*page, error) {
	if !v.may(roles.MayList) {
		return v.elsewhere()
	}
	s := &survey{visit: v, ownContracts: map[string]bool{}}
	checks := []func() error{s.checkContracts, s.checkDenials, s.checkPools, s.checkInstances, s.checkCluster}
	for _, check := range checks {
		if err := check(); err != nil {
			return nil, err
		}
	}
	p := &page{Live: true, Notes: s.alarms.Notes, Sections: s.customers.Sections}
	p.Title, p.Level = s.headline()
	p.Notes = append(p.Notes, s.customers.Notes...)
	if s.hosting {
		p.part("Your own seats", &s.blocked)
	} else {
		p.Notes = append(p.Notes, s.blocked.Notes...)
		p.Sections = s.blocked.Sections
	}
	if v.firstSeat(p) {
		p.part("Before you go into production", &s.due)
		return p, nil
	}
	s.tiles(p)
	p.part("Purchased seats that nobody can use", &s.unusable)
	v.recentUsage(p, s.pools)
	p.part("Due soon", &s.due)
	if s.hosting {
		return p, nil
	}
	var recommendations page
	v.noteAdvice(&recommendations)
	p.part("Recommendations", &recommendations)
	return p, nil
}

// headline answers whether anybody is blocked right now.
func (s *survey) headline() (title, level string) {
	blocks := slices.ContainsFunc(fullPools(s.own), func(x apiv1.Pool) bool { return trouble(x) == "fail" })
	switch {
	case s.cutOff && s.hosted():
		return "The license server is unavailable", "fail"
	case s.cutOff:
		return "This node is isolated by a network outage", "fail"
	case s.hosting && s.alarms.fails():
		return "The cluster needs attention", "fail"
	case s.hosting:
		return "Your customers", ""
	case s.denials.PeopleLockedOut > 0:
		return s.denialHeadline(), "fail"
	case blocks || s.blocked.fails():
		return "Some users are blocked right now", "fail"
	case s.alarms.fails():
		return "The cluster needs attention", "fail"
	}
	return s.routineHeadline()
}

// routineHeadline is the headline when nothing is urgent.
func (s *survey) routineHeadline() (title, level string) {
	switch waiting, full := waitingIn(s.own), fullPools(s.own); {
	case waiting > 0:
		return countAre(waiting, "request") + " waiting for a seat", "warn"
	case s.denials.PeopleUnserved > 0:
		return s.denialHeadline(), "warn"
	case len(full) > 0:
		return "Nobody is waiting, but " + countAre(uint64(len(full)), "pool") + " full", "warn"
	case len(s.blocked.Notes) > 0:
		return "Some users may be blocked", "warn"
	case s.denials.Unavailable:
		return "No pool is full", "ok"
	}
	return "Nobody is blocked right now", "ok"
}

func (s *survey) denialHeadline() string {
	return noun.PeopleWere(s.denials.PeopleUnserved) + " denied, and got no seat"
}

func countAre(n uint64, thing string) string {
	return humanize.Plural(n, thing) + humanize.PluralWord(n, " is", " are")
}

// ofCustomer reports whether a contract is a hosted customer's business, and not the visitor's.
func (s *survey) ofCustomer(contract string) bool {
	return s.hosting && !contracts.IsOwn(contract) && !s.ownContracts[contract]
}

// elsewhere is the first page of those who have no overview.
func (v *visit) elsewhere() (*page, error) {
	if menu, _ := v.menu(); len(menu) > 0 {
		return v.redirect(menu[0].To)
	}
	p := &page{
		Title: "This token is for a program",
		Lead:  "It isn't tied to a person, so there are no personal seats to show.",
	}
	if len(v.who.Pools) > 0 {
		p.Lead += " It can check out seats from these pools."
	}
	for _, name := range v.who.Pools {
		p.Actions = append(p.Actions, link{Text: name, To: address("pools", name)})
	}
	return p, nil
}

// few adds the first notes of another page, and says if there are more, or if not all could be looked at.
func (p *page) few(of *page, unread bool, kind, to string) {
	p.Notes = append(p.Notes, of.Notes[:min(len(of.Notes), fewNotes)]...)
	switch all := []link{{Text: "View all " + kind, To: to}}; {
	case len(of.Notes) > fewNotes:
		p.note(of.Notes[fewNotes].Level, all,
			"And %d more like this. See the list of %s.", len(of.Notes)-fewNotes, kind)
	case unread:
		p.note("warn", all, "This page checks only the first %d %s.", mostListed, kind)
	}
}
