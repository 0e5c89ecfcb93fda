package fsm

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// openDesk returns a replica with a contract for ten seats of cad and a pool of one seat. terms can
// change the contract before it is signed.
func openDesk(t tb, terms func(*signed.Contract)) *replica {
	t.Helper()
	r := newReplica(t)
	c := testContract("acme", 1, nil)
	c.Products = map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 10}}
	terms(c)
	r.must(contractBody(mustSign(t, c, vendorKey)))
	r.must(poolBody(&fsmpb.Pool{Name: "desk", Contract: "acme", Size: 1, Products: []*fsmpb.PoolProduct{{Name: "cad"}}}, true))
	r.must(activatePoolBody("desk", true))
	return r
}

func seatOfDesk() *fsmpb.Checkout {
	return &fsmpb.Checkout{Pool: "desk", Product: "cad", User: "ann", Client: "ws", Holder: holder(1)}
}

// C7: a program released after the updates ended gets no seat. Older releases get seats for ever.
func TestReleasesAreCovered(t *testing.T) {
	until := testEpoch.AddDate(0, 6, 0)
	r := openDesk(t, func(c *signed.Contract) { c.Expiry, c.Updates = signed.Never, map[string]time.Time{"cad": until} })
	r.now = testEpoch.AddDate(30, 0, 0)
	for _, released := range []time.Time{{}, testEpoch, until.Add(-time.Millisecond), until, until.AddDate(1, 0, 0)} {
		ask := seatOfDesk()
		if !released.IsZero() {
			ask.ReleasedMs = released.UnixMilli()
		}
		if released.Before(until) {
			r.must(checkInBody(r.must(checkoutBody(ask)).GetLease().Lease.Id, holder(1)))
		} else {
			r.refused(refusals.ReleaseNotCovered, checkoutBody(ask))
		}
	}
}

// C1: a trial counts its days from the first import, even across revisions. A revision without
// trial days ends the trial.
func TestTrialsBeginWhenTheyAreLoaded(t *testing.T) {
	var trial *signed.Contract
	r := newReplica(t)
	r.now = testEpoch.AddDate(0, 2, 0)
	load := func(c *signed.Contract) { r.must(contractBody(mustSign(t, c, vendorKey))) }
	ends := func(want time.Time) {
		t.Helper()
		for _, s := range []*State{r.s, mustRestore(t, snapshotBytes(t, r.s.View()))} {
			if c, _ := s.View().Contract("acme"); !c.Ends().Equal(want) {
				t.Errorf("it ends at %s instead of %s", c.Ends(), want)
			}
		}
	}
	trial = testContract("acme", 1, map[string]uint64{"primary": 5})
	trial.TrialDays = 30
	load(trial)
	first := r.now.AddDate(0, 0, 30)
	ends(first)
	r.now = r.now.AddDate(0, 0, 10)
	load(trial)
	ends(first)
	longer := *trial
	longer.Revision, longer.TrialDays = 2, 45
	load(&longer)
	ends(first.AddDate(0, 0, 15))
	sold := *trial
	sold.Revision, sold.TrialDays = 3, 0
	load(&sold)
	ends(sold.Expiry)
}

// C1: extra seats exist only during their period. Waiting tickets get them when it starts.
func TestExtraLines(t *testing.T) {
	begins, ends := testEpoch.Add(time.Hour), testEpoch.Add(2*time.Hour)
	r := openDesk(t, func(c *signed.Contract) {
		c.Products["cad"] = signed.Product{Model: signed.Floating, Quantity: 1}
		c.Extra = []signed.Extra{{Product: "cad", Quantity: 1, Start: begins, Expiry: ends}}
	})
	day := uint32(24 * 3600)
	r.must(poolBody(&fsmpb.Pool{
		Name: "desk", Contract: "acme", Size: 5, Shared: true, QueueLimit: 1, TicketTtl: day, OfferTtl: day,
		TtlDefault: day, Products: []*fsmpb.PoolProduct{{Name: "cad"}},
	}, false))
	r.must(checkoutBody(seatOfDesk()))
	second := seatOfDesk()
	second.Queue = true
	ticket := r.must(checkoutBody(second)).GetTicket().Ticket.Id
	for _, x := range []struct {
		at       time.Time
		quantity uint64
	}{{begins, 2}, {ends, 1}} {
		r.now = x.at
		if due, _ := r.s.View().NextDue(); due != x.at.UnixMilli() {
			t.Errorf("the next end is at %d instead of %d", due, x.at.UnixMilli())
		}
		if done := r.must(expireBody()).GetExpired(); len(done.Lines) != 1 {
			t.Errorf("the expiry ended %v, want one line of the contract", done)
		}
		c, _ := r.s.View().Contract("acme")
		if line := r.s.View().Products(c.Contract)[0]; line.Quantity != x.quantity {
			t.Errorf("%+v instead of %d", line, x.quantity)
		}
		checkRestored(t, r.s)
	}
	// Seats granted during the period are not taken back.
	r.must(&fsmpb.Body{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: &fsmpb.ClaimOffer{Ticket: ticket, Holder: holder(1)}}})
	r.refused(refusals.QuantityReached, checkoutBody(seatOfDesk()))
}

