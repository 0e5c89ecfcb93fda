package main

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"

	"github.com/licet/licet/fsm/refusals"
)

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

// buildComponents returns OpenAPI's section "components". It expands the shortcuts that main.go lists.
func (s *source) buildComponents() object {
	var responses object
	for _, r := range s.ErrorResponses {
		r.Response.Content.Schema = cmp.Or(r.Response.Content.Schema, "Problem")
		expanded := s.expandResponse(r.Response, s.Kinds["any"].Headers, "application/problem+json")
		responses = append(responses, entry(r.Name, expanded))
	}
	headers := mapValues(s.Headers, func(_ string, shorthand any) any {
		header := withExpandedSchema(as[object](shorthand))
		removeKey(&header, "name") // OpenAPI doesn't allow a name in a header object
		return header
	})
	return object{
		entry("parameters", mapValues(s.Parameters, func(_ string, p any) any { return expandParameter(p) })),
		entry("headers", headers),
		entry("responses", responses),
		entry("schemas", mapValues(s.Schemas, s.expandSchemaComponent)),
	}
}

// expandSchemaComponent expands a named schema. The schema Code gets the list of all error codes.
func (s *source) expandSchemaComponent(name string, shorthand any) any {
	schema := as[object](shorthand)
	if name == "Code" {
		return append(schema, entry("enum", slices.Sorted(maps.Keys(s.statusByCode()))))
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
		if key != "properties" {
			return cmp.Or(childValue, parentValue)
		}
		return mapValues(as[object](parentValue), func(name string, inherited any) any {
			return cmp.Or(get(as[object](childValue), name), inherited)
		})
	})
	return append(merged, child...) // child now has only the keys that the parent lacks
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

// object is a YAML mapping that keeps its order.
type object = yaml.MapSlice

func entry(key string, value any) yaml.MapItem { return yaml.MapItem{Key: key, Value: value} }

// get returns the value of a key, or nil.
func get(o object, key any) any {
	for _, e := range o {
		if e.Key == key {
			return e.Value
		}
	}
	return nil
}

// removeKey removes a key and returns its value, or nil.
func removeKey(o *object, key string) any {
	value := get(*o, key)
	*o = slices.DeleteFunc(slices.Clone(*o), func(e yaml.MapItem) bool { return e.Key == key })
	return value
}

// as returns a value as a T, or zero if it is something else.
func as[T any](value any) T {
	t, _ := value.(T)
	return t
}

// mapValues returns a copy in which f has replaced each value.
func mapValues(o object, f func(key string, value any) any) object {
	mapped := make(object, len(o))
	for i, e := range o {
		mapped[i] = yaml.MapItem{Key: e.Key, Value: f(as[string](e.Key), e.Value)}
	}
	return mapped
}

// withFlowStyle marks each list or mapping of simple values to be written on one line.
func withFlowStyle(value any) any {
	var allSimple bool
	switch v := value.(type) {
	case object:
		allSimple = !slices.ContainsFunc(v, func(e yaml.MapItem) bool { return needsOwnLine(e.Value) })
		value = mapValues(v, func(_ string, child any) any { return withFlowStyle(child) })
	case []any:
		allSimple = !slices.ContainsFunc(v, needsOwnLine)
		list := make([]any, len(v))
		for i, child := range v {
			list[i] = withFlowStyle(child)
		}
		value = list
	default:
		return value
	}
	if allSimple {
		return flowStyle{value}
	}
	return value
}

// needsOwnLine reports whether a value is a mapping, a list or a text of several lines.
func needsOwnLine(value any) bool {
	switch v := value.(type) {
	case object, []any:
		return true
	case string:
		return strings.Contains(v, "\n")
	}
	return false
}

// flowStyle is a list or mapping that is written in YAML's flow style, such as [a, b].
type flowStyle struct{ value any }

func (o flowStyle) MarshalYAML() ([]byte, error) {
	return yaml.MarshalWithOptions(o.value, yaml.Flow(true))
}

// apiv1TypePattern matches a Go type that only package apiv1 has, such as Code or map[string]Fact.
var apiv1TypePattern = regexp.MustCompile(`(^|[\]*])[A-Z]`)

// extractGoTypes returns value without the x-go-type hints that name types of package apiv1, because clients that
// other people generate would not compile with them. For each hint, it appends to actions an OpenAPI overlay action
// that restores the hint. path is the JSONPath of value.
func extractGoTypes(value any, path string, actions *[]any) any {
	switch v := value.(type) {
	case object:
		if apiv1TypePattern.MatchString(as[string](get(v, "x-go-type"))) {
			hint := entry("x-go-type", removeKey(&v, "x-go-type"))
			*actions = append(*actions, object{entry("target", path), entry("update", object{hint})})
		}
		return mapValues(v, func(key string, child any) any {
			return extractGoTypes(child, fmt.Sprintf("%s['%s']", path, key), actions)
		})
	case []any:
		list := make([]any, len(v))
		for i, child := range v {
			list[i] = extractGoTypes(child, fmt.Sprintf("%s[%d]", path, i), actions)
		}
		return list
	}
	return value
}
