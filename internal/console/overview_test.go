package console

import (
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// D5: the first page says that the time is wrong, and what to do.
func TestOverviewTellsOfAWrongTime(t *testing.T) {
	send := scripted(t, map[string]http.HandlerFunc{"/v1/status": answers(200, `{"time_ahead_ms":7200000}`)})
	wantPage(t, send("GET", "/", ""), 200, "2 hours ahead", "licet cluster set-clock")
}

func TestPagesTellHowFarBackHistoryReaches(t *testing.T) {
	send := scripted(t, map[string]http.HandlerFunc{
		"/v1/status": answers(200, `{"id":"lyon","history":{"since":"2026-06-01T12:00:00Z","reach_days":200,"wanted_days":365}}`),
	})
	wantPage(t, send("GET", "/", ""), 200, "200 days, which is less than the target of 365 days",
		"Raise audit.total_bytes")
	wantPage(t, send("GET", "/cluster", ""), 200, "Oldest audit entry", "will cover 200 days")
}

// O5, O7: pages say that a pool is watched, when it was seen, and that it is stale.
func TestPagesTellOfAStalePool(t *testing.T) {
	const pool = `{"definition":{"name":"cae.fem","contract":"own:cae.fem","size":4,"products":{"fem":{}}},"state":"active",
		"watch":{"server":"cae","stale":true,"seen":"2026-06-01T12:00:00Z"},"use":{"products":{"fem":{"free":0,"none_free":"stale"}}}}`
	send := scripted(t, map[string]http.HandlerFunc{
		"/v1/pools": answers(200, `{"pools":[`+pool+`]}`), "/v1/pools/cae.fem": answers(200, pool),
	})
	wantPage(t, send("GET", "/", ""), 200, "Monitored server cae has 1 stale pool", "Some users are blocked right now")
	wantPage(t, send("GET", "/pools/cae.fem", ""),
		200, "monitored on server cae and last seen", "1 Jun", "This pool&#39;s data is stale")
}

// wantOrder wants texts on a page, each below the one before.
func wantOrder(t *testing.T, w *httptest.ResponseRecorder, texts ...string) {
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

func reportOf(lists string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/x-ndjson")
		fmt.Fprintf(w, "{%s}\n{\"answer\":{}}\n", lists)
	}
}

// troubledCompany has a queue, three contracts that expire together, seats to drop, and a backup that isn't copied.
// Some of the contracts may be those of hosted customers.
func troubledCompany(hosted ...string) map[string]http.HandlerFunc {
	soon := time.Now().AddDate(0, 0, 40).UTC().Format(time.RFC3339)
	now := time.Now().UTC().Format(time.RFC3339)
	var contracts []string
	for _, id := range []string{"acme", "beta", "gamma"} {
		customer := ""
		if slices.Contains(hosted, id) {
			customer = id
		}
		contracts = append(contracts, fmt.Sprintf(`{"id":%q,"customer_id":%q,"expiry":%q,"ends":%[3]q}`,
			id, customer, soon))
	}
	queued := strings.Replace(sharedPool, `"use":{`, `"use":{"waiting":2,`, 1)
	return map[string]http.HandlerFunc{
		"/v1/contracts":           answers(200, `{"contracts":[`+strings.Join(contracts, ",")+`]}`),
		"/v1/pools":               answers(200, `{"pools":[`+queued+`]}`),
		"/v1/pools/spare/tickets": answers(200, `{"tickets":[{"user":"ann","state":"waiting"}]}`),
		"/v1/cluster/members": answers(200, `{"members":[{"id":"lyon","healthy":true,
			"safeguards":{"backup_every_seconds":3600}},{"id":"paris"},{"id":"oslo"}]}`),
		"/v1/reports/usage":   reportOf(`"points":[{"pool":"spare","from":"` + now + `","peak":9,"size":15}]`),
		"/v1/reports/verdict": reportOf(`"verdicts":[{"product":"cad","advice":"drop","drop":3,"saving":30}]`),
	}
}

// whenDrawn opens the overview once its chart is ready.
func whenDrawn(t *testing.T, send func(_, _, _ string) *httptest.ResponseRecorder) *httptest.ResponseRecorder {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); {
		if w := send("GET", "/", ""); !strings.Contains(w.Body.String(), "is drawing") {
			return w
		}
	}
	t.Fatal("the chart is never ready")
	return nil
}

