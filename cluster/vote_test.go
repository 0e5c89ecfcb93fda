package cluster

import (
	"errors"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// TestOneVoteATerm: a voter votes for one candidate in a term, also if it is started again meanwhile. Otherwise two nodes could lead in the same
// term, each with a majority (Ongaro's thesis, 3.4).
func TestOneVoteATerm(t *testing.T) {
	const address = raft.ServerAddress("voter")
	dir, servers := t.TempDir(), []raft.Server{{ID: "voter", Address: address}, {ID: "first", Address: "first"}, {ID: "second", Address: "second"}}
	for _, of := range []struct {
		start string
		asks  []string
		votes []bool
	}{
		{"the first start", []string{"first", "second", "first"}, []bool{true, false, true}},
		{"the second start", []string{"second", "first"}, []bool{false, true}},
	} {
		_, trans := raft.NewInmemTransport(address)
		stop := startVoter(t, dir, trans, servers)
		for i, candidate := range of.asks {
			_, from := raft.NewInmemTransportWithTimeout(raft.ServerAddress(candidate), time.Minute)
			from.Connect(address, trans)
			request := &raft.RequestVoteRequest{
				RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(candidate), Addr: []byte(candidate)},
				Term:      5, LastLogIndex: 1, LastLogTerm: 1,
			}
			var reply raft.RequestVoteResponse
			if err := from.RequestVote("voter", address, request, &reply); err != nil {
				t.Fatal(err)
			}
			if reply.Granted != of.votes[i] {
				t.Errorf("after %s: the vote for the %s candidate of a term: %t", of.start, candidate, reply.Granted)
			}
		}
		stop()
	}
}

// A voter that was away while a member was added or promoted votes for it: it may be the only one with the whole log.
func TestVotesForMembersThatItMissed(t *testing.T) {
	for _, candidate := range []string{"added", "promoted"} {
		r, wire := loneVoter(t, stalling{InmemStore: raft.NewInmemStore()}, raft.Server{ID: "promoted", Address: "promoted", Suffrage: raft.Nonvoter})
		from := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(candidate), Addr: []byte(candidate)}
		var would raft.RequestPreVoteResponse
		var does raft.RequestVoteResponse
		err := errors.Join(
			wire.RequestPreVote("voter", "voter", &raft.RequestPreVoteRequest{RPCHeader: from, Term: 2, LastLogIndex: r.LastIndex() + 1, LastLogTerm: 1}, &would),
			wire.RequestVote("voter", "voter", &raft.RequestVoteRequest{RPCHeader: from, Term: 2, LastLogIndex: r.LastIndex() + 1, LastLogTerm: 1}, &does))
		if err != nil || !would.Granted || !does.Granted {
			t.Errorf("the member that was %s: pre-vote %t, vote %t, %v", candidate, would.Granted, does.Granted, err)
		}
	}
}

// startVoter starts Raft on the store of a data directory. It is patient enough never to stand for election itself.
func startVoter(t *testing.T, dir string, trans raft.Transport, servers []raft.Server) (stop func()) {
	t.Helper()
	s, err := openStore(dir, func(err error) { t.Error(err) })
	if err != nil {
		t.Fatal(err)
	}
	c := raft.DefaultConfig()
	c.LocalID, c.Logger = "voter", hclog.NewNullLogger()
	c.HeartbeatTimeout, c.ElectionTimeout = time.Hour, time.Hour
	snapshots := raft.NewDiscardSnapshotStore()
	if last, err := s.LastIndex(); err != nil {
		t.Fatal(err)
	} else if last == 0 {
		if err := raft.BootstrapCluster(c, s, s, snapshots, trans, raft.Configuration{Servers: servers}); err != nil {
			t.Fatal(err)
		}
	}
	r, err := raft.NewRaft(c, newReplica(time.Now, func(error) {}), s, s, snapshots, trans)
	if err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := r.Shutdown().Error(); err != nil {
			t.Error(err)
		}
		if err := s.bolt.Close(); err != nil {
			t.Error(err)
		}
	}
}
