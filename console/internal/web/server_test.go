package web_test

import (
	"net/http"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
)

func TestStoppingNodePointsToAnother(t *testing.T) {
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/tokens/self": consoletest.Respond(503, `{"code":"shutting_down"}`),
		"/v1/status": consoletest.Respond(
			200,
			`{"id":"lyon","leader":"paris","leader_http":"https://paris.example",`+
				`"state":{"clock":"2026-03-01T08:00:00Z"}}`,
		),
	})
	consoletest.WantPage(t, send("GET", "/pools", ""), 503,
		"is shutting down", "1 Mar 2026, 08:00", `href="https://paris.example/pools"`)
}
