package cluster_test

import (
	"context"
	"errors"
	"math"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cluster/internal/fitness"
	"github.com/licet/licet/internal/system/pace"
)

// slowStore takes six seconds for each of its next slowWrites.
type slowStore struct {
	memoryStore
	slowWrites atomic.Int64
}

func (s *slowStore) StoreLogs(entries []*raft.Log) error {
	if s.slowWrites.Add(-1) >= 0 {
		<-time.After(6 * time.Second)
	}
	return s.memoryStore.StoreLogs(entries)
}

func (s *slowStore) Get(key []byte) ([]byte, error) {
	value, _ := s.memoryStore.Get(key) // its error for a missing key would stop the node
	return value, nil
}

func isTooSlow(err error) bool { return err != nil && strings.Contains(err.Error(), "too slow") }

func isLeader(m cluster.Member) bool { return m.Leader && m.Healthy }

func TestSlowLeaderStepsAsideForAHealthyQuorum(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	for name, c := range map[string]struct {
		slowWrites [3]int64
		elections  uint64
	}{
		"the leader": {[3]int64{99, 0, 0}, 1},
		"a hiccup":   {[3]int64{1, 0, 0}, 0},
		"two nodes":  {[3]int64{99, 99, 0}, 0},
		"all nodes":  {[3]int64{99, 99, 99}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			virtually(t, func(t *testing.T) { testSlowDisks(t, c.slowWrites, c.elections) })
		})
	}
}

func testSlowDisks(t *testing.T, slowWrites [3]int64, elections uint64) {
	list, disks := startWithDisks(t)
	preferred, witness := list[0], list[2]
	witness.propose(putContract(t, 1))
	sameDigests(t, list)
	term := witness.node.Status().Term

	for i, n := range slowWrites {
		disks[i].slowWrites.Store(n)
	}
	for range 3 {
		preferred.node.Raft().Barrier(0)
		pace.Sleep(t.Context(), 5*time.Second)
	}
	for _, wait := range []time.Duration{5 * time.Second, time.Minute} {
		pace.Sleep(t.Context(), wait)
		if got := witness.node.Status().Term - term; got != elections {
			t.Fatalf("%d elections after %s, want %d", got, wait, elections)
		}
	}
	witness.awaitMember(preferred, "the cause", func(m cluster.Member) bool {
		return (m.Cause == fitness.SlowDisk) == (slowWrites[0] > 1)
	})
	if _, _, err := preferred.node.Read(t.Context(), cluster.Consistency{}); isTooSlow(err) != (elections > 0) {
		t.Errorf("a read at the slow node ends with %v", err)
	}

	for i := range disks {
		disks[i].slowWrites.Store(0)
	}
	pace.Sleep(t.Context(), 20*time.Second)
	witness.awaitMember(preferred, "a recovery without any request", isLeader)
}

func TestSlowLeaderBehindABrokenLink(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	const leader, near, far = 0, 1, 2
	for name, c := range map[string]struct {
		broken    [2]int
		slow      []int
		elections uint64
	}{
		"it reaches one of a healthy quorum": {[2]int{leader, far}, nil, 1},
		"the node that it reaches is slow":   {[2]int{leader, far}, []int{near}, 0},
		"the other node is slow":             {[2]int{leader, far}, []int{far}, 0},
		"the others don't reach each other":  {[2]int{near, far}, nil, 0},
	} {
		t.Run(name, func(t *testing.T) {
			virtually(t, func(t *testing.T) {
				list, disks := startWithDisks(t)
				list[near].propose(putContract(t, 1))
				sameDigests(t, list)
				term := list[near].node.Status().Term

				for _, i := range c.slow {
					list[i].slowDown(&disks[i], list[leader])
				}
				list[c.broken[0]].setCut(t, true, list[c.broken[1]])
				pace.Sleep(t.Context(), 10*time.Second)
				list[leader].slowDown(&disks[leader], list[leader])

				for _, wait := range []time.Duration{5 * time.Second, 2 * time.Minute} {
					pace.Sleep(t.Context(), wait)
					if got := list[near].node.Status().Term - term; got != c.elections {
						t.Fatalf("%d elections after %s, want %d", got, wait, c.elections)
					}
				}
				if c.elections > 0 {
					list[far].propose(putContract(t, 2))
				}
			})
		})
	}
}

