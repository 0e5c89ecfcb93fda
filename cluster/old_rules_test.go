package cluster_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/rules"
)

// poseAsOlderRelease makes a node announce a version with revision 4 of the rules, until it restarts.
func poseAsOlderRelease(s *site) {
	var lacks []string
	for revision := rules.Revision5; revision <= rules.Newest; revision++ {
		lacks = append(lacks, fmt.Sprint("rules ", revision))
	}
	s.node.Announce([]int32{createKind}, append(lacks, newField), fsm.SnapshotVersion)
}

// wantUpgradeAdvice checks that a node refuses requests because of its old data, and names a node to upgrade.
func wantUpgradeAdvice(s, outdated *site) error {
	ctx := s.t.Context()
	_, _, read := s.node.Read(ctx, cluster.Consistency{})
	_, _, stale := s.node.Read(ctx, cluster.Consistency{Stale: true})
	_, write := s.node.Propose(ctx, command(s.t, seatForAnn()))
	for _, err := range []error{s.node.Ready(), read, stale, write} {
		fault, ok := errors.AsType[*cluster.Error](err)
		if !ok || fault.Kind != cluster.NotReady || !strings.Contains(fault.Detail, "revision 4 of the rules") ||
			!strings.Contains(fault.Next(), outdated.options.ID+" (version 0.0.1-old)") {
			return fmt.Errorf("a request came to: %w", err)
		}
	}
	return nil
}

// D7: a quorum of upgraded nodes adopts the newest rules before it serves, with the right counts. A node that stays
// down with its old version holds nothing back, and follows when it is upgraded.
func TestOldDataNeedsOnlyAQuorum(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := underRevisionFour(t)
		leader := leaderOf(t, list)
		leader.commit(limitOfTwo()) // revision 4 doesn't count Ann's seats against it
		late, other := followersOf(list, leader)[0], followersOf(list, leader)[1]
		upgraded := []*site{leader, other}
		poseAsOlderRelease(late)
		for _, s := range upgraded {
			eventually(t, s.options.ID+" says what to do", func() error { return wantUpgradeAdvice(s, late) })
		}

		before := leader.node.Status().LastIndex
		for _, s := range []*site{late, other, leader} {
			s.stop()
			s.options.Metrics = nil
			// The files have the trail of the state that underRevisionFour has replaced.
			if err := os.RemoveAll(filepath.Join(s.options.DataDir, "audit")); err != nil {
				t.Fatal(err)
			}
		}
		for _, s := range upgraded {
			s.start()
		}
		for _, s := range upgraded {
			s.ready()
			if got := s.node.View().Rules(); got != rules.Newest {
				t.Errorf("%s serves revision %d", s.options.ID, got)
			}
		}
		wantAnnAtHerLimit(t, other)
		if o := other.propose(putSettings(200_000)); o.Refusal != nil {
			t.Errorf("a field that %s lacks came to %v", late.options.ID, o)
		}
		awaitSnapshots(t, upgraded, before+1)

		late.start()
		late.ready()
		sameDigests(t, list)
	})
}

// D7: without a quorum of upgraded nodes, a leader writes nothing, and gives way to a node that can serve the old data.
func TestUpgradedMinorityStepsAside(t *testing.T) {
	// This runs in real time, because virtual time stands still while Hold blocks a node. So it also runs alone, or the
	// other tests could starve its leader.
	list := underRevisionFour(t)
	leader := leaderOf(t, list)
	upgraded, other := followersOf(list, leader)[0], followersOf(list, leader)[1]
	poseAsOlderRelease(leader)
	poseAsOlderRelease(other)
	// The others only pose, and would adopt the rules if they led. So they apply nothing more.
	t.Cleanup(leader.node.Hold())
	t.Cleanup(other.node.Hold())
	before := upgraded.node.Status()

	if err := leader.node.Raft().LeadershipTransferToServer(upgraded.node.Server()).Error(); err != nil {
		t.Fatal(err)
	}
	eventually(t, "an older node leads again", func() error {
		if s := upgraded.node.Status(); s.Term < before.Term+2 || s.Leader == "" || s.Leader == s.ID {
			return fmt.Errorf("%q leads term %d", s.Leader, s.Term)
		}
		return nil
	})
	if err := wantUpgradeAdvice(upgraded, other); err != nil {
		t.Error(err)
	}
	if v := upgraded.node.View(); v.Term() == before.Term+1 {
		t.Errorf("the upgraded node has written entry %d", v.Index())
	}
}
