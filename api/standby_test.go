package api_test

import (
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

// GrantStandby gives lease 1 away, if the test has set its handle.
func (n *fakeNode) GrantStandby(_ *fsmpb.Command, ask *fsmpb.Checkout) (*fsmpb.Outcome, string) {
	if n.standby == "" {
		return nil, ""
	}
	v := n.View()
	return v.StartLocally(seats.LocalStart{Ask: ask, Lease: 1, Holder: v.HandleHash(1, 0), Extend: n.Extend}), n.standby
}

func (n *fakeNode) SpentStandby() []uint64 { return nil }

// S8
func TestWarningOfTooManyStandbySeats(t *testing.T) {
	const boss = `"reservations":[{"name":"boss","seats":2,"users":["boss"]}]`
	for product, want := range map[string]string{
		`"standby":{"lyon":2,"paris":2}`: "4 in total, but the pool's size is 2, with 0 reserved",
		`"standby":{"lyon":1},` + boss:   "1 in total, but the pool's size is 2, with 2 reserved",
		`"standby":{"lyon":2},"cap":1`:   "2 in total, but the cap of cad is 1",
		`"standby":{"lyon":1,"paris":1}`: "",
	} {
		f := newFixture(t)
		f.sell(t, signed.Terms{})
		body := `{"name":"far","contract":"sold","size":2,"ride_out":60,"products":{"cad":{` + product + `}}}`
		created := f.do(request{method: "POST", path: "/v1/pools", body: body}).want(201)
		got := strings.Join(into[apiv1.PoolChange](created).Warnings, " ")
		if !strings.Contains(got, want) || strings.Contains(got, "will lack") != (want != "") {
			t.Errorf("%s warns %q, want %q", product, got, want)
		}
	}
}

// K6, S10
func TestStandbySeatOutlastsSignIn(t *testing.T) {
	f, handle := annsLease(t)
	ann := f.issue("ann", roles.Client, roles.Scope{Pools: []string{"far"}})
	elsewhere := f.issue("bob", roles.Client, roles.Scope{Pools: []string{"near"}})
	f.node.standby = handle
	f.isolateFor(time.Minute)
	ask := request{method: "POST", path: "/v1/checkouts", body: annAgain, usual: elsewhere}
	f.do(ask.with(rideOut, "true")).want(503)
	ask.usual = ann
	l := into[apiv1.CheckoutDone](f.do(ask.with(rideOut, "true")).want(201)).Lease

	f.node.fail = nil
	const expired = "expired.id.token"
	f.holds(expired, "leases/%d/renew", 1, l.Handle).want(200)
	f.holds(expired, "leases/%d/renew", 1, handle).want(401)
	f.holds(expired, "leases/%d/renew", 1, l.Handle[:51]+strings.Repeat("x", 22)).want(401)
	f.holds(expired, "leases/%d/return", 1, l.Handle).want(200)
}
