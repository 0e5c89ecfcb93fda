package accountlist

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/lazy"
)

const (
	// maxRows bounds the rows that have something in them, groups and repeated headers included.
	maxRows = 2 * accounts.MaxListed
	// maxKept bounds the names, areas and ids of a list together, in bytes.
	maxKept = 32 << 20
)

// row is one row of a file. Readers reuse its cells for the next row.
type row struct {
	line  int
	cells []string
}

// cell is empty where the row is too short: spreadsheets leave out what is empty at its end.
func (r row) cell(c column) string {
	if c.number < 1 || c.number > len(r.cells) {
		return ""
	}
	return trim(r.cells[c.number-1])
}

// trim takes off what nobody sees.
func trim(cell string) string {
	if cell == "" {
		return ""
	}
	return strings.TrimFunc(cell, func(r rune) bool { return unicode.IsSpace(r) || r == '\ufeff' })
}

// filled reports whether any cell from one on has something in it.
func (r row) filled(from int) bool {
	return slices.ContainsFunc(r.cells[min(from, len(r.cells)):], func(cell string) bool { return trim(cell) != "" })
}

// table is a header and the way to the rows around it. It keeps no rows: each pass reads them from
// the file again, so that a list takes the memory of its accounts and not that of its cells.
type table struct {
	// header is nil if none was found. The file may then have bare names; otherwise headless is what is wrong with it.
	*header
	headless error
	options  Options
	// rows visits all rows but the header, those above it too.
	rows func(visit func(row) error) error
	// width is the most columns that a row of a text file may have. A further column means that a cell has
	// an unquoted separator, which shifts the other cells.
	width int
	// foreign: it was read as Windows-1252.
	foreign bool
	// csvde: the columns are those of a directory, so values may be in hexadecimal.
	csvde bool
	// sheet is the name of a workbook's sheet.
	sheet string
	// hidden counts the rows that the sheet hides.
	hidden int
	// epoch is the day from which a workbook counts its dates, if not the usual one.
	epoch time.Time

	name, area, id, class column
	states                []stateColumn
	// spareName has the name where the column name is empty.
	spareName column
	spareUsed bool
	// nameOptional: a row without a name is somebody without a login, and not a mistake.
	nameOptional bool
	// allIn is the area of all accounts, if no column has it.
	allIn string
	notes []string
}

func (t *table) note(format string, args ...any) {
	t.notes = append(t.notes, fmt.Sprintf(format, args...))
}

// eachRow visits the rows below the header that have something in them.
func (t *table) eachRow(visit func(row) error) error {
	return t.eachFilled(func(r row) error {
		if r.line < t.line {
			return nil
		}
		return visit(r)
	})
}

func (t *table) eachFilled(visit func(row) error) error {
	count := 0
	return t.rows(func(r row) error {
		if !r.filled(0) {
			return nil
		}
		count++
		if count > maxRows {
			return tooMany()
		}
		// Lists that were put together have their headers within, and those of bare names may have comments.
		if slices.Equal(r.cells, t.cells) || t.options.people && len(t.columns) == 1 && isComment(r.cells[0]) {
			return nil
		}
		return visit(r)
	})
}

func tooMany() error {
	return faultf(0, "the list has more than the maximum of %d users: split it", accounts.MaxListed)
}

// misplaced reports whether a row above the header could be an account, which happens if the header was
// sorted along with the list. Titles and remarks don't count.
func (t *table) misplaced(r row) bool {
	name := r.cell(t.name)
	switch {
	case name == "" || strings.HasPrefix(trim(r.cells[0]), "#"):
		return false
	case t.sure():
		return r.cell(t.called("area")[0]) != ""
	case strings.Contains(name, "@") && !strings.Contains(name, " "):
		return true
	}
	return slices.ContainsFunc(t.states, func(c stateColumn) bool {
		_, ok := c.read(r.cell(c.column))
		return ok && r.cell(c.column) != ""
	})
}

// tally counts rows of one kind.
type tally struct{ rows, first int }

func (x *tally) add(r row) { x.rows, x.first = x.rows+1, cmp.Or(x.first, r.line) }

// reading collects the accounts of a table.
type reading struct {
	*table
	accounts []Account
	faults   Faults
	kept     int
	// These count the rows that the notes report.
	things, nameless, above, odd, guests, ended, inactive tally
	// locked are the places of accounts that are locked, and have no other mark.
	locked []int
	// aside are the columns that could mark leavers, and that have no note yet.
	aside []stateColumn
}

// list reads the rows. It reports all that are wrong.
func (t *table) list() (*List, error) {
	if t.header == nil {
		return t.bareList()
	}
	if err := t.chooseColumns(); err != nil {
		return nil, err
	}
	x := &reading{table: t, aside: t.leftAside()}
	if err := t.eachFilled(x.add); err != nil {
		return nil, err
	}
	if len(x.faults)+len(x.accounts) == 0 {
		return nil, faultf(0, "no users are listed in the column %v below the header, which is in line %d",
			t.name, t.line)
	}
	return x.finish(t.used())
}

func (x *reading) finish(used string) (*List, error) {
	if len(x.faults) > 0 {
		return nil, x.faults
	}
	x.settleLocked()
	x.addNotes()
	if x.sheet != "" && used != "" {
		used = fmt.Sprintf("sheet %.40q, %s", x.sheet, used)
	}
	return &List{Accounts: x.accounts, Columns: used, Notes: x.notes}, nil
}

