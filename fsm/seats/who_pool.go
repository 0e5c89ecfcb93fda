package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
)

// This file summarises a pool's access rules: its restrictions, reservations and limits. Each rule has a Who, which
// lists the users, groups and hosts to which it applies.

// RestrictionsOf returns all restrictions of a pool. Some may be nil.
func RestrictionsOf(p *fsmpb.Pool) []*fsmpb.Restriction {
	list := []*fsmpb.Restriction{p.Restriction}
	for _, product := range p.Products {
		list = append(list, product.Restriction, product.BorrowRestriction)
	}
	return list
}

// WhosOf returns everybody whom a pool's restrictions, reservations and limits name. A restriction's separate lists of
// e-mail addresses are not part of a Who, and are left out.
func WhosOf(p *fsmpb.Pool) []Who {
	list := slices.Concat(lists.Map(RestrictionsOf(p), Included), lists.Map(RestrictionsOf(p), excluded))
	for _, x := range p.Products {
		for _, r := range x.Reservations {
			list = append(list, WhoOf(r))
		}
	}
	for _, x := range p.Limits {
		list = append(list, WhoOf(x))
	}
	return list
}

// poolLookup holds the groups and seats that a pool's definition names, for quick lookups.
type poolLookup struct {
	// groups is sorted.
	groups []string
	// needsOrigin is true if the IP address of a request can matter: the pool names a network, or a group, which
	// may contain networks.
	needsOrigin bool
	// resources finds a resource pool's seats by their names, and outOfService lists those that can't be used.
	resources    map[string]*fsmpb.OwnSeat
	outOfService []*fsmpb.OwnSeat
}

func newPoolLookup(p *fsmpb.Pool) (lookup poolLookup) {
	for _, who := range WhosOf(p) {
		lookup.groups = append(lookup.groups, who.Groups...)
		lookup.needsOrigin = lookup.needsOrigin || len(who.Groups)+len(who.networks) > 0
	}
	lookup.groups = lists.SortedSet(lookup.groups)
	lookup.resources, lookup.outOfService = indexResources(p.Seats)
	return lookup
}

// hasRevision4AccessRules reports whether a pool has access rules that need rules.Revision4.
func hasRevision4AccessRules(p *fsmpb.Pool) bool {
	if p == nil {
		return false
	}
	// Earlier rules restrict only by domain and e-mail address, and don't reserve for hosts or networks.
	isNewerRestriction := func(r *fsmpb.Restriction) bool {
		allEntries := Included(r).Len() + excluded(r).Len() // e-mail addresses are not counted
		domainEntries := len(r.GetIncludeDomains()) + len(r.GetExcludeDomains())
		return allEntries > domainEntries
	}
	isNewerReservation := func(r *fsmpb.Reservation) bool { return len(r.GetMachines())+len(r.GetNetworks()) > 0 }
	hasNewerRules := func(product *fsmpb.PoolProduct) bool {
		return product.GetBorrowRestriction() != nil || isNewerRestriction(product.GetRestriction()) ||
			slices.ContainsFunc(product.GetReservations(), isNewerReservation)
	}
	return p.TrustCallerGroups != nil || p.LoginDomain != "" || len(p.Limits) > 0 ||
		isNewerRestriction(p.Restriction) || slices.ContainsFunc(p.Products, hasNewerRules)
}
