package seats_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// C8: the seats that a reduction leaves in excess are revoked without a move, and all others with one.
func TestRevokingExcessSpendsNoMove(t *testing.T) {
	for name, x := range map[string]struct {
		borrows          []uint64
		left             uint64
		moves, rules     uint32
		revoked, reports uint64 // the leases that can be revoked, and their seats
	}{
		"no reduction":        {[]uint64{1, 1, 1, 1}, 4, 1, rules.Newest, 1, 1},
		"two in excess":       {[]uint64{1, 1, 1, 1}, 2, 1, rules.Newest, 3, 3},
		"none in excess":      {[]uint64{1, 1}, 2, 1, rules.Newest, 1, 1},
		"no moves":            {[]uint64{1, 1, 1, 1}, 2, 0, rules.Newest, 2, 2},
		"partly in excess":    {[]uint64{3, 1}, 2, 1, rules.Newest, 1, 3},
		"too little of it":    {[]uint64{3, 1}, 3, 1, rules.Newest, 0, 0},
		"under earlier rules": {[]uint64{1, 1, 1, 1}, 2, 1, rules.Revision8, 1, 1},
	} {
		t.Run(name, func(t *testing.T) {
			var doc *signed.Contract
			r := DeskReplica(t, func(c *signed.Contract) {
				c.Products["cad"] = signed.Product{Model: signed.Floating, Quantity: 4}
				c.Terms = map[string]signed.Terms{"cad": {Borrow: &signed.BorrowTerms{Days: 7, Moves: &x.moves}}}
				doc = c
			})
			r.SetRules(x.rules)
			r.Must(PoolBody(&fsmpb.Pool{
				Name: "desk", Contract: "acme", Size: 4,
				Products: []*fsmpb.PoolProduct{{Name: "cad", MaxCheckoutDays: 7}},
			}, false))
			for i, count := range x.borrows {
				ask := DeskCheckout()
				ask.Client, ask.Count, ask.BorrowDays = fmt.Sprint("pc", i), count, 7
				ask.Fingerprint = strings.Repeat(fmt.Sprint(i), 64)
				r.Must(CheckoutBody(ask))
			}
			doc.Revision, doc.Products["cad"] = 2, signed.Product{Model: signed.Floating, Quantity: x.left}
			r.Must(ContractBody(MustSign(t, doc, VendorKey)))

			for lease := range x.revoked {
				r.Revoke(lease+1, "")
				r.Restart()
			}
			r.MustFail(refusals.BorrowNotReturnable,
				&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: x.revoked + 1}}})
			meter := MeterOf(r.State.View(), r.State.ContractNamed("acme"), "cad", r.Now)
			Equal(t, "the early returns that the vendor sees", meter.EarlyReturns, x.reports)
		})
	}
}

// K13: a denial suggests a move exactly if the move is granted.
func TestSuggestedMovesWork(t *testing.T) {
	for name, x := range map[string]struct {
		left               uint64
		rules              uint32
		suggested, granted bool
	}{
		"no reduction":        {2, rules.Newest, true, true},
		"one in excess":       {1, rules.Newest, true, true},
		"under revision 9":    {1, rules.Revision9, false, false},
		"under earlier rules": {1, rules.Revision8, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			var doc *signed.Contract
			r := DeskReplica(t, func(c *signed.Contract) {
				c.Products["cad"] = signed.Product{Model: signed.Floating, Quantity: 2}
				c.Terms = map[string]signed.Terms{"cad": {Borrow: &signed.BorrowTerms{Days: 7, Moves: new(uint32(3))}}}
				doc = c
			})
			r.SetRules(x.rules)
			r.Must(PoolBody(&fsmpb.Pool{
				Name: "desk", Contract: "acme", Size: 2,
				Products: []*fsmpb.PoolProduct{{Name: "cad", MaxCheckoutDays: 7}},
			}, false))
			borrow := func(pc int, move bool) *fsmpb.Refusal {
				ask := DeskCheckout()
				ask.Client, ask.Count, ask.BorrowDays, ask.Move = fmt.Sprint("pc", pc), 1, 7, move
				ask.Fingerprint = strings.Repeat(fmt.Sprint(pc), 64)
				return r.Do(CheckoutBody(ask)).Refusal
			}
			borrow(1, false)
			borrow(2, false)
			doc.Revision, doc.Products["cad"] = 2, signed.Product{Model: signed.Floating, Quantity: x.left}
			r.Must(ContractBody(MustSign(t, doc, VendorKey)))

			denial := borrow(3, false)
			Equal(t, "names the user's seat", refusals.Fact(denial, "own_lease") != nil, true)
			Equal(t, "suggests a move", refusals.Fact(denial, "movable") != nil, x.suggested)
			Equal(t, "grants the move", borrow(3, true) == nil, x.granted)
		})
	}
}

// C8, U2: the excess of a reduced line of units is revoked without a move only as far as whole seats go.
func TestExcessOfUnits(t *testing.T) {
	terms := signed.Terms{Borrow: &signed.BorrowTerms{Days: 7, Moves: new(uint32(0))}}
	for units, revocable := range map[uint64]bool{6: true, 9: false, 12: false} {
		t.Run(fmt.Sprint(units), func(t *testing.T) {
			m := NewPurchases(t, Sale{Quantity: 12, Cost: 3, Terms: terms})
			m.Open(&fsmpb.Pool{Size: 12}, "a")
			for i := range 2 {
				m.WantLease(fmt.Sprint("u", i), &fsmpb.Checkout{
					Count: 2, BorrowDays: 7, Fingerprint: strings.Repeat(fmt.Sprint(i), 64),
				})
			}
			m.Sell("a", Sale{Quantity: units, Cost: 3, Terms: terms})
			Equal(t, "revoked", m.Do(fsm.BodyOf(&fsmpb.Revoke{Lease: 1})).Refusal == nil, revocable)
		})
	}
}
