// Package watch checks this node's place in its cluster every second: whether it was removed, has moved or has a
// wrong clock, and which nodes it reaches.
package watch

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/guard"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/joining"
	"github.com/licet/licet/cluster/internal/members"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/internal/system/pace"
)

// Watcher is the part of a node that watches its own membership. It is safe for concurrent use.
type Watcher struct {
	core    *core.Core
	guard   *guard.Guard
	members *members.Manager
	joining *joining.Joiner

	// voterCount lets the node explain why there is no leader: too few voters are reachable, or too many have lost
	// their data. It is nil while there is a leader.
	voterCount atomic.Pointer[voterCount]
}

// New returns a Watcher. WatchMembership runs it.
func New(core *core.Core, guard *guard.Guard, members *members.Manager, joining *joining.Joiner) *Watcher {
	return &Watcher{core: core, guard: guard, members: members, joining: joining}
}

// compareClocksEvery is how often a follower compares clocks, so that its operator learns of a
// wrong clock before the node is elected (rule D3).
const compareClocksEvery = 5 * time.Second

// WatchMembership deals, once a second, with the problems that Raft doesn't solve by itself.
//
// A node that has a leader is part of a working cluster, so it helps other nodes to find that cluster. A node without a
// leader tries to find out why it has none. In both cases, the node completes its own join if that was interrupted,
// tells the leader if its address has changed, and checks its clock.
func (w *Watcher) WatchMembership() {
	var clocksComparedAt time.Time
	var outsiders map[string]peers.ProbeResult // the last replies of nodes that are not members
	warnedOfVoterSetting := false
	for pace.SleepUntilBeat(w.core.Ctx, time.Second) {
		if w.core.Gossip != nil {
			w.core.Gossip.JoinSeeds() // contacts the configured addresses that gossip has not found yet
		}
		w.closeUnusedConnections(outsiders)
		// A node that has left at its operator's request has no membership to check.
		if w.core.Removed.Load() {
			continue
		}
		hasLeader := w.core.Leader.Address() != ""
		if hasLeader {
			w.voterCount.Store(nil)
			// If most voters were restarted from copies of their data, they wait for the one with the longest log to be
			// elected. That election is now over.
			w.guard.StopWaitingForLongestLog()
			w.joining.JoinAgain()
			// An outsider, such as a node with an empty disk, may know no current member. A probe tells it where the
			// cluster is.
			outsiders = w.guard.ProbeOutsiders()
			// If the members' replicated states differ, find the wrong one. A leader with a wrong state hands over.
			w.members.ResolveDivergence()
		} else {
			removed := w.searchForLeader()
			// Unlike a node that has left, a node that discovers its removal shuts down with an error.
			if removed {
				return
			}
			w.joining.JoinAgain()
		}
		w.reportNewAddress()
		if w.isVoterDespiteSetting() && !warnedOfVoterSetting {
			w.core.Log.Warn("node.voter: false is ignored because this node is already a voter; " +
				"to make it a non-voter, run `licet cluster leave`, wipe its data directory, start it and run " +
				"`licet cluster replace`")
			warnedOfVoterSetting = true
		}
		if !w.core.IsServingLeader() && w.core.Clock.Since(clocksComparedAt) >= compareClocksEvery {
			w.compareClockWithMembers()
			clocksComparedAt = w.core.Clock.Steady()
		}
	}
}

// compareClockWithMembers records whether this node's clock can be trusted, and logs any change. Stepping down applies
// only if Raft has made this node the leader.
func (w *Watcher) compareClockWithMembers() {
	w.members.VerifyClockOrStepDown(w.core.ProbeMembers(w.core.Ctx))
}

// closeUnusedConnections keeps only the connections to members, and to the outsiders that have replied. An outsider
// that was silent is then dialled afresh, which avoids gRPC's backoff.
func (w *Watcher) closeUnusedConnections(outsiders map[string]peers.ProbeResult) {
	peersToKeep := w.core.MemberPeers()
	for address := range outsiders {
		peersToKeep[peers.AnyNodeAt(address)] = true
	}
	if err := w.core.Peers.CloseAllExcept(peersToKeep); err != nil {
		w.core.Log.Debug("closing connections", "reason", err)
	}
}

