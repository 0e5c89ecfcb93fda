package main

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// watched is a verb that is watched, and what it writes, line by line.
type watched struct {
	t         *testing.T
	out, errs *bufio.Reader
	stop      context.CancelFunc
	code      chan int
}

func startWatch(t *testing.T, environ []string, args ...string) *watched {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	out, outEnd := io.Pipe()
	errs, errsEnd := io.Pipe()
	w := &watched{t, bufio.NewReader(out), bufio.NewReader(errs), stop, make(chan int, 1)}
	go func() {
		w.code <- program().Run(ctx, append([]string{"licet"}, args...), command.Streams{
			In: strings.NewReader(""), Out: outEnd, Err: errsEnd, Environ: environ,
		})
		_, _ = outEnd.Close(), errsEnd.Close()
	}()
	return w
}

func (w *watched) want(from *bufio.Reader, parts ...string) {
	w.t.Helper()
	for _, part := range parts {
		if line, err := from.ReadString('\n'); err != nil || !strings.Contains(line, part) || part == "" && line != "\n" {
			w.t.Fatalf("%q (%v), want %q", line, err, part)
		}
	}
}

func TestWatch(t *testing.T) {
	t.Parallel()
	var answer atomic.Value
	asked := make(chan struct{}, 1000)
	f := commandtest.NewFake(t, 200, "")
	f.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		body := answer.Load().(string)
		asked <- struct{}{}
		if strings.HasPrefix(body, `{"code":"no_leader"`) {
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusServiceUnavailable)
		} else if strings.HasPrefix(body, `{"code"`) {
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusNotFound)
		} else {
			w.Header().Set("Content-Type", "application/json")
		}
		_, _ = io.WriteString(w, body)
	})
	environ := append(commandtest.EnvironFor(f.Server), "LICET_TIMEOUT=200ms")
	pool := func(name string) string {
		return `{"pools":[{"definition":{"name":"` + name + `","contract":"c","size":1,"products":{}},"state":"active"}]}`
	}

	answer.Store(pool("one"))
	asJSON := startWatch(t, environ, "pool", "list", "--watch", "--every", "1s", "-o", "json")
	asJSON.want(asJSON.out, `"one"`)
	for range 3 { // what has not changed is not shown again
		select {
		case <-asked:
		case <-time.After(10 * time.Second):
			t.Fatal("it does not ask again, or writes what nobody reads")
		}
	}
	answer.Store(pool("two"))
	asJSON.want(asJSON.out, `"two"`)
	asJSON.stop()
	if code := <-asJSON.code; code != command.ExitOK {
		t.Errorf("exit code %d", code)
	}

	table := startWatch(t, environ, "pool", "list", "--watch", "--every", "1s")
	table.want(table.out, "NAME", "two")
	answer.Store(`{"code":"no_leader","detail":"No leader is known."}`)
	table.want(table.errs, "licet: No leader is known.")
	answer.Store(pool("three"))
	table.want(table.out, "", "NAME", "three")
	answer.Store(`{"code":"pool_not_found","detail":"It is gone."}`)
	table.want(table.errs, "licet: It is gone.")
	if code := <-table.code; code != command.ExitNotFound {
		t.Errorf("exit code %d", code)
	}
}
