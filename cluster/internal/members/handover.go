package members

import (
	"context"
	"errors"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/fsm/roles"
)

// TransferLeadership hands leadership to a voter. If id is empty, it picks the most up-to-date voter at the
// most preferred site (see Policy). The leader checks the caller's rights and logs who asked.
// Errors are *Error. It is safe for concurrent use.
func (mgr *Manager) TransferLeadership(ctx context.Context, id string, principal roles.Principal) error {
	return mgr.core.RunOnLeader(ctx, func() *failure.Error { return mgr.ServeTransfer(principal, id) },
		func(ctx context.Context, leader clusterpb.NodeClient) (*clusterpb.Fault, error) {
			request := &clusterpb.TransferRequest{
				Node:      id,
				Actor:     principal.Actor(),
				Principal: rights.PrincipalProto(principal),
			}
			reply, err := leader.Transfer(ctx, request)
			return reply.GetFault(), err
		})
}

// Handover records who requested a leadership transfer, and why.
type Handover struct{ Actor, Reason string }

// ServeTransfer checks the principal's rights and calls TransferAsLeader.
func (mgr *Manager) ServeTransfer(principal roles.Principal, id string) *failure.Error {
	if err := mgr.rights.CheckMayAdminister(principal); err != nil {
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
	if id == "" {
		to, err = mgr.transferToBest()
	} else {
		target, fault := mgr.core.FindVoter(id)
		if fault != nil {
			return fault
		}
		err = mgr.AwaitTransfer(mgr.startTransfer(target.ID))
	}
	if err != nil {
		return failure.Errorf(failure.MemberRefused, "Failed to transfer leadership: %v.", err)
	}
	mgr.logHandover(to, handover)
	return nil
}

func (mgr *Manager) logHandover(to string, handover Handover) {
	if to == "" {
		to = "the most up-to-date node"
	}
	mgr.core.Log.Info("leadership transferred", "to", to, "by", handover.Actor, "reason", handover.Reason)
}

// NodeActor returns the actor name for something that a node does on its own initiative.
func NodeActor(id string) string { return "node " + id }

// transferToBest transfers leadership to the voter that Pilot.Successor chooses, and returns its id. If there is none
// or the transfer fails, it lets Raft choose and returns "". That is only a fallback, because in an idle cluster Raft
// may pick a node that is down.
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
	return mgr.core.AwaitFuture(change)
}

// resolvedFuture is a Raft future whose result is already known.
type resolvedFuture struct{ err error }

func (f resolvedFuture) Error() error { return f.err }

func (resolvedFuture) Index() uint64 { return 0 }

func (mgr *Manager) startTransfer(node raft.ServerID) raft.Future {
	for _, m := range mgr.core.RaftServers() {
		if m.ID == node {
			return mgr.core.Raft.LeadershipTransferToServer(m.ID, m.Address)
		}
	}
	return resolvedFuture{errors.New("it is no longer a member")}
}
