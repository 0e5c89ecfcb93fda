package cluster_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/licet/licet/cluster"
)

// wipe moves the data directory away, and returns its new path.
func (s *site) wipe() (disk string) {
	s.t.Helper()
	disk = s.options.DataDir + ".old"
	if err := os.Rename(s.options.DataDir, disk); err != nil {
		s.t.Fatal(err)
	}
	return disk
}

// saysLost returns nil once a node reports that it has lost its data, and says what to do.
func (s *site) saysLost() error {
	var fault *cluster.Error
	if err := s.node.Ready(); !errors.As(err, &fault) ||
		!strings.Contains(fault.Next(), "licet cluster replace "+s.options.ID) {
		return fmt.Errorf("it says %w", err)
	}
	return nil
}

// A voter restarts with an empty disk but the same configuration and certificate. It waits for an
// operator's permission, and then rejoins as a new member with the same id. The old disk is refused
// from then on.
func TestLostDiskIsReplacedInOneStep(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		order := followers(t, list)
		lyon, other, leader := order[0], order[1], order[2]
		leader.propose(putContract(t, 30))
		lyon.stop()
		former := lyon.wipe()
		lyon.start()
		eventually(t, "it says what to do", lyon.saysLost)
		_, err := lyon.node.Propose(t.Context(), command(t, createInstance("a", 1)))
		if codeOf(err) != cluster.NotReady || !strings.Contains(err.Error(), "has lost its data") {
			t.Errorf("a write through it: %v", err)
		}
		if _, _, err := lyon.node.Read(t.Context(), cluster.Consistency{Stale: true}); codeOf(err) != cluster.NotReady {
			t.Errorf("a read through it: %v", err)
		}
		if _, err := lyon.node.Handle(
			"ann",
			"r",
			0,
		); err == nil ||
			!strings.Contains(err.Error(), "has lost its data") {
			t.Errorf("a checkout through it: %v", err)
		}
		if err := other.node.ReplaceMember(t.Context(), lyon.options.ID, byOperator); err != nil {
			t.Fatal(err)
		}
		eventually(t, "it votes again", lyon.voter)
		lyon.propose(createInstance("b", 1))
		sameDigests(t, list)
		if err := leader.node.TransferLeadership(t.Context(), lyon.options.ID, byOperator); err != nil {
			t.Fatal(err)
		}
		eventually(t, "it can lead", func() error {
			if role := lyon.node.Status().Role; role != cluster.Leader {
				return fmt.Errorf("it is %s", role)
			}
			return nil
		})
		other.propose(createInstance("c", 1))
		index := lyon.node.Status().View.Index()
		lyon.stop()
		lyon.start()
		lyon.ready()
		if now := lyon.node.Status().View.Index(); now < index {
			t.Errorf("it had come to %d and is at %d", index, now)
		}

		lyon.stop()
		later := lyon.insert(former)
		if _, err := lyon.open(); !errors.Is(err, cluster.ErrNotMember) ||
			!strings.Contains(err.Error(), "was replaced") {
			t.Errorf("with the former disk: %v", err)
		}
		if err := os.RemoveAll(lyon.options.DataDir); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(later, lyon.options.DataDir); err != nil {
			t.Fatal(err)
		}
		lyon.start()
		lyon.ready()
		lyon.propose(createInstance("d", 1))
		sameDigests(t, list)
	})
}

// insert swaps another disk in as the data directory, and returns the path of the previous one.
func (s *site) insert(disk string) string {
	s.t.Helper()
	kept := s.options.DataDir + ".kept"
	if err := errors.Join(os.Rename(s.options.DataDir, kept), os.Rename(disk, s.options.DataDir)); err != nil {
		s.t.Fatal(err)
	}
	return kept
}

