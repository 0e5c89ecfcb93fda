package core

import (
	"context"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/peers"
)

// A probe is the RPC with which nodes exchange their status. They use it to find each other, and to compare their
// clocks, versions and states.

// NewProbeRequest returns a probe request that also reports this node's own progress.
func (c *Core) NewProbeRequest() *clusterpb.ProbeRequest {
	request := &clusterpb.ProbeRequest{
		Node:         c.Options.ID,
		AppliedIndex: c.View().Index(),
		Admission:    c.Identity.Admission(),
		Term:         c.Raft.CurrentTerm(),
	}
	if c.HasClusterData() {
		request.Cluster, _ = c.Identity.Cluster()
		request.Address = c.Options.Advertise
		request.RecoveredMs = c.Identity.Recovery().AtMs
	}
	return request
}

// ProbeMembers probes all other members, and returns the replies by address.
func (c *Core) ProbeMembers(ctx context.Context) map[string]peers.ProbeResult {
	return c.ProbeMembersForTerm(ctx, 0)
}

// ProbeMembersForTerm is like ProbeMembers. If beforeTerm is not 0, the members report their last contact with a leader
// of an earlier term.
func (c *Core) ProbeMembersForTerm(ctx context.Context, beforeTerm uint64) map[string]peers.ProbeResult {
	ctx, cancel := context.WithTimeout(ctx, peers.ProbeTimeout)
	defer cancel()
	var addresses []string
	for _, m := range c.Members() {
		if string(m.ID) != c.Options.ID {
			addresses = append(addresses, string(m.Address))
		}
	}
	request := c.NewProbeRequest()
	request.BeforeTerm = beforeTerm
	return c.Peers.Probe(ctx, addresses, request)
}

// ProbeAddress probes one address. It returns nil if there is no answer in time.
func (c *Core) ProbeAddress(address string) *clusterpb.ProbeReply {
	ctx, cancel := context.WithTimeout(c.Ctx, peers.ProbeTimeout)
	defer cancel()
	return c.Peers.Probe(ctx, []string{address}, c.NewProbeRequest())[address].Reply
}

// IsNodeAt reports whether the node with this id answers at the address.
func (c *Core) IsNodeAt(address, id string) bool { return c.ProbeAddress(address).GetNode() == id }
