package console_test

import (
	"fmt"
	"html"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
)

// reportsOfCad is an API with a product cad of two vendors. The first one's has a recommendation to move seats.
func reportsOfCad(t *testing.T, role string) map[string]http.HandlerFunc {
	pool := func(name, contract string, revision int) string {
		return fmt.Sprintf(
			`{"definition":{"name":%q,"contract":%q,"size":10,"products":{"cad":{}}},`+
				`"revision":%d,"state":"active","use":{"products":{"cad":{"used":4,"free":6}}}}`,
			name,
			contract,
			revision,
		)
	}
	report := func(lists, answer string) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			if q := r.URL.Query(); q.Has("product") && !strings.HasSuffix(r.URL.Path, "verdict") &&
				q.Get("vendor") != "first" {
				t.Errorf("%s mixes the vendors", r.URL)
			}
			w.Header().Set("Content-Type", "application/x-ndjson")
			fmt.Fprintf(w, "{%s}\n{\"answer\":{%s}}\n", lists, answer)
		}
	}
	contract := `"start":"2020-01-01T00:00:00Z","expiry":"2100-01-01T00:00:00Z","ends":"2100-01-01T00:00:00Z",` +
		`"products":{"cad":{"quantity":20,"promised":20}}`
	return map[string]http.HandlerFunc{
		"/v1/tokens/self": consoletest.Respond(200, role),
		"/v1/contracts": consoletest.Respond(200,
			`{"contracts":[{"id":"acme","vendor":"first",`+contract+`},{"id":"north:b","vendor":"north",`+
				contract+`}]}`),
		"/v1/pools": consoletest.Respond(200,
			`{"pools":[`+pool("a", "acme", 7)+","+pool("b", "acme", 8)+","+pool("oslo", "north:b", 9)+`]}`),
		"/v1/reports/verdict": report(
			`"verdicts":[{"product":"cad","vendor":"first","advice":"move","why":"From 2026-03-01 on.",`+
				`"moves":[{"from":"b","to":"a","seats":6}],`+
				`"pools":[{"pool":"a","site":"lyon","more":6},{"pool":"b","site":"paris"}]},`+
				`{"product":"cad","vendor":"north","advice":"buy","buy":2,"pools":[{"pool":"oslo"}]}]`,
			"",
		),
		"/v1/reports/usage": report(`"points":[{"pool":"a","from":"2026-03-02T09:00:00Z","peak":9,"size":20}]`, ""),
		"/v1/reports/week":  report("", ""),

		"/v1/reports/named-users": report("", ""),

		"/v1/reports/denials": report(
			"",
			`"denials":[{"of":"<ann>","reason":"pool_full","requests":3,"true":1},`+
				`{"of":"person-0123456789ab","reason":"queued","requests":1}]`,
		),
		"/v1/reports/seat-hours": report(`"charges":[{"of":"cc-1","seat_hours":3000},{"of":"","seat_hours":1000}]`, ""),
	}
}

func TestProductOfTwoVendors(t *testing.T) {
	send := consoletest.SignIn(t, reportsOfCad(t, `{"role":"operator"}`))
	for _, path := range []string{"/products", "/products/cad"} {
		consoletest.WantPage(t, send("GET", path, ""), 200, `href="/products/cad?vendor=first"`, "Move 6 seats to Lyon",
			`href="/products/cad?vendor=north"`, "Buy 2 more seats")
	}
	w := send("GET", "/products/cad?vendor=first", "")
	consoletest.WantPage(t, w, 200, "cad from your first vendor", "From 1 Mar 2026 on.", "8 of 20", "peak 9 of 20",
		"Weekly pattern in a", "&lt;ann&gt;</a>", ">person-0123456789ab</td>", "3,000", "75.0 %", "(none)")
	consoletest.WantPage(t, w, 200, "The shortage is in a.", `href="/products/cad?pool=a&amp;vendor=first"`)
	if !regexp.MustCompile(`button first"[^>]*>Move 6 seats to Lyon</a> <a[^>]*>Request more`).
		MatchString(w.Body.String()) || strings.Contains(w.Body.String(), "oslo") {
		t.Errorf("want the move as the main button, then Request more, and no mention of oslo; got %s", w.Body)
	}
	consoletest.WantPage(t, send("GET", "/products/paint", ""), 404, "has the product paint")
}

func TestUnusedCostIsShown(t *testing.T) {
	api := reportsOfCad(t, `{"role":"operator"}`)
	api["/v1/reports/seat-hours"] = func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/x-ndjson")
		fmt.Fprintln(w, `{"answer":{"currency":"EUR","costs":[{"product":"cad","total":731,"unused":731}]}}`)
	}
	page := consoletest.SignIn(t, api)("GET", "/products/cad?vendor=first", "")
	consoletest.WantPage(t, page, 200, "(unused)", "731", "0.0 %")
}

