package api_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

const rideOut = "Licet-Ride-Out"

// aloneError is the error of a node that is cut off.
type aloneError struct{ codedError }

func (aloneError) Alone() (string, time.Duration) { return "lyon", 12 * time.Second }

func (f *fixture) takeAnchored(pool, product, user, more string) *reply {
	f.t.Helper()
	body := fmt.Sprintf(`{"pool":%q,"product":%q,"user":"%s@acme.example","client":"ws"%s}`, pool, product, user, more)
	return f.do(request{method: "POST", path: "/v1/checkouts", body: body}.with(rideOut, "true")).want(201)
}

// S1, S2, S4, S5: what callers see of a cut.
func TestRidingOutACut(t *testing.T) {
	f := newFixture(t)
	f.sell(t, signed.Terms{})
	f.pool(`{"name":"far","contract":"sold","size":2,"ride_out":3600,"products":{"cad":{}}}`)
	lease := into[apiv1.CheckoutDone](f.takeAnchored("far", "cad", "ann", "")).Lease
	bound := lease.Ends.Add(time.Hour)
	if lease.Anchor != "lyon" || !lease.RideUntil.Equal(bound) || lease.Riding || lease.Revoked {
		t.Errorf("lease = %+v, want home site lyon and grace until %s, neither extended nor revoked", lease, bound)
	}
	renewal := request{method: "POST", path: "/v1/leases/1/renew", body: `{"handle":"` + lease.Handle + `"}`}
	f.do(renewal.with(rideOut, "yes").bad()).want(400)
	if x := into[apiv1.Renewed](f.do(renewal.with(rideOut, "true")).want(200)); x.Anchor != "lyon" || x.CutOff != "" {
		t.Errorf("on an ordinary day: %+v", x)
	}

	f.node.setNow(f.node.now.Add(30 * time.Minute))
	f.node.fail = aloneError{codedError{"no_leader", "Cut off.", time.Second}}
	if p := f.do(renewal).want(503).problem(); p.Facts["site"].String() != "lyon" ||
		p.Facts["alone_seconds"].String() != "12" {
		t.Errorf("an earlier client gets %+v", p)
	}
	if x := into[apiv1.Renewed](f.do(renewal.with(rideOut, "true")).want(200)); x.CutOff != "lyon" || x.TTL != 300 ||
		x.RideFor != 2089 || x.Slow {
		t.Errorf("during the cut: %+v", x)
	}
	f.node.reachesLeader = true
	if x := into[apiv1.Renewed](f.do(renewal.with(rideOut, "true")).want(200)); x.CutOff != "lyon" || !x.Slow {
		t.Errorf("in a cluster that is only slow: %+v", x)
	}
	f.node.fail = nil

	ended := into[apiv1.LeaseEnded](f.do(request{method: "DELETE", path: "/v1/leases/1"}.
		with("Licet-Timeout-Ms", "200")).want(200))
	if ended.WaitsFor != "lyon" || !ended.EndsBy.Equal(bound) {
		t.Errorf("the revocation says %+v", ended)
	}
	if list := into[apiv1.LeaseList](f.get("/v1/leases").want(200)).Leases; len(list) != 1 || !list[0].Revoked ||
		!list[0].Riding {
		t.Errorf("the list has %+v", list)
	}
	p := f.get("/v1/leases/1").want(410).problem()
	if p.Detail != "Lease 1 was revoked. It will end when lyon is reachable again, or at 2026-06-01T13:05:00Z at the latest." {
		t.Errorf("detail = %v, want that the revoked lease waits for lyon until 13:05", p.Detail)
	}
	f.do(request{method: "POST", path: "/v1/sites/paris/dark"}).want(409).refused(apiv1.CodeNothingAnchored)
	f.node.anchorsAnswer = true
	f.do(request{method: "POST", path: "/v1/sites/lyon/dark"}).want(409).refused(apiv1.CodeSiteAnswers)
	f.node.anchorsAnswer = false
	preview := into[apiv1.DarkSite](f.do(request{method: "POST", path: "/v1/sites/lyon/dark?dry_run=true"}).want(200))
	if x := preview.AtRisk; x == nil || x.Seats != 1 || x.Leases[0].Site != "lyon" || !x.Leases[0].Until.Equal(bound) {
		t.Errorf("the seats at risk are %+v, want one at lyon until %s", x, bound)
	}
	if x := into[apiv1.DarkSite](f.do(request{method: "POST", path: "/v1/sites/lyon/dark"}).want(200)); x.Seats != 1 {
		t.Errorf("site marked as down = %+v, want 1 seat freed", x)
	}
	page := into[apiv1.ContractUsage](f.get("/v1/contracts/sold/usage?month=2026-06").want(200))
	if page.Products["cad"].FreedDark != 1 {
		t.Errorf("the vendor sees %+v", page.Products)
	}
}

