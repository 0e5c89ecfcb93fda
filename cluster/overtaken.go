package cluster

import (
	"errors"
	"io"
	"slices"

	"github.com/hashicorp/raft"
)

// A leader that missed an answer sends again what its follower has applied since. Raft looks for those entries in the
// log alone, where a snapshot or an erasure may have left none. What is applied is committed, so every later leader
// has the same.

// skipApplied takes out of an append what this node has applied, if the log lacks the entry before it. Raft would
// refuse that append, get a snapshot, and refuse it again, for ever.
func (t raftTransport) skipApplied(args *raft.AppendEntriesRequest) {
	applied := t.applied()
	if args.PrevLogEntry == 0 || args.PrevLogEntry > applied || !errors.Is(t.logs.GetLog(args.PrevLogEntry, new(raft.Log)), raft.ErrLogNotFound) {
		return
	}
	// Nothing beyond the message is known to be the leader's.
	args.LeaderCommitIndex = min(args.LeaderCommitIndex, args.PrevLogEntry+uint64(len(args.Entries)))
	args.Entries = slices.DeleteFunc(args.Entries, func(e *raft.Log) bool { return e.Index <= applied })
	args.PrevLogEntry, args.PrevLogTerm = 0, 0
}

// answerApplied confirms a snapshot that has nothing new, and reports whether it was one. Raft would go back to it,
// and panic if the entries after it are erased.
func (t raftTransport) answerApplied(message raft.RPC, args *raft.InstallSnapshotRequest) bool {
	if args.Term != t.term() || args.LastLogIndex > t.applied() {
		return false
	}
	_, err := io.Copy(io.Discard, message.Reader)
	message.Respond(&raft.InstallSnapshotResponse{RPCHeader: raft.RPCHeader{ProtocolVersion: args.ProtocolVersion}, Term: args.Term, Success: true}, err)
	return true
}

// appliedByRaft is the last entry that Raft has handed to the state machine, or 0 while Raft does not run.
func (n *Node) appliedByRaft() uint64 {
	if r := n.directory.Load(); r != nil {
		return r.AppliedIndex()
	}
	return 0
}
