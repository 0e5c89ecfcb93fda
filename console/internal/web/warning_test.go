package web_test

import (
	"net/http"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
)

// A form that knows nothing of warnings shows those of its dry run, and saves only what the user has confirmed.
func TestFormsAskToConfirmWarnings(t *testing.T) {
	warning, saves := "Mind the <gap>.", 0
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/groups/guests": func(w http.ResponseWriter, r *http.Request) {
			if !r.URL.Query().Has("dry_run") {
				saves++
			}
			consoletest.Respond(200, `{"warnings":["`+warning+" Use `licet mind`."+`"]}`)(w, r)
		},
	})
	submit := func(body string) string {
		page := send("POST", "/new/group", body)
		consoletest.WantWords(t, page, "Warning: "+warning, "not licet mind", "not This will happen")
		return consoletest.FilledIn(page)
	}
	confirmed := submit(consoletest.FilledIn(send("GET", "/new/group", ""), "group", "guests"))
	warning = "Mind the doors."
	confirmed = submit(confirmed)
	if saves != 0 {
		t.Fatal("the group was saved before the user had seen the warning")
	}
	if code := send("POST", "/new/group", confirmed).Code; code != http.StatusSeeOther || saves != 1 {
		t.Errorf("confirming gives status %d and %d changes, want a redirect and one", code, saves)
	}
}

func TestFormWithoutPreviewShowsWarningsAfterwards(t *testing.T) {
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/tokens/7": consoletest.Respond(200, `{"id":7,"name":"jobs","warnings":["Mind the gap."]}`),
	})
	send("POST", "/cluster/tokens/7/pools", "pools=lab")
	consoletest.WantWords(t, send("GET", "/cluster/tokens", ""), "were updated. Mind the gap.")
}

// G4
func TestFormsShowTheWarningOfTheHeader(t *testing.T) {
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/groups/guests": func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Licet-Warning", "The next apply will undo this.")
			consoletest.Respond(200, `{}`)(w, r)
		},
	})
	page := send("POST", "/new/group", consoletest.FilledIn(send("GET", "/new/group", ""), "group", "guests"))
	consoletest.WantWords(t, page, "Warning: The next apply will undo this.")
}

// R3
func TestSettingsThatDeleteHistoryAreConfirmed(t *testing.T) {
	saved := ""
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/settings": func(w http.ResponseWriter, r *http.Request) {
			warnings := ""
			if r.Method == http.MethodPatch {
				warnings = `,"warnings":["It deletes 300 days."]`
			}
			if r.Method == http.MethodPatch && !r.URL.Query().Has("dry_run") {
				saved = r.URL.RawQuery
			}
			consoletest.Respond(200, `{"warn_percent":80,"alarm_percent":90,"offline_hours":36,"usage_hours":744,`+
				`"retention_days":36500,"usage_limit":1000,"request_ttl_seconds":600,"request_limit":1000,`+
				`"request_bytes":268435456,"currency":"EUR"`+warnings+`}`)(w, r)
		},
	})
	const path = "/cluster/settings"
	page := send("POST", path, consoletest.FilledIn(send("GET", path, ""), "retention_days", "1 day"))
	consoletest.WantWords(t, page, "It deletes 300 days.")
	if saved != "" {
		t.Fatal("the settings were saved without a confirmation")
	}

	send("POST", path, consoletest.FilledIn(page))
	if saved != "delete_history=true" {
		t.Errorf("the settings were saved with the query %q", saved)
	}
}
