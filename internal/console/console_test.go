package console

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/internal/report/stats"
)

// scripted is a console in front of an API that answers some paths in its own way, and has nothing otherwise. An operator has signed in.
// These tests are for what real nodes do only for a moment; those in e2e cover the rest.
func scripted(t testing.TB, paths map[string]http.HandlerFunc) func(method, path, body string) *httptest.ResponseRecorder {
	t.Helper()
	jar, _ := cookiejar.New(nil)
	site, signedIn := &url.URL{Scheme: "http", Host: "example.com"}, false
	h := New(Options{Basis: func(string) uint64 { return 1 }, Key: func() ([]byte, error) {
		return make([]byte, 32), nil
	}, Log: hclog.NewNullLogger(), API: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer secret" || r.RemoteAddr != "192.0.2.1:1234" {
			t.Errorf("the API is not asked as the visitor: %s, %v", r.RemoteAddr, r.Header)
		}
		if own := paths[r.URL.Path]; own != nil && signedIn {
			own(w, r)
			return
		}
		if strings.HasPrefix(r.URL.Path, "/v1/reports/") {
			answers(404, `{"code":"not_found"}`)(w, r) // the client would repeat the question after a wrong answer
			return
		}
		answers(200, `{"role":"operator"}`)(w, r)
	})})
	send := func(method, path, body string) *httptest.ResponseRecorder {
		w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), method, path, strings.NewReader(body))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		for _, c := range jar.Cookies(site) {
			r.AddCookie(c)
		}
		h.ServeHTTP(w, r)
		jar.SetCookies(site, w.Result().Cookies())
		return w
	}
	signedIn = send("POST", "/sign-in", "token=secret").Code == http.StatusSeeOther
	if !signedIn {
		t.Fatal("the operator can't sign in")
	}
	return send
}

func answers(status int, body string) http.HandlerFunc {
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

func wantPage(t testing.TB, w *httptest.ResponseRecorder, status int, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if w.Code != status || !strings.Contains(w.Body.String(), part) {
			t.Fatalf("wanted %d with %q, got %d: %s", status, part, w.Code, w.Body)
		}
	}
}

func TestStoppingNodePointsToAnother(t *testing.T) {
	send := scripted(t, map[string]http.HandlerFunc{
		"/v1/tokens/self": answers(503, `{"code":"shutting_down"}`),
		"/v1/status": answers(200,
			`{"id":"lyon","leader":"paris","leader_http":"https://paris.example","state":{"clock":"2026-03-01T08:00:00Z"}}`),
	})
	wantPage(t, send("GET", "/pools", ""), 503,
		"is shutting down", "1 Mar 2026, 08:00", `href="https://paris.example/pools"`)
}

func TestUnknownOutcomeKeepsTheRequestID(t *testing.T) {
	for code, status := range map[string]int{"outcome_unknown": 504, "account_exists": 409} {
		w := scripted(t, map[string]http.HandlerFunc{
			"/v1/instances/1/accounts": answers(status, `{"code":"`+code+`"}`),
			"/v1/instances/1":          answers(200, `{"serial":1}`),
		})("POST", "/instances/1/add", "_id=first-try&name=ann")
		wantPage(t, w, status, `value="ann"`)
		if kept := strings.Contains(w.Body.String(), `name="_id" value="first-try"`); kept != (status == 504) {
			t.Errorf("%s: the id is kept: %v", code, kept)
		}
	}
}

func TestHalfABackupIsAborted(t *testing.T) {
	send := scripted(t, map[string]http.HandlerFunc{"/v1/backup": func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/vnd.licet.backup")
		fmt.Fprint(w, "half")
		panic(http.ErrAbortHandler)
	}})
	defer func() {
		if err, _ := recover().(error); !errors.Is(err, http.ErrAbortHandler) {
			t.Errorf("the download ended with %v", err)
		}
	}()
	send("GET", "/cluster/backup", "")
}

func TestCookiesEndAndKeepTheirPurpose(t *testing.T) {
	w := httptest.NewRecorder()
	v := &visit{
		console: &console{Options: Options{Key: func() ([]byte, error) { return make([]byte, 32), nil }}}, w: w,
		r: httptest.NewRequest("GET", "/", nil), now: time.Now(),
	}
	if err := v.keep("one", "value", time.Hour); err != nil {
		t.Fatal(err)
	}
	pair, _, _ := strings.Cut(w.Header().Get("Set-Cookie"), ";")
	v.r.Header.Set("Cookie", pair+"; "+strings.Replace(pair, "one", "two", 1))
	var got string
	if !v.kept("one", &got) || got != "value" || v.kept("two", &got) {
		t.Error("a cookie must open under its own name only")
	}
	v.now = v.now.Add(2 * time.Hour)
	if v.kept("one", &got) {
		t.Error("the cookie is still readable after its lifetime")
	}
}

func TestForecastNamesTheDay(t *testing.T) {
	var days []stats.Point
	for i := range 28 {
		days = append(days, stats.Point{Pool: "cad", From: time.Date(2026, 2, 1+i, 0, 0, 0, 0, time.UTC), Peak: uint64(10 + i), Size: 50})
	}
	var s section
	new(visit).forecasts(&s, days)
	got := strings.Join(s.texts()[1], "|")
	if !strings.HasPrefix(got, "cad|will run out of seats|50|37|0|7.0|13 Mar 2026") {
		t.Errorf("the forecast row is %q, want cad to run out on 13 Mar 2026", got)
	}
}

// BenchmarkOverview is the time of the first page beyond the API's own work, with full tables.
func BenchmarkOverview(b *testing.B) {
	pools := strings.Repeat(`,{"definition":{"name":"cad","size":20,"products":{"modeller":{}}},"state":"active","use":{"used":20,"waiting":3}}`,
		15)
	send := scripted(b, map[string]http.HandlerFunc{"/v1/pools": answers(200, `{"pools":[`+pools[1:]+`]}`)})
	for b.Loop() {
		wantPage(b, send("GET", "/", ""), 200, "20 of 20")
	}
}
