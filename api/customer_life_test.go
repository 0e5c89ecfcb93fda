package api_test

import (
	"fmt"
	"math"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/connection"
)

func customerPath(name string) string { return "customers/" + url.PathEscape(name) }

// notices lets the leader look for news, and returns the kind and the address of each notice after the first few.
func (f *fixture) notices(after uint64) (list []string) {
	f.t.Helper()
	if found := new(fsm.NoticeScan).Next(f.node.view(), f.node.now.UnixMilli()); found != nil {
		f.post(found)
	}
	for _, n := range f.node.view().Notices(after, math.MaxInt) {
		list = append(list, fmt.Sprint(n.Kind, " ", n.Address))
	}
	return list
}

func (x visitor) renews(l *apiv1.Lease) *reply {
	x.f.t.Helper()
	return x.ask("POST", fmt.Sprintf("leases/%d/renew", l.ID), `{"handle":"`+l.Handle+`"}`)
}

func leaseIn(a *reply) *apiv1.Lease { return into[apiv1.CheckoutDone](a.want(201)).Lease }

// M1.
func TestRenamedCustomer(t *testing.T) {
	f := newFixture(t)
	first, old := shopOrder{Document: purchase(t, "bolt", 1, "Bolt A//S", 2)}, "Bolt A//S"
	admin, desktops := f.people(f.onboard(first))
	vendor := admin.operator()
	f.onboard(shopOrder{Document: purchase(t, "crane", 1, "Crane", 1)})
	f.putContract("acme", 1, nil, sampleProducts)
	for _, taken := range []string{"Crane", "Acme SA", "own"} {
		vendor.ask("PATCH", customerPath(old), `{"name":"`+taken+`"}`).refused(apiv1.CodeCustomerNameTaken)
	}
	vendor.ask("PATCH", customerPath("Acme SA"), `{"name":"New"}`).refused(apiv1.CodeCustomerNotFound)
	for _, route := range []string{"GET ", "GET /export", "POST /suspend", "POST /resume", "DELETE "} {
		method, rest, _ := strings.Cut(route, " ")
		vendor.ask(method, customerPath("Acme SA")+rest, "").refused(apiv1.CodeCustomerNotFound)
	}
	admin.ask("PATCH", customerPath(old), `{"name":"New"}`).refused(apiv1.CodeForbidden)
	vendor.ask("PATCH", customerPath(old), `{"name":"Nut"}`).want(200)

	f.send("POST", "/v1/customers", shopOrder{Document: purchase(t, "nut", 1, "Nut", 1)}).refused(apiv1.CodeCustomerExists)
	further := shopOrder{Document: purchase(t, "nut", 1, "Nut", 1), Existing: true}
	for _, x := range []shopOrder{further, {Document: purchase(t, "bolt", 2, "Nut", 3)}, {Document: purchase(t, "bolt", 3, old, 4)}} {
		if got := f.onboard(x); got.Customer != old || got.Name != "Nut" || got.Administrator != nil {
			t.Errorf("order = %+v, want customer %s named Nut, without a new administrator", got, old)
		}
	}
	desktops.wantSeats(5)
	vendor.makes(`"role":"site-operator","customer":"Nut"`).ask("GET", "pools/bolt", "").want(200)
	admin.ask("PUT", "groups/staff?customer=Nut", `{}`).want(200)

	// A name that the customer has given up is free, and the contracts that have it stay where they are.
	vendor.ask("PATCH", customerPath("Nut"), `{"name":"Screw"}`).want(200)
	newcomer, _ := f.people(f.onboard(shopOrder{Document: purchase(t, "newcomer", 1, "Nut", 1)}))
	if again := f.onboard(further); !again.Repeated || again.Customer != old {
		t.Errorf("second order = %+v, want a repeat for customer %s", again, old)
	}
	newcomer.ask("GET", "contracts/nut", "").refused(apiv1.CodeForbidden)
	newcomer.ask("GET", customerPath("Screw"), "").refused(apiv1.CodeForbidden)
	if x := into[apiv1.Customer](admin.ask("GET", customerPath("Screw"), "").want(200)); x.ID != old || x.Seats != 5 {
		t.Errorf("renamed customer = %+v, want id %s and 5 seats", x, old)
	}
}

