package replay_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
	"github.com/licet/licet/internal/report/replay"
)

// Ann waits at her own limit with three tickets. That is one missed need, and no lack of seats, also in earlier audit
// entries.
func TestALimitIsNoShortage(t *testing.T) {
	t.Parallel()
	for _, rules := range []uint32{rules.Revision4, rules.Newest} {
		d := &replay.Demand{Span: core.Span{Pool: "lab"}, AllowedWait: time.Minute}
		c, _ := reporttest.NewOfficeWith(t, rules, 1, d.Add)
		c.PutPool(&fsmpb.Pool{
			Name: "lab", Size: 3, QueueLimit: 9, Products: []*fsmpb.PoolProduct{{Name: "cad"}},
			Limits: []*fsmpb.Limit{{Name: "one", Seats: 1, Users: []string{"ann"}}},
		})
		for range 4 {
			c.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "lab", Product: "cad", User: "ann", Queue: true}))
		}
		want := []*replay.DenialCount{
			{Reason: replay.Queueing, Setting: "limits", Attempts: 3, TrueDenials: 1, Users: 1},
		}
		if diff := cmp.Diff(want, countDenials(t, d, c.Now.Add(time.Hour)),
			cmpopts.IgnoreUnexported(replay.DenialCount{})); diff != "" {
			t.Errorf("denials under the rules %d (-want +got):\n%s", rules, diff)
		}
	}
}

func countDenials(t *testing.T, d *replay.Demand, until time.Time) []*replay.DenialCount {
	t.Helper()
	var counts replay.DenialCounter
	if err := counts.Add(d, until); err != nil {
		t.Fatal(err)
	}
	return counts.Counts()
}

// A request counts once, however often it was asked for, and is missed unless it is met in time.
func TestTrueDenials(t *testing.T) {
	t.Parallel()
	d := &replay.Demand{Span: core.Span{Pool: "design"}, AllowedWait: 10 * time.Minute}
	late := &replay.Demand{
		Span:        core.Span{Pool: "design", From: reporttest.Epoch.Add(time.Hour)},
		AllowedWait: 10 * time.Minute,
	}
	c, _ := reporttest.NewOffice(t, 1, d.Add, late.Add)
	lease := c.Request("ann", "cad")
	for range 3 {
		c.Request("Bob", "cad")
		c.Wait(9 * time.Minute)
	}
	c.Do(reporttest.CheckIn(lease))
	c.Wait(time.Minute) // it lingers
	lease = c.Request("bob", "cad")
	c.Request("cho", "cad")
	c.Wait(11 * time.Minute)
	c.Request("cho", "cad")
	c.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: "dan", Queue: true}))
	c.Request("eve", "nothing")
	c.Wait(9 * time.Minute)
	c.Do(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: lease}}})
	if o := c.Do(
		&fsmpb.Body{
			Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: &fsmpb.ClaimOffer{Ticket: 1, Holder: reporttest.Handle}},
		}); o.GetLease() == nil {
		t.Fatalf("claiming the offer returned %v, want a lease", o)
	}
	c.Request("fay", "cad")
	want := []*replay.DenialCount{
		// Bob got his seat only after half an hour. Cho's second attempt is a retry.
		{Reason: refusals.PoolFull, IsShortage: true, Attempts: 6, TrueDenials: 2, Undecided: 1, Users: 3},
		{Reason: refusals.ProductNotInPool, Attempts: 1, Undecided: 1, Users: 1},
		{Reason: replay.Queueing, IsShortage: true, Attempts: 1, ServedLater: 1, Users: 1},
	}
	if diff := cmp.Diff(want, countDenials(t, d, c.Now), cmpopts.IgnoreUnexported(replay.DenialCount{})); diff != "" {
		t.Errorf("denials (-want +got):\n%s", diff)
	}
	if counts := countDenials(t, late, c.Now.Add(time.Hour)); len(counts) != 0 {
		t.Errorf("before the time of the report: %+v", counts[0])
	}
}

// Eight PCs with one login are eight people, however a PC spells its name.
func TestASharedLoginIsSeveralPeople(t *testing.T) {
	t.Parallel()
	d := &replay.Demand{Span: core.Span{Pool: "design"}, AllowedWait: time.Minute, OnlyDenied: true}
	c, _ := reporttest.NewOffice(t, 1, d.Add)
	c.Request("teacher", "cad")
	for _, host := range []string{"a", "b", "c", "d", "e", "f", "g", "h", "A", "b"} {
		request := reporttest.Checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: "student"})
		request.GetCheckout().Client = "lab-" + host
		c.Do(request)
	}
	got := countDenials(t, d, c.Now.Add(time.Hour))[0]
	if got.Attempts != 10 || got.TrueDenials != 8 || got.Users != 8 {
		t.Errorf("got %+v, want 10 attempts, and 8 true denials of 8 people", got)
	}
}
