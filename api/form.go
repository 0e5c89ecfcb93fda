package api

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/text"
)

// maxSerial is the largest integer that every JSON parser represents exactly.
const maxSerial = 1<<53 - 1

// maxFaults is the maximum number of faults that one problem lists.
const maxFaults = 5

// form reads the fields of a JSON body one by one and collects their faults. At the end, done
// reports every unread field as unknown.
type form struct {
	fields object
	// asked lists the fields that have been read. It may contain duplicates.
	asked  []string
	faults []fault
}

type fault struct{ field, text string }

func newForm(o object) *form { return &form{fields: o, asked: make([]string, 0, min(len(o), 16))} }

func (f *form) fault(field, format string, args ...any) {
	f.faults = append(f.faults, fault{field, fmt.Sprintf(format, args...)})
}

// take returns a field's value and whether it is present, and marks the field as read.
func (f *form) take(name string) (any, bool) {
	value, ok := f.fields[name]
	if ok {
		f.asked = append(f.asked, name)
	}
	return value, ok
}

// text reads a required string of 1 to most bytes.
func (f *form) text(name string, most int) string {
	value, ok := f.take(name)
	text, isText := value.(string)
	switch {
	case !ok:
		f.fault(name, "%s: the value is missing", name)
	case !isText:
		f.fault(name, "%s: it is %s instead of a string", name, typeName(value))
	case text == "":
		f.fault(name, "%s: it is empty", name)
	case len(text) > most:
		f.fault(name, "%s: %d bytes exceed the limit of %d", name, len(text), most)
	}
	return text
}

// document reads a signed document of one of the given kinds. It tolerates the reformatting that
// e-mail adds.
func (f *form) document(name string, kinds ...string) string {
	before := len(f.faults)
	given := f.text(name, signed.MaxDocument)
	if len(f.faults) > before {
		return ""
	}
	document, err := signed.Received(given, kinds...)
	if err != nil {
		f.fault(name, "%s: %s", name, err)
	}
	return document
}

// attachedDocument reads an optional second document of another kind from the same field.
func (f *form) attachedDocument(name, kind string) string {
	given, _ := f.fields[name].(string)
	if len(f.faults) > 0 {
		return ""
	}
	document, err := signed.ReceivedBeside(given, kind)
	if err != nil {
		f.fault(name, "%s: %s", name, err)
	}
	return document
}

// checked reads a required string and validates it with check.
func (f *form) checked(name string, check func(field, text string) error) string {
	before := len(f.faults)
	text := f.text(name, signed.MaxDocument)
	if len(f.faults) > before {
		return ""
	}
	if err := check(name, text); err != nil {
		f.fault(name, "%.200s", err.Error())
	}
	return text
}

// pastedNote is like checked, for a note that may be pasted from a web page. It turns special
// spaces into plain ones.
func (f *form) pastedNote(name string, check func(field, note string) error) string {
	return text.NormaliseSpaces(f.checked(name, func(field, note string) error { return check(field, text.NormaliseSpaces(note)) }))
}

// has reports whether a field is present, and marks it as read.
func (f *form) has(name string) bool {
	_, ok := f.take(name)
	return ok
}

// number reads an optional integer from least to most. It returns 0 if the field is absent.
func (f *form) number(name string, least, most uint64) uint64 {
	value, ok := f.take(name)
	if !ok {
		return 0
	}
	return f.whole(name, name, value, least, most)
}

// requiredNumber reads a required integer from 1 to most.
func (f *form) requiredNumber(name string, most uint64) uint64 {
	if !f.has(name) {
		f.fault(name, "%s: the value is missing", name)
		return 0
	}
	return f.number(name, 1, most)
}

// optionalNumber is like number, but returns nil if the field is absent. Use it where 0 is a valid value.
func (f *form) optionalNumber(name string, least, most uint64) *uint64 {
	if !f.has(name) {
		return nil
	}
	return new(f.number(name, least, most))
}

// small reads an optional 32-bit integer from 1 to most.
func (f *form) small(name string, most uint32) uint32 {
	return uint32(f.number(name, 1, uint64(most))) //nolint:gosec // G115: the form has checked its range
}