// P1: a pool moves to another contract with all its leases, or not at all.
func TestPoolMoves(t *testing.T) {
	r := openDesk(t, func(*signed.Contract) {})
	lease := r.must(checkoutBody(seatOfDesk())).GetLease().Lease.Id
	next := testContract("next", 1, nil)
	next.Start, next.Expiry, next.Products = testEpoch.AddDate(0, 6, 0), testEpoch.AddDate(2, 0, 0),
		map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 1}}
	r.must(contractBody(mustSign(t, next, vendorKey)))
	move := poolBody(&fsmpb.Pool{Name: "desk", Contract: "next", Size: 1, Products: []*fsmpb.PoolProduct{{Name: "cad"}}}, false)
	r.refused(refusals.ContractPending, move)
	next.Revision, next.Start = 2, testEpoch
	r.must(contractBody(mustSign(t, next, vendorKey)))
	r.must(move)
	for contract, used := range map[string]uint64{"acme": 0, "next": 1} {
		c, _ := r.s.View().Contract(contract)
		if line := r.s.View().Products(c.Contract)[0]; line.Used != used || line.Promised != used {
			t.Errorf("%s: %+v instead of %d", contract, line, used)
		}
	}
	if x, refusal := r.s.View().Lease(lease); refusal != nil {
		t.Errorf("looking up the lease gave %v, %v, want it to exist still", x, refusal)
	}
	r.refused(refusals.ContractExhausted, poolBody(&fsmpb.Pool{
		Name: "other", Contract: "next", Size: 1, Products: []*fsmpb.PoolProduct{{Name: "cad"}},
	}, true))
	checkRestored(t, r.s)
}

// A7: a license request can be for a product, and then for a single seat.
func TestRequestForAProduct(t *testing.T) {
	r := openDesk(t, func(*signed.Contract) {})
	open := func(cmd *fsmpb.OpenLicenseRequest) *fsmpb.Body {
		cmd.Contract, cmd.Seats = "acme", 1
		return &fsmpb.Body{Kind: &fsmpb.Body_OpenLicenseRequest{OpenLicenseRequest: cmd}}
	}
	if x := r.must(open(&fsmpb.OpenLicenseRequest{Product: "cad"})).GetLicenseRequest(); x.Product != "cad" || x.Seats != 1 {
		t.Errorf("the license request is %v, want 1 seat of cad", x)
	}
	r.refused(refusals.Invalid, open(&fsmpb.OpenLicenseRequest{Product: "cad", Area: "primary"}))
	r.refused(refusals.RequestTooSmall, open(&fsmpb.OpenLicenseRequest{Area: "primary"}))
	checkRestored(t, r.s)
}

