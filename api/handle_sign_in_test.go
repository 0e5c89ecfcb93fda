package api_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
)

const annAsks = `{"pool":"one","product":"cad","user":"ann","client":"ws","queue":true}`

func (f *fixture) checkOutAs(token string) *reply {
	f.t.Helper()
	return f.do(request{method: "POST", path: "/v1/checkouts", body: annAsks, usual: token})
}

// holds sends a handle to a path such as "leases/%d/renew".
func (f *fixture) holds(token, path string, id uint64, handle string) *reply {
	f.t.Helper()
	body := fmt.Sprintf(`{"handle":%q}`, handle)
	return f.do(request{method: "POST", path: "/v1/" + fmt.Sprintf(path, id), body: body, usual: token})
}

func newHolderFixture(t *testing.T) *fixture {
	t.Helper()
	f := newSeatsFixture(t)
	f.pool(`{"name":"one","contract":"acme","size":1,"products":{"cad":{}},"queue_limit":5}`)
	return f
}

// K6: a sign-in is needed to get a seat, but not to keep it.
func TestHandleOutlastsSignIn(t *testing.T) {
	for stale, status := range map[string]int{"expired.id.token": 401, "roleless.id.token": 403, "down.id.token": 503} {
		f := newHolderFixture(t)
		ann := f.issue("ann", roles.Client, roles.Scope{Pools: []string{"one"}, User: "ann"})
		other := f.take("one", "cad", "bob", "").want(201)
		x := ticket(f.checkOutAs(ann).want(202))
		read := func(path string, id uint64) *reply {
			return f.do(request{method: "GET", path: fmt.Sprint(path, id), usual: stale}.with("Licet-Handle", x.Handle))
		}
		f.holds(stale, "tickets/%d/keep", x.ID, x.Handle).want(200)
		read("/v1/tickets/", x.ID).want(200)
		behind := ticket(f.take("one", "cad", "cid", `,"queue":true`).want(202))
		read("/v1/tickets/", behind.ID).want(status)
		f.ticket(behind.ID, "leave", behind.Handle).want(200)

		// An API token's handle is no credential, and can't be made into one.
		bob := into[apiv1.CheckoutDone](other).Lease
		f.holds(stale, "leases/%d/renew", bob.ID, bob.Handle).want(status)
		f.holds(stale, "leases/%d/renew", bob.ID, x.Handle[:19]+bob.Handle+x.Handle[51:]).want(status)
		f.holds(stale, "leases/%d/return", bob.ID, x.Handle).refused(apiv1.CodeNotHolder)
		both := fmt.Sprintf(`{"handle":%q,"Handle":%q}`, bob.Handle, x.Handle)
		renewal := request{method: "POST", path: fmt.Sprintf("/v1/leases/%d/renew", bob.ID), body: both, usual: stale}
		f.do(renewal.bad()).want(400)
		f.returned(other).want(200)

		f.holds(stale, "tickets/%d/claim", x.ID, x.Handle).want(status)
		id := into[apiv1.CheckoutDone](f.holds(ann, "tickets/%d/claim", x.ID, x.Handle).want(201)).Lease.ID
		f.holds(stale, "leases/%d/renew", id, x.Handle).want(200)
		read("/v1/leases/", id).want(status)
		f.checkOutAs(stale).want(status)
		f.holds(stale, "leases/%d/return", id, x.Handle).want(200)

		l := into[apiv1.CheckoutDone](f.checkOutAs(ann).want(201)).Lease
		f.do(request{method: "DELETE", path: fmt.Sprintf("/v1/leases/%d?reason=leaver", l.ID)}).want(200)
		p := f.holds(stale, "leases/%d/renew", l.ID, l.Handle).refused(apiv1.CodeLeaseEnded)
		if !strings.Contains(p.Detail, "leaver") {
			t.Errorf("want the reason for the revocation, got %q", p.Detail)
		}
	}
}

// K6: revoking an API token ends the renewals, also if the token gave a role to a company account.
func TestHandleEndsWithRoleToken(t *testing.T) {
	f := newHolderFixture(t)
	const give = `{"name":"ann","person":"ann@acme.example","role":"operator"}`
	given := into[apiv1.Token](f.do(request{method: "POST", path: "/v1/tokens", body: give}).want(201))
	ann := f.signedIn("ann@acme.example", roles.Auditor, roles.Scope{})
	l := into[apiv1.CheckoutDone](f.checkOutAs(ann).want(201)).Lease
	f.holds("expired.id.token", "leases/%d/renew", l.ID, l.Handle).want(200)
	f.do(request{method: "DELETE", path: fmt.Sprint("/v1/tokens/", given.ID)}).want(200)
	f.holds("expired.id.token", "leases/%d/renew", l.ID, l.Handle).want(401)
	f.holds(ann, "leases/%d/renew", l.ID, l.Handle).want(403)
}

// K6, S2: an isolated home node can reach neither the leader nor the identity provider.
func TestHandleAtIsolatedNode(t *testing.T) {
	f := newFixture(t)
	f.sell(t, signed.Terms{})
	f.pool(`{"name":"one","contract":"sold","size":1,"ride_out":3600,"products":{"cad":{}}}`)
	r := request{method: "POST", path: "/v1/checkouts", body: annAsks}.with(rideOut, "true")
	r.usual = f.issue("ann", roles.Operator, roles.Scope{})
	l := into[apiv1.CheckoutDone](f.do(r).want(201)).Lease
	f.node.fail = aloneError{codedError{"no_leader", "Isolated.", time.Second}}
	r.path, r.body, r.usual = "/v1/leases/1/renew", `{"handle":"`+l.Handle+`"}`, "down.id.token"
	if x := into[apiv1.Renewed](f.do(r).want(200)); x.CutOff != "lyon" {
		t.Errorf("want an extension by lyon, got %+v", x)
	}
}
