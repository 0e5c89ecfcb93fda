package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/raftnet"
	"github.com/licet/licet/internal/pace"
)

// followTick is how often a lagging node checks whether it has caught up with the leader.
const followTick = 10 * time.Millisecond

// watchLog records when this node has caught up with each new leader. Knowing the leader is not
// enough to be ready: heartbeats arrive before entries do, and a node that was away may need many
// entries. Until then it isn't safe to stop another node.
func (n *Node) watchLog() {
	var first sync.Once
	for n.core.Ctx.Err() == nil {
		reign := n.core.Leader.Context()
		if n.core.Leader.Address() != "" && n.catchUp(reign) {
			first.Do(func() { n.guard.CompareWithLeader(reign) })
			n.core.Leader.Followed(reign)
		}
		<-reign.Done()
	}
}

// catchUp waits until this node either serves as leader or has caught up. A follower has caught up
// once it has applied the commit index of an up-to-date append.
func (n *Node) catchUp(reign context.Context) bool {
	for pace.Sleep(reign, followTick) {
		if n.core.Raft.State() == raft.Leader {
			if n.core.LeadsTerm.Load() != 0 {
				return true
			}
			continue
		}
		if t := n.core.Transport.LastAppend(); t != nil && n.isUpToDate(t) {
			return n.applies(reign, t.Committed)
		}
	}
	return false
}

// isUpToDate reports whether an append came from the current leader, reached that leader's commit
// index, and follows on from this node's log.
func (n *Node) isUpToDate(t *raftnet.Append) bool {
	return t.Term == n.core.Raft.CurrentTerm() && t.At.After(n.core.Leader.LostAt()) && t.Committed <= t.Last && t.Previous <= n.core.Raft.LastIndex()
}

// applies waits until the state has applied all committed entries up to index.
func (n *Node) applies(ctx context.Context, index uint64) bool {
	for n.core.Raft.CommitIndex() < index {
		if !pace.Sleep(ctx, followTick) {
			return false
		}
	}
	_, err := n.core.Replica.Wait(ctx, n.committed())
	return err == nil
}

// behind returns an error if this node knows a leader but can't serve yet.
func (n *Node) behind() error {
	if n.core.Leader.IsFollowed() {
		return nil
	}
	if n.core.Raft.State() == raft.Leader {
		if fault := n.core.Clock.Suspect(); fault != nil {
			return fault
		}
		return failure.Errorf(failure.NotReady, "Node %s was elected, and does not serve as the leader yet.", n.core.Options.ID)
	}
	has, last := n.core.View().Index(), uint64(0)
	if t := n.core.Transport.LastAppend(); t != nil {
		last = t.Committed
	}
	if last <= has {
		return failure.Errorf(failure.NotReady, "Node %s waits for the log of leader %s.", n.core.Options.ID, n.core.Leader.ID())
	}
	return failure.Errorf(failure.NotReady, "Node %s catches up with leader %s: it is at entry %d of %d.", n.core.Options.ID, n.core.Leader.ID(), has, last)
}
