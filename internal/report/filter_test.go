package report_test

import (
	"crypto/ed25519"
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
)

// V2, U2: another vendor's product of the same name has its own statistics, also if it takes units.
func TestReportsTellVendorsApart(t *testing.T) {
	t.Parallel()
	r, key := reporttest.NewCompany(t), ed25519.NewKeyFromSeed([]byte("the seed of the vendor up north!"))
	document, err := (&signed.Contract{
		ID:       "acme",
		Revision: 1,
		Customer: "Acme",
		Email:    "it@example.com",
		Start:    reporttest.Epoch.AddDate(0, -1, 0),
		Expiry:   reporttest.Epoch.AddDate(5, 0, 0),
		Products: map[string]signed.Product{
			"cad": {Model: signed.Floating, Quantity: 50}, "tokens": {Model: signed.Floating, Quantity: 50},
			"sim": {Model: signed.Floating},
		},
		Terms: map[string]signed.Terms{"sim": {Uses: "tokens", Cost: 7}},
	}).Sign(key)
	if err != nil {
		t.Fatal(err)
	}
	r.Do(&fsmpb.Body{
		Kind: &fsmpb.Body_AdmitVendor{
			AdmitVendor: &fsmpb.AdmitVendor{Name: "north", Keys: [][]byte{key.Public().(ed25519.PublicKey)}},
		},
	})
	r.Do(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}})
	r.AddSite("lyon", 4)
	r.AddSite("paris", 10)
	for pool, product := range map[string]string{"oslo": "cad", "cae": "sim"} {
		r.PutPool(&fsmpb.Pool{
			Name: pool, Contract: "north:acme", Size: 50, TtlDefault: base.MaxTTL, TtlMax: base.MaxTTL,
			Products: []*fsmpb.PoolProduct{{Name: product}},
		})
		r.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: pool, Product: product, User: "ola"}))
	}
	r.RunWorkdays(22, 7, 2)
	answer := func(q report.Question) *report.Answer {
		s := r.Source()
		s.State = r.State.View()
		a, err := s.Answer(q)
		if err != nil {
			t.Fatal(err)
		}
		return a
	}
	verdicts := func() (got []string) {
		for _, x := range answer(report.Question{Kind: "verdict"}).Recommendations {
			got = append(got,
				fmt.Sprintf("%s/%s %s %d of %d %v", x.Product, x.Vendor, x.Advice, x.Peak, x.Seats, x.CountsUnits))
		}
		return got
	}
	got, want := fmt.Sprint(verdicts()),
		"[cad/first move 6 of 14 false cad/north hardly_used 1 of 50 false tokens/ hardly_used 7 of 50 true]"
	if got != want {
		t.Errorf("%s instead of %s", got, want)
	}
	for of, want := range map[[2]string]string{
		{"cad", ""}: "7 of 64", {"cad", "first"}: "6 of 14", {"cad", "north"}: "1 of 50", {"tokens", ""}: "7 of 50",
	} {
		a := answer(report.Question{
			Kind:    "usage",
			GroupBy: "all",
			SplitBy: "total",
			Vendor:  of[1],
			Span:    core.Span{Product: of[0]},
		})
		if len(a.Points) != 1 || fmt.Sprint(a.Points[0].Peak, " of ", a.Points[0].Size) != want ||
			a.Points[0].Product != of[0] {
			t.Errorf("%v: %+v instead of %s", of, a.Points, want)
		}
	}
	if a := answer(report.Question{Kind: "denials", Vendor: "north"}); len(a.Denials) != 0 {
		t.Errorf("the other vendor's denials: %+v", a.Denials[0])
	}

	// P10: the reports follow a move, and the recommendation asks for no second one.
	r.Do(&fsmpb.Body{
		Kind: &fsmpb.Body_MoveSeats{
			MoveSeats: &fsmpb.MoveSeats{
				Product: "cad", Moves: []*fsmpb.SeatMove{{From: "paris", To: "lyon", Seats: 3}},
			},
		},
	})
	r.Flush()
	r.Wait(time.Second)
	if got := verdicts()[0]; got != "cad/first drop 6 of 14 false" {
		t.Errorf("after the move: %s", got)
	}
}
