package api_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/api"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/system/intake"
)

// sharer has the credentials of a hosted customer. Only those of admin and client name the customer.
type sharer struct{ admin, client, ofPool, ofInstance, key string }

// newSharersFixture has the customers a and b, with a contract and a pool of their name, and instances 1 and 2.
func newSharersFixture(t *testing.T) (f *fixture, a, b sharer) {
	f = newFixture(t)
	host := func(name string, serial int) sharer {
		f.putContract(name, 1, map[string]uint64{"primary": 1}, func(c *signed.Contract) {
			c.Customer, c.Products = name, map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 1}}
			c.Terms = map[string]signed.Terms{"cad": {Seat: signed.SeatPerson}}
		})
		f.create(name, "main", 1).want(201)
		f.pool(fmt.Sprintf(`{"name":%q,"contract":%[1]q,"size":1,"products":{"cad":{}},"queue_limit":5}`, name))
		token := func(format string, of any) string {
			return into[apiv1.Token](f.do(request{
				method: "POST", path: "/v1/tokens", body: fmt.Sprintf(`{"name":"x","role":`+format+"}", of),
			}).want(201)).Token
		}
		return sharer{
			token(`"site-operator","customer":%q`, name), token(`"client","pools":["*"],"customer":%q`, name),
			token(`"client","pools":[%q]`, name), token(`"instance","instance":%d`, serial), f.keyOf(serial),
		}
	}
	return f, host("a", 1), host("b", 2)
}

// M6
func TestShareOfTheRate(t *testing.T) {
	f, a, b := newSharersFixture(t)
	f.setRates(api.Rates{Principal: api.Rate{PerSecond: 1, Burst: 3}})
	api.Overdraw(f.handler, "customer a")
	ask := func(bearer string) *httptest.ResponseRecorder {
		return f.rated("192.0.2.1:1", bearer, "GET", "/v1/keys", "")
	}
	for _, bearer := range []string{a.client, a.ofPool, a.ofInstance, a.key} {
		refusedAs(t, ask(bearer), "customer a has exceeded the rate limit of 1 requests")
	}
	for _, bearer := range []string{a.admin, b.client, b.ofInstance} {
		if w := ask(bearer); w.Code != 200 {
			t.Errorf("response = %d %s, want 200", w.Code, w.Body)
		}
	}
	api.Overdraw(f.handler, "the administration of customer a")
	refusedAs(t, ask(a.admin))
}

// M6
func TestShareOfWaitingRequests(t *testing.T) {
	f, a, b := newSharersFixture(t)
	t.Cleanup(
		api.FillWaiters(
			f.handler,
			api.DefaultMaxWaitsPerCaller,
			func(int) (string, string) { return "customer a", "192.0.2.9:1" },
		),
	)
	wait := func(pool, bearer string) *reply {
		f.take(pool, "cad", "ann", "").want(201)
		x := ticket(f.take(pool, "cad", "bob", `,"queue":true`).want(202))
		return f.do(request{method: "GET", path: fmt.Sprintf("/v1/tickets/%d?wait=1", x.ID), usual: bearer})
	}
	wait("a", a.client).refused(apiv1.CodeOverloaded)
	wait("b", b.client).want(200)
}

// M6
func TestShareOfWaitingRequestsShrinks(t *testing.T) {
	f, a, _ := newSharersFixture(t)
	t.Cleanup(api.FillWaiters(f.handler, api.DefaultMaxWaits-2, func(i int) (string, string) {
		return []string{"customer a", fmt.Sprint(i)}[min(i, 1)], fmt.Sprintf("192.0.2.%d:1", 10+i%100)
	}))
	f.take("a", "cad", "ann", "").want(201)
	path := fmt.Sprintf("/v1/tickets/%d?wait=1", ticket(f.take("a", "cad", "bob", `,"queue":true`).want(202)).ID)
	f.do(request{method: "GET", path: path, usual: a.client}).refused(apiv1.CodeOverloaded)
}

