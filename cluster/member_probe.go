package cluster

import (
	"context"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/peers"
)

// probeMembers probes all other members, and returns the replies by address.
func (n *Node) probeMembers(ctx context.Context, beforeTerm uint64) map[string]peers.Probed {
	ctx, cancel := context.WithTimeout(ctx, peers.ProbeTimeout)
	defer cancel()
	var addresses []string
	for _, m := range n.members() {
		if string(m.ID) != n.options.ID {
			addresses = append(addresses, string(m.Address))
		}
	}
	request := n.probeRequest()
	request.BeforeTerm = beforeTerm
	return n.peers.Probe(ctx, addresses, request)
}

// members returns the members in Raft's latest configuration with plain addresses, or nil before
// Raft has started.
func (n *Node) members() []raft.Server { return withoutAdmissions(n.latest()) }
