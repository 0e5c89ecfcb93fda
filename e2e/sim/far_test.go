package sim

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
)

// slowestLine is 1 Mbit/s, in bytes per second.
const slowestLine = 125_000

// apart gives the nodes their default timeouts, and a round trip between any two of them.
func apart(roundTrip time.Duration) func(*site, int) {
	return func(s *site, _ int) {
		s.world.load.heartbeat = time.Second
		s.world.electionTimeout = 2 * time.Second
		s.world.network.SetLatency(s.id, roundTrip/4)
	}
}

// failOver cuts the leader's power, and returns how long it takes until another node commits a write.
func (w *world) failOver(t *testing.T) time.Duration {
	t.Helper()
	old, other := w.leader(), w.followers()[0]
	links := between([]*site{old}, w.members(), true, true)
	w.network.SetBlocked(true, links...)
	old.crash(true)
	began := time.Now()
	for propose(t, other.node(), time.Minute, poolBody("p1", 1, false)) != nil {
		if time.Since(began) > time.Minute {
			t.Fatal("no write for a minute after the leader was lost")
		}
		w.wait(50 * time.Millisecond)
	}
	took := time.Since(began)
	w.network.SetBlocked(false, links...)
	old.start()
	w.ready(t, old, 30*time.Second)
	w.wait(5 * time.Second)
	return took
}

func TestFailoverTime(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it needs many elections")
	}
	for roundTrip, most := range map[time.Duration]time.Duration{
		0: 2 * time.Second, 300 * time.Millisecond: 4 * time.Second, 600 * time.Millisecond: 7 * time.Second,
	} {
		inWorld(t, apart(roundTrip), func(t *testing.T, w *world, _ *client) {
			var took []time.Duration
			for range 15 {
				took = append(took, w.failOver(t).Round(100*time.Millisecond))
			}
			slices.Sort(took)
			t.Log(roundTrip, took)
			if median := took[len(took)/2]; median > most {
				t.Errorf("the median failover at %s took %s, want at most %s", roundTrip, median, most)
			}
		})
	}
}

// At the longest round trip, with 1 % of all packets lost, a node joins, takes over, and keeps leading.
func TestFarSitesWork(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it tries many distances")
	}
	far := apart(600 * time.Millisecond)
	inWorld(t, far, func(t *testing.T, w *world, _ *client) {
		added, err := w.add("satellite")
		if err != nil {
			t.Fatal(err)
		}
		far(added, 0)
		added.start()
		w.ready(t, added, time.Minute)
		root := roles.Principal{Kind: roles.ByProcess, Role: roles.Root}
		for began := time.Now(); w.leader() != added; w.wait(5 * time.Second) {
			err := added.node().TransferLeadership(t.Context(), added.id, root)
			if time.Since(began) > time.Minute {
				t.Fatalf("the new node doesn't lead after a minute: %v", err)
			}
		}
		term := added.node().Status().Term
		var errs []error
		for range 50 {
			w.wait(5 * time.Second)
			n := w.followers()[0].node()
			_, _, err := n.Read(t.Context(), cluster.Consistency{})
			if err := errors.Join(err, propose(t, n, time.Minute, poolBody("p1", 1, false))); err != nil {
				errs = append(errs, err)
			}
		}
		// A request times out after 3 s here, which isn't enough if it loses three packets.
		if now := added.node().Status().Term; now != term || len(errs) > 1 {
			t.Errorf("term %d became %d, and these requests failed: %v", term, now, errs)
		}
	})
}

func TestIsolationIsNoticedAfterTenSeconds(t *testing.T) {
	inWorld(t, apart(20*time.Millisecond), func(t *testing.T, w *world, _ *client) {
		s := w.followers()[0]
		w.network.SetBlocked(true, between([]*site{s}, w.members(), true, true)...)
		w.wait(9 * time.Second)
		early := s.node().Status().IsolatedFor
		w.wait(1100 * time.Millisecond)
		if late := s.node().Status().IsolatedFor; early != 0 || late == 0 {
			t.Errorf("the node was isolated for %s after 9 s, and for %s after 10.1 s", early, late)
		}
	})
}

