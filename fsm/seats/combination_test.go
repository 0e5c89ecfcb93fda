package seats_test

import (
	"crypto/ed25519"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// These tests each have one situation in which rules of seats meet. TestMixedSettings draws the rest.

var newRelease = Epoch.AddDate(0, 1, 0).UnixMilli()

func wantTicket(m *Purchases, user string, x *fsmpb.Checkout) {
	m.T.Helper()
	x.Queue = true
	if o := m.Checkout(user, x); o.GetTicket() == nil || o.GetTicket().Ticket.Offered {
		m.T.Fatalf("%s does not wait: %v", user, o)
	}
}

func wantDenial(m *Purchases, code refusals.Code, user string, x *fsmpb.Checkout) {
	m.T.Helper()
	Equal(m.T, "the refusal of "+user, m.Checkout(user, x).Refusal.GetCode(), string(code))
}

func wantOffers(m *Purchases, want ...uint64) {
	m.T.Helper()
	var got []uint64
	for _, x := range m.State.TicketTable().Values() {
		if x.Offered {
			got = append(got, x.ID)
		}
	}
	Equal(m.T, "the tickets with offers", got, want)
}

func keepOnlyContract(m *Purchases, contract string, size uint64) *fsmpb.Body {
	return m.Redefine(func(p *fsmpb.Pool) { p.Contract, p.MoreContracts, p.Size = contract, nil, size })
}

// U1, U2: seats that move take the cost of their new contract, or stay.
func TestTogetherMovedSeatsTakeTheNewCost(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 10, Cost: 1}, Sale{Quantity: 100, Cost: 42})
	m.Open(&fsmpb.Pool{Size: 110, Shared: true}, "a", "b")
	m.WantLease("ann", &fsmpb.Checkout{Count: 2})
	m.WantLease("bob", nil)
	m.MustFail(refusals.ContractInUse, keepOnlyContract(m, "b", 110))
	m.Must(CheckInBody(2, Holder(1)))
	told := m.Must(keepOnlyContract(m, "b", 110)).SeatChanges
	m.WantUse("units", 0, 84)
	Equal(t, "what the outcome tells", []any{len(told), told[0].Event, told[0].Seats},
		[]any{1, leases.CostChanged, int64(82)})
}

// U1, W3, R2: a renewal moves seats to a dearer contract only within the limits, and tells of it.
func TestTogetherRenewalMovesWithinLimits(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 10, Cost: 1, EndsSoon: true}, Sale{Quantity: 100, Cost: 3})
	m.Open(&fsmpb.Pool{
		Size: 110, Shared: true, Limits: []*fsmpb.Limit{{Name: "each", Each: pools.EachPerson, Seats: 4}},
	}, "a", "b")
	m.WantLease("ann", nil)
	m.WantLease("bob", &fsmpb.Checkout{Count: 2})
	Equal(t, "the changes of ann's renewal", len(m.Must(RenewalBody(1, Holder(1))).SeatChanges), 1)
	Equal(t, "the changes of bob's renewal", len(m.Must(RenewalBody(2, Holder(1))).SeatChanges), 0)
	m.WantUse("units", 2, 3)
}

// U1, C7: a seat from a pool with one contract remembers its release.
func TestTogetherReleaseStaysCovered(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 1}, Sale{Quantity: 10, OldVersionsOnly: true})
	m.Open(&fsmpb.Pool{Size: 1}, "a")
	m.WantLease("ann", &fsmpb.Checkout{ReleasedMs: newRelease})
	m.MustFail(refusals.ContractInUse, keepOnlyContract(m, "b", 1))
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.MoreContracts = []string{"b"} }))
	m.MustFail(refusals.ContractInUse, keepOnlyContract(m, "b", 10))
}

// U1, Q2: an offer whose contract no longer covers it waits again.
func TestTogetherOfferLosesItsContract(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 1}, Sale{Quantity: 1})
	m.Open(&fsmpb.Pool{Size: 2}, "a", "b")
	m.WantLease("ann", nil)
	m.WantLease("bob", &fsmpb.Checkout{ReleasedMs: newRelease})
	wantTicket(m, "cid", &fsmpb.Checkout{ReleasedMs: newRelease})
	m.Must(CheckInBody(1, Holder(1)))
	wantOffers(m, 1)
	m.Sell("a", Sale{Quantity: 1, OldVersionsOnly: true})
	wantOffers(m)
}

