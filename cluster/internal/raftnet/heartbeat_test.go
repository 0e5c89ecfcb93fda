package raftnet

import (
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/raftconfig"
)

// loop is an in-memory network on which every address leads back to the caller.
type loop struct{ conns chan net.Conn }

func (l loop) Addr() net.Addr { return &net.UnixAddr{Name: "voter"} }
func (l loop) Close() error   { close(l.conns); return nil }

func (l loop) Accept() (net.Conn, error) {
	if conn, open := <-l.conns; open {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (l loop) Dial(raft.ServerAddress, time.Duration) (net.Conn, error) {
	near, far := net.Pipe()
	l.conns <- far
	return near, nil
}

// stalling is a store that blocks when a certain term is written.
type stalling struct {
	*raft.InmemStore
	term   uint64
	resume chan struct{}
}

func (s stalling) SetUint64(key []byte, value uint64) error {
	if s.resume != nil && value == s.term {
		<-s.resume
	}
	return s.InmemStore.SetUint64(key, value)
}

// loneVoter starts Raft on a Transport, through which the test acts as the other member. It never
// starts an election.
func loneVoter(t *testing.T, disk stalling, other raft.Server) (*raft.Raft, *raft.NetworkTransport) {
	t.Helper()
	return loneVoterWith(t, Options{}, disk, other)
}

func loneVoterWith(t *testing.T, o Options, disk stalling, other raft.Server) (*raft.Raft, *raft.NetworkTransport) {
	t.Helper()
	r, trans := startLoneVoter(t, o, disk, other)
	return r, trans.NetworkTransport
}

func startLoneVoter(t *testing.T, o Options, disk stalling, other raft.Server) (*raft.Raft, Transport) {
	t.Helper()
	o.Logs, o.DialAddress = disk, plainAddress
	wire := raft.NewNetworkTransportWithLogger(loop{make(chan net.Conn)}, 0, time.Minute, hclog.NewNullLogger())
	trans := wrap(wire, o)
	snapshots := raft.NewInmemSnapshotStore()
	c := raft.DefaultConfig()
	c.LocalID, c.Logger, c.HeartbeatTimeout, c.ElectionTimeout = "voter", hclog.NewNullLogger(), time.Hour, time.Hour
	servers := []raft.Server{{ID: "voter", Address: "voter"}, other}
	founded := raft.BootstrapCluster(c, disk, disk, snapshots, trans, raft.Configuration{Servers: servers})
	r, err := raft.NewRaft(c, nowhere{}, disk, disk, snapshots, trans)
	if err := errors.Join(founded, err); err != nil {
		t.Fatal(err)
	}
	trans.Attach(&raftconfig.Raft{Raft: r})
	t.Cleanup(func() {
		if err := r.Shutdown().Error(); err != nil {
			t.Error(err)
		}
	})
	return r, trans
}

// A heartbeat for term 6 arrives while the vote for term 5 waits for the disk. If it overtook the
// vote, the node would end up in term 5 and accept entries from that term's leader. Heartbeats for
// the node's current term don't wait.
func TestHeartbeatsOvertakeNoVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := stalling{raft.NewInmemStore(), 5, make(chan struct{})}
		r, wire := loneVoter(t, disk, raft.Server{ID: "other", Address: "other"})
		other := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("other"), Addr: []byte("other")}
		beat := func(term uint64) bool {
			var reply raft.AppendEntriesResponse
			return wire.AppendEntries("voter", "voter", &raft.AppendEntriesRequest{RPCHeader: other, Term: term},
				&reply) == nil && reply.Success
		}

		go func() {
			vote := &raft.RequestVoteRequest{RPCHeader: other, Term: 5, LastLogIndex: 1, LastLogTerm: 1}
			if err := wire.RequestVote("voter", "voter", vote, &raft.RequestVoteResponse{}); err != nil {
				t.Error(err)
			}
		}()
		synctest.Wait()
		for i := range 5 {
			if !beat(1) {
				t.Errorf("heartbeat %d of the node's own term waited for the disk", i)
			}
		}
		var accepted atomic.Bool
		go func() { accepted.Store(beat(6)) }()
		synctest.Wait()
		close(disk.resume)
		synctest.Wait()
		if !accepted.Load() || r.CurrentTerm() != 6 || beat(5) {
			t.Errorf("the heartbeat of term 6 was accepted: %t; the node is in term %d", accepted.Load(), r.CurrentTerm())
		}

		<-time.After(time.Second)
		beat(6)
		synctest.Wait()
		if ago := time.Since(r.LastContact()); ago != 0 {
			t.Errorf("Raft last heard of its leader %s before the last heartbeat", ago)
		}
	})
}
