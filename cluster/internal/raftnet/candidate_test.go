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
	const ms = time.Millisecond
	for _, c := range []struct {
		id         string
		lyonsLead  time.Duration
		lyonsIndex uint64
		delay      time.Duration
	}{
		{"bordeaux", 0, 7, 0},
		{"paris", 0, 7, 600 * ms},
		{"paris", 0, 6, 0},
		{"bordeaux", 5 * ms, 7, 900 * ms}, // Lyon is storing its vote for itself
		{"paris", 600 * ms, 7, 900 * ms},
		{"paris", 601 * ms, 7, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			trans := Transport{ctx: t.Context(), lastRival: new(atomic.Pointer[rival])}
			trans.options.HeartbeatTimeout = time.Second
			sentAt := time.Now()
			lyon := raft.RequestPreVoteRequest{ID: []byte("lyon"), LastLogIndex: c.lyonsIndex}
			trans.lastRival.Store(&rival{lyon, sentAt.Add(-c.lyonsLead)})

			trans.yieldToRival(&raft.RequestPreVoteRequest{ID: []byte(c.id), LastLogIndex: 7}, sentAt)
			if delay := time.Since(sentAt); delay != c.delay {
				t.Errorf("%+v: the delay is %s", c, delay)
			}
		})
	}
}
