package api_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/connection"
)

// buyer has one seat of cad for a computer, with one move, for 100 days.
type buyer struct {
	visitor
	name string
	key  apiv1.Token
}

func forOneComputer(name string) func(*signed.Contract) {
	return func(c *signed.Contract) {
		c.Email, c.GraceDays, c.Expiry = name, 0, epoch.AddDate(0, 0, 100)
		borrow := &signed.BorrowTerms{Days: 30, Moves: new(uint32(1))}
		c.Terms = map[string]signed.Terms{"cad": {Seat: "machine", Borrow: borrow}}
	}
}

func (f *fixture) newBuyer(login string) buyer {
	f.t.Helper()
	name := login + "@example.com"
	document := purchase(f.t, "cad-"+login, 1, name, 1, forOneComputer(name))
	setup := f.onboard(shopOrder{Document: document, Reference: "pay-" + login, LicenseKey: true})
	return buyer{visitor{f, setup.Desktops.Token, ""}, name, *setup.Desktops}
}

// sellQuickly adds a buyer with an activated laptop, without checking the requests against the API's description.
func (f *fixture) sellQuickly(i int) (licenseKey string) {
	send := func(r request) []byte {
		w := httptest.NewRecorder()
		f.handler.ServeHTTP(w, r.http(f.t.Context()))
		if w.Code >= http.StatusMultipleChoices {
			f.t.Fatalf("%s: %s", r.path, w.Body)
		}
		return w.Body.Bytes()
	}
	name := fmt.Sprintf("buyer%d@example.org", i)
	document := purchase(f.t, fmt.Sprint("sale-", i), 1, name, 1, forOneComputer(name))
	order := fmt.Sprintf(`{"document":%q,"reference":"pi_%d","license_key":true}`, document, i)
	var setup apiv1.CustomerSetup
	if err := json.Unmarshal(send(request{method: "POST", path: "/v1/customers", body: order}), &setup); err != nil {
		f.t.Fatal(err)
	}

	body := activation(fmt.Sprint("laptop-", i), "")
	send(request{method: "POST", path: "/v1/checkouts", body: body, usual: setup.Desktops.Token})
	f.log.Reset()
	return setup.Desktops.LicenseKey
}

func activation(host, more string) string {
	return fmt.Sprintf(`{"product":"cad","user":"admin","client":%q,"borrow_days":30,"fingerprint":"%064x"%s}`,
		host, host, more)
}

func (b buyer) activate(host, more string) *reply {
	b.f.t.Helper()
	return b.ask("POST", "checkouts", activation(host, more))
}

func (b buyer) details() apiv1.CustomerDetails {
	b.f.t.Helper()
	return *into[apiv1.Customer](b.f.get("/v1/customers/" + b.name).want(200)).Details
}

// hears checks the summary, without the buyer's name, and the problems.
func (b buyer) hears(want string) {
	b.f.t.Helper()
	x := b.details()
	got := strings.Join(append([]string{strings.TrimPrefix(x.Summary, b.name+" ")}, x.Problems...), " ")
	if got != want || x.CanWork != strings.HasPrefix(want, "can use") {
		b.f.t.Errorf("can work: %t, %q\nwant %q", x.CanWork, got, want)
	}
}

func worksOffline(host string, activated time.Time) string {
	until := activated.AddDate(0, 0, 30).Format("2 Jan 2006, 15:04 UTC")
	return "works on " + host + " until " + until + ", but can't renew. "
}

// M15: the details say why a buyer can't work, and stop saying so once the cause is gone.
func TestBuyerCanWork(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	ann, bob := f.newBuyer("ann"), f.newBuyer("bob")
	const works = "can use cad now."
	ann.hears(works)

	ann.activate("old", "").want(201)
	ann.hears(works)
	ann.activate("new", "").want(409)
	ann.hears("can't work on new. No seat of cad is free for new, because the license is in use on old.")
	bob.hears(works)

	f.do(request{method: "DELETE", path: fmt.Sprint("/v1/leases/", ann.details().Leases[0].ID)})
	ann.hears(works)
	ann.activate("new", "").want(201)
	ann.activate("third", `,"move":true`).want(409)
	ann.hears("can't work on third. No seat of cad is free for third, because the license is in use on new. " +
		"The license for cad has no move left.")
	x := ann.details()
	if c := x.Contracts[0]; c.Products["cad"].MovesUsed != 1 || !slices.Equal(c.References, []string{"pay-ann"}) ||
		len(x.Keys) != 1 || len(x.Leases) != 1 || len(x.Denials) != 2 {
		t.Errorf("the details are %+v", x)
	}

	bob.activate("desk", "").want(201)
	bob.ask("POST", "checkouts", `{"product":"cam","user":"admin","client":"desk"}`).want(404)
	bob.hears(works + " The customer has not bought cam.")
	cy := f.newBuyer("cy")
	cy.activate("home", "").want(201)
	f.do(request{method: "POST", path: "/v1/people/block?customer=cy@example.com", body: `{"name":"admin"}`}).want(200)
	cy.hears(worksOffline("home", epoch) + "An administrator has blocked admin.")
	f.do(request{method: "POST", path: "/v1/customers/bob@example.com/suspend"}).want(200)
	bob.hears(worksOffline("desk", epoch) + "The customer has been suspended.")

	f.daysPass(101)
	end := epoch.AddDate(0, 0, 100).Format("2 Jan 2006, 15:04 UTC")
	ann.hears("can't work now. The license for cad ended on " + end + ".")
}

