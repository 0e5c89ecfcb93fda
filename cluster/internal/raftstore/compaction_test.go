package raftstore

import (
	"errors"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"

	"github.com/licet/licet/cluster/internal/raftconfig"
	"github.com/licet/licet/internal/system/pace"
)

type memoryDatabase struct{ *raft.InmemStore }

func (memoryDatabase) Stats() bbolt.Stats { return bbolt.Stats{} }
func (memoryDatabase) Close() error       { return nil }

// sizedState is a state machine whose snapshots have a given number of bytes.
type sizedState struct{ atomic.Int64 }

func (s *sizedState) Apply(*raft.Log) any                 { return nil }
func (s *sizedState) Restore(io.ReadCloser) error         { return nil }
func (s *sizedState) Snapshot() (raft.FSMSnapshot, error) { return s, nil }
func (s *sizedState) Release()                            {}
func (s *sizedState) Persist(sink raft.SnapshotSink) error {
	_, err := sink.Write(make([]byte, s.Load()))
	return err
}

func TestLogIsCompactedByItsBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		check := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		dir, db, state := t.TempDir(), memoryDatabase{raft.NewInmemStore()}, new(sizedState)
		config := raft.DefaultConfig()
		config.LocalID, config.Logger, config.TrailingLogs = "a", hclog.NewNullLogger(), 100
		config.SnapshotInterval = time.Second
		address, transport := raft.NewInmemTransport("")
		members := raft.Configuration{Servers: []raft.Server{{ID: "a", Address: address}}}
		check(raft.BootstrapCluster(config, db, db, raft.NewInmemSnapshotStore(), transport, members))
		var behind atomic.Bool
		start := func() *raftconfig.Raft {
			snapshots, err := OpenSnapshots(dir, config.Logger, check)
			check(err)
			storage, err := Prepare(New(db, check), snapshots, behind.Load)
			check(err)
			r, err := storage.NewRaft(config, state, transport)
			check(err)
			<-r.LeaderCh()
			return r
		}
		r := start()
		defer func() { check(r.Shutdown().Error()) }()
		entry := make([]byte, markBytes-entryOverhead)
		write := func(what string, entries int, wantKept uint64) {
			t.Helper()
			for range entries {
				check(r.Apply(entry, 0).Error())
			}
			pace.Sleep(t.Context(), 3*config.SnapshotInterval) // in virtual time
			first, firstErr := db.FirstIndex()
			last, lastErr := db.LastIndex()
			check(errors.Join(firstErr, lastErr))
			if kept := last - first + 1; kept != wantKept {
				t.Errorf("%s: the log has %d entries, want %d", what, kept, wantKept)
			}
		}
		write("within the budget", 60, 62) // Raft has added two
		check(r.Shutdown().Error())
		r = start()
		r.SetElectionTimeout(time.Minute)
		write("a restart forgets nothing", 10, 65)
		if got := r.ReloadableConfig().ElectionTimeout; got != time.Minute {
			t.Errorf("a compaction has changed the election timeout to %s", got)
		}
		write("the next snapshot is not due", 63, 128)
		behind.Store(true)
		write("a member is behind", 70, 128)
		behind.Store(false)
		state.Store(40 << 20)
		write("a large state has a larger budget", 64, 80)
		write("and fewer snapshots", 79, 159)
	})
}
