package report_test

import (
	"errors"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/report"
)

// newOffice returns a cluster with the pool "design", and a ledger that passes its events to some listeners.
func newOffice(t *testing.T, size uint64, listeners ...func(*report.Event)) (*cluster, *report.Ledger) {
	t.Helper()
	return newOfficeWith(t, rules.Newest, size, listeners...)
}

// newOfficeWith is like NewOffice, for a given revision of the rules.
func newOfficeWith(t *testing.T, rules uint32, size uint64, listeners ...func(*report.Event)) (*cluster, *report.Ledger) {
	t.Helper()
	ledger := report.NewLedger(func(e *report.Event) {
		for _, take := range listeners {
			take(e)
		}
	})
	c := newClusterWith(t, rules, func(w *trail.Write) {
		if err := ledger.Apply(w); err != nil {
			t.Fatal(err)
		}
	})
	c.putPool(&fsmpb.Pool{
		Name: "design", Size: size, QueueLimit: 5, TtlDefault: 24 * 3600, TicketTtl: 24 * 3600, Linger: 60,
		Products: []*fsmpb.PoolProduct{{Name: "cad", MaxCheckoutDays: 30}, {Name: "sim", Cap: 1}},
	})
	return c, ledger
}

// request checks out a seat of the pool "design". It returns the lease's ID, or 0 after a denial.
func (c *cluster) request(user, product string) uint64 {
	c.t.Helper()
	return c.do(checkout(&fsmpb.Checkout{Pool: "design", Product: product, User: user})).GetLease().GetLease().GetId()
}

func countDenials(t *testing.T, d *report.Demand, until time.Time) []*report.DenialCount {
	t.Helper()
	var counts report.DenialCounter
	if err := counts.Add(d, until); err != nil {
		t.Fatal(err)
	}
	return counts.Counts()
}

// A request counts once, however often it was asked for, and is missed unless it is met in time.
func TestTrueDenials(t *testing.T) {
	t.Parallel()
	d := &report.Demand{Span: report.Span{Pool: "design"}, Within: 10 * time.Minute}
	late := &report.Demand{Span: report.Span{Pool: "design", From: epoch.Add(time.Hour)}, Within: 10 * time.Minute}
	c, _ := newOffice(t, 1, d.Add, late.Add)
	lease := c.request("ann", "cad")
	for range 3 {
		c.request("Bob", "cad")
		c.wait(9 * time.Minute)
	}
	c.do(checkIn(lease))
	c.wait(time.Minute) // it lingers
	lease = c.request("bob", "cad")
	c.request("cho", "cad")
	c.wait(11 * time.Minute)
	c.request("cho", "cad")
	c.do(checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: "dan", Queue: true}))
	c.request("eve", "nothing")
	c.wait(9 * time.Minute)
	c.do(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: lease}}})
	if o := c.do(&fsmpb.Body{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: &fsmpb.ClaimOffer{Ticket: 1, Holder: handle}}}); o.GetLease() == nil {
		t.Fatalf("claiming the offer returned %v, want a lease", o)
	}
	c.request("fay", "cad")
	want := []*report.DenialCount{
		// Bob got his seat only after half an hour. Cho's second attempt is a retry.
		{Reason: refusals.PoolFull, Scarce: true, Requests: 6, True: 2, Open: 1, Users: 3},
		{Reason: refusals.ProductNotInPool, Requests: 1, Open: 1, Users: 1},
		{Reason: report.Queueing, Scarce: true, Requests: 1, Later: 1, Users: 1},
	}
	if diff := cmp.Diff(want, countDenials(t, d, c.now), cmpopts.IgnoreUnexported(report.DenialCount{})); diff != "" {
		t.Errorf("denials (-want +got):\n%s", diff)
	}
	if counts := countDenials(t, late, c.now.Add(time.Hour)); len(counts) != 0 {
		t.Errorf("before the time of the report: %+v", counts[0])
	}
}

func TestHolders(t *testing.T) {
	t.Parallel()
	h := &report.HolderList{Idle: 12 * time.Hour}
	c, ledger := newOffice(t, 9, h.Add)
	forgotten := c.request("ann", "cad")
	c.do(checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: "bob", BorrowDays: 3}))
	c.wait(11 * time.Hour)
	c.do(&fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: forgotten, Holder: handle}}})
	moved := c.request("cho", "cad")
	c.wait(time.Hour)
	elsewhere := checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: "cho"})
	elsewhere.GetCheckout().Client = "laptop"
	c.do(elsewhere)
	c.do(checkIn(c.request("dan", "cad")))
	var got []report.Holder
	for _, x := range h.List(ledger, c.now) {
		got = append(got, report.Holder{Lease: x.Lease, User: x.User, Since: x.Since, Sign: x.Sign, Idle: x.Idle, Elsewhere: x.Elsewhere})
	}
	late, now := epoch.Add(11*time.Hour), epoch.Add(12*time.Hour)
	want := []report.Holder{
		{Lease: forgotten, User: "ann", Since: epoch, Sign: late, Idle: report.Unbroken},
		{Lease: 2, User: "bob", Since: epoch, Sign: epoch},
		{Lease: moved, User: "cho", Since: late, Sign: late, Idle: report.Elsewhere, Elsewhere: "laptop"},
		{Lease: 4, User: "cho", Since: now, Sign: now},
		{Lease: 5, User: "dan", Since: now, Sign: now, Idle: report.Lingers},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("holders (-want +got):\n%s", diff)
	}
}

