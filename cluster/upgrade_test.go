package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

const (
	// createKind is a command kind that the older node pretends not to know.
	createKind = 5
	// newField is a field that the older node pretends not to know.
	newField = "licet.fsm.v1.Settings.usage_limit"
)

// newestRules is the feature that the latest release lacks.
var newestRules = fmt.Sprint("rules ", rules.Newest)

// besidePreviousRelease creates a cluster in which old poses as the latest release until it restarts.
func besidePreviousRelease(t *testing.T) (list []*site, old *site) {
	t.Helper()
	list = sites(t, 3)
	old = list[0]
	old.start()
	old.node.Announce(nil, []string{newField, newestRules}, fsm.SnapshotVersion)
	for _, s := range list[1:] {
		s.start()
	}
	for _, s := range list {
		s.ready()
	}
	return list, old
}

// No node proposes a command that a voter can't read, and the refusal names that voter. This holds
// even while the voter is down, and after the other nodes restart.
func TestUpgradeGate(t *testing.T) {
	t.Parallel()
	list := startAll(t, 3)
	list[0].propose(putContract(t, 1000))
	leader := leaderOf(t, list)
	old, other := followersOf(list, leader)[0], followersOf(list, leader)[1]
	everybody := []*site{leader, old, other}
	old.node.Announce([]int32{createKind}, []string{newField}, fsm.SnapshotVersion-1)

	gated := func(t *testing.T, through ...*site) {
		t.Helper()
		for _, s := range through {
			eventually(t, "a kind is held back through "+s.options.ID, func() error {
				// A dry run uses this node's record of the members' features. A proposal uses the
				// leader's.
				if _, err := s.node.DryRun(t.Context(), command(t, createInstance("dry", 1))); codeOf(err) != cluster.Unsupported {
					return errors.New("a dry run came to " + fmt.Sprint(err))
				}
				return wantUnsupported(s, createInstance("held-back-"+s.options.ID, 1), old.options.ID, "0.0.1-old", "Body.create_instance")
			})
			if err := wantUnsupported(s, putSettings(200_000), old.options.ID, "Settings.usage_limit"); err != nil {
				t.Error(err)
			}
		}
	}
	t.Run("kinds and fields", func(t *testing.T) {
		gated(t, everybody...)
		before := leaderOf(t, list).node.Status().LastIndex
		gated(t, everybody...)
		if after := leaderOf(t, list).node.Status().LastIndex; after != before {
			t.Errorf("the log grew from %d to %d", before, after)
		}
	})
	t.Run("what all know passes", func(t *testing.T) {
		for _, s := range everybody {
			if o := s.propose(putSettings(0)); o.Refusal != nil {
				t.Errorf("%s rejected a command that all nodes know: %v", s.options.ID, refusals.Detail(o.Refusal))
			}
		}
	})
	t.Run("within a bulk", func(t *testing.T) {
		bulk := &fsmpb.Body{Kind: &fsmpb.Body_Bulk{Bulk: &fsmpb.Bulk{Items: []*fsmpb.Body{createInstance("bulk", 1)}}}}
		if err := wantUnsupported(leader, bulk, old.options.ID, "Body.create_instance"); err != nil {
			t.Error(err)
		}
	})
	t.Run("snapshots", func(t *testing.T) {
		err := leader.node.Raft().Snapshot().Error()
		if err == nil || !strings.Contains(err.Error(), old.options.ID) {
			t.Errorf("a snapshot that %s could not read: %v", old.options.ID, err)
		}
	})
	t.Run("while it is down", func(t *testing.T) {
		old.stop()
		gated(t, leader, other)
		if err := leader.node.TransferLeadership(t.Context(), other.options.ID, byOperator); err != nil {
			t.Fatal(err)
		}
		eventually(t, "another leader", func() error {
			if other.node.Status().Role != cluster.Leader {
				return fmt.Errorf("%s does not lead", other.options.ID)
			}
			return nil
		})
		gated(t, leader, other)
	})
	t.Run("after the others were started again", func(t *testing.T) {
		leader.stop()
		other.stop()
		leader.start()
		other.start()
		leader.ready()
		other.ready()
		gated(t, leader, other)
	})
	t.Run("until it is upgraded", func(t *testing.T) {
		old.start()
		old.ready()
		for _, s := range everybody {
			eventually(t, "a kind that all know passes through "+s.options.ID, func() error {
				_, err := s.node.Propose(t.Context(), command(t, createInstance("now-"+s.options.ID, 1)))
				return err
			})
		}
		if o := old.propose(putSettings(200_000)); o.Refusal != nil {
			t.Errorf("the command was rejected: %v", refusals.Detail(o.Refusal))
		}
		if err := leaderOf(t, everybody).node.Raft().Snapshot().Error(); err != nil {
			t.Error(err)
		}
		sameDigests(t, everybody)
	})
}

