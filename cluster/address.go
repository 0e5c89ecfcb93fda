package cluster

import (
	"context"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/peers"
)

// probeWhoever probes each address twice: once for the expected member, and once for any node.
// Members may have swapped addresses.
func (n *Node) probeWhoever(ctx context.Context, addresses []string) []peers.Probed {
	var found map[string]peers.Probed
	var asking sync.WaitGroup
	asking.Go(func() { found = n.core.Peers.ProbeBy(ctx, peers.Anybody, addresses, n.core.ProbeRequest()) })
	expected := n.core.Peers.Probe(ctx, addresses, n.core.ProbeRequest())
	asking.Wait()
	var list []peers.Probed
	for _, answers := range []map[string]peers.Probed{expected, found} {
		for _, address := range addresses {
			a, ok := answers[address]
			if ok && !slices.ContainsFunc(list, func(b peers.Probed) bool { return b.Dialled == a.Dialled }) {
				list = append(list, a)
			}
		}
	}
	return list
}

// hasMoved reports whether Raft's configuration lists this node at another address than its current
// one.
func (n *Node) hasMoved() bool {
	own, member := n.core.Server(n.core.Options.ID)
	return member && string(own.Address) != n.core.Options.Advertise
}

// followAddress tells the leader this node's new address if the node has moved.
func (n *Node) followAddress() {
	if !n.hasMoved() {
		return
	}
	var fault *failure.Error
	if n.core.LeadsTerm.Load() != 0 {
		fault = n.move(n.moveRequest())
	} else {
		fault = n.announce(n.probeLeader())
	}
	if fault != nil && fault.Kind != failure.NotLeader {
		n.core.Log.Warn("the cluster does not take this node's new address", "address", n.core.Options.Advertise, "reason", fault)
	}
}

func (n *Node) moveRequest() *clusterpb.JoinRequest {
	cluster, _ := n.core.Identity.Cluster()
	return &clusterpb.JoinRequest{Node: n.core.Options.ID, Address: n.core.Options.Advertise, Cluster: cluster, Admission: n.core.Identity.Admission()}
}

// announce sends this node's address to the leader, if the leader is among the replies.
func (n *Node) announce(replies []*clusterpb.ProbeReply) *failure.Error {
	i := slices.IndexFunc(replies, (*clusterpb.ProbeReply).GetLeads)
	if i < 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(n.core.Ctx, core.MemberTimeout)
	defer cancel()
	return peers.Call(ctx, n.core.Peers, peers.Peer{Address: replies[i].Address, ID: replies[i].Node}, func(ctx context.Context, c clusterpb.NodeClient) (*clusterpb.Fault, error) {
		reply, err := c.Join(ctx, n.moveRequest())
		return reply.GetFault(), err
	})
}

// move changes a member's address, on the leader. The caller has the member's certificate and data.
// Two nodes must never run with one id, so move refuses if another process still answers under that
// id at the old address.
func (n *Node) move(request *clusterpb.JoinRequest) *failure.Error {
	if n.core.Raft.State() != raft.Leader {
		return failure.Errorf(failure.NotLeader, "Node %s does not lead.", n.core.Options.ID)
	}
	if n.core.Identity.Barred(request.Node) {
		return failure.Errorf(failure.MemberRefused, "Node %s was a member that was removed.", request.Node)
	}
	if own, _ := n.core.Identity.Cluster(); own != request.Cluster {
		return failure.Errorf(failure.MemberRefused, "Node %s has data of cluster %s; this is %s.", request.Node, request.Cluster, own)
	}
	old, _ := n.core.Server(request.Node)
	if string(old.Address) == request.Address {
		return nil
	}
	if request.Node != n.core.Options.ID && n.hasTwin(string(old.Address), request) {
		return failure.Errorf(failure.MemberRefused, "Node %s still answers at %s; stop it there.", request.Node, old.Address)
	}
	n.changing.Lock()
	defer n.changing.Unlock()
	m, member := n.core.Server(request.Node)
	if !member {
		return failure.Errorf(failure.MemberNotFound, "No member has the id %q.", request.Node)
	}
	if n.core.AdmissionOf(request.Node) != request.Admission {
		return failure.Errorf(failure.MemberRefused, "Another node was taken in as %s since.", request.Node)
	}
	if err := n.vacate(request); err != nil {
		return err
	}
	if err := n.readdress(m, request.Address); err != nil {
		return err
	}
	n.core.Log.Info("member moved", "node", m.ID, "address", request.Address, "old", m.Address, "by", nodeItself(request.Node))
	return nil
}

// checkAddress refuses an address that belongs to another member.
func (n *Node) checkAddress(request *clusterpb.JoinRequest) *failure.Error {
	for _, m := range n.core.Members() {
		if string(m.Address) == request.Address && string(m.ID) != request.Node {
			return failure.Errorf(failure.MemberRefused, "The address %s is that of member %s.", request.Address, m.ID)
		}
	}
	return nil
}

// readdress changes a member's address in Raft's configuration. The caller holds n.changing.
func (n *Node) readdress(m raft.Server, address string) *failure.Error {
	change := n.core.Raft.AddVoter
	if m.Suffrage != raft.Voter {
		change = n.core.Raft.AddNonvoter
	}
	id, place := core.RaftServer(string(m.ID), address, n.core.AdmissionOf(string(m.ID)))
	if err := change(id, place, 0, core.MemberTimeout).Error(); err != nil {
		return failure.FromRaft(err)
	}
	return nil
}

// vacate frees an address for the node that now answers there. Containers swap addresses, and Raft
// allows no duplicates. The previous owner gets a dummy address until it announces its new one. The
// caller holds n.changing.
func (n *Node) vacate(request *clusterpb.JoinRequest) *failure.Error {
	former := n.core.Locate(request.Address)
	m, taken := n.core.Server(former.ID)
	if !taken || former.ID == request.Node {
		return nil
	}
	ctx, cancel := context.WithTimeout(n.core.Ctx, peers.ProbeTimeout)
	defer cancel()
	if n.core.Peers.ProbeOne(ctx, peers.Peer{Address: request.Address, ID: request.Node}, n.core.ProbeRequest()).Err != nil {
		return n.checkAddress(request)
	}
	nowhere := former.ID + ":moved"
	n.core.Redirect(former.ID, nowhere, former.Address)
	return n.readdress(m, nowhere)
}