func TestUnitsCountThoseWhoWait(t *testing.T) {
	api := reportsOfCad(t, `{"role":"operator"}`)
	api["/v1/contracts"] = consoletest.Respond(200, `{"contracts":[{"id":"acme","vendor":"first",`+
		`"ends":"2100-01-01T00:00:00Z","products":{"credits":{"quantity":20},"cad":{"terms":{"uses":"credits"}}}}]}`)
	api["/v1/pools"] = consoletest.Respond(200, `{"pools":[{"state":"active","units":"credits","use":{"waiting":1},`+
		`"definition":{"name":"a","contract":"acme","size":20,"products":{"cad":{}}}}]}`)
	api["/v1/pools/a/tickets"] = consoletest.Respond(200,
		`{"tickets":[{"id":1,"product":"cad","user":"ann","state":"waiting"}],"waiting_users":{"cad":["ann"]}}`)
	for _, name := range []string{"verdict", "usage", "week", "denials", "seat-hours"} {
		api["/v1/reports/"+name] = consoletest.ReportOf("")
	}
	consoletest.WantWords(t, consoletest.SignIn(t, api)("GET", "/products/credits", ""), "1 waiting now")
}

// X6
func TestCountedProductShowsItsUses(t *testing.T) {
	api := reportsOfCad(t, `{"role":"operator"}`)
	api["/v1/contracts"] = consoletest.Respond(200,
		`{"contracts":[{"id":"acme","ends":"2100-01-01T00:00:00Z","products":{"export":{"model":"counted"}}}]}`)
	api["/v1/pools"] = consoletest.Respond(200, `{"pools":[]}`)
	api["/v1/uses"] = func(w http.ResponseWriter, r *http.Request) {
		entries := fmt.Sprintf(`[{"product":"export","of":"<%s>","used":17},`+
			`{"product":"export","vendor":"north","of":"oslo"}]`, r.URL.Query().Get("by"))
		consoletest.Respond(200, `{"entries":`+entries+`,"products":[{"product":"export",`+
			`"balance":{"quantity":500,"used":17,"left":483},"runs_out":"2031-03-04T00:00:00Z"}]}`)(w, r)
	}
	send := consoletest.SignIn(t, api)

	w := send("GET", "/products/export", "")
	consoletest.WantPage(t, w, 200, ">483<", "4 Mar 2031", "&lt;day&gt;", "&lt;user&gt;", "&lt;department&gt;")
	if strings.Contains(w.Body.String(), "oslo") || strings.Contains(w.Body.String(), "in use now") {
		t.Errorf("want neither seats nor another vendor's uses; got %s", w.Body)
	}
	consoletest.WantPage(t, send("GET", "/products", ""), 200, "Sold by the number of uses")
}

func TestProductOffersOnlyWhatTheRoleMay(t *testing.T) {
	for role, want := range map[string]string{
		`{"role":"auditor"}`:                          "You don&#39;t need more seats",
		`{"role":"auditor","only":"reports"}`:         "You don&#39;t need more seats",
		`{"role":"site-operator","only":"help-desk"}`: "Would somebody get a seat?",
	} {
		send := consoletest.SignIn(t, reportsOfCad(t, role))
		w := send("GET", "/products/cad?vendor=first", "")
		consoletest.WantPage(t, w, 200, want)
		if strings.Contains(w.Body.String(), "/move?") || strings.Contains(w.Body.String(), "Request more") {
			t.Errorf("role %s is offered a move or a request, want neither: %s", role, w.Body)
		}
		consoletest.WantPage(t, send("GET", "/products/cad/move?move=6+b+8+a+7", ""), 403, "Your role")
		if want == "You don&#39;t need more seats" {
			consoletest.WantPage(t, send("GET", "/reports/what-if", ""), 200, "<option>a</option>")
		}
	}
}

// E4, P10: the button names the revisions that the recommendation was read with.
func TestMoveIsBasedOnTheVerdict(t *testing.T) {
	api := reportsOfCad(t, `{"role":"operator"}`)
	api["/v1/seat-moves"] = func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if !strings.Contains(string(body), `{"from":"b","from_revision":8,"seats":6,"to":"a","to_revision":7}`) {
			t.Errorf("the API received %s, want a move of 6 seats from b to a with their revisions", body)
		}
		consoletest.Respond(412, `{"code":"pool_changed","facts":{"pool":"b"}}`)(w, r)
	}
	send := consoletest.SignIn(t, api)
	button := regexp.MustCompile(`/products/cad/move[^"]*`).FindString(send("GET",
		"/products/cad?vendor=first", "").Body.String())
	consoletest.WantPage(t, send("POST", html.UnescapeString(button), ""), 412,
		"Somebody has changed pool b", `href="/products/cad?vendor=first"`)
	consoletest.WantPage(t, send("GET", "/products/cad/move?move=six", ""), 404, "no such page")
}

func TestRangeIsShownWithTheRecommendation(t *testing.T) {
	paths := reportsOfCad(t, `{"role":"operator"}`)
	paths["/v1/reports/verdict"] = func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/x-ndjson")
		fmt.Fprintln(w, `{"verdicts":[{"product":"cad","vendor":"first","advice":"buy","seats":20,"buy":9,`+
			`"range":{"lowest":12,"highest":29},"why":"Only 2026-03-11.","pools":[{"pool":"a"}]}]}`)
		fmt.Fprintln(w, `{"answer":{}}`)
	}
	send := consoletest.SignIn(t, paths)
	const words = "Buy 9 more seats, but check first: you need 12 to 29 in all"
	consoletest.WantPage(t, send("GET", "/products", ""), 200, words)
	consoletest.WantPage(t, send("GET", "/products/cad?vendor=first", ""), 200, words, "11 Mar 2026")
	consoletest.WantPage(t, send("GET", "/reports/renewal", ""), 200, ">12 to 29<", "11 Mar 2026")
}
