package cluster

import (
	"context"
	"slices"
	"sync"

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
		fault = n.members.Move(n.moveRequest())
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
