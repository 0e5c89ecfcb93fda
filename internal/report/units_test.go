package report_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/audit/fold"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// U1, U2: reports count in units and know the product, in a pool of two purchases.
func TestReportsOfUnits(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	for id, revision := range map[string]uint64{"acme": 2, "more": 1} {
		document, err := (&signed.Contract{
			ID:       id,
			Revision: revision,
			Customer: "Acme",
			Email:    "it@example.com",
			Start:    reporttest.Epoch.AddDate(0, -1, 0),
			Expiry:   reporttest.Epoch.AddDate(5, 0, 0),
			Products: map[string]signed.Product{
				"tokens": {Model: signed.Floating, Quantity: 50}, "cad": {Model: signed.Floating},
				"sim": {Model: signed.Floating},
			},
			Terms: map[string]signed.Terms{"cad": {Uses: "tokens", Cost: 21}, "sim": {Uses: "tokens", Cost: 42}},
		}).Sign(reporttest.VendorKey)
		if err != nil {
			t.Fatal(err)
		}
		r.Do(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}})
	}
	r.PutPool(&fsmpb.Pool{
		Name: "cae", MoreContracts: []string{"more"}, Size: 100, TtlDefault: base.MaxTTL, TtlMax: base.MaxTTL,
		Products: []*fsmpb.PoolProduct{{Name: "cad"}, {Name: "sim"}},
	})
	// Each morning, 105 units are wanted.
	const days = 22
	for range days {
		var leases []uint64
		for i, product := range []string{"sim", "sim", "cad"} {
			if got := r.Do(reporttest.Checkout(
				&fsmpb.Checkout{Pool: "cae", Product: product, User: fmt.Sprint("user", i)})).GetLease(); got != nil {
				leases = append(leases, got.Lease.Id)
			}
		}
		r.Wait(time.Hour)
		r.Flush()
		r.Wait(3 * time.Hour)
		for _, lease := range leases {
			r.Do(reporttest.CheckIn(lease))
		}
		r.Wait(20 * time.Hour)
	}
	// This report begins with a seat snapshot, while seats are out.
	a := r.Answer(report.Question{
		Kind: "usage", GroupBy: "all", SplitBy: "product", Span: core.Span{From: r.Now.Add(-22 * time.Hour)},
	}, r.Files.LastSeq())
	if i := slices.IndexFunc(a.Points, func(p stats.Point) bool { return p.Product == "sim" }); i < 0 ||
		a.Points[i].Peak != 84 || a.Points[i].Units != "tokens" {
		t.Errorf("usage: %+v", a.Points)
	}
	if !slices.Contains(a.Notes, "the numbers for sim are units, not seats (units per seat: 42)") {
		t.Errorf("notes: %q", a.Notes)
	}
	a = r.Answer(report.Question{
		Kind:        "what-if",
		SeatChanges: []int64{4, 5},
		Span:        core.Span{Pool: "cae", From: reporttest.Epoch},
	}, r.Files.LastSeq())
	for _, x := range a.Scenarios {
		if want := map[int64]uint64{0: days, 4: days, 5: 0}[x.SeatChange]; x.Unserved != want || len(a.Scenarios) != 3 {
			t.Errorf("what-if: %+v", a.Scenarios)
		}
	}
	a = r.Answer(report.Question{
		Kind:        "what-if",
		SeatChanges: replay.DefaultChanges(),
		Span:        core.Span{Pool: "cae", From: r.Now.Add(-24 * time.Hour)},
	}, r.Files.LastSeq())
	if last := a.Scenarios[len(a.Scenarios)-1]; last.SeatChange != 420 {
		t.Errorf("what-if does not try whole seats: %+v", a.Scenarios)
	}
	a = r.Answer(report.Question{Kind: "verdict", Span: core.Span{From: reporttest.Epoch}}, r.Files.LastSeq())
	if len(a.Recommendations) != 1 || a.Recommendations[0].Product != "tokens" || a.Recommendations[0].SeatsToBuy != 5 {
		t.Errorf("verdicts: %+v", a.Recommendations)
	}
	for kind, want := range map[string]bool{"usage": true, "holders": false} {
		span := core.Span{Product: "tokens", From: reporttest.Epoch}
		source := r.Source()
		source.State = r.State.View()
		notes := reporttest.MustAnswer(t, source, report.Question{Kind: kind, GroupBy: "all", Span: span}).Notes
		if slices.Contains(notes, "the numbers are units, not seats") != want {
			t.Errorf("notes of %s: %q", kind, notes)
		}
	}
}

