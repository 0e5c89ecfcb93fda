package seats_test

import (
	"strings"
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// K4: any name that a checkout accepts fits into a borrow token. The state machine itself refuses
// names that would not fit.
func TestCheckoutTakesWhatATokenHolds(t *testing.T) {
	r := SeatReplica(t)
	for _, c := range []struct {
		text string
		good bool
	}{
		{"ann@example.org", true},
		{"Zoë of the 2nd floor", true},
		{strings.Repeat("a", plain.MaxLine), true},
		{strings.Repeat("é", plain.MaxLine/2), true},
		{"", false},
		{" ", false},
		{"\u00a0\u2003", false},
		{"a\x00b", false},
		{"a\nb", false},
		{"\u0085", false},
		{strings.Repeat("a", plain.MaxLine+1), false},
		{strings.Repeat("é", plain.MaxLine/2+1), false},
	} {
		for _, ask := range []*fsmpb.Checkout{{User: c.text, Client: "host"}, {User: "ann", Client: c.text}} {
			ask.Pool, ask.Product, ask.Count, ask.BorrowDays, ask.Holder = "design", "a", 1, 1, Holder(1)
			o := r.Do(CheckoutBody(ask))
			if got := o.Refusal.GetCode(); (got == string(refusals.Invalid)) == c.good || c.good && got != "" {
				t.Errorf("user %.20q, client %.20q: refusal %q", ask.User, ask.Client, got)
			}
			if !c.good {
				continue
			}
			token := &signed.Borrow{
				Cluster: ClusterID, Lease: 1, Pool: "design", Product: "a", User: ask.User, Client: ask.Client,
				Count: 1, Issued: Epoch, Expiry: Epoch.AddDate(0, 0, 1),
			}
			if _, err := token.Sign(ClusterKey); err != nil {
				t.Errorf("user %.20q, client %.20q: %v", ask.User, ask.Client, err)
			}
			r.Must(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: o.GetLease().GetLease().GetId()}}})
		}
	}
}
