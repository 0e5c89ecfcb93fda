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
	for pace.Beat(n.ctx, time.Second) {
		if n.gossip != nil {
			n.gossip.Join()
		}
		wanted := n.memberPeers()
		for address := range outside {
			// Keep only the connections that answered. The others are dialled afresh, which avoids
			// gRPC's backoff.
			wanted[peers.Anybody(address)] = true
		}
		if err := n.peers.Keep(wanted); err != nil {
			n.log.Debug("closing connections", "reason", err)
		}
		n.findLeaderAPI()
		if n.removed.Load() {
			continue
		}
		switch {
		case n.leader.Address() != "":
			n.reached.Store(nil)
			n.endWaiting()
			n.joinAgain()
			outside = n.callOutsiders()
			n.settleDifference()
		case n.wasRemoved():
			return
		default:
			n.joinAgain()
		}
		n.followAddress()
		if own, _ := n.server(n.options.ID); n.options.Nonvoter && own.Suffrage == raft.Voter && own.ID != "" && !warned {
			n.log.Warn("this node is a voter and stays one; to make it a replica, let it leave, wipe its data directory, start it and run `licet cluster replace`")
			warned = true
		}
		if n.leadsTerm.Load() == 0 && n.clock.Since(compared) >= compareClocksEvery {
			n.checkClock(n.probeMembers(n.ctx, 0))
			compared = n.clock.Steady()
		}
	}
}

// joinAgain repeats the join for a node that has log entries but no cluster id. That happens if the
// leader died while admitting it. If the admission was not committed, the node would wait for a
// leader for ever. If it was, the node is a member without the cluster's id and signing key.
func (n *Node) joinAgain() {
	if cluster, _ := n.identity.Cluster(); cluster != "" {
		return
	}
	ctx, cancel := context.WithTimeout(n.ctx, peers.ProbeTimeout)
	answers := n.peers.Probe(ctx, n.known(), n.probeRequest())
	cancel()
	if _, formed, conflict := n.classifyPeers(answers); formed != nil && conflict == "" {
		n.log.Info("joining again, as the leader that took this node in has not answered", "state", n.join(n.ctx, *formed))
	}
}

// wasRemoved asks the other nodes whether this node was removed, and stops it if so. A removed node
// never receives the entry that removes it, so it must ask when it has no leader. It only trusts a
// leader with a committed configuration and a term at least as new as its own.
func (n *Node) wasRemoved() bool {
	replies := n.probeLeader()
	n.noteReach(replies)
	for _, r := range replies {
		if r.Leads && !r.Member && r.LastTerm >= n.raft.CurrentTerm() {
			if err := n.identity.Leave(); err != nil {
				n.log.Error("the data directory could not be marked", "reason", err)
			}
			n.fail(fmt.Errorf("node %s was removed from the cluster, says its leader %s; to come back, %s: %w",
				n.options.ID, r.Node, n.comeBack(), identity.ErrNotMember))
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
	for _, m := range n.members() {
		if m.Suffrage != raft.Voter {
			continue
		}
		now.voters++
		answers := func(r *clusterpb.ProbeReply) bool { return r.Node == string(m.ID) }
		if string(m.ID) == n.options.ID || slices.ContainsFunc(replies, answers) {
			now.reached++
		}
	}
	n.reached.Store(now)
}

// leaderless returns a NoLeader error that says how many voters are reachable.
func (n *Node) leaderless() *failure.Error {
	r := n.reached.Load()
	if r == nil {
		return failure.Errorf(failure.NoLeader, "Node %s knows no leader.", n.options.ID)
	}
	return failure.Errorf(failure.NoLeader, "Node %s knows no leader. It reaches %d of %d voters, and %d are needed to elect one.", n.options.ID, r.reached, r.voters, r.voters/2+1)
}

// probeLeader probes all known peers and members, and then the leaders that they name. It returns
// the replies from this cluster.
func (n *Node) probeLeader() []*clusterpb.ProbeReply {
	cluster, _ := n.identity.Cluster()
	asked := append(n.known(), n.takeCallers()...)
	for _, m := range n.members() {
		asked = append(asked, string(m.Address))
	}
	var replies []*clusterpb.ProbeReply
	var ours []peers.Probed
	for range 2 {
		slices.Sort(asked)
		asked = slices.DeleteFunc(slices.Compact(asked), func(a string) bool { return a == n.options.Advertise })
		ctx, cancel := context.WithTimeout(n.ctx, peers.ProbeTimeout)
		answers := n.probeWhoever(ctx, asked)
		cancel()
		var further []string
		for _, a := range answers {
			if a.Reply.Cluster != cluster || !a.Reply.Formed || a.Reply.Node == n.options.ID {
				continue
			}
			replies, ours = append(replies, a.Reply), append(ours, a)
			if leader := a.Reply.LeaderAddress; leader != "" && !slices.Contains(asked, leader) {
				further = append(further, leader)
			}
		}
		asked = further
	}
	n.updateOverrides(ours)
	return replies
}

// answersAs reports whether the node with this id answers at the address.
func (n *Node) answersAs(address, id string) bool { return n.ask(address).GetNode() == id }

// hasTwin reports whether a second process with the requester's id answers at the address.
func (n *Node) hasTwin(address string, request *clusterpb.JoinRequest) bool {
	r := n.ask(address)
	return r.GetNode() == request.Node && r.GetAddress() != request.Address
}

// ask probes one address. It returns nil if there is no answer in time.
func (n *Node) ask(address string) *clusterpb.ProbeReply {
	ctx, cancel := context.WithTimeout(n.ctx, peers.ProbeTimeout)
	defer cancel()
	return n.peers.Probe(ctx, []string{address}, n.probeRequest())[address].Reply
}

// server looks up a member by id.
func (n *Node) server(id string) (raft.Server, bool) {
	for _, m := range n.members() {
		if string(m.ID) == id {
			return m, true
		}
	}
	return raft.Server{}, false
}

func (n *Node) memberPeers() map[peers.Peer]bool {
	peers := map[peers.Peer]bool{}
	for _, m := range n.members() {
		peers[n.locate(string(m.Address))] = true
	}
	return peers
}
