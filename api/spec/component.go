package main

import (
	"cmp"
	"maps"
	"slices"

	"github.com/licet/licet/fsm/refusals"
)

// This file builds the components of the OpenAPI document, and expands the shortcuts that main.go describes.
//
// An object is a YAML mapping that keeps its order. as[T] is a type assertion that gives the zero value if it fails.
// removeKey returns the value that it has removed.

// refusal is the shared error response for all problems with one HTTP status. A refusal without a status applies only
// to those kinds of routes that list it by name.
type refusal struct {
	Name   string `yaml:"name"`
	Status int    `yaml:"status"`
	// Codes lists the codes with this status that don't come from package fsm.
	Codes    []string `yaml:"codes"`
	Response response `yaml:",inline"`
}

// statuses returns the status of every code.
func (s *source) statuses() map[string]int {
	all := make(map[string]int)
	for code := range refusals.Codes() {
		all[string(code)] = refusals.Status(code)
	}
	for _, r := range s.Refusals {
		for _, code := range r.Codes {
			all[code] = r.Status
		}
	}
	return all
}

func (s *source) buildComponents() object {
	var responses object
	for _, r := range s.Refusals {
		r.Response.Content.Schema = cmp.Or(r.Response.Content.Schema, "Problem")
		commonHeaders := s.Kinds["any"].Headers
		expanded := s.expandResponse(r.Response, commonHeaders, "application/problem+json")
		responses = append(responses, entry(r.Name, expanded))
	}
	return object{
		entry("parameters", mapValues(s.Parameters, func(_ string, p any) any { return expandParameter(p) })),
		entry("headers", mapValues(s.Headers, func(_ string, h any) any {
			header := withSchema(as[object](h))
			removeKey(&header, "name")
			return header
		})),
		entry("responses", responses),
		entry("schemas", mapValues(s.Schemas, func(name string, schema any) any {
			if name == "Code" {
				return append(as[object](schema), entry("enum", slices.Sorted(maps.Keys(s.statuses()))))
			}
			return expandSchema(s.applyExtends(as[object](schema)))
		})),
	}
}

// applyExtends resolves `extends: PARENT`. The result is a copy of the parent schema, in which the child's keys replace
// those of the same name. Properties are replaced one by one, and the child can't add any. A schema without `extends`
// has an empty parent, and so stays as it is.
func (s *source) applyExtends(child object) object {
	parentName := removeKey(&child, "extends")
	parent := as[object](get(s.Schemas, parentName))
	inherited := mapValues(parent, func(key string, value any) any {
		override := removeKey(&child, key)
		if key != "properties" {
			return cmp.Or(override, value)
		}
		return mapValues(as[object](value), func(name string, p any) any {
			return cmp.Or(get(as[object](override), name), p)
		})
	})
	return append(inherited, child...) // child now has only the keys that the parent lacks
}

func reference(section, name string) object {
	return object{entry("$ref", "#/components/"+section+"/"+name)}
}

func expandParameter(shorthand any) any {
	if name, ok := shorthand.(string); ok {
		return reference("parameters", name)
	}
	return withSchema(as[object](shorthand))
}

// withSchema expands the schema of a parameter or header.
func withSchema(o object) object {
	return mapValues(o, func(key string, value any) any {
		if key == "schema" {
			return expandSchema(value)
		}
		return value
	})
}

// expandSchema converts a schema and those inside it to plain OpenAPI. A bare name, or `is: NAME`, becomes a reference.
func expandSchema(shorthand any) any {
	if name, ok := shorthand.(string); ok {
		return reference("schemas", name)
	}
	schema, ok := shorthand.(object)
	if !ok {
		return shorthand
	}
	if name, ok := get(schema, "is").(string); ok {
		return reference("schemas", name)
	}
	// Drop the keys that only licet's own generators read.
	for _, key := range append([]string{"noun", "setting"}, nounKeys...) {
		removeKey(&schema, key)
	}
	var defaults object
	if get(schema, "properties") != nil && get(schema, "type") == nil {
		defaults = object{entry("type", "object"), entry("additionalProperties", false)}
	}
	return append(defaults, expandNestedSchemas(schema)...)
}

// expandNestedSchemas expands the values of those keys of a schema that hold further schemas.
func expandNestedSchemas(schema object) object {
	return mapValues(schema, func(key string, value any) any {
		switch key {
		case "items", "additionalProperties":
			return expandSchema(value)
		case "allOf":
			var parts []any
			for _, part := range as[[]any](value) {
				parts = append(parts, expandSchema(part))
			}
			return parts
		case "properties":
			return mapValues(as[object](value), func(name string, property any) any {
				required := as[[]any](get(schema, "required"))
				return expandProperty(property, slices.Contains(required, any(name)))
			})
		}
		return value
	})
}

// expandProperty expands a property's schema, and marks an optional property as a plain Go value unless it needs a
// pointer.
func expandProperty(shorthand any, required bool) object {
	property := as[object](expandSchema(shorthand))
	pointer := as[bool](removeKey(&property, "pointer"))
	if required || pointer || get(property, "$ref") != nil || get(property, "format") == "date-time" {
		return property
	}
	return append(property, entry("x-go-type-skip-optional-pointer", true))
}
