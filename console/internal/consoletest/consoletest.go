// Package consoletest tests the console's pages against a fake API. This reaches states that real nodes are in only
// for a moment; the tests in e2e cover the rest.
package consoletest

import (
	"cmp"
	"fmt"
	"html"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/console"
	"github.com/licet/licet/console/internal/web"
)

// visitorAddress is the remote address that package httptest gives to each request.
const visitorAddress = "192.0.2.1:1234"

// fakeAPI stands in for a node's API. It checks that the console passes on the visitor's token and address.
type fakeAPI struct {
	t testing.TB
	// handlers has the test's handlers, by path. They apply only once signedIn is set, so they can't break the sign-in.
	handlers map[string]http.HandlerFunc
	signedIn bool
}

func (api *fakeAPI) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Authorization") != "Bearer secret" || r.RemoteAddr != visitorAddress {
		api.t.Errorf("the API is not asked as the visitor: %s, %v", r.RemoteAddr, r.Header)
	}
	handler := api.handlers[r.URL.Path]
	switch {
	case handler != nil && api.signedIn:
		handler(w, r)
	case strings.HasPrefix(r.URL.Path, "/v1/reports/"):
		// The default response below is not a valid report, so the client would retry.
		Respond(404, `{"code":"not_found"}`)(w, r)
	default:
		// This tells the sign-in that the token is an operator's. Other requests read it as an empty result.
		Respond(200, `{"role":"operator"}`)(w, r)
	}
}

// SignIn starts a console in front of a fake API with handlers for some paths, and signs in as an operator. It
// returns a function that sends a request to the console, and keeps cookies as a browser does.
func SignIn(
	t testing.TB,
	paths map[string]http.HandlerFunc,
) func(method, path, body string) *httptest.ResponseRecorder {
	t.Helper()
	jar, _ := cookiejar.New(nil)
	site := &url.URL{Scheme: "http", Host: "example.com"}
	api := &fakeAPI{t: t, handlers: paths}
	server := console.New(web.Options{
		API: api,
		// a constant says that the data behind recommendations is unchanged
		InputsVersion: func(string) uint64 { return 1 },
		CookieKey:     func() ([]byte, error) { return make([]byte, 32), nil },
		Log:           hclog.NewNullLogger(),
	})
	send := func(method, path, body string) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		r := httptest.NewRequestWithContext(t.Context(), method, path, strings.NewReader(body))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		for _, c := range jar.Cookies(site) {
			r.AddCookie(c)
		}
		server.ServeHTTP(w, r)
		jar.SetCookies(site, w.Result().Cookies())
		return w
	}
	api.signedIn = send("POST", "/sign-in", "token=secret").Code == http.StatusSeeOther
	if !api.signedIn {
		t.Fatal("the operator can't sign in")
	}
	return send
}

// Respond returns a handler with a fixed response.
func Respond(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		contentType := "application/problem+json"
		if status == 200 {
			contentType = "application/json"
		}
		w.Header().Set("Content-Type", contentType)
		w.Header().Set("Retry-After", "60") // so that the client gives up at once
		w.WriteHeader(status)
		fmt.Fprint(w, body)
	}
}

// WantPage fails the test unless a response has the status and contains all the parts.
func WantPage(t testing.TB, w *httptest.ResponseRecorder, status int, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if w.Code != status || !strings.Contains(w.Body.String(), part) {
			t.Fatalf("wanted %d with %q, got %d: %s", status, part, w.Code, w.Body)
		}
	}
}

// TagPattern matches an HTML tag.
var TagPattern = regexp.MustCompile(`<[^>]*>`)

// WantWords fails the test unless the page's visible text contains all the texts. If a text starts with "not ", the
// rest of that text must be absent instead.
func WantWords(t *testing.T, w *httptest.ResponseRecorder, texts ...string) {
	t.Helper()
	words := html.UnescapeString(TagPattern.ReplaceAllString(w.Body.String(), ""))
	for _, text := range texts {
		phrase, negated := strings.CutPrefix(text, "not ")
		wantPresent := !negated
		if w.Code != http.StatusOK || strings.Contains(words, phrase) != wantPresent {
			t.Errorf("wanted %q, got %d: %s", text, w.Code, strings.Join(strings.Fields(words), " "))
		}
	}
}

// WantOrder fails the test unless the page contains the texts in this order.
func WantOrder(t *testing.T, w *httptest.ResponseRecorder, texts ...string) {
	t.Helper()
	rest := html.UnescapeString(w.Body.String())
	for _, text := range texts {
		var found bool
		_, rest, found = strings.Cut(rest, text)
		if !found {
			t.Fatalf("%q is missing or too early among %q: %s", text, texts, w.Body)
		}
	}
}

// ReportOf returns a handler that responds with a report. A report is a stream of JSON lines. Here, the first line is
// an object with jsonFields, and the second is the empty "answer" that ends the stream.
func ReportOf(jsonFields string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/x-ndjson")
		fmt.Fprintf(w, "{%s}\n{\"answer\":{}}\n", jsonFields)
	}
}

// inputPattern captures the name and the value of an input (groups 1 and 2) or a textarea (groups 3 and 4).
var inputPattern = regexp.MustCompile(
	`<input [^>]*name="([^"]+)"[^>]* value="([^"]*)"|<textarea [^>]*name="([^"]+)"[^>]*>([^<]*)`,
)

// FilledIn returns the body that a browser would submit for a page's form. typed has pairs of a name and a new value.
func FilledIn(w *httptest.ResponseRecorder, typed ...string) string {
	sent := url.Values{}
	for _, match := range inputPattern.FindAllStringSubmatch(w.Body.String(), -1) {
		name := cmp.Or(match[1], match[3])
		value := cmp.Or(match[2], match[4])
		sent.Set(name, strings.ReplaceAll(html.UnescapeString(value), "\n", "\r\n"))
	}
	for pair := range slices.Chunk(typed, 2) {
		sent.Set(pair[0], pair[1])
	}
	return sent.Encode()
}

// LabPool is the API's JSON for a small pool at one site.
const LabPool = `{"definition":{"name":"lab","contract":"acme","size":5,"site":"lyon","ride_out":14400,"linger":120,
"restriction":{"include_users":["ann","bob"]},"products":{"cad":{}}},"revision":7,"state":"active"}`

// SharedPool is the API's JSON for a shared pool.
const SharedPool = `{"definition":{"name":"spare","contract":"acme","size":15,"shared":true,` +
	`"products":{"cad":{}}},"revision":7,"state":"active",
"expiry":"2027-01-11T00:00:00Z","ends":"2027-01-25T00:00:00Z",
"use":{"used":11,"free":0,"capacity":11,"limited_by":"promised","products":{"cad":{"used":11,"free":0,` +
	`"none_free":"in_use","capacity":11,"limited_by":"promised"}}}}`
