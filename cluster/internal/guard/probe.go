package guard

import (
	"context"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/feature"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/transport"
)

// Probes keep two clusters from granting the same seats. Say that nodes A and B are down, and an operator runs
// `licet cluster recover`, which makes C the only member. If A and B come back, they could form a quorum of their own.
// C's reply to their probes tells them to stop.
//
// The caller is the node that sent the probe. That is this node in the functions that read a reply, which come first.
// From DescribeMembership on, this node writes the reply, and the caller is the other node.

// HandleProbeReply stops this node if a reply shows that the cluster continues without it. If the reply comes from
// this node's cluster, it records the sender's status and compares the two states.
func (g *Guard) HandleProbeReply(reply *clusterpb.ProbeReply) {
	if g.core.RunningRaft.Load() == nil {
		return // during start-up, CheckDataIsCurrent checks the replies
	}
	foreign := identity.IsOtherCluster(g.core.Identity.ClusterID(), reply.Cluster)
	if m, member := g.core.FindMember(reply.Node); member && string(m.Address) == reply.Address {
		g.updateForeignMark(reply, foreign)
	}
	if err := g.retireIfSuperseded(reply); err != nil {
		g.core.Fail(err)
		return
	}
	leftBehind := g.core.Identity.WasDroppedByRecovery(reply.Node) &&
		reply.Recovery.GetAtMs() < g.core.Identity.Recovery().AtMs
	if foreign || leftBehind {
		return
	}
	g.recordReply(reply)
	g.compareState(reply)
}

// recordReply records what a member reports in its answer to a probe.
func (g *Guard) recordReply(reply *clusterpb.ProbeReply) {
	servers := g.core.Members()
	members := core.IDs(servers)
	// A node without members is still creating or joining a cluster. It records which features its peers support, so
	// that a new cluster starts with the newest rules even if its first leader misses a probe.
	isRelevant := func(id string) bool { return slices.Contains(members, id) || len(members) == 0 }
	if !isRelevant(reply.Node) || reply.Node == g.core.Options.ID {
		return
	}
	if slices.Contains(members, reply.Node) {
		g.reconcileMembership(reply) // stops this node if it was replaced, or its data was rolled back
		if g.core.Gossip != nil {
			g.core.Gossip.AddMember(reply.Node, reply.Gossip.GetAddress())
		}
		g.Progress.record(reply.Node, MemberProgress{reply.Admission, reply.LastTerm, reply.AppliedIndex}, servers)
	}
	if err := g.upgrade.Features.Record(reply.Node, feature.AnnouncementOf(reply), isRelevant); err != nil {
		g.core.FailAfterWriteError(err)
	}
}

// updateForeignMark keeps Raft away from a member's address while another cluster answers there.
func (g *Guard) updateForeignMark(reply *clusterpb.ProbeReply, foreign bool) {
	if !foreign {
		g.Outsiders.foreign.Delete(reply.Node)
		return
	}
	if _, known := g.Outsiders.foreign.LoadOrStore(reply.Node, true); !known {
		g.core.Log.Error("ignoring a node of another cluster that responds at a member's address",
			"node", reply.Node, "address", reply.Address, "its_cluster", reply.Cluster)
		g.core.RaftLayer.Disconnect(g.Outsiders.isForeign)
	}
}

// retireIfSuperseded returns an error if a probe reply shows that the real cluster continues without this node. It
// normally also marks the data directory, so that the node can't start again.
func (g *Guard) retireIfSuperseded(reply *clusterpb.ProbeReply) error {
	ownCluster := g.core.Identity.ClusterID()
	bothHaveCluster := ownCluster != "" && reply.Cluster != "" && reply.HasClusterData()
	switch {
	case !bothHaveCluster || reply.Node == g.core.Options.ID:
		return nil
	case reply.Cluster == ownCluster:
		// Compare the two nodes' last recoveries. This is where A and B learn that they have missed one.
		return g.reconcileRecoveries(reply)
	default:
		return g.retireIfDuplicateCluster(ownCluster, reply)
	}
}

