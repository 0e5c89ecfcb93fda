package console_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/internal/console/consoletest"
)

// The wiki has 30 + 10 licenses, all in use, and 4 + 3 people waiting. Its extranet uses 12 of 50.
func TestRenewalOfNamedUsers(t *testing.T) {
	year, month, _ := time.Now().UTC().Date()
	ago := func(n time.Month) string { return time.Date(year, month-n, 1, 0, 0, 0, 0, time.UTC).Format("2006-01") }
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/reports/verdict": func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/x-ndjson")
			fmt.Fprintln(w, `{"percent":100,"answer":{}}`)
		},
		"/v1/contracts": consoletest.Respond(200, `{"contracts":[
			{"id":"more","ends":"2031-01-01T00:00:00Z","adds_up_with":["base","try"],"areas":{"primary":{"max":10}}},
			{"id":"base","ends":"2030-01-01T00:00:00Z","adds_up_with":["more","try"],
				"areas":{"primary":{"max":30},"extranet":{"max":50}}},
			{"id":"try","ended":true,"adds_up_with":["base","more"],"areas":{"primary":{"max":99}}}]}`),
		"/v1/instances": consoletest.Respond(200, `{"instances":[{"contract":"try","areas":{"primary":{"waiting":4}}},
			{"contract":"base","areas":{"primary":{"waiting":3}}}]}`),
		"/v1/contracts/base/totals": consoletest.Respond(200,
			`{"areas":{"primary":{"active":30},"extranet":{"active":12}}}`),
		"/v1/contracts/more/totals": consoletest.Respond(200, `{"areas":{"primary":{"active":10}}}`),
		"/v1/contracts/more/usage":  consoletest.Respond(200, `{"areas":{"primary":{"peak":10}}}`),
		"/v1/contracts/base/usage": func(w http.ResponseWriter, r *http.Request) {
			peak := map[string]int{ago(0): 12, ago(10): 21, ago(12): 50}[r.URL.Query().Get("month")]
			consoletest.Respond(200, fmt.Sprintf(`{"areas":{"primary":{"peak":30},"extranet":{"peak":%d}}}`, peak))(w,
				r)
		},
	})
	text := regexp.MustCompile(`(<[^>]*>|\s)+`).ReplaceAllString(send("GET", "/reports/renewal", "").Body.String(), " ")
	for _, want := range []string{" 50 21 12 0 12 base primary", " 30 30 30 0 30 more primary", " 10 10 10 7 17 "} {
		if !strings.Contains(text, want) || strings.Contains(text, "try primary") {
			t.Errorf("want a row with %q, and none for the trial: %s", want, text)
		}
	}
}
