package api_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/console"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/testsupport/race"
)

// The customer "marked" owns all that the sample requests name. The customer "plain" has the same people, instances,
// groups and tokens. markers finds what only the first has, and the node's inner address.
var markers = regexp.MustCompile(`marked-|"marked"|>marked<|@marked|ws-(ann|bob|cid|dan|eva)|\bdesign\b|"acme"|contracts?[ /]acme\b|:7102`)

// towardsPlain turns a request about the one into the same request about the other.
var towardsPlain = strings.NewReplacer(`"acme"`, `"plain"`, "/acme", "/plain", "=acme", "=plain", "design", "drawing",
	`"tokens"`, `"plain-lab"`,
	"pools/tokens", "pools/plain-lab", "instances/1", "instances/3", "instances/2", "instances/4", "zoe@acme.example",
	"bob", "marked", "plain")

func newMarkedFixture(t *testing.T) (*fixture, map[string]request) {
	f, all := newAccountFixture(t)
	f.putContract("acme", 2, someUsers, soldTo("marked"), func(c *signed.Contract) {
		c.Products["marked-product"] = signed.Product{Model: signed.Floating, Quantity: 1}
	})
	plain := f.sellTo("plain")
	plain.open("drawing", `,"site":"lyon"`)
	f.create("plain", "bordeaux", 5).want(201)
	f.create("plain", "lyon", 5).want(201)
	for _, name := range []string{"ann@acme.example", "bob"} {
		f.send("POST", "/v1/instances/4/accounts", apiv1.AccountCreation{Name: name, Area: "primary"}).want(201)
	}
	furnish(visitor{f, token, "acme"}, "marked", "2")
	furnish(plain, "plain", "4")
	f.node.setNow(epoch.Add(time.Second))
	return f, all
}

// furnish has a customer's administrator make one of everything. Notes, machines and the names that the two customers
// don't share contain the customer's name.
func furnish(operator visitor, customer, instance string) {
	x := operator.makes(`"role":"site-operator","customer":"` + customer + `"`)
	do := func(status int, method, path, body string) *reply {
		own := strings.NewReplacer("§", customer, "#", instance)
		return x.ask(method, own.Replace(path), own.Replace(body)).want(status)
	}
	do(200, "PUT", "groups/staff", `{"users":["ann","bob","§-ann"],"machines":["§-pc"]}`)
	do(200, "PUT", "groups/§-group", `{"users":["ann@acme.example","bob"]}`)
	do(201, "POST", "tokens", `{"name":"reader","role":"client","pools":["*"],"user":"§-ann"}`)
	do(200, "DELETE", fmt.Sprint("tokens/",
		into[apiv1.Token](do(201, "POST", "tokens", `{"name":"§-token","role":"site-operator"}`)).ID), "")
	do(200, "PATCH", "instances/#", `{"note":"§-note about bob"}`)
	do(201, "POST", "instances/#/accounts", `{"name":"§-ann","area":"primary"}`)
	do(201, "POST", "requests", `{"contract":"`+x.contract+`","area":"primary","seats":5,"note":"§-note"}`)
	do(404, "POST", "checkouts", `{"product":"none","user":"bob","client":"§-pc"}`)
	for _, pool := range []string{"-gone", "-lab"} {
		x.open(customer+pool, `,"note":"`+customer+`-note","restriction":{"include_groups":["staff"]}`)
		seat := func(status int, user string) *reply {
			return do(status, "POST", "checkouts",
				`{"pool":"§`+pool+`","product":"cad","user":"`+user+`","client":"§-pc","cost_centre":"§-cost"}`)
		}
		do(200, "DELETE", fmt.Sprint("leases/", into[apiv1.CheckoutDone](seat(201, "bob")).Lease.ID, "?reason=§-reason"), "")
		seat(201, "ann@acme.example")
		seat(201, "§-ann")
		seat(409, "bob")
		if pool == "-gone" {
			do(200, "DELETE", "pools/§-gone?force=true", "")
		}
	}
}

