package command

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/input/yamlfile"
)

// MaxYAML bounds the file of a pool or a contract. That is twice the longest command.
const MaxYAML = 1 << 20

// Format says what a kind of YAML file holds.
type Format[T any] struct {
	// What is the noun with its article, such as "a pool".
	What string
	// Fields have the limits, if the API knows the noun.
	Fields noun.Fields
	// NoBlanks refuses an optional field without a value. Otherwise it counts as left out.
	NoBlanks bool
	// Defaults has the values of the fields that a file leaves out. It must have no lists or maps.
	Defaults T
	// Waives reports whether a file may leave out a required field, given its other fields. It may be nil.
	Waives func(file *T, field string) bool
	// Validate may find more, each on a line that begins with the path of its field and a colon.
	Validate func(*T) error
}

// Read reads a file of one mapping into a struct. The error lists every mistake on a line of its
// own, with the file's name and a line number.
//
// The tag yaml, or else json, names a field. A field is required unless its tag says omitempty. A
// date means the end of that day, unless the tag says begins. A time may be the word "never" if its
// tag says never.
func (format Format[T]) Read(name string, text []byte) (*T, error) {
	f := &reading{name: name, noBlanks: format.NoBlanks, lines: map[string]int{}, missing: map[string]bool{}}
	into := new(format.Defaults)
	f.waives = func(field string) bool { return format.Waives != nil && format.Waives(into, field) }
	switch root, fault := yamlfile.Parse(text); {
	case fault != nil:
		f.fault(fault.Line, "%s", fault.Text)
	case root == nil:
		f.fault(0, "the file is empty")
	case root.Kind != yamlfile.Mapping:
		f.fault(root.Line, "expected %s's fields, but found %s", format.What, root.Kind)
	default:
		f.object(root.Pairs, "", reflect.ValueOf(into).Elem(), format.Fields)
		if format.Validate != nil {
			f.place(format.Validate(into))
		}
	}
	if len(f.faults) > 0 {
		return nil, f.error()
	}
	return into, nil
}

// reading is the state of one Read.
type reading struct {
	name     string
	noBlanks bool
	waives   func(field string) bool
	// lines tells where a field stands, and missing whether it is missing, by its path.
	lines   map[string]int
	missing map[string]bool
	faults  []fault
}

type fault struct {
	line int
	text string
}

// place adds each line of an error where its field stands, unless something is wrong there already.
func (f *reading) place(err error) {
	if err == nil {
		return
	}
	hasFault := map[int]bool{}
	for _, fault := range f.faults {
		hasFault[fault.line] = true
	}
	for text := range strings.SplitSeq(err.Error(), "\n") {
		field, _, _ := strings.Cut(text, ":")
		if f.missing[field] {
			continue
		}
		line := f.lines[field]
		for line == 0 && strings.Contains(field, ".") {
			field = field[:strings.LastIndexByte(field, '.')]
			line = f.lines[field]
		}
		if line == 0 || !hasFault[line] {
			f.fault(line, "%s", text)
		}
	}
}

func (f *reading) fault(line int, format string, args ...any) {
	f.faults = append(f.faults, fault{line, fmt.Sprintf(format, args...)})
}

func (f *reading) error() error {
	// What is missing has no line, and comes last.
	slices.SortStableFunc(f.faults, func(a, b fault) int { return cmp.Compare(uint(a.line-1), uint(b.line-1)) })
	const most = 20
	var errs []error
	for i, fault := range f.faults {
		switch {
		case i == most:
			errs = append(errs, fmt.Errorf("and %d more", len(f.faults)-most))
			return errors.Join(errs...)
		case fault.line > 0:
			errs = append(errs, fmt.Errorf("%s:%d: %s", f.name, fault.line, fault.text))
		default:
			errs = append(errs, fmt.Errorf("%s: %s", f.name, fault.text))
		}
	}
	return errors.Join(errs...)
}
