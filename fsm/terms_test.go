package fsm_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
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

// C1: a trial counts its days from the first import, even across revisions. A revision without
// trial days ends the trial.
func TestTrialsBeginWhenTheyAreLoaded(t *testing.T) {
	var trial *signed.Contract
	r := NewReplica(t)
	r.Now = Epoch.AddDate(0, 2, 0)
	load := func(c *signed.Contract) { r.Must(ContractBody(MustSign(t, c, VendorKey))) }
	ends := func(want time.Time) {
		t.Helper()
		for _, s := range []*fsm.State{r.State, MustRestore(t, SnapshotBytes(t, r.State.View()))} {
			if c, _ := s.View().Contract("acme"); !c.Term().Ends().Equal(want) {
				t.Errorf("it ends at %s instead of %s", c.Term().Ends(), want)
			}
		}
	}
	trial = NewContract("acme", 1, map[string]uint64{"primary": 5})
	trial.TrialDays = 30
	load(trial)
	first := r.Now.AddDate(0, 0, 30)
	ends(first)
	r.Now = r.Now.AddDate(0, 0, 10)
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

// A7: a license request can be for a product, and then for a single seat.
func TestRequestForAProduct(t *testing.T) {
	r := DeskReplica(t, func(*signed.Contract) {})
	open := func(cmd *fsmpb.OpenLicenseRequest) *fsmpb.Body {
		cmd.Contract, cmd.Seats = "acme", 1
		return &fsmpb.Body{Kind: &fsmpb.Body_OpenLicenseRequest{OpenLicenseRequest: cmd}}
	}
	if x := r.Must(open(&fsmpb.OpenLicenseRequest{Product: "cad"})).GetLicenseRequest(); x.Product != "cad" ||
		x.Seats != 1 {
		t.Errorf("the license request is %v, want 1 seat of cad", x)
	}
	r.MustFail(refusals.Invalid, open(&fsmpb.OpenLicenseRequest{Product: "cad", Area: "primary"}))
	r.MustFail(refusals.RequestTooSmall, open(&fsmpb.OpenLicenseRequest{Area: "primary"}))
	CheckRestored(t, r.State)
}

// C2: a limited key can sign only contracts within its limits. A newer statement changes the
// limits, but an older one does not.
func TestLimitedVendorKeys(t *testing.T) {
	r := NewReplica(t)
	reseller := NewKey(20)
	limited := func(issued time.Time, seats uint64) signed.Statement {
		s := KeyRotation(issued, reseller, nil)
		s.Limits = &signed.Limits{
			Customers: []string{"ProMyze customer"}, Users: map[string]uint64{"primary": 5},
			Products: map[string]uint64{"cad": seats}, Until: Epoch.AddDate(1, 0, 0),
		}
		return s
	}
	first := RotationBody(t, limited(Epoch, 10), VendorKey)
	r.Must(first)
	revision := uint64(0)
	sell := func(change func(*signed.Contract)) *fsmpb.Body {
		revision++
		c := NewContract("acme", revision, PrimaryUsers(5))
		c.Products = map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 8, Overdraft: 2}}
		change(c)
		return ContractBody(MustSign(t, c, reseller))
	}
	r.Must(sell(func(*signed.Contract) {}))
	for what, change := range map[string]func(*signed.Contract){
		"customer":       func(c *signed.Contract) { c.Customer = "Another" },
		"end":            func(c *signed.Contract) { c.GraceDays = 1 },
		"users.primary":  func(c *signed.Contract) { c.Users = PrimaryUsers(6) },
		"users.extranet": func(c *signed.Contract) { c.Users = map[string]uint64{"extranet": 1} },
		"products.cad": func(c *signed.Contract) {
			c.Extra = []signed.Extra{{Product: "cad", Quantity: 1, Start: Epoch, Expiry: Epoch.Add(time.Hour)}}
		},
	} {
		if x := r.MustFail(refusals.VendorKeyLimited, sell(change)); textFact(x, "what") != what {
			t.Errorf("%s: got %v, want an error that names this term", what, x)
		}
	}
	r.MustFail(refusals.VendorKeyLimited, RotationBody(t, KeyRotation(Epoch, NewKey(21), nil), reseller))
	r.MustFail(refusals.VendorKeyLimited, RotationBody(t, KeyRotation(Epoch, NewKey(21), reseller), reseller))
	r.Now = Epoch.AddDate(0, 0, 1)
	r.Must(RotationBody(t, limited(r.Now, 9), VendorKey))
	r.Must(first)
	r.MustFail(refusals.VendorKeyLimited, sell(func(*signed.Contract) {}))
	// One unlimited key must remain, so that the vendor can still change keys.
	own := KeyRotation(r.Now.Add(time.Second), VendorKey, nil)
	own.Limits = limited(r.Now, 1).Limits
	r.MustFail(refusals.LastVendorKey, RotationBody(t, own, VendorKey))
	r.MustFail(refusals.LastVendorKey, RotationBody(t, KeyRotation(r.Now, nil, VendorKey), VendorKey))
	r.Must(RotationBody(t, KeyRotation(r.Now, nil, reseller), reseller))
	CheckRestored(t, r.State)
}

