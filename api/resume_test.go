package api_test

import (
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

const (
	annAgain = `{"pool":"far","product":"cad","user":"ann@acme.example","client":"ws"}`
	farPool  = `{"name":"far","contract":"sold","size":2,"ride_out":3600,"products":{"cad":{}}}`
)

func resuming(body, lease string) request {
	return request{method: "POST", path: "/v1/checkouts", body: body}.with(rideOut, "true").with("Licet-Resume", lease)
}

// annsLease returns a fixture in which Ann has lease 1, and the lease's handle.
func annsLease(t *testing.T) (*fixture, string) {
	t.Helper()
	f := newFixture(t)
	f.sell(t, signed.Terms{})
	f.pool(farPool)
	return f, into[apiv1.CheckoutDone](f.takeAnchored("far", "cad", "ann", "")).Lease.Handle
}

func (f *fixture) isolateFor(d time.Duration) {
	f.node.setNow(f.node.now.Add(d))
	f.node.fail = aloneError{codedError{"no_leader", "Isolated.", time.Second}}
}

// S7
func TestIsolatedNodeResumesOnlyTheSameSeats(t *testing.T) {
	f, handle := annsLease(t)
	own := "1." + handle
	if l := into[apiv1.CheckoutDone](f.do(resuming(annAgain, own)).want(201)).Lease; l.ID != 2 || l.Riding {
		t.Errorf("a connected node granted %+v, want the new lease 2", l)
	}
	f.do(resuming(annAgain, handle).bad()).want(400)
	f.node.fail = codedError{"no_leader", "An election.", time.Second}
	f.do(resuming(annAgain, own)).want(503)

	f.isolateFor(30 * time.Minute)
	changed := func(from, to string) string { return strings.Replace(annAgain, from, to, 1) }
	for _, body := range []string{annAgain, changed(`"pool":"far",`, ""), changed("ann", "ANN")} {
		l := into[apiv1.CheckoutDone](f.do(resuming(body, own)).want(201)).Lease
		if l.ID != 1 || l.Handle != "resumed_1_"+handle || !l.Riding || !l.Ends.Equal(f.node.now.Add(5*time.Minute)) {
			t.Errorf("%s got %+v, want lease 1, extended for 5 minutes", body, l)
		}
	}
	for _, body := range []string{
		changed("ann", "bob"), changed("ws", "laptop"), changed("far", "near"), changed("cad", "cam"),
		changed("}", `,"count":2}`), changed("}", `,"borrow_days":1}`), changed("}", `,"seat":"rig-1"}`),
	} {
		f.do(resuming(body, own)).want(503)
	}
	f.do(resuming(annAgain, "2."+handle)).want(503)
	replaces := changed("}", `,"replaces":{"lease":1,"handle":"`+handle+`"}}`)
	f.do(request{method: "POST", path: "/v1/checkouts", body: replaces}.with(rideOut, "true")).want(503)

	f.isolateFor(time.Hour)
	f.do(resuming(annAgain, own)).want(503)
}

// S7, P5
func TestResumingFollowsAccessRules(t *testing.T) {
	f, handle := annsLease(t)
	closed := strings.Replace(farPool, `"size"`, `"restriction":{"exclude_users":["ann@acme.example"]},"size"`, 1)
	f.do(request{method: "PUT", path: "/v1/pools/far", body: closed}).want(200)
	f.isolateFor(time.Minute)
	f.do(resuming(annAgain, "1."+handle)).refused(apiv1.CodeUserBarred)
}

// S7: every route that takes a handle knows which resumption it is from.
func TestHandleOfALaterResumptionEndsTheEarlier(t *testing.T) {
	f, first := annsLease(t)
	latest := "resumed_2_" + first
	post := func(path, body string) request { return request{method: "POST", path: path, body: body} }
	held := func(handle string) string { return `{"handle":"` + handle + `"}` }
	f.do(post("/v1/leases/1/renew", held(latest))).want(200)
	for _, earlier := range []string{first, "resumed_1_" + first} {
		named := `{"lease":1,"handle":"` + earlier + `"}`
		f.do(post("/v1/leases/1/renew", held(earlier))).refused(apiv1.CodeLeaseEnded)
		f.do(post("/v1/leases/1/return", held(earlier))).want(200)
		f.do(post("/v1/bulk", `{"items":[{"check_in":`+named+`}]}`)).want(200)
	}
	replacing := strings.Replace(annAgain, "}", `,"replaces":{"lease":1,"handle":"`+first+`"}}`, 1)
	f.do(post("/v1/checkouts", replacing)).want(201)
	f.do(post("/v1/leases/1/renew", held(latest))).want(200)
	f.do(post("/v1/bulk", `{"items":[{"check_in":{"lease":1,"handle":"`+latest+`"}}]}`)).want(200)
	f.do(post("/v1/leases/1/renew", held(latest))).refused(apiv1.CodeLeaseEnded)
}
