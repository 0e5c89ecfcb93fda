package main

import (
	"cmp"
	"errors"
	"fmt"
	"go/format"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
)

// nounKeys are the property keys that only package noun uses.
// [github.com/licet/licet/internal/display/noun.Field] explains them, except for these two:
//
//   - `words` names a field in the audit trail. A pool's setting needs it only if it has no `label`.
//   - `unit` makes a number a duration, which people read and type as 90s or 4h. It is a key of [secondsPerUnit].
//
// Both apply to all fields of the same name, in any schema.
var nounKeys = []string{"flag", "label", "hint", "heading", "about", "kind", "words", "unit"}

var secondsPerUnit = map[string]int{"seconds": 1, "minutes": 60, "hours": 3600, "days": 86400}

// propertiesOfSchema returns the properties of a schema, or nil.
func propertiesOfSchema(schema any) object { return as[object](get(as[object](schema), "properties")) }

// resolveLike expands each property that says `like: SCHEMA`. It inherits the keys that it lacks from the property of
// the same name in SCHEMA, except for `pointer`, which makes the Go field a pointer.
func (s *source) resolveLike() error {
	for _, schema := range s.Schemas {
		properties := propertiesOfSchema(schema.Value)
		for i, property := range properties {
			own := as[object](property.Value)
			like := removeKey(&own, "like")
			if like == nil {
				continue
			}
			likeProperties := propertiesOfSchema(get(s.Schemas, like))
			inherited := as[object](get(likeProperties, property.Key))
			if inherited == nil || get(inherited, "like") != nil {
				return fmt.Errorf("%s.%s: the schema %s does not spell out such a property",
					schema.Key, property.Key, like)
			}
			removeKey(&inherited, "pointer")
			inherited = slices.DeleteFunc(inherited, func(e yaml.MapItem) bool { return get(own, e.Key) != nil })
			properties[i].Value = slices.Concat(inherited, own)
		}
	}
	return nil
}

// generateNouns generates Go source that lists the fields of each schema with `noun: true`.
func (s *source) generateNouns() ([]byte, error) {
	text := generatedGoHeader + "package noun\n\nimport \"github.com/licet/licet/api/apiv1\"\n"
	for _, named := range s.Schemas {
		schema := as[object](named.Value)
		if !as[bool](get(schema, "noun")) {
			continue
		}
		text += fmt.Sprintf("\n// %[1]sFields are the fields of [apiv1.%[1]s].\nvar %[1]sFields = Fields{\n", named.Key)
		for _, property := range propertiesOfSchema(schema) {
			definition := as[object](property.Value)
			kindAndLimits, err := s.kindAndLimits(property.Value, as[string](get(definition, "kind")))
			if err != nil {
				return nil, fmt.Errorf("%s.%s: %w", named.Key, property.Key, err)
			}
			required := slices.Contains(as[[]any](get(schema, "required")), property.Key)
			display := displayFields(definition, required)
			text += fmt.Sprintf("{Name: %q, %s%s},\n", property.Key, kindAndLimits, display)
		}
		text += "}\n"
	}
	tables, err := s.generateWordsAndUnits()
	if err != nil {
		return nil, err
	}
	return format.Source([]byte(text + tables))
}

// generateWordsAndUnits generates the tables of the keys `words` and `unit`.
func (s *source) generateWordsAndUnits() (string, error) {
	words, err := s.valuesByFieldName("words")
	if err != nil {
		return "", err
	}
	units, err := s.valuesByFieldName("unit")
	if err != nil {
		return "", err
	}
	text := "\n// FieldWords has what the audit trail calls a field, by the field's name.\n"
	text += "var FieldWords = map[string]string{\n"
	for _, e := range words {
		text += fmt.Sprintf("%q: %q,\n", e.Key, e.Value)
	}
	text += "}\n\n// fieldScales has the fields that are durations, by name.\nvar fieldScales = map[string]Scale{\n"
	for _, e := range units {
		seconds, known := secondsPerUnit[as[string](e.Value)]
		if !known {
			return "", fmt.Errorf("%s: the unit must be seconds, minutes, hours or days", e.Key)
		}
		text += fmt.Sprintf("%q: {units: timeUnits, each: %d},\n", e.Key, seconds)
	}
	return text + "}\n", nil
}