// C2: a limited key can sign only contracts within its limits. A newer statement changes the
// limits, but an older one does not.
func TestLimitedVendorKeys(t *testing.T) {
	r := newReplica(t)
	reseller := testKey(20)
	limited := func(issued time.Time, seats uint64) signed.Statement {
		s := stating(issued, reseller, nil)
		s.Limits = &signed.Limits{
			Customers: []string{"ProMyze customer"}, Users: map[string]uint64{"primary": 5},
			Products: map[string]uint64{"cad": seats}, Until: testEpoch.AddDate(1, 0, 0),
		}
		return s
	}
	first := statementBody(t, limited(testEpoch, 10), vendorKey)
	r.must(first)
	revision := uint64(0)
	sell := func(change func(*signed.Contract)) *fsmpb.Body {
		revision++
		c := testContract("acme", revision, primaryUsers(5))
		c.Products = map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 8, Overdraft: 2}}
		change(c)
		return contractBody(mustSign(t, c, reseller))
	}
	r.must(sell(func(*signed.Contract) {}))
	for what, change := range map[string]func(*signed.Contract){
		"customer":       func(c *signed.Contract) { c.Customer = "Another" },
		"end":            func(c *signed.Contract) { c.GraceDays = 1 },
		"users.primary":  func(c *signed.Contract) { c.Users = primaryUsers(6) },
		"users.extranet": func(c *signed.Contract) { c.Users = map[string]uint64{"extranet": 1} },
		"products.cad": func(c *signed.Contract) {
			c.Extra = []signed.Extra{{Product: "cad", Quantity: 1, Start: testEpoch, Expiry: testEpoch.Add(time.Hour)}}
		},
	} {
		if x := r.refused(refusals.VendorKeyLimited, sell(change)); textFact(x, "what") != what {
			t.Errorf("%s: got %v, want an error that names this term", what, x)
		}
	}
	r.refused(refusals.VendorKeyLimited, statementBody(t, stating(testEpoch, testKey(21), nil), reseller))
	r.refused(refusals.VendorKeyLimited, statementBody(t, stating(testEpoch, testKey(21), reseller), reseller))
	r.now = testEpoch.AddDate(0, 0, 1)
	r.must(statementBody(t, limited(r.now, 9), vendorKey))
	r.must(first)
	r.refused(refusals.VendorKeyLimited, sell(func(*signed.Contract) {}))
	// One unlimited key must remain, so that the vendor can still change keys.
	own := stating(r.now.Add(time.Second), vendorKey, nil)
	own.Limits = limited(r.now, 1).Limits
	r.refused(refusals.LastVendorKey, statementBody(t, own, vendorKey))
	r.refused(refusals.LastVendorKey, statementBody(t, stating(r.now, nil, vendorKey), vendorKey))
	r.must(statementBody(t, stating(r.now, nil, reseller), reseller))
	checkRestored(t, r.s)
}

// A cluster founded by the first builds keeps their rules until it adopts newer ones, or accepts a
// command that needs them.
func TestRulesAreAdopted(t *testing.T) {
	founding := initialiseBody()
	founding.GetInitialise().Rules = 0
	full := testContract("full", 1, primaryUsers(1))
	full.TrialDays = 30
	taking := contractBody(mustSign(t, full, vendorKey))
	taking.GetPutContract().Rules = 1
	denied := contractBody("licet-contract-v2.x.y.z")
	denied.GetPutContract().Rules = 1
	for what, adopts := range map[string]*fsmpb.Body{
		"by itself":         {Kind: &fsmpb.Body_AdoptRules{AdoptRules: &fsmpb.AdoptRules{Rules: 1}}},
		"by what takes it":  taking,
		"but not if denied": denied,
	} {
		r := &replica{t: t, s: New(), now: testEpoch}
		r.must(founding)
		c := testContract("acme", 1, nil)
		c.Products = map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 10}}
		r.must(contractBody(mustSign(t, c, vendorKey)))
		r.must(poolBody(&fsmpb.Pool{
			Name: "desk", Contract: "acme", Size: 1, QueueLimit: 9, Products: []*fsmpb.PoolProduct{{Name: "cad"}},
		}, true))
		r.must(activatePoolBody("desk", true))
		r.refused(refusals.DocumentInvalid, contractBody(mustSign(t, full, vendorKey)))
		ask := seatOfDesk()
		ask.Queue = true
		asked := func() uint64 { return r.must(checkoutBody(ask)).GetTicket().GetTicket().GetId() }
		asked()
		if first := asked(); first != 1 || asked() != first {
			t.Errorf("%s: by the first rules a user has one ticket", what)
		}
		if o := r.do(adopts); (o.Refusal != nil) != (what == "but not if denied") {
			t.Errorf("%s: got %v, want an error only if denied", what, o)
		}
		want := uint64(2)
		if what == "but not if denied" {
			want = 1
		}
		if got := asked(); got != want {
			t.Errorf("%s: ticket %d instead of %d", what, got, want)
		}
		checkRestored(t, r.s)
	}
	if _, err := DecodeBody(mustMarshal(&fsmpb.Body{
		Kind: &fsmpb.Body_AdoptRules{AdoptRules: &fsmpb.AdoptRules{Rules: rules.Newest + 1}},
	})); err == nil {
		t.Error("rules that this build lacks are adopted")
	}
}

func textFact(r *fsmpb.Refusal, name string) string {
	for _, f := range r.Facts {
		if f.Name == name {
			return f.GetText()
		}
	}
	return ""
}