// hostedWithUsers returns the administrator and the desktops of Bolt, whose instance 1 has the user ann.
func hostedWithUsers(t *testing.T, edit ...func(*signed.Contract)) (x shopOrder, admin, desktops visitor) {
	f := newFixture(t)
	x.Document = purchase(t, "bolt", 1, "Bolt", 3, append(edit, func(c *signed.Contract) { c.Users = someUsers })...)
	admin, desktops = f.people(f.onboard(x))
	key := into[apiv1.Instance](f.create("bolt", "portal", 5).want(201)).Key
	admin.ask("POST", "activations", `{"key":"`+key+`"}`).want(200)
	admin.ask("POST", "instances/1/accounts", `{"name":"ann","area":"primary"}`).want(201)
	return x, admin, desktops
}

// M8.
func TestSuspension(t *testing.T) {
	_, admin, desktops := hostedWithUsers(t)
	f, vendor := admin.f, admin.operator()
	_, other := f.people(f.onboard(shopOrder{Document: purchase(t, "crane", 1, "Crane", 1)}))
	running := leaseIn(desktops.seat("", "ann"))
	f.take("bolt", "cad", "bob", `,"borrow_days":9,"count":2`).want(201)
	f.take("bolt", "cad", "cid", `,"queue":true`).want(202)
	for range 2 {
		vendor.ask("POST", "customers/Bolt/suspend", `{"contact":"billing@north.example"}`).want(200)
	}
	for _, a := range []*reply{desktops.seat("", "dan"), desktops.renews(running)} {
		if p := a.refused(apiv1.CodeCustomerSuspended); p.Next != "Contact billing@north.example." {
			t.Errorf("denial = %+v, want advice to contact billing@north.example", p)
		}
	}
	login := into[apiv1.Login](admin.ask("POST", "instances/1/logins", `{"name":"ann"}`).want(200))
	if login.Allowed || !strings.Contains(login.Message, "billing@north.example") {
		t.Errorf("login = %+v, want a denial that names billing@north.example", login)
	}
	if p := into[apiv1.Pool](admin.ask("GET", "pools/bolt", "").want(200)); p.Use.Waiting != 0 || p.Use.Used != 3 {
		t.Errorf("pool use = %+v, want 3 used and nobody waiting", p.Use)
	}
	other.seat("", "zed").want(201)

	// Neither the customer nor a further order undoes it.
	admin.ask("POST", "customers/Bolt/resume", "").refused(apiv1.CodeForbidden)
	admin.open("own", `,"shared":true`)
	desktops.seat("own", "dan").refused(apiv1.CodeCustomerSuspended)
	if x := f.onboard(shopOrder{Document: purchase(t, "more", 1, "Bolt", 1), Existing: true}); x.State != apiv1.CustomerSuspended {
		t.Errorf("further order = %+v, want the customer still suspended", x)
	}

	vendor.ask("POST", "customers/Bolt/resume", "").want(200)
	desktops.renews(running).want(200)
	vendor.ask("POST", "customers/Bolt/suspend", "").want(200)
	f.daysPass(1)
	vendor.ask("POST", "customers/Bolt/resume", "").want(200)
	// The borrow still has two of the four seats.
	desktops.wantSeats(2)
}

