package harness

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// FakeIsolatedNode returns the URL of a node that serves only stale reads, always with the pool design.
func FakeIsolatedNode(t *testing.T) string {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("consistency") == "stale" {
			w.Header().Set("Content-Type", "application/json")
			w.Header().Set("Licet-Age-Ms", "300000")
			fmt.Fprintf(w, `{"pools":[%s]}`, commandtest.PoolAnswer)
			return
		}
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusServiceUnavailable)
		fmt.Fprint(w, `{"code":"no_leader","detail":"No leader.","next":"Wait.",
			"facts":{"site":"lyon","alone_seconds":300}}`)
	}))
	t.Cleanup(node.Close)
	return node.URL
}
