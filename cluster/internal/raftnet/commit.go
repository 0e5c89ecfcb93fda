package raftnet

import "github.com/hashicorp/raft"

// Raft's leader tells a follower of a commit with the next entry, or else after one to two CommitTimeouts. A follower
// that signs the response to a write needs that write in its own state, so on a quiet cluster it would mostly wait. But
// the leader's reply to the forwarded write already shows that the entry is committed.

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
		update := &raft.AppendEntriesRequest{
			RPCHeader: last.leader, Term: entry.term,
			PrevLogEntry: entry.index, PrevLogTerm: entry.term, LeaderCommitIndex: entry.index,
		}
		t.deliver(raft.RPC{Command: update, RespChan: make(chan raft.RPCResponse, 1)})
	}
	return true
}
