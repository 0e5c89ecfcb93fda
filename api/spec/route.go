package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// This file defines how the YAML files describe a route. route_openapi.go and route_table.go generate from that.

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
	// ClientSignature is the signature of a method to generate in package client. It is empty for a hand-written
	// method. The form is `Name(parameters)` as in Go, without the context and the read options. The first
	// parameters fill the path, and the others are the body or its fields. Comment lines may come first;
	// without them, Summary is the comment.
	ClientSignature string `yaml:"client"`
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
		included, err := s.resolveNamedKind(name)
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

// resolveNamedKind looks a kind up, and merges the kinds that it includes into it.
func (s *source) resolveNamedKind(name string) (kind, error) {
	k, defined := s.Kinds[name]
	if strings.HasPrefix(name, "May") {
		// A name such as MayRead is not defined in YAML. It stands for that right of package roles.
		k.TableFields = []string{"right: roles." + name}
	} else if !defined {
		return kind{}, fmt.Errorf("there is no kind %s", name)
	}
	return s.resolveKinds(k)
}
