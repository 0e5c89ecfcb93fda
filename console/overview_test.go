package console_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/licet/licet/console/internal/consoletest"
)

// D5: the first page says that the time is wrong, and what to do.
func TestOverviewTellsOfAWrongTime(t *testing.T) {
	send := consoletest.SignIn(t,
		map[string]http.HandlerFunc{"/v1/status": consoletest.Respond(200, `{"time_ahead_ms":7200000}`)})
	consoletest.WantPage(t, send("GET", "/", ""), 200, "2 hours ahead", "licet cluster set-clock")
}

func TestPagesTellHowFarBackHistoryReaches(t *testing.T) {
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/status": consoletest.Respond(200,
			`{"id":"lyon","history":{"since":"2026-06-01T12:00:00Z","reach_days":200,"wanted_days":365}}`),
	})
	consoletest.WantPage(t, send("GET", "/", ""), 200, "200 days, which is less than the target of 365 days",
		"Raise audit.total_bytes")
	consoletest.WantPage(t, send("GET", "/cluster", ""), 200, "Oldest audit entry", "will cover 200 days")
}

// O5, O7: pages say that a pool is watched, when it was seen, and that it is stale.
func TestPagesTellOfAStalePool(t *testing.T) {
	const pool = `{"definition":{"name":"cae.fem","contract":"own:cae.fem","size":4,"products":{"fem":{}}},` +
		`"state":"active",
		"watch":{"server":"cae","stale":true,"seen":"2026-06-01T12:00:00Z"},` +
		`"use":{"products":{"fem":{"free":0,"none_free":"stale"}}}}`
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/pools":         consoletest.Respond(200, `{"pools":[`+pool+`]}`),
		"/v1/pools/cae.fem": consoletest.Respond(200, pool),
	})
	consoletest.WantPage(t, send("GET", "/", ""), 200, "Monitored server cae has 1 stale pool",
		"Some users are blocked right now")
	consoletest.WantPage(t, send("GET", "/pools/cae.fem", ""),
		200, "monitored on server cae and last seen", "1 Jun", "This pool&#39;s data is stale")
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
		contracts = append(contracts, fmt.Sprintf(`{"id":%q,"sold_to":%q,"expiry":%q,"ends":%[3]q}`,
			id, customer, soon))
	}
	queued := strings.Replace(consoletest.SharedPool, `"use":{`, `"use":{"waiting":2,`, 1)
	if slices.Contains(hosted, "acme") {
		queued = strings.Replace(queued, `"use":{`, `"sold_to":"acme","use":{`, 1)
	}
	return map[string]http.HandlerFunc{
		"/v1/contracts":           consoletest.Respond(200, `{"contracts":[`+strings.Join(contracts, ",")+`]}`),
		"/v1/pools":               consoletest.Respond(200, `{"pools":[`+queued+`]}`),
		"/v1/pools/spare/tickets": consoletest.Respond(200, `{"tickets":[{"user":"ann","state":"waiting"}]}`),
		"/v1/cluster/members": consoletest.Respond(200, `{"members":[{"id":"lyon","healthy":true,
			"safeguards":{"backup_every_seconds":3600}},{"id":"paris"},{"id":"oslo"}]}`),
		"/v1/reports/usage": consoletest.ReportOf(`"points":[{"pool":"spare","from":"` +
			now + `","peak":9,"size":15}]`),
		"/v1/reports/verdict": consoletest.ReportOf(
			`"verdicts":[{"product":"cad","advice":"drop","drop":3,"saving":30}]`,
		),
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
	consoletest.WantOrder(t, whenDrawn(t, consoletest.SignIn(t, troubledCompany())),
		`<h1 class="fail">The cluster needs attention`, "seats in use", "1 of 3", "Nodes paris, oslo are unreachable",
		"Pools that deny checkouts", ">Full<", ">ann<", `class="chart timeline"`,
		"Due soon", "Contracts acme, beta, gamma expire in", "no reachable node copies its backups", "Recommendations")
	consoletest.WantPage(t, consoletest.SignIn(t, nil)("GET", "/", ""), 200,
		`<h1 class="ok">Nobody is blocked right now`)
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
	send := consoletest.SignIn(t, paths)
	for range 2 {
		consoletest.WantWords(t, send("GET", "/", ""), "Pools that deny checkouts", "licet is drawing the chart")
	}
	close(release)
	consoletest.WantPage(t, whenDrawn(t, send), 200, `class="chart timeline"`)
	send("GET", "/", "")
	if asked.Load() != 1 {
		t.Errorf("the report was made %d times", asked.Load())
	}
}

