package members

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/internal/system/roundtrip"
	"github.com/licet/licet/internal/threshold"
)

// TransferLeadership hands leadership to a healthy voter. If id is empty, it picks the most up-to-date voter at the
// most preferred site (see core.Policy).
func (mgr *Manager) TransferLeadership(ctx context.Context, id string, principal roles.Principal) error {
	request := &clusterpb.TransferRequest{
		Node:      id,
		Principal: rights.PrincipalProto(principal),
	}
	return mgr.core.RunOnLeader(ctx, func() *failure.Error { return mgr.ServeTransfer(principal, id) },
		func(ctx context.Context, leader clusterpb.NodeClient) (*clusterpb.Fault, error) {
			reply, err := leader.Transfer(ctx, request)
			return reply.GetFault(), err
		})
}

// ServeTransfer is the leader's side of TransferLeadership.
func (mgr *Manager) ServeTransfer(principal roles.Principal, id string) *failure.Error {
	if err := mgr.rights.CheckMayAdminister(principal); err != nil {
		return err
	}
	if id != "" && id != mgr.core.Options.ID {
		if err := mgr.checkFitToLead(id); err != nil {
			return err
		}
	}
	return mgr.TransferAsLeader(id, principal.Actor(), "requested")
}

// TransferAsLeader hands leadership to a voter, or to the best one if id is empty. This node must be the leader.
// actor and reason are for the log.
func (mgr *Manager) TransferAsLeader(id, actor, reason string) *failure.Error {
	if mgr.core.Raft.State() != raft.Leader {
		return mgr.core.NotLeaderError()
	}
	if id == mgr.core.Options.ID {
		return nil
	}
	to := id
	var err error
	if id == "" {
		to, err = mgr.transferToBest()
	} else {
		target, fault := mgr.core.FindVoter(id)
		if fault != nil {
			return fault
		}
		err = mgr.transferTo(target.ID)
	}
	if err != nil {
		return failure.Errorf(failure.MemberRefused, "Failed to transfer leadership: %v.", err)
	}
	mgr.logHandover(to, actor, reason)
	return nil
}

// stepDown is TransferAsLeader on the node's own initiative. It logs a failure.
func (mgr *Manager) stepDown(successor, reason string) {
	if err := mgr.TransferAsLeader(successor, NodeActor(mgr.core.Options.ID), reason); err != nil {
		mgr.core.Log.Warn("failed to transfer leadership", "reason", err)
	}
}

func (mgr *Manager) logHandover(to, actor, reason string) {
	to = cmp.Or(to, "the most up-to-date node")
	mgr.core.Log.Info("leadership transferred", "to", to, "by", actor, "reason", reason)
}

// NodeActor returns the actor name for something that a node does on its own initiative.
func NodeActor(id string) string { return "node " + id }

// transferToBest transfers leadership to the voter that Pilot.Successor chooses, and returns its id. If there is none
// or the transfer fails, it lets Raft choose and returns "". That is only a fallback, because in an idle cluster Raft
// may pick a node that is down.
func (mgr *Manager) transferToBest() (to string, err error) {
	if s, ok := mgr.Pilot.Successor(); ok {
		if err := mgr.transferTo(s.ID); err == nil {
			return string(s.ID), nil
		}
	}
	return "", mgr.AwaitTransfer(mgr.core.Raft.LeadershipTransfer())
}

// AwaitTransfer waits for a leadership transfer, or until the node stops. Raft v1.7.3 may never
// resolve the future if it is shutting down.
func (mgr *Manager) AwaitTransfer(change raft.Future) error {
	allowPauses := mgr.core.Transport.PreventPauses()
	defer allowPauses()
	return mgr.core.AwaitFuture(change)
}

// transferTo transfers leadership to a voter, and waits until that is done.
func (mgr *Manager) transferTo(node raft.ServerID) error {
	for _, m := range mgr.core.RaftServers() {
		if m.ID != node {
			continue
		}
		if err := mgr.core.Transport.OpenSpareConnection(mgr.core.Options.ID, m); err != nil {
			return err
		}
		return mgr.AwaitTransfer(mgr.core.Raft.LeadershipTransferToServer(m.ID, m.Address))
	}
	return errors.New("it is no longer a member")
}

// VerifyClockOrStepDown compares this node's clock with the probe replies, and reports whether it is trusted.
// A leader hands over leadership if most nodes disagree with it.
func (mgr *Manager) VerifyClockOrStepDown(answers map[string]peers.ProbeResult) bool {
	differences := make(map[string]time.Duration, len(answers))
	for _, probe := range answers {
		// Skip slow replies, because it is unclear when their clock was read.
		if probe.RepliedAt.Sub(probe.SentAt) <= mgr.core.Timeout(roundtrip.Reply) {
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
		// Raft chooses, because Pilot.Successor would prefer a node whose clock is as wrong as this one's.
		if err := mgr.AwaitTransfer(mgr.core.Raft.LeadershipTransfer()); err != nil {
			mgr.core.Log.Warn("failed to transfer leadership", "reason", err)
		} else {
			mgr.logHandover("", NodeActor(mgr.core.Options.ID), "its clock is not trusted")
		}
	}
	return false
}

// ResolveDivergence acts if the members' replicated states differ. If this node is the leader and its own state is
// wrong, it hands over to a voter that still serves. It also probes all members again, to find out which is wrong.
func (mgr *Manager) ResolveDivergence() {
	anyDiffers, successor := mgr.guard.FindDivergence()
	if mgr.guard.HasDiverged() && successor != "" && mgr.core.Raft.State() == raft.Leader {
		mgr.stepDown(successor, "its state has diverged")
	}
	if anyDiffers {
		// The guard compares the states in the replies as they arrive.
		mgr.core.ProbeMembers(mgr.core.Ctx)
	}
}

// WatchDiskSpace transfers leadership when the disk is almost full, before it fills up and stops the node. It does so
// once per shortage, so that nodes with full disks don't pass leadership round for ever.
func (mgr *Manager) WatchDiskSpace() {
	almostFull := false
	transferred := false
	for pace.SleepUntilBeat(mgr.core.Ctx, time.Second) {
		free, err := mgr.core.Options.FreeSpace(mgr.core.Options.DataDir)
		switch {
		case err != nil:
			mgr.core.Log.Debug("can't measure the free disk space", "reason", err)
			continue
		case free < threshold.MinFreeBytes && !almostFull:
			mgr.core.Log.Error("the disk is almost full; free up space, or the node will stop",
				"free_bytes", free, "directory", filepath.Clean(mgr.core.Options.DataDir))
		case free >= threshold.MinFreeBytes && almostFull:
			mgr.core.Log.Info("the disk has enough free space again", "free_bytes", free)
		}
		almostFull = free < threshold.MinFreeBytes
		if !almostFull {
			transferred = false
		} else if !transferred && mgr.core.Raft.State() == raft.Leader {
			transferred = true
			mgr.stepDown("", "its disk is almost full")
		}
	}
}