// U2, R2: a renewal that moves a seat to another cost is no mere heartbeat, so reports follow it.
func TestReportsFollowAChangeOfCost(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	for i, id := range []string{"more", "acme"} {
		document, err := (&signed.Contract{
			ID: id, Revision: 2, Customer: "Acme", Email: "it@example.com", Start: reporttest.Epoch.AddDate(0, -1, 0),
			Expiry: r.Now.AddDate(0, 0, []int{900, 2}[i]),
			Products: map[string]signed.Product{
				"tokens": {Model: signed.Floating, Quantity: 50},
				"cad":    {Model: signed.Floating},
			},
			Terms: map[string]signed.Terms{"cad": {Uses: "tokens", Cost: []uint64{30, 20}[i]}},
		}).Sign(reporttest.VendorKey)
		if err != nil {
			t.Fatal(err)
		}
		r.Do(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}})
	}
	r.PutPool(&fsmpb.Pool{
		Name: "cae", MoreContracts: []string{"more"}, Size: 100, TtlDefault: 7200, TtlMax: base.MaxTTL,
		Products: []*fsmpb.PoolProduct{{Name: "cad"}},
	})
	lease := r.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "cae", Product: "cad", User: "ann"})).GetLease().GetLease()
	r.Wait(time.Hour)
	// This renewal would outlast the first contract.
	r.Do(&fsmpb.Body{
		Kind: &fsmpb.Body_Renew{
			Renew: &fsmpb.Renew{Lease: lease.Id, Holder: reporttest.CheckIn(0).GetCheckIn().Holder, Ttl: base.MaxTTL},
		},
	})
	if row := r.State.View().WritesAfter(r.Files.LastSeq()-1, 1)[0]; row.KindName() != "renew" ||
		fold.IsHeartbeat(row) {
		t.Errorf("the row of %s counts as a heartbeat", row.KindName())
	}
	r.Wait(time.Hour)
	r.Do(reporttest.CheckIn(lease.Id))
	a := r.Answer(report.Question{
		Kind:    "usage",
		GroupBy: "all",
		SplitBy: "product",
		Span:    core.Span{From: reporttest.Epoch},
	}, r.Files.LastSeq())
	if len(a.Points) != 2 || a.Points[0].Peak != 30 || a.Points[1].Peak != 30 {
		t.Errorf("usage: %+v", a.Points)
	}
}

// U2: the usage of a deleted pool still counts in units, in recommendations and in charges.
func TestDeletedPoolOfUnits(t *testing.T) {
	t.Parallel()
	r := &node{Recorder: reporttest.NewCompany(t)}
	r.restart()
	document, err := (&signed.Contract{
		ID: "acme", Revision: 2, Customer: "Acme", Email: "it@example.com",
		Start: reporttest.Epoch.AddDate(0, -1, 0), Expiry: reporttest.Epoch.AddDate(5, 0, 0),
		Products: map[string]signed.Product{
			"tokens": {Model: signed.Floating, Quantity: 100},
			"cad":    {Model: signed.Floating},
		},
		Terms: map[string]signed.Terms{"cad": {Uses: "tokens", Cost: 10}},
	}).Sign(reporttest.VendorKey)
	if err != nil {
		t.Fatal(err)
	}
	r.Do(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}})
	for name, size := range map[string]uint64{"large": 80, "small": 20} {
		r.PutPool(&fsmpb.Pool{
			Name: name, Size: size, TtlDefault: 3600, TtlMax: 3600, Products: []*fsmpb.PoolProduct{{Name: "cad"}},
		})
	}
	// Each day, 6 + 1 seats take 70 of the 100 units.
	for range 22 {
		ann := r.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "large", Product: "cad", User: "ann", Count: 6}))
		bob := r.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "small", Product: "cad", User: "bob"}))
		r.Wait(30 * time.Minute)
		r.Do(reporttest.CheckIn(ann.GetLease().GetLease().GetId()))
		r.Do(reporttest.CheckIn(bob.GetLease().GetLease().GetId()))
		r.Wait(23*time.Hour + 30*time.Minute)
	}
	r.Do(reporttest.DeletePool("large"))
	for range 3 {
		r.Wait(day)
		r.RequestSeats("small", "bob", 1)
		r.upkeep()
	}
	live := r.source()
	live.State = r.State.View()
	span := core.Span{From: reporttest.Epoch}
	for name, source := range map[string]report.Source{"node": live, "audit files": r.rowsAlone()} {
		a := answer(t, source, report.Question{Kind: "verdict", Span: span})
		if got := a.Recommendations; len(got) != 1 || got[0].Peak != 70 || got[0].Pools[0].SpareSeats != 0 {
			t.Errorf("%s: want a peak of 70 units, and none to spare: %+v", name, got)
		}
	}
	// A unit costs 0.10 an hour, and ann alone pays for 80 units, for 22 days and the hour of the deletion.
	live.Prices = map[string]base.Terms{"tokens": base.Always(87600, "")}
	a := answer(t, live, report.Question{Kind: "seat-hours", GroupBy: "user", Span: span})
	if len(a.Charges) != 2 || a.Charges[0].Amount != 8*(22*24+1) {
		t.Errorf("want ann to pay 4232: %+v", a.Charges)
	}
}

// U2: a pool that replaces another within an hour doesn't double the peak, also once the audit entries are gone.
func TestPeakOfUnitsAcrossAReplacedPool(t *testing.T) {
	t.Parallel()
	b := newBooks(t, t)
	for _, pool := range []string{"east", "west"} {
		checkout := &fsmpb.Checkout{Pool: pool, Product: "fem", User: "ann", Count: 2}
		lease := b.Do(reporttest.Checkout(checkout)).GetLease().GetLease().GetId()
		b.Wait(time.Minute)
		b.Do(reporttest.CheckIn(lease))
		b.Do(reporttest.DeletePool("east"))
	}
	for range 30 {
		b.Wait(2 * time.Hour)
		b.RequestSeats("nice", "bob", 9)
	}
	b.upkeep()
	b.loseRows()
	b.restart()
	source := b.source()
	source.State = b.State.View()
	got := answer(t, source, report.Question{Kind: "verdict"}).Recommendations
	if units := got[len(got)-1]; units.Product != "units" || units.Peak != 10 {
		t.Errorf("want a peak of 10 units: %+v", units)
	}
}
