package sim

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// followers are the members that do not lead.
func (w *world) followers() (list []*site) {
	leader := w.leader()
	for _, s := range w.members() {
		if s != leader {
			list = append(list, s)
		}
	}
	return list
}

// propose has a node carry a command out.
func propose(t *testing.T, n *cluster.Node, most time.Duration, body *fsmpb.Body) error {
	t.Helper()
	c, err := fsm.NewCommand("operator", ulid.Make().String(), body)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), most)
	defer cancel()
	o, err := n.Propose(ctx, c)
	if err == nil && o.Refusal != nil {
		t.Fatalf("the command was rejected: %s", refusals.Detail(o.Refusal))
	}
	return err
}

// ready waits until a site says that it serves.
func (w *world) ready(t *testing.T, s *site, most time.Duration) {
	t.Helper()
	err := errors.New("it is down")
	for end := time.Now().Add(most); time.Now().Before(end) && err != nil; w.wait(10 * time.Millisecond) {
		if n := s.node(); n != nil {
			err = n.Ready()
		}
	}
	if err != nil {
		t.Fatalf("%s is not ready within %s: %v", s.id, most, err)
	}
}

// TestWritesGoOnWhenNodesAreRestarted: a follower was away for a while. Once it says that it is ready, others can be stopped: writes go on.
func TestWritesGoOnWhenNodesAreRestarted(t *testing.T) {
	for _, way := range []struct {
		name     string
		gone, is func(*world, *site)
	}{
		{"stopped", func(_ *world, s *site) { s.stop() }, func(_ *world, s *site) { s.start() }},
		{"cut off", func(w *world, s *site) {
			w.network.SetBlocked(true, between([]*site{s}, w.members(), true, true)...)
		}, func(w *world, s *site) {
			w.network.SetBlocked(false, between([]*site{s}, w.members(), true, true)...)
		}},
	} {
		t.Run(way.name, func(t *testing.T) {
			inWorld(t, func(*site, int) {}, func(t *testing.T, w *world, _ *client) {
				leader, others := w.leader(), w.followers()
				for range 2 * snapshotAfter { // so that a node has a state as soon as it is started
					if err := propose(t, leader.node(), time.Second, poolBody("p1", 1, false)); err != nil {
						t.Fatal(err)
					}
				}
				w.wait(2 * snapshotEvery)
				rest := others[1 : 1+w.nodes-(w.nodes/2+1)]
				for _, away := range []time.Duration{7 * time.Second, 32 * time.Second} { // after 32 s, Raft alone would wait for 9 s more
					way.gone(w, others[0])
					w.wait(away)
					if err := propose(t, leader.node(), time.Second, poolBody("p1", 1, false)); err != nil {
						t.Fatal(err)
					}
					way.is(w, others[0])
					w.ready(t, others[0], 5*time.Second)
					for _, s := range rest {
						s.stop()
					}
					if err := propose(t, leader.node(), time.Second, poolBody("p1", 2, false)); err != nil {
						t.Errorf("%s was away for %s and is ready, and a write takes longer than a second without %d others: %v",
							others[0].id, away, len(rest), err)
					}
					for _, s := range rest {
						s.start()
						w.ready(t, s, 5*time.Second)
					}
				}
			})
		})
	}
}

// TestCatchesUpOverASlowLink: a follower that missed 70 entries of 100 KB gets them at 10 Mbit/s, and is ready once it
// has them. Raft would send 64 at once, which takes five seconds, of two that a message has.
func TestCatchesUpOverASlowLink(t *testing.T) {
	const entries = 70
	inWorld(t, func(*site, int) {}, func(t *testing.T, w *world, _ *client) {
		leader, away := w.leader(), w.followers()[0]
		if err := propose(t, leader.node(), time.Second, &fsmpb.Body{Kind: &fsmpb.Body_CreateInstance{CreateInstance: &fsmpb.CreateInstance{
			Contract: "c", Name: "large", Allocation: []*fsmpb.Quantity{{Name: "primary", N: 1}},
		}}}); err != nil {
			t.Fatal(err)
		}
		list := leader.node().Status().View.Instances("c", 0, 100)
		serial := list[len(list)-1].Serial
		away.stop()
		for i := range entries {
			if err := propose(t, leader.node(), time.Second, largeBody(serial, i)); err != nil {
				t.Fatal(err)
			}
		}
		last := leader.node().Status().View.Index()
		w.network.SetBandwidth(away.id, 10e6/8)
		away.start()
		w.ready(t, away, 30*time.Second)
		if has := away.node().Status().View.Index(); has < last {
			t.Errorf("%s is ready with entry %d of %d", away.id, has, last)
		}
	})
}

// largeBody has a part of a staged list, of a tenth of a megabyte.
func largeBody(serial uint64, i int) *fsmpb.Body {
	const bytes, name = 100_000, 240
	accounts := make([]*fsmpb.ListedAccount, bytes/(name+20))
	for j := range accounts {
		accounts[j] = &fsmpb.ListedAccount{Name: fmt.Sprint(strings.Repeat("u", name), "-", i, "-", j), Area: "primary"}
	}
	return &fsmpb.Body{Kind: &fsmpb.Body_StageAccounts{StageAccounts: &fsmpb.StageAccounts{
		Serial: serial, Staging: fmt.Sprint("list-", i/10), Part: uint32(i%10 + 1), Accounts: accounts,
	}}}
}
