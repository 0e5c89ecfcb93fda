package console_test

import (
	"errors"
	"fmt"
	"net/http"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
	"github.com/licet/licet/fsm/notices"
)

func TestClusterPageDrawsSitesAndLinks(t *testing.T) {
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/status": consoletest.Respond(200, `{"leader":"a","riding":[{"site":"paris","seats":1,"running":true}]}`),
		"/v1/cluster/members": consoletest.Respond(200, `{"members":[
		{"id":"a","site":"lyon","voter":true,"healthy":true,"leader":true,"links":{"reaches":["b","c"],
			"round_trips_ms":{"b":550}},"heartbeat_timeout_ms":1000},
		{"id":"b","site":"nice","voter":true,"healthy":true,"links":{"reaches":["a"],"unreachable":["c"]}},
		{"id":"c","site":"paris","voter":true,"healthy":true}]}`),
	})
	w := send("GET", "/cluster", "")
	consoletest.WantOrder(t, w, "node b can't connect to node c", "between a and b is 550 ms",
		`<line class="working"`, `<line class="unknown"`, `<line class="broken"`,
		"nice: working (550 ms), paris: unknown", "nice may be unable to grant seats",
		"lyon: working (550 ms), paris: broken", "The other sites keep granting seats")
	consoletest.WantOrder(t, w, ">lyon (leader)</text>", ">nice</text>")
	consoletest.WantWords(t, w, "still running", "not Mark as down")
	consoletest.WantOrder(t, send("GET", "/", ""), "A link is broken")
}

func TestHalfABackupIsAborted(t *testing.T) {
	send := consoletest.SignIn(t,
		map[string]http.HandlerFunc{"/v1/backup": func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/vnd.licet.backup")
			fmt.Fprint(w, "half")
			panic(http.ErrAbortHandler)
		}})
	defer func() {
		if err, _ := recover().(error); !errors.Is(err, http.ErrAbortHandler) {
			t.Errorf("the download ended with %v", err)
		}
	}()
	send("GET", "/cluster/backup", "")
}

func TestEveryNoticeHasWords(t *testing.T) {
	for _, kind := range notices.NoticeKinds() {
		if kind.Occasion() == "" {
			t.Errorf("noticeWords lacks %s", kind)
		}
	}
}
