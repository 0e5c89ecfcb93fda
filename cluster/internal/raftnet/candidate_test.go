package raftnet

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// A voter that missed a member's admission or promotion still votes for it. That member may be the
// only one with the whole log.
func TestVotesForMembersThatItMissed(t *testing.T) {
	for _, candidate := range []string{"added", "promoted"} {
		r, wire := loneVoter(t, stalling{InmemStore: raft.NewInmemStore()}, raft.Server{
			ID: "promoted", Address: "promoted", Suffrage: raft.Nonvoter,
		})
		from := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(candidate), Addr: []byte(candidate)}
		var would raft.RequestPreVoteResponse
		var does raft.RequestVoteResponse
		err := errors.Join(
			wire.RequestPreVote("voter", "voter", &raft.RequestPreVoteRequest{
				RPCHeader: from, Term: 2, LastLogIndex: r.LastIndex() + 1, LastLogTerm: 1,
			}, &would),
			wire.RequestVote("voter", "voter", &raft.RequestVoteRequest{
				RPCHeader: from, Term: 2, LastLogIndex: r.LastIndex() + 1, LastLogTerm: 1,
			}, &does))
		if err != nil || !would.Granted || !does.Granted {
			t.Errorf("the member that was %s: pre-vote %t, vote %t, %v", candidate, would.Granted, does.Granted, err)
		}
	}
}

func TestOneOfTwoEqualCandidatesYields(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		trans := Transport{ctx: t.Context(), lastRival: new(atomic.Pointer[rival])}
		trans.options.HeartbeatTimeout = time.Second
		for id, yields := range map[string]bool{"bordeaux": false, "paris": true} {
			sentAt := time.Now()
			own := raft.RequestPreVoteRequest{RPCHeader: raft.RPCHeader{ID: []byte("lyon")}}
			trans.lastRival.Store(&rival{own, sentAt})
			own.ID = []byte(id)
			trans.yieldToRival(&own, sentAt)
			if time.Now().After(sentAt) != yields {
				t.Errorf("%s should yield to lyon: %t", id, yields)
			}
		}
	})
}
