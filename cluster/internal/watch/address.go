package watch

import (
	"context"
	"slices"
	"sync"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/peers"
)

// probeAnyNode probes each address twice: once for the expected member, and once for any node.
// Members may have swapped addresses.
func (w *Watcher) probeAnyNode(ctx context.Context, addresses []string) []peers.ProbeResult {
	var fromAnyNode map[string]peers.ProbeResult
	var probing sync.WaitGroup
	probing.Go(func() {
		fromAnyNode = w.core.Peers.ProbeWithResolver(ctx, peers.AnyNodeAt, addresses, w.core.NewProbeRequest())
	})
	fromMembers := w.core.Peers.Probe(ctx, addresses, w.core.NewProbeRequest())
	probing.Wait()
	var list []peers.ProbeResult
	for _, answers := range []map[string]peers.ProbeResult{fromMembers, fromAnyNode} {
		for _, address := range addresses {
			probe, ok := answers[address]
			isDuplicate := func(other peers.ProbeResult) bool { return other.DialledAddress == probe.DialledAddress }
			if ok && !slices.ContainsFunc(list, isDuplicate) {
				list = append(list, probe)
			}
		}
	}
	return list
}

// hasMoved reports whether Raft's configuration lists this node at another address than its current
// one.
func (w *Watcher) hasMoved() bool {
	own, member := w.core.FindMember(w.core.Options.ID)
	return member && string(own.Address) != w.core.Options.Advertise
}

// reportNewAddress tells the leader this node's new address if the node has moved.
func (w *Watcher) reportNewAddress() {
	if !w.hasMoved() {
		return
	}
	var fault *failure.Error
	if w.core.IsServingLeader() {
		fault = w.members.ChangeAddress(w.moveRequest())
	} else {
		replies, _ := w.probeCluster()
		fault = w.announceAddress(replies)
	}
	if fault != nil && fault.Kind != failure.NotLeader {
		w.core.Log.Warn("the cluster did not accept this node's new address",
			"address", w.core.Options.Advertise, "reason", fault)
	}
}

// moveRequest returns the request that changes this node's address. A member moves by joining again.
func (w *Watcher) moveRequest() *clusterpb.JoinRequest {
	cluster, _ := w.core.Identity.Cluster()
	return &clusterpb.JoinRequest{
		Node:      w.core.Options.ID,
		Address:   w.core.Options.Advertise,
		Cluster:   cluster,
		Admission: w.core.Identity.Admission(),
	}
}

// announceAddress sends this node's address to the leader, if the leader is among the replies.
func (w *Watcher) announceAddress(replies []*clusterpb.ProbeReply) *failure.Error {
	i := slices.IndexFunc(replies, (*clusterpb.ProbeReply).IsLeader)
	if i < 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(w.core.Ctx, core.MemberChangeTimeout)
	defer cancel()
	move := func(ctx context.Context, c clusterpb.NodeClient) (*clusterpb.Fault, error) {
		reply, err := c.Join(ctx, w.moveRequest())
		return reply.GetFault(), err
	}
	return peers.CallLeader(ctx, w.core.Peers, peers.Peer{Address: replies[i].Address, ID: replies[i].Node}, move)
}
