package report_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/report"
)

func (r recorder) purchase(id string, seats uint64, days int) {
	document, err := (&signed.Contract{
		ID: id, Revision: r.index, Customer: "Acme", Email: "it@example.com", Start: epoch.AddDate(0, -1, 0),
		Expiry:   epoch.AddDate(0, 0, days),
		Products: map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: seats}},
	}).Sign(vendorKey)
	o := r.do(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}})
	if err != nil || o.Refusal != nil {
		r.t.Fatalf("signing the contract: %v; storing it: %v", err, o.Refusal)
	}
}

func (r recorder) putLyon(p *fsmpb.Pool) {
	p.Name, p.TtlDefault, p.TtlMax, p.Products = "lyon", base.MaxTTL, base.MaxTTL, []*fsmpb.PoolProduct{{Name: "cad"}}
	r.putPool(p)
}

// The company has bought ten seats. A recommendation buys none that it owns, and drops none that somebody wants.
func TestRecommendationKnowsWhatIsOwned(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		history func(r recorder)
		want    string
	}{
		"a purchase in no pool yet": {func(r recorder) {
			r.addSite("lyon", 10)
			r.work(21, 13, 0)
			r.purchase("more", 3, 900)
		}, "check 13 +0 -0"},
		"a purchase has ended": {func(r recorder) {
			r.purchase("more", 6, 10)
			r.putLyon(&fsmpb.Pool{Size: 16, MoreContracts: []string{"more"}})
			r.work(21, 13, 0)
		}, "buy 10 +3 -0"},
		"a shared pool is too small": {func(r recorder) { r.putLyon(&fsmpb.Pool{Size: 4, Shared: true}); r.work(21, 7, 0) }, "check 10 +0 -3"},
		"a shared pool gets what is left": {func(r recorder) {
			r.addSite("paris", 8)
			r.putLyon(&fsmpb.Pool{Size: 10, Shared: true})
			r.work(21, 7, 8)
		}, "buy 10 +5 -0"},
		"two pools are merged": {func(r recorder) {
			r.addSite("lyon", 5)
			r.addSite("paris", 5)
			r.work(21, 4, 4)
			r.do(deletePool("paris"))
			r.addSite("lyon", 10)
		}, "drop 10 +0 -2"},
		"nobody is let in": {func(r recorder) { r.addSite("lyon", 10); r.do(activate("lyon", false)); r.work(21, 7, 0) }, "check 10 +0 -0"},
		"rigs are asked for by name": {func(r recorder) {
			r.putLyon(&fsmpb.Pool{Contract: "own:lyon", Size: 4})
			for i := range 21 {
				lease := r.do(checkout(&fsmpb.Checkout{
					Pool: "lyon", Product: "cad", User: "ci", Seat: fmt.Sprint(1 + i%3),
				})).GetLease().GetLease().GetId()
				r.wait(24 * time.Hour)
				r.do(checkIn(lease))
			}
		}, "drop 4 +0 -1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := firm(t)
			r.purchase("acme", 10, 900)
			tt.history(r)
			s := r.source()
			s.State, s.Unpooled = r.state.View(), func(string, string) uint64 { return 0 }
			v := mustAnswer(t, s, report.Question{Kind: "verdict"}).Verdicts[0]
			if got := fmt.Sprintf("%s %d +%d -%d", v.Advice, v.Owned, v.Buy, v.Drop); got != tt.want {
				t.Errorf("%s instead of %s: %s %s", got, tt.want, v.Sentence, v.Why)
			}
		})
	}
}
