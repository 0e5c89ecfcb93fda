package seats

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A lease's home node (its anchor) keeps extending the lease while a network partition isolates the node's site. The
// cluster keeps the seats until the node confirms that it has stopped. Protobuf names say "dark" for a site that an
// operator has marked as down.
//
// A holder can move to another node, so HomeNodes.Anchors lists the current home node first, and then former ones. A
// withdrawn lease has ended for its holder, but still awaits confirmation. The lease clock is the clock by which leases
// expire, and leaseNowMs is its current reading.

// overdueMs is the time after a lease's end by which its home node has confirmed the end, unless it is isolated.
const overdueMs = 2000

// IsolatedSite counts the seats that are kept for an isolated site (rule S2).
type IsolatedSite struct {
	Site string
	// Revoked counts the leases that were withdrawn.
	Seats, Leases, Revoked uint64
	// UntilMs is the wall time at which the last lease ends if the site stays isolated.
	UntilMs int64
}

// IsolatedSites returns the isolated sites that still have leases, sorted by name. The callback decides whether a home
// node is isolated; its argument overdue is true if the node has failed to confirm the end of a lease.
// Only the leases of isolated nodes are read.
func (t *Tables) IsolatedSites(leaseNowMs int64, isolated func(node string, overdue bool) bool) (list []IsolatedSite) {
	seen := seatCounter{}
	for key := range t.firstHomeNodeKeys { // one key for each home node, grouped by site
		node := key.node
		if !isolated(node, t.confirmationOverdue(node, leaseNowMs)) {
			continue
		}
		site, _, _ := SplitHomeNodeName(node)
		if len(list) == 0 || list[len(list)-1].Site != site {
			list = append(list, IsolatedSite{Site: site})
		}
		totals := &list[len(list)-1]
		for _, l := range t.leasesOfHomeNode(node) {
			if !l.mayBeInUseAt(node, leaseNowMs) {
				continue
			}
			totals.Leases++
			totals.Seats += seen.add(t, l).number()
			totals.UntilMs = max(totals.UntilMs, t.homeNodeStatus(t.PoolByID(l.PoolID), l).UntilMs)
			if l.Withdrawn() {
				totals.Revoked++
			}
		}
	}
	return slices.DeleteFunc(list, func(totals IsolatedSite) bool { return totals.Leases == 0 })
}

// mayBeInUseAt reports whether node is the lease's current home node, and the holder may still be using the seats.
func (l *Lease) mayBeInUseAt(node string, leaseNowMs int64) bool {
	return l.HomeNodes.Anchors[0].Node == node && l.latestEndMs() > leaseNowMs
}

// FirstLossMs returns the wall time at which the first program loses its seat if its home node stays isolated, or 0
// if no program renews at that node.
func (t *Tables) FirstLossMs(node string, leaseNowMs int64) (first int64) {
	for _, l := range t.leasesOfHomeNode(node) {
		if !l.mayBeInUseAt(node, leaseNowMs) || l.Withdrawn() || l.Standby() != nil {
			continue
		}
		until := t.homeNodeStatus(t.PoolByID(l.PoolID), l).UntilMs
		if first == 0 || until < first {
			first = until
		}
	}
	return first
}

// confirmationOverdue reports whether a home node should have confirmed the end of a lease by now.
func (t *Tables) confirmationOverdue(node string, leaseNowMs int64) bool {
	return t.homeNodeLeaseEndsBetween(node, 0, leaseNowMs-overdueMs)
}

// leasesOfHomeNode returns the leases of which a node is a current or former home node.
func (t *Tables) leasesOfHomeNode(node string) []*Lease {
	leaseID := func(k homeNodeKey) (uint64, bool) { return k.id, k.node == node }
	return slices.Collect(store.RowsBy(t.LeaseTable, t.leasesByHomeNode, homeNodeKey{node: node}, leaseID))
}

// seatCounter helps to add up the seats of leases without counting a shared seat twice. The leases that share seats
// are the sessions of one holding. The map counts the sessions seen so far, by holding.
type seatCounter map[string]uint32

// add records a lease, and returns the seats that it adds to the total. For example, if a seat allows two sessions,
// the first, third and fifth session of a holding each add a seat.
func (c seatCounter) add(t *Tables, l *Lease) SeatCount {
	if key := l.HoldingKey(); key != "" {
		earlier := c[key]
		c[key]++
		limited := l.session != nil && l.session.sessions != 0
		seatsAreFull := limited && earlier%l.session.sessions == 0
		opensSeat := earlier == 0 || seatsAreFull
		if !opensSeat {
			return SeatCount{}
		}
	}
	return t.occupantOf(l).held
}

