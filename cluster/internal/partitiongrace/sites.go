package partitiongrace

import (
	"slices"
	"strconv"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/seats"
)

// During a network partition, an isolated site keeps its seats for the partition grace period, because the leases'
// home nodes extend them. This file works out which sites are in that state, for the status and the metrics.
//
// A home node's name consists of its site, its id and its admission number. The number distinguishes the node from a
// replacement with the same id.

// Site counts the seats that are kept for a site during its partition grace period.
type Site struct {
	seats.IsolatedSite
	// HomeNodesGone is set if the seats wait only for nodes that were removed or replaced, so no partition is to blame.
	HomeNodesGone bool
	// HasRunningHomeNode is set if some member still reaches one of those home nodes.
	HasRunningHomeNode bool
	// FirstLossMs is the wall time at which the first program at the site loses its seat, or 0 if none will.
	FirstLossMs int64
}

// SitesInGracePeriod returns the sites whose seats are in the partition grace period, as far as this node knows.
// selfIsolated is true if this node is isolated itself, and then it knows only the leases whose home node it is. It
// is safe for concurrent use.
func (e *Extender) SitesInGracePeriod() (sites []Site, selfIsolated bool) {
	var leaseClockMs int64 // the present time on the clock by which leases expire
	var isNodeIsolated func(name string, overdue bool) bool
	selfIsolated = e.isSelfIsolated()
	switch {
	case selfIsolated:
		leaseClockMs = e.HomeNode.MaxLeaseClockMs()
		isNodeIsolated = func(name string, _ bool) bool { return e.isThisNode(name) }
	case e.core.Leader.Address() == "":
		// Other nodes are judged by their link with the leader, and there is no leader just now.
		return nil, false
	default:
		leaseClockMs = e.timekeeper.LeaseNowMs()
		isNodeIsolated = e.isIsolated
	}
	view := e.core.View()
	// IsolatedSites asks about each home node, but returns only totals. The callback therefore also collects the names
	// of the isolated home nodes that are still members.
	homeNodesBySite := map[string][]string{}
	checkAndCollect := func(name string, overdue bool) bool {
		if !isNodeIsolated(name, overdue) {
			return false
		}
		if selfIsolated || e.isMember(name) {
			site, _, _ := seats.SplitHomeNodeName(name)
			homeNodesBySite[site] = append(homeNodesBySite[site], name)
		}
		return true
	}
	for _, counts := range view.IsolatedSites(leaseClockMs, checkAndCollect) {
		homeNodes := homeNodesBySite[counts.Site]
		running := slices.ContainsFunc(homeNodes, e.isRunning)
		sites = append(sites, Site{
			IsolatedSite:       counts,
			HomeNodesGone:      len(homeNodes) == 0,
			HasRunningHomeNode: running,
			FirstLossMs:        firstLossMs(view, homeNodes, leaseClockMs),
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
	return e.HomeNode.IsExtending() && !e.core.Links.Rows().Reaches(e.core.Options.ID, e.core.Leader.ID())
}

// firstLossMs returns the earliest time at which a lease of these home nodes loses its seat, or 0 if none will.
func firstLossMs(view *fsm.View, homeNodes []string, leaseClockMs int64) (first int64) {
	for _, name := range homeNodes {
		ms := view.FirstLossMs(name, leaseClockMs)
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
	_, id, _ := seats.SplitHomeNodeName(name)
	if !e.isMember(name) {
		if _, idIsReused := e.core.FindMember(id); idIsReused {
			// The node was replaced. It counts once a seat is waiting for its confirmation, which the replacement
			// can't give (rule S3).
			return overdue
		}
		return true // the node was removed
	}
	linkReports := e.core.Links.Rows()
	observer := e.core.Leader.ID()
	if !linkReports.HasReported(observer) {
		// A leader that runs an older release doesn't report its links, so use this node's links instead.
		observer = e.core.Options.ID
	}
	if linkReports.IsBroken(observer, id) || linkReports.IsBroken(id, observer) {
		return true
	}
	return overdue && !linkReports.Reaches(observer, id)
}

// isRunning reports whether the table of links has recent news from a home node.
func (e *Extender) isRunning(name string) bool {
	_, id, _ := seats.SplitHomeNodeName(name)
	return e.isMember(name) && e.core.Links.Rows().HasReported(id)
}

// isMember reports whether a home node's name stands for a current member, and not for an earlier node with the same
// id.
func (e *Extender) isMember(name string) bool {
	_, id, admission := seats.SplitHomeNodeName(name)
	_, member := e.core.FindMember(id)
	return member && admission == strconv.FormatUint(e.core.AdmissionOf(id), 10)
}
