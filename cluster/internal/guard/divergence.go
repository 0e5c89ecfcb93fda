package guard

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/identity"
)

// Nodes that have applied the log up to the same index must have the same state, and so the same digest of it (rule
// D1). Nodes probe each other regularly, and each reply has a digest to compare. A node whose state has diverged stops
// serving but keeps its vote. Its log may well be right, and a bug that makes all nodes differ must not stop them all.

// comparisons records whether each other member's state matches this node's. It is safe for concurrent use.
type comparisons struct {
	mu       sync.Mutex
	byMember map[string]comparison
	// fault says why this node must not serve, or is nil.
	fault atomic.Pointer[failure.Error]
}

// comparison is the latest result for one member.
type comparison struct {
	admission, index uint64
	// differs is true if the member's digest at index is not the same as this node's.
	differs bool
	// isServing is false if the member knows that its own state is suspect.
	isServing bool
}

// compareState compares a member's state with this node's, if both have a digest for the same index. It then decides
// again whether this node may serve.
func (g *Guard) compareState(reply *clusterpb.ProbeReply) {
	index := reply.AppliedIndex
	theirDigest := reply.Digest
	if reply.EarlierDigest != "" {
		// The member is ahead, and has also sent the digest that it had at this node's index.
		index = reply.EarlierIndex
		theirDigest = reply.EarlierDigest
	}
	ownDigest := g.core.Replica.Digests.At(index)
	if ownDigest == "" || reply.Node == g.core.Options.ID {
		return
	}
	latest := comparison{
		admission: reply.Admission,
		index:     index,
		differs:   ownDigest != theirDigest,
		isServing: !reply.ReportsDivergence(),
	}
	c := &g.comparisons
	c.mu.Lock()
	defer c.mu.Unlock()
	servers := g.core.RaftServers()
	// Rebuild the results, to drop those of nodes that have been removed or replaced.
	results := map[string]comparison{}
	for _, m := range servers {
		id := string(m.ID)
		_, admission := core.SplitAdmission(m.Address)
		if id == reply.Node && admission == latest.admission {
			results[id] = latest
		} else if earlier, ok := c.byMember[id]; ok && earlier.admission == admission {
			results[id] = earlier
		}
	}
	c.byMember = results
	fault := g.checkDivergence(servers, results)
	before := c.fault.Swap(fault)
	switch {
	case fault != nil && before == nil:
		g.core.Log.Error("this node's state has diverged from the cluster's; it has stopped serving requests",
			"reason", fault, "next", fault.Advice)
	case fault == nil && before != nil:
		g.core.Log.Info("this node's state matches the cluster's again; it is serving requests")
	}
}

// checkDivergence returns an error if this node's state differs from most voters. It also does so if the
// state differs from the leader's, unless most voters agree with this node.
func (g *Guard) checkDivergence(servers []raft.Server, results map[string]comparison) *failure.Error {
	var voters, matchingVoters, differingVoters int
	differingNode := ""
	for _, m := range servers {
		if m.Suffrage != raft.Voter {
			continue
		}
		voters++
		switch result, known := results[string(m.ID)]; {
		case result.differs:
			differingVoters++
			differingNode = string(m.ID)
		case known || string(m.ID) == g.core.Options.ID:
			matchingVoters++
		}
	}
	_, leader := g.core.Raft.LeaderWithID()
	mostVotersMatch := matchingVoters > voters/2
	mostVotersDiffer := differingVoters > voters/2
	overruledByLeader := results[string(leader)].differs && !mostVotersMatch
	if !overruledByLeader && !mostVotersDiffer {
		return nil
	}
	if overruledByLeader {
		differingNode = string(leader)
	}
	id := g.core.Options.ID
	fault := failure.Errorf(failure.NotReady, "The state of node %s has diverged from node %s at index %d.",
		id, differingNode, results[differingNode].index)
	fault.Advice = "Compare the nodes with `licet status --all`. If " + id + " is the one that differs, stop it, " +
		"copy its data directory for a bug report, wipe the directory, start the node and run " +
		"`licet cluster replace " + id + "`."
	return fault
}

// MemberHasDiverged reports whether a probe reply shows that the member's data differs from the cluster's.
func (g *Guard) MemberHasDiverged(reply *clusterpb.ProbeReply) bool {
	ownCluster := g.core.Identity.ClusterID()
	c := &g.comparisons
	c.mu.Lock()
	defer c.mu.Unlock()
	last := c.byMember[reply.GetNode()]
	// The comparison is out of date if the member has since been wiped or replaced. And if this node has diverged, the
	// difference is not the member's fault.
	if last.differs && reply.HasClusterData() && last.admission == reply.Admission && !g.HasDiverged() {
		return true
	}
	return reply.ReportsDivergence() || identity.IsOtherCluster(ownCluster, reply.GetCluster())
}

// HasDiverged reports whether this node's own state is the one that differs.
func (g *Guard) HasDiverged() bool { return g.comparisons.fault.Load() != nil }

// FindDivergence reports whether this node or any other member has a different state. successor is a node that can
// take over the leadership if this one has diverged: a voter that differs from this node and still serves, or "".
func (g *Guard) FindDivergence() (anyDiffers bool, successor string) {
	c := &g.comparisons
	anyDiffers = c.fault.Load() != nil
	c.mu.Lock()
	for id, last := range c.byMember {
		anyDiffers = anyDiffers || last.differs
		if _, fault := g.core.FindVoter(id); fault == nil && last.differs && last.isServing {
			successor = id
		}
	}
	c.mu.Unlock()
	return anyDiffers, successor
}

// CompareWithLeader probes the leader, so that a node notices a different state before it reports ready.
func (g *Guard) CompareWithLeader(leaderCtx context.Context) {
	if address := g.core.Leader.Address(); address != g.core.Options.Advertise {
		// The result is not needed here, because the replies to all probes are passed to compareState.
		g.core.Probe(leaderCtx, address)
	}
}
