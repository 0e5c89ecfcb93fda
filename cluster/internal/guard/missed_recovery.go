package guard

import (
	"fmt"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/identity"
)

// reconcileRecoveries compares this node's last recovery with the one in a probe reply. It returns an error if the
// cluster was recovered without this node. `licet cluster recover` makes one node the only member after the quorum is
// lost. If the other members came back and carried on, there would be two clusters with the same seats, so they must
// stop. The data directory is then marked, so that the node can't start again.
func (g *Guard) reconcileRecoveries(reply *clusterpb.ProbeReply) error {
	ownRecovery := g.core.Identity.Recovery()
	theirRecovery := identity.RecoveryFromProto(reply.Recovery)
	switch {
	case theirRecovery.AtMs < ownRecovery.AtMs && reply.CallerWasRemoved() && reply.IsLeader():
		// This node was recovered although the cluster had removed it and still has a leader.
		reason := fmt.Errorf("node %s was recovered after it had been removed from the cluster, "+
			"according to leader %s; to rejoin, %s: %w",
			g.core.Options.ID, reply.Node, g.core.RejoinAdvice(), identity.ErrNotMember)
		return g.core.Identity.MarkSuperseded(reason)
	case theirRecovery.AtMs <= ownRecovery.AtMs:
		// This node has missed no recovery.
		return nil
	case g.core.Identity.WasRemoved(reply.Node):
		// A removed member's certificate must not be enough to stop the cluster.
		return nil
	case reply.CallerIsMember() && reply.CallerAdmission == g.core.Identity.Admission():
		// An older version added this node, and couldn't tell it about the recovery.
		return g.core.Identity.AdoptRecovery(theirRecovery)
	}
	reason := fmt.Errorf("node %s was left behind: the cluster was recovered without it, "+
		"according to node %s, so seats could be granted twice. Keep a copy of its data, which may contain writes "+
		"that the cluster lacks. Then %s: %w",
		g.core.Options.ID, reply.Node, g.core.RejoinAdvice(), identity.ErrNotMember)
	return g.core.Identity.MarkSuperseded(reason)
}
