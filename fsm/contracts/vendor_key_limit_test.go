package contracts_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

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
		if x := r.MustFail(refusals.VendorKeyLimited, sell(change)); refusals.Fact(x, "what").GetText() != what {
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
