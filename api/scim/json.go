package scim

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/licet/licet/internal/input/names"
)

// object is a JSON object.
type object = map[string]any

// lowerKeys returns a copy of an object with its keys in lower case.
func lowerKeys(o object) (object, error) {
	out := make(object, len(o))
	for _, name := range slices.Sorted(maps.Keys(o)) {
		low := names.LowerASCII(name)
		if _, duplicate := out[low]; duplicate {
			return nil, malformedError("invalidSyntax", "attribute %.80q appears twice", name)
		}
		out[low] = o[name]
	}
	return out, nil
}

// singleValue unwraps the value of a single-valued attribute. Older Entra ID connections send it as
// a list of one object.
func singleValue(value any) any {
	if list, isList := value.([]any); isList && len(list) == 1 {
		value = list[0]
	}
	if o, isObject := value.(object); isObject {
		if inner, ok := o["value"]; ok {
			return inner
		}
	}
	return value
}

// parseBool reads a boolean, which some providers send as a string.
func parseBool(value any) (result, ok bool) {
	switch x := value.(type) {
	case bool:
		return x, true
	case string:
		text := names.LowerASCII(x)
		return text == "true", text == "true" || text == "false"
	}
	return false, false
}

func typeName(value any) string {
	switch value.(type) {
	case object:
		return "an object"
	case []any:
		return "an array"
	case string:
		return "a string"
	case json.Number:
		return "a number"
	case bool:
		return "a boolean"
	default:
		return "null"
	}
}
