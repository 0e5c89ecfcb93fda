package api

import (
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/scim"
	"github.com/licet/licet/fsm/roles"
)

// This file defines routes, and matches a request to its route. route_serve.go then serves the request.

// routeKind says whether a route is a read or a write, which determines its standard parameters. A route
// that is neither calls the node directly, and has none.
type routeKind int

const (
	// read routes read a view: they take consistency and min_index.
	read routeKind = iota + 1
	// write routes propose a command: they take dry_run and Idempotency-Key.
	write
)

// bodyKind says what kind of body a route takes.
type bodyKind int

const (
	noBody bodyKind = iota
	optionalBody
	requiredBody
	// csvBody is a CSV file.
	csvBody
	// scimBody is SCIM JSON. Its handler ignores unknown fields.
	scimBody
	// backupBody is a backup, which the handler reads as a stream.
	backupBody
)

// route is one operation in the OpenAPI document. The list of them, routes, is generated from api/spec.
type route struct {
	method, path string
	// name is "METHOD path". newRouter fills it in.
	name string
	kind routeKind
	body bodyKind
	// params lists the query parameters, including those of the route's kind.
	params []string
	// open routes need no token. Other routes name the right that they need, and package fsm says
	// which roles have it.
	open  bool
	right roles.Right
	// personal marks the routes that any person may use, even without a role. If such a route also names a
	// right, callers with that right may use it too.
	personal bool
	// held marks the routes that keep or release a seat. On these routes, the seat's handle can authenticate a
	// caller whose company sign-in has expired (rule K6).
	held bool
	// scopeParam is the path parameter that is checked against the caller's scope.
	scopeParam string
	// takesIfMatch means that the route accepts the If-Match header (rule E4).
	takesIfMatch bool
	// proves means that the route accepts the Licet-Prove header, which asks for a signed response (rule C6).
	proves bool
	// waits extends the route's timeout by request.MaxWait.
	waits bool
	// streams lets the request run for up to maxStreamDuration, as long as data keeps moving.
	streams bool
	// whileDraining means that the route is still served when the node is about to stop.
	whileDraining bool
	handle        func(*service, *call) (*response, error)
}

// metricsPath is the only path that a metrics token may read.
const metricsPath = "/metrics"

// newRouter returns a handler for a table of routes. It answers unknown paths and methods itself,
// because ServeMux would not answer in the problem format.
func (s *service) newRouter(table []route) http.Handler {
	table = slices.Clone(table)
	methods := make(map[string]map[string]*route)
	for i := range table {
		rt := &table[i]
		rt.name = rt.method + " " + rt.path
		rt.handle = withPathChecks(rt)
		if methods[rt.path] == nil {
			methods[rt.path] = make(map[string]*route)
		}
		methods[rt.path][rt.method] = rt
	}
	mux := http.NewServeMux()
	for pattern, byMethod := range methods {
		mux.HandleFunc(pattern, s.dispatchByMethod(pattern, byMethod))
	}
	mux.HandleFunc("/", s.notFound)
	return s.requireCleanPath(mux)
}

// dispatchByMethod returns the handler for one path pattern, which serves the route of the request's method.
func (s *service) dispatchByMethod(pattern string, byMethod map[string]*route) http.HandlerFunc {
	allow := strings.Join(slices.Sorted(maps.Keys(byMethod)), ", ")
	return func(w http.ResponseWriter, r *http.Request) {
		if rt := byMethod[r.Method]; rt != nil {
			s.serveRoute(exchangeOf(w), r, rt)
			return
		}
		w.Header().Set("Allow", allow)
		p := problems.Newf(apiv1.CodeMethodNotAllowed,
			"%.200q doesn't support the method %.20q; it supports %s.", r.URL.Path, r.Method, allow)
		if pattern == scim.AreaPattern+"/Groups" {
			p.Next = "licet doesn't provision groups. In your identity provider, assign the groups to the " +
				"application so that their members are provisioned, and turn off group provisioning."
		}
		s.writeProblem(w, r, p)
	}
}

// requireCleanPath passes on only requests whose path is in its canonical form. SCIM paths are cleaned first.
func (s *service) requireCleanPath(mux *http.ServeMux) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if scim.IsSCIMPath(r.URL.Path) {
			r.URL.Path = scim.CleanPath(r.URL.Path)
			r.URL.RawPath = scim.CleanPath(r.URL.RawPath)
		}
		requestPath := r.URL.Path
		if r.URL.RawPath != "" && strings.HasPrefix(requestPath, "/v1/customers/") {
			// A customer's name can contain slashes and dots, so check the path in its escaped form.
			requestPath = r.URL.RawPath
		}
		// Reject a path such as /a/../b here, because ServeMux would redirect to its clean form.
		isClean := strings.HasPrefix(requestPath, "/") && requestPath == path.Clean(requestPath)
		if !isClean || r.Method == http.MethodConnect {
			s.notFound(w, r)
			return
		}
		mux.ServeHTTP(w, r)
	})
}

func (s *service) notFound(w http.ResponseWriter, r *http.Request) {
	s.writeProblem(w, r, problems.Newf(apiv1.CodeRouteNotFound, "There is no path %.200q.", r.URL.Path))
}
