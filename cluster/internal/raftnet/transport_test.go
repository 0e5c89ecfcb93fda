package raftnet

import (
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/raftconfig"
)

// refusing is a log store that rejects writes while broken is set.
type refusing struct {
	*raft.InmemStore
	broken atomic.Bool
}

func (r *refusing) StoreLogs(logs []*raft.Log) error {
	if r.broken.Load() {
		return errors.New("the disk is broken")
	}
	return r.InmemStore.StoreLogs(logs)
}

// plainRaft starts a bare Raft node on a Transport. Its pipelines hold only three messages, so they
// get stuck quickly.
func plainRaft(t *testing.T, id string) (*raft.Raft, *refusing, raft.Server) {
	t.Helper()
	config := &raft.NetworkTransportConfig{
		MaxPool:         3,
		MaxRPCsInFlight: 3,
		Timeout:         time.Minute,
		Logger:          hclog.NewNullLogger(),
	}
	tcp, err := raft.NewTCPTransportWithConfig("127.0.0.1:0", nil, config)
	if err != nil {
		t.Fatal(err)
	}
	c := raft.DefaultConfig()
	c.LocalID, c.Logger, c.CommitTimeout = raft.ServerID(id), config.Logger, time.Millisecond
	logs := &refusing{InmemStore: raft.NewInmemStore()}
	trans := wrap(tcp, Options{
		HeartbeatTimeout: c.HeartbeatTimeout,
		Stopped:          t.Context().Done(),
		Logs:             logs,
		DialAddress:      plainAddress,
	})
	r, err := raft.NewRaft(c, nowhere{}, trans.Logs(), logs, raft.NewInmemSnapshotStore(), trans)
	if err != nil {
		t.Fatal(err)
	}
	trans.Attach(&raftconfig.Raft{Raft: r})
	t.Cleanup(func() {
		if t.Failed() {
			// Don't wait for the shutdown, because stuck replication never ends.
			r.Shutdown()
			return
		}
		if err := errors.Join(r.Shutdown().Error(), trans.Close()); err != nil {
			t.Error(err)
		}
	})
	return r, logs, raft.Server{ID: c.LocalID, Address: tcp.LocalAddr()}
}

// nowhere is a state machine that stores nothing.
type nowhere struct{}

func (nowhere) Apply(*raft.Log) any                 { return nil }
func (nowhere) Snapshot() (raft.FSMSnapshot, error) { return nil, errors.New("no state") }
func (nowhere) Restore(io.ReadCloser) error         { return nil }

// A follower that rejected appends for a while catches up afterwards. With Raft's own pipelines it
// would stay behind for ever (hashicorp/raft #612).
func TestRejectedAppendsDoNotEndReplication(t *testing.T) {
	t.Parallel()
	var all []*raft.Raft
	var logs []*refusing
	var servers []raft.Server
	for i := range 3 {
		r, l, s := plainRaft(t, fmt.Sprint("node-", i))
		all, logs, servers = append(all, r), append(logs, l), append(servers, s)
	}
	if err := all[0].BootstrapCluster(raft.Configuration{Servers: servers}).Error(); err != nil {
		t.Fatal(err)
	}
	leader := 0
	await(t, "a leader", func() bool {
		for i, r := range all {
			if r.State() == raft.Leader {
				leader = i
				return true
			}
		}
		return false
	})
	follower := logs[(leader+1)%3]
	for range 20 {
		follower.broken.Store(true)
		for range 50 {
			if err := all[leader].Apply([]byte("x"), 0).Error(); err != nil {
				t.Fatal(err)
			}
		}
		follower.broken.Store(false)
		want := all[leader].LastIndex()
		await(t, fmt.Sprintf("the follower has the log up to %d", want), func() bool {
			has, err := follower.LastIndex()
			return err == nil && has >= want
		})
	}
}

// sink is a pipeline that counts the messages sent.
type sink struct {
	raft.AppendPipeline
	sent int
}

