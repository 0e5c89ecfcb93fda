package seats

import (
	"slices"

	"github.com/licet/licet/fsm/store"
)

// This file reports which seats are kept for isolated sites, and which seats would survive a partition.
//
// A lease's home node (an Anchor in protobuf) keeps extending the lease while a network partition isolates the node's
// site. So the cluster keeps the seats until the node confirms that it has stopped, even if the lease has been
// withdrawn from its holder.
//
// The parameter leaseNowMs is the current reading of the clock by which leases expire.

// confirmationTimeoutMs is the time after a lease's end by which its home node has confirmed the end, unless it is
// isolated.
const confirmationTimeoutMs = 2000

// IsolatedSite counts the seats that are kept for an isolated site (rule S2).
type IsolatedSite struct {
	Site string
	// Seats and Leases are the totals. Revoked counts those of the Leases that were withdrawn.
	Seats, Leases, Revoked uint64
	// UntilMs is the wall time at which the last lease ends if the site stays isolated.
	UntilMs int64
}

// IsolatedSites returns the isolated sites that still have leases, sorted by name. The callback decides whether a home
// node is isolated; its argument overdue is true if the node has failed to confirm the end of a lease.
// Only the leases of isolated nodes are read.
func (t *Tables) IsolatedSites(leaseNowMs int64, isolated func(node string, overdue bool) bool) (list []IsolatedSite) {
	counter := seatCounter{}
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
			totals.Seats += counter.addLease(t, l).seats()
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
	current := l.HomeNodes.Anchors[0] // former home nodes come after it
	return current.Node == node && l.latestEndMs() > leaseNowMs
}

// FirstLossMs returns the wall time at which the first program loses its seat if its home node stays isolated, or 0
// if no program renews at that node. Standby leases don't count, because they only keep seats in reserve.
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
	return t.homeNodeLeaseEndsBetween(node, 0, leaseNowMs-confirmationTimeoutMs)
}

// leasesOfHomeNode returns the leases of which a node is a current or former home node.
func (t *Tables) leasesOfHomeNode(node string) []*Lease {
	leaseID := func(k homeNodeKey) (uint64, bool) { return k.id, k.node == node }
	return slices.Collect(store.RowsBy(t.LeaseTable, t.leasesByHomeNode, homeNodeKey{node: node}, leaseID))
}

// Exposure counts the seats in use by what would happen to them if their holder's site were isolated.
type Exposure struct {
	// Safe seats would keep working.
	Safe uint64
	// NoPartitionGrace seats would be lost because their pool has no partition grace period.
	NoPartitionGrace uint64
	// NoHomeNode seats would be lost because their program asks for no home node.
	NoHomeNode uint64
	// RemoteHomeNode seats would be lost because their home node is at another site.
	RemoteHomeNode uint64
	// Sites are those whose networks are known.
	Sites []string
}

// Exposure counts the seats of all leases that need renewals, so it reads the whole table. A shared seat counts as
// its oldest session does.
func (t *Tables) Exposure() (exposure Exposure) {
	for site := range t.sites {
		exposure.Sites = append(exposure.Sites, site)
	}
	counter := seatCounter{}
	t.LeaseTable.Rows.Scan(func(_ uint64, l *Lease) bool {
		if l.Borrow || l.Lingering || l.Withdrawn() || l.IsExternal() || l.Standby() != nil {
			return true
		}
		n := counter.addLease(t, l).seats()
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
		return true
	})
	return exposure
}
