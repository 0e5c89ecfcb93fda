package seats_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// C7: a program released after the updates ended gets no seat. Older releases get seats for ever.
func TestReleasesAreCovered(t *testing.T) {
	until := Epoch.AddDate(0, 6, 0)
	r := DeskReplica(t, func(c *signed.Contract) {
		c.Expiry, c.Updates = signed.Never, map[string]time.Time{"cad": until}
	})
	r.Now = Epoch.AddDate(30, 0, 0)
	for _, released := range []time.Time{{}, Epoch, until.Add(-time.Millisecond), until, until.AddDate(1, 0, 0)} {
		ask := DeskCheckout()
		if !released.IsZero() {
			ask.ReleasedMs = released.UnixMilli()
		}
		if released.Before(until) {
			r.Must(CheckInBody(r.Must(CheckoutBody(ask)).GetLease().Lease.Id, Holder(1)))
		} else {
			r.MustFail(refusals.ReleaseNotCovered, CheckoutBody(ask))
		}
	}
}

// C1: extra seats exist only during their period. Waiting tickets get them when it starts.
func TestExtraLines(t *testing.T) {
	begins, ends := Epoch.Add(time.Hour), Epoch.Add(2*time.Hour)
	r := DeskReplica(t, func(c *signed.Contract) {
		c.Products["cad"] = signed.Product{Model: signed.Floating, Quantity: 1}
		c.Extra = []signed.Extra{{Product: "cad", Quantity: 1, Start: begins, Expiry: ends}}
	})
	day := uint32(24 * 3600)
	r.Must(PoolBody(&fsmpb.Pool{
		Name: "desk", Contract: "acme", Size: 5, Shared: true, QueueLimit: 1, TicketTtl: day, OfferTtl: day,
		TtlDefault: day, Products: []*fsmpb.PoolProduct{{Name: "cad"}},
	}, false))
	r.Must(CheckoutBody(DeskCheckout()))
	second := DeskCheckout()
	second.Queue = true
	ticket := r.Must(CheckoutBody(second)).GetTicket().Ticket.Id
	for _, x := range []struct {
		at       time.Time
		quantity uint64
	}{{begins, 2}, {ends, 1}} {
		r.Now = x.at
		if due, _ := r.State.View().NextDue(); due != x.at.UnixMilli() {
			t.Errorf("the next end is at %d instead of %d", due, x.at.UnixMilli())
		}
		if done := r.Must(ExpireBody()).GetExpired(); len(done.Lines) != 1 {
			t.Errorf("the expiry ended %v, want one line of the contract", done)
		}
		c, _ := r.State.View().Contract("acme")
		if line := r.State.View().Products(c.Contract)[0]; line.Quantity != x.quantity {
			t.Errorf("%+v instead of %d", line, x.quantity)
		}
		CheckRestored(t, r.State)
	}
	// Seats granted during the period are not taken back.
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: &fsmpb.ClaimOffer{Ticket: ticket, Holder: Holder(1)}}})
	r.MustFail(refusals.QuantityReached, CheckoutBody(DeskCheckout()))
}

// P1: a pool moves to another contract with all its leases, or not at all.
func TestPoolMoves(t *testing.T) {
	r := DeskReplica(t, func(*signed.Contract) {})
	lease := r.Must(CheckoutBody(DeskCheckout())).GetLease().Lease.Id
	next := NewContract("next", 1, nil)
	next.Start, next.Expiry, next.Products = Epoch.AddDate(0, 6, 0), Epoch.AddDate(2, 0, 0),
		map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 1}}
	r.Must(ContractBody(MustSign(t, next, VendorKey)))
	move := PoolBody(&fsmpb.Pool{
		Name: "desk", Contract: "next", Size: 1, Products: []*fsmpb.PoolProduct{{Name: "cad"}},
	}, false)
	r.MustFail(refusals.ContractPending, move)
	next.Revision, next.Start = 2, Epoch
	r.Must(ContractBody(MustSign(t, next, VendorKey)))
	r.Must(move)
	for contract, used := range map[string]uint64{"acme": 0, "next": 1} {
		c, _ := r.State.View().Contract(contract)
		if line := r.State.View().Products(c.Contract)[0]; line.Used != used || line.Promised != used {
			t.Errorf("%s: %+v instead of %d", contract, line, used)
		}
	}
	if x, refusal := r.State.View().Lease(lease); refusal != nil {
		t.Errorf("looking up the lease gave %v, %v, want it to exist still", x, refusal)
	}
	r.MustFail(refusals.ContractExhausted, PoolBody(&fsmpb.Pool{
		Name: "other", Contract: "next", Size: 1, Products: []*fsmpb.PoolProduct{{Name: "cad"}},
	}, true))
	CheckRestored(t, r.State)
}

