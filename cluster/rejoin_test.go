package cluster_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/licet/licet/cluster"
)

// allVote waits until all nodes are voters at their own addresses, and have applied the same write.
func allVote(t *testing.T, list []*site) {
	t.Helper()
	for _, s := range list {
		eventually(t, s.options.ID+" votes at its address", func() error {
			if m, err := memberOf(t, list[0], s); err != nil || !m.Voter || m.Address != s.options.Advertise {
				return fmt.Errorf("%+v: %w", m, err)
			}
			return s.node.Ready()
		})
	}
	list[0].propose(putContract(t, 30))
	sameDigests(t, list)
}

// Recreated containers get new addresses, or each other's.
func TestAllMembersMoveAtOnce(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		move := func(addresses ...string) {
			t.Helper()
			for _, s := range list {
				s.stop()
			}
			for i, address := range addresses {
				list[i].listen, list[i].options.Advertise, list[i].options.Peers = address, address, addresses
				list[i].start()
			}
			allVote(t, list[:len(addresses)])
		}
		a, b, c := freeAddress(t), freeAddress(t), freeAddress(t)
		move(a, b, c)
		move(b, c, a)
		// The third node is down while another uses its address, and finds nothing changed when it
		// returns. The node that stays in place has the longer log, so it must find the one that moved.
		// It must not mistake that node's replies for the third's.
		list[0].stop()
		list[1].propose(createInstance("only-two-know", 1))
		move(a, c)
		move(b, c, a)

		// The new host name leads to the same process as the old address.
		s := followers(t, list)[0]
		s.stop()
		s.options.Advertise = strings.Replace(s.listen, "127.0.0.1", "localhost", 1)
		s.start()
		allVote(t, list)
	})
}

// copied stops the node. It returns a stopped node with a copy of the directory and Policy.Rejoin
// set.
func (s *site) copied() *site {
	s.t.Helper()
	s.stop()
	next := *s
	next.options.DataDir, next.options.Policy.Rejoin = s.t.TempDir(), true
	if err := os.CopyFS(next.options.DataDir, os.DirFS(s.options.DataDir)); err != nil {
		s.t.Fatal(err)
	}
	return &next
}

func TestCopyAndOriginalNeverBothVote(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		allVote(t, list)
		original := list[2]
		moved, second := original.copied(), original.copied()
		moved.listen = freeAddress(t)
		moved.options.Advertise = moved.listen
		original.start()
		if err := moved.tryStart(); err == nil || !strings.Contains(err.Error(), "the original node is still running") {
			t.Fatalf("beside the original: %v", err)
		}

		original.stop()
		moved.start()
		if files, err := filepath.Glob(
			filepath.Join(moved.options.DataDir, "audit", "*.jsonl"),
		); err != nil ||
			len(files) == 0 {
			t.Errorf("the audit trail is gone: %v", err)
		}
		eventually(t, "the operator has it back", func() error {
			if moved.node.Ready() == nil {
				return nil
			}
			return errors.Join(
				errors.New("not yet"),
				list[0].node.ReplaceMember(t.Context(), moved.options.ID, byOperator),
			)
		})
		list[2] = moved
		allVote(t, list)
		if err := original.tryStart(); !errors.Is(err, cluster.ErrNotMember) {
			t.Errorf("the original: %v", err)
		}
		moved.stop()
		if err := second.tryStart(); !errors.Is(err, cluster.ErrNotMember) {
			t.Errorf("another copy: %v", err)
		}
	})
}

// startTogether starts copies, which wait for each other.
func startTogether(t *testing.T, list []*site) {
	t.Helper()
	errs := make([]error, len(list))
	var starting sync.WaitGroup
	for i, s := range list {
		starting.Go(func() { s.node, errs[i] = s.open() })
		t.Cleanup(s.stop)
	}
	starting.Wait()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// If most directories are moved, all nodes keep their data, and none needs to be readmitted.
func TestMostDirectoriesAreMoved(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	t.Parallel()
	for name, moved := range map[string]int{"all": 3, "two of three": 2} {
		t.Run(name, func(t *testing.T) {
			virtually(t, func(t *testing.T) {
				list := stoppedApart(t)
				for i, s := range list[:moved] {
					list[i] = s.copied()
					list[i].options.Policy.RequireJoinToken = true
				}
				if err := os.Remove(filepath.Join(list[1].options.DataDir, "LOCK")); err != nil {
					t.Fatal(err)
				}
				startTogether(t, list)
				allVote(t, list)
				if names := list[0].names(); !slices.Equal(names, []string{"last"}) {
					t.Errorf("there are %q", names)
				}
			})
		})
	}
}

// Two copies are older than their originals. Although they are a majority, they must not outvote
// the longer log.
func TestOlderCopiesDoNotCutTheLongestLog(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		allVote(t, list)
		older := []*site{list[0].copied(), list[1].copied()}
		list[0].start()
		list[1].start()
		oneCluster(t, list)
		list[2].propose(createInstance("last", 1))
		sameDigests(t, list)
		list[0].stop()
		list[1].stop()
		longest := list[2].copied()
		// With these timeouts, Raft alone would let this node stand for election last.
		longest.options.HeartbeatTimeout, longest.options.ElectionTimeout = 4*time.Second, 4*time.Second
		list = append(older, longest)
		startTogether(t, list)
		oneCluster(t, list)
		if names := list[0].names(); !slices.Equal(names, []string{"last"}) {
			t.Errorf("there are %q", names)
		}
	})
}

// A copy gives up its log only to a leader whose log is at least as long.
func TestCopyKeepsALongerLog(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := stoppedApart(t)
		shorter, longer := list[0].copied(), list[1].copied()
		if err := longer.tryStart(); err == nil || !strings.Contains(err.Error(), "is unchanged") ||
			!strings.Contains(err.Error(), "no response from bordeaux, paris") {
			t.Fatalf("without a leader: %v", err)
		}
		shorter.recover()
		// The only voter can use a copied directory without asking anyone.
		shorter = shorter.copied()
		shorter.start()
		shorter.ready()
		if err := longer.tryStart(); err == nil || !strings.Contains(err.Error(), "ahead of the cluster's") {
			t.Fatalf("beside a shorter log: %v", err)
		}
		kept, err := cluster.Inspect(longer.options.DataDir, 0)
		if err != nil || len(kept.View.Instances("themis", 0, 10)) != 1 {
			t.Errorf("its log is gone: %v", err)
		}
	})
}
