// Package console serves web pages for people who manage licenses, and for people who hold seats.
//
// The console is a client of the node's API, with the signed-in user's token, so it can do nothing that the API
// rejects. This package only has the routes. Each of its subpackages imports only those listed before it:
//
//   - ui describes pages, tables and forms, and has the templates that render them.
//   - guide renders the manual.
//   - web handles a browser's request: its session, its rights, form submission and the response.
//   - wording turns audit entries, seat events and denials into sentences.
//   - pages has one package for each group of pages.
package console

import (
	"net/http"
	"strings"

	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
)

const contentSecurityPolicy = "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; " +
	"img-src data:; " +
	"form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// Options are the console's dependencies.
type Options = web.Options

// New returns a handler that serves the pages, and passes everything else to the API.
func New(options Options) http.Handler {
	handlers := &router{server: web.NewServer(options), mux: http.NewServeMux()}
	for _, route := range routes {
		handler := handlers.server.Handle(route.serve)
		handlers.server.RouteRights[route.path] = route.right
		handlers.mux.Handle("GET "+route.path, handler)
		if route.form != nil {
			handlers.mux.Handle("POST "+route.path, handler)
		}
	}
	sessionRoutes := map[string]func(*web.Request) (*ui.Page, error){
		"GET /sign-in":                web.SignIn,
		"POST /sign-in":               web.SignIn,
		"GET /sign-in/issuer":         web.StartIssuerSignIn,
		"GET " + web.SignInReturnPath: web.FinishIssuerSignIn,
		"POST /sign-out":              web.SignOut,
	}
	for pattern, serve := range sessionRoutes {
		handlers.mux.Handle(pattern, handlers.server.Handle(serve))
	}
	for _, name := range []string{"console.css", "chart.css", "console.js"} {
		handlers.mux.Handle("GET /"+name, http.FileServerFS(ui.Files))
	}
	return handlers
}

// router sends each request either to a page or to the API.
type router struct {
	server *web.Server
	mux    *http.ServeMux
}

func (c *router) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	firstSegment, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	switch firstSegment {
	case "v1", "scim", "debug", "metrics", "healthz", "readyz":
		c.server.API.ServeHTTP(w, r)
		return
	}
	var handler http.Handler = c.mux
	if _, pattern := c.mux.Handler(r); pattern == "" {
		// No page has this path. A browser gets the console's error page, and a program gets the API's error.
		if !strings.Contains(r.Header.Get("Accept"), "text/html") {
			c.server.API.ServeHTTP(w, r)
			return
		}
		handler = c.server.Handle(func(*web.Request) (*ui.Page, error) { return nil, ui.ErrNoPage })
	}
	h := w.Header()
	h.Set("Content-Security-Policy", contentSecurityPolicy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cache-Control", "no-store")
	handler.ServeHTTP(w, r)
}
