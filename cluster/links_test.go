package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/e2e/sim/network"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/internal/system/pace"
)

func networkOf(t *testing.T) *network.Network {
	simulated, _ := networks.Load(t)
	return simulated.(*network.Network)
}

func (s *site) setCut(t *testing.T, cut bool, others ...*site) {
	for _, other := range others {
		link := network.Link{From: s.listen, To: other.listen}
		networkOf(t).SetBlocked(cut, link, network.Link{From: link.To, To: link.From})
	}
}

// awaitMember waits until this node's view of another member meets a condition.
func (s *site) awaitMember(other *site, what string, condition func(cluster.Member) bool) {
	s.t.Helper()
	eventually(s.t, what, func() error {
		list, err := s.node.Members(s.t.Context())
		if slices.ContainsFunc(list, func(m cluster.Member) bool { return m.ID == other.options.ID && condition(m) }) {
			return nil
		}
		return errors.Join(err, fmt.Errorf("%s shows %+v", s.options.ID, list))
	})
}

func TestEveryNodeKnowsOfABrokenLink(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	virtually(t, func(t *testing.T) {
		list := followers(t, startAll(t, 3))
		a, b := list[0], list[1]
		a.setCut(t, true, b)
		for _, s := range list {
			s.awaitMember(b, "a healthy member with one broken link", func(m cluster.Member) bool {
				return slices.Equal(m.Links.GetUnreachable(), []string{a.options.ID}) && m.Healthy
			})
		}
		if !a.node.PartitionGrace().IsReachable(t.Context(), b.node.HomeNodeName()) { // S5
			t.Error("the site could be marked as down, although the leader reaches it")
		}
		b.stop()
		a.awaitMember(b, "a stopped member keeps only its site", func(m cluster.Member) bool {
			return m.Links == nil && !m.Healthy && m.Site == b.options.Site
		})
	})
}

func TestNodeThatCannotForwardIsNotReady(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := sites(t, 3)
		var firewalled sync.Map
		for _, s := range list {
			s.options.Dial = func(ctx context.Context, to string) (net.Conn, error) {
				if _, blocked := firewalled.Load(s); blocked {
					return nil, errors.New("the firewall allows no outgoing connections")
				}
				return dialFrom(t, s.listen)(ctx, to)
			}
			s.start()
		}
		s := followers(t, list)[0]
		s.ready()
		firewalled.Store(s, true)
		networkOf(t).Reset(s.listen, leaderOf(t, list).listen)
		synctest.Wait()
		// The node doesn't know yet that it is isolated, but it knows that it has sent nothing.
		c, _ := fsm.NewCommand("operator", "", putContract(t, 1))
		ctx, cancel := context.WithTimeout(t.Context(), 1234*time.Millisecond) // ends between two retries
		defer cancel()
		if _, err := s.node.Propose(ctx, c); codeOf(err) != cluster.NoLeader {
			t.Errorf("a write that was never sent ends with %s (%v), want no_leader", codeOf(err), err)
		}
		eventually(t, "the node is isolated and not ready", func() error {
			if x := s.node.Status(); x.IsolatedFor == 0 || !strings.Contains(fmt.Sprint(x.Fault), "to forward writes") {
				return errors.Join(errors.New("it doesn't say so"), x.Fault)
			}
			return nil
		})
		if _, err := s.node.Propose(t.Context(), c); !strings.Contains(fmt.Sprint(err), "has isolated it") {
			t.Errorf("a write ends with %v, want the error of an isolated node", err)
		}
		firewalled.Clear()
		s.ready()
	})
}

func TestSlowLinkIsNotBroken(t *testing.T) {
	virtually(t, func(t *testing.T) {
		s := followers(t, startAll(t, 3))[0]
		networkOf(t).SetLatency(s.listen, 280*time.Millisecond) // a round trip outlasts an ordinary probe
		for second := range 30 {
			pace.Sleep(t.Context(), time.Second)
			if err := s.node.Ready(); err != nil {
				t.Fatalf("after %d s: %v; want the node to stay ready", second, err)
			}
		}
	})
}

