package console

import (
	"net/http"
	"testing"
)

func TestClusterPageDrawsSitesAndLinks(t *testing.T) {
	send := scripted(t, map[string]http.HandlerFunc{
		"/v1/status": answers(200, `{"leader":"a","riding":[{"site":"paris","seats":1,"running":true}]}`),
		"/v1/cluster/members": answers(200, `{"members":[
		{"id":"a","site":"lyon","voter":true,"healthy":true,"leader":true,"links":{"reaches":["b","c"]}},
		{"id":"b","site":"nice","voter":true,"healthy":true,"links":{"reaches":["a"],"unreachable":["c"]}},
		{"id":"c","site":"paris","voter":true,"healthy":true}]}`),
	})
	w := send("GET", "/cluster", "")
	wantOrder(t, w, "node b can't connect to node c",
		`<line class="working"`, `<line class="unknown"`, `<line class="broken"`,
		"nice: working, paris: unknown", "nice may be unable to grant seats",
		"lyon: working, paris: broken", "The other sites keep granting seats")
	wantWords(t, w, "still running", "not Mark as down")
	wantOrder(t, send("GET", "/", ""), "A link is broken")
}