// H1, C7: a person has one seat for two releases, of the contract that covers both.
func TestTogetherPersonRunsTwoReleases(t *testing.T) {
	person := signed.Terms{Seat: signed.SeatPerson}
	m := NewPurchases(t, Sale{Quantity: 1, OldVersionsOnly: true, Terms: person}, Sale{Quantity: 1, Terms: person})
	m.Open(&fsmpb.Pool{Size: 2}, "a", "b")
	m.WantLease("ann", nil)
	m.WantLease("ann", &fsmpb.Checkout{ReleasedMs: newRelease})
	m.WantUse("cad", 0, 1)
	m.Must(CheckInBody(1, Holder(1)))
	wantDenial(m, refusals.QuantityReached, "bob", &fsmpb.Checkout{ReleasedMs: newRelease})
}

// H1, C7: beyond the sessions of one seat, a new release doesn't come to run on the old purchase.
func TestTogetherSessionsOfTwoReleases(t *testing.T) {
	two := signed.Terms{Seat: signed.SeatPerson, Sessions: 2}
	m := NewPurchases(t, Sale{Quantity: 1, OldVersionsOnly: true, Terms: two}, Sale{Quantity: 1, Terms: two})
	m.Open(&fsmpb.Pool{Size: 2}, "a", "b")
	m.WantLease("ann", nil)
	m.WantLease("ann", nil)
	m.WantLease("ann", &fsmpb.Checkout{ReleasedMs: newRelease})
	m.Must(CheckInBody(1, Holder(1)))
	m.WantUse("cad", 1, 1)
}

// H1, C6: a session that needs a proof doesn't move with its person to a contract that has none.
func TestTogetherSessionKeepsItsProof(t *testing.T) {
	person := signed.Terms{Seat: signed.SeatPerson}
	m := NewPurchases(t, Sale{Quantity: 2, Terms: person}, Sale{Quantity: 1, Terms: person, BoundBy: VendorKey})
	m.Open(&fsmpb.Pool{Size: 3}, "a", "b")
	m.WantLease("ann", &fsmpb.Checkout{Proof: true})
	m.WantLease("ann", &fsmpb.Checkout{ReleasedMs: newRelease})
	m.Sell("b", Sale{Quantity: 1, Terms: person, BoundBy: VendorKey, OldVersionsOnly: true})
	m.WantLease("ann", &fsmpb.Checkout{ReleasedMs: newRelease})
	m.WantUse("cad", 1, 1)
}

// T5, U2, R2: the conversion of a project tells the units that its tokens take.
func TestTogetherConversionTellsUnits(t *testing.T) {
	m := NewPurchases(t)
	doc := SeatContract("a", map[string]signed.Product{
		"units": {Model: signed.Floating, Quantity: 9}, "m": {Model: signed.Mono}, "t": {Model: signed.Team},
	})
	doc.Terms = map[string]signed.Terms{"m": {Uses: "units", Cost: 2}, "t": {Uses: "units", Cost: 5}}
	m.Load(doc)
	m.CreatePool("both", 9, false, []string{"a"}, "m", "t")
	m.Must(CheckoutBody(&fsmpb.Checkout{
		Pool: "both", Product: "m", Project: "j", User: "ann", Client: "ws", Holder: Holder(1),
	}))
	convert := &fsmpb.ConvertProject{Pool: "both", Project: "j", Product: "t", Lease: 1, Holder: Holder(1)}
	told := m.Must(&fsmpb.Body{Kind: &fsmpb.Body_ConvertProject{ConvertProject: convert}}).SeatChanges
	Equal(t, "the units", []int64{told[0].Seats, told[1].Seats}, []int64{-2, 5})
}

// W1, H1, K3: a login and its address have one seat and one linger.
func TestTogetherLoginIsThePerson(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 1, Terms: signed.Terms{Seat: signed.SeatPerson}}, Sale{Quantity: 1})
	m.Open(&fsmpb.Pool{Size: 1, LoginDomain: "x.org"}, "a")
	m.WantLease("ann", nil)
	m.WantLease("ann@x.org", nil)
	wantDenial(m, refusals.PoolFull, "ann@y.org", nil)
	m.Open(&fsmpb.Pool{Name: "lab", Size: 1, LoginDomain: "x.org", Linger: 60}, "b")
	m.Must(CheckInBody(m.WantLease("bob@x.org", &fsmpb.Checkout{Pool: "lab"}).GetLease().Lease.Id, Holder(1)))
	m.WantLease("bob", &fsmpb.Checkout{Pool: "lab"})
}

