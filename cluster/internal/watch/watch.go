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

	// voterCount counts the reachable voters while there is no leader. Otherwise it is nil.
	voterCount atomic.Pointer[voterCount]
}

// New returns a Watcher. WatchMembership runs it.
func New(core *core.Core, guard *guard.Guard, members *members.Manager, joining *joining.Joiner) *Watcher {
	return &Watcher{core: core, guard: guard, members: members, joining: joining}
}

// compareClocksEvery is how often a follower compares clocks, so that its operator learns of a
// wrong clock before the node is elected (rule D3).
const compareClocksEvery = 5 * time.Second

// WatchMembership checks regularly whether this node was removed, has moved to a new address, or
// has a wrong clock.
func (w *Watcher) WatchMembership() {
	var clocksComparedAt time.Time
	var outsiders map[string]peers.ProbeResult // the last replies of nodes that are not members
	warned := false
	for pace.Beat(w.core.Ctx, time.Second) {
		if w.core.Gossip != nil {
			w.core.Gossip.Join()
		}
		peersToKeep := w.core.MemberPeers()
		for address := range outsiders {
			// Keep only the connections that answered. The others are dialled afresh, which avoids
			// gRPC's backoff.
			peersToKeep[peers.AnyNodeAt(address)] = true
		}
		if err := w.core.Peers.KeepOnly(peersToKeep); err != nil {
			w.core.Log.Debug("closing connections", "reason", err)
		}
		if w.core.Removed.Load() {
			continue
		}
		if w.core.Leader.Address() != "" {
			w.voterCount.Store(nil)
			w.guard.EndWaiting()
			w.joining.JoinAgain()
			outsiders = w.guard.ProbeOutsiders()
			w.members.ResolveDivergence()
		} else {
			removed := w.stopIfRemoved()
			if removed {
				return
			}
			w.joining.JoinAgain()
		}
		w.reportNewAddress()
		own, isMember := w.core.FindMember(w.core.Options.ID)
		isVoter := isMember && own.Suffrage == raft.Voter
		if w.core.Options.Nonvoter && isVoter && !warned {
			w.core.Log.Warn("node.voter: false is ignored because this node is already a voter; " +
				"to make it a non-voter, run `licet cluster leave`, wipe its data directory, start it and run " +
				"`licet cluster replace`")
			warned = true
		}
		if w.core.LeaderTerm.Load() == 0 && w.core.Clock.Since(clocksComparedAt) >= compareClocksEvery {
			w.members.CheckClock(w.core.ProbeMembers(w.core.Ctx, 0))
			clocksComparedAt = w.core.Clock.Steady()
		}
	}
}

// stopIfRemoved asks the other nodes whether this node was removed, and stops it if so. A removed node
// never receives the entry that removes it, so it must ask when it has no leader. It only trusts a
// leader with a committed configuration and a term at least as new as its own.
func (w *Watcher) stopIfRemoved() bool {
	replies, emptyNodes := w.probeLeader()
	w.countVoters(replies, emptyNodes)
	for _, r := range replies {
		if r.Leads && !r.Member && r.LastTerm >= w.core.Raft.CurrentTerm() {
			if err := w.core.Identity.MarkLeft(); err != nil {
				w.core.Log.Error("failed to record the node's removal in its data directory", "reason", err)
			}
			w.core.Fail(fmt.Errorf("node %s was removed from the cluster, according to leader %s; to rejoin, %s: %w",
				w.core.Options.ID, r.Node, w.core.RejoinAdvice(), identity.ErrNotMember))
			return true
		}
	}
	// The leader may be silent because it gave this node's address to another node in the meantime.
	_ = w.announceAddress(replies)
	return false
}

// probeLeader probes all known peers and members, and then the leaders that they name. It returns
// the replies from this cluster, and the ids of the nodes without any data, by address. It also records the new
// addresses of members that have moved.
func (w *Watcher) probeLeader() (replies []*clusterpb.ProbeReply, emptyNodes map[string]string) {
	cluster, _ := w.core.Identity.Cluster()
	addresses := append(w.guard.KnownAddresses(), w.guard.TakeCallers()...)
	for _, m := range w.core.Members() {
		addresses = append(addresses, string(m.Address))
	}
	emptyNodes = map[string]string{}
	var clusterProbes []peers.ProbeResult
	// The second round probes the leaders that the first round's replies name.
	for range 2 {
		addresses = w.core.OtherAddresses(addresses)
		ctx, cancel := context.WithTimeout(w.core.Ctx, peers.ProbeTimeout)
		answers := w.probeAnyNode(ctx, addresses)
		cancel()
		var leaderAddresses []string
		for _, probe := range answers {
			if probe.Reply.Cluster == "" && !probe.Reply.Formed {
				emptyNodes[probe.Address] = probe.Reply.Node
			}
			if probe.Reply.Cluster != cluster || !probe.Reply.Formed || probe.Reply.Node == w.core.Options.ID {
				continue
			}
			replies = append(replies, probe.Reply)
			clusterProbes = append(clusterProbes, probe)
			if leader := probe.Reply.LeaderAddress; leader != "" && !slices.Contains(addresses, leader) {
				leaderAddresses = append(leaderAddresses, leader)
			}
		}
		addresses = leaderAddresses
	}
	w.core.UpdateOverrides(clusterProbes)
	return replies, emptyNodes
}
