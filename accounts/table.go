package accounts

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/licet/licet/fsm"
)

// row is one row of a file.
type row struct {
	line  int
	cells []string
}

// cell is empty where the row is too short: spreadsheets leave out what is empty at its end.
func (r row) cell(at int) string {
	if at < 0 || at >= len(r.cells) {
		return ""
	}
	return trim(r.cells[at])
}

// trim takes off what nobody sees.
func trim(cell string) string {
	return strings.TrimFunc(cell, func(r rune) bool { return unicode.IsSpace(r) || r == '\ufeff' })
}

// filled tells whether any cell from one on has something in it.
func (r row) filled(from int) bool {
	return slices.ContainsFunc(r.cells[min(from, len(r.cells)):], func(cell string) bool { return trim(cell) != "" })
}

// table is a header, and the rows below it.
type table struct {
	header     row
	name, area int
	// id is the first column of permanent ids; -1: there is none.
	id int
	// rival is a column of logins beside one called Name, which may then have people's full names; -1: there is none.
	rival  int
	states []stateColumn
	// width is how many columns a row of a text may have: one more comes of a separator without quotes, and the others are out of place.
	width int
	rows  []row
	// foreign: it was read as Windows-1252.
	foreign bool
}

// maxHeader is the longest name of a column, in bytes.
const maxHeader = 100

// under makes the table that a row begins, if that is a header: it has the columns name and area. An error says that it is one with two readings.
func under(header row) (*table, error) {
	t := &table{header: header, rival: -1}
	places := map[string][]int{}
	var people []int
	var twice string
	for at := range header.cells {
		cell := header.cell(at)
		if cell == "" || len(cell) > maxHeader {
			continue
		}
		k := key(cell)
		places[k] = append(places[k], at)
		yes, about := meaningOf(cell)
		if about {
			t.states = append(t.states, stateColumn{at, yes})
		}
		if logins[k] {
			people = append(people, at)
		}
		if len(places[k]) > 1 && (about || logins[k] || k == "name" || k == "area") {
			twice = cell
		}
	}
	called, areas := places["name"], places["area"]
	if len(areas) == 0 || len(called)+len(people) == 0 {
		return nil, nil
	}
	if twice != "" {
		return nil, faultf(header.line, "two columns of the header are called %q: remove the one that is not meant, or call it otherwise", twice)
	}
	t.area = areas[0]
	t.id = slices.IndexFunc(header.cells, func(cell string) bool { return len(cell) <= maxHeader && permanentIDs[key(cell)] })
	return t, t.choose(called, people)
}

// choose finds the column with the accounts' names among those called name and those of logins.
func (t *table) choose(called, people []int) error {
	if len(called) == 0 {
		t.name = people[0]
		if len(people) > 1 {
			return faultf(t.header.line, "both %q and %q could have the accounts' names: call the column that has them \"name\"", t.header.cell(people[0]), t.header.cell(people[1]))
		}
		return nil
	}
	t.name = called[0]
	// A column that is called exactly as in licet's own lists has what they have.
	if len(people) > 0 && t.header.cell(t.name) != Columns[0] {
		t.rival = people[0]
	}
	return nil
}

// above says which of the rows above the header could be accounts: whoever sorts a list may have sorted its header, too. Titles and remarks are passed over.
func (t *table) above(rows []row) (faults Faults) {
	for _, r := range rows {
		if r.cell(t.name) != "" && r.cell(t.area) != "" && !strings.HasPrefix(r.cell(0), "#") {
			faults = append(faults, faultf(r.line, "it stands above the header, which is in line %d: remove it, or move it below", t.header.line)...)
		}
	}
	return faults
}

// list reads the rows. It reports all that are wrong.
func (t *table) list() (*List, error) {
	l := &List{Accounts: make([]Account, 0, len(t.rows))}
	var faults Faults
	for _, r := range t.rows {
		if !r.filled(0) || slices.Equal(r.cells, t.header.cells) { // lists that were put together have their headers within
			continue
		}
		a, err := t.account(r)
		if err != nil {
			faults = append(faults, Fault{r.line, strings.ReplaceAll(err.Error(), "\n", "; ")})
			continue
		}
		if l.Assumed == "" && t.foreign && !isASCII(a.Name) {
			l.Assumed = "it is not UTF-8, and was read as Windows-1252: line " + strconv.Itoa(a.Line) + " has " + strconv.Quote(a.Name)
		}
		l.Accounts = append(l.Accounts, a)
	}
	switch {
	case len(faults) > 0:
		return nil, faults
	case len(l.Accounts) == 0:
		return nil, faultf(0, "no account is listed below the header, which is in line %d", t.header.line)
	case len(l.Accounts) > fsm.MaxListed:
		return nil, faultf(0, "%d accounts are more than the %d that one list may have", len(l.Accounts), fsm.MaxListed)
	}
	return l, nil
}

func (t *table) account(r row) (Account, error) {
	a := Account{Name: r.cell(t.name), Area: r.cell(t.area), ExternalID: r.cell(t.id), Line: r.line}
	switch {
	case t.width > 0 && r.filled(t.width):
		return a, fmt.Errorf("it has %d columns, and the header %d: put quotes around what has a separator in it", len(r.cells), t.width)
	case t.foreign && !(western(a.Name) && western(a.Area)):
		return a, fmt.Errorf("%.40q: the file is neither UTF-8 nor Windows-1252: %s", a.Name, resave)
	case t.rival >= 0 && r.cell(t.rival) != "" && strings.Contains(a.Name, " "):
		return a, fmt.Errorf("%.40q in the column %q is a person's full name, and %q has logins, too: remove the column that does not have the accounts' names, or call it otherwise",
			a.Name, t.header.cell(t.name), t.header.cell(t.rival))
	}
	if err := a.check(); err != nil {
		return a, err
	}
	blocked, err := t.blocked(r)
	a.Blocked = blocked
	return a, err
}

// blocked tells whether any column says that an account is not active. None that speaks of that is passed over.
func (t *table) blocked(r row) (blocked bool, err error) {
	said := len(t.states) == 0
	for _, c := range t.states {
		cell := r.cell(c.at)
		if cell == "" {
			continue
		}
		on, ok := c.read(cell)
		if !ok {
			return false, fmt.Errorf("%s: %.40q is neither Yes nor No, for active or not; remove the column if it is about something else", t.header.cell(c.at), cell)
		}
		said, blocked = true, blocked || !on
	}
	if !said {
		return false, fmt.Errorf("%s: it is empty: write Yes for an active account, or No", t.header.cell(t.states[0].at))
	}
	for at := range r.cells {
		if cell := r.cell(at); at != t.name && at != t.area && !blocked && inactive[strings.ToLower(cell)] {
			return false, fmt.Errorf("%.40s: it says %q: call the column \"account state\" if it is about the account, or remove it", t.header.cell(at), cell)
		}
	}
	return blocked, nil
}

func isASCII(s string) bool {
	return strings.IndexFunc(s, func(r rune) bool { return r > unicode.MaxASCII }) < 0
}