// days have peaks that grow by a number a week on workdays.
func days(n int, size uint64, peak func(week, weekday int) uint64) (list []report.Point) {
	for i := range n {
		list = append(list, report.Point{
			Pool: "design", From: epoch.Truncate(24*time.Hour).AddDate(0, 0, i), Size: size, Peak: peak(i/7, i%7),
		})
	}
	return list
}

func TestForecast(t *testing.T) {
	t.Parallel()
	grows := func(week, weekday int) uint64 {
		switch {
		case weekday > 4:
			return 0
		case week == 2 && weekday == 3:
			return 1 // a holiday
		}
		return uint64(10 + 2*week)
	}
	for name, tt := range map[string]struct {
		days    []report.Point
		outlook report.Outlook
		// exhausted is in days after the first one.
		exhausted int
	}{
		"three weeks are enough":     {days(21, 20, grows), report.Grows, 35},
		"a holiday makes none later": {days(28, 20, grows), report.Grows, 35},
		"too few days":               {days(20, 20, grows), report.Unknown, 0},
		"no size":                    {days(28, 0, grows), report.Unknown, 0},
		"too far away":               {days(28, 60, grows), report.Enough, 0},
		"no growth":                  {days(28, 20, func(int, int) uint64 { return 19 }), report.Enough, 0},
		"full":                       {days(28, 16, grows), report.Full, 0},
	} {
		f := report.Forecasts(tt.days)[0]
		if f.Outlook != tt.outlook || (f.Exhausted != nil) != (tt.exhausted > 0) {
			t.Errorf("%s: the forecast is %+v, want the outlook %s (with a date: %t)", name, f, tt.outlook, tt.exhausted > 0)
			continue
		}
		if f.Exhausted != nil {
			if got := int(math.Round(f.Exhausted.Sub(tt.days[0].From).Hours() / 24)); got < tt.exhausted-3 || got > tt.exhausted+3 {
				t.Errorf("%s: exhausted after %d days instead of %d", name, got, tt.exhausted)
			}
		}
	}
	if len(report.Forecasts(nil)) != 0 {
		t.Error("there is a forecast of nothing")
	}
}

// With more seats denials vanish, with fewer there are more; without a change the replay is what was.
func TestWhatIf(t *testing.T) {
	t.Parallel()
	d := &report.Demand{Span: report.Span{Pool: "design"}, Within: 10 * time.Minute}
	c, _ := newOffice(t, 2, d.Add)
	// Every two hours three people want to work for 40 minutes: one of two seats is missing. The last one tries twice,
	// the fourth time in the queue.
	for hour := range 4 {
		leases := []uint64{c.request("ann", "cad"), c.request("bob", "cad")}
		last := checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: "cho", Queue: hour == 3})
		c.do(last)
		c.wait(5 * time.Minute)
		if hour < 3 {
			c.request("cho", "cad")
		}
		c.wait(35 * time.Minute)
		for _, id := range leases {
			c.do(checkIn(id))
		}
		c.wait(time.Minute)
		if hour == 3 {
			c.do(&fsmpb.Body{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: &fsmpb.ClaimOffer{Ticket: 1, Holder: handle}}})
		}
		c.wait(79 * time.Minute)
	}
	for _, tt := range []report.Scenario{
		{More: 0, Size: 2, Needs: 12, Unmet: 4, Denials: 6, Waited: 1, Wait: 2460, PeopleWait: 3360},
		{More: 1, Size: 3, Needs: 12},
		// Bob is denied now, too, and does not try again; cho does.
		{More: -1, Size: 1, Needs: 12, Unmet: 8, Denials: 10, Waited: 1, Wait: 2460, PeopleWait: 3360},
	} {
		got, err := d.WhatIf(tt.More, c.now)
		if diff := cmp.Diff(tt, got, cmpopts.IgnoreUnexported(report.Scenario{})); err != nil || diff != "" {
			t.Errorf("WhatIf(%+d): error %v, difference (-want +got):\n%s", tt.More, err, diff)
		}
	}
	if _, err := d.WhatIf(-2, c.now); err == nil {
		t.Error("a pool without seats is replayed")
	}
	if _, err := (&report.Demand{Span: report.Span{Pool: "lab"}}).WhatIf(1, c.now); !errors.Is(err, report.ErrNoPool) {
		t.Errorf("a pool of which nobody told: %v", err)
	}
}

// A trail need not begin with its first audit entry, and audit entries may be missing: what ended in them ends by itself.
func TestMissingEntries(t *testing.T) {
	t.Parallel()
	var rows []*trail.Write
	c := newCluster(t, func(w *trail.Write) { rows = append(rows, w) })
	c.putPool(definition("design", 4))
	early := c.do(checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: "ann", Ttl: 3600})).GetLease().Lease.Id
	from := len(rows)
	c.do(checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: "bob", Ttl: 3600}))
	c.do(checkIn(early))
	gap := len(rows)
	c.wait(3 * time.Hour)
	c.do(checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: "eve", Ttl: 3600}))
	ledger := report.NewLedger(func(*report.Event) {})
	for _, w := range slices.Delete(slices.Clone(rows[from:]), gap-from, gap-from+1) {
		if err := ledger.Apply(w); err != nil {
			t.Fatal(err)
		}
	}
	if list := ledger.SortedLeases(); len(list) != 1 || list[0].User != "eve" || ledger.Missing != 1 || ledger.First != uint64(from+1) {
		t.Errorf("%d leases, %d rows missing after row %d", len(list), ledger.Missing, ledger.First)
	}
}
