package raftnet

import "github.com/hashicorp/raft"

// Raft's leader tells a follower of a commit with the next entry, or else after one to two CommitTimeouts. But a
// follower can know it earlier: from the append itself, or else from the leader's reply to a forwarded write.

// storedAppend is what a follower knows when Raft has answered an append.
type storedAppend struct {
	accepted bool
	leader   raft.ServerID
	term     uint64
	last     *raft.Log
	// members is Raft's latest configuration, read after the answer. It reflects the append's own changes of members,
	// and no longer those of a tail that the append has truncated.
	members []raft.Server
	isSelf  func(raft.Server) bool
}

// provesCommit reports whether an append's last entry is committed, although its leader doesn't know that yet.
//
// Raft commits an entry of the leader's term once a quorum has stored it in that term. Any later leader needs a vote
// from one of those nodes, which they give only to a log that has the entry. That argument doesn't depend on who counts
// the copies, and the follower can count two:
//   - its own, if Raft has accepted the append, which it does only in the append's term and after the write;
//   - the leader's, because Raft sends a command only after it has stored it. That isn't true of a term's first entry
//     (see addFirstEntry), which is not a command.
//
// If the follower has stored further entries by now, members is the configuration at the last of them, and the same
// argument commits that one. If it has entered a later term, Raft ignores the commit.
func (a storedAppend) provesCommit() bool {
	voters, copies := 0, 0
	for _, m := range a.members {
		if m.Suffrage != raft.Voter {
			continue
		}
		voters++
		if m.ID == a.leader || a.isSelf(m) {
			copies++
		}
	}
	return a.accepted && a.last.Term == a.term && a.last.Type == raft.LogCommand && copies > voters/2
}

// commitOnceStored returns the append for Raft, so that its entries are applied as soon as provesCommit holds.
func (t Transport) commitOnceStored(message raft.RPC, args *raft.AppendEntriesRequest) raft.RPC {
	if len(args.Entries) == 0 || t.options.MayCommit == nil || !t.options.MayCommit() {
		return message
	}
	last, answers := args.Entries[len(args.Entries)-1], make(chan raft.RPCResponse, 1)
	go func() {
		select {
		case answer := <-answers:
			response, _ := answer.Response.(*raft.AppendEntriesResponse)
			stored := storedAppend{
				accepted: response != nil && response.Success, leader: raft.ServerID(args.ID), term: args.Term,
				last: last, members: t.servers(), isSelf: t.options.IsSelf,
			}
			if stored.provesCommit() { // before the answer, so that the commit doesn't wait for the next append's write
				t.NoteCommitted(last.Term, last.Index)
			}
			message.RespChan <- answer
		case <-t.ctx.Done():
		}
	}()
	return raft.RPC{Command: args, RespChan: answers}
}

// entryID identifies a log entry on all nodes.
type entryID struct{ term, index uint64 }

// NoteCommitted lets a follower apply an entry as soon as it has stored it. The entry must be committed.
func (t Transport) NoteCommitted(term, index uint64) {
	select {
	case t.commits <- entryID{term, index}:
	default: // Raft is busy with appends, which have the commit index too
	}
}

// deliverCommit gives Raft the commit update for an entry, as the leader of the entry's term would send it. It returns
// false if that leader's appends haven't reached the entry yet. Raft itself checks that its log has the very entry.
func (t Transport) deliverCommit(entry entryID) (done bool) {
	last := t.lastAppend.Load()
	if last == nil || last.Term != entry.term || last.LastIndex < entry.index {
		return false
	}

	if last.CommitIndex < entry.index && t.appliedByRaft() < entry.index {
		t.deliverCommitUpdate(last.leader, entry.term, entry)
	}
	return true
}

func (t Transport) deliverCommitUpdate(leader raft.RPCHeader, term uint64, entry entryID) <-chan raft.RPCResponse {
	update := &raft.AppendEntriesRequest{
		RPCHeader: leader, Term: term,
		PrevLogEntry: entry.index, PrevLogTerm: entry.term, LeaderCommitIndex: entry.index,
	}
	answer := make(chan raft.RPCResponse, 1)
	t.deliver(raft.RPC{Command: update, RespChan: answer})
	return answer
}
