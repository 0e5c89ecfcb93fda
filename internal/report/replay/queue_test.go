package replay_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/reporttest"
	"github.com/licet/licet/internal/report/replay"
)

// followed returns a cluster whose audit entries reach the demands, and opens its pools of cad.
func followed(t *testing.T, demands []*replay.Demand, pools ...*fsmpb.Pool) *reporttest.Cluster {
	t.Helper()
	ledger := events.NewLedger(func(e *events.Event) {
		for _, d := range demands {
			d.Add(e)
		}
	})
	c := reporttest.NewCluster(t, func(w *trail.Write) {
		if err := ledger.Apply(w); err != nil {
			t.Fatal(err)
		}
	})
	for _, p := range pools {
		p.Products, p.QueueLimit, p.TtlDefault, p.TicketTtl = []*fsmpb.PoolProduct{{Name: "cad"}}, 5, 7200, 7200
		c.PutPool(p)
	}
	return c
}

// K8, Q7: a request without a pool is demand on the pool that served it. It counts only there, or both pools
// would buy a seat for it.
func TestWhatIfKnowsTheChosenPool(t *testing.T) {
	t.Parallel()
	east, west := &replay.Demand{Span: core.Span{Pool: "east"}}, &replay.Demand{Span: core.Span{Pool: "west"}}
	c := followed(t, []*replay.Demand{east, west}, &fsmpb.Pool{Name: "east", Size: 1},
		&fsmpb.Pool{Name: "west", Size: 1})
	ask := func(user string) *fsmpb.Outcome {
		return c.Do(reporttest.Checkout(&fsmpb.Checkout{
			Choice:  new(fsmpb.Choice),
			Product: "cad",
			User:    user,
			Queue:   true,
		}))
	}
	ask("ann")
	bob := ask("bob").GetLease().Lease.Id
	ticket := ask("cho").GetTicket().Ticket.Id
	c.Wait(10 * time.Minute)
	c.Do(reporttest.CheckIn(bob))
	c.Do(reporttest.Claim(ticket))
	c.Wait(time.Minute)
	for _, tt := range []struct {
		of            *replay.Demand
		more          int64
		needs, waited uint64
		wait          float64
	}{{east, 0, 1, 0, 0}, {west, 0, 2, 1, 600}, {west, 1, 2, 0, 0}} {
		got, err := tt.of.WhatIf(tt.more, c.Now)
		if err != nil || got.RequestCount != tt.needs || got.ServedFromQueue != tt.waited ||
			got.AverageWaitSeconds != tt.wait {
			t.Errorf("%s: WhatIf(%+d) = %+v, %v; want %v requests, of which %v waited %v s",
				tt.of.Pool, tt.more, got, err, tt.needs, tt.waited, tt.wait)
		}
	}
}

// Q6: small requests pass in a replay as they did in the pool.
func TestWhatIfLetsRequestsPass(t *testing.T) {
	t.Parallel()
	d := &replay.Demand{Span: core.Span{Pool: "farm"}}
	c := followed(t, []*replay.Demand{d}, &fsmpb.Pool{Name: "farm", Size: 2, PassFor: 600})
	ask := func(user string, count uint64) *fsmpb.Outcome {
		return c.Do(reporttest.Checkout(&fsmpb.Checkout{
			Pool:    "farm",
			Product: "cad",
			User:    user,
			Count:   count,
			Queue:   count > 1,
		}))
	}
	ask("ann", 1)
	ask("big", 2)
	bob := ask("bob", 1).GetLease().Lease.Id
	c.Wait(11 * time.Minute)
	c.Do(reporttest.CheckIn(bob))
	ask("cho", 1)
	if got, err := d.WhatIf(0, c.Now); err != nil || got.RequestCount != 4 || got.Denials != 1 {
		t.Errorf("WhatIf(0) = %+v, %v; want 4 requests and 1 denial", got, err)
	}
}

// Q8: an urgent request goes first in a replay, too, also where it did not have to wait at the time.
func TestWhatIfKnowsHeadStarts(t *testing.T) {
	t.Parallel()
	d := &replay.Demand{Span: core.Span{Pool: "farm"}}
	c := followed(t, []*replay.Demand{d}, &fsmpb.Pool{Name: "farm", Size: 3, MaxHeadStart: 3600})
	ask := func(user string, headStart uint32) uint64 {
		defer c.Wait(10 * time.Minute)
		return c.Do(reporttest.Checkout(&fsmpb.Checkout{
			Pool: "farm", Product: "cad", User: user, Queue: true, HeadStart: headStart,
		})).GetLease().Lease.Id
	}
	ann := ask("ann", 0)
	ask("bob", 0)
	ask("hot", 3600)
	c.Do(reporttest.CheckIn(ann))
	// With one seat, Bob would have waited for 20 minutes, and the urgent request for 10.
	if got, err := d.WhatIf(-2, c.Now); err != nil || got.ServedFromQueue != 1 || got.AverageWaitSeconds != 600 {
		t.Errorf("WhatIf(-2) = %+v, %v; want 1 request that waited 600 s", got, err)
	}
}

// K9: a lease and the one that replaces it are one need, and nobody in the queue gets it in between.
func TestWhatIfFollowsReplacedLeases(t *testing.T) {
	t.Parallel()
	d := &replay.Demand{Span: core.Span{Pool: "farm"}}
	c := followed(t, []*replay.Demand{d}, &fsmpb.Pool{Name: "farm", Size: 1})
	first := &fsmpb.Checkout{Pool: "farm", Product: "cad", User: "ann"}
	ann := c.Do(reporttest.Checkout(first)).GetLease().Lease.Id
	c.Wait(time.Minute)
	c.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "farm", Product: "cad", User: "bob", Queue: true}))
	c.Wait(time.Minute)
	c.Do(reporttest.Checkout(&fsmpb.Checkout{
		Pool:     "farm",
		Product:  "cad",
		User:     "ann",
		Replaces: &fsmpb.Replaced{Lease: ann, Holder: first.Holder},
	}))
	c.Wait(time.Minute)
	if got, err := d.WhatIf(
		0,
		c.Now,
	); err != nil || got.RequestCount != 2 || got.Unserved != 1 ||
		got.ServedFromQueue != 0 {
		t.Errorf("WhatIf(0) = %+v, %v; want 2 requests, 1 unserved and none served from the queue", got, err)
	}
}
