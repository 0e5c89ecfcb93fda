package console

import (
	"net/http"
	"strings"
	"testing"
)

// I8
func TestExpiredContractOfContinuingGroup(t *testing.T) {
	const areas = `"areas":{"primary":{"max":50,"free":47}}}`
	send := scripted(t, map[string]http.HandlerFunc{
		"/v1/contracts/old":  answers(200, `{"id":"old","ended":true,"adds_up_with":["next"],`+areas),
		"/v1/contracts/next": answers(200, `{"id":"next","adds_up_with":["old"],`+areas),
		"/v1/instances/1":    answers(200, `{"serial":1,"contract":"old","state":"active"}`),
	})
	for id, want := range map[string]bool{"old": false, "next": true} {
		page := send("GET", "/contracts/"+id, "").Body.String()
		if strings.Contains(page, "Create an instance") != want || strings.Contains(page, ">47<") != want {
			t.Errorf("contract %s: %s", id, page)
		}
	}
	wantPage(t, send("GET", "/instances/1", ""), 200, "Instance 1 of contract next is active")
}

// I13, I14
func TestInstanceWithUnknownSender(t *testing.T) {
	replaced := answers(200, `{"serial":1,"key":"new"}`)
	send := scripted(t, map[string]http.HandlerFunc{
		"/v1/instances/1": answers(200, `{"serial":1,"name":"wiki","contract":"a","senders_disagree":true,
			"senders":[{"sender":"laptop-7","active":{"primary":0}}]}`),
		"/v1/instances/1/key": replaced,
	})
	wantPage(t, send("GET", "/instances/1", ""), 200, "laptop-7")
	wantPage(t, send("GET", "/instances/1/key", ""), 200, "/instances/1/replace-key")
	wantPage(t, send("GET", "/instances/1/replace-key", ""), 200, "All earlier keys will stop working")
}
