package raftnet

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestSlowFollowerDropsTheBacklogOfALostLeader(t *testing.T) {
	for name, c := range map[string]struct {
		write, silence     time.Duration
		candidate, accepts bool
	}{
		"the leader is lost":         {2 * time.Second, time.Second, true, false},
		"heartbeats still arrive":    {2 * time.Second, 900 * time.Millisecond, true, true},
		"nobody stands for election": {2 * time.Second, time.Minute, false, true},
		"the disk is fast":           {10 * time.Millisecond, time.Minute, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				options := Options{
					HeartbeatTimeout: time.Second, ElectionTimeout: time.Second,
					LastWrite: func() (time.Duration, bool) { return c.write, false },
				}
				_, wire := loneVoterWith(t, options, stalling{InmemStore: raft.NewInmemStore()}, otherServer)
				leader := pastLeader{t, wire}
				beat := func() {
					args := &raft.AppendEntriesRequest{RPCHeader: otherHeader, Term: 2}
					if err := wire.AppendEntries("voter", "voter", args, new(raft.AppendEntriesResponse)); err != nil {
						t.Fatal(err)
					}
				}
				leader.snapshot(10)
				beat()

				<-time.After(c.silence)
				if c.candidate {
					args := &raft.RequestPreVoteRequest{RPCHeader: otherHeader, Term: 3}
					err := wire.RequestPreVote("voter", "voter", args, new(raft.RequestPreVoteResponse))
					if err != nil {
						t.Fatal(err)
					}
				}
				if got := leader.send(10, 12, 10); got != c.accepts {
					t.Errorf("the follower accepts the entries: %t", got)
				}

				beat()
				if !leader.send(10, 12, 10) {
					t.Error("the follower refuses the entries of a leader that is back")
				}
			})
		})
	}
}
