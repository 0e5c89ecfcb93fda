package seats

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A lease's home node is a node through which the holder has checked out or renewed it. If a network partition isolates
// that node, it keeps extending the lease on its own. So the cluster must not free the seats until the node confirms
// that it has stopped, or until the partition grace period is over. A confirmation only removes the home node from the
// lease, which then ends like any other (rules S1 to S4).
//
// A lease has one record, an anchor, for each of its home nodes, the newest first. An anchor's EndsMs is the end of the
// lease as granted through that node, and UntilMs is the end of the partition grace period that follows. Both are on
// the lease clock, which is the wall clock minus Now.PauseMs.
//
// A lease is either running or withdrawn. A withdrawn lease has ended for its holder, for example by revocation, but
// keeps its seats until its home nodes confirm.

const (
	// MaxPartitionGrace is the longest partition grace period (ride_out) of a pool, in seconds.
	MaxPartitionGrace = 7 * 24 * 3600
	// maxHomeNodes is the maximum number of home nodes of one lease.
	maxHomeNodes = 5
)

// HomeNodeName returns the name under which leases record a home node. A node that replaces another has
// a new admission number, so it can't confirm for its predecessor.
func HomeNodeName(site, node string, admission uint64) string {
	if site == "" {
		site = node
	}
	return fmt.Sprintf("%s/%s#%d", site, node, admission)
}

// SplitHomeNodeName returns the parts of a HomeNodeName.
func SplitHomeNodeName(name string) (site, node, admission string) {
	site, node, _ = strings.Cut(name, "/")
	node, admission, _ = strings.Cut(node, "#")
	return site, node, admission
}

// keptUntilMs returns until when a lease keeps its seats if nothing else happens.
func (l *Lease) keptUntilMs() int64 {
	if l.HomeNodes == nil {
		return l.EndsMs
	}
	return l.latestEndMs()
}

// latestEndMs returns the latest time on the lease clock at which the holder may still use the seats. The lease
// must have HomeNodes.
func (l *Lease) latestEndMs() (ms int64) {
	// A withdrawn lease's own end matters only if the lease waits for its holder to check it in (rule V8).
	if !l.Withdrawn() || l.HomeNodes.AwaitsHolder {
		ms = l.EndsMs
	}
	for _, anchor := range l.HomeNodes.Anchors {
		ms = max(ms, anchor.UntilMs)
	}
	return ms
}

// findHomeNode returns the lease's anchor at a node, or nil if that is not one of its home nodes.
func (l *Lease) findHomeNode(node string) *fsmpb.Anchor {
	atNode := func(a *fsmpb.Anchor) bool { return a.Node == node }
	return lists.First(lists.Where(slices.Values(l.HomeNodes.GetAnchors()), atNode))
}

// addHomeNode makes the node that received the current request a home node of a lease that is not stored yet (rule
// S1), and reports whether it did. Former home nodes stay, because the holder may never get this response.
func (s *State) addHomeNode(p *Pool, l *Lease) bool {
	node := s.Command.GetAnchor()
	if node == "" {
		return false // the request asked for no home node
	}
	if l.Idleness().Warned {
		return false // the lease has been idle for too long, and is no longer extended
	}
	newest := &fsmpb.Anchor{
		Node:    strings.Clone(node),
		EndsMs:  l.EndsMs,
		UntilMs: l.EndsMs + int64(p.RideOut)*1000, // RideOut is the partition grace period in seconds
		Away:    s.Command.Away,                   // the holder is at another site than the node
	}
	anchors := []*fsmpb.Anchor{newest}
	for _, anchor := range l.HomeNodes.GetAnchors() {
		if anchor.Node == node {
			// newest replaces this anchor, but must not end sooner. If the pool's partition grace period was shortened,
			// the node may not know yet.
			newest.UntilMs = max(newest.UntilMs, anchor.UntilMs)
		} else if anchor.UntilMs > s.Now.LeaseMs() {
			anchors = append(anchors, anchor)
		}
	}
	if len(anchors) > maxHomeNodes {
		return false
	}
	l.HomeNodes = &fsmpb.Anchorage{Anchors: anchors}
	return true
}

// dropHomeNodes removes the anchors for which drops returns true, and returns the updated lease.
func (s *State) dropHomeNodes(l *Lease, drops func(*fsmpb.Anchor) bool) *Lease {
	next := store.Edit(l)
	next.HomeNodes = store.Clone(l.HomeNodes)
	next.HomeNodes.Anchors = slices.DeleteFunc(next.HomeNodes.Anchors, drops)
	if len(next.HomeNodes.Anchors) == 0 && !l.Withdrawn() {
		next.HomeNodes = nil // a withdrawn lease keeps the field, because it also records the withdrawal
	}
	s.ReplaceLease(l, next)
	return next
}

// overrideHomeNodes lets a forced revocation free shared resources, such as test rigs, without waiting for
// confirmations. It removes the lease's anchors, and returns the updated lease (rule S4). A lease of a vendor's seats
// keeps its anchors: freeing those seats needs an operator's rights, and must appear in the signed usage report (rule
// S5).
func (s *State) overrideHomeNodes(l *Lease) *Lease {
	if l.HomeNodes == nil || !s.HasRule(rules.ForceOverridesHomeNodes) {
		return l
	}
	isResourcePool := contracts.IsResourceContract(s.PoolByID(l.PoolID).Contract)
	if !isResourcePool {
		return l
	}
	return s.dropHomeNodes(l, func(*fsmpb.Anchor) bool { return true })
}

// DropAllHomeNodes removes all home nodes from the leases of a restored backup. The nodes may belong to another
// cluster, and what they have confirmed since the backup is on another lease clock.
func (s *State) DropAllHomeNodes() {
	for _, k := range s.leasesByHomeNode.Keys.Items() {
		if l, _ := s.LeaseTable.Get(k.id); l.HomeNodes != nil {
			s.dropHomeNodes(l, func(*fsmpb.Anchor) bool { return true })
		}
	}
}

// homeNodeStatus describes the current home node of a lease, or returns nil if it has none. The lease must have
// HomeNodes.
func (t *Tables) homeNodeStatus(p *Pool, l *Lease) *fsmpb.AnchorStatus {
	if len(l.HomeNodes.Anchors) == 0 {
		return nil
	}
	untilWallMs := l.latestEndMs() + t.Now.PauseMs
	if !l.Withdrawn() {
		// The lease can't outlast its pool or its contracts.
		untilWallMs = min(untilWallMs, t.heldUntilMs(p, t.chargeOf(p, l)))
	}
	keptOnlyByHomeNodes := l.Withdrawn() || t.Now.LeaseMs() >= l.EndsMs
	return &fsmpb.AnchorStatus{
		Node:    l.HomeNodes.Anchors[0].Node,
		UntilMs: untilWallMs,
		ClockMs: t.Now.LeaseMs(),
		Riding:  keptOnlyByHomeNodes,
	}
}
