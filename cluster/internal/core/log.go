package core

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/failure"
)

// A follower may confirm a write before the leader knows that it is committed (rule E3). So it is the leader's log that
// has every confirmed write, and not its state. Whatever must not miss such a write waits for the end of that log.

// LastCommand returns the last entry with commands up to an index of the log, or the state's index if that is higher.
// It skips Raft's own entries, because the state never reaches their index.
func (c *Core) LastCommand(upTo uint64) uint64 {
	applied := c.View().Index()
	for index := upTo; index > applied; index-- {
		var entry raft.Log
		if err := c.Logs.GetLog(index, &entry); err == nil && entry.Type == raft.LogCommand {
			return index
		}
	}
	return applied
}

// AwaitIndex waits until this node has applied an entry of its leader's log. The next leader may lack that entry, so
// the error is NotLeader if leaderCtx ends first.
func (c *Core) AwaitIndex(ctx, leaderCtx context.Context, index uint64) *failure.Error {
	if c.View().Index() >= index {
		return nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(leaderCtx, cancel)
	defer stop()
	_, err := c.Replica.WaitForIndex(ctx, index)
	if err != nil && leaderCtx.Err() != nil {
		return failure.Errorf(failure.NotLeader, "The leader has changed.")
	}
	fault, _ := errors.AsType[*failure.Error](err)
	return fault
}

// AwaitOwnLog waits until this leader has applied its log up to an index.
func (c *Core) AwaitOwnLog(upTo uint64, deadline time.Time) *failure.Error {
	ctx, cancel := context.WithDeadline(c.Ctx, deadline)
	defer cancel()
	fault := c.AwaitIndex(ctx, c.Leader.ContextUntilChange(), c.LastCommand(upTo))
	if fault != nil && fault.Kind == failure.IndexTimeout {
		return failure.Errorf(failure.Timeout,
			"The request timed out while waiting for earlier writes; nothing was done.")
	}
	return fault
}
