// Package noun defines how each type of object (a "noun", such as a pool or a lease) is displayed and
// edited, so that the command line, the web console and the API agree.
//
// Each noun has a file with its [Table] of columns, and with the messages about it. Its editable [Fields]
// and their limits are generated from api/spec.
package noun

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/input/text"
)

// Kind is the type of a field's value.
type Kind uint8

// The kinds of fields. KindLine is a line of text that is normalised so that it can be compared, such as
// a user's name. KindNote is free text that is only displayed. The keys of a KindMap are names.
const (
	KindName Kind = iota
	KindContract
	KindGroup
	KindLine
	KindNote
	KindAddress
	KindTime
	KindNumber
	KindBool
	KindObject
	KindList
	KindMap
)

// Field describes a property that users can set, such as the size of a pool. The API validates requests
// with it, the command line derives a flag from it, and the console a form input. The fields are defined
// in api/spec, from which fields.gen.go is generated.
type Field struct {
	// Name is the same in JSON, in YAML files and in the replicated state, where times have the suffix
	// _ms.
	Name     string
	Kind     Kind
	Required bool
	// Min and Max bound a number, the bytes of a text, or the entries of a list or a map.
	Min, Max uint64
	// Fields has the properties of an object. Of describes the elements of a list or a map.
	Fields Fields
	Of     *Field
	// Flag is the help text of the field's flag. If it is empty, the field has no flag.
	Flag string
	// Label and Hint describe the field's input in the console. Without a label, there is no input. A
	// Heading starts a new section of the form.
	Label, Hint, Heading string
	// About lists the codes of the errors that the console shows beside the input.
	About []apiv1.Code
}

// Fields lists the fields of an object, in display order.
type Fields []Field

// Named returns the field with the given name, or nil.
func (fields Fields) Named(name string) *Field {
	for i := range fields {
		if fields[i].Name == name {
			return &fields[i]
		}
	}
	return nil
}

// Check validates a text for the field's kind. The error message begins with label.
func (f *Field) Check(label, text string) error {
	switch f.Kind {
	case KindName:
		return signed.CheckName(label, text)
	case KindContract:
		return signed.CheckContractName(label, text)
	case KindGroup:
		return plain.CheckGroup(label, names.Person(text))
	case KindLine:
		return plain.CheckLine(label, names.Person(text))
	case KindAddress:
		return signed.CheckEmail(label, names.Person(text))
	}
	if uint64(len(text)) > f.Max {
		return fmt.Errorf("%s: %d bytes exceed the limit of %d", label, len(text), f.Max)
	}
	return plain.CheckText(label, text, len(text))
}

// Parse converts user input to a text, a number or a time. Empty input clears an optional text. The error
// message begins with label.
func (f *Field) Parse(label, input string) (value any, err error) {
	scale, hasUnit := Scales[f.Name]
	switch {
	case f.Kind == KindNumber && hasUnit:
		value, err = scale.Parse(input, f.Min, f.Max)
	case f.Kind == KindNumber:
		value, err = humanize.ParseUint(input, f.Min, f.Max)
	case f.Kind == KindTime:
		value, err = humanize.ParseTime(input, true) // a date means the end of that day
	default:
		if f.Kind == KindNote {
			input = text.NormaliseSpaces(input)
		}
		if input == "" && !f.Required {
			return "", nil
		}
		return input, f.Check(label, input)
	}
	if err != nil {
		return nil, errors.New(label + ": " + err.Error())
	}
	return value, nil
}

// fieldNumbersByType caches the results of fieldNumbersOf.
var fieldNumbersByType sync.Map

// ValueIn finds the field in object, which must point to a struct of package apiv1 that has this field.
func (f *Field) ValueIn(object any) reflect.Value {
	v := reflect.ValueOf(object).Elem()
	number := fieldNumbersOf(v.Type())[f.Name]
	return v.Field(number - 1) // panics if the struct lacks the field
}

// fieldNumbersOf maps the JSON names of a struct's fields to their positions. These count from 1, so that an unknown
// name isn't mistaken for the first field.
func fieldNumbersOf(structType reflect.Type) map[string]int {
	if cached, ok := fieldNumbersByType.Load(structType); ok {
		return cached.(map[string]int)
	}
	numbers := map[string]int{}
	for i := range structType.NumField() {
		name, _, _ := strings.Cut(structType.Field(i).Tag.Get("json"), ",")
		numbers[name] = i + 1
	}
	fieldNumbersByType.Store(structType, numbers)
	return numbers
}

// Get returns the field's value in the struct that object points to.
func (f *Field) Get(object any) any { return f.ValueIn(object).Interface() }

// Cell is Get for display. People see a duration or a size with its unit.
func (f *Field) Cell(object any) any {
	value := f.ValueIn(object)
	if scale, hasUnit := Scales[f.Name]; hasUnit && value.CanUint() {
		return Code{FormatValue(value.Interface()), scale.Format(value.Uint(), f.Max)}
	}
	return value.Interface()
}

