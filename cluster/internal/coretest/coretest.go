// Package coretest gives the test of one part a core.Core without a node around it: no port, no other part, and Raft
// in memory.
package coretest

import (
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/leaderwatch"
	"github.com/licet/licet/cluster/internal/replica"
)

// ID is the id of the node that New returns.
const ID = "bordeaux"

// Voter returns a member that votes.
func Voter(id string) raft.Server {
	return raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(id)}
}

// Nonvoter returns a member that doesn't vote.
func Nonvoter(id string) raft.Server {
	return raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(id), Suffrage: raft.Nonvoter}
}

// New returns the Core of a voter with an empty state. Without other members it leads. The others never answer, so with
// voters among them there is no leader.
func New(t *testing.T, others ...raft.Server) *core.Core {
	t.Helper()
	c := core.New(core.Options{
		ID:           ID,
		Advertise:    ID,
		DataDir:      t.TempDir(),
		MaxClockSkew: time.Second,
		Log:          hclog.NewNullLogger(),
	})
	t.Cleanup(c.Cancel)
	c.Replica = replica.New(c.Clock.Steady, c.Fail)

	const timeout = 20 * time.Millisecond
	config := raft.DefaultConfig()
	config.LocalID = ID
	config.Logger = c.Log
	config.HeartbeatTimeout = timeout
	config.ElectionTimeout = timeout
	config.LeaderLeaseTimeout = timeout
	_, transport := raft.NewInmemTransport(ID)
	store := raft.NewInmemStore()
	r, err := raft.NewRaft(config, c.Replica, store, store, raft.NewInmemSnapshotStore(), transport)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := r.Shutdown().Error(); err != nil {
			t.Error(err)
		}
	})
	members := raft.Configuration{Servers: append([]raft.Server{Voter(ID)}, others...)}
	if err := r.BootstrapCluster(members).Error(); err != nil {
		t.Fatal(err)
	}
	if len(others) == 0 {
		<-r.LeaderCh()
	}
	c.Raft = r
	c.Logs = store
	c.Leader = leaderwatch.New(c.Ctx, r, c.LogLeaderChange)
	c.RunningRaft.Store(r)
	return c
}
