package cluster_test

import (
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/licet/licet/cluster"
)

// recover makes a stopped node the only member.
func (s *site) recover() {
	s.t.Helper()
	if _, err := cluster.Recover(s.options); err != nil {
		s.t.Fatal(err)
	}
}

// stoppedApart returns a stopped cluster whose first node lacks the instance "last".
func stoppedApart(t *testing.T) []*site {
	t.Helper()
	list := startAll(t, 3)
	allVote(t, list)
	list[0].stop()
	list[1].ready()
	list[1].propose(createInstance("last", 1))
	sameDigests(t, list[1:])
	list[1].stop()
	list[2].stop()
	return list
}

// Two nodes that a recovery left behind are a majority of the former members.
func TestNodesLeftBehindStop(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := stoppedApart(t)
		survivor, others := list[0], list[1:]
		survivor.recover()
		for _, s := range others {
			s.start()
		}
		oneCluster(t, others)
		// They know neither its new address nor that it was recovered.
		survivor.listen = freeAddress(t)
		survivor.options.Advertise, survivor.options.Peers = survivor.listen, nil
		survivor.start()
		for _, s := range others {
			s.yields("was left behind")
		}
		survivor.ready()

		// They have a write that the survivor lacks, so they keep their logs.
		for _, s := range others {
			s.options.Policy.Rejoin, s.options.Peers = true, []string{survivor.listen}
			if err := s.tryStart(); err == nil || !strings.Contains(err.Error(), "ahead of the cluster's") {
				t.Errorf("%s rejoins: %v", s.options.ID, err)
			}
		}

		// The operator chooses again. The later recovery wins.
		better := others[0]
		better.recover()
		better.start()
		survivor.yields("was left behind")
		better.ready()
		if names := better.names(); !slices.Equal(names, []string{"last"}) {
			t.Errorf("there are %q", names)
		}
	})
}

// A left-behind node refuses to start if it can reach the recovered one. It may rejoin if its log
// has no extra entries.
func TestNodeLeftBehindRejoins(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := stoppedApart(t)
		behind, survivor := list[0], list[1]
		survivor.recover()
		survivor.start()
		survivor.ready()
		if err := behind.tryStart(); !errors.Is(err, cluster.ErrNotMember) || !strings.Contains(err.Error(), "was left behind") {
			t.Fatal(err)
		}
		behind.options.Policy.Rejoin = true
		behind.start()
		behind.bringBack(survivor)
		sameDigests(t, list[:2])

		// The rejoined node knows about the recovery, and tells others.
		survivor.stop()
		var cut atomic.Bool
		cut.Store(true)
		list[2].dialUnless(&cut)
		list[2].start()
		cut.Store(false)
		list[2].yields("was left behind")
	})
}