// Set stores a value in the struct that object points to, and allocates the field if it is a pointer. The
// value must be within the field's bounds.
func (f *Field) Set(object, value any) {
	target := f.ValueIn(object)
	if target.Kind() == reflect.Pointer {
		target.Set(reflect.New(target.Type().Elem()))
		target = target.Elem()
	}
	target.Set(reflect.ValueOf(value).Convert(target.Type()))
}

// visibility is a set of flags that say where the command line shows a column. A list has three forms: the plain one
// that scripts parse, a short one with the main columns, and a wide one with all of them.
type visibility uint8

const (
	// inList marks columns for lists of objects, and inDetails those for the view of a single object.
	inList    visibility = 1
	inDetails visibility = 2
	inBoth               = inList | inDetails
	// IfUsed marks columns that few lists need. A list has all of them, or none if all would be empty.
	IfUsed visibility = 4
	// wideOnly marks columns that a short list leaves out.
	wideOnly visibility = 8
	// notInPlainList marks newer columns that only short and wide lists have. Scripts parse the plain list, so its
	// columns must not change.
	notInPlainList visibility = 16
)

// Heading names a column on the command line. Lists print it in capitals.
type Heading struct {
	// Name is the heading in each [Form], unless Plain or Terminal is set. A form without a name omits the column.
	Name string
	// Plain replaces Name in the plain form, which keeps the names that were released. Terminal replaces Name on a
	// terminal. Either can be [Hidden].
	Plain, Terminal string
	// IfNarrow says whether a narrow terminal must [Keep] the column, or should [Drop] it first.
	IfNarrow rank
}

// Hidden takes the place of a name, to leave a column out of one form.
const Hidden = "-"

type rank string

// The values of [Heading.IfNarrow].
const (
	Keep rank = "!"
	Drop rank = "?"
)

// String encodes the heading for the header of a table. [NameFor] decodes it.
func (h Heading) String() string {
	plainName := strings.TrimPrefix(cmp.Or(h.Plain, h.Name), Hidden)
	return plainName + "|" + h.Name + "|" + strings.TrimPrefix(cmp.Or(h.Terminal, h.Name), Hidden) + string(h.IfNarrow)
}

// Column is one displayed property of an object of type T. A table has it several times if its position or its value
// differs between lists, details and the console.
type Column[T any] struct {
	// Heading is empty if only the console shows the column.
	Heading
	// In says where the command line shows the column. Without inDetails or notInPlainList, it means inList.
	In visibility
	// Title is the heading in the console. If it is empty, the console omits the column.
	Title string
	// Value returns the cell's content, as one of the types in value.go.
	Value func(T) any
}

func (c Column[T]) has(flag visibility) bool {
	if c.In&(inDetails|notInPlainList) == 0 {
		c.In |= inList
	}
	return c.Heading != Heading{} && c.In&flag != 0
}

func (c Column[T]) hasValues(objects []T) bool {
	return slices.ContainsFunc(objects, func(x T) bool { return FormatValue(c.Value(x)) != "" })
}

// Form is one of the command line's ways to print a table.
type Form int

// Scripts parse the plain and the short form, so only the terminal's may change.
const (
	PlainForm Form = iota
	// ShortForm is for a pipe with -o short or -o wide.
	ShortForm
	TerminalForm
)

// NameFor picks the part of a name such as "client|host" or "expiry|expiry|valid until" for a form. The last part also
// serves the later forms. An empty part hides the column from that form, which lets a pair of columns, "state|" and
// "|state", word the same value differently.
//
// A name may end in ? if a narrow terminal should leave the column out first, or in ! if it must keep the column.
func NameFor(name string, form Form) string {
	parts := strings.Split(strings.TrimRight(name, "?!"), "|")
	return parts[min(int(form), len(parts)-1)]
}

// Table has the columns of a noun in their order.
type Table[T any] []Column[T]

// List returns a header and one row for each object, for a terminal, a CSV file or a workbook.
func (t Table[T]) List(objects []T) (header []string, rows [][]any) {
	rows = make([][]any, len(objects))
	showOptional := slices.ContainsFunc(t, func(c Column[T]) bool { return c.has(IfUsed) && c.hasValues(objects) })
	for _, c := range t {
		if !c.has(inList) || c.has(IfUsed) && !showOptional {
			continue
		}
		header = append(header, strings.ToUpper(c.String()))
		for i, x := range objects {
			rows[i] = append(rows[i], c.Value(x))
		}
	}
	return header, rows
}

// Wide returns a table whose list includes the columns that the plain list omits.
func (t Table[T]) Wide() Table[T] {
	t = slices.Clone(t)
	for i := range t {
		if t[i].has(notInPlainList) {
			t[i].In |= inList
		}
	}
	return t
}

// Short returns a table without the wideOnly columns, and without those that would be empty.
func (t Table[T]) Short(objects []T) Table[T] {
	return slices.DeleteFunc(t.Wide(), func(c Column[T]) bool {
		return c.has(wideOnly) || len(objects) > 0 && !c.hasValues(objects)
	})
}

