package client

import (
	"context"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

type resolver func(context.Context, string) ([]string, error)

func resolvesTo(addresses ...string) resolver {
	return func(context.Context, string) ([]string, error) { return addresses, nil }
}

func failsWith(err *net.DNSError) resolver {
	return func(context.Context, string) ([]string, error) { return nil, err }
}

// namedNode starts a node whose certificate, if any, is for *.example.com. It returns options that call it by names.
func namedNode(t *testing.T, start func(http.Handler) *httptest.Server, names ...string) Options {
	node := start(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", jsonType)
		fmt.Fprint(w, "{}")
	}))
	t.Cleanup(node.Close)
	o := Options{MembersDir: t.TempDir()}
	for _, name := range names {
		o.Endpoints = append(o.Endpoints, strings.Replace(node.URL, "127.0.0.1", name, 1))
	}
	if node.TLS != nil {
		o.CA = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: node.Certificate().Raw})
	}
	return o
}

// readAfresh makes one attempt with a new client, as a new process would.
func readAfresh(t *testing.T, o Options, dns resolver) error {
	defer func(before resolver) { lookupHost = before }(lookupHost)
	lookupHost = dns
	c, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.Transport().Proxy = nil
	c.triesEachEndpointOnce = true
	_, err = c.Keys(t.Context())
	return err
}

func TestNewProcessReachesAnUnusedNodeWithoutDNS(t *testing.T) {
	o := namedNode(t, httptest.NewTLSServer, "paris.example.com", "lyon.example.com")
	if err := readAfresh(t, o, resolvesTo("127.0.0.1")); err != nil {
		t.Fatal(err)
	}
	for tick, end := time.Tick(time.Millisecond), time.Now().Add(10*time.Second); time.Now().Before(end); <-tick {
		if saved, _ := os.ReadFile(filepath.Join(o.MembersDir, "host-lyon.example.com.txt")); len(saved) > 0 {
			break
		}
	}
	o.Endpoints = o.Endpoints[1:]
	for name, dns := range map[string]resolver{
		"fails":           failsWith(&net.DNSError{IsTemporary: true}),
		"denies the name": failsWith(&net.DNSError{IsNotFound: true}),
		"hangs": func(context.Context, string) ([]string, error) {
			<-t.Context().Done()
			return nil, t.Context().Err()
		},
	} {
		if err := readAfresh(t, o, dns); err != nil {
			t.Errorf("DNS %s: %v; want a response from Lyon", name, err)
		}
	}
}

func TestRememberedAddressNeedsTheRightCertificate(t *testing.T) {
	o := namedNode(t, httptest.NewTLSServer, "lyon.test")
	for _, dns := range []resolver{resolvesTo("127.0.0.1"), failsWith(&net.DNSError{IsTemporary: true})} {
		if err := readAfresh(t, o, dns); err == nil || !strings.Contains(err.Error(), "not lyon.test") {
			t.Errorf("%v; want the certificate to be rejected for its name", err)
		}
	}
}

func TestDNSOverridesARememberedAddress(t *testing.T) {
	o := namedNode(t, httptest.NewServer, "lyon.test")
	for i, x := range []struct {
		dns     resolver
		reaches bool
	}{
		{resolvesTo("::1"), false},
		{resolvesTo("::1", "127.0.0.1"), true},
		{failsWith(&net.DNSError{IsTemporary: true}), true},
		// Without TLS, the token could go to whoever has the address now.
		{failsWith(&net.DNSError{IsNotFound: true}), false},
	} {
		if err := readAfresh(t, o, x.dns); (err == nil) != x.reaches {
			t.Errorf("step %d: %v; want the node to be reached: %t", i, err, x.reaches)
		}
	}
}
