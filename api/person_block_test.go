package api_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
)

// person sends a name to a route such as people/block.
func (x visitor) person(verb, name string) *reply {
	x.f.t.Helper()
	return x.ask("POST", "people/"+verb, fmt.Sprintf(`{"name":%q}`, name))
}

// blocked reads the list of blocks in pages of one.
func (x visitor) blocked() string {
	var list []string
	for after := "0"; after != ""; {
		page := into[apiv1.BlockList](x.ask("GET", "people/blocked?limit=1&after="+after, "").want(200))
		for _, b := range page.Blocks {
			list = append(list, b.Customer+"/"+b.Name)
		}
		after = page.Next
	}
	slices.Sort(list)
	return strings.Join(list, " ")
}

// warns checks that a response has exactly one warning for each of the texts.
func (a *reply) warns(t *testing.T, texts ...string) {
	t.Helper()
	got, _ := into[map[string]any](a.want(200))["warnings"].([]any)
	if !slices.EqualFunc(got, texts, func(w any, text string) bool { return strings.Contains(w.(string), text) }) {
		t.Errorf("got %q, want %q", got, texts)
	}
}

// R7.
func TestBlockSaysWhatKeepsWorking(t *testing.T) {
	_, admin, _ := hostedWithUsers(t)
	admin.operator().ask("PATCH", "customers/Bolt", `{"login_domain":"acme.example"}`).want(200)
	f := admin.f
	own := admin.makes(`"role":"client","pools":["bolt"],"user":"ann"`)
	running := leaseIn(own.seat("", "ann"))
	f.take("bolt", "cad", "ann", `,"borrow_days":9`).want(201)
	for _, verb := range []string{"block?dry_run=true", "block"} {
		own.renews(running).want(200)
		admin.person(verb, "Ann@acme.example").warns(t,
			"on ws-ann keeps working offline until "+f.node.now.AddDate(0, 0, 9).Format("2006-01-02"), "offline permit")
	}
	own.seat("", "ann").want(401)
	if p := own.renews(running).refused(apiv1.CodeLeaseEnded); !strings.Contains(p.Detail, "has blocked") {
		t.Errorf("renewal's problem = %+v, want it to mention the block", p)
	}
	running.Handle = strings.Repeat("a", len(running.Handle))
	own.renews(running).want(401)
	admin.ask("PATCH", "instances/1/accounts/ann", `{"state":"active"}`).refused(apiv1.CodePersonBlocked)
	admin.ask("POST", "instances/1/accounts", `{"name":"ann@acme.example","area":"primary"}`).
		refused(apiv1.CodeAccountExists)
	admin.person("block", "anm").warns(t, "check the spelling")
	admin.person("block", "anm").warns(t, "already blocked")
	admin.person("block", "Ann <ann@acme.example>").want(400)
	admin.person("unblock", "ann@acme.example").warns(t, "named user on portal", "don't come back")
}

