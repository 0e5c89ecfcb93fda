package seats

import (
	"bytes"
	"context"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

func TestInterruptedWaitSaysHowToLeaveTheQueue(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	queue := commandtest.QueueHandler(1)
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet && r.URL.Path == "/v1/tickets/7" {
			interrupt()
			<-r.Context().Done()
			return
		}
		queue.ServeHTTP(w, r)
	}))
	defer node.Close()
	file := filepath.Join(t.TempDir(), "handle")
	var output bytes.Buffer
	streams := command.Streams{In: strings.NewReader(""), Out: &output, Err: &output}
	streams.Environ = commandtest.EnvironFor(node)
	program := command.Program{Commands: []func() *cli.Command{Checkout}}
	args := strings.Fields("licet checkout design cad --user ann --wait 1m --handle-file")
	code := program.Run(ctx, append(args, file), streams)
	for _, want := range []string{"was interrupted", "licet checkin --handle-file " + file} {
		if code == command.ExitOK || !strings.Contains(output.String(), want) {
			t.Errorf("got exit status %d and %q, want a failure and %q", code, output.String(), want)
		}
	}
}
