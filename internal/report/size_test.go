package report_test

import (
	"testing"
	"time"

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
		if notes := answer(t, r.rowsAlone(), report.Question{Kind: "usage", SplitBy: "total"}).Notes; len(notes) != 1 {
			t.Errorf("want a note that files don't have the contracts: %q", notes)
		}
		got := answer(t, source, report.Question{Kind: "verdict", Span: two}).Recommendations
		if len(got) != 1 || got[0].Seats != want {
			t.Errorf("pools of %d: want %d seats: %+v", each, want, got)
		}
	}
}
