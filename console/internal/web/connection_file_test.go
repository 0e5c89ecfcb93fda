package web_test

import (
	"encoding/base64"
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
)

func TestNewTokenComesWithItsConnectionFile(t *testing.T) {
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/tokens":            consoletest.Respond(200, `{"token":"licet_new"}`),
		"/v1/cluster/endpoints": consoletest.Respond(200, `{"endpoints":["https://lyon:7001"]}`),
	})
	send("POST", "/new/token", "_id=a&name=desks&role=client&pools=design")
	w := send("GET", "/secret", "")
	found := regexp.MustCompile(`download="default.licet" href="data:[^,]*,([^"]*)"`).
		FindStringSubmatch(w.Body.String())
	if found == nil {
		t.Fatalf("there is no button: %s", w.Body)
	}
	file, err := base64.StdEncoding.DecodeString(html.UnescapeString(found[1]))
	got := strings.Join(strings.Fields(string(file)), "")
	if err != nil || got != `{"endpoints":["http://example.com","https://lyon:7001"],"token":"licet_new"}` {
		t.Errorf("the connection file is %s (error %v), want both endpoints and the new token", got, err)
	}
}

func TestConnectionFileHasOnlyThePublicAddress(t *testing.T) {
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/tokens": consoletest.Respond(200, `{"token":"licet_new"}`),
		"/v1/status": consoletest.Respond(200, `{"public_url":"https://licet.example"}`),
	})
	send("POST", "/new/token", "_id=a&name=desks&role=client&pools=design")
	consoletest.WantPage(t, send("GET", "/secret", ""), 200, "the addresses to connect to: https://licet.example. Copy")
}
