package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// poolNode answers whatever it is asked with one pool, whose state can change.
func poolNode(t *testing.T) (env string, state *atomic.Value) {
	t.Helper()
	state = new(atomic.Value)
	state.Store("inactive")
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"pools":[{"definition":{"name":"design","contract":"acme"},"state":"`+state.Load().(string)+`"}]}`)
	}))
	t.Cleanup(node.Close)
	return "LICET_ENDPOINTS=" + node.URL, state
}

// TestColoursInATerminal: a terminal has them, unless somebody wants none.
func TestColoursInATerminal(t *testing.T) {
	t.Parallel()
	node, _ := poolNode(t)
	for _, test := range []struct {
		env      string
		coloured bool
	}{{"", true}, {"NO_COLOR=1", false}, {"TERM=dumb", false}, {"NO_COLOR=", true}} {
		list := StartTerminal(t, 24, 100, []string{node, test.env}, Program, "pool", "list")
		if shown := list.Reads(`inactive.*\n`); strings.Contains(shown, "\x1b[33minactive") != test.coloured {
			t.Errorf("pool list with %q shows %q, want coloured = %v", test.env, shown, test.coloured)
		}
		wrong := StartTerminal(t, 24, 100, []string{node, test.env}, Program, "frobnicate")
		if shown := wrong.Reads(`licet.*no command`); strings.Contains(shown, "\x1b[31mlicet:") != test.coloured {
			t.Errorf("an error with %q shows %q, want coloured = %v", test.env, shown, test.coloured)
		}
	}
}

// TestWaitIsToldInATerminal: who looks on learns why nothing happens; what a script reads stays as it is.
func TestWaitIsToldInATerminal(t *testing.T) {
	t.Parallel()
	env := []string{"LICET_ENDPOINTS=http://127.0.0.1:1", "LICET_TIMEOUT=6s"}
	x := StartTerminal(t, 24, 200, env, Program, "pool", "list")
	x.Reads(`^licet: http://127.0.0.1:1 is not responding \(connection refused\). ` +
		`Retrying for another [0-4]s; press Ctrl-C to stop.\r\n`)
	if code := x.ExitCode(); code != 6 {
		t.Errorf("exit code %d", code)
	}
	if _, _, errs := RunLicet(t, env, "pool", "list"); strings.Contains(errs, "Retrying") {
		t.Errorf("a script reads %q", errs)
	}
}

// TestWatchInATerminal: each view takes the place of the one before, and the last one stays.
func TestWatchInATerminal(t *testing.T) {
	t.Parallel()
	node, state := poolNode(t)
	x := StartTerminal(t, 24, 100, []string{node, "NO_COLOR=1"}, Program, "pool", "list", "--watch", "--every", "1s")
	before := x.Found
	x.Reads(`\x1b\[\?1049h(?s:.*)\x1b\[HNAME .*\n.*inactive`)
	state.Store("ended")
	x.Reads(`\x1b\[HNAME .*\n.*ended`)
	x.Press("q")
	x.Reads(`\x1b\[\?1049lNAME .*\n.*ended.*\n`)
	if code := x.ExitCode(); code != 0 || x.Settings() != before {
		t.Errorf("exit code %d, the terminal was %+v, is %+v", code, before, x.Settings())
	}
}

func TestLastKnownStateInATerminal(t *testing.T) {
	t.Parallel()
	env := []string{"LICET_ENDPOINTS=" + FakeIsolatedNode(t), "LICET_TOKEN=" + Token, "LICET_TIMEOUT=1h", "NO_COLOR=1"}
	for want, args := range map[string][]string{
		`(?s)site lyon .* last known state, from 5 ?m.*design`: {"pool", "list"},
		`"next":"Add --stale`: {"pool", "list", "-o", "json"},
		`next: Add --stale`:   {"cluster", "backup", t.TempDir()},
		`next: Wait`:          {"pool", "update", "design", "--size", "3", "--timeout", "1s"},
	} {
		x := StartTerminal(t, 40, 200, env, append([]string{Program}, args...)...)
		if shown := x.Reads(want); args[1] == "update" && strings.Contains(shown, "last known") {
			t.Errorf("a change was based on stale data:\n%s", shown)
		}
	}
}
