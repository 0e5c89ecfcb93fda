package cluster_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// wrongClock is a clock that tests control. ahead moves only the wall clock, and skipped moves both
// clocks.
type wrongClock struct{ ahead, skipped atomic.Int64 }

func (c *wrongClock) Now() (wall, steady time.Time) {
	now := time.Now().Add(time.Duration(c.skipped.Load()))
	return now.Add(time.Duration(c.ahead.Load())).Round(0), now
}

// near fails unless the state's clock is within a minute of the real time.
func near(t *testing.T, s *site) {
	t.Helper()
	if off := time.Since(s.node.Status().View.Clock().Wall()).Abs(); off > time.Minute {
		t.Fatalf("the state's clock on %s is off by %s", s.options.ID, off)
	}
}

// D3: a node whose clock is far from the others' does not lead.
func TestD3NodeWithAWrongClockDoesNotLead(t *testing.T) {
	t.Parallel()
	for name, ahead := range map[string]time.Duration{"ahead": time.Hour, "behind": -time.Hour} {
		t.Run(name, func(t *testing.T) {
			virtually(t, func(t *testing.T) {
				list := sites(t, 3)
				wrong := new(wrongClock)
				wrong.ahead.Store(int64(ahead))
				list[0].options.Clock = wrong // Bordeaux founds the cluster and is elected first.
				for _, s := range list {
					s.start()
				}
				oneCluster(t, list)
				for _, s := range list {
					s.propose(putContract(t, 30))
					near(t, s)
				}
				if leader := leaderOf(t, list); leader == list[0] {
					t.Fatal("the node with the wrong clock leads and writes")
				}
			})
		})
	}
}

// D3: a jump of the leader's clock never reaches the state.
func TestD3LeadersClockJumps(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := sites(t, 3)
		clocks := map[*site]*wrongClock{}
		for _, s := range list {
			clocks[s] = new(wrongClock)
			s.options.Clock = clocks[s]
			s.start()
		}
		oneCluster(t, list)
		list[0].propose(putContract(t, 30))
		jumped := leaderOf(t, list)
		clocks[jumped].ahead.Store(int64(24 * time.Hour))
		// The very next write detects the jump, and leadership moves to another node.
		eventually(t, "another node leads", func() error {
			c, err := fsm.NewCommand("operator", ulid.Make().String(), createInstance("x", 0))
			if err != nil {
				return err
			}
			_, err = jumped.node.Propose(t.Context(), c)
			if err != nil && codeOf(err) != cluster.ClockSkew && codeOf(err) != cluster.NoLeader {
				t.Fatalf("a write to the leader whose clock jumped: %v", err)
			}
			near(t, jumped)
			if s := jumped.node.Status(); s.Role == cluster.Leader {
				return fmt.Errorf("it still leads: %w", s.Fault)
			}
			return nil
		})
		for _, s := range list {
			s.propose(createInstance("after-"+s.options.ID, 1))
			near(t, s)
		}
	})
}

// endsIn loads a contract that ends after d.
func endsIn(t *testing.T, s *site, d time.Duration) {
	t.Helper()
	c := &signed.Contract{
		ID: "dated", Revision: 1, Customer: "ACME", Email: "a@example.org", Users: map[string]uint64{"primary": 30},
		Start: time.Unix(0, 0).UTC(), Expiry: time.Now().Add(d).UTC().Truncate(time.Second),
	}
	document, err := c.Sign(vendor)
	if err != nil {
		t.Fatal(err)
	}
	if o := s.propose(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}}); o.Refusal != nil {
		t.Fatalf("the command was rejected: %v", o.Refusal)
	}
}

// sharedClock starts three nodes with one clock. restart stops them all, and starts them again with
// the clock shifted.
func sharedClock(t *testing.T) (list []*site, clock *wrongClock, restart func(ahead time.Duration)) {
	t.Helper()
	list, clock = sites(t, 3), new(wrongClock)
	start := func() {
		for _, s := range list {
			s.options.Clock = clock
			s.start()
		}
		for _, s := range list {
			s.ready()
		}
	}
	start()
	return list, clock, func(ahead time.Duration) {
		for _, s := range list {
			s.stop()
		}
		clock.ahead.Store(int64(ahead))
		start()
	}
}

func setClock(forward bool) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_SetClock{SetClock: &fsmpb.SetClock{Forward: forward}}}
}

// timeIsAhead fails unless all nodes report that the cluster's time is ahead of their clocks by
// want.
func timeIsAhead(t *testing.T, list []*site, want time.Duration) {
	t.Helper()
	for _, s := range list {
		eventually(t, s.options.ID+" says how far the time is off", func() error {
			if got := s.node.Sample().TimeAhead; (got - want).Abs() > 5*time.Minute {
				return fmt.Errorf("by %s instead of %s", got, want)
			}
			return nil
		})
	}
}

