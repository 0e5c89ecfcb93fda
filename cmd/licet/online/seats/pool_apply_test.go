package seats

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// P12: pools change one by one only if the cluster can't take them in one request, and never silently.
func TestApplyFallsBackToSingleRequests(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"a", "b"} {
		text := "{name: " + name + ", contract: acme, size: 1, products: {cad: {}}}"
		if err := os.WriteFile(filepath.Join(dir, name+".yaml"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, x := range []struct {
		status       int
		code, says   string
		exit, writes int
	}{
		{404, "route_not_found", "older version", command.ExitOK, 2},
		{501, "unsupported", "not finalised", command.ExitOK, 2},
		{413, "body_too_large", "too large", command.ExitOK, 2},
		{409, "contract_exhausted", "b.yaml: ", command.ExitRefused, 0},
	} {
		f := commandtest.NewFake(t, 200, "")
		writes := 0
		f.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			switch {
			case r.URL.Path == "/v1/pool-changes":
				w.Header().Set("Content-Type", "application/problem+json")
				w.WriteHeader(x.status)
				fmt.Fprintf(w, `{"code":%q,"detail":"No.","facts":{"definition":"b"}}`, x.code)
			case r.Method == http.MethodGet:
				fmt.Fprint(w, commandtest.PoolAnswer)
			default:
				if !r.URL.Query().Has("dry_run") {
					writes++
				}
				fmt.Fprint(w, `{"pool":{"definition":{"size":1}}}`)
			}
		})
		got := run(t, commandtest.EnvironFor(f.Server), "pool", "apply", "-f", dir)
		if got.Code != x.exit || writes != x.writes || !strings.Contains(got.Err, x.says) {
			t.Errorf("%s: %d writes, %+v", x.code, writes, got)
		}
	}
}
