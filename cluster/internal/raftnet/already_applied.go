package raftnet

import (
	"errors"
	"io"
	"slices"

	"github.com/hashicorp/raft"
)

// A leader that missed a reply resends entries that the follower has applied since. Raft looks for
// them only in the log, but a snapshot or an erasure may have removed them. It is safe to skip
// them: applied entries are committed, so every later leader has the same ones.

// skipApplied removes already applied entries from an append, if the log no longer has the
// preceding entry. Otherwise Raft would reject the append, receive a snapshot and reject it again,
// for ever.
func (t Transport) skipApplied(args *raft.AppendEntriesRequest) {
	applied := t.appliedByRaft()
	if args.PrevLogEntry == 0 || args.PrevLogEntry > applied {
		return
	}
	if err := t.options.Logs.GetLog(args.PrevLogEntry, new(raft.Log)); !errors.Is(err, raft.ErrLogNotFound) {
		return
	}
	// Don't commit beyond this message, because later local entries may not match the leader's.
	args.LeaderCommitIndex = min(args.LeaderCommitIndex, args.PrevLogEntry+uint64(len(args.Entries)))
	args.Entries = slices.DeleteFunc(args.Entries, func(e *raft.Log) bool { return e.Index <= applied })
	// Without a preceding entry, Raft skips its check of the log.
	args.PrevLogEntry = 0
	args.PrevLogTerm = 0
}

// skipAppliedSnapshot acknowledges a snapshot with nothing new without installing it, and reports whether
// it did. Raft would go back to that snapshot, and panic if the entries after it have been erased.
func (t Transport) skipAppliedSnapshot(message raft.RPC, args *raft.InstallSnapshotRequest) bool {
	if args.Term != t.currentTerm() || args.LastLogIndex > t.appliedByRaft() {
		return false
	}
	_, err := io.Copy(io.Discard, message.Reader)
	header := raft.RPCHeader{ProtocolVersion: args.ProtocolVersion}
	message.Respond(&raft.InstallSnapshotResponse{RPCHeader: header, Term: args.Term, Success: true}, err)
	return true
}

// appliedByRaft returns the last index that Raft has passed to the state machine, or 0 before
// Attach.
func (t Transport) appliedByRaft() uint64 {
	if r := t.attachedRaft.Load(); r != nil {
		return r.AppliedIndex()
	}
	return 0
}
