package report_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
)

// Two shared pools have a product of which the contracts grant 3 + 2 seats. Another product has seats to spare.
func TestSharedSeatsCountOnce(t *testing.T) {
	t.Parallel()
	for each, want := range map[uint64]uint64{2: 4, 3: 5, 5: 5} {
		r := &node{Recorder: reporttest.NewCompany(t)}
		r.restart()
		for id, quantity := range map[string]uint64{"acme": 3, "more": 2} {
			document, err := (&signed.Contract{
				ID: id, Revision: 2, Customer: "Acme", Email: "it@example.com",
				Start: reporttest.Epoch.AddDate(0, -1, 0), Expiry: reporttest.Epoch.AddDate(5, 0, 0),
				Products: map[string]signed.Product{
					"two": {Model: signed.Floating, Quantity: quantity}, "wide": {Model: signed.Floating, Quantity: 50},
				},
			}).Sign(reporttest.VendorKey)
			if err != nil {
				t.Fatal(err)
			}
			r.Do(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}})
		}
		for name, product := range map[string]string{"a": "two", "b": "two", "c": "wide"} {
			r.PutPool(&fsmpb.Pool{
				Name: name, MoreContracts: []string{"more"}, Size: each, Shared: true, TtlDefault: 3600, TtlMax: 3600,
				Products: []*fsmpb.PoolProduct{{Name: product}},
			})
		}
		for range 3 {
			r.Wait(day + time.Minute)
			r.RequestSeats("nowhere", "bob", 1)
			r.upkeep()
		}
		source := r.source()
		source.State = r.State.View()
		two := core.Span{Product: "two"}
		for question, size := range map[*report.Question]uint64{
			{Kind: "usage", SplitBy: "product", GroupBy: "hour", Span: two}: want,
			{Kind: "usage", SplitBy: "total", GroupBy: "month", Span: two}:  want,
			{Kind: "usage", SplitBy: "total", GroupBy: "all"}:               want + each,
		} {
			points := answer(t, source, *question).Points
			if len(points) == 0 {
				t.Errorf("%+v: no points", question)
			}
			for _, point := range points {
				if point.Size != size {
					t.Fatalf("pools of %d, %+v: want the size %d: %+v", each, question, size, point)
				}
			}
		}
		files := answer(t, r.rowsAlone(), report.Question{Kind: "usage", SplitBy: "total", Span: two})
		if len(files.Notes) != 1 || files.Points[0].Size != each {
			t.Errorf("want the size %d, and a note that files don't have the contracts: %+v", each, files)
		}
		got := answer(t, source, report.Question{Kind: "verdict", Span: two}).Recommendations
		if len(got) != 1 || got[0].Seats != want {
			t.Errorf("pools of %d: want %d seats: %+v", each, want, got)
		}
	}
}

// Two shared pools of 4 have a contract for 6 seats, of which 5 are used. Its renewal has 5. A third pool has
// one seat of another contract.
func TestSharedSeatsBeforeARenewal(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	r.Purchase("acme", 6, 100)
	for _, name := range []string{"lyon", "paris"} {
		r.PutPool(&fsmpb.Pool{
			Name: name, Size: 4, Shared: true, TtlDefault: base.MaxTTL, TtlMax: base.MaxTTL,
			Products: []*fsmpb.PoolProduct{{Name: "cad"}},
		})
	}
	r.Purchase("spare", 50, 100)
	r.PutPool(&fsmpb.Pool{Name: "nice", Contract: "spare", Size: 1, Products: []*fsmpb.PoolProduct{{Name: "cad"}}})
	r.RunWorkdays(2, 3, 2)
	document, err := (&signed.Contract{
		ID: "acme", Revision: 1000, Customer: "Acme", Email: "it@example.com",
		Start: r.Now.Truncate(day), Expiry: r.Now.AddDate(1, 0, 0),
		Products: map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 5}},
	}).Sign(reporttest.VendorKey)
	if err != nil {
		t.Fatal(err)
	}
	r.Do(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}})
	r.RunWorkdays(2, 1, 1)
	source := r.Source()
	for want, state := range map[string]*fsm.View{"[7 7 6 6 6]": r.State.View(), "[5 5 5 5 5]": nil} {
		source.State = state
		usage := answer(t, source, report.Question{Kind: "usage", SplitBy: "product"})
		var sizes []uint64
		for _, point := range usage.Points {
			sizes = append(sizes, point.Size)
		}
		if fmt.Sprint(sizes) != want || (len(usage.Notes) > 0) != (state == nil) {
			t.Errorf("the sizes are %v, with the notes %q; want %s", sizes, usage.Notes, want)
		}
		if got := answer(t, source, report.Question{Kind: "verdict"}).Recommendations[0]; got.Seats != sizes[4] {
			t.Errorf("want the last size: %+v", got)
		}
	}
}

// H4: every other day, three people borrow the seat that their job goes on sharing.
func TestSharedBorrowNeedsOneSeat(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	r.SellPerPerson("cad", 0)
	r.PutPool(&fsmpb.Pool{
		Name: "design", Size: 8, TtlDefault: base.MaxTTL, TtlMax: base.MaxTTL,
		Products: []*fsmpb.PoolProduct{{Name: "cad", MaxCheckoutDays: 3}},
	})
	for range 15 {
		var jobs []uint64
		for _, user := range []string{"ann", "bob", "cho"} {
			editor := r.Request(user, "cad")
			jobs = append(jobs, r.Request(user, "cad"))
			r.Wait(time.Hour)
			if refusal := r.Do(reporttest.Checkout(&fsmpb.Checkout{
				Pool: "design", Product: "cad", User: user, BorrowDays: 1,
				Replaces: &fsmpb.Replaced{Lease: editor, Holder: reporttest.Handle},
			})).Refusal; refusal != nil {
				t.Fatal(refusal)
			}
		}
		r.Wait(20 * time.Hour)
		r.Flush()
		for _, job := range jobs {
			r.Do(reporttest.CheckIn(job))
		}
		r.Wait(25 * time.Hour)
	}
	for _, from := range []time.Time{{}, reporttest.Epoch.Add(4 * day)} { // the second replay begins during a borrow
		got := answer(t, r.Source(), report.Question{Kind: "verdict", Span: core.Span{From: from}}).Recommendations[0]
		if got.Peak != 3 || got.SeatsNeeded() != 3 || got.Range != nil {
			t.Errorf("from %v: want a peak and a need of 3: %+v", from, got)
		}
	}
}
