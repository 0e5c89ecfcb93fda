package api_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/api"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/connection"
)

// rated sends a request without validating it, because the operations don't list status 429.
func (f *fixture) rated(remote, bearer, method, path, body string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	r.RemoteAddr = remote
	if body != "" {
		r.Header.Set("Content-Type", "application/json")
	} else {
		r.Body, r.ContentLength = http.NoBody, 0
	}
	if method != "GET" {
		r.Header.Set("Idempotency-Key", ulid.Make().String())
	}
	if bearer != "" {
		r.Header.Set("Authorization", "Bearer "+bearer)
	}
	w := httptest.NewRecorder()
	f.handler.ServeHTTP(w, r)
	return w
}

// refusedAs asserts a 429 that contains the given words, and returns its Retry-After in seconds.
func refusedAs(t *testing.T, w *httptest.ResponseRecorder, words ...string) int {
	t.Helper()
	if w.Code != http.StatusTooManyRequests || !strings.Contains(w.Body.String(), `"code":"rate_limited"`) {
		t.Fatalf("response = %d %s, want 429 rate_limited", w.Code, w.Body)
	}
	for _, word := range words {
		if !strings.Contains(w.Body.String(), word) {
			t.Errorf("%q is not in %s", word, w.Body)
		}
	}
	after, err := strconv.Atoi(w.Header().Get("Retry-After"))
	if err != nil || after < 1 {
		t.Fatalf("Retry-After is %q", w.Header().Get("Retry-After"))
	}
	return after
}

// clientToken creates a client token for the pool "design".
func (f *fixture) clientToken(name string) string {
	f.t.Helper()
	a := f.send("POST", "/v1/tokens", map[string]any{"name": name, "role": "client", "pools": []string{"design"}}).
		want(201)
	return into[apiv1.Token](a).Token
}

func newRatedFixture(t *testing.T) (f *fixture, one, two string) {
	f, _ = newSampleFixture(t)
	one, two = f.clientToken("one"), f.clientToken("two")
	f.meter.refused = nil
	return f, one, two
}

func (f *fixture) setRates(r api.Rates) { f.handler.(*api.Handler).SetRates(r) }

func TestPrincipalsAreRated(t *testing.T) {
	f, one, two := newRatedFixture(t)
	// The rate is so low that the bucket doesn't refill during the test.
	f.setRates(api.Rates{Principal: api.Rate{PerSecond: 1, Burst: 3}})
	self := func(bearer, remote string) *httptest.ResponseRecorder {
		return f.rated(remote, bearer, "GET", "/v1/tokens/self", "")
	}
	for i := range 3 {
		if w := self(one, fmt.Sprintf("192.0.2.%d:1", i)); w.Code != 200 {
			t.Fatalf("response within the limit = %d %s, want 200", w.Code, w.Body)
		}
	}
	if after := refusedAs(
		t,
		self(one, "192.0.2.9:1"),
		"token-",
		"1 requests per second",
		"bursts of up to 3",
		"again in 1 s",
	); after != 1 {
		t.Errorf("Retry-After %d", after)
	}
	if w := self(two, "192.0.2.9:1"); w.Code != 200 {
		t.Errorf("another token: %d %s", w.Code, w.Body)
	}
	for range 5 {
		if w := self(token, "192.0.2.9:1"); w.Code != 200 {
			t.Fatalf("the operator of the node's file: %d %s", w.Code, w.Body)
		}
	}
	if !slices.Equal(f.meter.refused, []string{"rate_principal"}) {
		t.Errorf("counted limits = %v, want rate_principal once", f.meter.refused)
	}
	f.setRates(api.Rates{})
	if w := self(one, "192.0.2.9:1"); w.Code != 200 {
		t.Errorf("without limits: %d %s", w.Code, w.Body)
	}
}