// A node starts on a replaced disk while no other node is reachable. It must not vote or
// acknowledge entries for its replacement, and it stops as soon as it learns of it.
func TestFormerDiskIsNotHeard(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := sites(t, 3)
		var alone atomic.Bool
		for _, s := range list {
			s.start()
		}
		oneCluster(t, list)
		order := followers(t, list)
		lyon, behind, leader := order[0], order[1], order[2]
		leader.propose(putContract(t, 30))
		lyon.stop()
		former := lyon.wipe()
		lyon.start()
		if err := leader.node.ReplaceMember(t.Context(), lyon.options.ID, byOperator); err != nil {
			t.Fatal(err)
		}
		eventually(t, "it votes again", lyon.voter)
		allVote(t, list)
		behind.stop()
		leader.ready()
		leader.propose(createInstance("acknowledged", 1))
		lyon.stop()
		leader.stop()

		lyon.insert(former)
		log := new(lines)
		lyon.options.Log = debugLog(log)
		alone.Store(true)
		lyon.dialUnless(&alone)
		lyon.start()
		behind.start()
		eventually(t, "it is asked for votes", func() error {
			if behind.node.Status().Leader != "" {
				t.Fatal("a former disk helped to elect a leader")
			}
			if n := len(log.with("meant for another node")); n < 4 {
				return fmt.Errorf("%d times", n)
			}
			return nil
		})
		alone.Store(false)
		if err := lyon.failed(); !errors.Is(err, cluster.ErrNotMember) ||
			!strings.Contains(err.Error(), "was replaced") {
			t.Error(err)
		}
		lyon.stop()
		leader.start()
		leader.ready()
		behind.ready()
		if names := behind.names(); len(names) != 1 {
			t.Errorf("there are %q", names)
		}
	})
}

// An empty node with its own join token rejoins by itself, even after a removal. So a group of
// machines can shrink and grow with the same ids.
func TestTokenBringsANodeBack(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		order := followers(t, list)
		lyon, other, leader := order[0], order[1], order[2]
		leader.propose(putContract(t, 30))
		for _, lost := range []func(){
			func() { lyon.stop() },
			func() {
				if err := lyon.node.Leave(t.Context(), byOperator); err != nil {
					t.Fatal(err)
				}
				lyon.stop()
			},
		} {
			lost()
			if err := os.RemoveAll(lyon.options.DataDir); err != nil {
				t.Fatal(err)
			}
			lyon.options.JoinToken = ""
			lyon.start()
			eventually(t, "without a token it waits", lyon.saysLost)
			lyon.stop()
			token, _, err := other.node.SignJoinToken(lyon.options.ID, time.Hour)
			if err != nil {
				t.Fatal(err)
			}
			lyon.options.JoinToken = token
			lyon.start()
			eventually(t, "with it, it votes again", lyon.voter)
			lyon.propose(createInstance("a", 0))
			sameDigests(t, list)
		}
	})
}

// A node that was down when a member rejoined still accepts that member, because the others report
// it. The rejoined member may be the leader.
func TestNodeThatWasDownHearsWhoCameBack(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	virtually(t, func(t *testing.T) {
		list := startAll(t, 5)
		order := followers(t, list)
		lyon, down, leader := order[0], order[1], order[4]
		leader.propose(putContract(t, 30))
		if err := leader.node.RemoveMember(t.Context(), lyon.options.ID, byOperator); err != nil {
			t.Fatal(err)
		}
		endsAsNoMember(t, lyon)
		sameDigests(t, order[1:])
		eventually(t, "all know of the removal", func() error {
			if !down.node.Bars(lyon.options.ID) {
				return errors.New("not yet")
			}
			return nil
		})
		down.stop()
		if err := os.RemoveAll(lyon.options.DataDir); err != nil {
			t.Fatal(err)
		}
		lyon.start()
		if err := leader.node.ReplaceMember(t.Context(), lyon.options.ID, byOperator); err != nil {
			t.Fatal(err)
		}
		eventually(t, "it votes again", lyon.voter)
		if err := leader.node.TransferLeadership(t.Context(), lyon.options.ID, byOperator); err != nil {
			t.Fatal(err)
		}
		eventually(t, "it leads", func() error {
			if role := lyon.node.Status().Role; role != cluster.Leader {
				return fmt.Errorf("it is %s", role)
			}
			return nil
		})
		down.start()
		down.ready()
		down.propose(createInstance("a", 1))
		sameDigests(t, list)
	})
}

// At its old address, a replica needs no permission. At a new one, the operator's must count.
func TestReplicaIsReplacedAtANewAddress(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list, later := joiners(t, 1, 2)
		replica := later[0]
		replica.options.Nonvoter = true
		replica.start()
		replica.ready()
		replica.stop()
		replica.wipe()
		replica.listen = freeAddress(t)
		replica.options.Advertise = replica.listen
		replica.start()
		eventually(t, "it says what to do", replica.saysLost)
		if err := list[0].node.ReplaceMember(t.Context(), replica.options.ID, byOperator); err != nil {
			t.Fatal(err)
		}
		replica.ready()
	})
}
