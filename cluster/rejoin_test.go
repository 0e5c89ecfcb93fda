package cluster_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/cluster"
)

// allVote waits until the nodes are the voters, each at its own address, and agree on a write.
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

// Containers that are made anew get other addresses, or each other's.
func TestAllMembersMoveAtOnce(t *testing.T) {
	t.Parallel()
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
	// The third is away while another has its address, and finds nothing changed when it is back. The one that stays where it is has the
	// longer log, so it must find the other. Then it must not take that one's answers for the third's.
	list[0].stop()
	list[1].propose(createInstance("only-two-know", 1))
	move(a, c)
	move(b, c, a)

	// A name leads to the same process as the address did.
	s := followers(t, list)[0]
	s.stop()
	s.options.Advertise = strings.Replace(s.listen, "127.0.0.1", "localhost", 1)
	s.start()
	allVote(t, list)
}

// copied is a stopped node with a copy of this one's directory, and the operator's word that it may rejoin.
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
	t.Parallel()
	list := startAll(t, 3)
	allVote(t, list)
	original := list[2]
	moved, second := original.copied(), original.copied()
	moved.listen = freeAddress(t)
	moved.options.Advertise = moved.listen
	original.start()
	if err := moved.tryStart(); err == nil || !strings.Contains(err.Error(), "the original still answers") {
		t.Fatalf("beside the original: %v", err)
	}

	original.stop()
	moved.start()
	if files, err := filepath.Glob(filepath.Join(moved.options.DataDir, "audit", "*.jsonl")); err != nil || len(files) == 0 {
		t.Errorf("the audit trail is gone: %v", err)
	}
	eventually(t, "the operator has it back", func() error {
		if moved.node.Ready() == nil {
			return nil
		}
		return errors.Join(errors.New("not yet"), list[0].node.Replace(t.Context(), moved.options.ID, byOperator))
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
}

// A copy gives its log up only to a cluster that has a leader. If all were moved, one is recovered.
func TestAllDirectoriesAreMoved(t *testing.T) {
	t.Parallel()
	list := startAll(t, 3)
	allVote(t, list)
	list[0].propose(createInstance("before", 1))
	sameDigests(t, list)
	for i, s := range list {
		list[i] = s.copied()
	}
	// The one that stopped last has all that the others have.
	slices.Reverse(list)
	if err := list[0].tryStart(); err == nil || !strings.Contains(err.Error(), "is unchanged") {
		t.Fatalf("without a leader: %v", err)
	}
	if _, err := cluster.Recover(list[0].options); err != nil {
		t.Fatal(err)
	}
	// The only voter needs nobody's consent.
	list[0] = list[0].copied()
	for _, s := range list {
		s.start()
		s.ready()
	}
	allVote(t, list)
	if _, refused := list[2].node.View().Instance(1); refused != nil {
		t.Error(refused)
	}
}
