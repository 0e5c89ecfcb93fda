package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// This file turns the routes in the YAML files into OpenAPI paths. An object is an ordered YAML map, and entry makes
// one of its pairs. A kind is a set of route properties that works like a mixin; resolveKinds merges all kinds of a
// route into one.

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

// buildOperation returns the OpenAPI operation for a route.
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
		bodyContent := r.Body.Content.expand(routeKind.MediaType)
		body := object{entry("required", !r.Body.Optional), entry("content", bodyContent)}
		o = append(o, entry("requestBody", body))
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