// M6: her writes end at a tenth of a day's budget, but her seats stay, and so does her administration.
func TestShareOfWrites(t *testing.T) {
	f, a, b := newSharersFixture(t)
	f.setRates(api.Rates{WritesPerSeat: 1})
	post := func(bearer, path, body string) *httptest.ResponseRecorder {
		return f.rated("192.0.2.1:1", bearer, "POST", path, body)
	}
	want := func(status int, w *httptest.ResponseRecorder) {
		t.Helper()
		if w.Code != status {
			t.Fatalf("response = %d %s, want %d", w.Code, w.Body, status)
		}
	}
	ask := func(pool string) string {
		return fmt.Sprintf(`{"pool":%q,"product":"cad","user":"bob","client":"ws"}`, pool)
	}
	lease := into[apiv1.CheckoutDone](f.take("a", "cad", "ann", "").want(201)).Lease
	path, held := fmt.Sprint("/v1/leases/", lease.ID), fmt.Sprintf(`{"handle":%q}`, lease.Handle)
	for range 10 {
		want(409, post(a.client, "/v1/checkouts", ask("a")))
	}
	refusedAs(t, post(a.ofPool, "/v1/checkouts", ask("a")), "customer a", "100 writes per day, in bursts of up to 10",
		"limits.writes_per_seat")
	want(201, post(b.client, "/v1/checkouts", ask("b")))
	want(201, post(a.admin, "/v1/tokens", `{"name":"x","role":"client","pools":["a"],"customer":"a"}`))
	untilRefused := func(least int, path, words string) {
		t.Helper()
		n, w := 0, post(a.client, path, held)
		for ; w.Code != 429 && n < 100; n++ {
			w = post(a.client, path, held)
		}
		refusedAs(t, w, words)
		if n < least {
			t.Errorf("only %d requests to %s passed", n, path)
		}
	}
	untilRefused(10, path+"/renew", "10000 renewals per day")
	want(200, post(a.client, path+"/return", held))
	untilRefused(5, path+"/return", "100 writes per day")
}

// M6: requests that stall can't take the connections of others.
func TestShareOfConnections(t *testing.T) {
	f, a, b := newSharersFixture(t)
	keys := func(bearer string) *http.Request {
		return request{method: "GET", path: "/v1/keys", usual: bearer}.http(api.OnListener(t.Context(), 8))
	}
	status := func(bearer string) int {
		w := httptest.NewRecorder()
		f.handler.ServeHTTP(w, keys(bearer))
		return w.Code
	}
	var got []int
	f.handler.ServeHTTP(&busyReader{httptest.NewRecorder(), func() {
		got = []int{status(a.ofPool), status(a.admin), status(b.client)}
	}}, keys(a.client))
	got = append(got, status(a.ofPool))
	if !slices.Equal(got, []int{503, 200, 200, 200}) {
		t.Errorf("statuses = %v, want [503 200 200 200]", got)
	}
}

// M6
func TestShareOfBodies(t *testing.T) {
	f, a, b := newSharersFixture(t)
	body, release := api.Arriving(f.handler).
		Count("customer a",
			io.NopCloser(strings.NewReader(strings.Repeat("x", intake.UncountedBytes+intake.MaxSenderBytes))))
	defer release()
	if _, err := io.Copy(io.Discard, body); err != nil {
		t.Fatal(err)
	}
	list := "name,area\nann,primary" + strings.Repeat("\n", intake.UncountedBytes)
	for _, bearer := range []string{a.admin, a.ofInstance} {
		f.do(request{method: "POST", path: "/v1/instances/1/imports", body: list, usual: bearer}).refused(apiv1.CodeOverloaded)
	}
	f.do(request{method: "POST", path: "/v1/instances/2/imports", body: list, usual: b.admin}).want(200)
}

// busyReader does something else before it takes the first bytes of an answer.
type busyReader struct {
	http.ResponseWriter
	first func()
}

func (w *busyReader) Write(p []byte) (int, error) {
	w.first()
	w.first = func() {}
	return w.ResponseWriter.Write(p)
}

