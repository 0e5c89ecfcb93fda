package partitiongrace

import (
	"slices"
	"strconv"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/seats"
)

// During a network partition, an isolated site keeps its seats for the partition grace period, because the leases'
// home nodes extend them. This file works out which sites are in that state, for the status and the metrics. Package
// seats calls a home node an "anchor", and such a site a RidingSite.

// Site counts the seats that are kept for a site during its partition grace period.
type Site struct {
	seats.RidingSite
	// Gone is set if the seats wait only for nodes that were removed or replaced, so no partition is to blame.
	Gone bool
	// Running is set if some member still reaches one of those home nodes.
	Running bool
	// FirstLossMs is the wall time at which the first program at the site loses its seat, or 0 if none will.
	FirstLossMs int64
}

// SitesInGracePeriod returns the sites whose seats are in the partition grace period, as far as this node knows.
// selfIsolated is true if this node is isolated itself, and then it knows only the leases whose home node it is. It
// is safe for concurrent use.
func (e *Extender) SitesInGracePeriod() (sites []Site, selfIsolated bool) {
	var leaseMs int64
	var inGracePeriod func(name string, overdue bool) bool
	selfIsolated = e.isSelfIsolated()
	switch {
	case selfIsolated:
		leaseMs = e.HomeNode.MaxLeaseClockMs()
		inGracePeriod = func(name string, _ bool) bool { return e.isThisNode(name) }
	case e.core.Leader.Address() == "":
		return nil, false
	default:
		leaseMs = e.timekeeper.LeaseNowMs()
		inGracePeriod = e.isIsolated
	}
	view := e.core.View()
	homeNodesBySite := map[string][]string{}
	list := view.IsolatedSites(leaseMs, func(name string, overdue bool) bool {
		if !inGracePeriod(name, overdue) {
			return false
		}
		if selfIsolated || e.isMember(name) {
			site, _, _ := seats.SplitAnchor(name)
			homeNodesBySite[site] = append(homeNodesBySite[site], name)
		}
		return true
	})
	for _, counts := range list {
		homeNodes := homeNodesBySite[counts.Site]
		running := slices.ContainsFunc(homeNodes, e.isRunning)
		sites = append(sites, Site{
			RidingSite:  counts,
			Gone:        len(homeNodes) == 0,
			Running:     running,
			FirstLossMs: firstLossMs(view, homeNodes, leaseMs),
		})
	}
	return sites, selfIsolated
}

// isSelfIsolated reports whether this node has been without a leader for a while, or is already extending leases and
// has no working link to the leader.
func (e *Extender) isSelfIsolated() bool {
	if e.IsolatedFor() > 0 {
		return true
	}
	return e.HomeNode.IsExtending() && !e.core.Links.Rows().Works(e.core.Options.ID, e.core.Leader.ID())
}

// firstLossMs returns the earliest time at which a lease of these home nodes loses its seat, or 0 if none will.
func firstLossMs(view *fsm.View, homeNodes []string, leaseMs int64) (first int64) {
	for _, name := range homeNodes {
		ms := view.FirstLossMs(name, leaseMs)
		if ms == 0 {
			continue
		}
		if first == 0 || ms < first {
			first = ms
		}
	}
	return first
}

// isIsolated reports whether a home node is gone, or has lost its link with the leader. overdue means that the node
// is late in confirming the end of a lease. That alone doesn't prove isolation, because a node that is back still
// waits for its extensions to expire.
func (e *Extender) isIsolated(name string, overdue bool) bool {
	_, id, _ := seats.SplitAnchor(name)
	if !e.isMember(name) {
		_, replaced := e.core.FindMember(id)
		return overdue || !replaced
	}
	rows := e.core.Links.Rows()
	from := e.core.Leader.ID()
	if !rows.HasReported(from) {
		from = e.core.Options.ID // the leader runs an older release
	}
	if rows.Broken(from, id) || rows.Broken(id, from) {
		return true
	}
	return overdue && !rows.Works(from, id)
}

// isRunning reports whether the table of links has recent news from a home node.
func (e *Extender) isRunning(name string) bool {
	_, id, _ := seats.SplitAnchor(name)
	return e.isMember(name) && e.core.Links.Rows().HasReported(id)
}

// isMember reports whether a home node's name stands for a current member, and not for an earlier node with the same
// id.
func (e *Extender) isMember(name string) bool {
	_, id, admission := seats.SplitAnchor(name)
	_, member := e.core.FindMember(id)
	return member && admission == strconv.FormatUint(e.core.AdmissionOf(id), 10)
}
