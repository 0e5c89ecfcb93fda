package main

import (
	"cmp"
	"maps"
	"slices"

	"github.com/licet/licet/fsm/refusals"
)

// This file builds the components section of the OpenAPI document from the API's YAML sources. The sources use a
// shorthand (see main.go), which is expanded here. For example, `items: Pool` becomes a $ref to the schema Pool.
//
// An object is a YAML mapping that keeps its order. as[T] is a type assertion that gives the zero value if it fails.
// removeKey returns the value that it has removed.

// errorResponse is an error response that many routes share. It normally stands for all error codes with one HTTP
// status. If Status is 0, it applies only to the kinds of routes (source.Kinds) that name it.
type errorResponse struct {
	Name   string `yaml:"name"`
	Status int    `yaml:"status"`
	// Codes lists the codes with this status that don't come from package fsm.
	Codes    []string `yaml:"codes"`
	Response response `yaml:",inline"`
}

// statusByCode returns the HTTP status of every error code.
func (s *source) statusByCode() map[string]int {
	all := make(map[string]int)
	for code := range refusals.Codes() {
		all[string(code)] = refusals.Status(code)
	}
	for _, r := range s.ErrorResponses {
		for _, code := range r.Codes {
			all[code] = r.Status
		}
	}
	return all
}

func (s *source) buildComponents() object {
	responses := s.buildErrorResponses()
	return object{
		entry("parameters", mapValues(s.Parameters, func(_ string, p any) any { return expandParameter(p) })),
		entry("headers", mapValues(s.Headers, expandHeaderComponent)),
		entry("responses", responses),
		entry("schemas", mapValues(s.Schemas, s.expandSchemaComponent)),
	}
}

func (s *source) buildErrorResponses() object {
	var responses object
	for _, r := range s.ErrorResponses {
		r.Response.Content.Schema = cmp.Or(r.Response.Content.Schema, "Problem")
		commonHeaders := s.Kinds["any"].Headers
		expanded := s.expandResponse(r.Response, commonHeaders, "application/problem+json")
		responses = append(responses, entry(r.Name, expanded))
	}
	return responses
}

func expandHeaderComponent(_ string, shorthand any) any {
	header := withExpandedSchema(as[object](shorthand))
	removeKey(&header, "name") // OpenAPI doesn't allow a name in a header object
	return header
}

// expandSchemaComponent expands a named schema. The schema Code gets the list of all error codes.
func (s *source) expandSchemaComponent(name string, shorthand any) any {
	schema := as[object](shorthand)
	if name == "Code" {
		codes := slices.Sorted(maps.Keys(s.statusByCode()))
		return append(schema, entry("enum", codes))
	}
	return expandSchema(s.applyExtends(schema))
}

// applyExtends resolves `extends: PARENT`. The result is a copy of the parent schema, in which the child's keys replace
// those of the same name. Properties are replaced one by one, and the child can't add any. A schema without `extends`
// has an empty parent, and so stays as it is.
func (s *source) applyExtends(child object) object {
	parentName := removeKey(&child, "extends")
	parent := as[object](get(s.Schemas, parentName))
	merged := mapValues(parent, func(key string, parentValue any) any {
		childValue := removeKey(&child, key)
		if key == "properties" {
			return overrideProperties(as[object](parentValue), as[object](childValue))
		}
		return cmp.Or(childValue, parentValue)
	})
	return append(merged, child...) // child now has only the keys that the parent lacks
}

// overrideProperties returns the parent's properties, each replaced by the child's of the same name if there is one.
func overrideProperties(parent, child object) object {
	return mapValues(parent, func(name string, inherited any) any { return cmp.Or(get(child, name), inherited) })
}

func reference(section, name string) object {
	return object{entry("$ref", "#/components/"+section+"/"+name)}
}

func expandParameter(shorthand any) any {
	if name, ok := shorthand.(string); ok {
		return reference("parameters", name)
	}
	return withExpandedSchema(as[object](shorthand))
}

// withExpandedSchema expands the schema of a parameter or header.
func withExpandedSchema(o object) object {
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

// expandProperty expands a property's schema. The Go generator would make every optional property a pointer, so this
// tells it not to, except for references, times, and properties with `pointer: true`.
func expandProperty(shorthand any, required bool) object {
	property := as[object](expandSchema(shorthand))
	asksForPointer := as[bool](removeKey(&property, "pointer"))
	keepsPointer := asksForPointer || get(property, "$ref") != nil || get(property, "format") == "date-time"
	if required || keepsPointer {
		return property
	}
	return append(property, entry("x-go-type-skip-optional-pointer", true))
}
