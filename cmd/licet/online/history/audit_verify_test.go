package history

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// chainFake is a node whose trail ends with a row; it answers for the rows that are named, and for no other.
func chainFake(t *testing.T, node string, last int, chain string, rows map[int]string) string {
	t.Helper()
	f := commandtest.NewFake(t, 200, "")
	f.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Licet-Node", node)
		w.Header().Set("Content-Type", "application/json")
		var seq int
		if _, err := fmt.Sscanf(r.URL.Path, "/v1/audit/%d", &seq); err != nil {
			_, _ = fmt.Fprintf(w, `{"rows":[],"last":%d,"chain":%q,"oldest":1}`, last, chain)
			return
		}
		switch rows[seq] {
		case "":
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusNotFound)
			_, _ = io.WriteString(w, `{"code":"audit_row_not_found","detail":"There is no such row."}`)
		case "dies":
			panic(http.ErrAbortHandler)
		default:
			_, _ = fmt.Fprintf(w, `{"seq":%d,"chain":%q}`, seq, rows[seq])
		}
	})
	return f.URL
}

// Only what was verified is called whole: of a node that does not answer nothing is known.
func TestAuditVerifyServer(t *testing.T) {
	paris := chainFake(t, "paris", 9, "99", map[int]string{7: "77", 5: "dies"})
	silent := commandtest.NewFake(t, 200, "")
	silent.Close()
	for _, c := range []struct {
		name, other, state, say string
		exit                    int
	}{
		{"the same end", chainFake(t, "lyon", 9, "99", nil), "whole", "", command.ExitOK},
		{"behind", chainFake(t, "lyon", 7, "77", nil), "whole", "", command.ExitOK},
		{"nothing yet", chainFake(t, "lyon", 0, "00", nil), "whole", "", command.ExitOK},
		{
			"other rows", chainFake(t, "lyon", 7, "66", nil), "damaged",
			"node paris and node lyon have different entries up to entry 7", command.ExitRefused,
		},
		{"no answer", silent.URL, "unverified", silent.URL + " could not be checked", command.ExitUnreachable},
		{
			"a node that dies meanwhile", chainFake(t, "lyon", 5, "55", nil), "unverified",
			paris + " could not be checked", command.ExitUnreachable,
		},
		{
			"a row that is gone", chainFake(t, "lyon", 6, "66", nil), "unverified",
			"entry 6, the newest on one of the two nodes, is no longer on the other", command.ExitUnreachable,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			environ := []string{"LICET_ENDPOINTS=" + paris + "," + c.other, "LICET_TIMEOUT=300ms"}
			got := run(t, environ, "audit", "verify", "--server")
			if got.Code != c.exit || !strings.HasSuffix(got.Out, "\n"+c.state+"\n") || !strings.Contains(got.Out+got.Err, c.say) {
				t.Errorf("audit verify: got %+v, want status %d, state %s and message %q", got, c.exit, c.state, c.say)
			}
			asJSON := run(t, environ, "audit", "verify", "--server", "-o", "json")
			if asJSON.Code != c.exit || !strings.HasPrefix(asJSON.Out, `{"state":"`+c.state+`"`) {
				t.Errorf("audit verify -o json: got %+v, want status %d and state %s", asJSON, c.exit, c.state)
			}
		})
	}
	// What is damaged is damaged, whoever else is silent.
	environ := []string{
		"LICET_ENDPOINTS=" + strings.Join([]string{paris, chainFake(t, "lyon", 9, "66", nil), silent.URL}, ","),
		"LICET_TIMEOUT=300ms",
	}
	got := run(t, environ, "audit", "verify", "--server")
	if got.Code != command.ExitRefused || !strings.HasSuffix(got.Out, "\ndamaged\n") {
		t.Errorf("conflicting nodes: got %+v, want a failure with the state damaged", got)
	}
	environ = []string{"LICET_ENDPOINTS=" + silent.URL, "LICET_TIMEOUT=300ms"}
	if got := run(t, environ, "audit", "verify", "--server"); got.Code != command.ExitUnreachable || got.Out != "" {
		t.Errorf("no node responds: got %+v, want the status for an unreachable cluster, and no output", got)
	}
}