// H1, L1: a pool may be stricter than the vendor's terms, and the refusal of anything else says what they allow.
func TestPoolKeepsToTheTerms(t *testing.T) {
	r := DeskReplica(t, cadTerms(signed.Terms{Seat: signed.SeatPersonMachine, Sessions: 1, IdleMinutes: 2}))
	try := func(x *fsmpb.PoolProduct) *fsmpb.Refusal {
		x.Name = "cad"
		return tryChange(r, byOperator, "desk", func(p *fsmpb.Pool) { p.Products[0] = x })
	}
	const allowed = "a seat for each person on a machine with up to 1 sessions"

	for seat, asked := range map[string]string{"person": "person", "machine": "machine"} {
		refusal := try(&fsmpb.PoolProduct{Seat: seat, Sessions: 2})
		Expect(t, "asked", refusals.Fact(refusal, "asked").GetText(), "a seat for each "+asked+" with up to 2 sessions")
		Expect(t, "allowed", refusals.Fact(refusal, "allowed").GetText(), allowed)
	}
	Expect(t, "too short an idle time", refusals.Fact(try(&fsmpb.PoolProduct{IdleAfter: 119}), "allowed").GetText(),
		"no less than 120 s")
	ExpectRefusal(t, "stricter", try(&fsmpb.PoolProduct{Seat: "session", IdleAfter: 120}), "")
}

// C10: a license without an end gives its programs none, unless the pool has one.
func TestValidityWithoutAnEnd(t *testing.T) {
	r := DeskReplica(t, func(c *signed.Contract) { c.Expiry = signed.Never })
	lease := r.Must(CheckoutBody(DeskCheckout())).GetLease().Lease
	Expect(t, "perpetual", r.State.Validity(lease), &signed.Validity{})

	end := Epoch.AddDate(0, 1, 0)
	changePool(r, byOperator, "desk", func(p *fsmpb.Pool) { p.ValidUntilMs = end.UnixMilli() + 999 })
	Expect(t, "by its id alone", r.State.Validity(&fsmpb.LeaseRecord{Id: lease.Id}), &signed.Validity{Ends: &end})
	Expect(t, "without a pool", r.State.Validity(&fsmpb.LeaseRecord{Pool: "gone"}), nil)
}

// U1: a renewal moves a seat whose contract would end before the lease, and no sooner.
func TestRenewalLeavesAContractThatEndsFirst(t *testing.T) {
	m := TwoPurchases(t, Unchanged)
	m.Now = m.Docs["a"].Expiry.Add(-2 * time.Minute)
	lease := m.Must(BriefCheckout("ann", 1)).GetLease().Lease.Id
	m.Advance(59 * time.Second)
	m.Must(RenewalBody(lease, Holder(1)))
	m.WantUse("cad", 1, 0)

	m.Advance(2 * time.Second)
	m.Must(RenewalBody(lease, Holder(1)))
	m.WantUse("cad", 0, 1)
}

