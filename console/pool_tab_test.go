package console_test

import (
	"net/http"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
)

func TestPoolHasTabs(t *testing.T) {
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/pools/lab": consoletest.Respond(200, consoletest.LabPool),
		"/v1/reports/usage": consoletest.ReportOf(
			`"points":[{"from":"2026-06-01T12:00:00Z","peak":4,"size":5,"denials":3}]`,
		),
	})
	for tab, want := range map[string][]string{
		"":          {"Seats in use", "Queue", "not Delete"},
		"/usage":    {"4 seats at peak", "3 denials", "not Delete"},
		"/access":   {"Allow and exclude lists", "not Delete"},
		"/settings": {"Seats5", "for its user2 minutes", "Idle timeoutnot set", "Delete"},
	} {
		w := send("GET", "/pools/lab"+tab, "")
		consoletest.WantPage(t, w, 200, `<a href="/pools/lab`+tab+`" aria-current="page">`,
			`<span class="badge ok">Active`)
		consoletest.WantWords(t, w, want...)
	}
}