// A bulk is charged per item. One that is larger than the burst takes the whole bucket.
func TestBulkIsRatedByItems(t *testing.T) {
	f, one, two := newRatedFixture(t)
	f.setRates(api.Rates{Principal: api.Rate{PerSecond: 1, Burst: 10}})
	bulk := func(bearer string, n int) *httptest.ResponseRecorder {
		item := `{"check_in":{"lease":9999,"handle":"x"}}`
		return f.rated("192.0.2.1:1", bearer, "POST", "/v1/bulk", `{"items":[`+strings.Repeat(item+",", n-1)+item+`]}`)
	}
	if w := bulk(one, 8); w.Code != 200 {
		t.Fatalf("bulk of 8 items = %d %s, want 200", w.Code, w.Body)
	}
	before := f.node.proposals
	if after := refusedAs(t, bulk(one, 8)); after < 5 {
		t.Errorf("Retry-After %d", after)
	}
	if f.node.proposals != before {
		t.Error("a refused bulk was proposed")
	}
	if w := bulk(two, 11); w.Code != 200 {
		t.Errorf("larger than the burst: %d %s", w.Code, w.Body)
	}
}

// The limit per address applies before any other check. An IPv6 /64 counts as one address. Loopback
// and health checks are exempt.
func TestAddressesAreRated(t *testing.T) {
	f, one, _ := newRatedFixture(t)
	for _, x := range []struct{ first, same, other string }{
		{"192.0.2.1:1", "192.0.2.1:2", "192.0.2.2:1"},
		{"[2001:db8:1:2::1]:1", "[2001:db8:1:2:ffff::9]:1", "[2001:db8:1:3::1]:1"},
		{"[::ffff:192.0.2.1]:1", "192.0.2.1:9", "192.0.2.3:1"},
	} {
		f.setRates(api.Rates{})
		f.setRates(api.Rates{Address: api.Rate{PerSecond: 1, Burst: 2}})
		ask := func(remote, path string) *httptest.ResponseRecorder { return f.rated(remote, one, "GET", path, "") }
		ask(x.first, "/v1/status")
		ask(x.first, "/no/such/path")
		refusedAs(t, ask(x.same, "/v1/status"), "1 requests per second")
		for _, path := range []string{"/healthz", "/readyz"} {
			if w := ask(x.same, path); w.Code != 200 {
				t.Errorf("status of %s = %d, want 200", path, w.Code)
			}
		}
		for _, remote := range []string{x.other, "127.0.0.1:1", "127.0.0.1:1", "127.0.0.1:1", "[::1]:1", "[::1]:1", "[::1]:1"} {
			if w := ask(remote, "/v1/status"); w.Code != 200 {
				t.Errorf("response for %s = %d %s, want 200", remote, w.Code, w.Body)
			}
		}
		r := httptest.NewRequest("GET", "/v1/status", nil)
		r.RemoteAddr = x.same
		r.Header.Set("X-Forwarded-For", "198.51.100.7")
		r.Header.Set("Forwarded", "for=198.51.100.7")
		w := httptest.NewRecorder()
		f.handler.ServeHTTP(w, r)
		refusedAs(t, w)
	}
}

