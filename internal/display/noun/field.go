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
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/input/text"
)

// Kind is what a field holds.
type Kind uint8

// The kinds. A Line is typed by people and compared in one spelling; a Note is only shown. A Map has names for keys.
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

// Field is one thing that people may say of a noun. Its row in api/spec says all of this; fields.gen.go has it in Go.
type Field struct {
	// Name is the same in JSON, in YAML files and in the state. The state adds _ms to that of a time.
	Name     string
	Kind     Kind
	Required bool
	// Min and Max bound a number, the bytes of a text, or the entries of a list or a map.
	Min, Max uint64
	// Fields are those of an object, and Of is what a list or a map holds.
	Fields Fields
	Of     *Field
	// Flag is its help on the command line; without it, the field has no flag.
	Flag string
	// Label and Hint go with its input in the console, below a Heading if it begins a part. Without a label, it has no input.
	Label, Hint, Heading string
	// About are the refusals that the console shows beside its input.
	About []apiv1.Code
}

// Fields are those of a noun, in the order in which people meet them.
type Fields []Field

// Named finds a field; it is nil if there is none.
func (fields Fields) Named(name string) *Field {
	for i := range fields {
		if fields[i].Name == name {
			return &fields[i]
		}
	}
	return nil
}

// Check says why a text is not one of the field's kind. The error begins with what.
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

// Parse reads a text, a number or a time as somebody has typed it. An empty text removes an optional one. The error begins with what.
func (f *Field) Parse(label, input string) (value any, err error) {
	scale, hasUnit := Scales[f.Name]
	switch {
	case f.Kind == KindNumber && hasUnit:
		value, err = scale.Parse(input, f.Min, f.Max)
	case f.Kind == KindNumber:
		value, err = Whole(input, f.Min, f.Max)
	case f.Kind == KindTime:
		value, err = Time(input, true)
	case f.Kind == KindNote && text.Spaces(input) != input:
		return f.Parse(label, text.Spaces(input))
	case input == "" && !f.Required:
		return input, nil
	default:
		return input, f.Check(label, input)
	}
	if err != nil {
		return nil, errors.New(label + ": " + err.Error())
	}
	return value, nil
}

// fieldIndexes has for each struct of the API where its fields are, by their names in JSON.
var fieldIndexes sync.Map

// In is the field within a struct of package apiv1, to which of points. The struct must have it.
func (f *Field) In(object any) reflect.Value {
	v := reflect.ValueOf(object).Elem()
	indexes, ok := fieldIndexes.Load(v.Type())
	if !ok {
		found := map[string]int{}
		for i := range v.NumField() {
			name, _, _ := strings.Cut(v.Type().Field(i).Tag.Get("json"), ",")
			found[name] = i + 1
		}
		indexes, _ = fieldIndexes.LoadOrStore(v.Type(), found)
	}
	return v.Field(indexes.(map[string]int)[f.Name] - 1)
}

// Get is the field's value in a struct.
func (f *Field) Get(object any) any { return f.In(object).Interface() }

// Set puts a value into a struct, behind a pointer if the struct has one there. The value must be within the field's bounds.
func (f *Field) Set(object, value any) {
	target := f.In(object)
	if target.Kind() == reflect.Pointer {
		target.Set(reflect.New(target.Type().Elem()))
		target = target.Elem()
	}
	target.Set(reflect.ValueOf(value).Convert(target.Type()))
}