// A cluster that had an older member keeps the old rules until all members have been upgraded for a
// day. The count survives leader changes and restarts, and a wall clock jump can't shorten it.
func TestRulesAreAdoptedLater(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := sites(t, 3)
		clock := new(wrongClock)
		for _, s := range list {
			s.options.Clock = clock
		}
		old := list[0]
		old.start()
		old.node.Announce(nil, []string{newestRules}, fsm.SnapshotVersion)
		for _, s := range list[1:] {
			s.start()
		}
		for _, s := range list {
			s.ready()
		}
		notYet := func(why string) {
			t.Helper()
			eventually(t, "the leader asks the members", func() error { return leaderOf(t, list).node.AdoptRulesIfDue() })
			if got := leaderOf(t, list).node.View().Rules(); got != rules.OldestServed {
				t.Fatalf("rules %d were adopted %s", got, why)
			}
		}
		saved := func(least time.Duration) {
			t.Helper()
			for _, s := range list {
				eventually(t, s.options.ID+" has counted", func() error {
					if known := cluster.SavedRulesWait(s.options.DataDir); known < least {
						return fmt.Errorf("only %s", known)
					}
					return nil
				})
			}
		}
		clock.skipped.Add(int64(25 * time.Hour))
		notYet("that a voter does not know")
		old.stop()
		old.start()
		old.ready()
		saved(time.Millisecond)
		clock.skipped.Add(int64(23 * time.Hour))
		saved(23 * time.Hour)
		for _, s := range list {
			s.stop()
		}
		clock.ahead.Store(int64(48 * time.Hour))
		for _, s := range list {
			s.start()
		}
		for _, s := range list {
			s.ready()
		}
		notYet("after 23 hours and a jump of the wall clocks")
		for _, s := range list {
			eventually(t, s.options.ID+" counts again", func() error { return s.node.CountsRulesWait() })
		}
		clock.skipped.Add(int64(time.Hour))
		eventually(t, "the rules are adopted", func() error {
			if list[0].node.View().Rules() != rules.Newest {
				return errors.New("they are not")
			}
			return nil
		})
		sameDigests(t, list)
	})
}

// Only voters hold commands back. A non-voter stops by itself when it meets an unknown command.
func TestNonvoterHoldsNothingBack(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 1)
		list[0].propose(putContract(t, 1000))
		if err := list[0].node.Raft().AddNonvoter("quimper", "127.0.0.1:1", 0, 0).Error(); err != nil {
			t.Fatal(err)
		}
		list[0].node.Hear("quimper", []int32{createKind})
		if o := list[0].propose(createInstance("a", 1)); o.Refusal != nil {
			t.Errorf("the command was rejected: %v", refusals.Detail(o.Refusal))
		}
	})
}

func followersOf(list []*site, leader *site) []*site {
	var others []*site
	for _, s := range list {
		if s != leader {
			others = append(others, s)
		}
	}
	return others
}

func putSettings(usageLimit uint64) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{
		RequestTtlSeconds: 3600, RequestLimit: 250_000, UsageLimit: usageLimit,
	}}}}
}

