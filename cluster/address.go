package cluster

import (
	"context"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/peers"
)

// addressOverrides holds the real addresses of members that are no longer at their address in
// Raft's configuration. Only a leader can update that configuration, so if all members have moved,
// they need these overrides to elect one. It is safe for concurrent use.
type addressOverrides struct {
	mu   sync.Mutex
	byID map[string]addressOverride
}

// addressOverride redirects from one address to another. It applies while Raft's configuration
// still lists the member at from.
type addressOverride struct{ from, to string }

// locate returns the address to dial, after any override, and the id of the member expected there,
// if known.
func (n *Node) locate(address string) peers.Peer {
	id := n.nodeAt(address)
	n.overrides.mu.Lock()
	defer n.overrides.mu.Unlock()
	if d, ok := n.overrides.byID[id]; ok && d.from == address {
		address = d.to
	}
	return peers.Peer{Address: address, ID: id}
}

// probeWhoever probes each address twice: once for the expected member, and once for any node.
// Members may have swapped addresses.
func (n *Node) probeWhoever(ctx context.Context, addresses []string) []peers.Probed {
	var found map[string]peers.Probed
	var asking sync.WaitGroup
	asking.Go(func() { found = n.peers.ProbeBy(ctx, peers.Anybody, addresses, n.probeRequest()) })
	expected := n.peers.Probe(ctx, addresses, n.probeRequest())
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

// updateOverrides rebuilds the overrides from probe replies. A member gets one if it answered only
// at another address than its configured one.
func (n *Node) updateOverrides(answers []peers.Probed) {
	next := map[string]addressOverride{}
	for _, m := range n.latest() {
		id := string(m.ID)
		from, admission := splitAdmission(m.Address)
		known, to := n.locate(from).Address, ""
		for _, a := range answers {
			if a.Reply.Node == id && a.Reply.Admission == admission && (to == "" || a.Dialled == known) {
				to = a.Dialled
			}
		}
		if to != "" && to != from {
			next[id] = addressOverride{from, to}
		}
	}
	n.overrides.mu.Lock()
	defer n.overrides.mu.Unlock()
	n.overrides.byID = next
}

// redirect changes a member's override, if it has one.
func (n *Node) redirect(id, from, to string) {
	n.overrides.mu.Lock()
	defer n.overrides.mu.Unlock()
	if _, ok := n.overrides.byID[id]; ok {
		n.overrides.byID[id] = addressOverride{from, to}
	}
}

// hasMoved reports whether Raft's configuration lists this node at another address than its current
// one.
func (n *Node) hasMoved() bool {
	own, member := n.server(n.options.ID)
	return member && string(own.Address) != n.options.Advertise
}

// followAddress tells the leader this node's new address if the node has moved.
func (n *Node) followAddress() {
	if !n.hasMoved() {
		return
	}
	var fault *failure.Error
	if n.leadsTerm.Load() != 0 {
		fault = n.move(n.moveRequest())
	} else {
		fault = n.announce(n.probeLeader())
	}
	if fault != nil && fault.Kind != failure.NotLeader {
		n.log.Warn("the cluster does not take this node's new address", "address", n.options.Advertise, "reason", fault)
	}
}

func (n *Node) moveRequest() *clusterpb.JoinRequest {
	cluster, _ := n.identity.Cluster()
	return &clusterpb.JoinRequest{Node: n.options.ID, Address: n.options.Advertise, Cluster: cluster, Admission: n.identity.Admission()}
}

// announce sends this node's address to the leader, if the leader is among the replies.
func (n *Node) announce(replies []*clusterpb.ProbeReply) *failure.Error {
	i := slices.IndexFunc(replies, (*clusterpb.ProbeReply).GetLeads)
	if i < 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(n.ctx, memberTimeout)
	defer cancel()
	return peers.Call(ctx, n.peers, peers.Peer{Address: replies[i].Address, ID: replies[i].Node}, func(ctx context.Context, c clusterpb.NodeClient) (*clusterpb.Fault, error) {
		reply, err := c.Join(ctx, n.moveRequest())
		return reply.GetFault(), err
	})
}

// move changes a member's address, on the leader. The caller has the member's certificate and data.
// Two nodes must never run with one id, so move refuses if another process still answers under that
// id at the old address.
func (n *Node) move(request *clusterpb.JoinRequest) *failure.Error {
	if n.raft.State() != raft.Leader {
		return failure.Errorf(failure.NotLeader, "Node %s does not lead.", n.options.ID)
	}
	if n.identity.Barred(request.Node) {
		return failure.Errorf(failure.MemberRefused, "Node %s was a member that was removed.", request.Node)
	}
	if own, _ := n.identity.Cluster(); own != request.Cluster {
		return failure.Errorf(failure.MemberRefused, "Node %s has data of cluster %s; this is %s.", request.Node, request.Cluster, own)
	}
	old, _ := n.server(request.Node)
	if string(old.Address) == request.Address {
		return nil
	}
	if request.Node != n.options.ID && n.hasTwin(string(old.Address), request) {
		return failure.Errorf(failure.MemberRefused, "Node %s still answers at %s; stop it there.", request.Node, old.Address)
	}
	n.changing.Lock()
	defer n.changing.Unlock()
	m, member := n.server(request.Node)
	if !member {
		return failure.Errorf(failure.MemberNotFound, "No member has the id %q.", request.Node)
	}
	if n.admissionOf(request.Node) != request.Admission {
		return failure.Errorf(failure.MemberRefused, "Another node was taken in as %s since.", request.Node)
	}
	if err := n.vacate(request); err != nil {
		return err
	}
	if err := n.readdress(m, request.Address); err != nil {
		return err
	}
	n.log.Info("member moved", "node", m.ID, "address", request.Address, "old", m.Address, "by", nodeItself(request.Node))
	return nil
}

// checkAddress refuses an address that belongs to another member.
func (n *Node) checkAddress(request *clusterpb.JoinRequest) *failure.Error {
	for _, m := range n.members() {
		if string(m.Address) == request.Address && string(m.ID) != request.Node {
			return failure.Errorf(failure.MemberRefused, "The address %s is that of member %s.", request.Address, m.ID)
		}
	}
	return nil
}

// readdress changes a member's address in Raft's configuration. The caller holds n.changing.
func (n *Node) readdress(m raft.Server, address string) *failure.Error {
	change := n.raft.AddVoter
	if m.Suffrage != raft.Voter {
		change = n.raft.AddNonvoter
	}
	id, place := raftServer(string(m.ID), address, n.admissionOf(string(m.ID)))
	if err := change(id, place, 0, memberTimeout).Error(); err != nil {
		return failure.FromRaft(err)
	}
	return nil
}

// vacate frees an address for the node that now answers there. Containers swap addresses, and Raft
// allows no duplicates. The previous owner gets a dummy address until it announces its new one. The
// caller holds n.changing.
func (n *Node) vacate(request *clusterpb.JoinRequest) *failure.Error {
	former := n.locate(request.Address)
	m, taken := n.server(former.ID)
	if !taken || former.ID == request.Node {
		return nil
	}
	ctx, cancel := context.WithTimeout(n.ctx, peers.ProbeTimeout)
	defer cancel()
	if n.peers.ProbeOne(ctx, peers.Peer{Address: request.Address, ID: request.Node}, n.probeRequest()).Err != nil {
		return n.checkAddress(request)
	}
	nowhere := former.ID + ":moved"
	n.redirect(former.ID, nowhere, former.Address)
	return n.readdress(m, nowhere)
}
