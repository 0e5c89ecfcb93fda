// Package members changes who belongs to the cluster and who leads it. It lists members (list.go), adds and replaces
// them (join.go), and moves and removes them (change.go). It hands leadership over on request, or when the leader's
// clock, state or disk is unfit (handover.go). Before a change, it asks package fitness about the voters (voters.go).
// Package pilot promotes members, and chooses the next leader.
//
// Any node takes an operator's request and passes it to the leader, which checks the principal's rights and logs who
// asked. A rejected request returns a *failure.Error.
package members

import (
	"context"
	"fmt"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/guard"
	"github.com/licet/licet/cluster/internal/history"
	"github.com/licet/licet/cluster/internal/keys"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/pilot"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/fsm/roles"
)

// Manager is the part of a node that changes Raft's configuration and leader. It is safe for concurrent use.
type Manager struct {
	core   *core.Core
	guard  *guard.Guard
	rights *rights.Checker
	keys   *keys.Keys

	// Pilot promotes and removes members automatically while this node leads.
	Pilot *pilot.Pilot
	// ProbeSelf answers a probe without the network. Behind NAT, a node may not reach its own advertised address.
	ProbeSelf func(context.Context, *clusterpb.ProbeRequest) (*clusterpb.ProbeReply, error)
	// InventoryOf returns which history a member has, by its reply to a probe or else by its last one.
	InventoryOf func(id string, reply *clusterpb.ProbeReply) *history.Inventory
	// changing is held while the leader changes Raft's configuration.
	changing core.ChanMutex

	permitsMu sync.Mutex
	// rejoinPermits holds the node ids that operators have allowed to rejoin after data loss or removal. The leader
	// keeps them only for its term.
	rejoinPermits map[string]rejoinPermit
}

// New returns a Manager. Call CreatePilot once Raft runs.
func New(core *core.Core, guard *guard.Guard, rights *rights.Checker, keys *keys.Keys) *Manager {
	return &Manager{
		core:          core,
		guard:         guard,
		rights:        rights,
		keys:          keys,
		rejoinPermits: map[string]rejoinPermit{},
	}
}

// Removal is a request to remove a member.
type Removal struct {
	ID string
	// Force accepts remaining voters that are unhealthy, as long as they can commit. It is meant for a stolen node.
	Force bool
}

// Remove asks the leader to remove a member. The leader refuses if the remaining voters would not be a fit quorum.
func (mgr *Manager) Remove(ctx context.Context, r Removal, principal roles.Principal) error {
	request := &clusterpb.RemoveRequest{
		Node: r.ID, Force: r.Force, Principal: rights.PrincipalProto(principal),
	}
	return mgr.core.RunOnLeader(ctx, func() *failure.Error { return mgr.ServeRemove(principal, r) },
		func(ctx context.Context, leader clusterpb.NodeClient) (*clusterpb.Fault, error) {
			reply, err := leader.Remove(ctx, request)
			return reply.GetFault(), err
		})
}

// Leave removes this node from the cluster, and marks its data directory so that it can't rejoin by mistake. The caller
// then stops the node.
func (mgr *Manager) Leave(ctx context.Context, principal roles.Principal) error {
	if len(mgr.core.Members()) < 2 {
		return failure.Errorf(failure.MemberRefused,
			"Node %s is the last member, and removing it would destroy the cluster. Stop the node instead.",
			mgr.core.Options.ID)
	}
	own := Removal{ID: mgr.core.Options.ID}
	if mgr.core.Raft.State() == raft.Leader {
		if err := mgr.rights.CheckMayAdminister(principal); err != nil {
			return err
		}
		// A leader can't remove itself, so it hands leadership over first, unless that would be in vain.
		if err := mgr.checkQuorumWithout(own); err != nil {
			return err
		}
		if err := mgr.TransferAsLeader("", principal.Actor(), "it is leaving the cluster"); err != nil {
			return err
		}
	}
	if err := mgr.Remove(ctx, own, principal); err != nil {
		return err
	}
	mgr.core.Removed.Store(true)
	if err := mgr.core.Identity.MarkLeft(); err != nil {
		return fmt.Errorf("node %s left the cluster, but failed to record that in its data directory: %w",
			mgr.core.Options.ID, err)
	}
	return nil
}

// ServeRemove is the leader's side of Remove.
func (mgr *Manager) ServeRemove(principal roles.Principal, r Removal) *failure.Error {
	if err := mgr.rights.CheckMayAdminister(principal); err != nil {
		return err
	}
	return mgr.removeAsLeader(r, principal.Actor())
}

// removeAsLeader removes a member, on the leader. The leader refuses to remove itself. It must hand
// over leadership first, so that there is a leader to answer.
func (mgr *Manager) removeAsLeader(r Removal, actor string) *failure.Error {
	if mgr.core.Raft.State() != raft.Leader {
		return mgr.core.NotLeaderError()
	}
	mgr.changing.Lock()
	defer mgr.changing.Unlock()
	m, isMember := mgr.core.FindMember(r.ID)
	switch {
	case !isMember:
		return failure.Errorf(failure.MemberNotFound, "No member has the id %q.", r.ID)
	case r.ID == mgr.core.Options.ID:
		return failure.Errorf(failure.MemberRefused,
			"Node %s is the leader. Run `licet cluster transfer` first, or run `licet cluster leave` on that node.",
			r.ID)
	}
	return mgr.removeMember(m, r, actor)
}

