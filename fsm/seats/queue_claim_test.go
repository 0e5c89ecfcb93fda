package seats_test

import (
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// Q1, U2: allocated units don't let a pool overtake a ticket that waits for a product's limited seats.
func TestTicketClaimsLimitedSeats(t *testing.T) {
	for revision, overtakes := range map[uint32]bool{
		rules.Newest:    false,
		rules.Revision6: true, // wrong, but nodes of that release must still agree with this one
	} {
		r := NewReplica(t)
		r.SetRules(revision)
		doc := SeatContract("acme", map[string]signed.Product{
			"cad":     {Model: signed.Floating, Quantity: 2},
			"sim":     {Model: signed.Floating},
			"credits": {Model: signed.Floating, Quantity: 20},
		})
		doc.Terms = map[string]signed.Terms{"cad": {Uses: "credits", Cost: 1}, "sim": {Uses: "credits", Cost: 1}}
		r.Must(ContractBody(MustSign(t, doc, VendorKey)))
		for _, name := range []string{"allocated", "shared"} {
			r.Must(PoolBody(&fsmpb.Pool{
				Name: name, Contract: "acme", Size: 10, Shared: name == "shared", QueueLimit: 5,
				Products: []*fsmpb.PoolProduct{{Name: "cad"}, {Name: "sim"}},
			}, true))
			r.Must(ActivatePoolBody(name, true))
		}
		granted := func(pool, product, user string, count uint64) bool {
			return r.Must(CheckoutBody(&fsmpb.Checkout{
				Pool: pool, Product: product, User: user, Client: "h", Count: count, Holder: Holder(1), Queue: true,
			})).GetLease() != nil
		}
		Equal(t, "ann gets the first seat", granted("allocated", "cad", "ann", 1), true)
		Equal(t, "bob gets two seats", granted("shared", "cad", "bob", 2), false)
		Equal(t, "cid overtakes bob", granted("allocated", "cad", "cid", 1), overtakes)
		Equal(t, "dan gets another product", granted("allocated", "sim", "dan", 1), true)
	}
}
