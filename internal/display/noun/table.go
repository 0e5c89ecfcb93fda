// Package noun says once what people see of each noun, and what they may say of it. The command line, the console and the
// API follow from it. Each noun has a file with its columns; its fields and their limits come from the API's document.
package noun

import (
	"slices"
	"strings"
)

// visibility says where the command line shows a column.
type visibility uint8

// A column that the command line leaves out is inConsole.
const (
	inConsole visibility = 0
	inList    visibility = 1
	inDetails visibility = 2
	inBoth               = inList | inDetails
	// ifUsed marks columns that few lists need. A list has all of them, or none if all would be empty.
	ifUsed visibility = 4
	// wideOnly marks columns that a short list leaves out.
	wideOnly visibility = 8
	// notInPlainList marks columns that no release had. Scripts parse the plain list, so only a short or a wide one has them.
	notInPlainList visibility = 16
)

// The places for columns that other packages define.
const (
	InConsole = inConsole
	IfUsed    = ifUsed
	InList    = inList
)

// Column is one thing that people see of a noun.
type Column[T any] struct {
	// Name is what the command line calls it: in capitals above a list, and as it is among details.
	// A column that was renamed after a release has both names, as in "client|host"; see NameFor.
	Name string
	In   visibility
	// Title is its head in the console; without one, the console leaves the column out.
	Title string
	// Value gives something that Text knows.
	Value func(T) any
}

// NameFor picks one side of a name such as "client|host". Scripts parse the released name on the left, so pipes and
// CSV files keep it, and people see the name on the right. An empty side hides the column from those readers, which
// lets a pair of columns, "state|" and "|state", word the same value differently.
func NameFor(name string, people bool) string {
	released, current, renamed := strings.Cut(name, "|")
	return either(renamed && people, current, released)
}

// Table has the columns of a noun in their order.
type Table[T any] []Column[T]

// List is a table for a terminal, a CSV file or a workbook.
func (t Table[T]) List(objects []T) (header []string, rows [][]string) {
	rows = make([][]string, len(objects))
	used := slices.ContainsFunc(t, func(c Column[T]) bool {
		return c.In&ifUsed != 0 && slices.ContainsFunc(objects, func(x T) bool { return Text(c.Value(x)) != "" })
	})
	for _, c := range t {
		if c.In&inList == 0 || c.In&ifUsed != 0 && !used {
			continue
		}
		header = append(header, strings.ToUpper(c.Name))
		for i, x := range objects {
			rows[i] = append(rows[i], Text(c.Value(x)))
		}
	}
	return header, rows
}

// Wide also lists the added columns.
func (t Table[T]) Wide() Table[T] {
	t = slices.Clone(t)
	for i := range t {
		if t[i].In&notInPlainList != 0 {
			t[i].In |= inList
		}
	}
	return t
}

// Short leaves out the wide columns, and those that would be empty.
func (t Table[T]) Short(objects []T) Table[T] {
	return slices.DeleteFunc(t.Wide(), func(c Column[T]) bool {
		used := slices.ContainsFunc(objects, func(x T) bool { return Text(c.Value(x)) != "" })
		return c.In&wideOnly != 0 || !used && len(objects) > 0
	})
}

// Details are the names and values of one noun, in turn.
func (t Table[T]) Details(x T) (pairs []string) {
	for _, c := range t {
		if c.In&inDetails != 0 {
			pairs = append(pairs, c.Name, Text(c.Value(x)))
		}
	}
	return pairs
}

// Titles are the heads of the console's table, and then more.
func (t Table[T]) Titles(extra ...string) (titles []string) {
	for _, c := range t {
		if c.Title != "" {
			titles = append(titles, c.Title)
		}
	}
	return append(titles, extra...)
}

// Values are a row below Titles, and then more.
func (t Table[T]) Values(x T, extra ...any) (values []any) {
	for _, c := range t {
		if c.Title != "" {
			values = append(values, c.Value(x))
		}
	}
	return append(values, extra...)
}
