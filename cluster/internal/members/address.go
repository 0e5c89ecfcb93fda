package members

import (
	"context"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/peers"
)

// Move changes a member's address, on the leader. The caller has the member's certificate and data.
// Two nodes must never run with one id, so move refuses if another process still answers under that
// id at the old address.
func (ro *Roster) Move(request *clusterpb.JoinRequest) *failure.Error {
	if ro.core.Raft.State() != raft.Leader {
		return failure.Errorf(failure.NotLeader, "Node %s is not the leader.", ro.core.Options.ID)
	}
	if ro.core.Identity.Barred(request.Node) {
		return failure.Errorf(failure.MemberRefused, "Node %s was removed from the cluster.", request.Node)
	}
	if own, _ := ro.core.Identity.Cluster(); own != request.Cluster {
		return failure.Errorf(failure.MemberRefused, "Node %s has data of cluster %s, but this is cluster %s.",
			request.Node, request.Cluster, own)
	}
	old, _ := ro.core.Server(request.Node)
	if string(old.Address) == request.Address {
		return nil
	}
	if request.Node != ro.core.Options.ID && ro.hasTwin(string(old.Address), request) {
		return failure.Errorf(failure.MemberRefused, "Node %s is still running at %s; stop it there first.",
			request.Node, old.Address)
	}
	ro.changing.Lock()
	defer ro.changing.Unlock()
	m, member := ro.core.Server(request.Node)
	if !member {
		return failure.Errorf(failure.MemberNotFound, "No member has the id %q.", request.Node)
	}
	if ro.core.AdmissionOf(request.Node) != request.Admission {
		return failure.Errorf(failure.MemberRefused, "Another node has since joined as %s.", request.Node)
	}
	if err := ro.vacate(request); err != nil {
		return err
	}
	if err := ro.readdress(m, request.Address); err != nil {
		return err
	}
	ro.core.Log.Info("member moved", "node", m.ID, "address", request.Address, "old", m.Address, "by", NodeItself(request.Node))
	return nil
}

// checkAddress refuses an address that belongs to another member.
func (ro *Roster) checkAddress(request *clusterpb.JoinRequest) *failure.Error {
	for _, m := range ro.core.Members() {
		if string(m.Address) == request.Address && string(m.ID) != request.Node {
			return failure.Errorf(failure.MemberRefused, "The address %s belongs to member %s.", request.Address, m.ID)
		}
	}
	return nil
}

// readdress changes a member's address in Raft's configuration. The caller holds ro.changing.
func (ro *Roster) readdress(m raft.Server, address string) *failure.Error {
	change := ro.core.Raft.AddVoter
	if m.Suffrage != raft.Voter {
		change = ro.core.Raft.AddNonvoter
	}
	id, place := core.RaftServer(string(m.ID), address, ro.core.AdmissionOf(string(m.ID)))
	if err := change(id, place, 0, core.MemberTimeout).Error(); err != nil {
		return failure.FromRaft(err)
	}
	return nil
}

// vacate frees an address for the node that now answers there. Containers swap addresses, and Raft
// allows no duplicates. The previous owner gets a dummy address until it announces its new one. The
// caller holds ro.changing.
func (ro *Roster) vacate(request *clusterpb.JoinRequest) *failure.Error {
	former := ro.core.Locate(request.Address)
	m, taken := ro.core.Server(former.ID)
	if !taken || former.ID == request.Node {
		return nil
	}
	ctx, cancel := context.WithTimeout(ro.core.Ctx, peers.ProbeTimeout)
	defer cancel()
	if ro.core.Peers.ProbeOne(ctx, peers.Peer{Address: request.Address, ID: request.Node}, ro.core.ProbeRequest()).Err != nil {
		return ro.checkAddress(request)
	}
	nowhere := former.ID + ":moved"
	ro.core.Redirect(former.ID, nowhere, former.Address)
	return ro.readdress(m, nowhere)
}
