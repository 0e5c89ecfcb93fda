package seats

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// queueFake answers a checkout with a ticket, which is offered seats after so many waits.
func queueFake(waits int) http.Handler {
	var mu sync.Mutex
	ticket := strings.TrimSuffix(commandtest.TicketAnswer, "}")
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		w.Header().Set("Content-Type", "application/json")
		answer, status := commandtest.TicketAnswer, 200
		switch r.Method + " " + r.URL.Path {
		case "POST /v1/checkouts":
			answer, status = `{"ticket":`+ticket+`,"handle":"secret"}}`, 202
		case "GET /v1/pools/design":
			answer = commandtest.PoolAnswer
		case "GET /v1/tickets/7":
			if waits--; waits < 0 {
				answer = strings.Replace(commandtest.TicketAnswer, "waiting", "offered", 1)
			}
		case "POST /v1/tickets/7/claim":
			answer, status = `{"lease":`+strings.TrimSuffix(commandtest.LeaseAnswer, "}")+`,"handle":"secret"}}`, 201
		}
		w.WriteHeader(status)
		_, _ = io.WriteString(w, answer)
	})
}

var bob = strings.Fields("checkout design cad --user bob@acme.example --client ws-18")

// A ticket is no lease: scripts see that by the exit code.
func TestCheckoutQueues(t *testing.T) {
	f := commandtest.NewFake(t, 200, "")
	f.Config.Handler = queueFake(0)
	file := filepath.Join(t.TempDir(), "handle")
	got := run(t, commandtest.At(f.Server), append(bob, "--queue", "--out", file)...)
	if got.Code != command.ExitQueued || !strings.Contains(got.Out, "position        2") || !strings.Contains(got.Err, "ticket 7 is waiting in the queue with 1 ahead of it, about 1m20s") || strings.Contains(got.Out, "secret") {
		t.Errorf("%+v", got)
	}
	if text, err := os.ReadFile(file); err != nil || string(text) != "secret\n" {
		t.Errorf("%q, %v", text, err)
	}
}

// Who waits keeps the ticket until seats are offered, and claims them.
func TestCheckoutWaits(t *testing.T) {
	f := commandtest.NewFake(t, 200, "")
	f.Config.Handler = queueFake(2)
	if got := run(t, commandtest.At(f.Server), append(bob, "--wait", "1m")...); got.Code != command.ExitOK || !strings.Contains(got.Out, "lease     42") {
		t.Errorf("%+v", got)
	}
	f.Config.Handler = queueFake(1_000_000)
	if got := run(t, commandtest.At(f.Server), append(bob, "--wait", "30ms")...); got.Code != command.ExitQueued {
		t.Errorf("%+v", got)
	}
}

// A command that may wait does so through a partition, and says why once. Its ticket may be gone afterwards.
func TestCommandsWaitThroughAPartition(t *testing.T) {
	const isolated = `{"code":"no_leader","detail":"Lyon is isolated.","facts":{"alone_seconds":15}}`
	for args, want := range map[string]int{
		strings.Join(bob, " ") + " --wait 1m":         command.ExitOK,
		"run design cad --also fem --wait 1m -- true": command.ExitOK,
		"run design cad --wait 0 -- true":             command.ExitUnreachable,
	} {
		var checkouts, polls atomic.Int32
		healed := queueFake(0)
		f := commandtest.NewFake(t, 200, "")
		f.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/problem+json")
			switch {
			case r.URL.Path == "/v1/checkouts" && checkouts.Add(1) <= 2:
				w.WriteHeader(http.StatusServiceUnavailable)
				_, _ = io.WriteString(w, isolated)
			case r.URL.Path == "/v1/tickets/7" && polls.Add(1) == 1:
				w.WriteHeader(http.StatusGone)
				_, _ = io.WriteString(w, `{"code":"ticket_gone","detail":"The ticket has expired."}`)
			default:
				healed.ServeHTTP(w, r)
			}
		})
		got := run(t, commandtest.At(f.Server), strings.Fields(args)...)
		if got.Code != want || strings.Count(got.Err, "Lyon is isolated") != 1 {
			t.Errorf("%s: %+v", args, got)
		}
	}
}
