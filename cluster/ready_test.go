package cluster_test

import (
	"slices"
	"testing"
	"time"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/e2e/sim/network"
)

func TestOnlyNodeWaitsForNoLeaderAfterRestart(t *testing.T) {
	virtually(t, func(t *testing.T) {
		only := startAll(t, 1)[0]
		only.propose(putContract(t, 30))
		only.stop()

		began := time.Now()
		only.start()
		eventually(t, "the node serves", only.node.Ready)
		if took := time.Since(began); took >= only.options.HeartbeatTimeout {
			t.Errorf("the node is ready after %s of virtual time", took)
		}
	})
}

// After a restart of all nodes, the new leader's first appends have no commit index yet. A follower
// that became ready then would reject the tokens that were created after its snapshot.
func TestRestartedNodeIsReadyOnlyWithItsWholeLog(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		list[0].propose(putContract(t, 30))
		sameDigests(t, list)
		for _, s := range list {
			if err := s.node.Raft().Snapshot().Error(); err != nil {
				t.Fatal(err)
			}
		}
		written := list[0].propose(createInstance("after-the-snapshot", 1)).Index
		sameDigests(t, list)

		// Slow links keep the leader's first entry uncommitted for a while.
		simulated, _ := networks.Load(t)
		for _, s := range list {
			s.stop()
			simulated.(*network.Network).SetLatency(s.listen, 20*time.Millisecond)
		}
		for _, s := range list {
			s.start()
		}
		eventually(t, "all nodes serve", func() (notReady error) {
			for _, s := range list {
				if err := s.node.Ready(); err != nil {
					notReady = err
				} else if index := s.node.Status().View.Index(); index < written {
					t.Fatalf("%s is ready at entry %d, although entry %d was acknowledged", s.options.ID, index, written)
				}
			}
			return notReady
		})
	})
}

func TestNodeRestartedWithoutAQuorumSaysSo(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		for _, s := range list {
			s.stop()
		}
		list[0].start()
		if err := list[0].node.Ready(); codeOf(err) != cluster.NoLeader {
			t.Errorf("got %v, want no_leader", err)
		}
	})
}

// E5: a desktop that misses the list at its checkout may never learn that one of its addresses was a member's.
func TestReadyNodeListsItself(t *testing.T) {
	virtually(t, func(t *testing.T) {
		only := startAll(t, 1)[0]
		if urls, _ := only.node.Endpoints(); !slices.Equal(urls, []string{"http://bordeaux"}) {
			t.Errorf("the node is ready, and lists %q", urls)
		}
	})
}