// MarkSiteDown marks a site as down. It removes the site's nodes from their leases, as if they had confirmed that they
// no longer extend them (rule S5).
func (s *State) MarkSiteDown(cmd *fsmpb.DeclareDark) (fsmpb.Result, *fsmpb.Refusal) {
	if err := signed.CheckName("site", cmd.Site); err != nil {
		return nil, refusals.BadInput(err)
	}
	nodes := s.HomeNodesToMarkDown(cmd.Site)
	if len(nodes) == 0 {
		return nil, refusals.New(refusals.NothingAnchored, "site", cmd.Site)
	}
	done := &fsmpb.DarkSite{Site: cmd.Site}
	seen := seatCounter{}
	var due []uint64
	for _, node := range nodes {
		for _, l := range s.leasesOfHomeNode(node) {
			l = s.dropHomeNodes(l, func(a *fsmpb.Anchor) bool { return a.Node == node })
			if len(l.HomeNodes.GetAnchors()) > 0 {
				continue // another home node may still extend the lease
			}
			held := seen.add(s.Tables, l)
			done.Leases++
			done.Seats += held.number()
			if held.Count > 0 && !contracts.IsOwn(s.PoolByID(l.PoolID).Contract) {
				// For a vendor's contract, the usage meter records how many seats were freed in this way.
				s.meterSeats(l, held, func(row *Meter, n uint64) { row.FreedSiteDown += n })
			}
			if l.keptUntilMs() <= s.Now.LeaseMs() && len(due) < base.ExpireLimit {
				due = append(due, l.ID)
			}
		}
	}
	// End as many leases as one command may. Expire ends the others.
	for _, id := range due {
		if l, ok := s.LeaseTable.Get(id); ok && !s.Recorder.NearlyFull() {
			s.ExpireLeaseOrTicket(l.deadline(), new(fsmpb.Expired))
		}
	}
	return &fsmpb.Outcome_Dark{Dark: done}, nil
}

// HomeNodesToMarkDown returns the home nodes that MarkSiteDown would remove for the name of a site or node. If the
// cluster is waiting for a confirmation from some of these nodes, it returns only those. The others are alive: a second
// node of the site, or one that has replaced the lost node.
func (t *Tables) HomeNodesToMarkDown(name string) []string {
	var all, awaited []string
	for k := range t.firstHomeNodeKeys {
		if site, node, _ := SplitHomeNodeName(k.node); site != name && node != name {
			continue
		}
		all = append(all, k.node)
		hasWithdrawnLease := !k.running // k is the node's first key, and withdrawn leases sort before running ones
		if hasWithdrawnLease || t.confirmationOverdue(k.node, t.Now.LeaseMs()) {
			awaited = append(awaited, k.node)
		}
	}
	if len(awaited) > 0 {
		return awaited
	}
	return all
}

// SiteGroup is the prefix of the name of a group that lists the networks of a site (rule S6).
const SiteGroup = "site-"

// sites yields each site whose group has networks.
func (t *Tables) sites(yield func(site string, networks []string) bool) {
	t.GroupTable.Rows.Ascend(SiteGroup, func(name string, group *Group) bool {
		site, isSiteGroup := strings.CutPrefix(name, SiteGroup)
		if !isSiteGroup {
			return false // the groups are sorted by name, so no more sites follow
		}
		networks := group.Who().networks
		if len(networks) == 0 {
			return true
		}
		return yield(site, networks)
	})
}

// SiteOf returns the site with the narrowest network that contains an IP address, or "" (rule S6). It calls address
// only if some site has networks.
func (t *Tables) SiteOf(address func() netip.Addr) (found string) {
	bits := -1
	for site, networks := range t.sites {
		ip := address()
		for _, text := range networks {
			if network, _ := parseNetwork(text); network.Contains(ip) && network.Bits() > bits {
				found = site
				bits = network.Bits()
			}
		}
	}
	return found
}

// Exposure counts the seats in use by what would happen to them if their holder's site were isolated.
type Exposure struct {
	// Safe seats would keep working.
	Safe uint64
	// NoPartitionGrace seats would be lost because their pool has no partition grace period.
	NoPartitionGrace uint64
	// Unanchored seats would be lost because their program asks for no home node.
	Unanchored uint64
	// Away seats would be lost because their home node is at another site.
	Away uint64
	// Sites are those whose networks are known.
	Sites []string
}

// Exposure counts the seats of all leases that need renewals, so it reads the whole table. A shared seat counts as
// its oldest session does.
func (t *Tables) Exposure() (exposure Exposure) {
	for site := range t.sites {
		exposure.Sites = append(exposure.Sites, site)
	}
	seen := seatCounter{}
	t.LeaseTable.Rows.Scan(func(_ uint64, l *Lease) bool {
		if l.Borrow || l.Lingering || l.Withdrawn() || l.IsExternal() || l.Standby() != nil {
			return true
		}
		n := seen.add(t, l).number()
		switch {
		case t.PoolByID(l.PoolID).RideOut == 0:
			exposure.NoPartitionGrace += n
		case l.HomeNodes == nil:
			exposure.Unanchored += n
		case l.HomeNodes.Anchors[0].Away:
			exposure.Away += n
		default:
			exposure.Safe += n
		}
		return true
	})
	return exposure
}
