package core

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/peers"
)

// MemberTimeout limits how long a change of members or leadership may take.
const MemberTimeout = 10 * time.Second

// OnLeader runs an operation on the leader. It calls here if this node leads, and there otherwise.
// It retries if the leader changes.
func (c *Core) OnLeader(ctx context.Context, here func() *failure.Error,
	there func(context.Context, clusterpb.NodeClient) (*clusterpb.Fault, error),
) error {
	ctx, cancel := context.WithTimeout(ctx, MemberTimeout)
	defer cancel()
	for {
		changed := c.Leader.Changed()
		fault := failure.Errorf(failure.NotLeader, "No leader is known.")
		if c.Raft.State() == raft.Leader {
			fault = here()
		} else if address := c.Leader.Address(); address != "" {
			fault = peers.Call(ctx, c.Peers, c.Locate(address), there)
		}
		if fault == nil {
			return nil
		}
		if fault.Kind != failure.NotLeader {
			return fault
		}
		if err := c.Leader.Wait(ctx, changed); err != nil {
			return err
		}
	}
}

// MustLead returns a LeaderOnly error unless this node is the leader.
func (c *Core) MustLead() *failure.Error {
	if c.LeadsTerm.Load() != 0 {
		return nil
	}
	return failure.Errorf(failure.LeaderOnly, "Node %s is not the leader; the leader is %q.",
		c.Options.ID, c.Leader.ID())
}
