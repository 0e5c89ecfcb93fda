package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cluster/internal/fitness"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/internal/threshold"
)

// blockRaft stops Raft's main loop, while its heartbeats go on.
func blockRaft(leader *site) (release func()) {
	r, unread := leader.node.Raft(), make(chan raft.Observation)
	observer := raft.NewObserver(unread, true, func(o *raft.Observation) bool {
		_, isPeer := o.Data.(raft.PeerObservation)
		return isPeer
	})
	r.RegisterObserver(observer)
	r.AddNonvoter("nobody", "127.0.0.1:1", 0, 0)
	return func() {
		<-unread
		r.DeregisterObserver(observer)
	}
}

func (s *site) tryPropose(ctx context.Context, body *fsmpb.Body) error {
	c, err := fsm.NewCommand("operator", ulid.Make().String(), body)
	if err == nil {
		_, err = s.node.Propose(ctx, c)
	}
	return err
}

// keepWriting sends writes to a node until stop is called, and ignores what becomes of them.
func keepWriting(t *testing.T, s *site) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		for pace.Sleep(ctx, 100*time.Millisecond) {
			_ = s.tryPropose(ctx, putContract(t, 1))
		}
	}()
	return func() { cancel(); <-done }
}

func awaitOtherLeader(t *testing.T, witness, old *site) {
	t.Helper()
	eventually(t, "a write under another leader", func() error {
		if leader := witness.node.Status().Leader; leader == "" || leader == old.options.ID {
			return fmt.Errorf("the leader is %q", leader)
		}
		return witness.tryPropose(t.Context(), putContract(t, 1))
	})
}

func others(list []*site, except *site) (rest []*site) {
	for _, s := range list {
		if s != except {
			rest = append(rest, s)
		}
	}
	return rest
}

func TestStalledLeaderIsReplaced(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	test := func(block func(*site) func(), stopOne bool) func(*testing.T) {
		return func(t *testing.T) {
			list := startAll(t, 3)
			leader := leaderOf(t, list)
			rest := others(list, leader)
			leader.propose(putContract(t, 1))
			sameDigests(t, list)
			if stopOne {
				rest[1].stop()
			}

			release := sync.OnceFunc(block(leader))
			defer release()
			stop := keepWriting(t, leader)
			awaitOtherLeader(t, rest[0], leader)
			rest[0].awaitMember(leader, "the cause", func(m cluster.Member) bool { return m.Cause == fitness.Stalled })

			stop()
			release()
			rest[0].awaitMember(leader, "its recovery", func(m cluster.Member) bool { return m.Healthy })
		}
	}
	holdWriter := func(s *site) func() { return s.node.HoldWriter() }
	t.Run("Raft", func(t *testing.T) { virtually(t, test(blockRaft, false)) })
	t.Run("the writer", func(t *testing.T) { virtually(t, test(holdWriter, false)) })
	t.Run("the writer, with a node down", func(t *testing.T) { virtually(t, test(holdWriter, true)) })
	t.Run("the state machine", func(t *testing.T) {
		t.Parallel() // virtual time stands still while a goroutine waits for a mutex
		test(func(s *site) func() { return s.node.Hold() }, false)(t)
	})
}

// A command that takes long on all nodes is not the leader's fault.
func TestLongCommandMovesNoLeader(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	t.Parallel()
	list := startAll(t, 3)
	leader := leaderOf(t, list)
	sameDigests(t, list)
	term := leader.node.Raft().CurrentTerm()
	for _, s := range list {
		t.Cleanup(s.node.Hold())
	}

	t.Cleanup(keepWriting(t, leader))
	eventually(t, "a stall that would have been noticed", func() error {
		if delay := leader.node.OwnHealth().Delay; delay < threshold.Stall+3*fitness.Tick {
			return errors.New(delay.String())
		}
		return nil
	})
	if got := leader.node.Raft().CurrentTerm(); got != term {
		t.Errorf("the term has risen from %d to %d", term, got)
	}
}

// slowVoter takes a while for each write, as a disk does that needs two flushes for it.
type slowVoter struct {
	slowStore
	delay atomic.Int64
}

func (s *slowVoter) wait() { <-time.After(time.Duration(s.delay.Load())) }

func (s *slowVoter) StoreLogs(entries []*raft.Log) error {
	s.wait()
	return s.slowStore.StoreLogs(entries)
}

func (s *slowVoter) Set(key, value []byte) error {
	s.wait()
	return s.slowStore.Set(key, value)
}

func (s *slowVoter) SetUint64(key []byte, value uint64) error {
	s.wait()
	return s.slowStore.SetUint64(key, value)
}

func startSlowVoters(t *testing.T) ([]*site, map[*site]*slowVoter) {
	list, disks := sites(t, 3), map[*site]*slowVoter{}
	for _, s := range list {
		disk := new(slowVoter)
		disk.InmemStore, disks[s] = raft.NewInmemStore(), disk
		s.options.OpenStore = func() (cluster.Store, error) { return disk, nil }
		s.start()
	}
	return list, disks
}

// A follower that took each entry in a write of its own would be minutes behind when the cluster needs it.
func TestSlowFollowerKeepsUp(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	virtually(t, func(t *testing.T) {
		list, disks := startSlowVoters(t)
		leader := leaderOf(t, list)
		rest := others(list, leader)
		leader.propose(putContract(t, 1))
		disks[rest[0]].delay.Store(int64(2 * time.Second))

		stop := keepWriting(t, leader)
		pace.Sleep(t.Context(), time.Minute)
		stop()
		rest[1].stop()

		began := time.Now()
		leader.propose(putContract(t, 2))
		if took := time.Since(began); took > 10*time.Second {
			t.Errorf("a write took %s", took)
		}
	})
}

func TestSlowVotersElectALeader(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	for name, c := range map[string]struct {
		slow, behind int
		within       time.Duration
	}{
		"one is slow":                           {1, 0, time.Minute},
		"only the slow one has the whole log":   {1, 1, time.Minute},
		"both are slow, and may split the vote": {2, 0, 3 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			virtually(t, func(t *testing.T) {
				list, disks := startSlowVoters(t)
				leader := leaderOf(t, list)
				rest := others(list, leader)
				leader.propose(putContract(t, 1))
				sameDigests(t, list)
				if c.behind > 0 {
					rest[1].stop()
					leader.propose(putContract(t, 2))
				}

				for _, s := range rest[:c.slow] {
					disks[s].delay.Store(int64(2 * time.Second))
				}
				leader.stop()
				if c.behind > 0 {
					rest[1].start()
				}

				began := time.Now()
				for !rest[0].node.IsServing() && !rest[1].node.IsServing() {
					pace.Sleep(t.Context(), time.Second)
					if time.Since(began) > c.within {
						t.Fatalf("there is no leader after %s", c.within)
					}
				}
				t.Logf("a leader serves after %s", time.Since(began))
			})
		})
	}
}
