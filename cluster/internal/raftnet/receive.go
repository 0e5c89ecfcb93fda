package raftnet

import (
	"cmp"
	"errors"
	"slices"
	"time"

	gometrics "github.com/hashicorp/go-metrics"
	"github.com/hashicorp/raft"
)

// AppendSummary summarises an AppendEntries request: its term, its range of entries, the leader's commit
// index, and when it arrived.
type AppendSummary struct {
	Term, PreviousIndex, LastIndex, CommitIndex uint64
	ReceivedAt                                  time.Time
	leader                                      raft.RPCHeader
}

// LastAppend returns the latest append received, or nil.
func (t Transport) LastAppend() *AppendSummary { return t.lastAppend.Load() }

// receive passes incoming messages on to Raft.
func (t Transport) receive() {
	var committed entryID // Raft has yet to learn that this entry is committed
	for {
		select {
		case message := <-t.NetworkTransport.Consumer():
			t.adjustAndDeliver(message)
		case message := <-t.snapshots:
			args := message.Command.(*raft.InstallSnapshotRequest)
			t.applyLogInsteadOf(args)
			if !t.skipAppliedSnapshot(message, args) {
				t.deliver(message)
			}
		case message := <-t.heartbeats:
			t.deliver(message)
		case committed = <-t.commits:
		case <-t.ctx.Done():
			return
		}
		if committed.index != 0 && t.deliverCommit(committed) {
			committed = entryID{}
		}
	}
}

func (t Transport) adjustAndDeliver(message raft.RPC) {
	switch args := message.Command.(type) {
	case *raft.AppendEntriesRequest:
		if t.delaysElection(args) {
			message.Respond(nil, errLeaderSilent)
			return
		}
		t.lastAppend.Store(&AppendSummary{
			Term:          args.Term,
			PreviousIndex: args.PrevLogEntry,
			LastIndex:     args.PrevLogEntry + uint64(len(args.Entries)),
			CommitIndex:   args.LeaderCommitIndex,
			ReceivedAt:    time.Now(),
			leader:        args.RPCHeader,
		})
		t.skipApplied(args)
		message = t.commitOnceStored(message, args)
	case *raft.InstallSnapshotRequest:
		go t.receiveSnapshot(message)
		return
	case *raft.RequestVoteRequest:
		args.ID = t.candidateID(args.ID)
		args.LeadershipTransfer = args.LeadershipTransfer || t.silentLeader() != ""
	case *raft.RequestPreVoteRequest:
		// Term 0 is from OpenSpareConnection, and Raft would log a rejection.
		if args.Term == 0 || t.isStoringOwnVote() {
			message.Respond(new(raft.RequestPreVoteResponse), nil)
			return
		}
		t.lastRival.Store(&rival{*args, time.Now()})
		args.ID = t.candidateID(args.ID)
		args.Addr = []byte(cmp.Or(t.silentLeader(), string(args.Addr)))
	}
	t.deliver(message)
}

// arrival is the term of a message, and when it arrived.
type arrival struct {
	term uint64
	at   time.Time
}

var errLeaderSilent = errors.New("the leader's heartbeats have stopped, and another voter stands for election")

// delaysElection reports whether an append is left over from a leader that is gone. A slow disk can take minutes to
// write what the connection still holds, and Raft refuses to vote until then. Dropping a message is always safe.
func (t Transport) delaysElection(args *raft.AppendEntriesRequest) bool {
	heard, candidate := t.lastHeartbeat.Load(), t.lastRival.Load()
	if heard == nil || candidate == nil || t.options.LastWrite == nil {
		return false
	}
	leaderIsSilent := heard.term == args.Term && time.Since(heard.at) >= t.options.HeartbeatTimeout
	if !leaderIsSilent || candidate.receivedAt.Before(heard.at) {
		return false
	}
	took, _ := t.options.LastWrite()
	return t.isSlowWrite(took)
}

// deliver waits until Raft's main loop takes a message.
func (t Transport) deliver(message raft.RPC) {
	select {
	case t.received <- message:
	case <-t.ctx.Done():
	}
}

// Consumer implements raft.Transport.
func (t Transport) Consumer() <-chan raft.RPC { return t.received }