// After too many wrong tokens from an address, even a correct configured token is refused. API
// tokens from that address keep working.
func TestGuessingIsSlow(t *testing.T) {
	f, one, _ := newRatedFixture(t)
	f.setRates(api.Rates{Unauthenticated: api.Rate{PerSecond: 1, Burst: 4}})
	guess := func(remote, bearer string) *httptest.ResponseRecorder {
		return f.rated(remote, bearer, "GET", "/v1/tokens/self", "")
	}
	const there = "127.0.0.1:1"
	for i := range 4 {
		if w := guess(there, fmt.Sprint("guess", i)); w.Code != 401 {
			t.Fatalf("response to a wrong token = %d %s, want 401", w.Code, w.Body)
		}
	}
	reads := f.node.reads()
	wrong := refusedAs(t, guess(there, "another guess"), "without a valid token", "bursts of up to 4")
	if right := refusedAs(t, guess(there, token)); right != wrong {
		t.Errorf("Retry-After tells a right token, %d, from a wrong one, %d", right, wrong)
	}
	refusedAs(t, guess(there, ""))
	unseen := connection.TokenText(f.node.View().LastToken()+1, make([]byte, 32))
	refusedAs(t, guess(there, unseen))
	if f.node.reads() != reads {
		t.Error("the node caught up with the cluster for a guess")
	}
	if w := guess(there, one); w.Code != 200 {
		t.Errorf("an API token from there: %d %s", w.Code, w.Body)
	}
	if w := guess("192.0.2.1:1", token); w.Code != 200 {
		t.Errorf("from elsewhere: %d %s", w.Code, w.Body)
	}
	if !slices.Equal(f.meter.refused, slices.Repeat([]string{"rate_unknown"}, 4)) {
		t.Errorf("counted limits = %v, want rate_unknown 4 times", f.meter.refused)
	}
}

func TestOpenRoutesAreRated(t *testing.T) {
	for _, op := range operations() {
		if !op.open() {
			continue
		}
		t.Run(op.OperationID, func(t *testing.T) {
			f, all := op.fixture(t)
			f.setRates(api.Rates{Unauthenticated: api.Rate{PerSecond: 1, Burst: 2}})
			sample := all[op.OperationID]
			synctest.Test(t, func(t *testing.T) {
				send := func(remote string) *httptest.ResponseRecorder {
					return f.rated(remote, "", sample.method, sample.path, sample.body)
				}
				// The node's own machine may be a proxy for anybody.
				got := []int{send("127.0.0.1:1").Code, send("127.0.0.1:2").Code, send("127.0.0.1:3").Code}
				got = append(got, send("192.0.2.1:1").Code)
				want := []int{200, 200, 429, 200}
				if sample.path == "/healthz" || sample.path == "/readyz" {
					want[2] = 200
				}
				if !slices.Equal(got, want) {
					t.Errorf("got the statuses %v, want %v", got, want)
				}
			})
		})
	}
}

// A site's desktops share an address. Their sign-ins and their wrong tokens are limited apart from each other, and
// neither stops a renewal with a handle (K6).
func TestCrowdBehindOneAddress(t *testing.T) {
	f := newHolderFixture(t)
	ann := f.issue("ann", roles.Client, roles.Scope{Pools: []string{"one"}, User: "ann"})
	lease := into[apiv1.CheckoutDone](f.checkOutAs(ann).want(201)).Lease
	f.setRates(api.Rates{Unauthenticated: api.Rate{PerSecond: 1, Burst: 1}})
	synctest.Test(t, func(t *testing.T) {
		const site = "192.0.2.1:1"
		want := func(what string, status int, bearer, method, path, body string) {
			t.Helper()
			if w := f.rated(site, bearer, method, path, body); w.Code != status {
				t.Errorf("%s: got %d %s, want %d", what, w.Code, w.Body, status)
			}
		}
		want("a sign-in", 200, "", "GET", "/v1/login", "")
		refusedAs(t, f.rated(site, "", "GET", "/v1/login", ""), "without a valid token", "use another node")
		page := httptest.NewRequest("GET", "/sign-in/return", nil)
		page.RemoteAddr = site
		if f.handler.(*api.Handler).AdmitOpenRequest(page) {
			t.Error("the console may sign in although the address is over the limit")
		}
		want("a user who is signed in", 200, ann, "GET", "/v1/tokens/self", "")
		<-time.After(time.Second) // virtual time
		want("a wrong token", 401, "wrong", "GET", "/v1/tokens/self", "")
		want("a sign-in after a wrong token", 200, "", "GET", "/v1/login", "")
		want("a renewal over both limits", 200, "expired.id.token",
			"POST", fmt.Sprintf("/v1/leases/%d/renew", lease.ID), fmt.Sprintf(`{"handle":%q}`, lease.Handle))
	})
}

