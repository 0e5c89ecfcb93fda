// Package request reads and validates the parts of an HTTP request: the JSON body, the query and the headers. A
// [Form] or a [Query] collects faults while a handler reads from it, so that one error can report several
// mistakes.
package request

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/text"
)

// MaxID is the largest integer that every JSON parser represents exactly.
const MaxID = 1<<53 - 1

// Form reads the fields of a JSON body one by one and collects their faults. At the end, Finish
// reports every unread field as unknown.
type Form struct {
	Fields Object
	// readFields lists the fields that have been read. It may contain duplicates.
	readFields []string
	Faults     []Fault
}

// NewForm returns a form for a decoded JSON object, which may be nil.
func NewForm(o Object) *Form {
	const maxPreallocated = 16
	return &Form{Fields: o, readFields: make([]string, 0, min(len(o), maxPreallocated))}
}

// Rejectf records a fault in a field.
func (f *Form) Rejectf(field, format string, args ...any) {
	f.Faults = append(f.Faults, Fault{field, fmt.Sprintf(format, args...)})
}

// Value returns a field's value and whether it is present, and marks the field as read.
func (f *Form) Value(name string) (any, bool) {
	value, ok := f.Fields[name]
	if ok {
		f.readFields = append(f.readFields, name)
	}
	return value, ok
}

// TextUpTo reads a required string of 1 to maximum bytes.
func (f *Form) TextUpTo(name string, maximum int) string {
	value, ok := f.Value(name)
	text, isText := value.(string)
	switch {
	case !ok:
		f.Rejectf(name, "%s: the value is missing", name)
	case !isText:
		f.Rejectf(name, "%s: it is %s instead of a string", name, TypeName(value))
	case text == "":
		f.Rejectf(name, "%s: it is empty", name)
	case len(text) > maximum:
		f.Rejectf(name, "%s: %d bytes exceed the limit of %d", name, len(text), maximum)
	}
	return text
}

// Document reads a signed document of one of the given kinds. It tolerates the reformatting that
// e-mail adds.
func (f *Form) Document(name string, kinds ...string) string {
	earlierFaults := len(f.Faults)
	given := f.TextUpTo(name, signed.MaxDocument)
	if len(f.Faults) > earlierFaults {
		return ""
	}
	document, err := signed.Received(given, kinds...)
	if err != nil {
		f.Rejectf(name, "%s: %s", name, err)
	}
	return document
}

// AttachedDocument reads an optional second document from a field that Document has already read. For example, a
// contract may be followed by its binding to a cluster. It does nothing if the form has a fault, because the field may
// then be invalid.
func (f *Form) AttachedDocument(name, kind string) string {
	given, _ := f.Fields[name].(string)
	if len(f.Faults) > 0 {
		return ""
	}
	document, err := signed.ReceivedBeside(given, kind)
	if err != nil {
		f.Rejectf(name, "%s: %s", name, err)
	}
	return document
}

// Text reads a required string and validates it with check.
func (f *Form) Text(name string, check func(field, text string) error) string {
	earlierFaults := len(f.Faults)
	text := f.TextUpTo(name, signed.MaxDocument)
	if len(f.Faults) > earlierFaults {
		return ""
	}
	if err := check(name, text); err != nil {
		f.Rejectf(name, "%.200s", err.Error())
	}
	return text
}

// Note is like Text, for a note that may be pasted from a web page. It turns special
// spaces into plain ones.
func (f *Form) Note(name string, check func(field, note string) error) string {
	checkNormalised := func(field, note string) error { return check(field, text.NormaliseSpaces(note)) }
	return text.NormaliseSpaces(f.Text(name, checkNormalised))
}

// Has reports whether a field is present, and marks it as read.
func (f *Form) Has(name string) bool {
	_, ok := f.Value(name)
	return ok
}

// Number reads an optional integer from minimum to maximum. It returns 0 if the field is absent.
func (f *Form) Number(name string, minimum, maximum uint64) uint64 {
	value, ok := f.Value(name)
	if !ok {
		return 0
	}
	return f.ParseNumber(name, name, value, minimum, maximum)
}

// RequiredNumber reads a required integer from 1 to maximum.
func (f *Form) RequiredNumber(name string, maximum uint64) uint64 {
	if !f.Has(name) {
		f.Rejectf(name, "%s: the value is missing", name)
		return 0
	}
	return f.Number(name, 1, maximum)
}

// NumberOrNil is like Number, but returns nil if the field is absent. Use it where 0 is a valid value.
func (f *Form) NumberOrNil(name string, minimum, maximum uint64) *uint64 {
	if !f.Has(name) {
		return nil
	}
	return new(f.Number(name, minimum, maximum))
}

