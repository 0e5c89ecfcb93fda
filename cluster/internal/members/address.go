package members

import (
	"context"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/peers"
)

// ChangeAddress changes a member's address, on the leader. The caller has the member's certificate and data. Two nodes
// must never run with one id, so the leader refuses if another process still answers under that id at the old address.
func (mgr *Manager) ChangeAddress(request *clusterpb.JoinRequest) *failure.Error {
	if mgr.core.Raft.State() != raft.Leader {
		return failure.Errorf(failure.NotLeader, "Node %s is not the leader.", mgr.core.Options.ID)
	}
	if mgr.core.Identity.IsFormerMember(request.Node) {
		return failure.Errorf(failure.MemberRefused, "Node %s was removed from the cluster.", request.Node)
	}
	if own, _ := mgr.core.Identity.Cluster(); own != request.Cluster {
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

// freeAddress frees an address for the node that now answers there. Containers swap addresses, and Raft
// allows no duplicates. The previous owner gets a placeholder until it announces its new one. The
// caller holds mgr.changing.
func (mgr *Manager) freeAddress(request *clusterpb.JoinRequest) *failure.Error {
	previousOwner := mgr.core.ResolvePeer(request.Address)
	m, taken := mgr.core.FindMember(previousOwner.ID)
	if !taken || previousOwner.ID == request.Node {
		return nil
	}
	ctx, cancel := context.WithTimeout(mgr.core.Ctx, peers.ProbeTimeout)
	defer cancel()
	moved := peers.Peer{Address: request.Address, ID: request.Node}
	probe := mgr.core.Peers.ProbeOne(ctx, moved, mgr.core.NewProbeRequest())
	if probe.Err != nil {
		// The node doesn't answer at the address that it claims, so refuse to take the address from its owner.
		return mgr.checkAddressIsFree(request)
	}
	placeholder := previousOwner.ID + ":moved"
	// If this node already dials the previous owner at another address than Raft lists, keep doing so.
	mgr.core.ChangeAddressOverride(previousOwner.ID, placeholder, previousOwner.Address)
	return mgr.setAddress(m, placeholder)
}