// M6
func TestShareOfReports(t *testing.T) {
	f, a, b := newSharersFixture(t)
	report := func(bearer string) request { return request{method: "GET", path: "/v1/reports/usage", usual: bearer} }
	var during func(bearer string, n int, do func())
	during = func(bearer string, n int, do func()) {
		if n == 0 {
			do()
			return
		}
		w := httptest.NewRecorder()
		f.handler.ServeHTTP(&busyReader{w, func() { during(bearer, n-1, do) }}, report(bearer).http(t.Context()))
		if w.Code != 200 || w.Body.Len() == 0 {
			t.Fatalf("report = %d %s, want 200 with a body", w.Code, w.Body)
		}
	}
	during(a.admin, 2, func() {
		f.do(report(a.admin)).refused(apiv1.CodeOverloaded)
		f.do(report(b.admin)).want(200)
		during(token, 6, func() { f.do(report(b.admin)).refused(apiv1.CodeOverloaded) })
		// Half of the places are taken, so the others are for customers who have none.
		during(token, 2, func() {
			during(b.admin, 1, func() { f.do(report(b.admin)).refused(apiv1.CodeOverloaded) })
		})
	})
	f.do(report(a.admin)).want(200)
}

// M6
func TestShareOfInstances(t *testing.T) {
	f, a, b := newSharersFixture(t)
	create := func(bearer, contract string, n int) *reply {
		return f.do(request{
			method: "POST", path: "/v1/instances", usual: bearer,
			body: fmt.Sprintf(`{"contract":%q,"name":"i%d","allocation":{"primary":0}}`, contract, n),
		})
	}
	for n := 1; n < contracts.MaxCustomerInstances; n++ {
		create(a.admin, "a", n).want(201)
	}
	create(a.admin, "a", 0).refused(apiv1.CodeCustomerLimitReached)
	create(b.admin, "b", 0).want(201)
	create(token, "a", 0).want(201)
}

// M6: every way to a new account ends at her share.
func TestShareOfAccounts(t *testing.T) {
	f, a, b := newSharersFixture(t)
	var list strings.Builder
	for n := range contracts.BaseCustomerAccounts + 10 {
		fmt.Fprintf(&list, `,{"name":"u%d","area":"primary"}`, n)
	}
	if w := f.rated("192.0.2.1:1", a.ofInstance, "POST", "/v1/instances/1/syncs", `{"accounts":[`+list.String()[1:]+"]}"); w.Code != 200 {
		t.Fatalf("sync = %d %s, want 200", w.Code, w.Body)
	}
	const dan = `{"name":"dan","area":"primary"}`
	staged := `{"staging":"list","parts":1,"sha256":"` + listSum + `"}`
	for path, body := range map[string]string{
		"/v1/instances/1/accounts": dan, "/v1/instances/1/syncs": `{"accounts":[` + dan + "]}",
		"/v1/instances/1/imports":      "name,area\ndan,primary",
		"/v1/instances/1/syncs/staged": staged, "/v1/instances/1/imports/staged": staged,
		"/scim/v2/instances/1/primary/Users": `{"userName":"dan"}`,
	} {
		f.do(request{method: "PUT", path: "/v1/instances/1/stagings/list/1", body: `{"accounts":[` + dan + "]}"}).want(200)
		f.do(request{method: "POST", path: path, body: body, usual: a.ofInstance}).refused(apiv1.CodeCustomerLimitReached)
	}
	f.do(request{method: "POST", path: "/v1/instances/2/accounts", body: dan, usual: b.ofInstance}).want(201)
}

// M6: a ticket leads no further than a checkout.
func TestShareOfSessions(t *testing.T) {
	f, _, _ := newSharersFixture(t)
	held := f.take("a", "cad", "bob", "").want(201)
	first, second := ticket(f.take("a", "cad", "ann", `,"queue":true`)), ticket(f.take("a", "cad", "ann", `,"queue":true`))
	claim := func(x apiv1.Ticket) *reply {
		return f.send("POST", fmt.Sprintf("/v1/tickets/%d/claim", x.ID), apiv1.Held{Handle: x.Handle})
	}
	f.returned(held).want(200)
	claim(first).want(201)
	for range contracts.MaxCustomerSessions - 1 {
		f.take("a", "cad", "ann", "").want(201)
	}
	f.take("a", "cad", "ann", "").refused(apiv1.CodeCustomerLimitReached)
	claim(second).refused(apiv1.CodeCustomerLimitReached)
	f.take("b", "cad", "ann", "").want(201)
}
