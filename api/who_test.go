package api_test

import (
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/licet/licet/api"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/testsupport/fsmtest"
)

// W1: X-Forwarded-For counts only as far as trusted proxies wrote it.
func TestAddressOf(t *testing.T) {
	proxies := []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24")}
	for _, x := range []struct {
		remote string
		header []string
		want   string
	}{
		{"203.0.113.5:1", []string{"10.0.0.1"}, "203.0.113.5"},
		{"[::ffff:203.0.113.5]:1", nil, "203.0.113.5"},
		{"[fe80::1%eth0]:1", nil, "fe80::1"},
		{"192.0.2.1:1", nil, "192.0.2.1"},
		{"192.0.2.1:1", []string{"10.0.0.1, 203.0.113.5", "192.0.2.2"}, "203.0.113.5"},
		{"192.0.2.1:1", []string{"[2001:DB8::1]:4711"}, "2001:db8::1"},
		{"192.0.2.1:1", []string{"10.0.0.1, unknown"}, ""},
		{"@", nil, ""},
	} {
		r := &http.Request{RemoteAddr: x.remote, Header: http.Header{"X-Forwarded-For": x.header}}
		if got := api.AddressOf(r, proxies); got != x.want {
			t.Errorf("address for %v = %q, want %q", x, got, x.want)
		}
	}
}

// W2: groups are set, changed and deleted, within their bounds.
func TestGroups(t *testing.T) {
	f := newSeatsFixture(t)
	f.get("/v1/groups/staff").refused(apiv1.CodeGroupNotFound)
	f.send("PATCH", "/v1/groups/staff", apiv1.GroupEdit{}).refused(apiv1.CodeGroupNotFound)
	f.do(request{method: "DELETE", path: "/v1/groups/staff"}).refused(apiv1.CodeGroupNotFound)
	var everybody []string
	for i := range groups.MaxMembers {
		everybody = append(everybody, fmt.Sprintf("first%d.lastname@acme.example", i))
	}
	machine := apiv1.GroupMembers{Machines: []string{"WS-1.local"}}
	f.send("PUT", "/v1/groups/staff", apiv1.GroupMembers{Users: everybody, Machines: machine.Machines}).refused(apiv1.CodeGroupLimitReached)
	tooMany := `{"users":["ann","` + strings.Join(everybody, `","`) + `"]}`
	put := request{method: "PUT", path: "/v1/groups/staff", body: tooMany}
	problem := into[apiv1.Problem](f.do(put.bad()).want(400))
	if problem.Detail != "The request is too large: users: 100001 members in a group exceed the limit of 100000." {
		t.Errorf("the error is %q, want one that names the limit", problem.Detail)
	}
	f.send("PUT", "/v1/groups/staff", apiv1.GroupMembers{Users: everybody}).want(200)
	f.send("PATCH", "/v1/groups/staff", apiv1.GroupEdit{Add: &machine}).refused(apiv1.CodeGroupLimitReached)
	f.send("PUT", "/v1/groups/staff", apiv1.GroupMembers{Users: []string{"ZOË@acme.example"}, Networks: []string{"10.1.2.3/8"}}).want(200)
	f.send("PATCH", "/v1/groups/staff", apiv1.GroupEdit{Add: &machine}).want(200)
	f.pool(`{"name":"p","contract":"acme","size":1,"products":{"cad":{}},"restriction":{"include_groups":["staff"]}}`)
	g := into[apiv1.Group](f.get("/v1/groups/staff").want(200))
	if got := fmt.Sprint(g.Pools, *g.Members); got != "[p] {[ws-1] [10.0.0.0/8] [zoë@acme.example]}" {
		t.Errorf("group's pools and members = %v, want [p] {[ws-1] [10.0.0.0/8] [zoë@acme.example]}", got)
	}
	f.do(request{method: "DELETE", path: "/v1/groups/staff"}).refused(apiv1.CodeGroupInUse)
	explain := func(query string) bool {
		return into[apiv1.Explanation](f.send("POST", "/v1/checkouts/explain"+query,
			apiv1.Checkout{Pool: "p", Product: "cad", User: "x", Client: "c"}).want(200)).Granted
	}
	if explain("") || !explain("?address=10.0.0.9") {
		t.Error("explain does not judge by the address")
	}
}