func command(t testing.TB, body *fsmpb.Body) *fsmpb.Command {
	t.Helper()
	c, err := fsm.NewCommand("operator", t.Name()+fmt.Sprint(body), body)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// D7: after the last node's upgrade, neither a command for newer rules nor a field that the older version lacks ends
// the way back. Only finalising does, and only once all nodes are upgraded.
func TestOnlyFinalisingEndsTheWayBack(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list, old := besidePreviousRelease(t)
		if err := wantUnsupported(old, adoptRules(rules.Newest), old.options.ID); err != nil {
			t.Error(err)
		}

		old.stop()
		old.start()
		old.ready()
		newRules := putContract(t, 1000)
		newRules.GetPutContract().Rules = rules.Newest
		newFeatures := []*fsmpb.Body{newRules, putSettings(200_000)}
		for _, s := range list[1:] { // old has only posed as an older version, and remembers nothing of that
			for _, body := range newFeatures {
				eventually(t, "the command waits", func() error { return wantUnsupported(s, body, "finalised") })
				_, err := s.node.DryRun(t.Context(), command(t, body))
				fault, ok := errors.AsType[*cluster.Error](err)
				if !ok || !strings.Contains(fault.Next(), "finalise`") {
					t.Errorf("a dry run came to %v, want advice on finalising", err)
				}
			}
		}
		if o := old.propose(putSettings(0)); o.Refusal != nil || old.node.View().Rules() != rules.OldestServed {
			t.Errorf("an old command came to %v, under revision %d", o, old.node.View().Rules())
		}

		if at := old.node.Status().SnapshotIndex; at != 0 {
			t.Errorf("there is a snapshot at %d before finalising", at)
		}
		adoptedAt := old.propose(adoptRules(rules.Newest)).Index
		for _, body := range newFeatures {
			if o := old.propose(body); o.Refusal != nil || o.Rules != rules.Newest {
				t.Errorf("after finalising, %v came to %v", body, o)
			}
		}
		sameDigests(t, list)
		awaitSnapshots(t, list, adoptedAt)
	})
}

func awaitSnapshots(t *testing.T, list []*site, index uint64) {
	t.Helper()
	for _, s := range list {
		eventually(t, s.options.ID+" takes a snapshot", func() error {
			if at := s.node.Status().SnapshotIndex; at < index {
				return fmt.Errorf("the last one is at %d, before %d", at, index)
			}
			return nil
		})
	}
}

// wantUnsupported proposes a command, and expects an Unsupported error that contains the given words.
func wantUnsupported(s *site, body *fsmpb.Body, words ...string) error {
	c, err := fsm.NewCommand("operator", fmt.Sprintf("%s-%x", s.options.ID, len(body.String())), body)
	if err != nil {
		return err
	}
	_, err = s.node.Propose(context.Background(), c)
	if codeOf(err) != cluster.Unsupported {
		return errors.New(s.options.ID + ": the command came to " + fmt.Sprint(err))
	}
	for _, w := range words {
		if !strings.Contains(err.Error(), w) {
			return fmt.Errorf("%q is not in %q", w, err.Error())
		}
	}
	return nil
}

// After an upgrade, the members say whether it can be undone, and which command closed the way
// back. They still know after a restart.
func TestWayBack(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		leader := leaderOf(t, list)
		old := followersOf(list, leader)[0]
		closedBy := func(want string) {
			t.Helper()
			eventually(t, "the way back is closed by "+want, func() error {
				members, err := old.node.Members(t.Context())
				for _, m := range members {
					if r := m.Rollback; m.ID == leader.options.ID && r != nil && r.Version == "0.0.1-old" &&
						r.Blocker == want {
						return nil
					}
				}
				return fmt.Errorf("%+v: %w", members, err)
			})
		}
		old.node.Announce(nil, []string{newField}, fsm.SnapshotVersion)
		closedBy("")
		old.stop()
		old.start()
		leader.propose(putContract(t, 1000))
		closedBy("")
		eventually(t, "the new field can be used", func() error {
			_, err := leader.node.Propose(t.Context(), command(t, putSettings(200_000)))
			return err
		})
		const reason = "a change (put settings) used a feature that the older version lacks"
		closedBy(reason)
		leader.stop()
		leader.start()
		closedBy(reason)
	})
}