// The rate limiter tracks a limited number of callers.
func TestBudgetsAreBounded(t *testing.T) {
	if testing.Short() {
		t.Skip("long: fills the list of addresses")
	}
	f, one, _ := newRatedFixture(t)
	f.setRates(api.Rates{Address: api.Rate{PerSecond: 1, Burst: 1}})
	for i := range 2 * api.MaxRated {
		f.rated(fmt.Sprintf("[2001:db8:%x:%x::1]:1", i>>8, i&255), one, "GET", "/no/such/path", "")
	}
	if n := api.Rated(f.handler); n != api.MaxRated {
		t.Errorf("%d addresses are remembered instead of %d", n, api.MaxRated)
	}
}

// One principal or address can't take all the slots for waiting requests.
func TestWaitsOfOneAreBounded(t *testing.T) {
	f, _, two, _ := newQueueFixture(t)
	path := fmt.Sprintf("/v1/tickets/%d?wait=1", two.ID)
	for name, who := range map[string]func(i int) (actor, remote string){
		"from operator":     func(i int) (string, string) { return "operator", fmt.Sprintf("198.51.100.%d:1", i) },
		"address 192.0.2.1": func(i int) (string, string) { return fmt.Sprint("token-", i), "192.0.2.1:1" },
	} {
		f.meter.refused = nil
		leave := api.FillWaiters(f.handler, api.DefaultMaxWaitsPerCaller, who)
		a := f.get(path).want(503)
		a.refused(apiv1.CodeOverloaded)
		if !strings.Contains(string(a.body), name) || !slices.Equal(f.meter.refused, []string{"waits"}) {
			t.Errorf("response and counted limits for %s = %s, %v, want that name in the body, and waits once",
				name, a, f.meter.refused)
		}
		leave()
		f.do(request{method: "GET", path: path}.with("Licet-Timeout-Ms", "20")).want(200)
	}
}

// After a caller's first request, checking the rate limits allocates nothing.
func TestAllocationsOfLimits(t *testing.T) {
	if n := api.AllocationsOfLimits("192.0.2.1:1", "token-7"); n != 0 {
		t.Errorf("%.0f allocations", n)
	}
	if n := api.AllocationsOfLimits("[2001:db8::1]:1", "cert-desk"); n != 0 {
		t.Errorf("%.0f allocations", n)
	}
}

// Over the connection limit, an application is told why it is refused, and an operator is still
// served.
func TestConnectionsAreBounded(t *testing.T) {
	f := newFixture(t)
	inner, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	meter := new(fakeMeter)
	server := api.NewServer(f.handler, api.Timeouts{Header: time.Hour}, nil)
	defer server.Close()
	go func() {
		_ = server.Serve(
			api.Connections{MaxTotal: 16, MaxPerAddress: 4, Meter: meter, Log: hclog.NewNullLogger()}.Listen(inner),
		)
	}()
	dial := func() net.Conn {
		conn, err := net.Dial("tcp", inner.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
		return conn
	}
	// ask returns when the server has closed the connection.
	ask := func(token, want string) {
		t.Helper()
		conn := dial()
		fmt.Fprintf(conn, "GET /v1/status HTTP/1.1\r\nHost: licet\r\nAuthorization: Bearer %s\r\n\r\n", token)
		if text, _ := io.ReadAll(conn); !strings.Contains(string(text), want) {
			t.Errorf("no %q in %s", want, text)
		}
	}
	auditor := f.issue("ann", roles.Auditor, roles.Scope{})
	dial()
	dial()
	for range 10 {
		ask(auditor, "200 OK")
	}
	dial()
	dial()
	ask(auditor, "has 4 connections, which is the maximum (limits.connections_each)")
	ask(token, "200 OK")
	if got := meter.last(); got != "connections_of_address" {
		t.Errorf("the meter was told of %q", got)
	}
	if _, err := io.ReadAll(dial()); err != nil {
		t.Errorf("a silent guest: %v", err)
	}
}