// M9.
func TestRemoval(t *testing.T) {
	order, admin, desktops := hostedWithUsers(t, expiringIn(40))
	f, vendor := admin.f, admin.operator()
	_, other := f.people(f.onboard(shopOrder{Document: purchase(t, "crane", 1, "Crane", 1)}))
	unbound := vendor.makes(`"role":"client","pools":["bolt"]`)
	admin.ask("PUT", "groups/staff", `{"users":["ann"]}`).want(200)
	admin.ask("POST", "requests", `{"contract":"bolt","product":"cad","seats":1}`).want(201)
	desktops.seat("", "ann").want(201)
	if before := f.notices(0); !slices.Contains(before, "contract_expires it@acme.example") {
		t.Fatalf("notifications = %q, want contract_expires to it@acme.example", before)
	}

	before := f.node.proposals
	tried := vendor.ask("DELETE", "customers/Bolt?dry_run=true", "").want(200)
	if f.node.proposals != before {
		t.Error("the dry run has changed the state")
	}
	done := vendor.ask("DELETE", "customers/Bolt", "").want(200)
	x := into[apiv1.CustomerRemoval](done)
	if string(tried.body) != string(done.body) || fmt.Sprint(x.Tokens, x.Pools, x.Instances, x.Groups, len(x.Remains)) != "3 [bolt] 1 1 2" {
		t.Errorf("the dry run says %s, and the removal %s", tried.body, done.body)
	}
	for _, who := range []visitor{admin, desktops, unbound} {
		who.ask("GET", "tokens/self", "").refused(apiv1.CodeUnauthorized)
	}
	other.seat("", "zed").want(201)
	for _, days := range []int{0, 35, 10, 20} {
		f.daysPass(days)
		if got := f.notices(0); len(got) > 0 {
			t.Errorf("after the removal: %q", got)
		}
	}
	for query, want := range map[string]int{"": 1, "?removed=true": 2} {
		if got := into[apiv1.CustomerList](f.get("/v1/customers" + query).want(200)); len(got.Customers) != want {
			t.Errorf("%q lists %+v", query, got)
		}
	}

	// Late webhooks change nothing.
	for _, verb := range []string{"suspend", "resume"} {
		vendor.ask("POST", "customers/Bolt/"+verb, "").refused(apiv1.CodeCustomerRemoved)
	}
	if again := f.onboard(order); again.State != apiv1.CustomerRemoved || !again.Repeated || again.Desktops != nil {
		t.Errorf("late order = %+v, want a repeat without a token, and the customer still removed", again)
	}
	vendor.ask("DELETE", "customers/Bolt", "").want(200)
	f.send("POST", "/v1/customers", shopOrder{Document: purchase(t, "back", 1, "Bolt", 2)}).refused(apiv1.CodeCustomerExists)
}

// M9.
func TestRemovedCustomerComesBack(t *testing.T) {
	const steps = 4
	for step := range steps {
		_, admin, _ := hostedWithUsers(t)
		f, back := admin.f, shopOrder{Document: purchase(t, "back", 1, "Bolt", 2), Existing: true}
		admin.operator().ask("DELETE", "customers/Bolt", "").want(200)
		f.interrupt(step+1, "POST", "/v1/customers", back)
		_, desktops := f.people(f.onboard(back))
		// The 3 seats from before the removal are still paid for.
		desktops.wantSeats(5)
	}
}

// M9, K10.
func TestRemovalKeepsBorrowsThatCannotEnd(t *testing.T) {
	_, admin, _ := hostedWithUsers(t, func(c *signed.Contract) {
		c.Terms = map[string]signed.Terms{"cad": {Borrow: &signed.BorrowTerms{Days: 7}}}
	})
	f, vendor := admin.f, admin.operator()
	f.take("bolt", "cad", "bob", `,"borrow_days":7`).want(201)
	f.interrupt(2, "DELETE", "/v1/customers/Bolt", nil)
	remains := func() (kinds []string) {
		for _, x := range into[apiv1.CustomerRemoval](vendor.ask("DELETE", "customers/Bolt", "").want(200)).Remains {
			kinds = append(kinds, x.Kind)
		}
		return kinds
	}
	if got := fmt.Sprint(remains()); got != "[pool borrowed_seats contracts history]" {
		t.Errorf("%s remain", got)
	}
	f.take("bolt", "cad", "ann", "").refused(apiv1.CodeCustomerRemoved)
	f.daysPass(8)
	if got := fmt.Sprint(remains()); got != "[contracts history]" {
		t.Errorf("%s remain", got)
	}
	f.get("/v1/pools/bolt").refused(apiv1.CodePoolNotFound)
}

