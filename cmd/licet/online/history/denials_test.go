package history

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command/commandtest"
)

func TestDenialsSayWhatWasSearched(t *testing.T) {
	f := commandtest.NewFake(t, 200, `{"denials":[],"total":4000}`)
	for _, format := range []string{"table", "json"} {
		got := run(t, commandtest.EnvironFor(f.Server), "denials", "--user", "ann", "-o", format)
		if !strings.Contains(got.Out+got.Err, "Only the newest 1000 of 4000 entries were searched") {
			t.Errorf("-o %s: %+v, want a note on the entries that were not searched", format, got)
		}
	}
}

func TestDenialsOfAUserAtAnOlderNode(t *testing.T) {
	const rows = `{"denials":[{"user":"ann@x.org","of":"ann@x.org"},{"user":"bob","of":"bob"}]}`
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		status, kind, body := 200, "json", rows
		if r.URL.Query().Has("user") {
			status, kind, body = 400, "problem+json", `{"code":"bad_request","status":400}`
		} else if strings.Contains(r.URL.Path, "reports") {
			kind, body = "x-ndjson", `{"answer":`+rows+"}\n"
		}
		w.Header().Set("Content-Type", "application/"+kind)
		w.WriteHeader(status)
		_, _ = w.Write([]byte(body))
	}))
	defer node.Close()
	for _, flag := range []string{"--unserved", "--summary"} {
		got := run(t, commandtest.EnvironFor(node), "denials", "--user", "Ann", flag)
		if !strings.Contains(got.Out, "ann@x.org") || strings.Contains(got.Out, "bob") {
			t.Errorf("%s: %+v, want only ann", flag, got)
		}
	}
}
