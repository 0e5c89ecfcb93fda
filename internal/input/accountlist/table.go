package accountlist

import (
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/licet/licet/fsm/accounts"
)

const (
	// maxRows bounds the rows that have something in them, groups and repeated headers included.
	maxRows = 2 * accounts.MaxListed
	// maxListBytes bounds the names, areas and ids of a list together, in bytes.
	maxListBytes = 32 << 20
)

// row is one row of a file. Readers reuse its cells for the next row.
type row struct {
	line  int
	cells []string
}

// cell returns the trimmed value in a column, or "" if the row is too short. Spreadsheets omit empty cells at the end.
func (r row) cell(c column) string {
	if c.number < 1 || c.number > len(r.cells) {
		return ""
	}
	return trim(r.cells[c.number-1])
}

// trim removes white space and byte-order marks from both ends.
func trim(cell string) string {
	if cell == "" {
		return ""
	}
	return strings.TrimFunc(cell, func(r rune) bool { return unicode.IsSpace(r) || r == '\ufeff' })
}

// hasValuesFrom reports whether any cell from an index onwards is not empty.
func (r row) hasValuesFrom(from int) bool {
	return slices.ContainsFunc(r.cells[min(from, len(r.cells)):], func(cell string) bool { return trim(cell) != "" })
}

// table is a CSV file or a worksheet, with its header and the columns chosen from it. It stores no rows: each pass
// reads them from the file again, so that unused cells take no memory.
type table struct {
	// header is nil if none was found. Unless the file is a plain list of names, reading then fails with noHeaderErr.
	*header
	noHeaderErr error
	options     Options
	// readRows visits all rows but the header, those above it too.
	readRows func(visit func(row) error) error
	// headerWidth is the most columns that a row of a text file may have. A further column means that a cell has
	// an unquoted separator, which shifts the other cells.
	headerWidth   int
	isWindows1252 bool
	// mayHaveHexCells is set if the file may come from Active Directory's csvde, which writes some values in
	// hexadecimal.
	mayHaveHexCells bool
	sheetName       string
	hiddenRows      int
	// epoch is the day from which a workbook counts its dates, if not the usual one.
	epoch time.Time

	// classColumn says whether a row is a person, a group or a computer.
	nameColumn, areaColumn, idColumn, classColumn column
	stateColumns                                  []stateColumn
	// fallbackNameColumn is used for rows in which the name column is empty.
	fallbackNameColumn column
	fallbackUsed       bool
	skipsNamelessRows  bool
	// commonArea is the area of all accounts, if no column has it.
	commonArea string
	notes      []string
}

func (t *table) addNote(format string, args ...any) {
	t.notes = append(t.notes, fmt.Sprintf(format, args...))
}

// eachDataRow visits the rows below the header that have something in them.
func (t *table) eachDataRow(visit func(row) error) error {
	return t.eachNonEmptyRow(func(r row) error {
		if r.line < t.header.line {
			return nil
		}
		return visit(r)
	})
}

// eachNonEmptyRow is like eachDataRow, but also visits the rows above the header.
func (t *table) eachNonEmptyRow(visit func(row) error) error {
	count := 0
	return t.readRows(func(r row) error {
		if !r.hasValuesFrom(0) {
			return nil
		}
		count++
		if count > maxRows {
			return tooManyUsersError()
		}
		// Concatenated lists repeat their header, and a plain list of names may have comments.
		repeatsHeader := slices.Equal(r.cells, t.header.cells)
		allowsComments := t.options.namesOnly && len(t.columns) == 1
		if repeatsHeader || (allowsComments && isComment(r.cells[0])) {
			return nil
		}
		return visit(r)
	})
}

func tooManyUsersError() error {
	return faultf(0, "the list has more than the maximum of %d users: split it", accounts.MaxListed)
}

// isMisplacedAccount reports whether a row above the header could be an account, which happens if the header was
// sorted along with the list. Titles and remarks don't count.
func (t *table) isMisplacedAccount(r row) bool {
	name := r.cell(t.nameColumn)
	switch {
	case name == "" || strings.HasPrefix(trim(r.cells[0]), "#"):
		return false
	case t.hasNameAndArea():
		return r.cell(t.columnsWithKey("area")[0]) != ""
	case strings.Contains(name, "@") && !strings.Contains(name, " "):
		return true
	}
	// Otherwise, the row looks like an account if one of its state columns has a valid value.
	return slices.ContainsFunc(t.stateColumns, func(c stateColumn) bool {
		_, ok := c.parseCell(r.cell(c.column))
		return ok && r.cell(c.column) != ""
	})
}
