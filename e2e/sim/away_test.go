package sim

import (
	"context"
	"errors"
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
	if testing.Short() {
		t.Skip("long: it restarts nodes in several ways")
	}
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