// valuesByFieldName maps the name of each property that has a key, such as `unit`, to the value of that key. Properties
// of the same name must agree in all schemas.
func (s *source) valuesByFieldName(key string) (object, error) {
	var values object
	for _, schema := range s.Schemas {
		for _, property := range propertiesOfSchema(schema.Value) {
			value := as[string](get(as[object](property.Value), key))
			known := as[string](get(values, property.Key))
			switch {
			case value == "" || value == known: // nothing new
			case known != "":
				return nil, fmt.Errorf("%s.%s: another field of this name has `%s: %s`",
					schema.Key, property.Key, key, known)
			default:
				values = append(values, entry(as[string](property.Key), value))
			}
		}
	}
	return values, nil
}

// displayFields returns, as Go source, whether a field is required and how flags and forms present it.
func displayFields(p object, required bool) (text string) {
	if required {
		text = ", Required: true"
	}
	for _, key := range []string{"Flag", "Label", "Hint", "Heading"} {
		if words := get(p, strings.ToLower(key)); words != nil {
			text += fmt.Sprintf(", %s: %q", key, words)
		}
	}
	// `about` lists the error codes that a form shows beside this field.
	if codes := as[[]any](get(p, "about")); codes != nil {
		text += ", About: []apiv1.Code{"
		for _, code := range codes {
			text += fmt.Sprintf("%q, ", code)
		}
		text += "}"
	}
	return text
}

// resolveReference returns the schema that `NAME`, `is: NAME` or `allOf: [NAME]` refers to. Any other schema is
// returned unchanged, with an empty name.
func (s *source) resolveReference(shorthand any) (name string, schema object) {
	schema = as[object](shorthand)
	name = cmp.Or(as[string](shorthand), as[string](get(schema, "is")))
	if all := as[[]any](get(schema, "allOf")); len(all) == 1 {
		name = as[string](all[0])
	}
	if name != "" {
		schema = as[object](get(s.Schemas, name))
	}
	return name, schema
}

// kindAndLimits returns the kind and the limits of a noun.Field as Go source, such as "Kind: KindNumber, Min: 1, Max:
// 9". shorthand is a schema or a reference to one. stringKind is the kind to use for a string, or for the strings in a
// list or a map. If it is empty, kindOfText infers it.
func (s *source) kindAndLimits(shorthand any, stringKind string) (string, error) {
	name, schema := s.resolveReference(shorthand)
	bounded := func(kind, minKey, maxKey string) string {
		return fmt.Sprintf("Kind: Kind%s, Min: %d, Max: %d",
			kind, as[uint64](get(schema, minKey)), as[uint64](get(schema, maxKey)))
	}
	// Each of these types must state its upper limit.
	limitKeys := map[any]string{
		"integer": "maximum", "string": "maxLength", "array": "maxItems", "object": "maxProperties",
	}
	if limitKey := limitKeys[get(schema, "type")]; limitKey != "" && get(schema, limitKey) == nil {
		return "", fmt.Errorf("it has no %s", limitKey)
	}
	switch get(schema, "type") {
	case "boolean":
		return "Kind: KindBool", nil
	case "integer":
		return bounded("Number", "minimum", "maximum"), nil
	case "string":
		kind := cmp.Or(stringKind, kindOfText(name, schema))
		if kind == "" {
			return "", errors.New("its pattern is neither that of names nor that of addresses")
		}
		return bounded(kind, "minLength", "maxLength"), nil
	case "array":
		itemSource, err := s.kindAndLimits(get(schema, "items"), stringKind)
		return bounded("List", "minItems", "maxItems") + ", Of: &Field{Required: true, " + itemSource + "}", err
	case "object":
		itemSource, err := s.kindAndLimits(get(schema, "additionalProperties"), stringKind)
		return bounded("Map", "minProperties", "maxProperties") + ", Of: &Field{" + itemSource + "}", err
	}
	// A schema without a type is a struct, which needs a field list of its own.
	if !as[bool](get(schema, "noun")) {
		return "", fmt.Errorf("its schema %s must say `noun: true`, too", name)
	}
	return "Kind: KindObject, Fields: " + name + "Fields", nil
}

// kindOfText infers the kind of a string from its schema. It returns "" for an unknown pattern.
func kindOfText(name string, o object) string {
	switch pattern := as[string](get(o, "pattern")); {
	case name == "Line":
		return "Line"
	case name == "ContractName":
		return "Contract"
	case get(o, "format") == "date-time":
		return "Time"
	case strings.Contains(pattern, "@"):
		return "Address"
	case strings.Contains(pattern, "[A-Za-z0-9][A-Za-z0-9._-]*"):
		return "Name"
	case pattern == "":
		return "Note"
	}
	return ""
}
