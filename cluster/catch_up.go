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
	for n.ctx.Err() == nil {
		reign := n.leader.Context()
		if n.leader.Address() != "" && n.catchUp(reign) {
			first.Do(func() { n.compareWithLeader(reign) })
			n.leader.Followed(reign)
		}
		<-reign.Done()
	}
}

// catchUp waits until this node either serves as leader or has caught up. A follower has caught up
// once it has applied the commit index of an up-to-date append.
func (n *Node) catchUp(reign context.Context) bool {
	for pace.Sleep(reign, followTick) {
		if n.raft.State() == raft.Leader {
			if n.leadsTerm.Load() != 0 {
				return true
			}
			continue
		}
		if t := n.transport.LastAppend(); t != nil && n.isUpToDate(t) {
			return n.applies(reign, t.Committed)
		}
	}
	return false
}

// isUpToDate reports whether an append came from the current leader, reached that leader's commit
// index, and follows on from this node's log.
func (n *Node) isUpToDate(t *raftnet.Append) bool {
	return t.Term == n.raft.CurrentTerm() && t.At.After(n.leader.LostAt()) && t.Committed <= t.Last && t.Previous <= n.raft.LastIndex()
}

// applies waits until the state has applied all committed entries up to index.
func (n *Node) applies(ctx context.Context, index uint64) bool {
	for n.raft.CommitIndex() < index {
		if !pace.Sleep(ctx, followTick) {
			return false
		}
	}
	_, err := n.replica.Wait(ctx, n.committed())
	return err == nil
}

// behind returns an error if this node knows a leader but can't serve yet.
func (n *Node) behind() error {
	if n.leader.IsFollowed() {
		return nil
	}
	if n.raft.State() == raft.Leader {
		if fault := n.clock.Suspect(); fault != nil {
			return fault
		}
		return failure.Errorf(failure.NotReady, "Node %s was elected, and does not serve as the leader yet.", n.options.ID)
	}
	has, last := n.View().Index(), uint64(0)
	if t := n.transport.LastAppend(); t != nil {
		last = t.Committed
	}
	if last <= has {
		return failure.Errorf(failure.NotReady, "Node %s waits for the log of leader %s.", n.options.ID, n.leader.ID())
	}
	return failure.Errorf(failure.NotReady, "Node %s catches up with leader %s: it is at entry %d of %d.", n.options.ID, n.leader.ID(), has, last)
}
