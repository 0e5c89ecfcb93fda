package raftnet

import (
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

func TestFollowerAppliesOnlyTheEntryThatIsKnownToBeCommitted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, follower := startLoneVoter(t, Options{}, stalling{InmemStore: raft.NewInmemStore()}, otherServer)
		leader := pastLeader{t, follower.NetworkTransport}
		wantApplied := func(index uint64, when string) {
			t.Helper()
			synctest.Wait()
			if r.AppliedIndex() != index {
				t.Fatalf("%s, the follower has applied entry %d, want %d", when, r.AppliedIndex(), index)
			}
		}
		leader.snapshot(10)
		leader.send(10, 13, 10)

		follower.NoteCommitted(2, 11)
		wantApplied(11, "after the reply about a stored entry")
		follower.NoteCommitted(3, 12)
		wantApplied(11, "after the reply about another term's entry")
		follower.NoteCommitted(2, 14)
		wantApplied(11, "after the reply about an entry that is still on its way")
		leader.send(13, 15, 11)
		wantApplied(14, "once that entry has arrived")
	})
}