// M9.
func TestExport(t *testing.T) {
	_, admin, desktops := hostedWithUsers(t)
	admin.ask("PUT", "groups/staff", `{"users":["ann"]}`).want(200)
	lease := leaseIn(desktops.seat("", "ann"))
	admin.ask("POST", "instances/1/logins", `{"name":"ann"}`).want(200)
	admin.f.node.setNow(epoch.Add(60e9))
	a := admin.ask("GET", "customers/Bolt/export", "").want(200)
	x := into[apiv1.CustomerExport](a)
	if ann := x.Instances[0].Accounts[0]; ann.LastLogin == nil {
		t.Errorf("the export has %+v, want her last login", ann)
	}
	got := fmt.Sprint(len(x.Contracts), len(x.Pools), len(x.Tokens), len(x.Leases), x.Groups[0].Members.Users,
		x.Instances[0].Accounts[0].Name)
	if got != "1 1 2 1 [ann]ann" || !strings.Contains(fmt.Sprint(x.Usage["points"]), "bolt") {
		t.Errorf("export has %q in %s, want \"1 1 2 1 [ann]ann\" and the usage of bolt", got, a.body)
	}
	for _, secret := range []string{admin.token, desktops.token, lease.Handle, signed.LicenseKeyKind} {
		if strings.Contains(string(a.body), secret) {
			t.Errorf("the export has the secret %s", secret)
		}
	}
}

// M10. TestEveryRouteWithEveryRole shows that the token opens no other route.
func TestShopToken(t *testing.T) {
	f := newFixture(t)
	shop := visitor{f, token, ""}.makes(`"role":"operator","only":"shop"`)
	order := func(id, more string) *reply {
		return shop.ask("POST", "customers", `{"document":"`+purchase(t, id, 1, "Bolt", 1)+`"`+more+`}`).want(200)
	}
	x := into[apiv1.CustomerSetup](order("bolt", ""))
	if file, err := connection.Read(x.ConnectionString); err != nil || file.Token != x.Desktops.Token || len(file.Endpoints) == 0 {
		t.Errorf("connection and error = %+v, %v, want endpoints and the desktops' token", file, err)
	}
	admin, desktops := f.people(x)
	admin.define("PUT", "bolt", 1, `,"restriction":{"exclude_users":["intern"]}`).want(200)
	if a := order("more", `,"existing":true`); strings.Contains(string(a.body), "intern") {
		t.Errorf("the shop learns a user's name: %s", a.body)
	}
	desktops.seat("", "intern").refused(apiv1.CodeUserBarred)
	shop.ask("POST", "customers/Bolt/suspend", "").want(200)
	shop.ask("POST", "customers/Bolt/resume", "").want(200)
	desktops.wantSeats(2)
}

// M7.
func TestEachSideGetsItsNotices(t *testing.T) {
	_, admin, _ := hostedWithUsers(t)
	f, vendor := admin.f, admin.operator()
	vendor.ask("PATCH", "settings", `{"operator_address":"ops@north.example"}`).want(200)
	vendor.ask("PATCH", "customers/Bolt", `{"contact_address":"it@bolt.example"}`).want(200)
	ends := `,"expires":"` + epoch.AddDate(0, 0, 10).Format("2006-01-02T15:04:05Z") + `"`
	admin.makes(`"role":"client","pools":["*"]` + ends)
	vendor.makes(`"role":"auditor"` + ends)
	admin.ask("POST", "requests", `{"contract":"bolt","product":"cad","seats":5}`).want(201)
	f.daysPass(6)
	want := []string{"request_opened ops@north.example", "token_expires it@bolt.example", "token_expires ops@north.example"}
	if got := f.notices(0); !slices.Equal(got, want) {
		t.Errorf("notifications = %q, want %q", got, want)
	}
	if x := into[apiv1.Customer](f.get("/v1/customers/Bolt").want(200)); x.OpenRequests != 1 {
		t.Errorf("customer = %+v, want 1 open request", x)
	}
	admin.ask("POST", "people/forget", `{"name":"it@bolt.example"}`).want(200)
	if got := fmt.Sprint(f.notices(0), f.node.view().HostedCustomer("Bolt").Address); strings.Contains(got, "it@bolt") {
		t.Errorf("after the erasure: %s", got)
	}
}