func TestOnlyUnbrokenHealthEarnsPromotion(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list, spare := joiners(t, 1, 2)
		leader, joiner := list[0], spare[0]
		leader.node.SetPolicy(cluster.Policy{Stabilisation: 20 * time.Second})
		for i, step := range []func(){joiner.start, joiner.stop, joiner.start} {
			step()
			pace.Sleep(t.Context(), 15*time.Second)
			if voters := leader.node.Sample().Voters; voters != 1 {
				t.Fatalf("%d voters after step %d, want 1", voters, i)
			}
		}
		eventually(t, "the promotion", joiner.voter)
	})
}

func TestJoinerIsReadyOnceItVotes(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list, spare := joiners(t, 1, 3)
		joiner, replica := spare[0], spare[1]
		list[0].node.SetPolicy(cluster.Policy{Stabilisation: 15 * time.Second})
		replica.options.Nonvoter = true
		joiner.start()
		replica.start()

		replica.ready()
		eventually(t, "the joiner serves", joiner.node.CanServe)
		joiner.propose(putContract(t, 1))
		if err := joiner.node.Ready(); codeOf(err) != cluster.NotReady {
			t.Errorf("before its promotion, the joiner's readiness is %v", err)
		}

		joiner.ready()
		if err := joiner.voter(); err != nil {
			t.Error(err)
		}
	})
}

func TestNodeBehindNATIsHealthy(t *testing.T) {
	virtually(t, func(t *testing.T) {
		s := sites(t, 1)[0]
		s.options.Dial = func(context.Context, string) (net.Conn, error) { return nil, errors.New("no route") }
		s.start()
		s.awaitMember(s, "a healthy node", isLeader)
	})
}

// startWithDisks starts three nodes whose disks a test can slow down. The first node leads.
func startWithDisks(t *testing.T) ([]*site, *[3]slowStore) {
	list, disks := sites(t, 3), new([3]slowStore)
	for i, s := range list {
		disks[i].InmemStore = raft.NewInmemStore()
		s.options.OpenStore = func() (cluster.Store, error) { return &disks[i], nil }
		s.options.Policy.PreferredSites = []string{"bordeaux"}
		s.start()
	}
	list[2].awaitMember(list[0], "the preferred leader", isLeader)
	return list, disks
}

// slowDown makes a follower's disk slow for good, and waits until the leader knows.
func (s *site) slowDown(disk *slowStore, leader *site) {
	disk.slowWrites.Store(math.MaxInt64)
	s.t.Cleanup(func() { disk.slowWrites.Store(0) })
	for range 2 {
		leader.node.Raft().Barrier(0)
		pace.Sleep(s.t.Context(), 6*time.Second)
	}
	leader.awaitMember(s, "a slow disk", func(m cluster.Member) bool { return m.Cause == fitness.SlowDisk })
}

func TestChangesOfMembersNeedHealthyVoters(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	for _, fate := range []string{"dead", "stolen"} {
		t.Run(fate, func(t *testing.T) {
			virtually(t, func(t *testing.T) { testChangesWithSlowVoter(t, fate) })
		})
	}
}

func testChangesWithSlowVoter(t *testing.T, fate string) {
	list, disks := startWithDisks(t)
	leader, slow, other := list[0], list[1], list[2]
	leader.propose(putContract(t, 1))
	slow.slowDown(&disks[1], leader)

	ctx := t.Context()
	for change, err := range map[string]error{
		"remove":            other.node.RemoveMember(ctx, other.options.ID, byOperator),
		"a follower leaves": other.node.Leave(ctx, byOperator),
		"the leader leaves": leader.node.Leave(ctx, byOperator),
		"transfer":          other.node.TransferLeadership(ctx, slow.options.ID, byOperator),
	} {
		if codeOf(err) != cluster.MemberRefused || !strings.Contains(err.Error(), "lyon has a slow disk") {
			t.Errorf("%s: got %v, want a rejection that names the slow disk", change, err)
		}
	}

	remove := slow.node.RemoveMemberByForce
	if fate == "dead" {
		other.stop()
		remove = leader.node.RemoveMember
		if err := leader.node.RemoveMemberByForce(ctx, slow.options.ID, byOperator); err == nil {
			t.Fatal("force has removed a voter without which nothing can be committed")
		}
	}
	if err := remove(ctx, other.options.ID, byOperator); codeOf(err) == cluster.MemberRefused {
		t.Fatalf("the %s node was not removed: %v", fate, err)
	}
	if voters := leader.node.Sample().Voters; voters != 2 {
		t.Errorf("%d voters remain, want 2", voters)
	}
}
