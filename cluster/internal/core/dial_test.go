package core

import (
	"context"
	"net"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
)

func TestRestartedNodeReachesItsPeerWithoutDNS(t *testing.T) {
	peer, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer peer.Close()
	defer func() { lookupHost = net.DefaultResolver.LookupHost }()

	o := Options{DataDir: t.TempDir(), Log: hclog.NewNullLogger()}
	for _, dnsErr := range []error{nil, &net.DNSError{IsNotFound: true}} {
		lookupHost = func(context.Context, string) ([]string, error) { return []string{"127.0.0.1"}, dnsErr }
		conn, err := New(o).Options.Dial(t.Context(), strings.Replace(peer.Addr().String(), "127.0.0.1", "lyon", 1))
		if err != nil {
			t.Fatal(err)
		}
		conn.Close()
	}
}
