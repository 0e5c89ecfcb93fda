package console_test

import (
	"maps"
	"net/http"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
)

func TestOnlyAnEmptyClusterHasTheGuide(t *testing.T) {
	check := func(other map[string]http.HandlerFunc, want string) {
		t.Helper()
		paths := map[string]http.HandlerFunc{"/v1/leases/1": consoletest.Respond(404, `{"code":"lease_not_found"}`)}
		maps.Copy(paths, other)
		consoletest.WantWords(t, consoletest.SignIn(t, paths)("GET", "/", ""), want)
	}
	check(nil, "Check out your first seat")
	check(map[string]http.HandlerFunc{"/v1/leases/1": consoletest.Respond(410, `{"code":"lease_ended"}`)},
		"not first seat")
	check(map[string]http.HandlerFunc{"/v1/contracts": consoletest.Respond(200, `{"contracts":[{"id":"a"}]}`)},
		"not first seat")
	check(map[string]http.HandlerFunc{
		"/v1/pools": consoletest.Respond(200,
			`{"pools":[{"state":"active","definition":{"products":{"a":{}}},"watch":{}}]}`),
	}, "not first seat")
}
