package console_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
)

// I8
func TestExpiredContractOfContinuingGroup(t *testing.T) {
	const areas = `"areas":{"primary":{"max":50,"free":47}}}`
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/contracts/old":  consoletest.Respond(200, `{"id":"old","ended":true,"adds_up_with":["next"],`+areas),
		"/v1/contracts/next": consoletest.Respond(200, `{"id":"next","adds_up_with":["old"],`+areas),
		"/v1/instances/1":    consoletest.Respond(200, `{"serial":1,"contract":"old","state":"active"}`),
	})
	for id, want := range map[string]bool{"old": false, "next": true} {
		page := send("GET", "/contracts/"+id, "").Body.String()
		if strings.Contains(page, "Create an instance") != want || strings.Contains(page, ">47<") != want {
			t.Errorf("contract %s: %s", id, page)
		}
	}
	consoletest.WantPage(t, send("GET", "/instances/1", ""), 200, "Instance 1 of contract next is active")
}

// I13, I14
func TestInstanceWithUnknownSender(t *testing.T) {
	replaced := consoletest.Respond(200, `{"serial":1,"key":"new"}`)
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/instances/1": consoletest.Respond(200, `{"serial":1,"name":"wiki","contract":"a","senders_disagree":true,
			"senders":[{"sender":"laptop-7","active":{"primary":0}}]}`),
		"/v1/instances/1/key": replaced,
	})
	consoletest.WantPage(t, send("GET", "/instances/1", ""), 200, "laptop-7")
	consoletest.WantPage(t, send("GET", "/instances/1/key", ""), 200, "/instances/1/replace-key")
	consoletest.WantPage(t, send("GET", "/instances/1/replace-key", ""), 200, "All earlier keys will stop working")
}

// A3: a full area with people who wait is on the overview, and gets the users that the contract has to spare.
func TestFullAreaGetsSpareUsers(t *testing.T) {
	const portal = `{"serial":1,"name":"portal","contract":"acme","areas":{"primary":{"allocation":3,` +
		`"active":3,"blocked":4,"waiting":3}}}`
	spare, sent := "0", ""
	note := func(answer string) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodGet && !r.URL.Query().Has("dry_run") {
				var body json.RawMessage
				_ = json.NewDecoder(r.Body).Decode(&body) // the test compares it
				sent += string(body)
			}
			consoletest.Respond(200, answer)(w, r)
		}
	}
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/instances": consoletest.Respond(200, `{"instances":[`+portal+`]}`), "/v1/instances/1": note(portal),
		"/v1/instances/1/syncs": note(`{"results":["activated","activated"]}`),
		"/v1/instances/1/accounts": consoletest.Respond(200,
			`{"accounts":[{"name":"zoe","area":"primary"},{"name":"bob","area":"primary"}]}`),
		"/v1/contracts/acme": func(w http.ResponseWriter, r *http.Request) {
			consoletest.Respond(200, `{"id":"acme","revision":1,"areas":{"primary":{"free":`+spare+`}}}`)(w, r)
		},
	})
	consoletest.WantPage(t, send("GET", "/", ""), 200, "Area primary of portal is full. 3 people are waiting.",
		"Request more")
	spare = "2"
	for _, path := range []string{"/", "/instances/1"} {
		w := send("GET", path, "")
		consoletest.WantPage(t, w, 200, "2 unallocated users", "Allocate more and activate waiting users")
		if strings.Contains(w.Body.String(), "Request more") {
			t.Errorf("%s offers to buy what the contract has", path)
		}
	}
	const path = "/instances/1/admit?area=primary"
	w := send("GET", path, "")
	consoletest.WantPage(t, w, 200, "will get 5 users in primary instead of 3",
		"2 users will be activated: zoe, bob.", "1 person will still be waiting.")
	_, confirms, _ := strings.Cut(w.Body.String(), `name="_confirms" value="`)
	send("POST", path, "users=5&_confirms="+confirms[:64])
	want := `{"allocation":{"primary":5}}{"accounts":[{"area":"primary","name":"zoe"},{"area":"primary","name":"bob"}]}`
	if sent != want {
		t.Errorf("the form sent %s", sent)
	}
}
