package main

import (
	"cmp"
	"fmt"
	"go/format"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// kind is a set of route properties that works like a mixin. The YAML files define named kinds for what several routes
// share. A route lists them under `kinds`, and adds properties of its own.
type kind struct {
	// Includes names the kinds that this one includes.
	Includes []string `yaml:"kinds"`
	// Each of Parameters is a definition, or the name of a shared one. They come before those of the included kinds.
	// Naming an included parameter here moves it to this position.
	Parameters []any `yaml:"parameters"`
	// Headers are added to every successful response.
	Headers []string `yaml:"headers"`
	// ErrorCodes lists the error codes that the route can return. They determine its error statuses and responses.
	ErrorCodes   []string `yaml:"problems"`
	NeedsNoToken bool     `yaml:"open"`
	// MediaType is the default media type of bodies.
	MediaType string `yaml:"mediaType"`
	// ErrorResponse names an error response to use for all problems, instead of the usual response of each status.
	ErrorResponse string `yaml:"refusal"`
	// TableFields has Go source for fields of the route's entry in the route table, such as "scopeParam: FIRST". FIRST
	// is replaced with the name of the path's first parameter: "pool" for /v1/pools/{pool}.
	TableFields []string `yaml:"serve"`
}

// route describes one API operation.
type route struct {
	MethodAndPath string `yaml:"route"`
	OperationID   string `yaml:"operationId"`
	Summary       string `yaml:"summary"`
	Description   string `yaml:"description"`
	// OwnKind has the properties that are written in the route itself, before resolveKinds adds the included ones.
	OwnKind kind  `yaml:",inline"`
	Body    *body `yaml:"body"`
	// Responses holds the successful responses, by status.
	Responses map[int]response `yaml:"responses"`
	// Handler is the route's handler, as Go source. The default is the service's method named by OperationID.
	Handler string `yaml:"handler"`
	// ClientMethods declares the methods to generate in package client, separated by empty lines. The form is
	// `Name(parameters)` as in Go, without the context and the read options. The first parameters fill the path, and
	// the others are the body or its fields. Comment lines may come first; without them, Summary is the comment.
	//
	// A method without a body can end with a query, as in `Groups(page GroupPage)?after=page.After&limit=page.Limit`.
	// Zero values aren't sent, and `ofContract` is like `contract` but checks the name. A method named All... iterates
	// over all pages, beginning with the query's `after`.
	ClientMethods string `yaml:"client"`
	// tag is the name of the route's YAML file without the extension, and its OpenAPI tag.
	tag string
}

type content struct {
	MediaType string `yaml:"mediaType"`
	Schema    any    `yaml:"schema"`
	Example   any    `yaml:"example"`
}

type body struct {
	Content  content `yaml:",inline"`
	Optional bool    `yaml:"optional"`
}

type response struct {
	Description string   `yaml:"description"`
	Headers     []string `yaml:"headers"`
	Content     content  `yaml:",inline"`
}

// resolveKinds merges the included kinds into k. For MediaType and ErrorResponse, k's own value wins, and then that of
// the last kind in the list. The loop therefore runs backwards, and keeps the first value that it finds.
func (s *source) resolveKinds(k kind) (kind, error) {
	for _, name := range slices.Backward(k.Includes) {
		included, defined := s.Kinds[name]
		if strings.HasPrefix(name, "May") {
			// A name such as MayRead is not defined in YAML. It stands for that right of package roles.
			included.TableFields = []string{"right: roles." + name}
		} else if !defined {
			return k, fmt.Errorf("there is no kind %s", name)
		}
		included, err := s.resolveKinds(included)
		if err != nil {
			return k, err
		}
		for _, p := range included.Parameters {
			sharedName, isShared := p.(string)
			alreadyListed := isShared && slices.Contains(k.Parameters, any(sharedName))
			if !alreadyListed {
				// Clip makes append copy the slice, which the caller's kind still uses.
				k.Parameters = append(slices.Clip(k.Parameters), p)
			}
		}
		k.Headers = slices.Concat(included.Headers, k.Headers)
		k.ErrorCodes = slices.Concat(included.ErrorCodes, k.ErrorCodes)
		k.TableFields = slices.Concat(included.TableFields, k.TableFields)
		k.NeedsNoToken = k.NeedsNoToken || included.NeedsNoToken
		k.MediaType = cmp.Or(k.MediaType, included.MediaType)
		k.ErrorResponse = cmp.Or(k.ErrorResponse, included.ErrorResponse)
	}
	return k, nil
}

// buildPaths returns OpenAPI's section "paths", which has the operations by path and method.
func (s *source) buildPaths() (object, error) {
	var paths object
	for _, r := range s.Routes {
		operation, err := s.buildOperation(r)
		if err != nil {
			return nil, fmt.Errorf("%s.yaml: %s: %w", r.tag, r.MethodAndPath, err)
		}
		method, path, _ := strings.Cut(r.MethodAndPath, " ")
		// Replace the path's entry with one that also has this method.
		methods := as[object](removeKey(&paths, path))
		methods = append(methods, entry(strings.ToLower(method), operation))
		paths = append(paths, entry(path, methods))
	}
	return paths, nil
}

func (s *source) buildOperation(r route) (object, error) {
	if r.Body != nil {
		// The kind "body" adds the errors that any request body can cause, such as body_too_large.
		r.OwnKind.Includes = append([]string{"body"}, r.OwnKind.Includes...)
	}
	routeKind, err := s.resolveKinds(r.OwnKind)
	if err != nil {
		return nil, err
	}
	problems, errorResponses, err := s.buildProblems(routeKind)
	if err != nil {
		return nil, err
	}
	o := object{entry("operationId", r.OperationID), entry("tags", []any{r.tag}), entry("summary", r.Summary)}
	if r.Description != "" {
		o = append(o, entry("description", r.Description))
	}
	if routeKind.NeedsNoToken {
		o = append(o, entry("security", []any{})) // in OpenAPI, an empty list turns authentication off
	}
	o = append(o, entry("x-problems", problems))
	var parameters []any
	for _, p := range routeKind.Parameters {
		parameters = append(parameters, expandParameter(p))
	}
	if parameters != nil {
		o = append(o, entry("parameters", parameters))
	}
	if r.Body != nil {
		content := r.Body.Content.expand(routeKind.MediaType)
		o = append(o, entry("requestBody", object{entry("required", !r.Body.Optional), entry("content", content)}))
	}
	var responses object
	for _, status := range slices.Sorted(maps.Keys(r.Responses)) {
		expanded := s.expandResponse(r.Responses[status], routeKind.Headers, routeKind.MediaType)
		responses = append(responses, entry(strconv.Itoa(status), expanded))
	}
	return append(o, entry("responses", append(responses, errorResponses...))), nil
}

// buildProblems returns a route's problem codes and error responses, both keyed by status.
func (s *source) buildProblems(k kind) (codes, responses object, err error) {
	statuses := s.statusByCode()
	byStatus := make(map[int][]any)
	for _, code := range slices.Compact(slices.Sorted(slices.Values(k.ErrorCodes))) {
		status, ok := statuses[code]
		if !ok {
			return nil, nil, fmt.Errorf("neither fsm/refusals/codes.go nor problems.yaml has the code %s", code)
		}
		byStatus[status] = append(byStatus[status], code)
	}
	for _, status := range slices.Sorted(maps.Keys(byStatus)) {
		i := slices.IndexFunc(s.ErrorResponses, func(r errorResponse) bool { return r.Status == status })
		if i < 0 {
			return nil, nil, fmt.Errorf("problems.yaml has no refusal with the status %d", status)
		}
		codes = append(codes, entry(strconv.Itoa(status), byStatus[status]))
		responseName := cmp.Or(k.ErrorResponse, s.ErrorResponses[i].Name)
		responses = append(responses, entry(strconv.Itoa(status), reference("responses", responseName)))
	}
	return codes, responses, nil
}

// expandResponse expands a response and adds the common headers. The response's own headers override
// common ones of the same name.
func (s *source) expandResponse(r response, common []string, mediaType string) object {
	var headers object
	for _, component := range slices.Concat(common, r.Headers) {
		header := as[object](get(s.Headers, component))
		name := cmp.Or(as[string](get(header, "name")), component)
		removeKey(&headers, name)
		headers = append(headers, entry(name, reference("headers", component)))
	}
	o := object{entry("description", r.Description), entry("headers", headers)}
	if r.Content.Schema != nil {
		o = append(o, entry("content", r.Content.expand(mediaType)))
	}
	return o
}

// expand returns the content in OpenAPI's form. mediaType applies unless the content has its own.
func (c content) expand(mediaType string) object {
	o := object{entry("schema", expandSchema(c.Schema))}
	if c.Example != nil {
		o = append(o, entry("example", c.Example))
	}
	return object{entry(cmp.Or(c.MediaType, mediaType), o)}
}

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
		k, _ := s.resolveKinds(r.OwnKind) // buildPaths has already reported any error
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
	var query []string
	for _, parameter := range k.Parameters {
		if sharedName, isShared := parameter.(string); isShared {
			parameter = get(s.Parameters, sharedName)
		}
		definition := as[object](parameter)
		switch name := as[string](get(definition, "name")); {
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
