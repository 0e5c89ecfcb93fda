package command

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"

	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/input/yamlfile"
)

// MaxYAMLSize is the size limit of a pool file or a contract file. It is twice the size of the largest Raft command.
const MaxYAMLSize = 1 << 20

// YAMLFormat describes a kind of YAML file that users edit, such as a pool file, and maps it to the struct T.
type YAMLFormat[T any] struct {
	// Description names the content in error messages, with its article, such as "a pool".
	Description string
	// Fields has the limits of each field, if the API defines the object.
	Fields noun.Fields
	// RejectBlanks makes an optional field without a value an error. Otherwise, such a field counts as omitted.
	RejectBlanks bool
	// Defaults has the values of the fields that a file leaves out. It must have no lists or maps.
	Defaults T
	// MayOmit reports whether a file may leave out a required field, given its other fields. It may be nil.
	MayOmit func(file *T, field string) bool
	// Validate runs additional checks, and may be nil. Each line of its error begins with a field's path and a colon.
	Validate func(*T) error
}

// Read reads a file of one mapping into a struct. The error lists every mistake on a line of its
// own, with the file's name and a line number.
//
// A field's name comes from its yaml tag, or else its json tag. A field is required unless the tag has the option
// "omitempty". A date means the end of that day, unless the tag has "begins". A time may be the word never if the tag
// has "never".
func (format YAMLFormat[T]) Read(name string, text []byte) (*T, error) {
	d := &yamlDecoder{
		fileName: name,
		noBlanks: format.RejectBlanks,
		lines:    map[string]int{},
		missing:  map[string]bool{},
	}
	result := new(format.Defaults)
	d.mayOmit = func(field string) bool { return format.MayOmit != nil && format.MayOmit(result, field) }
	switch root, syntaxErr := yamlfile.Parse(text); {
	case syntaxErr != nil:
		d.addProblem(syntaxErr.Line, "%s", syntaxErr.Text)
	case root == nil:
		d.addProblem(0, "the file is empty")
	case root.Kind != yamlfile.Mapping:
		d.addProblem(root.Line, "expected %s's fields, but found %s", format.Description, root.Kind)
	default:
		d.decodeObject(root.Pairs, "", reflect.ValueOf(result).Elem(), format.Fields)
		if format.Validate != nil {
			d.addValidationErrors(format.Validate(result))
		}
	}
	if len(d.problems) > 0 {
		return nil, d.joinProblems()
	}
	return result, nil
}

// yamlDecoder holds the state of one Read. It collects problems instead of stopping at the first.
type yamlDecoder struct {
	fileName string
	noBlanks bool
	mayOmit  func(field string) bool
	// lines has each field's line number, and missing has the required fields that are absent. The keys are field
	// paths, such as products.cad.cap.
	lines    map[string]int
	missing  map[string]bool
	problems []problem
}

// problem is one mistake in a file. line is 0 if the mistake is not on any line.
type problem struct {
	line int
	text string
}

// addValidationErrors records each line of err at the line of its field, or of the nearest enclosing field. It skips
// lines that already have a problem.
func (d *yamlDecoder) addValidationErrors(err error) {
	if err == nil {
		return
	}
	hasProblem := map[int]bool{}
	for _, p := range d.problems {
		hasProblem[p.line] = true
	}
	for text := range strings.SplitSeq(err.Error(), "\n") {
		field, _, _ := strings.Cut(text, ":")
		if d.missing[field] {
			continue
		}
		line := d.lines[field]
		for line == 0 && strings.Contains(field, ".") {
			field = field[:strings.LastIndexByte(field, '.')]
			line = d.lines[field]
		}
		if line == 0 || !hasProblem[line] {
			d.addProblem(line, "%s", text)
		}
	}
}

func (d *yamlDecoder) addProblem(line int, format string, args ...any) {
	d.problems = append(d.problems, problem{line, fmt.Sprintf(format, args...)})
}

// joinProblems returns the problems as one error, in line order.
func (d *yamlDecoder) joinProblems() error {
	// Problems without a line sort last.
	position := func(p problem) int { return cmp.Or(p.line, math.MaxInt) }
	slices.SortStableFunc(d.problems, func(a, b problem) int { return cmp.Compare(position(a), position(b)) })
	const maxShown = 20
	var errs []error
	for i, p := range d.problems {
		switch {
		case i == maxShown:
			errs = append(errs, fmt.Errorf("and %d more", len(d.problems)-maxShown))
			return errors.Join(errs...)
		case p.line > 0:
			errs = append(errs, fmt.Errorf("%s:%d: %s", d.fileName, p.line, p.text))
		default:
			errs = append(errs, fmt.Errorf("%s: %s", d.fileName, p.text))
		}
	}
	return errors.Join(errs...)
}