// W3, U2: a limit counts the cost of the contract that would bear the seat.
func TestTogetherLimitWeighsEachCost(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 1, Cost: 1}, Sale{Quantity: 9, Cost: 9})
	ann := []*fsmpb.Limit{{Name: "ann", Users: []string{"ann"}, Seats: 2}}
	m.Open(&fsmpb.Pool{Size: 10, Limits: ann}, "b", "a")
	m.WantLease("ann", nil)
	m.WantUse("units", 1, 0)
	wantDenial(m, refusals.LimitReached, "ann", nil)
	wantTicket(m, "ann", new(fsmpb.Checkout))
	m.WantLease("bob", nil)
	m.Must(CheckInBody(1, Holder(1)))
	wantOffers(m, 1)
}

// U1: overdraft comes after the bought units of all contracts, whatever a seat costs in them.
func TestTogetherOverdraftComesLast(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 10, Overdraft: 10, Cost: 10}, Sale{Quantity: 100, Cost: 9})
	m.Open(&fsmpb.Pool{Size: 110}, "a", "b")
	m.WantLease("ann", nil)
	m.WantLease("bob", nil)
	m.WantUse("units", 10, 9)
}

// S4, U1: a seat that rides out the end of its contract takes nothing from the other contracts.
func TestTogetherRidingSeatBlocksNothing(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 1}, Sale{Quantity: 1, EndsSoon: true})
	m.Open(&fsmpb.Pool{Size: 2, RideOut: 3600}, "a", "b")
	m.WantLease("bob", nil)
	m.WantLease("ann", nil)
	m.Advance(time.Minute)
	m.Must(CheckInBody(1, Holder(1)))
	m.WantLease("cid", nil)
	m.WantUse("cad", 1, 1)
}

// P1: a shared pool doesn't take seats that a reduced pool still uses and another has promised.
func TestTogetherExcessIsNotFree(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 4})
	m.Open(&fsmpb.Pool{Size: 2}, "a")
	m.Open(&fsmpb.Pool{Name: "lab", Size: 2}, "a")
	m.Open(&fsmpb.Pool{Name: "spare", Size: 4, Shared: true}, "a")
	m.WantLease("ann", &fsmpb.Checkout{Count: 2})
	m.Must(keepOnlyContract(m, "a", 1))
	wantDenial(m, refusals.QuantityReached, "bob", &fsmpb.Checkout{Pool: "spare"})
	m.WantLease("cid", &fsmpb.Checkout{Pool: "lab", Count: 2})
}

// P9, Q1: a pool shows as free what no earlier ticket could use, and grants exactly those seats.
func TestTogetherFreeSeatsCanBeHad(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 2}, Sale{Quantity: 2})
	m.Open(&fsmpb.Pool{Name: "first", Size: 3, Shared: true}, "a")
	m.Open(&fsmpb.Pool{Size: 4, Shared: true}, "a", "b")
	m.WantLease("ann", &fsmpb.Checkout{Pool: "first"})
	wantTicket(m, "bob", &fsmpb.Checkout{Pool: "first", Count: 2})
	p, _ := m.State.View().Pool("both")
	Equal(t, "the free seats", p.Free[0].Seats, 2)
	m.WantLease("cid", nil)
	m.WantUse("cad", 1, 1)
}

// Q1: a ticket holds back the contracts that it could use, and no others.
func TestTogetherTicketHoldsBackItsContracts(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 2}, Sale{Quantity: 1, OldVersionsOnly: true})
	m.Open(&fsmpb.Pool{Size: 5, Shared: true}, "a", "b")
	m.WantLease("ann", &fsmpb.Checkout{ReleasedMs: newRelease})
	wantTicket(m, "bob", &fsmpb.Checkout{ReleasedMs: newRelease, Count: 2})
	m.WantLease("cid", nil)
	m.WantUse("cad", 1, 1)
	wantTicket(m, "dan", new(fsmpb.Checkout))
	m.Must(CheckInBody(2, Holder(1)))
	wantOffers(m, 2)
}

