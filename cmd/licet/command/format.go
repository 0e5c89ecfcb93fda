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

// MaxYAML is the size limit of a pool file or a contract file. It is twice the size of the largest Raft command.
const MaxYAML = 1 << 20

// Format describes a kind of YAML file that users edit, such as a pool file, and maps it to the struct T.
type Format[T any] struct {
	// What names the content in error messages, with its article, such as "a pool".
	What string
	// Fields has the limits of each field, if the API defines the object.
	Fields noun.Fields
	// NoBlanks makes an optional field without a value an error. Otherwise, such a field counts as omitted.
	NoBlanks bool
	// Defaults has the values of the fields that a file leaves out. It must have no lists or maps.
	Defaults T
	// Waives reports whether a file may leave out a required field, given its other fields. It may be nil.
	Waives func(file *T, field string) bool
	// Validate runs additional checks, and may be nil. Each line of its error begins with a field's path and a colon.
	Validate func(*T) error
}

// Read reads a file of one mapping into a struct. The error lists every mistake on a line of its
// own, with the file's name and a line number.
//
// A field's name comes from its yaml tag, or else its json tag. A field is required unless the tag has the option
// "omitempty". A date means the end of that day, unless the tag has "begins". A time may be the word never if the tag
// has "never".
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

// yamlDecoder holds the state of one Read. It collects problems instead of stopping at the first.
type reading struct {
	name     string
	noBlanks bool
	waives   func(field string) bool
	// lines has each field's line number, and missing has the required fields that are absent. The keys are field
	// paths, such as products.cad.cap.
	lines   map[string]int
	missing map[string]bool
	faults  []fault
}

// problem is one mistake in a file. line is 0 if the mistake is not on any line.
type fault struct {
	line int
	text string
}

// addValidationErrors records each line of err at the line of its field, or of the nearest enclosing field. It skips
// lines that already have a problem.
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

// joinProblems returns the problems as one error, in line order.
func (f *reading) error() error {
	// Problems without a line sort last, because uint(-1) is the largest value.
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