func (x *reading) add(r row) error {
	switch {
	case r.line < x.line && x.misplaced(r):
		return x.fault(r, fmt.Errorf("this row is above the header, which is in line %d: "+
			"remove the row, or move it below the header", x.line))
	case r.line < x.line:
		if x.options.people && !isComment(r.cells[0]) {
			x.above.add(r)
		}
	case x.isThing(r):
		x.things.add(r)
	case x.nameOptional && r.cell(x.name) == "" && r.cell(x.spareName) == "":
		x.nameless.add(r)
	default:
		a, err := x.account(r)
		return x.keep(r, a, err)
	}
	return nil
}

// fault notes what is wrong with a row. It returns an error if reading has to stop.
func (x *reading) fault(r row, err error) error {
	x.faults = append(x.faults, Fault{r.line, strings.ReplaceAll(err.Error(), "\n", "; ")})
	if len(x.faults) >= maxFaults {
		return x.faults
	}
	return nil
}

// keep adds an account, or else what is wrong with it.
func (x *reading) keep(r row, a Account, wrong error) error {
	if wrong != nil {
		return x.fault(r, wrong)
	}
	if len(x.accounts) == accounts.MaxListed {
		return tooMany()
	}
	x.kept += len(a.Name) + len(a.Area) + len(a.ExternalID)
	if x.kept > maxKept {
		return faultf(0, "the list's names, areas and ids take more than the maximum of %d MiB: split the list",
			maxKept>>20)
	}
	// A cell shares its memory with the whole line.
	a.Name = strings.Clone(a.Name)
	a.Area = strings.Clone(a.Area)
	a.ExternalID = strings.Clone(a.ExternalID)
	x.accounts = append(x.accounts, a)
	return nil
}

func (x *reading) addNotes() {
	if at := slices.IndexFunc(x.accounts, func(a Account) bool { return x.foreign && !isASCII(a.Name) }); at >= 0 {
		x.note("the file is not UTF-8, and was read as Windows-1252: line %d has %q",
			x.accounts[at].Line, x.accounts[at].Name)
	}
	if at := slices.IndexFunc(x.accounts, func(a Account) bool { return isGuest(a.Name) }); at >= 0 {
		x.note("line %d has a name with #EXT#, which guests don't sign in with: list their own addresses instead",
			x.accounts[at].Line)
	}
	addRemark := func(n tally, what string) {
		if n.rows > 0 {
			x.note("%s: %d, the first in line %d", what, n.rows, n.first)
		}
	}
	addRemark(x.things, "rows skipped as groups, computers or contacts")
	addRemark(x.nameless, fmt.Sprintf("rows skipped because %v is empty", x.name))
	addRemark(x.above, "lines skipped because they are above the header")
	addRemark(x.odd, "names that were read as logins, but look like full names or titles")
	addRemark(x.guests, "guests who are listed under the address that they sign in with")
	addRemark(x.ended, "people who count as inactive because their end date has passed")
	addRemark(x.inactive, "people who were included although the list marks them as inactive")
	if x.hidden > 0 {
		x.note("hidden rows were read too: %d", x.hidden)
	}
}

func (x *reading) account(r row) (Account, error) {
	a := Account{Name: r.cell(x.name), Area: cmp.Or(x.allIn, r.cell(x.area)), ExternalID: r.cell(x.id), Line: r.line}
	if spare := r.cell(x.spareName); a.Name == "" && spare != "" {
		a.Name = spare
		x.spareUsed = true
	}
	if x.csvde {
		a.Name = hexText(a.Name)
		a.ExternalID = hexGUID(a.ExternalID)
	}
	a.Name = address(a.Name)
	if isGuest(a.Name) && principalNames[x.name.key] && x.options.Name == "" {
		a.Name = x.guestAddress(r, a.Name)
		x.guests.add(r)
	}
	if x.width > 0 && r.filled(x.width) {
		return a, fmt.Errorf("the row has %d columns, but the header has %d: "+
			"put quotes around values that contain a separator", len(r.cells), x.width)
	}
	if err := x.checkName(a); err != nil || x.options.people {
		x.countInactive(r)
		return a, err
	}
	if err := cmp.Or(intact("area", a.Area), intact("external id", a.ExternalID),
		errors.Join(signed.CheckName("area", a.Area), accounts.CheckExternalID("external id", a.ExternalID))); err != nil {
		return a, err
	}
	state, err := x.standing(r)
	a.Blocked = state >= hasEnded
	switch state {
	case hasEnded:
		x.ended.add(r)
	case isLocked:
		x.locked = append(x.locked, len(x.accounts))
	case isOn:
		x.watch(r)
	}
	return a, err
}

// countInactive is for a list that is read for its names. A state that licet can't read does no harm there.
func (x *reading) countInactive(r row) {
	if state, _ := x.standing(r); state >= hasEnded {
		x.inactive.add(r)
	}
}

func (t *table) checkName(a Account) error {
	name := names.Person(a.Name)
	switch {
	case t.foreign && !(western(a.Name) && western(a.Area)):
		return fmt.Errorf("%.40q: the file is neither UTF-8 nor Windows-1252: %s", a.Name, resave)
	case t.options.people:
		return cmp.Or(intact("name", a.Name), checkPerson(name))
	}
	return cmp.Or(intact("name", a.Name), accounts.CheckAccountName("name", name), CheckPasted(name))
}

var rounded = lazy.Regexp(`^\d([.,]\d+)?E\+\d\d$`)

// intact refuses a value that a spreadsheet has turned into something else.
func intact(field, cell string) error {
	switch {
	case isUnshown(cell):
		return fmt.Errorf("%s: %s", field, whyUnshown(cell))
	case strings.Contains(cell, "E+") && rounded().MatchString(cell):
		return fmt.Errorf("%s: a spreadsheet has rounded a long number to %s: use the directory's original export",
			field, cell)
	}
	return nil
}

func isASCII(s string) bool {
	return strings.IndexFunc(s, func(r rune) bool { return r > unicode.MaxASCII }) < 0
}
