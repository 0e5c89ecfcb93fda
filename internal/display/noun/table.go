// Package noun defines how each type of object (a "noun", such as a pool or a lease) is displayed and
// edited, so that the command line, the web console and the API agree.
//
// Each noun has a file with its [Table] of columns, and with the messages about it. Its editable [Fields]
// and their limits are generated from api/spec.
package noun

import (
	"slices"
	"strings"
)

// visibility is a set of flags that say where the command line shows a column. A list has three forms: the plain one
// that scripts parse, a short one with the main columns, and a wide one with all of them.
type visibility uint8

const (
	// inConsole marks columns that only the console shows.
	inConsole visibility = 0
	// inList marks columns for lists of objects, and inDetails those for the view of a single object.
	inList    visibility = 1
	inDetails visibility = 2
	inBoth               = inList | inDetails
	// ifUsed marks columns that few lists need. A list has all of them, or none if all would be empty.
	ifUsed visibility = 4
	// wideOnly marks columns that a short list leaves out.
	wideOnly visibility = 8
	// notInPlainList marks newer columns that only short and wide lists have. Scripts parse the plain list, so its
	// columns must not change.
	notInPlainList visibility = 16
)

// The visibilities for columns that other packages define.
const (
	InConsole = inConsole
	IfUsed    = ifUsed
	InList    = inList
)

// Column is one displayed property of an object of type T.
type Column[T any] struct {
	// Name is the label on the command line, which lists print in capitals. A column that was renamed
	// after a release has both names, as in "client|host"; see NameFor.
	Name string
	In   visibility
	// Title is the heading in the console. If it is empty, the console omits the column.
	Title string
	// Value returns the cell's content, as a plain value or one of the types in value.go.
	Value func(T) any
}

func (c Column[T]) has(flag visibility) bool { return c.In&flag != 0 }

// hasValues reports whether any of the objects has a value in the column.
func (c Column[T]) hasValues(objects []T) bool {
	return slices.ContainsFunc(objects, func(x T) bool { return FormatValue(c.Value(x)) != "" })
}

// NameFor picks one side of a name such as "client|host". Scripts parse the released name on the left, so pipes and
// CSV files keep it, and people see the name on the right. An empty side hides the column from those readers, which
// lets a pair of columns, "state|" and "|state", word the same value differently.
func NameFor(name string, people bool) string {
	released, current, renamed := strings.Cut(name, "|")
	if renamed && people {
		return current
	}
	return released
}

// Table has the columns of a noun in their order.
type Table[T any] []Column[T]

// List returns a header and one row for each object, for a terminal, a CSV file or a workbook.
func (t Table[T]) List(objects []T) (header []string, rows [][]string) {
	rows = make([][]string, len(objects))
	showOptional := slices.ContainsFunc(t, func(c Column[T]) bool { return c.has(ifUsed) && c.hasValues(objects) })
	for _, c := range t {
		unused := c.has(ifUsed) && !showOptional
		if !c.has(inList) || unused {
			continue
		}
		header = append(header, strings.ToUpper(c.Name))
		for i, x := range objects {
			rows[i] = append(rows[i], FormatValue(c.Value(x)))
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
		if c.has(wideOnly) {
			return true
		}
		return len(objects) > 0 && !c.hasValues(objects)
	})
}

// Details returns alternating labels and values for the view of a single object.
func (t Table[T]) Details(x T) (pairs []string) {
	for _, c := range t {
		if c.has(inDetails) {
			pairs = append(pairs, c.Name, FormatValue(c.Value(x)))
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