func TestVendorsOverviewBeginsWithCustomers(t *testing.T) {
	paths := troubledCompany("acme", "beta")
	paths["/v1/customers"] = consoletest.Respond(200, `{"customers":[
		{"name":"acme SA","contract":"acme","due":"2020-01-01T00:00:00Z"},
		{"name":"beta SA","contract":"beta","due":"2020-01-01T00:00:00Z"}]}`)
	w := whenDrawn(t, consoletest.SignIn(t, paths))
	consoletest.WantOrder(t, w, "seats in use", "Nodes paris, oslo are unreachable",
		"acme SA", "Contract gamma expires")
	consoletest.WantWords(t, w, "not Recommendations", "not save", "not deny checkouts",
		"not waiting for a seat", "not Contracts acme")
}

func TestOverviewDoesNotCallAnExpiryFine(t *testing.T) {
	lately := time.Now().AddDate(0, 0, -2).UTC().Format(time.RFC3339)
	for path, list := range map[string]string{
		"/v1/contracts": `{"contracts":[{"id":"acme","ended":true,"expiry":%q,"ends":%[1]q}]}`,
		"/v1/pools":     `{"pools":[{"state":"ended","definition":{"name":"lab","valid_until":%q}}]}`,
	} {
		send := consoletest.SignIn(t,
			map[string]http.HandlerFunc{path: consoletest.Respond(200, fmt.Sprintf(list, lately))})
		consoletest.WantOrder(t, send("GET", "/", ""), `<h1 class="warn">Some users may be blocked`, "has expired")
	}
}

func TestOverviewAndHealthPageShareTheirChecks(t *testing.T) {
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/status": consoletest.Respond(200, `{"id":"lyon","leader":"lyon","ready":true,"time_ahead_ms":7200000}`),
		"/v1/cluster/members": consoletest.Respond(200, `{"members":[{"id":"lyon","healthy":true},
			{"id":"paris","healthy":true,"certificate_ends":"2020-01-01T00:00:00Z"}]}`),
	})
	for _, path := range []string{"/", "/cluster/checks"} {
		consoletest.WantOrder(t, send("GET", path, ""), "2 hours ahead", "certificate of node paris expired")
	}
}

func TestOverviewShowsShortfalls(t *testing.T) {
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/customers": consoletest.Respond(200, `{"customers":[{"id":"Bolt"}]}`),
		"/v1/contracts": consoletest.Respond(200, `{"contracts":[
			{"id":"b","customer":"Bolt","sold_to":"Bolt","shortfalls":[
				{"product":"cad","bought":8,"usable":5,"cause":"size","pool":"small"},
				{"product":"cam","bought":9,"usable":1,"cause":"fixed","pool":"monthly"}]}]}`),
	})
	page := send("GET", "/", "")
	consoletest.WantPage(t, page, 200, "Customer Bolt: pools can grant only 5 of 8 purchased seats of cad",
		"/pools/small/change")
	if strings.Contains(page.Body.String(), "monthly") {
		t.Error("the overview warns about a fixed pool")
	}
}

func TestOverviewIgnoresDroppedProduct(t *testing.T) {
	const pools = `{"pools":[{"state":"active","definition":{"name":"p","size":9,"products":{"cad":{},"cam":{}}},
		"use":{"products":{"cad":{"free":9},"cam":{"none_free":"not_granted","dropped":%t}}}}]}`
	for dropped, want := range map[bool][]string{
		true:  {"Nobody is blocked", ">Active<"},
		false: {"Some users are blocked", ">No seats<"},
	} {
		send := consoletest.SignIn(t,
			map[string]http.HandlerFunc{"/v1/pools": consoletest.Respond(200, fmt.Sprintf(pools, dropped))})
		consoletest.WantPage(t, send("GET", "/", ""), 200, want[0])
		consoletest.WantPage(t, send("GET", "/pools", ""), 200, want[1])
	}
}

// BenchmarkOverview is the time of the first page beyond the API's own work, with full tables.
func BenchmarkOverview(b *testing.B) {
	pools := strings.Repeat(
		`,{"definition":{"name":"cad","size":20,"products":{"modeller":{}}},`+
			`"state":"active","use":{"used":20,"waiting":3}}`,
		15,
	)
	send := consoletest.SignIn(b,
		map[string]http.HandlerFunc{"/v1/pools": consoletest.Respond(200, `{"pools":[`+pools[1:]+`]}`)})
	for b.Loop() {
		consoletest.WantPage(b, send("GET", "/", ""), 200, "20 of 20")
	}
}
