// Package request reads and validates the parts of an HTTP request: the JSON body, the query and the headers. A [Form]
// or a [Query] collects faults while a handler reads from it, so that one error can report several mistakes.
package request

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/selection"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/input/text"
)

// MaxID is the largest integer that every JSON parser represents exactly.
const MaxID = 1<<53 - 1

// Form reads the fields of a JSON body and collects their faults. Finish reports every unread field as unknown.
type Form struct {
	Fields Object
	Faults []Fault
	// readFields lists the fields that have been read, each once. It begins in firstRead, which saves an allocation.
	readFields []string
	firstRead  [5]string
}

// NewForm returns a form for a decoded JSON object, which may be nil.
func NewForm(o Object) *Form {
	f := &Form{Fields: o}
	f.readFields = f.firstRead[:0]
	return f
}

// Rejectf records a fault in a field.
func (f *Form) Rejectf(field, format string, args ...any) {
	f.Faults = append(f.Faults, Fault{field, fmt.Sprintf(format, args...)})
}

// Value returns a field's value and whether it is present, and marks the field as read.
func (f *Form) Value(name string) (any, bool) {
	if slices.Contains(f.readFields, name) {
		return f.Fields[name], true
	}
	if f.allRead() {
		return nil, false // most optional fields end here, without a lookup
	}
	value, ok := f.Fields[name]
	if ok {
		f.readFields = append(f.readFields, name)
	}
	return value, ok
}

// Skip leaves the fields to another form, so that this one doesn't report them as unknown.
func (f *Form) Skip() { f.Fields, f.readFields = nil, nil }

func (f *Form) allRead() bool { return len(f.readFields) == len(f.Fields) }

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

// Document reads a signed document of one of the given kinds. It tolerates the reformatting that e-mail adds.
func (f *Form) Document(name string, kinds ...string) string {
	earlierFaults := len(f.Faults)
	given := f.TextUpTo(name, signed.MaxLength(kinds[0]))
	if len(f.Faults) > earlierFaults {
		return ""
	}
	document, err := signed.Received(given, kinds...)
	if err != nil {
		f.Rejectf(name, "%s: %s", name, err)
	} else if limit := signed.MaxLength(signed.Kind(document)); len(document) > limit {
		f.Rejectf(name, "%s: %d bytes exceed the limit of %d", name, len(document), limit)
	}
	return document
}

// Binding reads the optional binding that may follow a contract, from a field that Document has already read. It does
// nothing if the form has a fault, because the field may then be invalid.
func (f *Form) Binding(name string) string {
	given, _ := f.Fields[name].(string)
	if len(f.Faults) > 0 {
		return ""
	}
	document, err := signed.ReceivedBeside(given, signed.BindingKind)
	if err != nil {
		f.Rejectf(name, "%s: %s", name, err)
	}
	return document
}

