package main

import (
	"cmp"
	"fmt"
	"go/format"
	"strconv"
	"strings"
)

// This file turns the routes in the YAML files into the route table of package api. A kind is a set of route properties
// that works like a mixin; resolveKinds merges all kinds of a route into one.

// generateRouteTable generates the Go source of the routes that package api serves.
func (s *source) generateRouteTable() ([]byte, error) {
	text := generatedGoHeader + `package api

import (
	"github.com/licet/licet/api/scim"
	"github.com/licet/licet/fsm/roles"
)

var routes = []route{
`
	for _, r := range s.Routes {
		// buildPaths has already reported any error in the kinds.
		k, _ := s.resolveKinds(r.OwnKind)
		row := strings.Join(s.routeFields(r, k), ", ")
		// Don't let a route go unprotected by mistake. It must require a right, or be marked as personal or open.
		checksAccess := strings.Contains(row, "right: ") || strings.Contains(row, "personal: ")
		if !k.NeedsNoToken && !checksAccess {
			return nil, fmt.Errorf("%s.yaml: %s: its kinds name no right, and it is neither open nor personal",
				r.tag, r.MethodAndPath)
		}
		text += "{" + row + "},\n"
	}
	return format.Source([]byte(text + "}\n"))
}

// routeFields returns the fields of a route's entry in the table, as Go source.
func (s *source) routeFields(r route, k kind) []string {
	method, path, _ := strings.Cut(r.MethodAndPath, " ")
	_, afterBrace, _ := strings.Cut(path, "{")
	firstParameter, _, _ := strings.Cut(afterBrace, "}")
	fields := []string{fmt.Sprintf("method: %q, path: %q", method, path)}
	for _, field := range k.TableFields {
		fields = append(fields, strings.Replace(field, "FIRST", strconv.Quote(firstParameter), 1))
	}
	if k.NeedsNoToken {
		fields = append(fields, "open: true")
	}
	if r.Body != nil {
		fields = append(fields, "body: "+r.Body.constantName(k.MediaType))
	}
	fields = s.appendParameterFields(fields, k.Parameters)
	return append(fields, "handle: "+cmp.Or(r.Handler, "(*service)."+r.OperationID))
}

// constantName returns the constant of package api that stands for this type of body, or "" if there is none.
func (b *body) constantName(defaultMediaType string) string {
	mediaType := cmp.Or(b.Content.MediaType, defaultMediaType)
	if b.Optional {
		if mediaType == "application/json" {
			return "optionalBody"
		}
		return ""
	}
	byMediaType := map[string]string{
		"application/json":             "requiredBody",
		"text/csv":                     "csvBody",
		"application/scim+json":        "scimBody",
		"application/vnd.licet.backup": "backupBody",
	}
	return byMediaType[mediaType]
}

// appendParameterFields appends the fields that say which headers and query parameters a route accepts.
func (s *source) appendParameterFields(fields []string, parameters []any) []string {
	var query []string
	for _, parameter := range parameters {
		if sharedName, isShared := parameter.(string); isShared {
			parameter = get(s.Parameters, sharedName)
		}
		definition := as[object](parameter)
		name := as[string](get(definition, "name"))
		switch {
		case get(definition, "in") == "query":
			query = append(query, name)
		case name == "If-Match":
			fields = append(fields, "takesIfMatch: true")
		case name == "Licet-Prove":
			fields = append(fields, "proves: true")
		}
	}
	if query != nil {
		fields = append(fields, fmt.Sprintf("params: %#v", query))
	}
	return fields
}
