package client_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/client"
	"github.com/licet/licet/transport"
)

// Each kind of TLS failure gets its own advice.
func TestAdviceOnTLS(t *testing.T) {
	quiet := log.New(io.Discard, "", 0)
	secure, closed := httptest.NewUnstartedServer(http.NotFoundHandler()), httptest.NewUnstartedServer(http.NotFoundHandler())
	secure.Config.ErrorLog, closed.Config.ErrorLog = quiet, quiet
	secure.StartTLS()
	closed.TLS = &tls.Config{ClientAuth: tls.RequireAnyClientCert}
	closed.StartTLS()
	plain := httptest.NewServer(http.NotFoundHandler())
	for _, s := range []*httptest.Server{secure, closed, plain} {
		t.Cleanup(s.Close)
	}
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw})
	roots := x509.NewCertPool()
	roots.AddCert(secure.Certificate())
	later := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{
		RootCAs: roots, MinVersion: tls.VersionTLS12, Time: func() time.Time { return secure.Certificate().NotAfter.Add(time.Hour) },
	}}}
	for _, tt := range []struct {
		name, want string
		options    client.Options
	}{
		{"an authority that nobody knows", "--ca", client.Options{Endpoints: []string{secure.URL}}},
		{
			"another name", "an address that is listed in the node's certificate", client.Options{
				Endpoints: []string{strings.Replace(secure.URL, "127.0.0.1", "localhost", 1)}, CA: ca,
			},
		},
		{"expired", "this machine's clock", client.Options{Endpoints: []string{secure.URL}, HTTPClient: later}},
		{"without the client's certificate", "--client-cert", client.Options{Endpoints: []string{closed.URL}, CA: ca}},
		{
			"no TLS there", "http:// instead of https://", client.Options{
				Endpoints: []string{strings.Replace(plain.URL, "http:", "https:", 1)}, CA: ca,
			},
		},
		{"TLS there", "use https://", client.Options{Endpoints: []string{strings.Replace(secure.URL, "https:", "http:", 1)}}},
		{"nobody there", "Check that the nodes are running", client.Options{Endpoints: []string{"http://127.0.0.1:1"}}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			tt.options.Timeout = 2 * time.Second
			c, err := client.New(tt.options)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(c.Close)
			_, err = c.Members(t.Context())
			var problem *client.Error
			if !errors.As(err, &problem) || !strings.Contains(problem.Next, tt.want) {
				t.Fatalf("%v, and the advice is not with %q: %+v", err, tt.want, problem)
			}
			isSilent := tt.name == "nobody there" || problem.Code == client.CodeBadAnswer
			if blamesNetwork := strings.Contains(problem.Advice(), "VPN"); blamesNetwork != isSilent {
				t.Errorf("a user gets the advice %q", problem.Advice())
			}
		})
	}
}

// The first node of a rebuilt cluster has a new CA, while the others are still down.
func TestAdviceAfterARebuild(t *testing.T) {
	if testing.Short() {
		t.Skip("long: waits for the timeout")
	}
	authority, err := transport.NewAuthority("licet", transport.Validity{For: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	pair, err := authority.IssueNode("lyon", transport.Validity{For: time.Minute}, "127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	certificate, err := tls.X509KeyPair(pair.Certificate, pair.Key)
	if err != nil {
		t.Fatal(err)
	}
	rebuilt := httptest.NewUnstartedServer(http.NotFoundHandler())
	rebuilt.Config.ErrorLog = log.New(io.Discard, "", 0)
	rebuilt.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}}
	rebuilt.StartTLS()
	t.Cleanup(rebuilt.Close)

	var down []string
	for range 2 {
		node := httptest.NewTLSServer(http.NotFoundHandler())
		node.Close()
		down = append(down, node.URL)
	}
	for position := range 3 {
		t.Run(strconv.Itoa(position), func(t *testing.T) {
			t.Parallel()
			endpoints := slices.Insert(slices.Clone(down), position, rebuilt.URL)
			c, err := client.New(client.Options{Endpoints: endpoints, Timeout: 2 * time.Second})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(c.Close)
			advice := asError(t, second(c.Members(t.Context()))).Advice()
			if !strings.Contains(advice, "doesn't trust") || !strings.Contains(advice, "new connection file") {
				t.Errorf("a user gets the advice %q", advice)
			}
		})
	}
}
