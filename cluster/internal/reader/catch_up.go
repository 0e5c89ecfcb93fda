package reader

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/raftnet"
	"github.com/licet/licet/internal/system/pace"
)

// followTick is how often a lagging node checks whether it has caught up with the leader.
const followTick = 10 * time.Millisecond

// WatchLog records when this node has caught up with each new leader. Knowing the leader is not
// enough to be ready: heartbeats arrive before entries do, and a node that was away may need many
// entries. Until then it isn't safe to stop another node.
func (rd *Reader) WatchLog() {
	var first sync.Once
	for rd.core.Ctx.Err() == nil {
		reign := rd.core.Leader.Context()
		if rd.core.Leader.Address() != "" && rd.catchUp(reign) {
			first.Do(func() { rd.guard.CompareWithLeader(reign) })
			rd.core.Leader.Followed(reign)
		}
		<-reign.Done()
	}
}

// catchUp waits until this node either serves as leader or has caught up. A follower has caught up
// once it has applied the commit index of an up-to-date append, and that index is complete.
func (rd *Reader) catchUp(reign context.Context) bool {
	for pace.Sleep(reign, followTick) {
		if rd.core.Raft.State() == raft.Leader {
			if rd.core.LeadsTerm.Load() != 0 {
				return true
			}
			continue
		}
		t := rd.core.Transport.LastAppend()
		if t != nil && rd.isUpToDate(t) && rd.applies(reign, t.Committed) && rd.isCommitComplete(t) {
			return true
		}
	}
	return false
}

// isUpToDate reports whether an append came from the current leader, reached that leader's commit
// index, and follows on from this node's log.
func (rd *Reader) isUpToDate(t *raftnet.Append) bool {
	fromCurrentLeader := t.Term == rd.core.Raft.CurrentTerm() && t.At.After(rd.core.Leader.LostAt())
	return fromCurrentLeader && t.Committed <= t.Last && t.Previous <= rd.core.Raft.LastIndex()
}

// isCommitComplete reports whether an append's commit index covers all earlier terms. A leader knows
// that only once it has committed an entry of its own term. After a restart of all nodes, it begins with 0.
func (rd *Reader) isCommitComplete(t *raftnet.Append) bool {
	var entry raft.Log
	if err := rd.core.Logs.GetLog(t.Committed, &entry); err != nil {
		return t.Committed != 0 // a snapshot has replaced the entry
	}
	return entry.Term == t.Term
}

// applies waits until the state has applied all committed entries up to index.
func (rd *Reader) applies(ctx context.Context, index uint64) bool {
	for rd.core.Raft.CommitIndex() < index {
		if !pace.Sleep(ctx, followTick) {
			return false
		}
	}
	_, err := rd.core.Replica.Wait(ctx, rd.committed())
	return err == nil
}

// Behind returns an error if this node knows a leader but can't serve yet.
func (rd *Reader) Behind() error {
	if rd.core.Leader.IsFollowed() {
		return nil
	}
	if rd.core.Raft.State() == raft.Leader {
		if fault := rd.core.Clock.Suspect(); fault != nil {
			return fault
		}
		return failure.Errorf(failure.NotReady, "Node %s was elected leader, but is not ready to serve requests yet.",
			rd.core.Options.ID)
	}
	has, last := rd.core.View().Index(), uint64(0)
	if t := rd.core.Transport.LastAppend(); t != nil {
		last = t.Committed
	}
	if last <= has {
		return failure.Errorf(failure.NotReady, "Node %s is waiting for log entries from leader %s.",
			rd.core.Options.ID, rd.core.Leader.ID())
	}
	return failure.Errorf(failure.NotReady, "Node %s is catching up with leader %s: it is at entry %d of %d.",
		rd.core.Options.ID, rd.core.Leader.ID(), has, last)
}