func (*sink) Consumer() <-chan raft.AppendFuture { return make(chan raft.AppendFuture, 1) }

func (s *sink) AppendEntries(*raft.AppendEntriesRequest, *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	s.sent++
	return nil, nil
}

// An unchanged append is not repeated for a while. Anything new is sent
// at once.
func TestNoticesThatSayNothingNew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		to := &sink{}
		p := &pipeline{
			AppendPipeline: to,
			line:           new(line),
			repeatInterval: 50 * time.Millisecond,
			pauseWhileIdle: func(_, _ uint64) bool { return false },
		}
		entry := []*raft.Log{{Index: 8, Term: 2}}
		for _, step := range []struct {
			what  string
			after time.Duration
			args  raft.AppendEntriesRequest
			sent  bool
		}{
			{"the first one", 0, raft.AppendEntriesRequest{Term: 2, PrevLogEntry: 7, PrevLogTerm: 2, LeaderCommitIndex: 7}, true},
			{
				"the same", 10 * time.Millisecond, raft.AppendEntriesRequest{
					Term: 2, PrevLogEntry: 7, PrevLogTerm: 2, LeaderCommitIndex: 7,
				}, false,
			},
			{
				"an entry", 0, raft.AppendEntriesRequest{
					Term: 2, PrevLogEntry: 7, PrevLogTerm: 2, LeaderCommitIndex: 7, Entries: entry,
				}, true,
			},
			{
				"the same entry again", 0, raft.AppendEntriesRequest{
					Term: 2, PrevLogEntry: 7, PrevLogTerm: 2, LeaderCommitIndex: 7, Entries: entry,
				}, true,
			},
			{
				"that it was sent", 10 * time.Millisecond, raft.AppendEntriesRequest{
					Term: 2, PrevLogEntry: 8, PrevLogTerm: 2, LeaderCommitIndex: 7,
				}, true,
			},
			{"that it is committed", 0, raft.AppendEntriesRequest{Term: 2, PrevLogEntry: 8, PrevLogTerm: 2, LeaderCommitIndex: 8}, true},
			{
				"the same, too soon", 20 * time.Millisecond, raft.AppendEntriesRequest{
					Term: 2, PrevLogEntry: 8, PrevLogTerm: 2, LeaderCommitIndex: 8,
				}, false,
			},
			{
				"the same, too soon again", 10 * time.Millisecond, raft.AppendEntriesRequest{
					Term: 2, PrevLogEntry: 8, PrevLogTerm: 2, LeaderCommitIndex: 8,
				}, false,
			},
			{
				"the same, after a while", 40 * time.Millisecond, raft.AppendEntriesRequest{
					Term: 2, PrevLogEntry: 8, PrevLogTerm: 2, LeaderCommitIndex: 8,
				}, true,
			},
			{"another term", 0, raft.AppendEntriesRequest{Term: 3, PrevLogEntry: 8, PrevLogTerm: 2, LeaderCommitIndex: 8}, true},
		} {
			<-time.After(step.after)
			before := to.sent
			if _, err := p.AppendEntries(&step.args, nil); err != nil {
				t.Fatal(err)
			}
			if sent := to.sent > before; sent != step.sent {
				t.Errorf("%s: sent %v, want %v", step.what, sent, step.sent)
			}
		}
	})
}

func await(t *testing.T, what string, condition func() bool) {
	t.Helper()
	deadline, tick := time.NewTimer(30*time.Second), time.NewTicker(time.Millisecond)
	defer deadline.Stop()
	defer tick.Stop()
	for !condition() {
		select {
		case <-tick.C:
		case <-deadline.C:
			t.Fatal("not within 30 s: " + what)
		}
	}
}

// plainAddress is for transports without certificates.
func plainAddress(_ raft.ServerID, address raft.ServerAddress) raft.ServerAddress { return address }