// U2: a product that costs units can have a number of seats too, with an overdraft.
func TestOverdraftOfAProductInUnits(t *testing.T) {
	m := NewPurchases(t)
	c := PurchaseContract("a", 10, 2) // 30 units
	c.Products["modeller"] = signed.Product{Model: signed.Floating, Quantity: 2, Overdraft: 1}
	m.Load(c)
	m.CreatePool("p", 30, true, []string{"a"}, "modeller")
	Expect(t, "the status", describeStatus(m.Replica, "p"), "6not_granted false, 3 of 6not_granted")

	m.MustFail(refusals.CountAboveLimit, ask("ann", &fsmpb.Checkout{Product: "modeller", Count: 4}))
	lease := m.Must(ask("ann", &fsmpb.Checkout{Product: "modeller", Count: 3})).GetLease().Lease
	Expect(t, "the weight", pools.Weight(lease), 6)
	Expect(t, "the weight without units", pools.Weight(&fsmpb.LeaseRecord{Count: 3}), 3)
}

// C10: a lease's license lasts as far as later contracts have room, both in its pool and for all pools together.
func TestValidityAcrossContracts(t *testing.T) {
	month := func(n int) time.Time { return Epoch.AddDate(0, n, 0) }
	for what, x := range map[string]struct {
		inPool, elsewhere uint64
		months            int
	}{
		"room in the last":        {1, 0, 3},
		"room in the second":      {2, 0, 2},
		"no room":                 {4, 0, 1},
		"another pool needs some": {1, 1, 2},
	} {
		m := &Purchases{Replica: NewReplica(t), Docs: map[string]*signed.Contract{}}
		for i, quantity := range []uint64{5, 2, 1} {
			c := PurchaseContract(string(rune('a'+i)), quantity, 1)
			c.Expiry = month(i + 1)
			m.Load(c)
		}
		m.CreatePool("both", 8, true, []string{"a", "b", "c"}, "cad")
		m.CreatePool("other", 8, true, []string{"a"}, "cad")
		lease := m.WantLease("ann", &fsmpb.Checkout{Count: x.inPool}).GetLease().Lease
		if x.elsewhere > 0 {
			m.WantLease("bob", &fsmpb.Checkout{Pool: "other", Count: x.elsewhere})
		}
		Expect(t, what, *m.State.Validity(lease).Ends, month(x.months))
	}
}

// C8: a pool's end can be lifted while a borrow that can't be returned is out, but not brought forward.
func TestEndOfAPoolWithAFinalBorrow(t *testing.T) {
	r := DeskReplica(t, cadTerms(signed.Terms{Borrow: &signed.BorrowTerms{Days: 7}}))
	endAt := func(ms int64) func(*fsmpb.Pool) {
		return func(p *fsmpb.Pool) { p.ValidUntilMs, p.Products[0].MaxCheckoutDays = ms, 7 }
	}
	changePool(r, byOperator, "desk", endAt(Epoch.AddDate(0, 1, 0).UnixMilli()))
	borrow := DeskCheckout()
	borrow.BorrowDays = 7
	r.Must(CheckoutBody(borrow))

	ExpectRefusal(t, "lifted", tryChange(r, byOperator, "desk", endAt(0)), "")
	Expect(t, "earlier", tryChange(r, byOperator, "desk", endAt(Epoch.AddDate(0, 0, 6).UnixMilli())) != nil, true)
}

// U1, D4: when a contract ends, more leases than one command may move all reach the other contract.
func TestManyLeasesLeaveAnEndedContract(t *testing.T) {
	const many = base.ExpireLimit + 5
	m := NewPurchases(t, Sale{Quantity: many, EndsSoon: true}, Sale{Quantity: many})
	m.Open(&fsmpb.Pool{Size: many, TtlDefault: 3600}, "a")
	for i := range many {
		m.WantLease(fmt.Sprint("u", i), nil)
	}
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.MoreContracts, p.Size = []string{"b"}, 2*many }))

	m.Now = m.Docs["a"].Expiry
	m.Expire()
	m.WantUse("cad", 5, base.ExpireLimit)
	m.Advance(time.Millisecond)
	m.WantUse("cad", 0, many)
}