// Uint32 reads an optional 32-bit integer from 1 to maximum.
func (f *Form) Uint32(name string, maximum uint32) uint32 {
	return uint32(f.Number(name, 1, uint64(maximum))) //nolint:gosec // G115: the form has checked its range
}

// ParseNumber reads a JSON value as an integer from minimum to maximum. A fault is recorded for field, and its message
// names path. The two differ for a nested value, such as "allocation.primary" in the field "allocation".
func (f *Form) ParseNumber(field, path string, value any, minimum, maximum uint64) uint64 {
	number, ok := value.(json.Number)
	if !ok {
		f.Rejectf(field, "%s: it is %s instead of a number", path, TypeName(value))
		return 0
	}
	n, err := ParseUint(number.String(), minimum, maximum)
	if err != nil {
		f.Rejectf(field, "%s: %s", path, err)
	}
	return n
}

// ParseUint parses an integer in plain decimal notation: no sign, fraction, exponent or leading
// zero.
func ParseUint(text string, minimum, maximum uint64) (uint64, error) {
	n, err := strconv.ParseUint(text, 10, 64)
	hasLeadingZero := len(text) > 1 && text[0] == '0'
	if err != nil || n < minimum || n > maximum || hasLeadingZero {
		return 0, fmt.Errorf("%.40q is not a whole number from %d to %d", text, minimum, maximum)
	}
	return n, nil
}

// Quantities reads a required object with a number for each area or product, such as {"primary": 50}.
// minAreas is 1 if the object must not be empty, and otherwise 0. The result is sorted by area, so that a retried
// request produces the same command, and is recognised as a retry.
func (f *Form) Quantities(name string, minAreas int) []*fsmpb.Quantity {
	value, ok := f.Value(name)
	areas, isObject := value.(Object)
	switch {
	case !ok:
		f.Rejectf(name, "%s: the value is missing", name)
		return nil
	case !isObject:
		f.Rejectf(name, "%s: it is %s instead of an object", name, TypeName(value))
		return nil
	case len(areas) < minAreas:
		f.Rejectf(name, "%s: at least one area is required", name)
	case len(areas) > signed.MaxAreas:
		f.Rejectf(name, "%s: %d areas exceed the limit of %d", name, len(areas), signed.MaxAreas)
		return nil
	}
	list := make([]*fsmpb.Quantity, 0, len(areas))
	for _, area := range slices.Sorted(maps.Keys(areas)) {
		if err := signed.CheckName(name, area); err != nil {
			f.Rejectf(name, "%.200s", err.Error())
			continue
		}
		n := f.ParseNumber(name, name+"."+area, areas[area], 0, signed.MaxQuantity)
		list = append(list, &fsmpb.Quantity{Name: area, N: n})
	}
	return list
}

// Finish returns one error for all faults, including unknown fields, or nil.
func (f *Form) Finish() error {
	f.rejectUnknown()
	return Malformed(f.Faults)
}

// rejectUnknown adds a fault for each field that was never read.
func (f *Form) rejectUnknown() {
	var unknown []string
	for name := range f.Fields {
		if !slices.Contains(f.readFields, name) {
			unknown = append(unknown, name)
		}
	}
	slices.Sort(unknown)
	for _, name := range unknown {
		f.Rejectf(name, "field %.80q is unknown", name)
	}
}

// OneOf reads a required string that must be one of words.
func (f *Form) OneOf(name string, words ...string) string {
	text := f.TextUpTo(name, signed.MaxName)
	for _, word := range words {
		if text == word {
			return word
		}
	}
	if text != "" { // TextUpTo has already rejected an empty or missing value
		f.Rejectf(name, "%s: %.40q is not one of %s", name, text, strings.Join(words, ", "))
	}
	return ""
}

// HasReadFields reports whether any field that was looked up so far is present in the body.
func (f *Form) HasReadFields() bool { return len(f.readFields) > 0 }

// OptionalText is like Text, but returns "" if the field is absent.
func (f *Form) OptionalText(name string, check func(field, text string) error) string {
	if _, ok := f.Fields[name]; !ok {
		return ""
	}
	return f.Text(name, check)
}

// Bool reads an optional boolean.
func (f *Form) Bool(name string) bool {
	value, ok := f.Value(name)
	result, isBool := value.(bool)
	if ok && !isBool {
		f.Rejectf(name, "%s: it is %s instead of a boolean", name, TypeName(value))
	}
	return result
}
