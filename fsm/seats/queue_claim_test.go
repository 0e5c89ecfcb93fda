package seats_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// Q1, U2: allocated units don't let a pool overtake a ticket that waits for a product's limited seats.
func TestTicketClaimsLimitedSeats(t *testing.T) {
	t.Run("it lacks seats", func(t *testing.T) { checkLimitedSeats(t, 1, 2) })
	t.Run("it lacks units", func(t *testing.T) { checkLimitedSeats(t, 10, 1) })
}

func checkLimitedSeats(t *testing.T, sharedUnitsInUse, wanted uint64) {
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
		for name, size := range map[string]uint64{"allocated": 10, "shared": 20} {
			r.Must(PoolBody(&fsmpb.Pool{
				Name: name, Contract: "acme", Size: size, Shared: name == "shared", QueueLimit: 5,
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
		Equal(t, "eve gets units", granted("shared", "sim", "eve", sharedUnitsInUse), true)
		Equal(t, "bob gets his seats", granted("shared", "cad", "bob", wanted), false)
		Equal(t, "cid overtakes bob", granted("allocated", "cad", "cid", 1), overtakes)
		Equal(t, "dan gets another product", granted("allocated", "sim", "dan", 1), true)
	}
}

// sellCredits loads a contract whose seats of cad are per person, and priced in credits.
func sellCredits(r *Replica, id string, revision, credits, cost uint64) {
	doc := SeatContract(id, map[string]signed.Product{
		"cad":     {Model: signed.Floating},
		"credits": {Model: signed.Floating, Quantity: credits},
	})
	doc.Revision = revision
	doc.Terms = map[string]signed.Terms{"cad": {Uses: "credits", Cost: cost, Seat: signed.SeatPerson}}
	r.Must(ContractBody(MustSign(r.T, doc, VendorKey)))
}

func queueForCad(r *Replica, user string, count uint64) *fsmpb.Outcome {
	return r.Must(CheckoutBody(&fsmpb.Checkout{
		Pool: "p", Product: "cad", User: user, Client: "h", Count: count, Holder: Holder(1), Queue: true,
	}))
}

// Q9, W3: a ticket whose limit allows only the cheaper contract keeps its turn there, and leaves the other one free.
func TestTicketClaimsCheaperContract(t *testing.T) {
	for revision, want := range map[uint32]uint64{rules.Newest: 1, rules.Revision6: 2} {
		r := NewReplica(t)
		r.SetRules(revision)
		sellCredits(r, "cheap", 1, 3, 1)
		sellCredits(r, "dear", 1, 20, 2)
		r.Must(PoolBody(&fsmpb.Pool{
			Name: "p", Contract: "cheap", MoreContracts: []string{"dear"}, Size: 23, QueueLimit: 5,
			Products: []*fsmpb.PoolProduct{{Name: "cad"}},
			Limits:   []*fsmpb.Limit{{Name: "each", Seats: 4, Each: "person"}},
		}, true))
		r.Must(ActivatePoolBody("p", true))
		queueForCad(r, "ann", 1)
		Equal(t, "bob waits", queueForCad(r, "bob", 3).GetTicket() != nil, true)
		Equal(t, "cid works", queueForCad(r, "cid", 1).GetLease() != nil, true)
		Equal(t, "the cheap credits in use", r.State.UseOfLine("cheap", "credits").Used, want)
	}
}

// Q1: a ticket ends with its invitation if a seat of its own has become too expensive for the pool.
func TestUninvitedTicketEndsIfImpossible(t *testing.T) {
	for revision, want := range map[uint32]int{rules.Newest: 0, rules.Revision6: 1} {
		r := NewReplica(t)
		r.SetRules(revision)
		sellCredits(r, "acme", 1, 10, 2)
		r.Must(PoolBody(&fsmpb.Pool{
			Name: "p", Contract: "acme", Size: 2, QueueLimit: 5, Products: []*fsmpb.PoolProduct{{Name: "cad"}},
		}, true))
		r.Must(ActivatePoolBody("p", true))
		checkIn := func(o *fsmpb.Outcome) {
			cmd := &fsmpb.CheckIn{Lease: o.GetLease().GetLease().GetId(), Holder: Holder(1)}
			r.Must(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: cmd}})
		}
		ann := queueForCad(r, "ann", 1)
		first := queueForCad(r, "bob", 1).GetTicket().GetTicket().GetId()
		queueForCad(r, "bob", 1)
		checkIn(ann)
		bob := r.Must(ClaimBody(first, Holder(1)))
		sellCredits(r, "acme", 2, 10, 3)
		Equal(t, "the tickets while bob has a seat to share", r.State.TicketTable().Len(), 1)
		checkIn(bob)
		Equal(t, "the tickets afterwards", r.State.TicketTable().Len(), want)
	}
}

// P9: a ticket of another pool claims the overdraft, so a pool has only its allocated seats. Two of them are needed for
// a program whose contract has just ended.
func TestFreeSeatsLeaveOutClaimedOverdraft(t *testing.T) {
	for allocated := uint64(3); allocated <= 9; allocated++ {
		r := NewReplica(t)
		ending := SeatContract("ending", map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 6}})
		ending.Expiry = Epoch.Add(5 * time.Minute)
		ending.GraceDays = 0
		r.Must(ContractBody(MustSign(t, ending, VendorKey)))
		lasting := SeatContract("lasting", map[string]signed.Product{
			"cad": {Model: signed.Floating, Quantity: allocated, Overdraft: 3},
		})
		r.Must(ContractBody(MustSign(t, lasting, VendorKey)))
		for _, p := range []*fsmpb.Pool{
			{Name: "both", Size: 6 + allocated, Contract: "ending", MoreContracts: []string{"lasting"}},
			{Name: "p", Size: 4, Contract: "lasting", Shared: true, QueueLimit: 5},
		} {
			p.Products = []*fsmpb.PoolProduct{{Name: "cad"}}
			r.Must(PoolBody(p, true))
			r.Must(ActivatePoolBody(p.Name, true))
		}
		r.Must(CheckoutBody(&fsmpb.Checkout{
			Pool: "both", Product: "cad", User: "ann", Client: "h", Count: 2, Holder: Holder(1),
		}))
		r.Now = ending.Expiry
		queueForCad(r, "bob", 1)
		Equal(t, "cid waits", queueForCad(r, "cid", 3).GetTicket() != nil, true)
		both := r.State.PoolDefinition("both")
		Equal(t, "free seats", r.State.PoolStatus(both).Free[0].Seats, allocated-2)
	}
}
