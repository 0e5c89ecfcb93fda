package members

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/fsm/roles"
)

// Transfer hands leadership to a voter. If id is empty, it picks the most up-to-date voter at the
// most preferred site (see Policy). The leader checks the caller's rights and logs who asked.
// Errors are *Error. Transfer is safe for concurrent use.
func (mgr *Manager) Transfer(ctx context.Context, id string, principal roles.Principal) error {
	return mgr.core.RunOnLeader(ctx, func() *failure.Error { return mgr.ServeTransfer(principal, id) },
		func(ctx context.Context, leader clusterpb.NodeClient) (*clusterpb.Fault, error) {
			request := &clusterpb.TransferRequest{Node: id, Actor: principal.Actor(), Principal: rights.PrincipalProto(principal)}
			reply, err := leader.Transfer(ctx, request)
			return reply.GetFault(), err
		})
}

// Handover records who requested a leadership transfer, and why.
type Handover struct{ By, Reason string }

// ServeTransfer checks the principal's rights and calls TransferAsLeader.
func (mgr *Manager) ServeTransfer(principal roles.Principal, id string) *failure.Error {
	if err := mgr.rights.MayAdminister(principal); err != nil {
		return err
	}
	return mgr.TransferAsLeader(id, Handover{principal.Actor(), "requested"})
}

// TransferAsLeader hands leadership to a voter, or to the best one if id is empty. This node must be
// the leader.
func (mgr *Manager) TransferAsLeader(id string, handover Handover) *failure.Error {
	if mgr.core.Raft.State() != raft.Leader {
		return failure.Errorf(failure.NotLeader, "Node %s is not the leader.", mgr.core.Options.ID)
	}
	if id == mgr.core.Options.ID {
		return nil
	}
	to := id
	var err error
	target, fault := mgr.core.FindVoter(id)
	switch {
	case id != "" && fault != nil:
		return fault
	case id != "":
		err = mgr.AwaitTransfer(mgr.startTransfer(target.ID))
	default:
		to, err = mgr.transferToBest()
	}
	if err != nil {
		return failure.Errorf(failure.MemberRefused, "Failed to transfer leadership: %v.", err)
	}
	mgr.logHandover(to, handover)
	return nil
}

// logHandover logs a leadership transfer on the former leader.
func (mgr *Manager) logHandover(to string, handover Handover) {
	if to == "" {
		to = "the most up-to-date node"
	}
	mgr.core.Log.Info("leadership transferred", "to", to, "by", handover.By, "reason", handover.Reason)
}

// NodeActor returns the actor name for something that a node does on its own initiative.
func NodeActor(id string) string { return "node " + id }

// transferToBest transfers leadership to the pilot's successor, and returns its id. If there is none or
// the transfer fails, it lets Raft choose and returns "". That is only a fallback, because in an
// idle cluster Raft may pick a node that is down.
func (mgr *Manager) transferToBest() (to string, err error) {
	if s, ok := mgr.Pilot.Successor(); ok {
		if err := mgr.AwaitTransfer(mgr.startTransfer(s.ID)); err == nil {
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
	return mgr.core.Await(change)
}

// resolvedFuture is a Raft future whose result is already known.
type resolvedFuture struct{ err error }

func (f resolvedFuture) Error() error { return f.err }

func (resolvedFuture) Index() uint64 { return 0 }

// startTransfer starts a leadership transfer to a member.
func (mgr *Manager) startTransfer(node raft.ServerID) raft.Future {
	for _, m := range mgr.core.RaftServers() {
		if m.ID == node {
			return mgr.core.Raft.LeadershipTransferToServer(m.ID, m.Address)
		}
	}
	return resolvedFuture{errors.New("it is no longer a member")}
}

// CheckClock compares this node's clock with the probe replies, and reports whether it is trusted.
// A leader hands over leadership if most nodes disagree with it.
func (mgr *Manager) CheckClock(answers map[string]peers.ProbeResult) bool {
	differences := make(map[string]time.Duration, len(answers))
	for _, probe := range answers {
		// Skip slow replies, because it is unclear when their clock was read.
		if probe.RepliedAt.Sub(probe.SentAt) <= peers.ProbeTimeout {
			differences[probe.Reply.Node] = probe.ClockOffset(mgr.core.Clock)
		}
	}
	if len(differences) == 0 && len(mgr.core.Members()) > 1 {
		return mgr.core.Clock.Fault() == nil
	}
	before := mgr.core.Clock.Fault()
	disagree, fault := mgr.core.Clock.Compare(differences)
	switch {
	case fault == nil && before != nil:
		mgr.core.Log.Info("this node's clock is trusted again")
		fallthrough
	case fault == nil:
		return true
	case before == nil:
		mgr.core.Log.Error("this node's clock is not trusted, so it accepts no writes as leader", "reason", fault)
	}
	if mgr.core.Raft.State() == raft.Leader && disagree > 1+len(differences)-disagree {
		if err := mgr.AwaitTransfer(mgr.core.Raft.LeadershipTransfer()); err != nil {
			mgr.core.Log.Warn("failed to transfer leadership", "reason", err)
		} else {
			mgr.logHandover("", Handover{NodeActor(mgr.core.Options.ID), "its clock is not trusted"})
		}
	}
	return false
}

// ResolveDivergence probes all members while any state differs, to find out which node is wrong. If
// that is this leader, it hands over to a voter that still serves.
func (mgr *Manager) ResolveDivergence() {
	diverged, successor := mgr.guard.FindDivergence()
	if mgr.guard.HasDiverged() && successor != "" && mgr.core.Raft.State() == raft.Leader {
		if err := mgr.TransferAsLeader(successor, Handover{
			NodeActor(mgr.core.Options.ID),
			"its state has diverged",
		}); err != nil {
			mgr.core.Log.Warn("failed to transfer leadership", "reason", err)
		}
	}
	if diverged {
		mgr.core.ProbeMembers(mgr.core.Ctx, 0)
	}
}