// plainRoles returns a token for each role that the customer's people can have.
func (f *fixture) plainRoles() (list []string) {
	for _, fields := range []string{
		`"client","pools":["*"]`, `"client","pools":["first:*"],"user":"bob"`,
		`"client","pools":["*"],"user":"ann@acme.example"`, `"instance","instance":4`,
		`"auditor","only":"reports","names":true`, `"site-operator","only":"help-desk"`,
		`"site-operator","site":"lyon"`, `"site-operator","names":true`,
	} {
		list = append(list, f.token(`"name":"t","customer":"plain","role":`+fields).Token)
	}
	return append([]string{
		f.token(`"name":"t","role":"client","pools":["drawing"],"user":"bob"`).Token,
		f.token(`"name":"t","role":"instance","instance":4`).Token,
		into[struct{ Key string }](f.get("/v1/instances/4/key").want(200)).Key,
		f.signInAs("bob", "", roles.Scope{}), f.signInAs("bob@plain.example", "", roles.Scope{}),
	}, append(list, f.signInAs("ann@acme.example", roles.SiteOperator, roles.Scope{Customer: "plain"}))...)
}

// markedState is all that the marked customer has.
func (f *fixture) markedState() string {
	v, all := f.node.view().ForCustomer("marked"), math.MaxInt
	accounts, _ := v.Accounts(2, "", all)
	state := []any{
		v.Contracts("", all), slices.Collect(v.Seats), v.Instances("", 0, all), accounts, v.StagedAccounts(2, "list"),
		v.Groups("", all), v.LicenseRequests("", 0, all),
	}
	state = append(state, v.HostedCustomer("marked"))
	for _, x := range v.Tokens(0, all) {
		state = append(state, x.Name, x.Scope, x.MaxLeases)
	}
	text, err := json.Marshal(state)
	if err != nil {
		f.t.Fatal(err)
	}
	return string(text)
}

// leak returns a marker that an answer has and its request has not.
func leak(asked, answer string) string {
	for _, found := range markers.FindAllString(answer, -1) {
		words := strings.FieldsFunc(found, func(r rune) bool { return strings.ContainsRune(` "/<>`, r) })
		if !strings.Contains(asked, words[len(words)-1]) {
			return found
		}
	}
	return ""
}

// variantsOf aims a sample at the marked customer, at everybody, and at the caller's own things.
func variantsOf(op operation, sample request) (list []request) {
	bare, _, _ := strings.Cut(sample.path, "?")
	paths := []string{sample.path, bare, bare + "?customer=marked", strings.Replace(sample.path, "tokens/1", "tokens/3", 1)}
	paths = append(paths, strings.Replace(sample.path, "Acme%20SA", "marked", 1))
	paths = append(paths,
		map[string][]string{
			"listTokens": {bare + "?revoked=true"}, "getPerson": {bare + "?name=bob&product=cad"},
			"find": {bare + "?q=a", bare + "?q=pc"},
		}[op.OperationID]...)
	for _, kind := range report.Kinds {
		paths = append(paths, strings.Replace(sample.path, "reports/usage", "reports/"+kind, 1),
			strings.Replace(bare, "reports/usage", "reports/"+kind, 1))
	}
	slices.Sort(paths)
	for _, sample.path = range slices.Compact(paths) {
		own := sample
		own.path, own.body = towardsPlain.Replace(own.path), towardsPlain.Replace(own.body)
		list = append(list, sample, own)
	}
	return list
}

// M1: no route of the API's own table lets any role of one customer read or change anything of another.
func TestNoRouteCrossesCustomers(t *testing.T) {
	if testing.Short() {
		t.Skip("long: tries every route with every role")
	}
	race.SkipSequential(t)
	var seen, served int
	for _, op := range slices.DeleteFunc(slices.Clone(operations()), operation.open) {
		t.Run(op.OperationID, func(t *testing.T) {
			f, all := newMarkedFixture(t)
			sample, ok := all[op.OperationID]
			if !ok {
				t.Fatal("the operation has no sample request")
			}
			try := func(r request, who string) (*httptest.ResponseRecorder, string) {
				w := httptest.NewRecorder()
				f.handler.ServeHTTP(w, bearer(r, who).http(t.Context()))
				return w, leak(r.path+r.body, fmt.Sprint(w.Header(), w.Body))
			}
			roles, before := f.plainRoles(), f.markedState()
			for i, who := range roles {
				for _, r := range variantsOf(op, sample) {
					if w, found := try(r, who); found != "" || w.Code >= 500 {
						t.Fatalf("role %d, %s %s has %s: %s", i, r.method, r.path, found, w.Body)
					} else if w.Code < 300 {
						served++
					}
				}
			}
			if after := f.markedState(); after != before {
				t.Errorf("the other customer had\n%s\nand has\n%s", before, after)
			}
			if _, found := try(sample, token); found != "" {
				seen++
			}
		})
	}
	if seen < 25 || served < 500 {
		t.Errorf("this shows little: the operator found markers on %d routes, and %d requests of the customer were served", seen, served)
	}
}

