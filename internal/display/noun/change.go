package noun

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/internal/humanize"
)

// Change is a field whose value differs between two versions of an object. Old or New is empty if
// the field is missing there.
type Change struct {
	Field string `json:"field"`
	Old   string `json:"old,omitempty"`
	New   string `json:"new,omitempty"`
}

func (c Change) String() string {
	return c.Field + ": " + cmp.Or(c.Old, "(none)") + " -> " + cmp.Or(c.New, "(none)")
}

// Changes compares two values of package apiv1 by their JSON. Fields are named by their path, as in
// products.cad.cap. The entries of a list are matched by name, if they have one.
func Changes(before, after any) []Change {
	return compareJSON("", toJSONTree(before), toJSONTree(after))
}

func toJSONTree(value any) (tree any) {
	text, _ := json.Marshal(value) // the API's types can always be encoded
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	_ = d.Decode(&tree) // Marshal has just written the text, so it is valid JSON
	return tree
}

// compareJSON returns the differences between two decoded JSON values, which are at the given path.
func compareJSON(path string, before, after any) []Change {
	oldFields, wasObject := before.(map[string]any)
	newFields, isObject := after.(map[string]any)
	if wasObject && isObject {
		return compareFields(path, oldFields, newFields)
	}
	// A list that is missing on one side counts as empty there.
	oldList, _ := before.([]any)
	newList, _ := after.([]any)
	if len(oldList) > 0 || len(newList) > 0 {
		return compareJSONLists(path, oldList, newList)
	}
	return compareTexts(path, formatJSONValue(path, before), formatJSONValue(path, after))
}

// compareJSONLists compares two lists, at least one of which has entries. It compares objects one by one, and a list
// of plain values as a whole.
func compareJSONLists(path string, before, after []any) []Change {
	sample := slices.Concat(before, after)[0] // all entries have the same type
	if _, isObject := sample.(map[string]any); isObject {
		return compareEntries(path, before, after)
	}
	oldText := formatList(before, after)
	newText := formatList(after, before)
	return compareTexts(path, oldText, newText)
}

func compareTexts(path, before, after string) []Change {
	if before == after {
		return nil
	}
	return []Change{{path, before, after}}
}

func compareFields(path string, before, after map[string]any) (changes []Change) {
	both := maps.Clone(before)
	maps.Copy(both, after)
	for _, name := range sortedKeys(both) {
		changes = append(changes, compareJSON(humanize.JoinNonEmpty(".", path, name), before[name], after[name])...)
	}
	return changes
}

// compareEntries compares two lists of objects. It also reports a new order, because the order of a pool's limits
// decides which one applies.
func compareEntries(path string, before, after []any) []Change {
	oldNames, oldEntries := indexByName(before)
	newNames, newEntries := indexByName(after)
	// Compare the order of only the entries that both lists have.
	oldNames = slices.DeleteFunc(oldNames, func(name string) bool { return newEntries[name] == nil })
	newNames = slices.DeleteFunc(newNames, func(name string) bool { return oldEntries[name] == nil })
	order := compareTexts("order of "+path, strings.Join(oldNames, ", "), strings.Join(newNames, ", "))
	return append(compareFields(path, oldEntries, newEntries), order...)
}

// indexByName indexes the objects of a list by their field "name", or else "number". names keeps the list's order.
// The indexed objects lack that field, because it becomes part of their path.
func indexByName(list []any) (names []string, entries map[string]any) {
	entries = map[string]any{}
	for _, entry := range list {
		fields, _ := entry.(map[string]any)
		key := "name"
		if fields[key] == nil {
			key = "number"
		}
		name := FormatValue(fields[key])
		fields = maps.Clone(fields)
		delete(fields, key)
		names = append(names, name)
		entries[name] = fields
	}
	return names, entries
}

// formatList formats one version of a list. other is the version with which it is compared. A long list shows only the
// entries that other lacks, as in "[ann, 20 unchanged]".
func formatList(list, other []any) string {
	const maxShortList = 8
	if len(list) == 0 {
		return ""
	}
	inOther := map[string]bool{}
	for _, entry := range other {
		inOther[FormatValue(entry)] = true
	}
	var shown []string
	for _, entry := range list {
		if len(list) <= maxShortList || !inOther[FormatValue(entry)] {
			shown = append(shown, formatJSONValue("", entry))
		}
	}
	if kept := len(list) - len(shown); kept > 0 {
		shown = append(shown, strconv.Itoa(kept)+" unchanged")
	}
	return "[" + strings.Join(shown, ", ") + "]"
}

// formatJSONValue writes a value on one line, as YAML would. If path ends in a field that has a unit, such as a number
// of seconds, the number is shown with that unit. Other plain values are left to the general FormatValue.
func formatJSONValue(path string, value any) string {
	switch x := value.(type) {
	case map[string]any:
		if len(x) == 0 {
			return "(defaults)"
		}
		var fields []string
		for _, name := range sortedKeys(x) {
			fields = append(fields, name+": "+formatJSONValue(name, x[name]))
		}
		return "{" + strings.Join(fields, ", ") + "}"
	case []any:
		return formatList(x, nil)
	case bool:
		return strconv.FormatBool(x)
	case json.Number:
		n, err := strconv.ParseUint(x.String(), 10, 64)
		field := path[strings.LastIndexByte(path, '.')+1:]
		if scale, hasUnit := Scales[field]; hasUnit && err == nil {
			return scale.Format(n, neverDays) // neverDays is the number of days that stands for "never"
		}
	}
	return FormatValue(value)
}
