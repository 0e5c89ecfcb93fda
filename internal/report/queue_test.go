package report_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/report"
)

// claim returns the command that claims a ticket's offer.
func claim(ticket uint64) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: &fsmpb.ClaimOffer{Ticket: ticket, Holder: handle}}}
}

// followed returns a cluster whose audit entries reach the demands, and opens its pools of cad.
func followed(t *testing.T, demands []*report.Demand, pools ...*fsmpb.Pool) *cluster {
	t.Helper()
	ledger := report.NewLedger(func(e *report.Event) {
		for _, d := range demands {
			d.Add(e)
		}
	})
	c := newCluster(t, func(w *trail.Write) {
		if err := ledger.Apply(w); err != nil {
			t.Fatal(err)
		}
	})
	for _, p := range pools {
		p.Products, p.QueueLimit, p.TtlDefault, p.TicketTtl = []*fsmpb.PoolProduct{{Name: "cad"}}, 5, 7200, 7200
		c.putPool(p)
	}
	return c
}

// K8, Q7: a request without a pool is demand on the pool that served it. It counts only there, or both pools
// would buy a seat for it.
func TestWhatIfKnowsTheChosenPool(t *testing.T) {
	t.Parallel()
	east, west := &report.Demand{Span: report.Span{Pool: "east"}}, &report.Demand{Span: report.Span{Pool: "west"}}
	c := followed(t, []*report.Demand{east, west}, &fsmpb.Pool{Name: "east", Size: 1}, &fsmpb.Pool{Name: "west", Size: 1})
	ask := func(user string) *fsmpb.Outcome {
		return c.do(checkout(&fsmpb.Checkout{Choice: new(fsmpb.Choice), Product: "cad", User: user, Queue: true}))
	}
	ask("ann")
	bob := ask("bob").GetLease().Lease.Id
	ticket := ask("cho").GetTicket().Ticket.Id
	c.wait(10 * time.Minute)
	c.do(checkIn(bob))
	c.do(claim(ticket))
	c.wait(time.Minute)
	for _, tt := range []struct {
		of            *report.Demand
		more          int64
		needs, waited uint64
		wait          float64
	}{{east, 0, 1, 0, 0}, {west, 0, 2, 1, 600}, {west, 1, 2, 0, 0}} {
		got, err := tt.of.WhatIf(tt.more, c.now)
		if err != nil || got.Needs != tt.needs || got.Waited != tt.waited || got.Wait != tt.wait {
			t.Errorf("%s: WhatIf(%+d) = %+v, %v; want %v requests, of which %v waited %v s", tt.of.Pool, tt.more, got, err, tt.needs, tt.waited, tt.wait)
		}
	}
}

// Q6: small requests pass in a replay as they did in the pool.
func TestWhatIfLetsRequestsPass(t *testing.T) {
	t.Parallel()
	d := &report.Demand{Span: report.Span{Pool: "farm"}}
	c := followed(t, []*report.Demand{d}, &fsmpb.Pool{Name: "farm", Size: 2, PassFor: 600})
	ask := func(user string, count uint64) *fsmpb.Outcome {
		return c.do(checkout(&fsmpb.Checkout{Pool: "farm", Product: "cad", User: user, Count: count, Queue: count > 1}))
	}
	ask("ann", 1)
	ask("big", 2)
	bob := ask("bob", 1).GetLease().Lease.Id
	c.wait(11 * time.Minute)
	c.do(checkIn(bob))
	ask("cho", 1)
	if got, err := d.WhatIf(0, c.now); err != nil || got.Needs != 4 || got.Denials != 1 {
		t.Errorf("WhatIf(0) = %+v, %v; want 4 requests and 1 denial", got, err)
	}
}

// Q8: an urgent request goes first in a replay, too, also where it did not have to wait at the time.
func TestWhatIfKnowsHeadStarts(t *testing.T) {
	t.Parallel()
	d := &report.Demand{Span: report.Span{Pool: "farm"}}
	c := followed(t, []*report.Demand{d}, &fsmpb.Pool{Name: "farm", Size: 3, MaxHeadStart: 3600})
	ask := func(user string, headStart uint32) uint64 {
		defer c.wait(10 * time.Minute)
		return c.do(checkout(&fsmpb.Checkout{
			Pool: "farm", Product: "cad", User: user, Queue: true, HeadStart: headStart,
		})).GetLease().Lease.Id
	}
	ann := ask("ann", 0)
	ask("bob", 0)
	ask("hot", 3600)
	c.do(checkIn(ann))
	// With one seat, Bob would have waited for 20 minutes, and the urgent request for 10.
	if got, err := d.WhatIf(-2, c.now); err != nil || got.Waited != 1 || got.Wait != 600 {
		t.Errorf("WhatIf(-2) = %+v, %v; want 1 request that waited 600 s", got, err)
	}
}

// K9: a lease and the one that replaces it are one need, and nobody in the queue gets it in between.
func TestWhatIfFollowsReplacedLeases(t *testing.T) {
	t.Parallel()
	d := &report.Demand{Span: report.Span{Pool: "farm"}}
	c := followed(t, []*report.Demand{d}, &fsmpb.Pool{Name: "farm", Size: 1})
	first := &fsmpb.Checkout{Pool: "farm", Product: "cad", User: "ann"}
	ann := c.do(checkout(first)).GetLease().Lease.Id
	c.wait(time.Minute)
	c.do(checkout(&fsmpb.Checkout{Pool: "farm", Product: "cad", User: "bob", Queue: true}))
	c.wait(time.Minute)
	c.do(checkout(&fsmpb.Checkout{Pool: "farm", Product: "cad", User: "ann", Replaces: &fsmpb.Replaced{Lease: ann, Holder: first.Holder}}))
	c.wait(time.Minute)
	if got, err := d.WhatIf(0, c.now); err != nil || got.Needs != 2 || got.Unmet != 1 || got.Waited != 0 {
		t.Errorf("WhatIf(0) = %+v, %v; want 2 requests, 1 unserved and none served from the queue", got, err)
	}
}
