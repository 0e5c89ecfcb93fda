package pilot

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	autopilot "github.com/hashicorp/raft-autopilot"
)

// promoter decides which members become voters, and which should lead.
type promoter struct {
	autopilot.StablePromoter
	pilot *Pilot
}

// GetNodeTypes implements autopilot.Promoter.
func (*promoter) GetNodeTypes(_ *autopilot.Config, s *autopilot.State) map[raft.ServerID]autopilot.NodeType {
	types := map[raft.ServerID]autopilot.NodeType{}
	for id, server := range s.Servers {
		types[id] = server.Server.NodeType
	}
	return types
}

// CalculatePromotionsAndDemotions implements autopilot.Promoter. It promotes only members that have
// replied, because a silent one may be a replica. It also skips a node that hasn't received its
// join reply yet. That node has no signing key, and as a voter it could no longer ask for one.
func (p *promoter) CalculatePromotionsAndDemotions(c *autopilot.Config, s *autopilot.State) autopilot.RaftChanges {
	changes := p.StablePromoter.CalculatePromotionsAndDemotions(c, s)
	changes.Promotions = slices.DeleteFunc(changes.Promotions, func(id raft.ServerID) bool {
		reply, _ := p.pilot.LastReply(id)
		return reply == nil || reply.Nonvoter || reply.Cluster == ""
	})
	changes.Leader = p.preferredLeader(s)
	return changes
}

// preferredLeader returns the voter that should lead instead of this node, or "". The voter must have been
// healthy for PreferredAfter, have a correct clock (D3), and prefer the same sites. This keeps
// leadership from bouncing, even between nodes with different configurations.
func (p *promoter) preferredLeader(s *autopilot.State) raft.ServerID {
	n := p.pilot.node
	policy := p.pilot.node.Policy()
	order := policy.PreferredSites
	if len(order) == 0 || p.pilot.timeAsLeader() < policy.PreferredAfter {
		return ""
	}
	bestRank := siteRank(order, n.Site)
	bestID := raft.ServerID("")
	now := time.Now()
	for _, id := range slices.SortedFunc(maps.Keys(s.Servers), cmp.Compare[raft.ServerID]) {
		server := s.Servers[id]
		reply, _ := p.pilot.LastReply(id)
		if server.State != autopilot.RaftVoter || !server.Health.IsStable(now, policy.PreferredAfter) || reply == nil {
			continue
		}
		rank := siteRank(order, reply.Site)
		if rank < bestRank && slices.Equal(reply.PreferredSites, order) && n.ClockAgrees(string(id)) {
			bestRank = rank
			bestID = id
		}
	}
	return bestID
}

// maxSuccessorSilence is how long a voter counts as reachable after its last reply: three rounds of probes.
const maxSuccessorSilence = 3 * autopilotEvery

// Successor picks the next leader from the reachable voters with a correct clock. It prefers the
// best site, and then the longest log.
func (p *Pilot) Successor() (best raft.Server, found bool) {
	n := p.node
	order := n.Policy().PreferredSites
	var bestRank int
	var bestIndex uint64
	for _, m := range n.Members() {
		reply, silence := p.LastReply(m.ID)
		reachable := reply != nil && silence <= maxSuccessorSilence
		if m.Suffrage != raft.Voter || string(m.ID) == n.ID || !reachable || !n.ClockAgrees(string(m.ID)) {
			continue
		}
		rank := siteRank(order, reply.Site)
		winsTie := rank == bestRank && reply.LastIndex > bestIndex
		if !found || rank < bestRank || winsTie {
			best = m
			bestRank = rank
			bestIndex = reply.LastIndex
			found = true
		}
	}
	return best, found
}

// siteRank returns a site's rank in order. Lower is better, and unlisted sites come last.
func siteRank(order []string, site string) int {
	for i, s := range order {
		if s == site {
			return i
		}
	}
	return len(order)
}
