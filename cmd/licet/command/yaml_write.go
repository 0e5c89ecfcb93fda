package command

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/internal/display/noun"
)

// Write encodes a value as YAML that Read can decode again. Fields appear in the order of format.Fields. Empty fields
// are omitted, unless they are named in always.
func (format YAMLFormat[T]) Write(value *T, always ...string) []byte {
	lines := objectLines(reflect.ValueOf(value), format.Fields, always)
	return []byte(strings.Join(lines, "\n") + "\n")
}

// objectLines writes the fields of the struct to which a value points.
func objectLines(pointer reflect.Value, fields noun.Fields, always []string) (lines []string) {
	for _, f := range fields {
		value := reflect.Indirect(f.ValueIn(pointer.Interface()))
		isCollection := f.Kind == noun.KindList || f.Kind == noun.KindMap
		empty := !value.IsValid() || value.IsZero()
		if isCollection && !empty {
			empty = value.Len() == 0
		}
		if !empty || slices.Contains(always, f.Name) {
			lines = append(lines, pairLines(f.Name, value, &f)...)
		}
	}
	return lines
}

// pairLines writes a key with its value, on the same line or indented below it. For a map or a list, field.Of
// describes the elements.
func pairLines(key string, value reflect.Value, field *noun.Field) []string {
	const maxLineWidth = 80
	var nested []string
	switch field.Kind {
	case noun.KindObject:
		nested = objectLines(pointerTo(value), field.Fields, nil)
	case noun.KindMap:
		entries := map[string]reflect.Value{}
		for name, entry := range value.Seq2() {
			entries[name.String()] = entry
		}
		for _, name := range slices.Sorted(maps.Keys(entries)) {
			nested = append(nested, pairLines(quoteIfNeeded(name), entries[name], field.Of)...)
		}
	case noun.KindList:
		var items []string
		for _, item := range value.Seq2() {
			if field.Of.Kind == noun.KindObject {
				nested = append(nested, indentLines("- ", objectLines(pointerTo(item), field.Of.Fields, nil))...)
				continue
			}
			items = append(items, scalarText(item, field.Of))
			nested = append(nested, "- "+scalarText(item, field.Of))
		}
		// A short list of scalars fits on the key's line.
		if line := key + ": [" + strings.Join(items, ", ") + "]"; items != nil && len(line) <= maxLineWidth {
			return []string{line}
		}
	default:
		return []string{key + ": " + scalarText(value, field)}
	}
	if nested == nil {
		return []string{key + ": {}"}
	}
	return append([]string{key + ":"}, indentLines("  ", nested)...)
}

// pointerTo points to a copy, because the entries of a map have no address.
func pointerTo(value reflect.Value) reflect.Value {
	pointer := reflect.New(value.Type())
	pointer.Elem().Set(value)
	return pointer
}

// indentLines puts prefix before the first line, and two spaces before the others.
func indentLines(prefix string, lines []string) []string {
	for i := range lines {
		lines[i] = prefix + lines[i]
		prefix = "  "
	}
	return lines
}

// scalarText formats a time, a string, a number or a boolean. A duration gets its unit, as in 5m.
func scalarText(value reflect.Value, f *noun.Field) string {
	scale, hasUnit := noun.Scales[f.Name]
	switch {
	case f.Kind == noun.KindTime:
		return value.Interface().(time.Time).UTC().Format(time.RFC3339Nano)
	case value.Kind() == reflect.String:
		return quoteIfNeeded(value.String())
	case hasUnit && !value.IsZero():
		return scale.Format(value.Uint(), f.Max)
	}
	return fmt.Sprint(value)
}

// quoteIfNeeded quotes a string unless every YAML parser would read it as a string without quotes.
func quoteIfNeeded(text string) string {
	const letters = "abcdefghijklmnopqrstuvwxyz"
	lower := strings.ToLower(text)
	startsWithLetter := strings.IndexAny(lower, letters) == 0
	onlySafeCharacters := strings.Trim(lower, letters+"0123456789._@/-") == ""
	keywords := []string{"true", "false", "null", "yes", "no", "on", "off", "y", "n"}
	if startsWithLetter && onlySafeCharacters && !slices.Contains(keywords, lower) {
		return text
	}
	return strconv.Quote(text)
}