// retireIfDuplicateCluster handles a node that an older cluster knows as a present or former member, but that has since
// created a second cluster. It returns an error if the second cluster is empty, or the older one still counts on this
// node.
func (g *Guard) retireIfDuplicateCluster(ownCluster string, reply *clusterpb.ProbeReply) error {
	theirsIsNewer := reply.Cluster > ownCluster // cluster ids start with a timestamp
	if theirsIsNewer || !reply.CallerIsOrWasMember() {
		return nil
	}
	err := fmt.Errorf("node %s has data of cluster %s, but node %s knows it as a member of the older cluster %s. "+
		"To rejoin the older cluster, %s: %w",
		g.core.Options.ID, ownCluster, reply.Node, reply.Cluster, g.core.RejoinAdvice(), identity.ErrNotMember)
	view := g.core.View()
	// A state without a cluster id is not initialised yet, and proves nothing. Otherwise, list up to one contract.
	hasNoContracts := view.ClusterID() != "" && len(view.Contracts("", 1)) == 0
	switch {
	case hasNoContracts:
		// This node's cluster has nothing of value, so mark its data directory as obsolete.
		return g.core.Identity.MarkSuperseded(err)
	case reply.IsLeader() && !reply.CallerWasRemoved():
		// A cluster with contracts may be the intended replacement for a lost one. But the older cluster has a leader
		// that still counts on this node, so stop, keep the data usable, and let an operator choose.
		return fmt.Errorf(
			"%w. To keep cluster %s instead, shut down the older cluster, or run `licet cluster remove %s` there",
			err, ownCluster, g.core.Options.ID)
	}
	// Keep running: the older cluster has removed this node, or this reply doesn't show that it still has a leader.
	return nil
}

// DescribeMembership notes the caller of a probe, and adds to the reply what this node knows of the
// members and of the caller. The reply must already name this node's cluster.
func (g *Guard) DescribeMembership(
	ctx context.Context, request *clusterpb.ProbeRequest, reply *clusterpb.ProbeReply, view *fsm.View,
) {
	members := g.core.RaftServers()
	committed := len(members) > 0 && g.isCommitted(members)
	reply.Member = slices.ContainsFunc(members, func(m raft.Server) bool { return string(m.ID) == request.Node })
	if committed { // Raft may still undo an uncommitted list of members
		reply.Members = core.IDs(members)
		reply.MembersIndex = g.core.Identity.MembersIndex()
	}
	if caller, ok := transport.CallerNodeID(ctx); ok {
		g.recordAndDescribeCaller(caller, request, reply, members)
	}
	reply.Recovery = g.core.Identity.Recovery().Proto()
	reply.Differs = g.HasDiverged()
	if request.AppliedIndex < view.Index() {
		// The caller is behind, so it can compare its state only with the one that this node had at the same index.
		reply.EarlierIndex = request.AppliedIndex
		reply.EarlierDigest = g.core.Replica.Digests.At(request.AppliedIndex)
	}
	reply.Leads = committed && g.core.IsServingLeader()
}

// recordAndDescribeCaller records how far a caller's log has got. It tells the caller whether it is a former member,
// and the furthest progress that this node has seen from it, so that the caller can notice if it has lost data.
func (g *Guard) recordAndDescribeCaller(
	caller string, request *clusterpb.ProbeRequest, reply *clusterpb.ProbeReply, members []raft.Server,
) {
	g.recordCaller(caller, request) // notes its address, if this node may belong in the caller's cluster
	reply.Former = g.core.Identity.IsFormerMember(caller)
	reply.Removed = g.core.Identity.WasRemoved(caller)
	if !identity.IsOtherCluster(reply.Cluster, request.Cluster) {
		g.Progress.record(caller, MemberProgress{request.Admission, request.Term, request.AppliedIndex}, members)
	}
	seen := g.Progress.HighestSeen(caller, request.Admission)
	reply.SeenIndex = seen.Index
	reply.SeenTerm = seen.term
	// The admission number may come from an uncommitted list of members. That is safe, because the old member's removal
	// is committed before its replacement is added.
	reply.CallerAdmission = g.core.AdmissionOf(caller)
}