// isVoterDespiteSetting reports whether this node is a voter although it is configured as a non-voter.
func (w *Watcher) isVoterDespiteSetting() bool {
	own, isMember := w.core.FindMember(w.core.Options.ID)
	return w.core.Options.Nonvoter && isMember && own.Suffrage == raft.Voter
}

// searchForLeader probes the other nodes to find out why this node hears from no leader. Too few voters may be
// reachable, the node may have been removed, or the leader may not have its address. A removed node is stopped.
func (w *Watcher) searchForLeader() (removed bool) {
	replies, emptyNodes := w.probeCluster()
	w.updateVoterCount(replies, emptyNodes)
	removed = w.stopIfRemoved(replies)
	if !removed {
		// The leader may be silent because it gave this node's address to another node in the meantime.
		_ = w.announceAddress(replies)
	}
	return removed
}

// stopIfRemoved stops this node if a leader replies that it is not a member. A removed node never receives the log
// entry that removes it, so it has to ask. It only trusts a leader with a committed configuration and a term at least
// as new as its own.
func (w *Watcher) stopIfRemoved(replies []*clusterpb.ProbeReply) (removed bool) {
	for _, r := range replies {
		if r.IsLeader() && !r.CallerIsMember() && r.LastTerm >= w.core.Raft.CurrentTerm() {
			if err := w.core.Identity.MarkLeft(); err != nil {
				w.core.Log.Error("failed to record the node's removal in its data directory", "reason", err)
			}
			w.core.Fail(fmt.Errorf("node %s was removed from the cluster, according to leader %s; to rejoin, %s: %w",
				w.core.Options.ID, r.Node, w.core.RejoinAdvice(), identity.ErrNotMember))
			return true
		}
	}
	return false
}

// probeCluster probes all known peers and members, and then the leaders that they name. It returns
// the replies from this cluster, and the ids of the nodes without any data, by address. It also records the new
// addresses of members that have moved.
func (w *Watcher) probeCluster() (replies []*clusterpb.ProbeReply, emptyNodes map[string]string) {
	cluster, _ := w.core.Identity.Cluster()
	search := clusterProbes{cluster: cluster, emptyNodes: map[string]string{}}
	// Also try the nodes that have recently called this one.
	addresses := append(w.guard.KnownAddresses(), w.guard.TakeCallerAddresses()...)
	for _, m := range w.core.Members() {
		addresses = append(addresses, string(m.Address))
	}
	unprobedLeaders := w.probeAndCollect(addresses, &search)
	w.probeAndCollect(unprobedLeaders, &search)
	w.core.UpdateAddressOverrides(search.fromCluster)
	for _, probe := range search.fromCluster {
		replies = append(replies, probe.Reply)
	}
	return replies, search.emptyNodes
}

type clusterProbes struct {
	// cluster is the id of this node's cluster, and fromCluster has the results from its other nodes.
	cluster     string
	fromCluster []peers.ProbeResult
	emptyNodes  map[string]string
}

// probeAndCollect probes some addresses, and adds the results to search. It returns the addresses of any further
// leaders that the replies name.
func (w *Watcher) probeAndCollect(addresses []string, search *clusterProbes) (unprobedLeaders []string) {
	addresses = w.core.WithoutOwnAddress(addresses)
	ctx, cancel := context.WithTimeout(w.core.Ctx, peers.ProbeTimeout)
	probes := w.probeAnyNode(ctx, addresses)
	cancel()
	for _, probe := range probes {
		reply := probe.Reply
		switch {
		case !reply.HasClusterData() && reply.Cluster == "":
			search.emptyNodes[probe.Address] = reply.Node
		case reply.HasClusterData() && reply.Cluster == search.cluster && reply.Node != w.core.Options.ID:
			search.fromCluster = append(search.fromCluster, probe)
			if leader := reply.LeaderAddress; leader != "" && !slices.Contains(addresses, leader) {
				unprobedLeaders = append(unprobedLeaders, leader)
			}
		}
	}
	return unprobedLeaders
}
