package clients

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// At a distant site, each request and each connection before the grant makes the user wait.
func TestLaterStartIsOneRequest(t *testing.T) {
	s := openShop(t, "{days: 30}")
	node, err := url.Parse(s.Endpoints()[0])
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	var requests, connections []string
	proxy := httputil.NewSingleHostReverseProxy(node)
	line := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		if !strings.HasSuffix(r.URL.Path, "/return") && r.URL.Path != "/healthz" { // the start doesn't wait for these
			requests, connections = append(requests, r.Method+" "+r.URL.Path), append(connections, r.RemoteAddr)
		}
		mu.Unlock()
		proxy.ServeHTTP(w, r)
	}))
	defer line.Close()
	env := append(s.online("ann"), "LICET_ENDPOINTS="+line.URL, "PATH="+os.Getenv("PATH"))

	run := func(args string) func() {
		return func() {
			if code, out, errs := RunLicet(t, env, strings.Fields(args)...); code != 0 {
				t.Fatalf("%s: exit code %d:\n%s%s", args, code, out, errs)
			}
		}
	}
	for name, start := range map[string]func(){
		"licet run":      run("run cad -- true"),
		"licet-seat run": func() { s.wants(env, 0, "", "run cad -- true") },
		"a library": func() {
			program := s.pipe(env, "take")
			program.hears("lease=")
			program.end()
		},
	} {
		for _, isLater := range []bool{false, true} {
			start()
			mu.Lock()
			isOneRequest := slices.Equal(requests, []string{"POST /v1/checkouts"})
			if len(slices.Compact(connections)) != 1 || isLater && !isOneRequest {
				t.Errorf("%s (later start: %t) sends %v from %v", name, isLater, requests, connections)
			}
			requests, connections = nil, nil
			mu.Unlock()
		}
	}
}
