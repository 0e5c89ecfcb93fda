package console_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/console/internal/consoletest"
)

const stoppedPool = `{"definition":{"name":"z-lyon","contract":"acme","size":10,"products":{"cad":{}}},"state":"active",
"use":{"free":0,"capacity":0,"limited_by":"other_pools","products":{"cad":{"free":0,"none_free":"overdrawn",` +
	`"capacity":0,"limited_by":"other_pools"}}}}`

// P9: no page calls a pool healthy that refuses everybody, and the worst comes first.
func TestPagesSayWhatAPoolCanGive(t *testing.T) {
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/pools":       consoletest.Respond(200, `{"pools":[`+consoletest.SharedPool+`,`+stoppedPool+`]}`),
		"/v1/pools/spare": consoletest.Respond(200, consoletest.SharedPool),
	})
	for path, full := range map[string]string{"/": ">Full<", "/pools": ">Full<", "/pools/spare": "is full"} {
		w := send("GET", path, "")
		consoletest.WantPage(t, w, 200, "11 of 11", full, "the rest is allocated to other pools")
		if strings.Contains(w.Body.String(), ">Active<") {
			t.Errorf("%s says only that a pool is active", path)
		}
	}
	consoletest.WantOrder(t, send("GET", "/", ""), "Some users are blocked right now",
		"z-lyon", ">No seats<", "more seats are in use than the contract grants", "spare", ">Full<")
	consoletest.WantPage(t, send("GET", "/pools/spare", ""),
		200, "only 11 of its 15 seats for cad", "until 10 Jan 2027, with a grace period until 24 Jan 2027")
}

// P6
func TestNewPoolsWaitForTheirActivation(t *testing.T) {
	const pool = `{"definition":{"name":"a","size":2},"state":"inactive"}`
	asked := false
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/contracts/acme":  consoletest.Respond(200, `{"id":"acme","revision":1,"products":{"cad":{"quantity":5}}}`),
		"/v1/cluster/members": consoletest.Respond(200, `{"members":[{"id":"lyon"}]}`),
		"/v1/pools": func(w http.ResponseWriter, r *http.Request) {
			asked = r.URL.Query().Get("inactive") == "true"
			consoletest.Respond(200, `{"pool":`+pool+`}`)(w, r)
		},
		"/v1/pools/a":          consoletest.Respond(200, pool),
		"/v1/pools/a/activate": func(http.ResponseWriter, *http.Request) { t.Error("the form has activated the pool") },
	})
	for _, path := range []string{"/new/pool?contract=acme", "/new/own-pool"} {
		next := send("POST", path, "name=a&size=2&products.cad=on").Header().Get("Location")
		consoletest.WantPage(t, send("GET", next, ""), 200, "Pool a was created.", `href="/pools/a/start"`)
	}
	if !asked {
		t.Error("the form has created an active resource pool")
	}
}

// The API names one mistake at a time, and the form shows all of them.
func TestNewPoolShowsAllMistakes(t *testing.T) {
	var created apiv1.PoolDefinition
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/contracts/acme":  consoletest.Respond(200, `{"id":"acme","revision":1,"products":{"cad":{"quantity":5}}}`),
		"/v1/cluster/members": consoletest.Respond(200, `{"members":[{"id":"lyon"},{"id":"paris"}]}`),
		"/v1/pools": func(w http.ResponseWriter, r *http.Request) {
			var d apiv1.PoolDefinition
			switch err := json.NewDecoder(r.Body).Decode(&d); {
			case err != nil || d.Site == "Le Havre" || d.Size == 0:
				t.Errorf("the form sent %+v (%v)", d, err)
			case d.Name == "old":
				consoletest.Respond(409, `{"code":"pool_exists","detail":"Pool old exists."}`)(w, r)
			case d.Size > 5 && !d.Shared:
				consoletest.Respond(409, `{"code":"contract_exhausted","detail":"Only 5 are free."}`)(w, r)
			case !r.URL.Query().Has("dry_run"):
				created = d
				fallthrough
			default:
				consoletest.Respond(200, `{}`)(w, r)
			}
		},
	})
	const path = "/new/pool?contract=acme"
	empty := send("GET", path, "")
	consoletest.WantPage(t, empty, 200, "keep working for 4 hours", "stay in use for that long",
		`value="4 hours"`, `value="1000"`)
	if asked, _, _ := strings.Cut(empty.Body.String(), "<details"); strings.Count(asked, `id="f-`) != 3 {
		t.Errorf("the form asks for more or less than three things: %s", asked)
	}
	w := send("POST", path,
		"name=old&size=6&products.cad=on&site=Le+Havre&queue_limit=many&mail_offers=on&idle_always=on")
	consoletest.WantPage(t, w, 400, "Pool old exists.", "Only 5 are free.",
		"a valid name", "whole number", "at least 10 minutes", "needs an idle timeout", `value="le-havre"`)
	if n := strings.Count(w.Body.String(), `aria-invalid="true"`); n != 6 || created.Name != "" {
		t.Errorf("%d fields are marked, and pool %q was created", n, created.Name)
	}
	send("POST", path,
		"name=new&size=5&products.cad=on&products.cad.low_water=2&queue_limit=9&queue_limit_each=3&ride_out=4+hours")
	if created.Products["cad"].LowWater != 2 || created.QueueLimitEach != 3 || created.RideOut != 14400 {
		t.Errorf("it has created %+v", created)
	}
}

// Q5: three tickets of one user are one person waiting.
func TestAQueueCountsPeople(t *testing.T) {
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/pools/a": consoletest.Respond(
			200,
			`{"definition":{"name":"a","queue_limit":9,"login_domain":"acme.example"},`+
				`"state":"active","use":{"waiting":3}}`,
		),
		"/v1/pools/a/tickets": consoletest.Respond(
			200,
			`{"tickets":[{"user":"bob","state":"offered"}],`+
				`"waiting_users":{"cad":["ann","Ann"],"sim":["ann@acme.example"]}}`,
		),
	})
	consoletest.WantPage(t, send("GET", "/pools/a", ""), 200, "1 person is waiting, with 3 requests.")
}

// A queue can shrink while somebody looks at its last page.
func TestPageAfterTheEndOfAQueue(t *testing.T) {
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/pools/a": consoletest.Respond(
			200, `{"definition":{"name":"a","queue_limit":9},"use":{"waiting":3},"state":"active"}`),
		"/v1/pools/a/tickets": consoletest.Respond(200, `{"tickets":[],"waiting_users":{"cad":["ann"]}}`),
	})
	consoletest.WantPage(t, send("GET", "/pools/a?queue=50", ""), 200, "The list ends before this page.")
}
