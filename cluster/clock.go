package cluster

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/peers"
)

// checkClock compares this node's clock with the probe replies, and reports whether it is trusted.
// A leader hands over leadership if most nodes disagree with it.
func (n *Node) checkClock(answers map[string]peers.Probed) bool {
	differences := make(map[string]time.Duration, len(answers))
	for _, a := range answers {
		// Skip slow replies, because it is unclear when their clock was read.
		if a.Replied.Sub(a.Asked) <= peers.ProbeTimeout {
			differences[a.Reply.Node] = a.Difference(n.core.Clock)
		}
	}
	if len(differences) == 0 && len(n.core.Members()) > 1 {
		return n.core.Clock.Suspect() == nil
	}
	before := n.core.Clock.Suspect()
	disagree, fault := n.core.Clock.Compare(differences)
	switch {
	case fault == nil && before != nil:
		n.core.Log.Info("this node's clock is trusted again")
		fallthrough
	case fault == nil:
		return true
	case before == nil:
		n.core.Log.Error("this node's clock is not trusted, so it accepts no writes as leader", "reason", fault)
	}
	if n.core.Raft.State() == raft.Leader && disagree > 1+len(differences)-disagree {
		if err := n.awaitTransfer(n.core.Raft.LeadershipTransfer()); err != nil {
			n.core.Log.Warn("leadership could not be handed over", "reason", err)
		} else {
			n.noteHandover("", handover{nodeItself(n.core.Options.ID), "its clock is not believed"})
		}
	}
	return false
}
