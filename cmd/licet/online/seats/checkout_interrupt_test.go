package seats

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// interruptCheckout interrupts `licet checkout --wait` while the node handles a request, whose response is lost. The
// node rejects the request named rejected. It returns the output, and all requests.
func interruptCheckout(t *testing.T, during, rejected string, flags ...string) (output string, requests []string) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	queue := commandtest.QueueHandler(1)
	var mu sync.Mutex
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		request := r.Method + " " + r.URL.Path
		mu.Lock()
		requests = append(requests, request)
		mu.Unlock()
		switch {
		case request == during && ctx.Err() == nil:
			interrupt()
			<-r.Context().Done()
		case request == rejected:
			w.WriteHeader(http.StatusForbidden)
		default:
			queue.ServeHTTP(w, r)
		}
	}))
	var text bytes.Buffer
	streams := command.Streams{In: strings.NewReader(""), Out: &text, Err: &text}
	streams.Environ = commandtest.EnvironFor(node)
	program := command.Program{Commands: []func() *cli.Command{Checkout}}
	args := strings.Fields("licet checkout design cad --user ann --wait 1m")
	if code := program.Run(ctx, append(args, flags...), streams); code == command.ExitOK {
		t.Errorf("got exit status 0 and %q, want a failure", text.String())
	}
	node.Close()
	return text.String(), requests
}

func TestInterruptedWaitLeavesNothing(t *testing.T) {
	for during, cleanUp := range map[string]string{
		"POST /v1/checkouts":       "/leave",
		"GET /v1/tickets/7":        "/leave",
		"POST /v1/tickets/7/claim": "/return",
	} {
		output, requests := interruptCheckout(t, during, "")
		if !slices.ContainsFunc(requests, func(r string) bool { return strings.HasSuffix(r, cleanUp) }) {
			t.Errorf("interrupted during %s: got %q after %q, want %s", during, output, requests, cleanUp)
		}
	}
}

func TestInterruptedWaitSaysHowToLeaveTheQueue(t *testing.T) {
	file := filepath.Join(t.TempDir(), "handle")
	output, _ := interruptCheckout(t, "GET /v1/tickets/7", "POST /v1/tickets/7/leave", "--handle-file", file)
	for _, want := range []string{"could not give up ticket 7", "licet checkin --handle-file " + file} {
		if !strings.Contains(output, want) {
			t.Errorf("got %q, want %q", output, want)
		}
	}
}