// W2: the groups of a company's login are its person's alone.
func TestGroupsOfALogin(t *testing.T) {
	f := newSeatsFixture(t)
	f.pool(`{"name":"p","contract":"acme","size":5,"products":{"cad":{}},"restriction":{"include_groups":["managers"]}}`)
	token := f.issue("ann", roles.Client, roles.Scope{Pools: []string{"p"}})
	p := f.issued[token]
	for i := range 200 {
		p.Groups = append(p.Groups, fmt.Sprint("other", i))
	}
	p.Person, p.Groups = "ann@acme.example", append(p.Groups, "managers")
	f.issued[token] = p
	for user, status := range map[string]int{"Ann@acme.example": 201, "ann": 201, "bob@acme.example": 403} {
		f.do(bearer(request{
			method: "POST", path: "/v1/checkouts",
			body: `{"pool":"p","product":"cad","client":"c","user":"` + user + `"}`,
		}, token)).want(status)
	}
}

// W2: a stored pool that trusts the groups that clients send goes on doing so when it is replaced.
func TestPoolsGoOnBelieving(t *testing.T) {
	f := newFixtureWith(t, rules.Revision3)
	pool := cadPool("p", "acme", 1)
	pool.Products[0].Reservations = []*fsmpb.Reservation{{Name: "r", Seats: 1, Groups: []string{"managers"}}}
	f.node.propose(t,
		fsmtest.ContractBody(purchase(t, "acme", 1, "Acme SA", 1)),
		fsmtest.PoolBody(pool, true), fsmtest.ActivatePoolBody("p", true))
	f.node.adoptNewestRules(t)

	d := into[apiv1.Pool](f.get("/v1/pools/p").want(200)).Definition
	if !*d.TrustCallerGroups {
		t.Fatalf("the pool is %+v", d)
	}
	d.TrustCallerGroups = nil
	f.send("PUT", "/v1/pools/p", d).want(200)
	f.take("p", "cad", "ann", `,"groups":["managers"]`).want(201)
}

// W1, W3: limits hold for checkouts, claims and conversions, and not everybody may borrow.
func TestRefusalsOfLimits(t *testing.T) {
	f := newFixture(t)
	f.putContract("acme", 1, map[string]uint64{"primary": 30}, sampleProducts, func(c *signed.Contract) {
		c.Terms = map[string]signed.Terms{"cad": {Seat: signed.SeatPerson}}
	})
	pool := func(seats int) string {
		return fmt.Sprintf(`{"name":"p","contract":"acme","size":5,"shared":true,"queue_limit":1,"products":{"mono":{},"team":{},
			"cad":{"max_checkout_days":1,"borrow_restriction":{"include_users":["bob"]}}},
			"limits":[{"name":"each","seats":%d,"each":"person"},{"name":"teams","seats":1,"each":"person","product":"team"}]}`, seats)
	}
	f.pool(pool(3))
	f.take("p", "cad", "ann", `,"borrow_days":1`).refused(apiv1.CodeBorrowBarred)
	f.take("p", "cad", "ann", `,"count":4`).refused(apiv1.CodeLimitTooSmall)
	f.take("p", "team", "ann", `,"project":"x"`).want(201)
	mono := lease(f.take("p", "mono", "ann", `,"project":"y"`))
	f.send("POST", "/v1/pools/p/projects/convert",
		map[string]any{"project": "y", "product": "team", "lease": mono.ID, "handle": mono.Handle}).
		refused(apiv1.CodeLimitReached)
	// Two windows are one seat.
	first, second := lease(f.take("p", "cad", "ann", "")), lease(f.take("p", "cad", "ann", ""))
	f.take("p", "mono", "ann", `,"project":"z"`).refused(apiv1.CodeLimitReached)
	waits := ticket(f.take("p", "mono", "ann", `,"project":"z","queue":true`))
	f.do(request{method: "DELETE", path: fmt.Sprint("/v1/leases/", first.ID)}).want(200)
	f.do(request{method: "DELETE", path: fmt.Sprint("/v1/leases/", second.ID)}).want(200)
	f.do(request{method: "PUT", path: "/v1/pools/p", body: pool(2)}).want(200)
	f.send("POST", fmt.Sprint("/v1/tickets/", waits.ID, "/claim"), map[string]string{"handle": waits.Handle}).
		refused(apiv1.CodeLimitReached)
}
