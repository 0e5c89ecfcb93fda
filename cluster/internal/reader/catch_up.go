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

// catchUpInterval is how often a lagging node checks whether it has caught up with the leader.
const catchUpInterval = 10 * time.Millisecond

// TrackCatchUp records when this node has caught up with each new leader. Knowing the leader is not
// enough to be ready: heartbeats arrive before entries do, and a node that was away may need many
// entries. Until then it isn't safe to stop another node.
func (rd *Reader) TrackCatchUp() {
	var compareOnce sync.Once
	for rd.core.Ctx.Err() == nil {
		leaderCtx := rd.core.Leader.ContextUntilChange()
		if rd.core.Leader.Address() != "" && rd.awaitCaughtUp(leaderCtx) {
			// Before the node first reports ready, check that its state doesn't differ from the leader's.
			compareOnce.Do(func() { rd.guard.CompareWithLeader(leaderCtx) })
			rd.core.Leader.MarkCaughtUp(leaderCtx)
		}
		<-leaderCtx.Done()
	}
}

// awaitCaughtUp waits until this node either serves as leader or has caught up. It returns false if the leader
// changes first. A follower learns the leader's commit index from the last AppendEntries request (an "append"). It
// has caught up once it has applied that index, provided that isUpToDate and commitCoversEarlierTerms hold.
func (rd *Reader) awaitCaughtUp(leaderCtx context.Context) bool {
	for pace.Sleep(leaderCtx, catchUpInterval) {
		if rd.core.Raft.State() == raft.Leader {
			if rd.core.IsServingLeader() {
				return true
			}
			continue
		}
		lastAppend := rd.core.Transport.LastAppend()
		if lastAppend == nil || !rd.isUpToDate(lastAppend) {
			continue
		}
		applied := rd.awaitApplied(leaderCtx, lastAppend.CommitIndex)
		if applied && rd.commitCoversEarlierTerms(lastAppend) {
			return true
		}
	}
	return false
}

// isUpToDate reports whether an append came from the current leader, reached that leader's commit
// index, and follows on from this node's log.
func (rd *Reader) isUpToDate(lastAppend *raftnet.AppendSummary) bool {
	fromCurrentLeader := lastAppend.Term == rd.core.Raft.CurrentTerm() &&
		lastAppend.ReceivedAt.After(rd.core.Leader.PreviousOutageStart())
	return fromCurrentLeader && lastAppend.CommitIndex <= lastAppend.LastIndex &&
		lastAppend.PreviousIndex <= rd.core.Raft.LastIndex()
}

// commitCoversEarlierTerms reports whether an append's commit index covers all earlier terms. A leader knows
// that only once it has committed an entry of its own term. After a restart of all nodes, the leader's commit index
// starts at 0.
func (rd *Reader) commitCoversEarlierTerms(lastAppend *raftnet.AppendSummary) bool {
	var entry raft.Log
	if err := rd.core.Logs.GetLog(lastAppend.CommitIndex, &entry); err != nil {
		return lastAppend.CommitIndex != 0 // a snapshot has replaced the entry
	}
	return entry.Term == lastAppend.Term
}

// awaitApplied waits until the state has applied all committed entries up to index.
func (rd *Reader) awaitApplied(ctx context.Context, index uint64) bool {
	for rd.core.Raft.CommitIndex() < index {
		if !pace.Sleep(ctx, catchUpInterval) {
			return false
		}
	}
	_, err := rd.core.Replica.WaitForIndex(ctx, rd.lastCommittedCommand())
	return err == nil
}

// CheckCaughtUp returns an error if this node knows a leader but can't serve yet.
func (rd *Reader) CheckCaughtUp() error {
	if rd.core.Leader.IsCaughtUp() {
		return nil
	}
	if rd.core.Raft.State() == raft.Leader {
		if fault := rd.core.Clock.Fault(); fault != nil {
			return fault
		}
		return failure.Errorf(failure.NotReady, "Node %s was elected leader, but is not ready to serve requests yet.",
			rd.core.Options.ID)
	}
	applied := rd.core.View().Index()
	var committed uint64
	if lastAppend := rd.core.Transport.LastAppend(); lastAppend != nil {
		committed = lastAppend.CommitIndex
	}
	if committed <= applied {
		return failure.Errorf(failure.NotReady, "Node %s is waiting for log entries from leader %s.",
			rd.core.Options.ID, rd.core.Leader.ID())
	}
	return failure.Errorf(failure.NotReady, "Node %s is catching up with leader %s: it is at entry %d of %d.",
		rd.core.Options.ID, rd.core.Leader.ID(), applied, committed)
}
