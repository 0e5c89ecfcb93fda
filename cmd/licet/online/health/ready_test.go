package health

import (
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// TestReady: a health check needs no token, and one node that does not serve is one too many.
func TestReady(t *testing.T) {
	serves := commandtest.NewFake(t, 200, `{"status":"ok"}`)
	lost := commandtest.NewFake(t, 503,
		`{"type":"t","title":"T","status":503,"detail":"It knows no leader.","code":"no_leader","request_id":"X","next":"Wait."}`)
	got := run(t, []string{"LICET_ENDPOINTS=" + serves.URL}, "cluster", "ready")
	if got.Code != command.ExitOK || got.Out != serves.URL+" serves\n" {
		t.Errorf("of a node that serves: %+v", got)
	}
	got = run(t, []string{"LICET_ENDPOINTS=" + serves.URL}, "cluster", "ready", "-o", "short")
	if got.Code != command.ExitOK || got.Out != serves.URL+" is ready\n" {
		t.Errorf("on a terminal: %+v", got)
	}
	got = run(t, []string{"LICET_ENDPOINTS=" + serves.URL}, "cluster", "ready", "-o", "json")
	if got.Code != command.ExitOK || strings.TrimSpace(got.Out) != `{"ready":["`+serves.URL+`"]}` {
		t.Errorf("as JSON: %+v", got)
	}
	got = run(t, []string{"LICET_ENDPOINTS=" + serves.URL + "," + lost.URL}, "cluster", "ready", "--timeout", "1s")
	if got.Code != command.ExitUnreachable || got.Out != "" || !strings.Contains(got.Err, "It knows no leader.") {
		t.Errorf("of a node that does not serve: %+v", got)
	}
}