// S3: a node that is back confirms the end of a lease only when its extension has expired.
func TestHealedSiteIsNotIsolated(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	virtually(t, func(t *testing.T) {
		list := followers(t, startAll(t, 3))
		s := list[0]
		s.putSeats()
		pool := &fsmpb.Pool{Name: "far", Contract: "seats", Size: 1, TtlDefault: 120, RideOut: 3600}
		pool.Products = []*fsmpb.PoolProduct{{Name: "cad"}}
		s.propose(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Create: true, Pool: pool}}})
		activate := &fsmpb.ActivatePool{Pool: "far", Active: true}
		s.propose(&fsmpb.Body{Kind: &fsmpb.Body_ActivatePool{ActivatePool: activate}})
		renewal := &fsmpb.Renew{
			Lease:  s.anchor(seat("far", "ann")).Lease.Id,
			Holder: make([]byte, leases.HandleHashSize),
		}
		sameDigests(t, list)
		isolated := func(want int) func() error {
			return func() error {
				for _, asked := range list {
					if got, _ := asked.node.PartitionGrace().SitesInGracePeriod(); len(got) != want {
						return fmt.Errorf("%s shows %+v", asked.options.ID, got)
					}
				}
				return nil
			}
		}
		s.setCut(t, true, list[1:]...)
		for range 2 {
			pace.Sleep(t.Context(), 65*time.Second)
			if s.node.Extend(renewal).GetLease() == nil {
				t.Fatal("the lease is not extended")
			}
		}
		eventually(t, "one isolated site", isolated(1))
		s.setCut(t, false, list[1:]...)
		eventually(t, "no isolated site", isolated(0))
	})
}

// failedTrials returns what this node knows of the links on which only old connections work.
func (s *site) failedTrials() (failures []string) {
	list, err := s.node.Members(s.t.Context())
	if err != nil {
		s.t.Fatal(err)
	}
	for _, m := range list {
		for to, cause := range m.Links.GetFailedTrials() {
			failures = append(failures, m.ID+" "+to+" "+cause)
		}
	}
	return failures
}

func TestFirewallThatSparesOldConnectionsIsReported(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := sites(t, 3)
		var firewalled sync.Map
		for _, s := range list {
			s.options.Dial = func(ctx context.Context, to string) (net.Conn, error) {
				if _, blocked := firewalled.Load(s.listen + to); blocked {
					<-ctx.Done()
					return nil, ctx.Err()
				}
				return dialFrom(t, s.listen)(ctx, to)
			}
			s.start()
		}
		a, b := followers(t, list)[0], followers(t, list)[1]
		pace.Sleep(t.Context(), 25*time.Second)

		firewalled.Store(a.listen+b.listen, true)
		pace.Sleep(t.Context(), 33*time.Second)
		want := []string{a.options.ID + " " + b.options.ID + " dial_fails"}
		for _, s := range list {
			if got := s.failedTrials(); !slices.Equal(got, want) || s.node.Ready() != nil {
				t.Errorf("%s shows %q and %v, want %q at a ready node", s.options.ID, got, s.node.Ready(), want)
			}
			s.awaitMember(a, "a link that still serves", func(m cluster.Member) bool {
				return m.Healthy && slices.Contains(m.Links.GetReaches(), b.options.ID)
			})
		}

		firewalled.Clear()
		pace.Sleep(t.Context(), 10*time.Second)
		if got := b.failedTrials(); got != nil {
			t.Errorf("without the firewall: %q", got)
		}
	})
}

func TestRestartsAndLongLinksFailNoTrials(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		a, b := followers(t, list)[0], followers(t, list)[1]
		watch := func(seconds int) {
			for range seconds {
				pace.Sleep(t.Context(), time.Second)
				if got := a.failedTrials(); got != nil {
					t.Fatalf("false alarm: %q", got)
				}
			}
		}

		for _, downtime := range []int{1, 3, 25} {
			watch(18)
			b.stop()
			watch(downtime)
			b.start()
		}
		for _, latency := range []time.Duration{290 * time.Millisecond, 700 * time.Millisecond} {
			networkOf(t).SetLatency(b.listen, latency)
			watch(45)
		}
	})
}
