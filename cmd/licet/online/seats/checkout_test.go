package seats

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

var bob = strings.Fields("checkout design cad --user bob@acme.example --client ws-18")

// A ticket is no lease: scripts see that by the exit code.
func TestCheckoutQueues(t *testing.T) {
	f := commandtest.NewFake(t, 200, "")
	f.Config.Handler = commandtest.QueueHandler(0)
	file := filepath.Join(t.TempDir(), "handle")
	got := run(t, commandtest.EnvironFor(f.Server), append(bob, "--queue", "--handle-file", file)...)
	if got.Code != command.ExitQueued || !strings.Contains(got.Out, "Created ticket 7") ||
		!strings.Contains(got.Err, "ticket 7 is waiting in the queue with 1 ahead of it, about 1m20s") ||
		strings.Contains(got.Out, "secret") {
		t.Errorf("queued checkout: got %+v, want ticket 7 with its estimated wait, and no secret",
			got)
	}
	if text, err := os.ReadFile(file); err != nil || string(text) != "ticket:7:secret\n" {
		t.Errorf("got saved handle %q and error %v, want the ticket's secret", text, err)
	}
}

// Who waits keeps the ticket until seats are offered, and claims them.
func TestCheckoutWaits(t *testing.T) {
	f := commandtest.NewFake(t, 200, "")
	f.Config.Handler = commandtest.QueueHandler(2)
	got := run(t, commandtest.EnvironFor(f.Server), append(bob, "--wait", "1m")...)
	if got.Code != command.ExitOK || !strings.Contains(got.Out, "as lease 42") {
		t.Errorf("checkout --wait 1m: got %+v, want success with lease 42", got)
	}
	f.Config.Handler = commandtest.QueueHandler(1_000_000)
	shortWait := slices.Concat(bob, []string{"--wait", "30ms"})
	if got := run(t, commandtest.EnvironFor(f.Server), shortWait...); got.Code != command.ExitQueued {
		t.Errorf("checkout whose wait times out: got %+v, want the status for a queued request", got)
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
		healed := commandtest.QueueHandler(0)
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
		got := run(t, commandtest.EnvironFor(f.Server), strings.Fields(args)...)
		if got.Code != want || strings.Count(got.Err, "Lyon is isolated") != 1 {
			t.Errorf("%s: got %+v, want status %d and one message about the outage", args, got, want)
		}
	}
}

func TestCheckoutStatesARelease(t *testing.T) {
	f := commandtest.NewFake(t, 200, "{}")
	ask := func(date string) int {
		return run(t, commandtest.EnvironFor(f.Server), "checkout", "design", "cad", "--released", date).Code
	}
	if code := ask("March"); code != command.ExitUsage {
		t.Errorf("a bad date exits with status %d", code)
	}
	ask("2026-03-02")
	if !strings.Contains(strings.Join(f.Bodies, ""), `"released":"2026-03-02T00:00:00Z"`) {
		t.Errorf("the checkout sent %q", f.Bodies)
	}
}
