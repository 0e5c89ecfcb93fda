package reader

import (
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/replica"
)

// Confirmed leadership is not enough for a read if this node hasn't opened the term. A node that
// lost leadership and was re-elected may have missed the writes in between.
func TestProofOfAnotherTerm(t *testing.T) {
	r, _ := loneRaft(t)
	rd := &Reader{core: &core.Core{Options: core.Options{ID: loneID}, Raft: r, Logs: raft.NewInmemStore(), Replica: replica.New(time.Now, func(error) {})}}
	rd.core.RunningRaft.Store(r)
	term := r.CurrentTerm()
	for opened, served := range map[uint64]bool{0: false, term - 1: false, term: true} {
		rd.core.LeadsTerm.Store(opened)
		_, err := rd.leaderIndex(t.Context(), "", 0)
		if served != (err == nil) || err != nil && err.Kind != failure.NotLeader {
			t.Errorf("with term %d opened and term %d proved: %v", opened, term, err)
		}
	}
}

const loneID = "bordeaux"

// loneRaft starts an in-memory Raft that leads a single-node cluster.
func loneRaft(t *testing.T) (*raft.Raft, raft.ServerAddress) {
	t.Helper()
	c := raft.DefaultConfig()
	c.LocalID = loneID
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = 50*time.Millisecond, 50*time.Millisecond, 50*time.Millisecond
	c.Logger = hclog.NewNullLogger()
	address, trans := raft.NewInmemTransport("")
	store, snapshots := raft.NewInmemStore(), raft.NewInmemSnapshotStore()
	r, err := raft.NewRaft(c, replica.New(time.Now, func(error) {}), store, store, snapshots, trans)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := r.Shutdown().Error(); err != nil {
			t.Error(err)
		}
	})
	if err := r.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: c.LocalID, Address: address}}}).Error(); err != nil {
		t.Fatal(err)
	}
	<-r.LeaderCh()
	return r, address
}
