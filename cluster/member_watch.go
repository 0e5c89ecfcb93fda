package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/internal/pace"
)

// compareClocksEvery is how often a follower compares clocks, so that its operator learns of a
// wrong clock before the node is elected (rule D3).
const compareClocksEvery = 5 * time.Second

// watchMembership checks regularly whether this node was removed, has moved to a new address, or
// has a wrong clock.
func (n *Node) watchMembership() {
	var compared time.Time
	var outside map[string]peers.Probed
	warned := false
	for pace.Beat(n.core.Ctx, time.Second) {
		if n.core.Gossip != nil {
			n.core.Gossip.Join()
		}
		wanted := n.core.MemberPeers()
		for address := range outside {
			// Keep only the connections that answered. The others are dialled afresh, which avoids
			// gRPC's backoff.
			wanted[peers.Anybody(address)] = true
		}
		if err := n.core.Peers.Keep(wanted); err != nil {
			n.core.Log.Debug("closing connections", "reason", err)
		}
		n.findLeaderAPI()
		if n.core.Removed.Load() {
			continue
		}
		switch {
		case n.core.Leader.Address() != "":
			n.reached.Store(nil)
			n.guard.EndWaiting()
			n.joining.JoinAgain()
			outside = n.guard.CallOutsiders()
			n.members.SettleDifference()
		case n.wasRemoved():
			return
		default:
			n.joining.JoinAgain()
		}
		n.followAddress()
		if own, _ := n.core.Server(n.core.Options.ID); n.core.Options.Nonvoter && own.Suffrage == raft.Voter && own.ID != "" && !warned {
			n.core.Log.Warn("this node is a voter and stays one; to make it a replica, let it leave, wipe its data directory, start it and run `licet cluster replace`")
			warned = true
		}
		if n.core.LeadsTerm.Load() == 0 && n.core.Clock.Since(compared) >= compareClocksEvery {
			n.members.CheckClock(n.core.ProbeMembers(n.core.Ctx, 0))
			compared = n.core.Clock.Steady()
		}
	}
}

// wasRemoved asks the other nodes whether this node was removed, and stops it if so. A removed node
// never receives the entry that removes it, so it must ask when it has no leader. It only trusts a
// leader with a committed configuration and a term at least as new as its own.
func (n *Node) wasRemoved() bool {
	replies := n.probeLeader()
	n.noteReach(replies)
	for _, r := range replies {
		if r.Leads && !r.Member && r.LastTerm >= n.core.Raft.CurrentTerm() {
			if err := n.core.Identity.Leave(); err != nil {
				n.core.Log.Error("the data directory could not be marked", "reason", err)
			}
			n.core.Fail(fmt.Errorf("node %s was removed from the cluster, says its leader %s; to come back, %s: %w",
				n.core.Options.ID, r.Node, n.core.ComeBack(), identity.ErrNotMember))
			return true
		}
	}
	// The leader may be silent because it gave this node's address to another node in the meantime.
	_ = n.announce(replies)
	return false
}

// reach counts all voters, and those that a leaderless node can reach, including itself.
type reach struct{ voters, reached int }

func (n *Node) noteReach(replies []*clusterpb.ProbeReply) {
	now := new(reach)
	for _, m := range n.core.Members() {
		if m.Suffrage != raft.Voter {
			continue
		}
		now.voters++
		answers := func(r *clusterpb.ProbeReply) bool { return r.Node == string(m.ID) }
		if string(m.ID) == n.core.Options.ID || slices.ContainsFunc(replies, answers) {
			now.reached++
		}
	}
	n.reached.Store(now)
}

// leaderless returns a NoLeader error that says how many voters are reachable.
func (n *Node) leaderless() *failure.Error {
	r := n.reached.Load()
	if r == nil {
		return failure.Errorf(failure.NoLeader, "Node %s knows no leader.", n.core.Options.ID)
	}
	return failure.Errorf(failure.NoLeader, "Node %s knows no leader. It reaches %d of %d voters, and %d are needed to elect one.", n.core.Options.ID, r.reached, r.voters, r.voters/2+1)
}

// probeLeader probes all known peers and members, and then the leaders that they name. It returns
// the replies from this cluster.
func (n *Node) probeLeader() []*clusterpb.ProbeReply {
	cluster, _ := n.core.Identity.Cluster()
	asked := append(n.guard.Known(), n.guard.TakeCallers()...)
	for _, m := range n.core.Members() {
		asked = append(asked, string(m.Address))
	}
	var replies []*clusterpb.ProbeReply
	var ours []peers.Probed
	for range 2 {
		slices.Sort(asked)
		asked = slices.DeleteFunc(slices.Compact(asked), func(a string) bool { return a == n.core.Options.Advertise })
		ctx, cancel := context.WithTimeout(n.core.Ctx, peers.ProbeTimeout)
		answers := n.probeWhoever(ctx, asked)
		cancel()
		var further []string
		for _, a := range answers {
			if a.Reply.Cluster != cluster || !a.Reply.Formed || a.Reply.Node == n.core.Options.ID {
				continue
			}
			replies, ours = append(replies, a.Reply), append(ours, a)
			if leader := a.Reply.LeaderAddress; leader != "" && !slices.Contains(asked, leader) {
				further = append(further, leader)
			}
		}
		asked = further
	}
	n.core.UpdateOverrides(ours)
	return replies
}