// removeMember removes a server from Raft's configuration. The caller holds mgr.changing.
func (mgr *Manager) removeMember(m raft.Server, r Removal, actor string) *failure.Error {
	if m.Suffrage == raft.Voter {
		if err := mgr.checkQuorumWithout(r); err != nil {
			return err
		}
	}
	if err := mgr.core.Raft.RemoveServer(m.ID, 0, core.MemberChangeTimeout).Error(); err != nil {
		return failure.FromRaft(err)
	}
	mgr.core.Log.Info("member removed", "node", m.ID, "voter", m.Suffrage == raft.Voter, "by", actor)
	return nil
}

// ChangeAddress changes a member's address, on the leader. The caller has the member's certificate and data. Two nodes
// must never run with one id, so the leader refuses if another process still answers under that id at the old address.
func (mgr *Manager) ChangeAddress(request *clusterpb.JoinRequest) *failure.Error {
	if mgr.core.Raft.State() != raft.Leader {
		return mgr.core.NotLeaderError()
	}
	if mgr.core.Identity.IsFormerMember(request.Node) {
		return failure.Errorf(failure.MemberRefused, "Node %s was removed from the cluster.", request.Node)
	}
	if own := mgr.core.Identity.ClusterID(); own != request.Cluster {
		return failure.Errorf(failure.MemberRefused, "Node %s has data of cluster %s, but this is cluster %s.",
			request.Node, request.Cluster, own)
	}
	old, _ := mgr.core.FindMember(request.Node)
	if string(old.Address) == request.Address {
		return nil
	}
	if request.Node != mgr.core.Options.ID && mgr.hasDuplicateAt(string(old.Address), request) {
		return failure.Errorf(failure.MemberRefused, "Node %s is still running at %s; stop it there first.",
			request.Node, old.Address)
	}
	mgr.changing.Lock()
	defer mgr.changing.Unlock()
	// Look the member up again, because the members may have changed before the lock was taken.
	m, isMember := mgr.core.FindMember(request.Node)
	if !isMember {
		return failure.Errorf(failure.MemberNotFound, "No member has the id %q.", request.Node)
	}
	if mgr.core.AdmissionOf(request.Node) != request.Admission {
		return failure.Errorf(failure.MemberRefused, "Another node has since joined as %s.", request.Node)
	}
	if err := mgr.freeAddress(request); err != nil {
		return err
	}
	if err := mgr.setAddress(m, request.Address); err != nil {
		return err
	}
	mgr.core.Log.Info("member moved",
		"node", m.ID, "address", request.Address, "old", m.Address, "by", NodeActor(request.Node))
	return nil
}

func (mgr *Manager) checkAddressIsFree(request *clusterpb.JoinRequest) *failure.Error {
	for _, m := range mgr.core.Members() {
		if string(m.Address) == request.Address && string(m.ID) != request.Node {
			return failure.Errorf(failure.MemberRefused, "The address %s belongs to member %s.", request.Address, m.ID)
		}
	}
	return nil
}

// setAddress changes a member's address in Raft's configuration. The caller holds mgr.changing.
func (mgr *Manager) setAddress(m raft.Server, address string) *failure.Error {
	change := mgr.core.Raft.AddVoter
	if m.Suffrage != raft.Voter {
		change = mgr.core.Raft.AddNonvoter
	}
	id, raftAddress := core.RaftIDAndAddress(string(m.ID), address, mgr.core.AdmissionOf(string(m.ID)))
	if err := change(id, raftAddress, 0, core.MemberChangeTimeout).Error(); err != nil {
		return failure.FromRaft(err)
	}
	return nil
}

// freeAddress frees an address for the node that now answers there. Containers swap addresses, and Raft allows no
// duplicates. The previous owner gets a placeholder until it announces its new one. The caller holds mgr.changing.
func (mgr *Manager) freeAddress(request *clusterpb.JoinRequest) *failure.Error {
	previousOwner := mgr.core.ResolvePeer(request.Address)
	m, taken := mgr.core.FindMember(previousOwner.ID)
	if !taken || previousOwner.ID == request.Node {
		return nil
	}
	moved := peers.Peer{Address: request.Address, ID: request.Node}
	probe := mgr.core.Peers.ProbeOne(mgr.core.Ctx, moved, mgr.core.NewProbeRequest())
	if probe.Err != nil {
		// The node doesn't answer at the address that it claims, so refuse to take the address from its owner.
		return mgr.checkAddressIsFree(request)
	}
	placeholder := previousOwner.ID + ":moved"
	// If this node already dials the previous owner at another address than Raft lists, keep doing so.
	mgr.core.ChangeAddressOverride(previousOwner.ID, placeholder, previousOwner.Address)
	return mgr.setAddress(m, placeholder)
}

// CreatePilot sets mgr.Pilot. Call it once Raft runs.
func (mgr *Manager) CreatePilot() {
	mgr.Pilot = pilot.New(mgr.core, pilot.Node{
		MembershipLock: &mgr.changing,
		Remove: func(id string) error {
			return failure.AsError(mgr.removeAsLeader(Removal{ID: id}, pilot.Actor))
		},
		TransferLeadership: func(id raft.ServerID) error {
			err := mgr.transferTo(id)
			if err == nil {
				mgr.logHandover(string(id), pilot.Actor, "its site is preferred")
			}
			return err
		},
	})
}
