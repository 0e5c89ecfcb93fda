// Package yamlfile reads the files that people write: pools, contracts and limits. It tells every mistake, with its line.
package yamlfile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/noun"
	texts "github.com/licet/licet/text"
)

const (
	// MaxBytes is room for a contract with the most areas and products.
	MaxBytes    = 128 << 10
	maxBrackets = 2 * signed.MaxProducts
	maxColons   = 6 * signed.MaxProducts
	maxDashes   = signed.MaxProducts
)

// marks bound the parser's time, which grows with the square of some of them.
var marks = []struct {
	texts []string
	most  int
	name  string
}{
	{[]string{"[", "{"}, maxBrackets, "brackets"}, {[]string{":"}, maxColons, "colons"}, {[]string{"- "}, maxDashes, "items"},
}

// Format says what a kind of file holds.
type Format[T any] struct {
	// What is the noun with its article, such as "a pool".
	What string
	// Fields have the limits, if the API knows the noun.
	Fields noun.Fields
	// Validate may find more, each on a line that begins with the path of its field and a colon.
	Validate func(*T) error
}

// Read reads a file of one mapping into a struct. The error has all that is wrong, each on a line with the file's name and a line number.
//
// The tag yaml, or else json, names a field, which must be there unless the tag says omitempty. A date means the end of that
// day, unless the tag says begins. A time whose tag says never may be that word.
func (format Format[T]) Read(name string, text []byte) (*T, error) {
	f, into := &file{name: name, what: format.What, lines: map[string]int{}, missing: map[string]bool{}}, new(T)
	if root := f.parse(text); root != nil {
		f.object(root, "", reflect.ValueOf(into).Elem(), format.Fields)
		if format.Validate != nil {
			f.place(format.Validate(into))
		}
	}
	if len(f.faults) > 0 {
		return nil, f.error()
	}
	return into, nil
}

// file is one reading of a file.
type file struct {
	name, what string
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
func (f *file) place(err error) {
	if err == nil {
		return
	}
	said := map[int]bool{}
	for _, fault := range f.faults {
		said[fault.line] = true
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
		if line == 0 || !said[line] {
			f.fault(line, "%s", text)
		}
	}
}

func (f *file) fault(line int, format string, args ...any) {
	f.faults = append(f.faults, fault{line, fmt.Sprintf(format, args...)})
}

func (f *file) error() error {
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

// parse returns the only document's mapping, or nil after a fault.
func (f *file) parse(text []byte) (root ast.MapNode) {
	text = texts.YAML(text)
	for _, mark := range marks {
		count := 0
		for _, m := range mark.texts {
			count += bytes.Count(text, []byte(m))
		}
		if count > mark.most {
			f.fault(0, "there are more than %d %s", mark.most, mark.name)
			return nil
		}
	}
	if !utf8.Valid(text) || bytes.IndexByte(text, 0) >= 0 {
		f.fault(0, "the file is not UTF-8 text; save it as UTF-8")
		return nil
	}
	// A fault of the parser's own is still only a fault of the file.
	defer func() {
		if recover() != nil {
			root = nil
			f.fault(0, "the file is not YAML that can be read")
		}
	}()
	tree, err := parser.ParseBytes(text, 0, parser.AllowDuplicateMapKey())
	if err != nil {
		f.syntax(err, text)
		return nil
	}
	var bodies []ast.Node
	for _, d := range tree.Docs {
		if d.Body != nil {
			bodies = append(bodies, d.Body)
		}
	}
	if len(bodies) == 0 {
		f.fault(0, "the file is empty")
		return nil
	}
	if len(bodies) != 1 {
		f.fault(0, "there are %d documents in the file instead of one", len(bodies))
		return nil
	}
	root, ok := bodies[0].(ast.MapNode)
	if !ok {
		f.fault(lineOf(bodies[0]), "%s instead of %s's fields", kindOfNode(bodies[0]), f.what)
		return nil
	}
	return root
}

func (f *file) syntax(err error, text []byte) {
	var at yaml.Error
	if errors.As(err, &at) && at.GetToken() != nil && at.GetToken().Position != nil {
		line := at.GetToken().Position.Line
		if texts.Tabbed(text, line) {
			f.fault(line, "not YAML: the line is indented with a tab; use spaces")
			return
		}
		f.fault(line, "not YAML: %s", at.GetMessage())
		return
	}
	f.fault(0, "not YAML: %.200s", err.Error())
}
