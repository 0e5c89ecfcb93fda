package members

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/peers"
)

// A leader steps down if its clock or its state disagrees with the other nodes'.

// VerifyClockOrStepDown compares this node's clock with the probe replies, and reports whether it is trusted.
// A leader hands over leadership if most nodes disagree with it.
func (mgr *Manager) VerifyClockOrStepDown(answers map[string]peers.ProbeResult) bool {
	differences := make(map[string]time.Duration, len(answers))
	for _, probe := range answers {
		// Skip slow replies, because it is unclear when their clock was read.
		if probe.RepliedAt.Sub(probe.SentAt) <= peers.ProbeTimeout {
			differences[probe.Reply.Node] = probe.ClockOffset(mgr.core.Clock)
		}
	}
	if len(differences) == 0 && len(mgr.core.Members()) > 1 {
		return mgr.core.Clock.Fault() == nil // nobody answered, so the last result stands
	}
	previousFault := mgr.core.Clock.Fault()
	disagreeCount, fault := mgr.core.Clock.RecordComparison(differences)
	switch {
	case fault == nil && previousFault != nil:
		mgr.core.Log.Info("this node's clock is trusted again")
		return true
	case fault == nil:
		return true
	case previousFault == nil:
		mgr.core.Log.Error("this node's clock is not trusted, so it accepts no writes as leader", "reason", fault)
	}
	agreeCount := 1 + len(differences) - disagreeCount // includes this node
	if mgr.core.Raft.State() == raft.Leader && disagreeCount > agreeCount {
		if err := mgr.AwaitTransfer(mgr.core.Raft.LeadershipTransfer()); err != nil {
			mgr.core.Log.Warn("failed to transfer leadership", "reason", err)
		} else {
			mgr.logHandover("", Handover{NodeActor(mgr.core.Options.ID), "its clock is not trusted"})
		}
	}
	return false
}

// ResolveDivergence acts if the members' replicated states differ. If this node is the leader and its own state is
// wrong, it hands over to a voter that still serves. It also probes all members again, to find out which is wrong.
func (mgr *Manager) ResolveDivergence() {
	anyDiffers, successor := mgr.guard.FindDivergence()
	ownStateIsWrong := mgr.guard.HasDiverged()
	if ownStateIsWrong && successor != "" && mgr.core.Raft.State() == raft.Leader {
		handover := Handover{NodeActor(mgr.core.Options.ID), "its state has diverged"}
		if err := mgr.TransferAsLeader(successor, handover); err != nil {
			mgr.core.Log.Warn("failed to transfer leadership", "reason", err)
		}
	}
	if anyDiffers {
		// The guard compares the states in the replies as they arrive.
		mgr.core.ProbeMembers(mgr.core.Ctx)
	}
}