// U1, Q1: a request doesn't take overdraft while bought seats are kept for a ticket.
func TestTogetherNoOverdraftBesideKeptSeats(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 2}, Sale{Quantity: 1, Overdraft: 5, OldVersionsOnly: true})
	m.Open(&fsmpb.Pool{Size: 8, Shared: true}, "a", "b")
	m.WantLease("ann", &fsmpb.Checkout{ReleasedMs: newRelease})
	wantTicket(m, "bob", &fsmpb.Checkout{ReleasedMs: newRelease, Count: 2})
	m.WantLease("cid", nil)
	wantDenial(m, refusals.QueueAhead, "dan", nil)
}

// P1, Q1: a ticket of a shared pool has no claim on what another pool has promised.
func TestTogetherPromiseBeatsSharedTicket(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 10, Overdraft: 5, Cost: 5})
	m.Open(&fsmpb.Pool{Size: 10}, "a")
	m.Open(&fsmpb.Pool{Name: "spare", Size: 15, Shared: true}, "a")
	m.WantLease("ann", &fsmpb.Checkout{Pool: "spare"})
	wantTicket(m, "bob", &fsmpb.Checkout{Pool: "spare"})
	m.WantLease("cid", nil)
	m.WantLease("dan", nil)
}

// Q2: a checkout can free a ticket, by making an earlier one wait for its own pool.
func TestTogetherCheckoutServesTheQueue(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 2}, Sale{Quantity: 1, OldVersionsOnly: true})
	m.Open(&fsmpb.Pool{Size: 3, Shared: true}, "a", "b")
	m.Open(&fsmpb.Pool{Name: "lab", Size: 1, Shared: true}, "a")
	m.WantLease("ann", &fsmpb.Checkout{ReleasedMs: newRelease})
	wantTicket(m, "bob", &fsmpb.Checkout{ReleasedMs: newRelease, Count: 2})
	wantTicket(m, "cid", &fsmpb.Checkout{Pool: "lab"})
	m.WantLease("dan", nil)
	wantOffers(m, 2)
}

// K3, Q1: a lingering seat goes to its user's ticket, before other people's and before the user's later jobs.
func TestTogetherLingerServesOwnTicket(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 2})
	m.Open(&fsmpb.Pool{Size: 2, Linger: 600}, "a")
	m.WantLease("ann", nil)
	m.WantLease("bob", nil)
	wantTicket(m, "bob", &fsmpb.Checkout{Count: 2})
	wantTicket(m, "ann", new(fsmpb.Checkout))
	m.Must(CheckInBody(1, Holder(1)))
	wantOffers(m, 2)
	m.Must(CheckInBody(2, Holder(1)))
	wantDenial(m, refusals.QueueAhead, "bob", nil)
}

// K3: a user's lingering seats serve their checkout, also behind a smaller lease, and after the pool stops lingering.
func TestTogetherOwnLingeringSeatsAreFound(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 4})
	m.Open(&fsmpb.Pool{Size: 4, Linger: 600}, "a")
	m.WantLease("ann", nil)
	m.WantLease("ann", &fsmpb.Checkout{Count: 3})
	m.Must(CheckInBody(1, Holder(1)))
	m.Must(CheckInBody(2, Holder(1)))
	m.WantLease("ann", &fsmpb.Checkout{Count: 3})
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.Linger = 0 }))
	wantDenial(m, refusals.PoolFull, "bob", nil)
	m.WantLease("ann", nil)
	wantDenial(m, refusals.PoolFull, "ann", nil)
}

// K1, K9: a token at its limit of leases can replace one that shares a seat, but gets no second one.
func TestTogetherReplacementWithinTokenLimit(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 2, Terms: signed.Terms{Seat: signed.SeatPerson}})
	m.Open(&fsmpb.Pool{Size: 2}, "a")
	token := TokenBody("job", roles.Client, &fsmpb.TokenScope{Pools: []string{"both"}})
	token.GetCreateToken().MaxLeases = 1
	m.Must(token)
	for i, x := range []struct {
		replaces *fsmpb.Replaced
		want     refusals.Code
	}{{}, {replaces: &fsmpb.Replaced{Lease: 1, Holder: Holder(1)}}, {want: refusals.ClientLimitReached}} {
		c := MustCommand(t, fmt.Sprint("job", i), CheckoutBody(&fsmpb.Checkout{
			Pool: "both", Product: "cad", User: "ann", Client: "ws", Holder: Holder(1), Replaces: x.replaces,
		}))
		c.Actor = "token-1"
		outcomes, err := m.State.Apply(m.State.LastIndex+1, 1, MustEntry(t, 1, m.Now, c))
		if err != nil || outcomes[0].Refusal.GetCode() != string(x.want) {
			t.Errorf("checkout %d: got %v, %v; want the denial %q", i, outcomes, err, x.want)
		}
	}
}

