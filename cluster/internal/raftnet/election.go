package raftnet

import (
	"bytes"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/internal/system/roundtrip"
)

// ElectIfAlone begins an election at once if this node is the only member, because it has no leader to wait for.
func (t Transport) ElectIfAlone(ownID string) {
	if servers := t.servers(); len(servers) == 1 && string(servers[0].ID) == ownID {
		t.attachedRaft.Load().CheckLeaderNow()
	}
}

// PrepareElections connects this voter to the others when its leader falls silent, until the transport is closed. The
// handshakes then overlap the heartbeat timeout, instead of adding up to four round trips to a failover.
func (t Transport) PrepareElections(ownID string) {
	var dials sync.WaitGroup
	defer dials.Wait()
	var preparedAt time.Time
	r := t.attachedRaft.Load()
	for pace.SleepUntilBeat(t.ctx, 100*time.Millisecond) {
		_, leader := r.LeaderWithID()
		isSilent := leader != "" && r.State() == raft.Follower &&
			time.Since(r.LastContact()) > t.options.HeartbeatTimeout/3
		if !isSilent || time.Since(preparedAt) < roundtrip.Connect {
			continue
		}

		preparedAt = time.Now()
		for _, m := range t.servers() {
			if m.Suffrage == raft.Voter && m.ID != leader && string(m.ID) != ownID {
				done := make(chan struct{})
				t.preparations.Store(m.ID, done)
				dials.Go(func() {
					defer close(done)
					_ = t.OpenSpareConnection(ownID, m) // an election dials again
				})
			}
		}
	}
}

// awaitPreparation waits briefly for connections that are being opened, which is quicker than opening another.
func (t Transport) awaitPreparation(id raft.ServerID) {
	if done, ok := t.preparations.Load(id); ok {
		select {
		case <-done.(chan struct{}):
		case <-time.After(t.options.HeartbeatTimeout / 2):
		}
	}
}

// rival is another candidate's request for a pre-vote.
type rival struct {
	raft.RequestPreVoteRequest
	receivedAt time.Time
}

// yieldToRival delays the result of a pre-vote if an equal candidate has just asked for one, or if their requests have
// crossed and its id is lower. Otherwise both would vote for themselves, and wait a whole election timeout.
func (t Transport) yieldToRival(own *raft.RequestPreVoteRequest, sentAt time.Time) {
	r, roundTrip := t.lastRival.Load(), roundtrip.Longest(t.options.HeartbeatTimeout)
	switch {
	case r == nil, r.Term != own.Term, r.LastLogIndex != own.LastLogIndex, sentAt.Sub(r.receivedAt) > roundTrip:
	case r.receivedAt.Before(sentAt):
		pace.Sleep(t.ctx, roundTrip*3/2) // to the rival, the requests may seem to have crossed, so it may yield too
	case bytes.Compare(r.ID, own.ID) < 0:
		pace.Sleep(t.ctx, roundTrip)
	}
}

// addFirstEntry puts a new leader's first entry into its first append. Raft sends that append while it still stores
// the entry, and would lose a round trip.
func (t Transport) addFirstEntry(args *raft.AppendEntriesRequest) {
	deadline := time.Now().Add(t.options.HeartbeatTimeout / 20)
	for len(args.Entries) == 0 && args.PrevLogTerm < args.Term && time.Now().Before(deadline) {
		first := new(raft.Log)
		if t.options.Logs.GetLog(args.PrevLogEntry+1, first) == nil && first.Term == args.Term {
			args.Entries = append(args.Entries, first)
		} else if !pace.Sleep(t.ctx, time.Millisecond) {
			return
		}
	}
}
