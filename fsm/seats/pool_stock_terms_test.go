package seats_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// U1, L3: a ticket that a warned seat of another shared pool will serve costs no second seat, whichever
// contract the pools have in common.
func TestIdleSeatsOfPurchases(t *testing.T) {
	m := TwoPurchases(t, Unchanged)
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.Shared, p.Size, p.IdleAfter = true, 10, pools.MinIdle }))
	m.Must(PoolBody(&fsmpb.Pool{
		Name: "second", Contract: "b", Size: 10, Shared: true, IdleAfter: pools.MinIdle,
		Products: []*fsmpb.PoolProduct{{Name: "cad"}},
	}, true))
	m.Must(ActivatePoolBody("second", true))
	elsewhere, waits := BriefCheckout("ann", 1), BriefCheckout("dan", 1)
	elsewhere.GetCheckout().Pool, waits.GetCheckout().Queue = "second", true
	for _, body := range []*fsmpb.Body{elsewhere, BriefCheckout("bob", 1), BriefCheckout("cid", 3), waits} {
		m.Must(body)
	}
	m.Now = m.Now.Add(pools.MinIdle * time.Second)
	for i, want := range []bool{true, false} {
		id := uint64(i + 1)
		m.Must(IdleBody(id, pools.MinIdle))
		l := m.State.LeaseTable().Row(id)
		Equal(t, "the warning of "+l.User, l.Idleness().Warned, want)
	}
}

// U1, C7, C8: a seat has the terms of the contract that bears it, not of the pool's first.
func TestTermsOfPurchases(t *testing.T) {
	until := Epoch.AddDate(0, 3, 0)
	m := TwoPurchases(t, func(c *signed.Contract) {
		c.Terms["cad"] = (signed.Terms{Borrow: new(signed.BorrowTerms)})
		if c.ID == "b" {
			c.Terms["cad"] = signed.Terms{
				Borrow: &signed.BorrowTerms{Days: 5},
				Values: map[string]string{"edition": "pro"},
			}
			c.Updates = map[string]time.Time{"cad": until}
		}
	})
	borrow := BriefCheckout("ann", 1)
	borrow.GetCheckout().BorrowDays, borrow.GetCheckout().Ttl = 5, 0
	got := m.Must(borrow).GetLease()
	Equal(t, "it has values", got.HasValues, true)
	Equal(
		t,
		"the grant",
		m.State.View().Grant(got.Lease),
		&signed.Grant{UpdatesUntil: &until, Values: map[string]string{"edition": "pro"}},
	)
	m.MustFail(refusals.BorrowNotReturnable, &fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{
		Lease: got.Lease.Id,
	}}})
	m.MustFail(refusals.BorrowNotReturnable, m.Redefine(func(p *fsmpb.Pool) { p.MoreContracts, p.Size = nil, 3 }))
	m.MustFail(refusals.BorrowNotReturnable, m.Redefine(func(p *fsmpb.Pool) {
		p.ValidUntilMs = m.Now.Add(time.Hour).UnixMilli()
	}))
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.Contract, p.MoreContracts, p.Size = "b", nil, 2 }))
}

// T5, C7: a conversion gives no token whose updates ended before the program was released.
func TestConversionKeepsToUpdates(t *testing.T) {
	until := Epoch.AddDate(0, -1, 0)
	for _, released := range []time.Time{until.Add(-time.Millisecond), until} {
		r := DeskReplica(t, func(c *signed.Contract) {
			c.Products["solo"], c.Products["team"] = signed.Product{Model: signed.Mono, Quantity: 1},
				signed.Product{Model: signed.Team, Quantity: 1}
			c.Updates = map[string]time.Time{"team": until}
		})
		r.Must(PoolBody(&fsmpb.Pool{
			Name: "desk", Contract: "acme", Size: 1, Products: []*fsmpb.PoolProduct{{Name: "solo"}, {Name: "team"}},
		}, false))
		ask := DeskCheckout()
		ask.Product, ask.Project, ask.ReleasedMs = "solo", "atlas", released.UnixMilli()
		lease := r.Must(CheckoutBody(ask)).GetLease().Lease.Id
		r.Restart()
		convert := &fsmpb.Body{Kind: &fsmpb.Body_ConvertProject{ConvertProject: &fsmpb.ConvertProject{
			Pool: "desk", Project: "atlas", Product: "team", Lease: lease, Holder: Holder(1),
		}}}
		if released.Before(until) {
			r.Must(convert)
		} else {
			r.MustFail(refusals.ReleaseNotCovered, convert)
		}
	}
}