// Q2: the new rules serve the tickets that the former ones left waiting.
func TestTogetherAdoptionServesTheQueue(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 1})
	m.SetRules(rules.Revision4)
	m.Open(&fsmpb.Pool{Size: 1, Linger: 600}, "a")
	m.WantLease("ann", nil)
	wantTicket(m, "ann", new(fsmpb.Checkout))
	m.Must(CheckInBody(1, Holder(1)))
	wantOffers(m)
	m.Must(&fsmpb.Body{Kind: &fsmpb.Body_AdoptRules{AdoptRules: &fsmpb.AdoptRules{Rules: rules.Newest}}})
	wantOffers(m, 1)
}

// C6: a program that asks for a proof gets seats of a bound contract, and keeps them there.
func TestTogetherProofGetsBoundSeats(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 3}, Sale{Quantity: 1, BoundBy: VendorKey})
	m.Open(&fsmpb.Pool{Size: 4}, "a", "b")
	Equal(t, "the contract that proves it", provingContract(m, m.WantLease("ann", &fsmpb.Checkout{Proof: true})), "b")
	wantDenial(m, refusals.QuantityReached, "bob", &fsmpb.Checkout{Proof: true})
	m.WantLease("cid", nil)
}

func provingContract(m *Purchases, o *fsmpb.Outcome) string { return m.State.View().ProvingContract(o) }

// C6, C9: a key proves seats of several contracts only if it has signed or endorsed all of them.
func TestTogetherKeyProvesWhatItSold(t *testing.T) {
	desk, other := NewKey(11), NewKey(12)
	m := NewPurchases(t)
	for _, key := range []ed25519.PrivateKey{desk, other} {
		m.Must(RotationBody(t, KeyRotation(m.Now, key, nil), VendorKey))
	}
	for i, key := range []ed25519.PrivateKey{desk, other, VendorKey} {
		m.Sell(string(rune('a'+i)), Sale{Quantity: 1, BoundBy: key})
	}
	m.Open(&fsmpb.Pool{Size: 2}, "a", "b")
	wantDenial(m, refusals.CountAboveLimit, "ann", &fsmpb.Checkout{Count: 2, Proof: true})
	o := m.WantLease("ann", &fsmpb.Checkout{Count: 2})
	Equal(t, "the contract that proves two keys' seats", provingContract(m, o), "")
	m.Must(CheckInBody(1, Holder(1)))
	o = m.WantLease("bob", &fsmpb.Checkout{TrustedKeys: []string{signed.KeyID(PublicKey(other))}})
	Equal(t, "the contract for a program that trusts the second key", provingContract(m, o), "b")
	m.Must(CheckInBody(2, Holder(1)))
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.MoreContracts = slices.Replace(p.MoreContracts, 0, 1, "c") }))
	Equal(t, "the contract of the key that endorses the other",
		provingContract(m, m.WantLease("ann", &fsmpb.Checkout{Count: 2, Proof: true})), "c")
}

// H3: a ticket loses its offer to join a shared seat if new terms no longer let it share that seat.
func TestTogetherNewTermsWithdrawInvitations(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 1, Terms: signed.Terms{Seat: signed.SeatPerson, Sessions: 2}})
	m.Open(&fsmpb.Pool{Size: 1}, "a")
	m.WantLease("ann", nil)
	m.WantLease("ann", nil)
	wantTicket(m, "bob", new(fsmpb.Checkout))
	wantTicket(m, "ann", new(fsmpb.Checkout))
	m.Must(CheckInBody(1, Holder(1)))
	wantOffers(m, 2)
	m.Sell("a", Sale{Quantity: 1, Terms: signed.Terms{Seat: signed.SeatMachine, Sessions: 2}})
	wantOffers(m)
}
