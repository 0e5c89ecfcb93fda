package web_test

import (
	"net/http"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
)

func TestMenuLeavesOutWhatIsNotUsed(t *testing.T) {
	paths := map[string]http.HandlerFunc{}
	send := consoletest.SignIn(t, paths)
	consoletest.WantWords(t, send("GET", "/vendors", ""), "not Instances", "not Requests", "not Customers", "Contracts")
	consoletest.WantPage(t, send("GET", "/instances", ""), 200, `aria-current="page">Instances`)
	paths["/v1/instances"] = consoletest.Respond(200, `{"instances":[{"serial":1}]}`)
	paths["/v1/contracts"] = consoletest.Respond(200, `{"contracts":[{"id":"acme"}]}`)
	consoletest.WantWords(t, send("GET", "/vendors", ""), "Instances", "Requests")
}
