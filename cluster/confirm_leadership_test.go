package cluster_test

import (
	"slices"
	"testing"
)

// A follower's read request counts as one confirmation of leadership, if the follower is in the
// leader's term.
func TestWhoHasToSpeakForALeader(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	virtually(t, func(t *testing.T) {
		for nodes, alone := range map[int]int{3: 1, 5: 2} {
			list := startAll(t, nodes)
			leader := leaderOf(t, list)
			follower := list[(slices.Index(list, leader)+1)%nodes]
			for _, c := range []struct {
				asking string
				agrees bool
				want   int
			}{
				{"", false, alone},
				{follower.options.ID, true, alone - 1},
				{follower.options.ID, false, alone},
				{leader.options.ID, true, alone},
				{"nobody", true, alone},
			} {
				if got := leader.node.ConfirmationsNeeded(c.asking, c.agrees); got != c.want {
					t.Errorf("of %d nodes, %d have to speak for the leader when %q asks, agreeing %t; want %d", nodes,
						got, c.asking, c.agrees, c.want)
				}
			}
		}
	})
}

// Voters confirm the leader of their own term, but not that of an earlier one.
func TestVotersConfirmTheirLeaderAlone(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		leader := leaderOf(t, list)
		term := leader.node.Raft().CurrentTerm()
		eventually(t, "the followers are in the leader's term", func() error { return leader.node.Confirm(t.Context(), term) })
		if err := leader.node.Confirm(t.Context(), term-1); err == nil {
			t.Error("a leader of the term before is confirmed")
		}
		for _, s := range list {
			if s != leader {
				s.stop()
			}
		}
		if err := leader.node.Confirm(t.Context(), term); err == nil {
			t.Error("a leader is confirmed by nobody")
		}
	})
}
