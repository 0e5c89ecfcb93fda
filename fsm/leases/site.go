package leases

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/store"
)

// While a network partition isolates a site, the cluster keeps the seats of its home nodes until they confirm that they
// have stopped extending the leases. A node that is lost never confirms anything. An operator can then free the seats
// by marking its site as down ("dark" in protobuf names, where a home node is an Anchor).

// IsolatedSite counts the seats that are kept for an isolated site (rule S2).
type IsolatedSite struct {
	Site                   string
	Seats, Leases, Revoked uint64 // Revoked counts those of the Leases that were withdrawn
	UntilMs                int64  // the wall time at which the last lease ends if the site stays isolated
}

// IsolatedSites returns by name the isolated sites that still have leases, and reads only those. The callback decides
// whether a home node is isolated; overdue is true if the node has failed to confirm the end of a lease.
func (t *Tables) IsolatedSites(leaseNowMs int64, isolated func(node string, overdue bool) bool) (list []IsolatedSite) {
	counter := SeatCounter{}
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
		for _, l := range t.LeasesOfHomeNode(node) {
			if !l.mayBeInUseAt(node, leaseNowMs) {
				continue
			}
			totals.Leases++
			totals.Seats += counter.AddLease(t, l).Seats()
			totals.UntilMs = max(totals.UntilMs, t.HomeNodeStatus(t.PoolByID(l.PoolID), l).UntilMs)
			if l.Withdrawn() {
				totals.Revoked++
			}
		}
	}
	return slices.DeleteFunc(list, func(totals IsolatedSite) bool { return totals.Leases == 0 })
}

func (l *Lease) mayBeInUseAt(node string, leaseNowMs int64) bool {
	return l.HomeNodes.Anchors[0].Node == node && l.KeptUntilMs() > leaseNowMs // former home nodes come later
}

// FirstLossMs returns the wall time at which the first program loses its seat if its home node stays isolated, or 0
// if no program renews at that node. Standby leases don't count, because they only keep seats in reserve.
func (t *Tables) FirstLossMs(node string, leaseNowMs int64) (first int64) {
	for _, l := range t.LeasesOfHomeNode(node) {
		if !l.mayBeInUseAt(node, leaseNowMs) || l.Withdrawn() || l.Standby() != nil {
			continue
		}
		until := t.HomeNodeStatus(t.PoolByID(l.PoolID), l).UntilMs
		first = min(cmp.Or(first, until), until)
	}
	return first
}

// confirmationOverdue reports whether a home node has failed to confirm a lease's end. A connected one takes 2 seconds.
func (t *Tables) confirmationOverdue(node string, leaseNowMs int64) bool {
	const confirmationTimeoutMs = 2000
	return t.homeNodeLeaseEndsBetween(node, 0, leaseNowMs-confirmationTimeoutMs)
}

// LeasesOfHomeNode returns the leases that a node may extend.
func (t *Tables) LeasesOfHomeNode(node string) []*Lease {
	leaseID := func(k homeNodeKey) (uint64, bool) { return k.id, k.node == node }
	return slices.Collect(store.RowsBy(t.leaseTable, t.leasesByHomeNode, homeNodeKey{node: node}, leaseID))
}

// Exposure counts the seats in use by what would happen to them if their holder's site were isolated.
type Exposure struct {
	Safe             uint64   // they would keep working; the others would be lost
	NoPartitionGrace uint64   // their pool has no partition grace period
	NoHomeNode       uint64   // their program asks for no home node
	RemoteHomeNode   uint64   // their home node is at another site
	Sites            []string // those whose networks are known
}

// Exposure reads all leases, and counts those that need renewals. A shared seat counts as its oldest session does.
func (t *Tables) Exposure() (exposure Exposure) {
	for site := range t.SiteNetworks {
		exposure.Sites = append(exposure.Sites, site)
	}
	counter := SeatCounter{}
	for _, l := range t.leaseTable.Scan {
		if l.Borrow || l.Lingering || l.Withdrawn() || l.IsExternal() || l.Standby() != nil {
			continue
		}
		n := counter.AddLease(t, l).Seats()
		switch {
		case t.PoolByID(l.PoolID).RideOut == 0:
			exposure.NoPartitionGrace += n
		case l.HomeNodes == nil:
			exposure.NoHomeNode += n
		case l.HomeNodes.Anchors[0].Away:
			exposure.RemoteHomeNode += n
		default:
			exposure.Safe += n
		}
	}
	return exposure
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
		if !k.running || t.confirmationOverdue(k.node, t.Now.LeaseMs()) { // a node's withdrawn leases sort first
			awaited = append(awaited, k.node)
		}
	}
	if len(awaited) > 0 {
		return awaited
	}
	return all
}

// SeatCounter adds up the seats of leases without counting a shared seat twice. It has the sessions seen, by holding.
type SeatCounter map[string]uint64

// AddLease returns the seats that a lease adds to those seen before.
func (c SeatCounter) AddLease(t *Tables, l *Lease) pools.SeatCount {
	key := l.HoldingKey()
	if key == "" {
		return l.Held
	}
	earlierSessions := c[key]
	c[key]++
	if t.SharesBorrow(l) || !l.HoldingRef().NeedsNewSeat(earlierSessions) {
		return pools.SeatCount{}
	}
	return t.SeatsOfLease(l)
}