// S2: a home node extends a lease unless the cluster has decided, also after a failure that it has never heard of.
func TestExtendsWithoutADecision(t *testing.T) {
	f := newFixture(t)
	f.sell(t, signed.Terms{})
	f.pool(`{"name":"far","contract":"sold","size":2,"ride_out":3600,"products":{"cad":{}}}`)
	lease := into[apiv1.CheckoutDone](f.takeAnchored("far", "cad", "ann", "")).Lease
	renewal := request{method: "POST", path: "/v1/leases/1/renew", body: `{"handle":"` + lease.Handle + `"}`}.
		with(rideOut, "true")

	troubles := []error{errors.New("a bug"), context.DeadlineExceeded}
	for _, code := range []string{
		"no_leader", "clock_skew", "overloaded", "not_ready", "shutting_down", "storage_failed", "outcome_unknown",
		"unsupported", "trouble_of_a_later_release",
	} {
		troubles = append(troubles, codedError{code: code, text: "Trouble."})
	}
	for _, trouble := range troubles {
		f.node.fail = trouble
		if x := into[apiv1.Renewed](f.do(renewal).want(200)); x.CutOff != "lyon" {
			t.Errorf("after %#v, the response is %+v; want an extension", trouble, x)
		}
	}

	f.node.fail = codedError{code: "forbidden", text: "The token was revoked."}
	f.do(renewal).want(403)
	f.node.fail = nil
	f.node.refuse = refusals.New(refusals.LeaseEnded, "lease", uint64(1), "cause", "revoked")
	f.do(renewal).want(410)
}

// S6: a node knows the callers of its site by the narrowest network, and the cluster counts the seats of the others.
func TestSitesHaveNetworks(t *testing.T) {
	f := newFixture(t)
	f.sell(t, signed.Terms{})
	f.pool(`{"name":"far","contract":"sold","size":2,"ride_out":3600,"products":{"cad":{}}}`)
	lease := into[apiv1.CheckoutDone](f.takeAnchored("far", "cad", "ann", "")).Lease
	f.take("far", "cad", "bob", "").want(201)
	for _, step := range []struct {
		group, networks string
		home            bool
		away            uint64
	}{
		{"staff", `"0.0.0.0/0"`, false, 0},
		{"site-paris", `"0.0.0.0/0"`, false, 1},
		{"site-lyon", `"0.0.0.0/1","128.0.0.0/1"`, true, 0},
	} {
		f.do(request{method: "PUT", path: "/v1/groups/" + step.group, body: `{"networks":[` + step.networks + `]}`}).
			want(200)
		f.do(request{method: "POST", path: "/v1/leases/1/renew", body: `{"handle":"` + lease.Handle + `"}`}.
			with(rideOut, "true")).want(200)
		home := into[apiv1.Health](f.get("/healthz").want(200)).Home
		x := into[apiv1.Exposure](f.get("/v1/cluster/exposure").want(200))
		if home != step.home || x.Away != step.away || x.Safe != 1-step.away || x.Unanchored != 1 {
			t.Errorf("with %s: home is %t, %+v", step.group, home, x)
		}
	}
	f.do(request{
		method: "PUT", path: "/v1/pools/far",
		body: `{"name":"far","contract":"sold","size":2,"products":{"cad":{}}}`,
	}).want(200)
	if x := into[apiv1.Exposure](f.get("/v1/cluster/exposure").want(200)); x.NoRideOut != 2 || x.Safe != 0 {
		t.Errorf("without ride_out: %+v", x)
	}
}
