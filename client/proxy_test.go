package client

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/licet/licet/api/apiv1"
)

// Each further attempt with a wrong password would bring the user's account closer to being locked.
func TestProxyThatRejectsAPasswordIsAskedOnce(t *testing.T) {
	for _, endpoint := range []string{"https://lyon.example.com", "http://lyon.example.com"} {
		var asked atomic.Int32
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			asked.Add(1)
			w.WriteHeader(http.StatusProxyAuthRequired)
		}))
		t.Cleanup(proxy.Close)
		file := filepath.Join(t.TempDir(), "default.licet")
		content := fmt.Appendf(nil, `{"endpoints": [%q], "proxy": "ann:old@%s"}`, endpoint, proxy.Listener.Addr())
		if err := os.WriteFile(file, content, 0o600); err != nil {
			t.Fatal(err)
		}
		t.Setenv("LICET_CONNECTION", file)
		fromFile, _ := FromFile(file)
		options, err := FromEnvironment()
		if err != nil || options.Proxy != fromFile.Proxy {
			t.Fatalf("the proxies are %q and %q: %v", options.Proxy, fromFile.Proxy, err)
		}
		options.MembersDir, options.Discover = "", false
		c, err := New(options)
		if err != nil {
			t.Fatal(err)
		}
		_, err = c.Checkout(t.Context(), apiv1.Checkout{Product: "cad", User: "ann", Client: "ws-1"})
		c.Close()
		e, _ := errors.AsType[*Error](err)
		if CodeOf(err) != CodeUnreachable || asked.Load() != 1 || !strings.Contains(e.Advice(), "PASSWORD") {
			t.Errorf("%s: %v after %d requests; want unreachable after one, with advice", endpoint, err, asked.Load())
		}
	}
}

func TestSeatTriesARejectedPasswordBeforeItIsLost(t *testing.T) {
	t.Parallel()
	var renewals atomic.Int32
	renewed := make(chan struct{})
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if !strings.HasSuffix(r.URL.Path, "/renew") {
			fmt.Fprint(w, `{"lease":{"id":1,"pool":"p","product":"cad","count":1,"ttl":6,"handle":"h"}}`)
			return
		}
		switch renewals.Add(1) {
		case 1:
			w.WriteHeader(http.StatusProxyAuthRequired)
		case 2:
			close(renewed)
		}
		fmt.Fprint(w, `{"ttl":6}`)
	}))
	defer proxy.Close()
	c, err := New(Options{
		Endpoints: []string{"http://lyon.test"}, Proxy: "ann:new@" + proxy.Listener.Addr().String(),
		ResumeDir: t.TempDir(),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	seat, err := c.Hold(t.Context(), apiv1.Checkout{Product: "cad", User: "ann", Client: "ws-1"})
	if err != nil {
		t.Fatal(err)
	}
	defer seat.Close()

	select {
	case <-renewed:
	case <-seat.Lost():
		t.Errorf("the seat was lost after %d renewals: %v", renewals.Load(), seat.Err())
	}
}

func TestInspectionWithoutAProxyIsNamed(t *testing.T) {
	options := namedNode(t, httptest.NewTLSServer, "lyon.example.com")
	options.CA, options.Proxy = nil, "direct"
	e, _ := errors.AsType[*Error](readAfresh(t, options, resolvesTo("127.0.0.1")))
	if e == nil || !strings.Contains(e.Detail, "Acme Co") || !strings.Contains(e.Advice(), "TLS inspection") {
		t.Errorf("got %+v; want the CA's name, and advice about inspection", e)
	}
}

func TestErrorPageBehindAProxyNamesTheProxy(t *testing.T) {
	options := Options{Endpoints: []string{"https://lyon.example.com"}, Proxy: "127.0.0.1:1"}
	c, err := New(options)
	if err != nil {
		t.Fatal(err)
	}
	c.Transport().DialContext = func(context.Context, string, string) (net.Conn, error) { return nil, net.ErrClosed }
	c.probeHealth(t.Context(), options.Endpoints[0]) // records the route
	e := &Error{Code: CodeBadAnswer, Status: http.StatusServiceUnavailable}
	c.nameProxy(options.Endpoints[0], e)
	if !strings.Contains(e.Detail, "proxy 127.0.0.1:1") || !strings.Contains(e.Advice(), "may not trust") {
		t.Errorf("got %q and %q; want the proxy's name, and advice about the CA", e.Detail, e.Advice())
	}
}