func TestOverviewBeginsWithWhoIsBlocked(t *testing.T) {
	wantOrder(t, whenDrawn(t, scripted(t, troubledCompany())),
		`<h1 class="fail">The cluster needs attention`, "Nodes paris, oslo are unreachable",
		"Pools that deny checkouts", ">Full<", ">ann<", "seats in use", "1 of 3", `class="chart timeline"`,
		"Due soon", "Contracts acme, beta, gamma expire in", "no reachable node copies its backups", "Recommendations")
	wantPage(t, scripted(t, nil)("GET", "/", ""), 200, `<h1 class="ok">Nobody is blocked right now`)
}

func TestOverviewDoesNotWaitForItsChart(t *testing.T) {
	paths, release := troubledCompany(), make(chan struct{})
	usage, asked := paths["/v1/reports/usage"], new(atomic.Int32)
	paths["/v1/reports/usage"] = func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("by") == "hour" {
			asked.Add(1)
		}
		<-release
		usage(w, r)
	}
	send := scripted(t, paths)
	for range 2 {
		wantWords(t, send("GET", "/", ""), "Pools that deny checkouts", "licet is drawing the chart")
	}
	close(release)
	wantPage(t, whenDrawn(t, send), 200, `class="chart timeline"`)
	send("GET", "/", "")
	if asked.Load() != 1 {
		t.Errorf("the report was made %d times", asked.Load())
	}
}

func TestVendorsOverviewBeginsWithCustomers(t *testing.T) {
	paths := troubledCompany("acme", "beta")
	paths["/v1/customers"] = answers(200, `{"customers":[
		{"name":"acme SA","contract":"acme","due":"2020-01-01T00:00:00Z"},
		{"name":"beta SA","contract":"beta","due":"2020-01-01T00:00:00Z"}]}`)
	w := whenDrawn(t, scripted(t, paths))
	wantOrder(t, w, "Nodes paris, oslo are unreachable", "acme SA", "seats in use", "Contract gamma expires")
	wantWords(t, w, "not Recommendations", "not save", "not deny checkouts",
		"not waiting for a seat", "not Contracts acme")
}

func TestOverviewDoesNotCallAnExpiryFine(t *testing.T) {
	lately := time.Now().AddDate(0, 0, -2).UTC().Format(time.RFC3339)
	for path, list := range map[string]string{
		"/v1/contracts": `{"contracts":[{"id":"acme","ended":true,"expiry":%q,"ends":%[1]q}]}`,
		"/v1/pools":     `{"pools":[{"state":"ended","definition":{"name":"lab","valid_until":%q}}]}`,
	} {
		send := scripted(t, map[string]http.HandlerFunc{path: answers(200, fmt.Sprintf(list, lately))})
		wantOrder(t, send("GET", "/", ""), `<h1 class="warn">Some users may be blocked`, "has expired")
	}
}

func TestOverviewAndHealthPageShareTheirChecks(t *testing.T) {
	send := scripted(t, map[string]http.HandlerFunc{
		"/v1/status": answers(200, `{"id":"lyon","leader":"lyon","ready":true,"time_ahead_ms":7200000}`),
		"/v1/cluster/members": answers(200, `{"members":[{"id":"lyon","healthy":true},
			{"id":"paris","healthy":true,"certificate_ends":"2020-01-01T00:00:00Z"}]}`),
	})
	for _, path := range []string{"/", "/cluster/checks"} {
		wantOrder(t, send("GET", path, ""), "2 hours ahead", "certificate of node paris expired")
	}
}