func (f *form) whole(field, path string, value any, least, most uint64) uint64 {
	number, ok := value.(json.Number)
	if !ok {
		f.fault(field, "%s: it is %s instead of a number", path, typeName(value))
		return 0
	}
	n, err := parseWhole(number.String(), least, most)
	if err != nil {
		f.fault(field, "%s: %s", path, err)
	}
	return n
}

// parseWhole parses an integer in plain decimal notation: no sign, fraction, exponent or leading
// zero.
func parseWhole(text string, least, most uint64) (uint64, error) {
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil || n < least || n > most || len(text) > 1 && text[0] == '0' {
		return 0, fmt.Errorf("%.40q is not a whole number from %d to %d", text, least, most)
	}
	return n, nil
}

// quantities reads a map from area to number with no fewer than least entries. It sorts the result
// by area, so that equal requests have equal fingerprints.
func (f *form) quantities(name string, least int) []*fsmpb.Quantity {
	value, ok := f.take(name)
	areas, isObject := value.(object)
	switch {
	case !ok:
		f.fault(name, "%s: the value is missing", name)
		return nil
	case !isObject:
		f.fault(name, "%s: it is %s instead of an object", name, typeName(value))
		return nil
	case len(areas) < least:
		f.fault(name, "%s: at least one area is required", name)
	case len(areas) > signed.MaxAreas:
		f.fault(name, "%s: %d areas exceed the limit of %d", name, len(areas), signed.MaxAreas)
		return nil
	}
	list := make([]*fsmpb.Quantity, 0, len(areas))
	for _, area := range slices.Sorted(maps.Keys(areas)) {
		if err := signed.CheckName(name, area); err != nil {
			f.fault(name, "%.200s", err.Error())
			continue
		}
		n := f.whole(name, name+"."+area, areas[area], 0, signed.MaxQuantity)
		list = append(list, &fsmpb.Quantity{Name: area, N: n})
	}
	return list
}

// done returns one error for all faults, including unknown fields, or nil.
func (f *form) done() error {
	f.rejectUnknown()
	return malformed(f.faults)
}

// rejectUnknown adds a fault for each field that was never read.
func (f *form) rejectUnknown() {
	var unknown []string
	for name := range f.fields {
		if !slices.Contains(f.asked, name) {
			unknown = append(unknown, name)
		}
	}
	slices.Sort(unknown)
	for _, name := range unknown {
		f.fault(name, "field %.80q is unknown", name)
	}
}

// malformed combines faults into one bad_request problem. It returns nil if there are none.
func malformed(faults []fault) error {
	if len(faults) == 0 {
		return nil
	}
	texts := make([]string, 0, maxFaults)
	for _, x := range faults[:min(len(faults), maxFaults)] {
		texts = append(texts, x.text)
	}
	if more := len(faults) - maxFaults; more > 0 {
		texts = append(texts, fmt.Sprintf("%d more errors", more))
	}
	field := cmp.Or(faults[0].field, "body")
	if len(field) > signed.MaxName {
		field = strings.ToValidUTF8(field[:signed.MaxName], "")
	}
	p := problemf(apiv1.CodeBadRequest, "The request is malformed: %s.", strings.Join(texts, "; "))
	return p.with("field", apiv1.Text(field))
}

// word reads a required string that must be one of words.
func (f *form) word(name string, words ...string) string {
	text := f.text(name, signed.MaxName)
	for _, word := range words {
		if text == word {
			return word
		}
	}
	if text != "" {
		f.fault(name, "%s: %.40q is not one of %s", name, text, strings.Join(words, ", "))
	}
	return ""
}

// clipped returns an error's text, cut to 200 bytes because it may quote input of any length.
func clipped(err error) string {
	text := err.Error()
	return strings.ToValidUTF8(text[:min(len(text), 200)], "")
}

// malformedField returns the bad_request problem for a single invalid field.
func malformedField(field, message string) error { return malformed([]fault{{field, message}}) }

// HasReadFields reports whether any field that was looked up so far is present in the body.
func (f *form) HasReadFields() bool { return len(f.asked) > 0 }