// D2, D5: after all clocks were two hours ahead, leases keep running, and an operator can set the
// time back.
func TestD5TimeIsSetBack(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list, clock, restart := sharedClock(t)
		restart(2 * time.Hour)
		list[0].propose(putContract(t, 30))
		restart(0)
		timeIsAhead(t, list, 2*time.Hour)
		leaseTime := func() time.Duration {
			list[0].propose(putContract(t, 30))
			return time.Duration(leaderOf(t, list).node.View().Clock().LeaseMs()) * time.Millisecond
		}
		before := leaseTime()
		clock.skipped.Add(int64(2 * time.Second))
		if had := leaseTime() - before; had < time.Second {
			t.Errorf("leases have had %s of two seconds", had)
		}
		if done := list[1].propose(setClock(true)).GetClockSet(); done.FromMs != done.ToMs {
			t.Errorf("the time was set forward, although no jump was held back: %v", done)
		}
		list[1].propose(setClock(false))
		if had := leaseTime() - before; had < time.Second || had > 10*time.Minute {
			t.Errorf("across the setback, leases have had %s", had)
		}
		near(t, leaderOf(t, list))
		timeIsAhead(t, list, 0)
		sameDigests(t, list)
	})
}

// D3: a jump that would end a contract is held back for a day, or until an operator confirms it.
// The cluster keeps serving meanwhile.
func TestD3JumpThatEndsAContractIsHeldBack(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	t.Parallel()
	const year = 365 * 24 * time.Hour
	for name, believe := range map[string]func(*site, *wrongClock){
		"an operator": func(s *site, _ *wrongClock) { s.propose(setClock(true)) },
		"a day":       func(_ *site, c *wrongClock) { c.skipped.Add(int64(24 * time.Hour)) },
	} {
		t.Run(name, func(t *testing.T) {
			virtually(t, func(t *testing.T) {
				list, clock, restart := sharedClock(t)
				endsIn(t, list[0], year/2)
				restart(year)
				list[0].propose(setClock(false))
				list[0].propose(putContract(t, 30))
				near(t, leaderOf(t, list))
				timeIsAhead(t, list, -year)
				if off := time.Until(list[1].node.Wall()); off > time.Hour {
					t.Errorf("reads judge by a time that is %s ahead", off)
				}
				for _, s := range list {
					eventually(t, s.options.ID+" counts", s.node.CountsDoubt)
				}
				believe(list[0], clock)
				eventually(t, "the contract ends", func() error {
					if c, _ := list[0].node.View().Contract("dated"); !c.Contract.Ended {
						return fmt.Errorf("the time is %s", list[0].node.View().Clock().Wall())
					}
					return nil
				})
				timeIsAhead(t, list, 0)
			})
		})
	}
}

// D3: the cluster follows an outage of up to a week across a contract's end, but no longer one. Nor does it follow a
// jump under running nodes, even if they restart afterwards.
func TestD3OutageIsNoWrongClock(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	t.Parallel()
	const week = 7 * 24 * time.Hour
	for name, x := range map[string]struct{ jump, outage, held time.Duration }{
		"a week":   {outage: week},
		"too long": {outage: week + time.Hour, held: week + time.Hour},
		"a jump":   {jump: 10 * time.Hour, held: 10 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			virtually(t, func(t *testing.T) {
				list, clock, restart := sharedClock(t)
				endsIn(t, list[0], 6*time.Hour)
				if x.jump > 0 {
					clock.ahead.Store(int64(x.jump))
					for _, s := range list {
						eventually(t, s.options.ID+" counts", s.node.CountsDoubt)
					}
				}

				restart(x.jump + x.outage)
				list[0].propose(putContract(t, 30))
				timeIsAhead(t, list, -x.held)
				view := leaderOf(t, list).node.View()
				if c, _ := view.Contract("dated"); c.Contract.HasEnded(view.Clock()) != (x.held == 0) {
					t.Errorf("the cluster's time is %s", view.Clock().Wall())
				}
			})
		})
	}
}

// D2: the lease clock stands still while there is no leader, and no longer.
func TestD2LeaseClockStandsStillDuringAnOutage(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		list[0].propose(putContract(t, 30))
		before := leaderOf(t, list).node.Status().View.Clock()
		earliest := time.Now()
		for _, s := range list {
			s.stop()
		}
		down := time.Now()
		for _, s := range list {
			s.start()
		}
		up := time.Now()
		list[0].ready()
		list[0].propose(putContract(t, 30))
		latest := time.Now()
		view, _, err := list[0].node.Read(t.Context(), cluster.Consistency{})
		if err != nil {
			t.Fatal(err)
		}
		paused := time.Duration(view.Clock().PauseMs-before.PauseMs) * time.Millisecond
		// After a restart, the saved contact time can be up to contactSaveEvery old.
		if least, most := up.Sub(down), latest.Sub(earliest)+6*time.Second; paused < least || paused > most {
			t.Errorf("the lease clock stood still for %s; there was no leader for %s at least, %s at most", paused, least, most)
		}
		if view.Clock().LeaseMs() < before.LeaseMs() {
			t.Errorf("the lease clock went back from %d to %d", before.LeaseMs(), view.Clock().LeaseMs())
		}
	})
}

