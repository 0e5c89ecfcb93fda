package main

import (
	"fmt"
	"regexp"
)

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

// splitOverlay returns the document for everybody, and the overlay for package apiv1.
func splitOverlay(document object) (public, overlay any) {
	var actions []any
	public = extractGoTypes(document, "$", &actions)
	info := object{entry("title", "The Go types of package apiv1"), entry("version", "1")}
	return public, object{entry("overlay", "1.0.0"), entry("info", info), entry("actions", actions)}
}
