package raftconfig

import (
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

func TestConcurrentChangesAreAllKept(t *testing.T) {
	config, store := raft.DefaultConfig(), raft.NewInmemStore()
	config.LocalID, config.Logger = "a", hclog.NewNullLogger()
	_, transport := raft.NewInmemTransport("")
	plain, err := raft.NewRaft(config, new(raft.MockFSM), store, store, raft.NewInmemSnapshotStore(), transport)
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Shutdown()
	r := &Raft{Raft: plain}

	const rounds = 100_000
	var changes sync.WaitGroup
	changes.Go(func() {
		for n := range uint64(rounds) {
			err := r.SetCompaction(n, 2*n)
			if got := r.ReloadableConfig(); err != nil || got.SnapshotThreshold != n || got.TrailingLogs != 2*n {
				t.Errorf("the limits %d and %d were undone: %+v, %v", n, 2*n, got, err)
				return
			}
		}
	})
	changes.Go(func() {
		for n := range rounds {
			timeout := time.Minute + time.Duration(n)*time.Second
			r.SetElectionTimeout(timeout)
			r.CheckLeaderNow()
			got := r.ReloadableConfig()
			if got.ElectionTimeout != timeout || got.HeartbeatTimeout != config.HeartbeatTimeout {
				t.Errorf("the election timeout %s was undone: %+v", timeout, got)
				return
			}
		}
	})
	changes.Wait()
}
