package sim

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
)

var itself = roles.Principal{Kind: roles.ByProcess, ID: "test", Role: roles.Root}

// quick is longer than a write takes that does not wait.
const quick = 80 * time.Millisecond

// flawless keeps the network from losing packets, for stories that measure time.
func flawless(s *site, _ int) { s.world.network.SetLossless() }

// takeSeat returns the renewal of a new lease of a minute.
func takeSeat(t *testing.T, c *client) *fsmpb.Body {
	t.Helper()
	o, err := c.write(checkoutBody(c))
	if err != nil || o.Refusal != nil {
		t.Fatalf("got the outcome %+v and error %v, want success", o, err)
	}
	return &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: o.GetLease().GetLease().GetId(), Holder: c.holder()}}}
}

func checkoutBody(c *client) *fsmpb.Body {
	return &fsmpb.Body{
		Kind: &fsmpb.Body_Checkout{
			Checkout: &fsmpb.Checkout{
				Pool: "p0", Product: "f", User: "ann@x.org", Client: "ws", Holder: c.holder(), Ttl: 60,
			},
		},
	}
}

// patiently sends a command that may wait, and returns how long its outcome took.
func patiently(t *testing.T, s *site, who roles.Principal, most time.Duration, body *fsmpb.Body) (*fsmpb.Outcome, time.Duration, error) {
	c, err := fsm.NewCommand(who.Actor(), ulid.Make().String(), body)
	if err != nil {
		return nil, 0, err
	}
	ctx, cancel := context.WithTimeout(t.Context(), most)
	defer cancel()
	began := time.Now()
	o, err := s.node().ProposePatiently(ctx, who, c)
	if err == nil && o.Refusal != nil {
		err = errors.New(refusals.Detail(o.Refusal))
	}
	return o, time.Since(began), err
}

// K2: fifty renewals a second through all nodes make about one entry a second, and a checkout among them does not wait.
func TestRenewalsShareEntries(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it sends a thousand renewals")
	}
	const seconds, rate = 20, 50
	inWorld(t, flawless, func(t *testing.T, w *world, c *client) {
		renewal, sites := takeSeat(t, c), w.members()
		var mu sync.Mutex
		var all sync.WaitGroup
		var waits []time.Duration
		entries := map[uint64]bool{}
		for i := range seconds * rate {
			all.Go(func() {
				w.wait(time.Duration(i) * time.Second / rate)
				o, took, err := patiently(t, sites[i%len(sites)], itself, 3*time.Second, renewal)
				if err != nil {
					t.Error(err)
				}
				mu.Lock()
				defer mu.Unlock()
				waits, entries[o.GetIndex()] = append(waits, took), true
			})
		}
		w.wait(5 * time.Second)
		var slowest time.Duration
		for range 5 {
			_, took, _ := patiently(t, w.followers()[0], itself, 3*time.Second, checkoutBody(c))
			slowest = max(slowest, took)
		}
		all.Wait()
		if wait := slices.Max(waits); len(entries) > seconds*3/2 || wait > time.Second+quick || slowest > quick {
			t.Errorf("%d entries in %d s; renewals took up to %s, and checkouts %s", len(entries), seconds, wait, slowest)
		}
	})
}

// K2: a renewal does not wait if its request or its lease is short of time, even in the lease's last second.
func TestLateRenewalsDoNotWait(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it waits out many leases")
	}
	inWorld(t, flawless, func(t *testing.T, w *world, c *client) {
		renewal := takeSeat(t, c)
		for _, s := range []*site{w.leader(), w.followers()[0]} {
			for _, x := range []struct {
				after, most time.Duration
				waits       bool
			}{
				{time.Second, 3 * time.Second, true},
				{0, 1900 * time.Millisecond, false},
				{53 * time.Second, 3 * time.Second, true},
				{59200 * time.Millisecond, 3 * time.Second, false},
			} {
				w.wait(x.after)
				if _, took, err := patiently(t, s, itself, x.most, renewal); err != nil || took > quick != x.waits {
					t.Fatalf("at %s, after %s and with %s to answer, a renewal took %s: %v", s.id, x.after, x.most, took, err)
				}
			}
		}
	})
}