// What a follower has missed arrives within twice the time that its bytes need, and the leader stays.
func TestCatchesUpOverASlowLink(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it sends a large state")
	}
	for name, c := range map[string]struct {
		entries, bytes int
		trailingLogs   uint64
	}{
		"large entries": {40, 100_000, 10_000},
		"small entries": {4000, 350, 10_000},
		"a snapshot":    {2 * snapshotAfter, 30_000, 1},
	} {
		t.Run(name, func(t *testing.T) {
			ready := func(s *site, i int) {
				apart(0)(s, i)
				flawless(s, i)
				s.world.trailingLogs = c.trailingLogs
			}
			inWorld(t, ready, func(t *testing.T, w *world, _ *client) {
				leader, away := w.leader().node(), w.followers()[0]
				away.stop()
				stageAccounts(t, leader, c.entries, c.bytes)
				w.wait(2 * snapshotEvery)
				before := leader.Status()
				w.network.SetBandwidth(away.id, slowestLine)
				w.network.SetLatency(away.id, 300*time.Millisecond)
				away.start()
				began := time.Now()
				needed := time.Duration(c.entries*c.bytes) * time.Second / slowestLine
				const handshakes = 5 * time.Second
				w.ready(t, away, 2*needed+handshakes)
				after := away.node().Status()
				if after.View.Index() < before.View.Index() || after.Term != before.Term ||
					time.Since(began) < needed/2 {
					t.Errorf("after %s, the node is ready with entry %d of %d, in term %d after %d",
						time.Since(began), after.View.Index(), before.View.Index(), after.Term, before.Term)
				}
			})
		})
	}
}

// stageAccounts writes entries of about so many bytes. The last 120 also stay in the state.
func stageAccounts(t *testing.T, n *cluster.Node, entries, bytes int) {
	t.Helper()
	create := &fsmpb.CreateInstance{
		Contract: "c", Name: "large", Allocation: []*fsmpb.Quantity{{Name: "primary", N: 1}},
	}
	body := &fsmpb.Body{Kind: &fsmpb.Body_CreateInstance{CreateInstance: create}}
	if err := propose(t, n, time.Second, body); err != nil {
		t.Fatal(err)
	}
	list := n.View().Instances("c", 0, 100)
	for i := range entries {
		part := &fsmpb.StageAccounts{Serial: list[len(list)-1].Serial, Staging: "list", Part: uint32(i%120 + 1)}
		for j := range bytes / 260 {
			name := fmt.Sprintf("%0240d-%d", i, j)
			part.Accounts = append(part.Accounts, &fsmpb.ListedAccount{Name: name, Area: "primary"})
		}
		body := &fsmpb.Body{Kind: &fsmpb.Body_StageAccounts{StageAccounts: part}}
		if err := propose(t, n, time.Second, body); err != nil {
			t.Fatal(err)
		}
	}
}

// On a long line, a write takes one round trip at the leader and up to two elsewhere, also beside others.
func TestFarWritesDoNotWaitForEachOther(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it sends many writes")
	}
	const roundTrip = 300 * time.Millisecond
	inWorld(t, apart(roundTrip), func(t *testing.T, w *world, _ *client) {
		w.network.SetLossless()
		w.wait(5 * time.Second)
		var writes sync.WaitGroup
		for range 200 {
			for trips, s := range []*site{w.leader(), w.followers()[0]} {
				most := time.Duration(trips+1)*roundTrip + roundTrip/2
				writes.Go(func() {
					if err := propose(t, s.node(), most, poolBody("p1", 1, false)); err != nil {
						t.Errorf("a write at %s took more than %s: %v", s.id, most, err)
					}
				})
			}
			w.wait(7 * time.Millisecond)
		}
		writes.Wait()
	})
}

// Heartbeats get stuck behind a transfer. A leader that needs this follower keeps its term, unless the silence lasts.
func TestTransferCostsNoLeader(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it needs many elections")
	}
	inWorld(t, apart(300*time.Millisecond), func(t *testing.T, w *world, _ *client) {
		leader, followers := w.leader(), w.followers()
		slow := followers[0]
		slow.stop()
		w.network.SetLossless()
		stageAccounts(t, leader.node(), 50, 100_000)
		w.network.SetBandwidth(slow.id, slowestLine)
		slow.start()
		w.wait(5 * time.Second)
		for _, s := range followers[1 : 1+w.nodes/2] {
			s.crash(false)
		}
		links := between([]*site{slow}, w.members(), true, true)
		for _, silence := range []time.Duration{4 * time.Second, 9 * time.Second} {
			w.network.SetBlocked(true, links...)
			w.wait(silence)
			if leads := w.leader() == leader; leads != (silence < 5*time.Second) {
				t.Errorf("after %s of silence, the leader still leads: %t", silence, leads)
			}
			w.network.SetBlocked(false, links...)
			w.wait(2 * time.Second)
		}
	})
}
