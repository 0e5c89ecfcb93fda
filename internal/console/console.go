// Package console serves web pages for people who manage licenses, and for people who hold seats.
package console

import (
	"embed"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/sync/singleflight"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/oidc"
	"github.com/licet/licet/internal/system/intake"
)

// Options say what the console works with.
type Options struct {
	// API answers the console's calls, and all requests that are not for a page.
	API http.Handler
	// Key has 32 bytes and encrypts cookies. All nodes of a cluster have the same.
	Key func() ([]byte, error)
	// Authority returns the API's certificate authority as PEM, for connection files. It may be nil.
	Authority func() []byte
	// OnlyBrowsers reports whether a host has a certificate of another authority. It may be nil.
	OnlyBrowsers func(host string) bool
	// Issuer signs people in; nil leaves only tokens.
	Issuer *oidc.Issuer
	// IsNamed reports whether the rules of any pool name a group. It is required with an Issuer.
	IsNamed func(group string) bool
	// Basis changes with settings, prices, and the pools and contracts of a customer or of all. It is never 0.
	Basis func(customer string) uint64
	// Stopping is closed when the node is about to stop.
	Stopping <-chan struct{}
	// Log receives the console's own errors.
	Log hclog.Logger
}

type console struct {
	Options
	// rights has what each route asks for, by its path.
	rights  map[string]roles.Right
	origins http.CrossOriginProtection
	// ended are the sessions that were signed out through this node.
	ended *lru.Cache[string, struct{}]
	// endedOf has those of each customer instead.
	endedOf *lru.Cache[string, *lru.Cache[string, struct{}]]
	// renewed has the sessions that this node has renewed, by their ids.
	renewed *lru.Cache[string, *renewal]
	// shown are the forms whose secret this node has shown.
	shown    *lru.Cache[string, struct{}]
	advised  *lru.Cache[string, *advice]
	advising sync.Mutex
	// charted has the overview's chart for each kind of visitor, and charting makes each only once at a time.
	charted  *lru.Cache[string, poolCharts]
	charting singleflight.Group
	// heavy has a place for the one report or restore that a node works on.
	heavy chan struct{}
	// inLine has the customers who wait for that place.
	inLine sync.Map
	// arriving bounds the forms that are being received or carried out.
	arriving intake.Budget
}

//go:embed *.html *.css console.js
var files embed.FS

const policy = "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src data:; " +
	"form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// New returns a handler that serves the pages, and passes everything else to the API.
func New(options Options) http.Handler {
	c := &router{server: newServer(options), mux: http.NewServeMux()}
	for _, x := range routes {
		handler := c.server.handle(x.serve)
		c.server.rights[x.path] = x.right
		c.mux.Handle("GET "+x.path, handler)
		if x.form != nil {
			c.mux.Handle("POST "+x.path, handler)
		}
	}
	for pattern, serve := range map[string]func(*visit) (*page, error){
		"GET /sign-in":        signIn,
		"POST /sign-in":       signIn,
		"GET /sign-in/issuer": toIssuer,
		"GET " + returnPath:   fromIssuer,
		"POST /sign-out":      signOut,
	} {
		c.mux.Handle(pattern, c.server.handle(serve))
	}
	for _, name := range []string{"console.css", "chart.css", "console.js"} {
		c.mux.Handle("GET /"+name, http.FileServerFS(files))
	}
	return c
}

// newServer returns the shared state of a console, with empty caches.
func newServer(options Options) *console {
	c := &console{Options: options, rights: map[string]roles.Right{}, heavy: make(chan struct{}, 1)}
	// lru.New fails only for sizes below one.
	c.ended, _ = lru.New[string, struct{}](maxEnded)
	c.endedOf, _ = lru.New[string, *lru.Cache[string, struct{}]](contracts.MaxCustomers)
	c.renewed, _ = lru.New[string, *renewal](maxRenewed)
	c.shown, _ = lru.New[string, struct{}](maxShown)
	c.advised, _ = lru.New[string, *advice](maxAdvised)
	c.charted, _ = lru.New[string, poolCharts](contracts.MaxCustomers)
	return c
}

// router sends each request either to a page or to the API.
type router struct {
	server *console
	mux    *http.ServeMux
}

func (c *router) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch first, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/"); first {
	case "v1", "scim", "debug", "metrics", "healthz", "readyz":
		c.server.API.ServeHTTP(w, r)
		return
	}
	var handler http.Handler = c.mux
	if _, pattern := c.mux.Handler(r); pattern == "" {
		if !strings.Contains(r.Header.Get("Accept"), "text/html") {
			c.server.API.ServeHTTP(w, r)
			return
		}
		handler = c.server.handle(func(*visit) (*page, error) { return nil, errNoPage })
	}
	h := w.Header()
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cache-Control", "no-store")
	handler.ServeHTTP(w, r)
}

// handle draws the page that serve returns. Without a page and without an error, serve has answered by itself.
func (c *console) handle(serve func(*visit) (*page, error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		v := &visit{console: c, w: w, r: r, ctx: r.Context(), query: r.URL.Query(), zone: zoneOf(r), now: time.Now().UTC()}
		if c.origins.Check(r) != nil {
			v.draw(v.failure(
				refuse(http.StatusForbidden, "This form was submitted from another website, so it was rejected.")))
			return
		}
		p, err := serve(v)
		if err != nil {
			p = v.failure(err)
		}
		if p != nil {
			v.draw(p)
		}
	})
}