// SetHeartbeatHandler implements raft.Transport, but ignores Raft's handler. That handler changes
// the term and role on the connection's goroutine while Raft's main loop may be voting or leading.
// The term can then go back, and an acknowledged write can be lost (hashicorp/raft #695).
func (t Transport) SetHeartbeatHandler(func(raft.RPC)) {
	t.NetworkTransport.SetHeartbeatHandler(t.handleHeartbeat)
}

// handleHeartbeat passes a heartbeat to Raft's main loop. It answers a heartbeat for the current term at once, as
// Raft would, so that a follower with a slow disk doesn't cost the leader its quorum.
func (t Transport) handleHeartbeat(message raft.RPC) {
	defer gometrics.MeasureSince([]string{"raft", "rpc", "processHeartbeat"}, time.Now())
	args, ok := message.Command.(*raft.AppendEntriesRequest)
	if !ok || args.Term != t.currentTerm() {
		t.deliver(message)
		return
	}
	t.lastHeartbeat.Store(&arrival{args.Term, time.Now()})
	header := raft.RPCHeader{ProtocolVersion: args.ProtocolVersion}
	message.Respond(&raft.AppendEntriesResponse{RPCHeader: header, Term: args.Term, Success: true}, nil)
	// The main loop must still see the heartbeat, or it would start an election. Its response is discarded.
	select {
	case t.heartbeats <- raft.RPC{Command: args, RespChan: make(chan raft.RPCResponse, 1)}:
	default: // one is already queued
	}
}

// currentTerm returns Raft's term, or 0 while Raft is not running.
func (t Transport) currentTerm() uint64 {
	r := t.attachedRaft.Load()
	if r == nil || r.State() == raft.Shutdown {
		return 0
	}
	return r.CurrentTerm()
}

// silentLeader returns the address of this follower's leader if it has been silent for a heartbeat timeout, or "".
//
// Such a follower may vote (Raft dissertation, section 4.2.3). But hashicorp/raft refuses until the follower's own
// timer fires, up to two timeouts later, so a failover would wait for the slowest voter. It makes exceptions for the
// leader's own pre-vote and for the vote after a transfer, so receive passes the requests off as those.
func (t Transport) silentLeader() string {
	r := t.attachedRaft.Load()
	if r == nil || r.State() != raft.Follower || time.Since(r.LastContact()) < t.options.HeartbeatTimeout {
		return ""
	}
	address, _ := r.LeaderWithID()
	return string(address)
}

// candidateID returns the id under which Raft should handle a vote request.
//
// hashicorp/raft refuses candidates that are not voters in its latest configuration. A voter that
// missed a member's promotion would never vote for that member. If no other node has the whole log,
// there would never be a leader again. The Raft algorithm only requires an up-to-date log (Raft
// dissertation, section 4.1), so such a candidate borrows the id of a known voter. Removed members
// are already rejected when they connect.
func (t Transport) candidateID(id []byte) []byte {
	var voter []byte
	for _, m := range t.servers() {
		if m.ID == raft.ServerID(id) && m.Suffrage == raft.Voter {
			return id
		}
		if m.Suffrage == raft.Voter {
			voter = []byte(m.ID)
		}
	}
	if voter == nil {
		return id
	}
	return voter
}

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

// applyLogInsteadOf applies the log up to a snapshot's last entry, if it has that entry. Raft would take the members
// from the snapshot, and overlook the later changes in its log, which it doesn't read again.
func (t Transport) applyLogInsteadOf(args *raft.InstallSnapshotRequest) {
	var last raft.Log
	if t.options.Logs.GetLog(args.LastLogIndex, &last) == nil && last.Term == args.LastLogTerm {
		select {
		case <-t.deliverCommitUpdate(args.RPCHeader, args.Term, entryID{last.Term, last.Index}):
		case <-t.ctx.Done():
		}
	}
}

// skipAppliedSnapshot acknowledges a snapshot with nothing new without installing it, and reports whether
// it did. Raft would go back to that snapshot, and panic if the entries after it have been erased.
func (t Transport) skipAppliedSnapshot(message raft.RPC, args *raft.InstallSnapshotRequest) bool {
	if args.Term != t.currentTerm() || args.LastLogIndex > t.appliedByRaft() {
		return false
	}
	header := raft.RPCHeader{ProtocolVersion: args.ProtocolVersion}
	message.Respond(&raft.InstallSnapshotResponse{RPCHeader: header, Term: args.Term, Success: true}, nil)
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