// Without returns a table that lacks the columns with a plain name.
func (t Table[T]) Without(name string) Table[T] {
	return slices.DeleteFunc(slices.Clone(t), func(c Column[T]) bool { return cmp.Or(c.Plain, c.Name) == name })
}

// Abbreviated returns a table that shortens long lists.
func (t Table[T]) Abbreviated() Table[T] {
	t = slices.Clone(t)
	for i, c := range t {
		t[i].Value = func(x T) any {
			const longList = 8
			value := c.Value(x)
			if list, _ := value.([]string); len(list) > longList {
				return humanize.AbbreviateList(list)
			}
			return value
		}
	}
	return t
}

// Details returns alternating labels and values for the view of a single object.
func (t Table[T]) Details(x T) (pairs []any) {
	for _, c := range t {
		if c.has(inDetails) {
			pairs = append(pairs, c.String(), c.Value(x))
		}
	}
	return pairs
}

// Titles returns the headings of the console's table, followed by extra.
func (t Table[T]) Titles(extra ...string) (titles []string) {
	for _, c := range t {
		if c.Title != "" {
			titles = append(titles, c.Title)
		}
	}
	return append(titles, extra...)
}

// Values returns the cells of an object's row in the console's table, followed by extra.
func (t Table[T]) Values(x T, extra ...any) (values []any) {
	for _, c := range t {
		if c.Title != "" {
			values = append(values, c.Value(x))
		}
	}
	return append(values, extra...)
}

// ValueOr returns *value, or fallback if value is nil.
func ValueOr[T any](value *T, fallback any) any {
	if value == nil {
		return fallback
	}
	return *value
}

// orZero returns *value, or the zero value if value is nil.
func orZero[T any](value *T) (zero T) {
	if value == nil {
		return zero
	}
	return *value
}

// ShowIf returns value if the condition holds, and otherwise nil, which is an empty cell.
func ShowIf(condition bool, value any) any {
	if !condition {
		return nil
	}
	return value
}

// UnlessZero returns n, or an empty cell for 0.
func UnlessZero[N int | uint32 | uint64](n N) any { return ShowIf(n != 0, n) }

// countIfAny returns a text such as "2 seats", or "" if n is 0.
func countIfAny[N int | uint32 | uint64](n N, singular string) string {
	if n == 0 {
		return ""
	}
	return humanize.Plural(n, singular)
}

// labelled returns "label value", or "" if the value is empty.
func labelled(label, value string) string {
	if value == "" {
		return ""
	}
	return label + " " + value
}

// withRemark returns "text (remark)", or only the text if the remark is empty.
func withRemark(text, remark string) string {
	if remark == "" {
		return text
	}
	return text + " (" + remark + ")"
}

// Change is a field whose value differs between two versions of an object. Old or New is empty if
// the field is missing there.
type Change struct {
	Field string `json:"field"`
	Old   string `json:"old,omitempty"`
	New   string `json:"new,omitempty"`
}

func (c Change) String() string { return FormatValue(c.Text()) }

// Text is the change with its values, as in "size: 5 -> 8".
func (c Change) Text() Text {
	value := func(text string) any { return FieldValue(c.Field, cmp.Or(text, "(none)")) }
	text := Textf("%s: %s -> %s", c.Field, value(c.Old), value(c.New))
	text.released = c.Field + ": " + cmp.Or(c.Old, "(none)") + " -> " + cmp.Or(c.New, "(none)")
	return text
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
	entries := slices.Concat(oldList, newList) // all have the same type
	if len(entries) == 0 {
		return compareTexts(path, formatJSONValue(path, before), formatJSONValue(path, after))
	}
	if _, isObject := entries[0].(map[string]any); isObject {
		return compareEntries(path, oldList, newList)
	}
	return compareTexts(path, formatList(oldList, newList), formatList(newList, oldList))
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
	for _, name := range slices.Sorted(maps.Keys(both)) {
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

// indexByName indexes the objects of a list by their field "name", "number" or "product". names keeps the list's
// order. The indexed objects lack that field, because it becomes part of their path.
func indexByName(list []any) (names []string, entries map[string]any) {
	entries = map[string]any{}
	for _, entry := range list {
		fields, _ := entry.(map[string]any)
		key := "name"
		for _, other := range []string{"number", "product"} {
			if fields[key] == nil {
				key = other
			}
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

// formatJSONValue writes a value on one line, as YAML would. If path ends in a field that has a unit, the number is
// shown with that unit.
func formatJSONValue(path string, value any) string {
	switch x := value.(type) {
	case map[string]any:
		if len(x) == 0 {
			return "(defaults)"
		}
		var fields []string
		for _, name := range slices.Sorted(maps.Keys(x)) {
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
			return scale.Format(n, neverDays)
		}
	}
	return FormatValue(value)
}