// D2: a leadership transfer barely pauses the lease clock.
func TestD2HandingOverIsNoOutage(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		list[0].propose(putContract(t, 30))
		sameDigests(t, list)
		old := leaderOf(t, list)
		before := old.node.Status().View.Clock()
		begun := time.Now()
		if err := old.node.TransferLeadership(t.Context(), "", byOperator); err != nil {
			t.Fatal(err)
		}
		for _, s := range list {
			s.propose(createInstance(s.options.ID, 1))
		}
		took := time.Since(begun)
		paused := time.Duration(list[0].node.Status().View.Clock().PauseMs-before.PauseMs) * time.Millisecond
		if paused > took+200*time.Millisecond {
			t.Errorf("the lease clock stood still for %s, although the change took %s in all", paused, took)
		}
	})
}

// D4, C5: an idle cluster writes nothing until a contract is due to end, and then ends it.
func TestD4ExpiryIsTheOnlyWriteOfAnIdleCluster(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		c := &signed.Contract{
			ID: "short", Revision: 1, Customer: "ACME", Email: "a@example.org", Users: map[string]uint64{"primary": 30},
			Start: time.Unix(0, 0).UTC(), Expiry: time.Now().Add(3 * time.Second).UTC().Truncate(time.Second),
		}
		document, err := c.Sign(vendor)
		if err != nil {
			t.Fatal(err)
		}
		o := list[0].propose(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}})
		if o.Refusal != nil {
			t.Fatalf("the command was rejected: %v", o.Refusal)
		}
		for _, s := range list {
			eventually(t, "the contract has ended on "+s.options.ID, func() error {
				status := s.node.Status()
				got, _ := status.View.Contract("short")
				if !got.Contract.Ended {
					return fmt.Errorf("it is in force at index %d", status.View.Index())
				}
				if status.View.Index() != o.Index+1 {
					t.Fatalf("%d writes since the contract came, instead of one", status.View.Index()-o.Index)
				}
				if late := status.View.Clock().Wall().Sub(c.Ends()); late < 0 || late > time.Second {
					t.Fatalf("it ended %s after its time", late)
				}
				return nil
			})
		}
		sameDigests(t, list)
	})
}

// D2, D3: a clock error within the allowed skew doesn't shorten leases. That holds when the
// leader's clock steps ahead, and when a new leader's clock is ahead of the old one's.
func TestD2SmallJumpsCostNoLeaseTime(t *testing.T) {
	virtually(t, func(t *testing.T) {
		const step = 3 * time.Second
		list := sites(t, 3)
		clocks := map[*site]*wrongClock{}
		for _, s := range list {
			clocks[s] = new(wrongClock)
			s.options.Clock, s.options.MaxClockSkew = clocks[s], 5*time.Second
			s.start()
		}
		oneCluster(t, list)
		// Start timing before the entry whose stamp is the baseline.
		began := time.Now()
		list[0].propose(putContract(t, 30))
		sameDigests(t, list)
		before := leaderOf(t, list).node.Status().View.Clock()
		check := func(after string) {
			t.Helper()
			list[0].propose(createInstance(after, 0))
			sameDigests(t, list)
			clock := list[0].node.Status().View.Clock()
			passed := time.Since(began)
			if lease := time.Duration(clock.LeaseMs()-before.LeaseMs()) * time.Millisecond; lease > passed+50*time.Millisecond {
				t.Errorf("after %s the lease clock went on by %s in %s", after, lease, passed)
			}
		}

		check("nothing")
		old := leaderOf(t, list)
		for _, s := range list {
			if s != old {
				clocks[s].ahead.Store(int64(step))
			}
		}
		if err := old.node.TransferLeadership(t.Context(), "", byOperator); err != nil {
			t.Fatal(err)
		}
		check("a-leader-ahead")
		clocks[old].ahead.Store(int64(step))
		clocks[leaderOf(t, list)].ahead.Store(int64(step + 2*time.Second))
		check("a-step-ahead")
		if wall := list[0].node.Status().View.Clock().Wall(); time.Until(wall) < step {
			t.Fatal("no clock was ahead: the test tests nothing")
		}
	})
}

func TestVitalsFollowAReloadedClockLimit(t *testing.T) {
	virtually(t, func(t *testing.T) {
		s := sites(t, 1)[0]
		s.start()
		s.node.SetMaxClockSkew(7 * time.Second)
		if got := s.node.Vitals().ClockLimit; got != 7*time.Second {
			t.Errorf("the clock limit is %v, want 7s", got)
		}
	})
}
