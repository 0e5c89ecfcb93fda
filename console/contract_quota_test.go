package console_test

import (
	"net/http"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
)

// A quota keeps a line for which the contract's present revision has nothing.
func TestShareFormKeepsAllLines(t *testing.T) {
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/contracts/acme": consoletest.Respond(200, `{"id":"acme","revision":2,"products":{"cad":{"quantity":5}}}`),
		"/v1/contracts/acme/shares": consoletest.Respond(
			200,
			`{"shares":[{"contract":"acme","site":"lyon","revision":7,"lines":[{"of":"product","name":"cam",`+
				`"share":3}]}]}`,
		),
	})
	consoletest.WantPage(t, send("GET", "/contracts/acme/shares/change?site=lyon", ""),
		200, "Seats of cad", "Seats of cam", `value="3"`)
}
