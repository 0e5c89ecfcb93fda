package web_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
)

const lyonRides = `{"riding":[{"site":"lyon","seats":14,"leases":12,"revoked":1,"until":"2026-03-01T14:00:00Z"}]}`

// S2, S4, S5: the side with the majority shows the cut, and an operator hears the price of ending it.
func TestPagesOfACut(t *testing.T) {
	declared := false
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/status": consoletest.Respond(200, lyonRides),
		"/v1/sites/lyon/dark": func(w http.ResponseWriter, r *http.Request) {
			declared = declared || !r.URL.Query().Has("dry_run")
			consoletest.Respond(200, `{"site":"lyon","leases":12,"seats":14,"at_risk":{"seats":14,"leases_total":12,
				"leases":[{"lease":7,"pool":"desk","product":"cad","seats":1,"user":"ann"}]}}`)(w, r)
		},
	})
	for _, path := range []string{"/", "/cluster"} {
		consoletest.WantPage(t, send("GET", path, ""), 200,
			"14 seats stay valid there until 1 Mar 2026, 14:00. 1 revoked session ends when the site reconnects.",
			`href="/cluster/sites/lyon/dark"`)
	}
	w := send("POST", "/cluster/sites/lyon/dark", "")
	consoletest.WantPage(t, w, 200, "will lose 14 seats", "(lease 7, ann) can be in use twice",
		"More seats may then be in use than your contract allows", "the vendor sees it")
	if declared {
		t.Fatal("the site was marked as down without a question")
	}
	_, confirms, _ := strings.Cut(w.Body.String(), `name="_confirms" value="`)
	send("POST", "/cluster/sites/lyon/dark", "_confirms="+confirms[:64])
	if !declared {
		t.Error("the answer did not mark it as down")
	}
}

// S2: a server without a majority shows the cut on every page, and offers no change.
func TestPagesOfAServerThatIsCutOff(t *testing.T) {
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/status": consoletest.Respond(200, lyonRides),
		"/v1/tokens/self": func(w http.ResponseWriter, r *http.Request) {
			stale := r.URL.Query().Get("consistency") == "stale"
			respond := consoletest.Respond(503, `{"code":"no_leader"}`)
			if stale {
				respond = consoletest.Respond(200, `{"role":"operator"}`)
			}
			respond(w, r)
		},
	})
	for _, path := range []string{"/", "/pools"} {
		w := send("GET", path, "")
		consoletest.WantPage(t, w, 200, "14 seats stay valid there until 1 Mar 2026, 14:00.")
		if strings.Contains(w.Body.String(), "/dark") {
			t.Errorf("%s offers what this server can't do", path)
		}
	}
}

func TestSlowServerBlamesNoNetworkOutage(t *testing.T) {
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/tokens/self": func(w http.ResponseWriter, r *http.Request) {
			respond := consoletest.Respond(503, `{"code":"no_leader","facts":{"slow":"slow_disk"}}`)
			if r.URL.Query().Get("consistency") == "stale" {
				respond = consoletest.Respond(200, `{"role":"operator"}`)
			}
			respond(w, r)
		},
	})
	w := send("GET", "/", "")
	consoletest.WantPage(t, w, 200, "too slow to keep up")
	if strings.Contains(w.Body.String(), "etwork outage") {
		t.Error("the page speaks of a network outage")
	}
}
