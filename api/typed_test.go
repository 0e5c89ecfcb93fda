package api_test

import (
	"strings"
	"testing"
)

// Notes are accepted as people paste them into the console, with special spaces and soft hyphens.
func TestPastedNotes(t *testing.T) {
	f, _ := newSampleFixture(t)
	for path, fields := range map[string]string{
		"/v1/pools":    `"name":"noted","contract":"acme","size":1,"shared":true,"products":{"cad":{}}`,
		"/v1/requests": `"contract":"acme","product":"cad","seats":1`,
	} {
		got := f.do(request{method: "POST", path: path, body: `{` + fields + `,"note":"cost\u00a0cen\u00adtre"}`}).want(201)
		if !strings.Contains(string(got.body), `"note":"cost centre"`) {
			t.Errorf("response = %s, want the note \"cost centre\" in plain characters", got.body)
		}
	}
}

func TestNeverIsNoEnd(t *testing.T) {
	const never = "9900-01-01T00:00:00Z"
	f, _ := newSampleFixture(t)
	for path, body := range map[string]string{
		"/v1/pools":  `{"name":"lasting","contract":"acme","size":1,"shared":true,"products":{"cad":{}},"valid_until":"` + never + `"}`,
		"/v1/tokens": `{"name":"lasting","role":"auditor","expires":"` + never + `"}`,
	} {
		if got := f.do(request{method: "POST", path: path, body: body}).want(201); strings.Contains(string(got.body), never) {
			t.Errorf("response = %s, want no mention of %s", got.body, never)
		}
	}
	f.get("/v1/reports/denials?to=" + never).want(200)
	f.get("/v1/reports/denials?from=" + never).want(400)
}
