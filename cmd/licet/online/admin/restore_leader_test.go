package admin

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// election is a cluster of two fake nodes, in which lyon leads until paris takes over.
type election struct {
	lyon, paris *httptest.Server
	parisLeads  atomic.Bool
	// atLyon and atParis respond to an upload, and onStatus runs after paris has sent its status.
	atLyon, atParis http.HandlerFunc
	onStatus        func()

	mu sync.Mutex
	// uploads has the request id and the body of each.
	uploads []string
}

func newElection(t *testing.T) *election {
	t.Helper()
	e := &election{onStatus: func() {}, atParis: func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{}") }}
	start := func(status func(io.Writer), restore *http.HandlerFunc) *httptest.Server {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			if r.Method == http.MethodGet {
				status(w)
				return
			}
			body, _ := io.ReadAll(r.Body) // the test compares it
			e.mu.Lock()
			e.uploads = append(e.uploads, r.Header.Get("Idempotency-Key")+" "+string(body))
			e.mu.Unlock()
			(*restore)(w, r)
		}))
		t.Cleanup(node.Close)
		return node
	}
	e.lyon = start(func(w io.Writer) {
		if e.parisLeads.Load() {
			panic(http.ErrAbortHandler)
		}
		fmt.Fprint(w, `{"id":"lyon","role":"leader","consensus":{"term":1}}`)
	}, &e.atLyon)
	e.paris = start(func(w io.Writer) {
		if e.parisLeads.Load() {
			fmt.Fprint(w, `{"id":"paris","role":"leader","consensus":{"term":2}}`)
			return
		}
		fmt.Fprintf(w, `{"id":"paris","role":"follower","leader":"lyon","leader_http":%q}`, e.lyon.URL)
		e.onStatus()
	}, &e.atParis)
	return e
}

// restore uploads a backup, with only paris as its endpoint.
func (e *election) restore(t *testing.T, timeout string) commandtest.Result {
	t.Helper()
	upload := func() *cli.Command {
		return command.Verb{Name: "restore", Run: func(s *command.Session) error {
			_, err := restoreThroughLeader(s, client.RestoreOf{Into: "c", Bytes: 6}, upload{state: []byte("backup")})
			return err
		}}.Command()
	}
	var said strings.Builder
	streams := command.Streams{Out: &said, Err: &said, Environ: commandtest.EnvironFor(e.paris)}
	program := command.Program{Commands: []func() *cli.Command{upload}}
	code := program.Run(context.Background(), []string{"licet", "restore", "--timeout", timeout}, streams)
	return commandtest.Result{Code: code, Err: said.String()}
}

func reject(status int, code string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(status)
		fmt.Fprintf(w, `{"code":%q,"detail":%[1]q}`, code)
	}
}

func TestRestoreFollowsANewLeader(t *testing.T) {
	if testing.Short() {
		t.Skip("long: waits for the next poll")
	}
	for name, fail := range map[string]http.HandlerFunc{
		"steps down":  reject(http.StatusConflict, "leader_only"),
		"is isolated": reject(http.StatusServiceUnavailable, "no_leader"),
		"crashes":     func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
		"loses power": func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() },
	} {
		t.Run("the leader "+name, func(t *testing.T) {
			t.Parallel()
			e := newElection(t)
			e.atLyon = func(w http.ResponseWriter, r *http.Request) {
				e.parisLeads.Store(true)
				fail(w, r)
			}
			got := e.restore(t, "1m")
			e.mu.Lock()
			defer e.mu.Unlock()
			if got.Code != command.ExitOK || len(e.uploads) != 2 || e.uploads[0] != e.uploads[1] {
				t.Errorf("got %+v after the uploads %q, want success after two equal ones", got, e.uploads)
			}
		})
	}

	t.Run("a follower still names the dead leader", func(t *testing.T) {
		t.Parallel()
		e := newElection(t)
		e.lyon.Close()
		e.onStatus = func() { e.parisLeads.Store(true) }
		if got := e.restore(t, "1m"); got.Code != command.ExitOK {
			t.Errorf("got %+v, want success", got)
		}
	})

	t.Run("a rejection doesn't hide an upload in doubt", func(t *testing.T) {
		t.Parallel()
		e := newElection(t)
		e.atParis = reject(http.StatusConflict, "seats_at_risk")
		e.atLyon = func(http.ResponseWriter, *http.Request) {
			e.parisLeads.Store(true)
			panic(http.ErrAbortHandler)
		}
		got := e.restore(t, "1m")
		if got.Code != command.ExitOutcomeUnknown || !strings.Contains(got.Err, "seats_at_risk") {
			t.Errorf("got %+v, want an unknown outcome and the rejection", got)
		}
	})
}

func TestRestoreNamesALeaderThatItCannotReach(t *testing.T) {
	if testing.Short() {
		t.Skip("long: waits for the timeout")
	}
	t.Parallel()
	blocked, behindProxy := newElection(t), newElection(t)
	blocked.lyon.Close()
	behindProxy.atLyon = reject(http.StatusConflict, "leader_only")
	for _, e := range []*election{blocked, behindProxy} {
		if got := e.restore(t, "2s"); !strings.Contains(got.Err, "Copy the backup to node lyon") {
			t.Errorf("got %+v, want the advice to go to lyon", got)
		}
	}
}