// pagesOf returns the address of every page in the console's table, for the things of both customers.
func pagesOf(t *testing.T) (list []string) {
	source, err := os.ReadFile("../console/console.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, route := range regexp.MustCompile(`\{path: "(.*?)"`).FindAllStringSubmatch(string(source), -1) {
		for i, kind := range report.Kinds {
			path := strings.NewReplacer("{$}", "", "{pool}", "design", "{contract}", "acme", "{group}", "staff",
				"{product}", "cad", "{customer}", "marked",
				"{name}", []string{"bob", "ann@acme.example"}[i%2], "{id}", fmt.Sprint(1+i%3), "{report}", kind,
				"/search", "/search?q=a").Replace(route[1])
			list = append(list, path, towardsPlain.Replace(path))
		}
	}
	slices.Sort(list)
	// This one waits, and then says only "changed".
	return slices.DeleteFunc(slices.Compact(list), func(path string) bool { return path == "/live" })
}

// browser returns a function that opens a page of the console, or sends a form.
func (f *fixture) browser() func(method, path, body string, cookies []*http.Cookie) *httptest.ResponseRecorder {
	// The console works out advice in the background, and the fake node has one trail.
	var turn sync.Mutex
	f.t.Cleanup(turn.Lock)
	pages := console.New(console.Options{
		InputsVersion: func(string) uint64 { return 1 },
		CookieKey:     func() ([]byte, error) { return make([]byte, 32), nil },
		Log:           hclog.NewNullLogger(),
		API: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			whole := httptest.NewRecorder()
			turn.Lock()
			f.handler.ServeHTTP(whole, r)
			turn.Unlock()
			maps.Copy(w.Header(), whole.Header())
			w.WriteHeader(whole.Code)
			_, _ = whole.Body.WriteTo(w)
		}),
	})
	return func(method, path, body string, cookies []*http.Cookie) *httptest.ResponseRecorder {
		w, r := httptest.NewRecorder(), httptest.NewRequest(method, path, strings.NewReader(body))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		for _, c := range cookies {
			r.AddCookie(c)
		}
		pages.ServeHTTP(w, r)
		return w
	}
}

// M1: the same for every page and form of the console.
func TestNoPageCrossesCustomers(t *testing.T) {
	if testing.Short() {
		t.Skip("long: tries every page with every role")
	}
	f, _ := newMarkedFixture(t)
	send, pages := f.browser(), pagesOf(t)
	walk := func(who, method string) (leaks []string, shown int) {
		session := send("POST", "/sign-in", "token="+url.QueryEscape(who), nil).Result()
		defer session.Body.Close()
		for i, path := range pages {
			w := send(method, path, fmt.Sprintf("_id=form-%d&_confirms=form-%[1]d", i), session.Cookies())
			if found := leak(path, w.Body.String()); found != "" {
				leaks = append(leaks, path+" has "+found)
			}
			if w.Code == http.StatusOK {
				shown++
			}
		}
		return leaks, shown
	}
	// The owner comes first, so that all that the console keeps is hers.
	if leaks, _ := walk(f.token(`"name":"t","role":"site-operator","customer":"marked","names":true`).Token, "GET"); len(leaks) < 20 {
		t.Fatalf("the owner herself finds few markers: %v", leaks)
	}
	roles, before, all := f.plainRoles(), f.markedState(), 0
	for _, method := range []string{"GET", "POST"} {
		for i, who := range roles {
			leaks, shown := walk(who, method)
			all += shown
			if len(leaks) > 0 {
				t.Errorf("role %d, %s: %v", i, method, leaks)
			}
		}
	}
	if after := f.markedState(); after != before || all < 150 {
		t.Errorf("after %d pages, the other customer had\n%s\nand has\n%s", all, before, after)
	}
}