func (b buyer) awaitAttempt(want time.Time) {
	b.f.t.Helper()
	timeout, tick := time.After(20*time.Second), time.Tick(time.Millisecond)
	for b.f.node.view().TokenEvenIfRevoked(b.key.ID).LastUsedMs != want.UnixMilli() {
		select {
		case <-tick:
		case <-timeout:
			b.f.t.Fatalf("no use of the key is recorded at %s", want)
		}
	}
}

// M15: replacing a key is one command, and the old key is recognised without being accepted.
func TestReplacedKey(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	ann, bob := f.newBuyer("ann"), f.newBuyer("bob")
	ann.activate("old", "").want(201)
	ann.awaitAttempt(epoch)
	replace := func(customer string, id uint64) *reply {
		return f.send("POST", "/v1/tokens", apiv1.TokenCreation{
			Name: "key", Role: "client", Pools: []string{"*"}, Customer: customer, LicenseKey: true, Replaces: id,
		})
	}
	replace(ann.name, bob.key.ID).refused(apiv1.CodeInvalid)
	replace(ann.name, ann.key.ID-1).refused(apiv1.CodeInvalid) // her administrator's token
	f.wantKey(bob.token, 200)

	next := into[apiv1.Token](replace(ann.name, ann.key.ID).want(201))
	replace(ann.name, ann.key.ID).refused(apiv1.CodeInvalid)
	ann.hears("can use cad now.")

	f.node.setNow(epoch.Add(time.Second)) // well within the hour of the last recorded use
	for range 20 {
		ann.activate("old", "").want(401)
	}
	ann.awaitAttempt(epoch.Add(time.Second))
	ann.hears(worksOffline("old", epoch) +
		"The last attempt was with key 2, which no longer works. They must enter a current key.")
	if n := f.node.usesNoted(); n > 3 {
		t.Errorf("%d uses were noted, want at most one of each key and one attempt", n)
	}

	f.node.setNow(epoch.Add(time.Minute))
	ann.token, ann.key = next.Token, next
	ann.activate("old", "").want(201)
	ann.awaitAttempt(epoch.Add(time.Minute))
	ann.hears("can use cad now.")

	f.revokeKey(&next)
	ann.hears(worksOffline("old", epoch.Add(time.Minute)) +
		"All their keys have been revoked or have expired, so they need a new one.")
}

func (x visitor) finds(text string) apiv1.Found {
	x.f.t.Helper()
	body, _ := json.Marshal(apiv1.SearchText{Q: text})
	return into[apiv1.Found](x.ask("POST", "search", string(body)).want(200))
}

func (x visitor) findsCustomers(text, want string) {
	x.f.t.Helper()
	var got []string
	for _, c := range x.finds(text).Customers {
		got = append(got, strings.TrimSpace(c.ID+" "+c.Match))
	}
	if strings.Join(got, ", ") != want {
		x.f.t.Errorf("%q finds %q, want %q", text, got, want)
	}
}