// The vendor adds a key, limits it, and lifts the limits, on three days. The cluster gets the records later.
func TestKeyLimitsFollowTheDatesOfIssue(t *testing.T) {
	r, reseller := NewReplica(t), NewKey(20)
	r.Now = Epoch.AddDate(0, 0, 10)
	limit := KeyRotation(Epoch.AddDate(0, 0, 1), reseller, nil)
	limit.Limits = &signed.Limits{
		Customers: []string{"ProMyze customer"}, Users: PrimaryUsers(5), Until: Epoch.AddDate(1, 0, 0),
	}
	sale := ContractBody(MustSign(t, NewContract("acme", 1, PrimaryUsers(6)), reseller))
	r.Must(RotationBody(t, KeyRotation(Epoch, reseller, nil), VendorKey))
	r.Must(RotationBody(t, limit, VendorKey))
	r.MustFail(refusals.VendorKeyLimited, sale)
	r.Must(RotationBody(t, KeyRotation(Epoch.AddDate(0, 0, 2), reseller, nil), VendorKey))
	r.Must(RotationBody(t, limit, VendorKey))
	r.Must(sale)
}

// A cluster founded by the first builds keeps their rules until it adopts newer ones, or accepts a
// command that needs them.
func TestRulesAreAdopted(t *testing.T) {
	founding := InitialiseBody()
	founding.GetInitialise().Rules = 0
	full := NewContract("full", 1, PrimaryUsers(1))
	full.TrialDays = 30
	taking := ContractBody(MustSign(t, full, VendorKey))
	taking.GetPutContract().Rules = 1
	denied := ContractBody("licet-contract-v2.x.y.z")
	denied.GetPutContract().Rules = 1
	for what, adopts := range map[string]*fsmpb.Body{
		"by itself":         {Kind: &fsmpb.Body_AdoptRules{AdoptRules: &fsmpb.AdoptRules{Rules: 1}}},
		"by what takes it":  taking,
		"but not if denied": denied,
	} {
		r := &Replica{T: t, State: fsm.New(), Now: Epoch}
		r.Must(founding)
		c := NewContract("acme", 1, nil)
		c.Products = map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 10}}
		r.Must(ContractBody(MustSign(t, c, VendorKey)))
		r.Must(PoolBody(&fsmpb.Pool{
			Name: "desk", Contract: "acme", Size: 1, QueueLimit: 9, Products: []*fsmpb.PoolProduct{{Name: "cad"}},
		}, true))
		r.Must(ActivatePoolBody("desk", true))
		r.MustFail(refusals.DocumentInvalid, ContractBody(MustSign(t, full, VendorKey)))
		ask := DeskCheckout()
		ask.Queue = true
		asked := func() uint64 { return r.Must(CheckoutBody(ask)).GetTicket().GetTicket().GetId() }
		asked()
		if first := asked(); first != 1 || asked() != first {
			t.Errorf("%s: by the first rules a user has one ticket", what)
		}
		if o := r.Do(adopts); (o.Refusal != nil) != (what == "but not if denied") {
			t.Errorf("%s: got %v, want an error only if denied", what, o)
		}
		want := uint64(2)
		if what == "but not if denied" {
			want = 1
		}
		if got := asked(); got != want {
			t.Errorf("%s: ticket %d instead of %d", what, got, want)
		}
		CheckRestored(t, r.State)
	}
	if _, err := fsm.DecodeBody(mustMarshal(&fsmpb.Body{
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