// A renewal that waits is done once if the leader changes meanwhile, and not at all if its token is revoked.
func TestWhileRenewalsWait(t *testing.T) {
	inWorld(t, flawless, func(t *testing.T, w *world, c *client) {
		renewal := takeSeat(t, c)
		var all sync.WaitGroup
		for _, s := range w.members() {
			all.Go(func() {
				if _, _, err := patiently(t, s, itself, 3*time.Second, renewal); err != nil {
					t.Errorf("at %s: %v", s.id, err)
				}
			})
		}
		w.wait(100 * time.Millisecond)
		w.leader().node().HandOver(t.Context())
		all.Wait()
		o, _, err := patiently(t, w.leader(), itself, time.Second, renewal)
		if n := o.GetLease().GetLease().GetRenewals(); err != nil || int(n) != len(w.members())+1 {
			t.Fatalf("%d renewals: %v", n, err)
		}

		o, err = c.write(&fsmpb.Body{
			Kind: &fsmpb.Body_CreateToken{
				CreateToken: &fsmpb.CreateToken{
					Name: "desk", Role: string(roles.Client), Scope: roles.Scope{Pools: []string{"p0"}}.Proto(),
					Hash: bytes.Repeat([]byte{7}, 32),
				},
			},
		})
		if err != nil || o.Refusal != nil {
			t.Fatalf("got the outcome %+v and error %v, want success", o, err)
		}
		id := o.GetToken().GetId()
		all.Go(func() {
			_, _, err := patiently(t, w.leader(),
				roles.Principal{Kind: roles.ByToken, ID: fmt.Sprint(id), Role: roles.Client}, 3*time.Second, renewal)
			if fault := new(cluster.Error); !errors.As(err, &fault) || fault.Code() != string(cluster.Forbidden) {
				t.Errorf("with a token that was revoked meanwhile: %v", err)
			}
		})
		w.wait(10 * time.Millisecond)
		err = propose(t, w.leader().node(), time.Second, &fsmpb.Body{
			Kind: &fsmpb.Body_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Token: id}},
		})
		if err != nil {
			t.Error(err)
		}
		all.Wait()
	})
}

// A return overtakes a renewal that waits. The renewal must not bring the seat back.
func TestReturnOvertakesRenewal(t *testing.T) {
	inWorld(t, flawless, func(t *testing.T, w *world, c *client) {
		for _, s := range []*site{w.leader(), w.followers()[0]} {
			renewal := takeSeat(t, c)
			w.wait(time.Second) // a follower lets a renewal wait only if it knows the lease
			var renewing sync.WaitGroup
			renewing.Go(func() {
				if o, _, _ := patiently(t, s, itself, 3*time.Second, renewal); o.GetRefusal().GetCode() != string(refusals.LeaseEnded) {
					t.Errorf("at %s the renewal came to %v", s.id, o)
				}
			})
			w.wait(10 * time.Millisecond)
			back := &fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: renewal.GetRenew().Lease, Holder: c.holder()}}}
			if _, took, err := patiently(t, s, itself, 3*time.Second, back); err != nil || took > quick {
				t.Errorf("at %s the return took %s: %v", s.id, took, err)
			}
			renewing.Wait()
			if n := w.leader().node().View().LeaseCount(); n != 0 {
				t.Errorf("%d leases are left", n)
			}
		}
	})
}

// An idle cluster sends little more than heartbeats, and a follower still learns of the next write at once.
func TestIdleClusterRests(t *testing.T) {
	const span = 10 * time.Second
	inWorld(t, flawless, func(t *testing.T, w *world, c *client) {
		w.wait(span)
		before := w.network.Packets()
		w.wait(span)
		// Raft waits 0.15 heartbeat timeouts between two heartbeats, in the mean, and each has an answer.
		heartbeats := 2 * len(w.followers()) * int(span/(w.load.heartbeat*15/100))
		if sent := w.network.Packets() - before; sent > heartbeats*3/2 {
			t.Errorf("%d packets in %s, of which %d are for heartbeats", sent, span, heartbeats)
		}
		began := time.Now()
		if err := c.through(w.followers()[0], w.followers()[0].node(), poolBody("p1", 1, false)); err != nil || time.Since(began) > quick {
			t.Errorf("a write and a read at a follower took %s: %v", time.Since(began), err)
		}
	})
}

// The leader asks one voter to vouch for a read. If that one is slow, it soon asks the other.
func TestReadsPassASlowVoter(t *testing.T) {
	inWorld(t, flawless, func(t *testing.T, w *world, _ *client) {
		leader := w.leader()
		for _, silent := range w.followers() {
			w.network.SetLatency(silent.id, w.load.heartbeat/3)
			for range 3 {
				began := time.Now()
				if _, _, err := leader.node().Read(t.Context(), cluster.Consistency{}); err != nil ||
					time.Since(began) > quick {
					t.Errorf("while %s is slow, a read took %s: %v", silent.id, time.Since(began), err)
				}
			}
			w.network.SetLatency(silent.id, 0)
			w.wait(time.Second)
		}
	})
}

// With a long round trip, heartbeats alone come back too seldom for an idle leader to keep its majority.
func TestFarLeaderKeepsLeading(t *testing.T) {
	inWorld(t, flawless, func(t *testing.T, w *world, _ *client) {
		leader := w.leader()
		term := leader.node().Status().Term
		for i := range 10 {
			w.network.SetLatency(leader.id, time.Duration(i+1)*w.load.heartbeat/20)
			w.wait(time.Second)
		}
		w.wait(20 * time.Second)
		if w.leader() != leader || leader.node().Status().Term != term {
			t.Errorf("%s lost its term %d", leader.id, term)
		}
	})
}
