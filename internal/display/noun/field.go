package noun

import (
	"errors"
	"fmt"
	"reflect"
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
	return plain.CheckNote(label, text)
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
		const endOfDay = true // for a date without a time
		value, err = humanize.ParseTime(input, endOfDay)
	default:
		return f.parseText(label, input)
	}
	if err != nil {
		return nil, errors.New(label + ": " + err.Error())
	}
	return value, nil
}

// parseText is Parse for all kinds of text.
func (f *Field) parseText(label, input string) (string, error) {
	if f.Kind == KindNote {
		input = text.NormaliseSpaces(input)
	}
	if input == "" && !f.Required {
		return "", nil
	}
	return input, f.Check(label, input)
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
