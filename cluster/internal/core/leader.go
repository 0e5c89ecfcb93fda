package core

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/peers"
)

// MemberChangeTimeout limits how long a change of members or leadership may take.
const MemberChangeTimeout = 10 * time.Second

// RunOnLeader runs an operation on the leader. It calls runLocally if this node leads, and callLeader otherwise. It
// retries if the leader changes.
func (c *Core) RunOnLeader(ctx context.Context, runLocally func() *failure.Error,
	callLeader func(context.Context, clusterpb.NodeClient) (*clusterpb.Fault, error),
) error {
	ctx, cancel := context.WithTimeout(ctx, MemberChangeTimeout)
	defer cancel()
	for {
		changed := c.Leader.NextChange()
		fault := failure.Errorf(failure.NotLeader, "No leader is known.")
		if c.Raft.State() == raft.Leader {
			fault = runLocally()
		} else if address := c.Leader.Address(); address != "" {
			fault = peers.CallLeader(ctx, c.Peers, c.ResolvePeer(address), callLeader)
		}
		if fault == nil {
			return nil
		}
		if fault.Kind != failure.NotLeader {
			return fault
		}
		if err := c.Leader.WaitBeforeRetry(ctx, changed); err != nil {
			return err
		}
	}
}

// CheckIsLeader returns a LeaderOnly error unless this node is the leader.
func (c *Core) CheckIsLeader() *failure.Error {
	if c.IsServingLeader() {
		return nil
	}
	return failure.Errorf(failure.LeaderOnly, "Node %s is not the leader; the leader is %q.",
		c.Options.ID, c.Leader.ID())
}
