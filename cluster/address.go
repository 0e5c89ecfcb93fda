package cluster

import (
	"context"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
)

// detours lead to members that don't answer where Raft's configuration has them. Only a leader can change that, and if all have moved, they
// need a way to each other to elect one. Safe for concurrent use.
type detours struct {
	mu   sync.Mutex
	byID map[string]detour
}

// detour holds for as long as the configuration has the member at from.
type detour struct{ from, to string }

// locate says who must answer for an address, if that is known, and where to connect to it.
func (n *Node) locate(address string) peer {
	id := n.nodeAt(address)
	n.detours.mu.Lock()
	defer n.detours.mu.Unlock()
	if d, ok := n.detours.byID[id]; ok && d.from == address {
		address = d.to
	}
	return peer{address, id}
}

// probeWhoever asks the members that should be at some addresses, and also whoever is there: they may have taken each other's.
func (n *Node) probeWhoever(ctx context.Context, addresses []string) []probed {
	var found map[string]probed
	var asking sync.WaitGroup
	asking.Go(func() { found = n.peers.probeBy(ctx, anybody, addresses, n.probeRequest()) })
	expected := n.peers.probe(ctx, addresses, n.probeRequest())
	asking.Wait()
	var list []probed
	for _, answers := range []map[string]probed{expected, found} {
		for _, address := range addresses {
			a, ok := answers[address]
			if ok && !slices.ContainsFunc(list, func(b probed) bool { return b.dialled == a.dialled }) {
				list = append(list, a)
			}
		}
	}
	return list
}

// noteDetours looks among the answers of this cluster's nodes for members that were silent at their own addresses.
func (n *Node) noteDetours(answers []probed) {
	next := map[string]detour{}
	for _, m := range n.latest() {
		id := string(m.ID)
		from, admission := placeOf(m.Address)
		known, to := n.locate(from).address, ""
		for _, a := range answers {
			if a.reply.Node == id && a.reply.Admission == admission && (to == "" || a.dialled == known) {
				to = a.dialled
			}
		}
		if to != "" && to != from {
			next[id] = detour{from, to}
		}
	}
	n.detours.mu.Lock()
	defer n.detours.mu.Unlock()
	n.detours.byID = next
}

// hasMoved reports whether the members look for this node elsewhere, as far as it knows.
func (n *Node) hasMoved() bool {
	own, member := n.server(n.options.ID)
	return member && string(own.Address) != n.options.Advertise
}

// followAddress tells the leader where this node answers now, if that is not where its members look for it.
func (n *Node) followAddress() {
	if !n.hasMoved() {
		return
	}
	var fault *Error
	if n.leadsTerm.Load() != 0 {
		fault = n.move(n.moveRequest())
	} else {
		fault = n.announce(n.probeLeader())
	}
	if fault != nil && fault.code != notLeader {
		n.log.Warn("the cluster does not take this node's new address", "address", n.options.Advertise, "reason", fault)
	}
}

func (n *Node) moveRequest() *clusterpb.JoinRequest {
	cluster, _ := n.identity.cluster()
	return &clusterpb.JoinRequest{Node: n.options.ID, Address: n.options.Advertise, Cluster: cluster, Admission: n.identity.admission()}
}

// announce tells this node's address to the one that leads among those who replied, if any does.
func (n *Node) announce(replies []*clusterpb.ProbeReply) *Error {
	i := slices.IndexFunc(replies, (*clusterpb.ProbeReply).GetLeads)
	if i < 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(n.ctx, memberTimeout)
	defer cancel()
	return call(ctx, n.peers, peer{replies[i].Address, replies[i].Node}, func(ctx context.Context, c clusterpb.NodeClient) (*clusterpb.Fault, error) {
		reply, err := c.Join(ctx, n.moveRequest())
		return reply.GetFault(), err
	})
}

// move gives a member another address, on the leader. Whoever asks has the member's certificate and data;
// two nodes with one id must not run, so the old address must not answer as it, unless both addresses lead to one process.
func (n *Node) move(request *clusterpb.JoinRequest) *Error {
	if n.raft.State() != raft.Leader {
		return errorf(notLeader, "Node %s does not lead.", n.options.ID)
	}
	if n.identity.barred(request.Node) {
		return errorf(MemberRefused, "Node %s was a member that was removed.", request.Node)
	}
	if own, _ := n.identity.cluster(); own != request.Cluster {
		return errorf(MemberRefused, "Node %s has data of cluster %s; this is %s.", request.Node, request.Cluster, own)
	}
	old, _ := n.server(request.Node)
	if string(old.Address) == request.Address {
		return nil
	}
	if request.Node != n.options.ID && n.hasTwin(string(old.Address), request) {
		return errorf(MemberRefused, "Node %s still answers at %s; stop it there.", request.Node, old.Address)
	}
	n.changing.Lock()
	defer n.changing.Unlock()
	m, member := n.server(request.Node)
	if !member {
		return errorf(MemberNotFound, "No member has the id %q.", request.Node)
	}
	if n.admissionOf(request.Node) != request.Admission {
		return errorf(MemberRefused, "Another node was taken in as %s since.", request.Node)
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

// checkAddress refuses an address that is another member's.
func (n *Node) checkAddress(request *clusterpb.JoinRequest) *Error {
	for _, m := range n.members() {
		if string(m.Address) == request.Address && string(m.ID) != request.Node {
			return errorf(MemberRefused, "The address %s is that of member %s.", request.Address, m.ID)
		}
	}
	return nil
}

// readdress changes a member's address in Raft's configuration. The caller holds n.changing.
func (n *Node) readdress(m raft.Server, address string) *Error {
	change := n.raft.AddVoter
	if m.Suffrage != raft.Voter {
		change = n.raft.AddNonvoter
	}
	id, place := raftServer(string(m.ID), address, n.admissionOf(string(m.ID)))
	if err := change(id, place, 0, memberTimeout).Error(); err != nil {
		return applyFault(err)
	}
	return nil
}

// vacate takes an address from the member that had it, if the node that asks for it answers there: containers swap addresses, and Raft
// allows none twice. That member has one that leads nowhere until it tells its own. The caller holds n.changing.
func (n *Node) vacate(request *clusterpb.JoinRequest) *Error {
	former := n.locate(request.Address)
	m, taken := n.server(former.id)
	if !taken || former.id == request.Node {
		return nil
	}
	ctx, cancel := context.WithTimeout(n.ctx, probeTimeout)
	defer cancel()
	if n.peers.probeOne(ctx, peer{request.Address, request.Node}, n.probeRequest()).err != nil {
		return n.checkAddress(request)
	}
	nowhere := former.id + ":moved"
	n.detours.mu.Lock()
	if _, ok := n.detours.byID[former.id]; ok {
		n.detours.byID[former.id] = detour{nowhere, former.address}
	}
	n.detours.mu.Unlock()
	return n.readdress(m, nowhere)
}