// R7, M1.
func TestBlocksOfCustomers(t *testing.T) {
	_, bolt, desktops := hostedWithUsers(t)
	f, vendor := bolt.f, bolt.operator()
	crane, others := f.people(f.onboard(shopOrder{Document: purchase(t, "crane", 1, "Crane", 5)}))
	namesake := leaseIn(others.seat("", "zoë"))
	bolt.person("block", "ZOË").want(200)
	desktops.seat("", "zoe\u0308").refused(apiv1.CodePersonBlocked)
	others.renews(namesake).want(200)
	crane.person("unblock", "zoë").refused(apiv1.CodeBlockNotFound)
	crane.person("unblock?customer=Bolt", "zoë").refused(apiv1.CodeForbidden)

	vendor.person("block?customer=Crane", "bob").want(200)
	crane.person("block", "bob").want(200)
	crane.person("unblock", "bob").refused(apiv1.CodeBlockNotFound)
	vendor.person("block", "jdoe@vendor.example").want(200)
	others.seat("", "jdoe@vendor.example").refused(apiv1.CodePersonBlocked)
	others.seat("", "jdoe").want(201)
	for x, want := range map[visitor]string{
		bolt: "Bolt/zoë", crane: "Crane/bob", vendor: "/jdoe@vendor.example Bolt/zoë Crane/bob",
	} {
		if got := x.blocked(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}

	for i := range fsm.MaxCustomerBlocks / 10 {
		cmd := &fsmpb.BlockPerson{User: "bob", Customer: "Crane"}
		for k := range 10 {
			cmd.Users = append(cmd.Users, fmt.Sprint(max(10*i+k, 1)))
		}
		f.node.propose(t, &fsmpb.Body{Kind: &fsmpb.Body_BlockPerson{BlockPerson: cmd}})
	}
	crane.person("block", "cid").refused(apiv1.CodeBlockLimitReached)
	vendor.ask("DELETE", "customers/Crane", "").want(200)
	bolt.person("unblock", "zoë").want(200)
	desktops.seat("", "zoë").want(201)
	if n := len(f.node.view().Blocks("", 9)); n != 1 {
		t.Errorf("%d blocks are left", n)
	}
}

// R7.
func TestBlockedAdministrator(t *testing.T) {
	f := newSeatsFixture(t)
	root := visitor{f: f, token: token}
	root.setsDomain("acme.example").want(200)
	eve := visitor{f: f, token: f.signedIn("Eve@acme.example", roles.Operator, roles.Scope{})}
	named := func(name string) visitor {
		made := root.ask("POST", "tokens", `{"role":"operator","name":"`+name+`"}`).want(201)
		return visitor{f: f, token: into[apiv1.Token](made).Token}
	}
	herToken, last := named("eve"), named("max")
	herToken.makes(`"role":"auditor"`)
	eve.person("block", "eve").refused(apiv1.CodeBlockOfSelf)
	herToken.person("block", "eve@acme.example").refused(apiv1.CodeBlockOfSelf)
	eve.ask("GET", "settings", "").want(200)

	last.person("block", "eve@acme.example").warns(t, "created by them: made.")
	eve.ask("GET", "settings", "").refused(apiv1.CodeForbidden)
	eve.person("unblock", "eve@acme.example").refused(apiv1.CodeForbidden)
	herToken.person("unblock", "eve@acme.example").want(401)
	root.person("block", "max").refused(apiv1.CodeLastOperatorToken)
	last.person("unblock", "eve@acme.example").want(200)
	eve.ask("GET", "settings", "").want(200)
}

// R7: a job that runs under another login ends with the sign-in or the personal token that has started it.
func TestBlockEndsJobsUnderAnotherLogin(t *testing.T) {
	f := newFixture(t)
	f.sell(t, signed.Terms{})
	f.pool(farPool)
	root := visitor{f: f, token: token}
	root.setsDomain("acme.example").want(200)
	ann := visitor{f: f, token: f.signedIn("Ann@acme.example", roles.Operator, roles.Scope{})}
	made := root.ask("POST", "tokens", `{"role":"operator","name":"ann"}`).want(201)
	root.ask("POST", "tokens", `{"role":"operator","name":"max"}`).want(201)
	herToken := visitor{f: f, token: into[apiv1.Token](made).Token}
	signedIn, withToken := leaseIn(ann.seat("far", "asmith")), leaseIn(herToken.seat("far", "asmith"))
	const expired = "expired.id.token"
	f.holds(expired, "leases/%d/renew", signedIn.ID, signedIn.Handle).want(200)
	file := into[map[string]any](root.person("search", "ann@acme.example").want(200))
	if stored := fmt.Sprint(file["stored"]); !strings.Contains(stored, "ann@acme.example") {
		t.Errorf("her stored data is %s, want the lease's sign-in", stored)
	}

	if got := into[apiv1.BlockChange](root.person("block", "ann@acme.example").want(200)).Leases; got != 1 {
		t.Errorf("the block has ended %d leases, want 1", got)
	}
	p := f.holds(expired, "leases/%d/renew", signedIn.ID, signedIn.Handle).refused(apiv1.CodeLeaseEnded)
	if !strings.Contains(p.Detail, "has blocked") {
		t.Errorf("renewal's problem = %+v, want it to mention the block", p)
	}
	herToken.renews(withToken).want(401)
}

// R7, S10: a block names the standby seats whose user it can't know.
func TestBlockListsUnnamedLeases(t *testing.T) {
	f, _ := annsLease(t)
	root := visitor{f: f, token: token}
	root.seat("far", pools.UnnamedUser).want(201)
	root.person("block", "eve").warns(t, "which an isolated site granted: 2.", "check the spelling")
}

// R7: an identity provider gets no error, and can't lift a block.
func TestScimKeepsBlocks(t *testing.T) {
	f, _ := newAccountFixture(t)
	add := func(name string) string {
		return "/Users/" + into[apiv1.ScimUser](f.scim("POST", "/Users", fmt.Sprintf(entraUser, name)).want(201)).ID
	}
	wantBlocked := func(name string) {
		t.Helper()
		if !strings.Contains(f.states(), name+" admin") {
			t.Errorf("%s is not blocked: %s", name, f.states())
		}
	}
	user := add("zmartin")
	visitor{f: f, token: token}.person("block", "zoe@acme.example").want(200)
	f.scim("PUT", user, identified("renamed", "7")).want(200)
	f.scim("PATCH", user, active("true")).want(200)
	wantBlocked("renamed")
	for _, name := range []string{"zmartin", "zoe@acme.example"} {
		f.scim("DELETE", user, "").want(204)
		user = add(name)
		wantBlocked(name)
	}
}

// R4, R7.
func TestErasureAndAccess(t *testing.T) {
	f := newSeatsFixture(t)
	root := visitor{f, token, "acme"}
	root.ask("PUT", "groups/gone", `{"users":["ann","zoe"]}`).want(200)
	root.open("closed", `,"shared":true,"restriction":{"exclude_users":["bob"],"exclude_groups":["gone"]}`)
	root.person("forget", "ann").warns(t, "exclusion from pool closed")
	root.seat("closed", "ann").refused(apiv1.CodePersonBlocked)
	root.person("unblock", "ann").want(200)
	root.person("forget?dry_run=true", "bob").warns(t, "exclusion from pool closed")
	root.seat("closed", "bob").refused(apiv1.CodeUserBarred)

	root.person("block", "zoe").want(200)
	root.person("forget", "zoe").warns(t, "stays blocked")
	if got := root.blocked(); !strings.HasSuffix(got, "@forgotten.invalid") {
		t.Errorf("blocked name = %v, want a replacement at forgotten.invalid", got)
	}
	root.seat("closed", "zoe").refused(apiv1.CodePersonBlocked)
	root.person("unblock", "zoe").want(200)
	root.seat("closed", "zoe").want(201)

	f.pool(`{"name":"two","contract":"acme","size":2,"queue_limit":1,` +
		`"products":{"cad":{"reservations":[{"name":"r","seats":1,"users":["cid"]}]}}}`)
	f.take("two", "cad", "dan", "").want(201)
	f.take("two", "cad", "eve", `,"queue":true`).want(202)
	root.person("forget", "cid").warns(t, "reservation in pool two")
	if use := into[apiv1.Pool](f.get("/v1/pools/two")).Use; use.Offered != 1 {
		t.Errorf("pool use = %+v, want 1 seat offered", use)
	}
}

// R7.
func TestBlockLeavesNoOperatorTokenAndNamesNamesakes(t *testing.T) {
	_, admin, desktops := hostedWithUsers(t)
	vendor := admin.operator()
	vendor.setsDomain("vendor.example").want(200)
	vendor.ask("POST", "tokens", `{"name":"zoe","role":"operator"}`).want(201)
	vendor.person("block", "zoe@vendor.example").refused(apiv1.CodeLastOperatorToken)
	if got := vendor.blocked(); got != "" {
		t.Errorf("the refused command has blocked %s", got)
	}
	vendor.ask("POST", "tokens", `{"name":"spare","role":"operator"}`).want(201)
	if x := into[apiv1.BlockChange](vendor.person("block", "zoe@vendor.example").want(200)); len(x.Tokens) != 1 {
		t.Errorf("revoked %v, want her token", x.Tokens)
	}

	desktops.seat("", "max@one.example").want(201)
	desktops.seat("", "max@two.example").want(201)
	p := admin.person("block", "max").refused(apiv1.CodeLoginAmbiguous)
	if !strings.Contains(p.Detail, "max@two.example") {
		t.Errorf("the error says %q, want it to name the addresses", p.Detail)
	}
	admin.person("block", "@one.example").want(400)
}

// schedules sets the time at which a person's access ends.
func (x visitor) schedules(query, name string, starts time.Time) *reply {
	x.f.t.Helper()
	return x.person("block?starts="+starts.UTC().Format(time.RFC3339)+strings.Replace(query, "?", "&", 1), name)
}

// R8.
func TestScheduledBlock(t *testing.T) {
	_, admin, _ := hostedWithUsers(t)
	admin.operator().ask("PATCH", "customers/Bolt", `{"login_domain":"acme.example"}`).want(200)
	admin.operator().setsDomain("acme.example").want(200)
	f := admin.f
	own := admin.makes(`"role":"client","pools":["bolt"],"user":"ann"`)
	signedIn := visitor{f: f, token: f.signedIn("ann@acme.example", roles.Operator, roles.Scope{})}
	admin.ask("POST", "instances/1/accounts", `{"name":"bob","area":"primary"}`).want(201)
	f.take("bolt", "cad", "ann", `,"borrow_days":9`).want(201)
	starts := f.node.now.Add(time.Hour).Truncate(time.Second)
	signedIn.schedules("", "ann", starts).refused(apiv1.CodeBlockOfSelf)
	admin.schedules("", "ann", f.node.now).refused(apiv1.CodeInvalid)
	admin.operator().schedules("", "ann@acme.example", starts).warns(t, "on ws-ann keeps working", "can't reach licet")
	block := into[apiv1.BlockList](admin.operator().ask("GET", "people/blocked", "").want(200)).Blocks[0]
	person := into[apiv1.PersonSummary](admin.ask("GET", "person?name=ann", "").want(200))
	if !block.Scheduled || !block.Since.Equal(starts) || person.BlockedAs != "" || !person.BlockedFrom.Equal(starts) {
		t.Errorf("got %+v and %+v, want a block that starts at %v", block, person, starts)
	}

	permit := func(version string) (names []string, p *signed.Permit) {
		header := http.Header{"Licet-Proof-Version": {version}}
		answer := f.do(request{method: "GET", path: "/v1/instances/1/permit", header: header})
		got := into[apiv1.Permit](answer.want(200))
		p, _, err := signed.VerifyPermit(got.Permit.Document, f.node.view().SigningKeys())
		if err != nil {
			t.Fatal(err)
		}
		return got.Accounts, p
	}
	if names, _ := permit("2"); fmt.Sprint(names) != "[bob]" {
		t.Errorf("a permit without terms lists %v, want only bob", names)
	}
	names, p := permit("3")
	users := p.Terms.Users
	if fmt.Sprint(names) != "[bob ann]" || !users[0].Ends.Equal(p.Ends) || !users[1].Ends.Equal(starts) {
		t.Errorf("the permit has %v for %v, want only ann to end at %v", users, names, starts)
	}

	f.node.setNow(starts.Add(-time.Millisecond))
	signedIn.ask("GET", "settings", "").want(200)
	own.seat("", "ann").want(201)
	f.node.setNow(starts)
	signedIn.ask("GET", "settings", "").refused(apiv1.CodeForbidden)
	f.node.expire(t)
	own.seat("", "ann").want(401)
	rows := admin.operator().ask("GET", "audit?user=ann@acme.example&kind=expire", "").want(200)
	if len(into[apiv1.AuditList](rows).Rows) != 1 {
		t.Error("the audit trail has no entry for the start of the block")
	}
}

// M1, R8.
func TestCustomerCannotPostponeBlock(t *testing.T) {
	_, bolt, desktops := hostedWithUsers(t)
	f := bolt.f
	_, others := f.people(f.onboard(shopOrder{Document: purchase(t, "crane", 1, "Crane", 5)}))
	starts := f.node.now.Add(time.Hour)
	bolt.operator().schedules("?customer=Bolt", "eve", starts).warns(t, "check the spelling")
	bolt.schedules("", "eve", starts.Add(time.Hour)).refused(apiv1.CodeBlockExists)
	bolt.person("unblock", "eve").refused(apiv1.CodeBlockNotFound)
	bolt.schedules("", "eve", f.node.now.Add(20*time.Second)).want(200)
	running, namesake := leaseIn(desktops.seat("", "eve")), leaseIn(others.seat("", "eve"))
	f.node.setNow(f.node.now.Add(20 * time.Second))
	f.node.expire(t)
	desktops.renews(running).refused(apiv1.CodeLeaseEnded)
	others.renews(namesake).want(200)
}

// P5, R8.
func TestGuestWarnings(t *testing.T) {
	f := newFixture(t)
	five := signed.Product{Model: signed.Floating, Quantity: 5}
	f.putContract("acme", 1, nil, func(c *signed.Contract) {
		c.Products = map[string]signed.Product{"cad": five, "sim": five}
	})
	root := visitor{f: f, token: token}
	pool := func(name, products string) string {
		return `{"name":"` + name + `","contract":"acme","size":2,"shared":true,"products":{` + products + `}}`
	}
	says := func(a *reply, want string) {
		t.Helper()
		if got := fmt.Sprint(into[map[string]any](a.want(200))["warnings"]); !strings.Contains(got, want) {
			t.Errorf("got %s, want %q", got, want)
		}
	}
	f.pool(pool("team", `"cad":{}`))
	f.pool(pool("open", `"cad":{}`))
	const excluded = `"cad":{"restriction":{"exclude_users":["zed"]}}`
	says(root.ask("PUT", "pools/team", pool("team", excluded)), "zed can still use pool")
	says(root.ask("PUT", "pools/team", pool("team", excluded+`,"sim":{}`)), "sim is also open to zed")
	root.schedules("", "zed", f.node.now.Add(time.Hour)).warns(t)
	root.person("unblock", "zed").warns(t, "now has no end")
}
