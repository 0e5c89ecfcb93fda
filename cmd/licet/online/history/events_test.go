package history

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// Events are printed one by one, as they come, until they can't be followed any more.
func TestEvents(t *testing.T) {
	f := commandtest.NewFake(t, 200, "")
	f.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch uri := r.URL.RequestURI(); uri {
		case "/v1/events?after=6&pool=design":
			w.Header().Set("Content-Type", "text/event-stream")
			_, _ = io.WriteString(w, "retry: 1000\nid: 6\n\n"+
				`id: 7`+"\n"+`data: {"seq":7,"time":"2026-09-01T08:00:00Z","actor":"token-3","kind":"checkout","outcome":"ok","event":"checkout_granted","subject":{"pool":"design"},"result":{"lease":{"id":"42"}}}`+"\n\n"+
				`id: 8`+"\n"+`data: {"seq":8,"time":"2026-09-01T08:00:01Z","actor":"token-3","kind":"checkout","outcome":"pool_full","event":"checkout_denied","detail":"Pool design is full."}`+"\n\n"+
				`id: 9`+"\n"+`data: {"seq":9,"time":"2026-09-01T08:00:02Z","kind":"expire","outcome":"ok","event":"expired","subject":{},"result":{"leases":["42"]}}`+"\n\n")
		case "/v1/events?after=9&pool=design", // and then the search for a similar pool:
			"/v1/pools?consistency=stale&limit=200", "/v1/me/pools?consistency=stale&limit=200",
			"/v1/tokens/self?consistency=stale":
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(403)
			_, _ = io.WriteString(w, `{"code":"forbidden","detail":"No.","next":"Ask."}`)
		default:
			t.Errorf("asked was %s", uri)
		}
	})
	want := `7        2026-09-01T08:00:00Z  checkout_granted   token-3      lease 42 {"pool":"design"}
8        2026-09-01T08:00:01Z  checkout_denied    token-3      Pool design is full.
9        2026-09-01T08:00:02Z  expired                         {"leases":["42"]}
`
	got := run(t, commandtest.EnvironFor(f.Server), "audit", "events", "--pool", "design", "--since", "6")
	if got.Out != want || got.Code != command.ExitRefused {
		t.Errorf("%+v, want\n%s", got, want)
	}
	got = run(t, commandtest.EnvironFor(f.Server), "audit", "events", "--pool", "design", "--since", "6", "-o", "json")
	if strings.Count(got.Out, "\n") != 3 || !strings.Contains(got.Out, `"event":"checkout_granted"`) {
		t.Errorf("events as JSON: got %+v, want 3 lines, including checkout_granted", got)
	}
}
