package sim

import (
	"context"
	"encoding/hex"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/fsm/roles"
)

const (
	deskToken    = "the-token-that-all-simulated-desks-share"
	signInPrefix = "signed.in."
	// betweenSites is how much longer a request to another site takes.
	betweenSites = 30 * time.Millisecond
)

// token is the desk's bearer token. A sign-in has three parts, like a JWT.
func (d *desk) token() string {
	if d.signIn == "" {
		return deskToken
	}
	return signInPrefix + hex.EncodeToString([]byte(d.signIn))
}

// verifySignIn stands in for the company's identity provider.
func verifySignIn(_ context.Context, token string) (roles.Principal, error) {
	subject := strings.TrimPrefix(token, signInPrefix)
	address, err := hex.DecodeString(subject)
	id, idErr := roles.IssuedID("https://id.acme.example", subject)
	return roles.Principal{
		Kind: roles.ByIssuer, ID: id, Person: string(address),
		Role: roles.Client, Scope: roles.Scope{Pools: []string{deskPool}},
	}, errors.Join(err, idErr)
}

// apiHost is the name of a node's HTTP port in the simulated network.
func (s *site) apiHost() string { return s.id + ":80" }

// serveAPI serves the real HTTP API until the node's process ends.
func (s *site) serveAPI(p *process) {
	const timeout = 3 * time.Second
	handler, err := api.New(api.Options{
		Node:           server.Node{Node: p.node, OnLeave: func() {}},
		Tokens:         []api.Token{api.NewRootToken("desks", deskToken)},
		RequestTimeout: timeout, VerifyOIDCToken: verifySignIn,
	})
	if err != nil {
		s.world.violate("the API of %s: %v", s.id, err)
		return
	}
	web := api.NewServer(handler, api.DefaultTimeouts(timeout), nil)
	listener := s.world.network.Listen(s.apiHost())
	go func() { _ = web.Serve(listener) }()
	go func() {
		<-p.ended
		s.world.network.CrashHost(s.apiHost(), true)
		_ = web.Close()
	}()
}

// wire connects one process at a desk to the simulated network.
type wire struct {
	*http.Transport
	desk *desk
	// alive ends when the process dies.
	alive context.Context
	// deaf is true if the process gets no response to a successful check-in or renewal. deafAtHome is the same,
	// but only for the node at its own site.
	deaf, deafAtHome atomic.Bool
	// hasHome is true once the node at the desk's own site has granted or renewed the lease (rule S1).
	hasHome atomic.Bool
	// extended is when an isolated node last granted or extended the lease. The company's lock guards it.
	extended time.Time
	// viaVPN is true if no partition affects the process.
	viaVPN bool
}

func newWire(alive context.Context, d *desk) *wire {
	x := &wire{desk: d, alive: alive}
	dial := func(_ context.Context, _, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(alive, 5*time.Second)
		defer cancel()
		from := d.user
		if x.viaVPN {
			from += "-vpn"
		}
		conn, err := d.network.Dial(ctx, from, address)
		if err == nil {
			context.AfterFunc(alive, func() { _ = conn.Close() })
		}
		return conn, err
	}
	x.Transport = &http.Transport{DialContext: dial}
	return x
}

func (x *wire) RoundTrip(r *http.Request) (*http.Response, error) {
	if x.alive.Err() != nil {
		// A final error ends the goroutines of a dead process at once.
		return &http.Response{ //nolint:nilerr // the client would retry after a transport error
			StatusCode: http.StatusForbidden,
			Header:     http.Header{"Content-Type": {"application/problem+json"}},
			Body:       io.NopCloser(strings.NewReader(`{"code": "forbidden"}`)),
		}, nil
	}
	response, err := x.Transport.RoundTrip(r)
	if err != nil {
		x.desk.note("%s: %s: %v", x.desk.user, r.URL, err)
		return nil, err
	}
	if r.URL.Host != x.desk.site.id {
		pause(betweenSites)
	}
	if r.Method == http.MethodGet {
		return response, nil
	}
	x.desk.note("%s: %s: %s, index %s", x.desk.user, r.URL, response.Status, response.Header.Get("Licet-Index"))
	if x.loses(r, response) {
		x.desk.count("responses lost")
		_ = response.Body.Close()
		return nil, io.ErrUnexpectedEOF
	}
	isLease := response.StatusCode == http.StatusCreated && r.URL.RawQuery == "" ||
		response.StatusCode == http.StatusOK && strings.HasSuffix(r.URL.Path, "/renew")
	if isLease && r.URL.Host == x.desk.site.id {
		x.hasHome.Store(true)
	}
	if isLease && response.Header.Get("Licet-Index") == "0" {
		x.desk.change(func() { x.extended = time.Now() })
	}
	return response, nil
}

// loses reports whether the response to a write gets lost.
func (x *wire) loses(r *http.Request, response *http.Response) bool {
	deaf := x.deaf.Load() || x.deafAtHome.Load() && r.URL.Host == x.desk.site.id
	return deaf && response.StatusCode == http.StatusOK
}
