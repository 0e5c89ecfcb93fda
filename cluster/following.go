package cluster

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
)

// followTick is how often a node looks whether it has the leader's log, while it does not.
const followTick = 10 * time.Millisecond

// told is what an append said: where it began and ended, and up to where the leader's log is committed.
type told struct {
	term, previous, last, committed uint64
	at                              time.Time
}

// watchLog notes under each leader when this node has what that leader's log has. To know who leads is not enough: heartbeats say that, and
// the leader may send a node that was away no entries yet, or have many to send. Other nodes must not be stopped then.
func (n *Node) watchLog() {
	for n.ctx.Err() == nil {
		reign := n.leader.reign()
		if n.leader.address() != "" && n.catchUp(reign) {
			n.leader.followed(reign)
		}
		<-reign.Done()
	}
}

// catchUp waits until this node leads and serves, or has applied all that the leader knew to be committed when it last had no more than that to send.
func (n *Node) catchUp(reign context.Context) bool {
	for pause(reign, followTick) {
		if n.raft.State() == raft.Leader {
			if n.leadsTerm.Load() != 0 {
				return true
			}
			continue
		}
		if t := n.transport.told.Load(); t != nil && n.isUpToDate(t) {
			return n.applies(reign, t.committed)
		}
	}
	return false
}

// isUpToDate reports whether an append is of the present leader and left nothing out, and the node has what was before it.
func (n *Node) isUpToDate(t *told) bool {
	return t.term == n.raft.CurrentTerm() && t.at.After(n.leader.lostAt()) && t.committed <= t.last && t.previous <= n.raft.LastIndex()
}

// applies waits until the state has what is committed up to an index.
func (n *Node) applies(ctx context.Context, index uint64) bool {
	for n.raft.CommitIndex() < index {
		if !pause(ctx, followTick) {
			return false
		}
	}
	_, err := n.replica.wait(ctx, n.committed())
	return err == nil
}

// behind says that this node does not serve yet, though it knows a leader; nil if it does.
func (n *Node) behind() error {
	if n.leader.isFollowed() {
		return nil
	}
	if n.raft.State() == raft.Leader {
		if fault := n.clock.suspect(); fault != nil {
			return fault
		}
		return errorf(NotReady, "Node %s was elected, and does not serve as the leader yet.", n.options.ID)
	}
	has, last := n.replica.view.Load().Index(), uint64(0)
	if t := n.transport.told.Load(); t != nil {
		last = t.committed
	}
	if last <= has {
		return errorf(NotReady, "Node %s waits for the log of leader %s.", n.options.ID, n.leader.leaderID())
	}
	return errorf(NotReady, "Node %s catches up with leader %s: it is at entry %d of %d.", n.options.ID, n.leader.leaderID(), has, last)
}