// M15: the search finds what buyers send, whether it reads all names or its index.
func TestSearchFindsBuyers(t *testing.T) {
	t.Parallel()
	mail := strings.Repeat("Hello,\nit doesn't start.\n", 20)
	sizes := []int{0, 1000}
	if testing.Short() {
		sizes = []int{0, 10}
	}
	for _, others := range sizes {
		f := newFixture(t)
		for i := range others {
			f.sellQuickly(i)
		}
		vendor := visitor{f, token, ""}
		vendor.findsCustomers("ann@", "")

		ann, bob := f.newBuyer("ann"), f.newBuyer("bob")
		vendor.findsCustomers("studio", "")
		ann.activate("studio-old", "").want(201)
		ann.activate("attic", "").want(409)
		bob.activate("studio-old", "").want(201)
		f.revokeKey(&bob.key)
		file := connection.File{Endpoints: []string{"https://example.com"}, Token: bob.token}
		for text, want := range map[string]string{
			"ANN@example.com": "ann@example.com",
			"pay-bob":         "bob@example.com order pay-bob",
			"attic":           "ann@example.com host attic",
			"Studio":          "ann@example.com host studio-old, bob@example.com host studio-old",
			"nobody":          "",

			"Ann Smith <ANN@example.com>": "ann@example.com",
			"mailto:ann@example.com":      "ann@example.com",
			"Order #pay-bob.":             "bob@example.com order pay-bob",
			"ATTIC.local":                 "ann@example.com host attic",

			"My key: " + bob.key.LicenseKey + ".": fmt.Sprint("bob@example.com key ", bob.key.ID),
			mail + bob.key.LicenseKey:             fmt.Sprint("bob@example.com key ", bob.key.ID),
			mail + "ann@example.com":              "ann@example.com",
			file.ConnectionString():               fmt.Sprint("bob@example.com key ", bob.key.ID),
			"Key:" + bob.key.LicenseKey:           fmt.Sprint("bob@example.com key ", bob.key.ID),

			strings.ToLower(ann.key.LicenseKey): fmt.Sprint("ann@example.com key ", ann.key.ID),
			bob.key.LicenseKey:                  fmt.Sprint("bob@example.com key ", bob.key.ID),
			bob.token:                           fmt.Sprint("bob@example.com key ", bob.key.ID),
		} {
			vendor.findsCustomers(text, want)
		}
		if x := vendor.finds("cad-ann"); !slices.Equal(x.Contracts, []string{"cad-ann"}) {
			t.Errorf("the contract's id finds %+v", x)
		}

		ann.activate("cellar", `,"move":true`).want(201)
		f.do(request{method: "PATCH", path: "/v1/customers/ann@example.com", body: `{"name":"Ann Lée"}`}).want(200)
		vendor.findsCustomers("cellar", "ann@example.com host cellar")
		vendor.findsCustomers("lee", "ann@example.com")
		if log := f.log.String(); strings.Contains(log, bob.key.LicenseKey) || strings.Contains(log, bob.token) {
			t.Error("the log has a key")
		}
	}
}

// M1, M15: a key shows a caller nothing that they couldn't see anyway.
func TestSearchForKeyKeepsToRights(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	ann, bob := f.newBuyer("ann"), f.newBuyer("bob")
	for role, want := range map[string]string{
		`"role":"auditor"`: "ann@example.com key 2",
		`"role":"site-operator","customer":"ann@example.com"`: "ann@example.com key 2",
		`"role":"site-operator","customer":"bob@example.com"`: "",
		`"role":"site-operator","only":"help-desk"`:           "",
		`"role":"vendor"`: "",
		asShop:            "",
	} {
		caller := f.colleague(role, 0)
		caller.findsCustomers(ann.key.LicenseKey, want)
		caller.findsCustomers("pay-ann", strings.Replace(want, "key 2", "order pay-ann", 1))
	}
	bob.findsCustomers(ann.key.LicenseKey, "")
}

// M15: a key that is pasted into a reason doesn't reach the audit trail.
func TestKeyInReasonIsMasked(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	ann := f.newBuyer("ann")
	ann.activate("old", "").want(201)

	reason := url.QueryEscape("She sent " + ann.key.LicenseKey + ".")
	f.do(request{method: "DELETE", path: fmt.Sprint("/v1/leases/", ann.details().Leases[0].ID, "?reason=", reason)})
	trail, _ := json.Marshal(into[apiv1.AuditList](f.get("/v1/audit").want(200)))
	got := string(trail)
	if strings.Contains(got, ann.key.LicenseKey) || !strings.Contains(got, "sent [key removed].") {
		t.Errorf("the audit trail is %s", got)
	}
}

// M7: a login is a different person at each customer.
func TestNamesakesOfCustomers(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	ann, bob := f.newBuyer("ann"), f.newBuyer("bob")
	ann.activate("one", "").want(201)
	bob.activate("two", "").want(201)
	person := func(customer string) apiv1.PersonSummary {
		query := url.Values{"name": {"admin"}, "customer": {customer}}
		if customer == "" {
			query.Del("customer")
		}
		return into[apiv1.PersonSummary](f.get("/v1/person?" + query.Encode()).want(200))
	}

	found := visitor{f, token, ""}.finds("admin").People
	if len(found) != 2 || found[0].Customer != ann.name || found[1].Customer != bob.name || found[0].Leases != 1 {
		t.Errorf("the search finds %+v", found)
	}
	if got := person("").Customers; !slices.Equal(got, []string{ann.name, bob.name}) {
		t.Errorf("the login is known at %q", got)
	}

	f.do(request{method: "POST", path: "/v1/people/block?customer=ann@example.com", body: `{"name":"admin"}`}).want(200)
	if x := person(ann.name); x.BlockedAs != "admin" || x.BlockCustomer != ann.name || len(x.Leases) != 1 {
		t.Errorf("Ann's admin is %+v", x)
	}
	if x := person(bob.name); x.BlockedAs != "" || len(x.Leases) != 1 || x.Leases[0].Client != "two" {
		t.Errorf("Bob's admin is %+v", x)
	}

	namesake := f.colleague(`"role":"client","pools":["*"],"user":"admin"`, 0)
	namesake.ask("GET", "person?name=admin&customer=bob@example.com", "").refused(apiv1.CodeForbidden)
}