// Text reads a required string and validates it with check.
func (f *Form) Text(name string, check Check) string {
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

// Note is like Text, for a note that may be pasted from a web page. It turns special spaces into plain ones.
func (f *Form) Note(name string, check Check) string {
	checkNormalised := func(field, note string) error { return check(field, text.NormaliseSpaces(note)) }
	return text.NormaliseSpaces(f.Text(name, checkNormalised))
}

// Has reports whether a field is present, and marks it as read.
func (f *Form) Has(name string) bool {
	_, ok := f.Value(name)
	return ok
}

// Require records a fault if a field is absent.
func (f *Form) Require(name string) {
	if !f.Has(name) {
		f.Rejectf(name, "%s: the value is missing", name)
	}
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
	f.Require(name)
	return f.Number(name, 1, maximum)
}

// NumberOrNil reads an integer from 0 to maximum. It returns nil if the field is absent.
func (f *Form) NumberOrNil(name string, maximum uint64) *uint64 {
	if !f.Has(name) {
		return nil
	}
	return new(f.Number(name, 0, maximum))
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

// ParseUint parses an integer in plain decimal notation: no sign, fraction, exponent or leading zero.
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
	areas, ok := f.requiredObject(name)
	switch {
	case !ok:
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

// Selection reads an optional object with the values that shared resources must have, such as {"bus": "can"}.
func (f *Form) Selection(name string) selection.Selection {
	if !f.Has(name) {
		return ""
	}

	values := map[string]string{}
	f.Object(name, func(inner *Form) {
		for _, key := range slices.Sorted(maps.Keys(inner.Fields)) {
			values[key] = inner.Note(key, plain.CheckNote)
		}
	})
	where, err := selection.Of(name, values)
	if err != nil && len(f.Faults) == 0 {
		f.Rejectf(name, "%v", err)
	}
	return where
}

func (f *Form) requiredObject(name string) (Object, bool) {
	f.Require(name)
	value, ok := f.Value(name)
	object, isObject := value.(Object)
	if ok && !isObject {
		f.Rejectf(name, "%s: it is %s instead of an object", name, TypeName(value))
	}
	return object, isObject
}

// Finish returns one error for all faults, including unknown fields, or nil.
func (f *Form) Finish() error {
	f.rejectUnknown()
	return Malformed(f.Faults)
}

func (f *Form) rejectUnknown() {
	if f.allRead() {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(f.Fields)) {
		if !slices.Contains(f.readFields, name) {
			f.Rejectf(name, "field %.80q is unknown", name)
		}
	}
}

// OneOf reads a required string that must be one of words.
func (f *Form) OneOf(name string, words ...string) string {
	text := f.TextUpTo(name, signed.MaxName)
	if slices.Contains(words, text) {
		return text
	}
	if text != "" { // TextUpTo has already rejected an empty or missing value
		f.Rejectf(name, "%s: %.40q is not one of %s", name, text, strings.Join(words, ", "))
	}
	return ""
}

// HasReadFields reports whether any field that was looked up so far is present in the body.
func (f *Form) HasReadFields() bool { return len(f.readFields) > 0 }

// OptionalText is like Text, but returns "" if the field is absent.
func (f *Form) OptionalText(name string, check Check) string {
	if !f.Has(name) {
		return ""
	}
	return f.Text(name, check)
}

// Name reads the required name of a pool, a product or a similar object.
func (f *Form) Name(field string) string { return f.Text(field, signed.CheckName) }

// OptionalName is like Name, but returns "" if the field is absent.
func (f *Form) OptionalName(field string) string { return f.OptionalText(field, signed.CheckName) }

// Bool reads an optional boolean.
func (f *Form) Bool(name string) bool {
	value, ok := f.Value(name)
	result, isBool := value.(bool)
	if ok && !isBool {
		f.Rejectf(name, "%s: it is %s instead of a boolean", name, TypeName(value))
	}
	return result
}

// This part copies a request body into a protobuf command, following the generated field lists of package noun. A
// noun is a kind of object, such as a pool. For a list or a map, Field.Of describes the items.

// ProtoFieldName returns the name of the protobuf field that stores a noun's field.
func ProtoFieldName(field *noun.Field) string {
	if field.Kind == noun.KindTime {
		return field.Name + "_ms"
	}
	return field.Name
}

// FillMessage reads a noun's fields from the body into a command. Absent fields stay unset.
func (f *Form) FillMessage(fields noun.Fields, into proto.Message) {
	for i := range fields {
		field := &fields[i]
		switch {
		case field.Name == "size" && f.leavesSizeToContracts():
			// The size stays unset, although it is normally required.
		case f.Has(field.Name):
			f.fillField(field, into.ProtoReflect())
		case field.Required:
			f.Require(field.Name)
		}
	}
}

// leavesSizeToContracts reports whether a pool's definition asks to follow its contracts, and has no size (rule P11).
// Generated clients can't leave the size out, so they send 0.
func (f *Form) leavesSizeToContracts() bool {
	if follow, _ := f.Fields["follow"].(bool); !follow {
		return false
	}
	size, given := f.Value("size")
	return !given || fmt.Sprint(size) == "0"
}

// fillField reads one field into the message's field of the same name.
func (f *Form) fillField(field *noun.Field, message protoreflect.Message) {
	descriptor := message.Descriptor().Fields().ByName(protoreflect.Name(ProtoFieldName(field)))
	switch field.Kind {
	case noun.KindBool:
		message.Set(descriptor, protoreflect.ValueOfBool(f.Bool(field.Name)))
	case noun.KindNumber:
		n := f.Number(field.Name, field.Min, field.Max)
		if descriptor.Kind() == protoreflect.Uint32Kind {
			message.Set(descriptor, protoreflect.ValueOfUint32(uint32(n))) //nolint:gosec // G115: at most field.Max
			return
		}
		message.Set(descriptor, protoreflect.ValueOfUint64(n))
	case noun.KindTime:
		message.Set(descriptor, protoreflect.ValueOfInt64(f.OptionalEndMillis(field.Name)))
	case noun.KindObject:
		f.Object(field.Name, func(inner *Form) {
			inner.FillMessage(field.Fields, message.Mutable(descriptor).Message().Interface())
		})
	case noun.KindList, noun.KindMap:
		f.fillList(field, message.Mutable(descriptor).List())
	default:
		text := ""
		read := f.Text
		if field.Kind == noun.KindNote {
			read = f.Note
		}
		// If the schema allows an empty string, it clears the field.
		if field.Min > 0 || f.Fields[field.Name] != "" {
			text = read(field.Name, field.Check)
		}
		message.Set(descriptor, protoreflect.ValueOfString(text))
	}
}

// fillList reads a list or a map. The state stores a map as a list of named items.
func (f *Form) fillList(field *noun.Field, list protoreflect.List) {
	maximum := int(field.Max) //nolint:gosec // G115: the limits in the API's schema are small
	switch {
	case field.Kind == noun.KindMap && field.Of.Kind == noun.KindNumber:
		for _, q := range f.Quantities(field.Name, int(field.Min)) { //nolint:gosec // G115: as above
			if q.N > field.Of.Max {
				f.Rejectf(field.Name, "%s.%s: %d exceeds the limit of %d", field.Name, q.Name, q.N, field.Of.Max)
			}
			list.Append(protoreflect.ValueOfMessage(q.ProtoReflect()))
		}
	case field.Kind == noun.KindMap && field.Of.Kind == noun.KindNote:
		f.Object(field.Name, func(inner *Form) {
			if len(inner.Fields) > maximum {
				inner.Rejectf(field.Name, "%d entries exceed the limit of %d", len(inner.Fields), maximum)
			}
			for _, name := range slices.Sorted(maps.Keys(inner.Fields)) {
				value := &fsmpb.SeatValue{Name: name, Value: inner.Text(name, field.Of.Check)}
				list.Append(protoreflect.ValueOfMessage(value.ProtoReflect()))
			}
		})
	case field.Kind == noun.KindMap:
		f.readObjectMap(field.Name, maximum, func(name string, inner *Form) {
			item := list.AppendMutable().Message()
			item.Set(item.Descriptor().Fields().ByName("name"), protoreflect.ValueOfString(name))
			inner.FillMessage(field.Of.Fields, item.Interface())
		})
	case field.Of.Kind == noun.KindObject:
		f.Objects(field.Name, maximum, func(inner *Form) {
			item := list.AppendMutable().Message()
			inner.FillMessage(field.Of.Fields, item.Interface())
		})
	default:
		for _, text := range f.Texts(field.Name, maximum, field.Of.Check) {
			list.Append(protoreflect.ValueOfString(text))
		}
	}
}

// parseObject reads a nested object with a form of its own, and adds that form's faults to f. field is the field of f
// that contains the object, such as "products". path names the object in messages, such as "products.cad".
func (f *Form) parseObject(field, path string, value any, read func(*Form)) {
	object, isObject := value.(Object)
	if !isObject {
		f.Rejectf(field, "%s: it is %s instead of an object", path, TypeName(value))
		return
	}
	inner := NewForm(object)
	read(inner)
	inner.rejectUnknown()
	for _, fault := range inner.Faults {
		f.Rejectf(field, "%s: %s", path, fault.Message)
	}
}

// Object reads an optional object.
func (f *Form) Object(name string, read func(*Form)) {
	if value, ok := f.Value(name); ok {
		f.parseObject(name, name, value, read)
	}
}

// readObjectMap reads a required map of objects in sorted order, so that equal requests have equal fingerprints.
func (f *Form) readObjectMap(name string, maximum int, read func(key string, inner *Form)) {
	entries, ok := f.requiredObject(name)
	switch {
	case !ok:
		return
	case len(entries) == 0:
		f.Rejectf(name, "%s: it is empty", name)
	case len(entries) > maximum:
		f.rejectCount(name, len(entries), maximum)
		return
	}
	for _, key := range slices.Sorted(maps.Keys(entries)) {
		if err := signed.CheckName(name, key); err != nil {
			f.Rejectf(name, "%.200s", err.Error())
			continue
		}
		f.parseObject(name, name+"."+key, entries[key], func(inner *Form) { read(key, inner) })
	}
}

// rejectCount records that a list or a map is too long. It names a limit as the state machine does.
func (f *Form) rejectCount(name string, n, maximum int) {
	what := "entries"
	switch {
	case name == "more_contracts":
		what, n, maximum = "contracts in a pool", n+1, maximum+1
	case name == "products":
		what = "products in a pool"
	case maximum == groups.MaxMembers:
		what = "members in a group"
	}
	f.Rejectf(name, "%s: %d %s exceed the limit of %d", name, n, what, maximum)
}

// Array reads an optional array with up to maximum elements, and calls read for each.
func (f *Form) Array(name string, maximum int, read func(path string, value any)) {
	value, ok := f.Value(name)
	list, isArray := value.([]any)
	switch {
	case !ok: // the array is optional
	case !isArray:
		f.Rejectf(name, "%s: it is %s instead of an array", name, TypeName(value))
	case len(list) > maximum:
		f.rejectCount(name, len(list), maximum)
	default:
		for i, item := range list {
			read(name+"["+strconv.Itoa(i)+"]", item)
		}
	}
}

// Objects reads an optional array with up to maximum objects, and calls read with a form for each.
func (f *Form) Objects(name string, maximum int, read func(*Form)) {
	f.Array(name, maximum, func(path string, value any) { f.parseObject(name, path, value, read) })
}

// Texts reads an optional array of strings.
func (f *Form) Texts(name string, maximum int, check Check) (list []string) {
	f.Array(name, maximum, func(path string, value any) {
		text, isText := value.(string)
		if !isText {
			f.Rejectf(name, "%s: it is %s instead of a string", path, TypeName(value))
			return
		}
		if err := check(path, text); err != nil {
			f.Rejectf(name, "%.200s", err.Error())
		}
		list = append(list, text)
	})
	return list
}

// OptionalMillis reads an optional RFC 3339 time and returns it in Unix milliseconds, or 0 if it is absent.
func (f *Form) OptionalMillis(name string) int64 {
	if !f.Has(name) {
		return 0
	}
	return f.Time(name).UnixMilli()
}

// Time reads a required RFC 3339 time.
func (f *Form) Time(name string) (at time.Time) {
	f.Text(name, func(field, text string) (err error) {
		at, err = parseTime(field, text)
		return err
	})
	return at
}

// neverText is the expiry of a contract without an end. The command line sends it for 9999-12-31.
var neverText = signed.Never.Format(time.RFC3339)

// OptionalEndMillis is like OptionalMillis for an end time. It treats neverText like an absent field.
func (f *Form) OptionalEndMillis(name string) int64 {
	if f.Has(name) && f.Fields[name] == neverText {
		return 0
	}
	return f.OptionalMillis(name)
}

// parseTime parses an RFC 3339 time. The year must be in the range that the state can store.
func parseTime(field, text string) (time.Time, error) {
	at, err := time.Parse(time.RFC3339, text)
	if err != nil || at.Year() < 1970 || at.UTC().Year() > 9000 || at.UnixMilli() <= 0 {
		return time.Time{}, fmt.Errorf("%s: %.40q is not a time such as 2026-12-31T18:00:00Z, "+
			"with a year from 1970 to 9000", field, text)
	}
	return at.UTC(), nil
}
