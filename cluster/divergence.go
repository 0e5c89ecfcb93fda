package cluster

import "github.com/hashicorp/raft"

// settleDifference probes all members while any state differs, to find out which node is wrong. If
// that is this leader, it hands over to a voter that still serves.
func (n *Node) settleDifference() {
	disputed, successor := n.guard.Dispute()
	if n.guard.IsOdd() && successor != "" && n.core.Raft.State() == raft.Leader {
		if err := n.transferHere(successor, handover{nodeItself(n.core.Options.ID), "its state differs"}); err != nil {
			n.core.Log.Warn("leadership could not be handed over", "reason", err)
		}
	}
	if disputed {
		n.core.ProbeMembers(n.core.Ctx, 0)
	}
}
