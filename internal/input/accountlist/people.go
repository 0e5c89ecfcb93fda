package accountlist

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/lazy"
)

// People reads the people of a group, an exclusion or a reservation: all that ReadAny reads, and bare logins too. It needs no
// areas, and leaves nobody out for being inactive, since the list may be one of people to keep out. A text without any
// name is an empty list. Of the options it follows Name, Sheet and Spell. Errors are Faults.
func People(file []byte, o Options) (people, notes []string, err error) {
	return peopleOf(ReadAny, file, o)
}

// Pasted is People for a text, which costs little to read.
func Pasted(text string, o Options) (people, notes []string, err error) {
	return peopleOf(Read, []byte(text), o)
}

func peopleOf(read func([]byte, Options) (*List, error), file []byte, o Options) (people, notes []string, err error) {
	list, err := read(file, Options{Name: o.Name, Sheet: o.Sheet, Spell: o.Spell, ID: none, people: true})
	if err != nil {
		return nil, nil, err
	}
	for _, a := range list.Accounts {
		people = append(people, names.Person(a.Name))
	}
	if list.Columns != "" {
		notes = []string{list.Columns}
	}
	return people, append(notes, list.Notes...), nil
}

// Unlikely returns the first name that is more likely a full name, or a guest's name in Entra ID, than a login.
func Unlikely(people []string) string {
	if at := slices.IndexFunc(people, func(name string) bool { return strings.Contains(name, " ") || isGuest(name) }); at >= 0 {
		return people[at]
	}
	return ""
}

// HoldsPeople reports by its name whether a list in a pool or a group is one of people.
func HoldsPeople(field string) bool {
	return field == "users" || strings.HasSuffix(field, "_users") || strings.HasSuffix(field, "_emails")
}

// isComment distinguishes a comment, or Excel's line sep=;, from a header whose first column is called #.
func isComment(line string) bool {
	rest, marked := strings.CutPrefix(trim(line), "#")
	return strings.HasPrefix(rest, "sep=") || marked && strings.IndexAny(rest, separators) != 0 && !failedFormula().MatchString(rest)
}

// failedFormula is what follows the # where a spreadsheet's formula has failed, in English, German and French.
var failedFormula = lazy.Regexp(`^(N/A|NV\b|(REF|VALUE|NAME|BEZUG|WERT|VALEUR|NOM)[!?])`)

// bareList reads a file without a header: names and recipients, one or several on each line. Accounts are made of
// addresses only, so that a wrong file, such as a token's, is neither imported nor quoted.
func (t *table) bareList() (*List, error) {
	t.header = new(header)
	x := &bareReading{reading: reading{table: t}}
	if err := t.eachFilled(x.add); err != nil {
		return nil, err
	}
	if t.options.people || len(x.faults) > 0 {
		return x.finish("")
	}
	if len(x.accounts) == 0 {
		return nil, t.headless
	}
	area, err := t.options.soleArea()
	if err != nil {
		return nil, err
	}
	for i := range x.accounts {
		x.accounts[i].Area = area
	}
	return x.finish("addresses without a header, all active and in area " + area)
}

// bareReading collects the names of a file without a header.
type bareReading struct {
	reading
	// several counts the lines with more than one name. logins: not all of those names are addresses.
	several int
	logins  bool
	// headed: a heading was left out.
	headed bool
}

func (x *bareReading) add(r row) error {
	line := strings.Join(r.cells, ";")
	switch at := slices.IndexFunc(r.cells, isUnshown); {
	case isComment(line):
		return nil
	case x.options.people && len(x.accounts) == 0 && headings[key(line)] && !x.headed:
		x.headed = true
		x.note("line %d was skipped as a heading: %.40q", r.line, line)
		return nil
	case at >= 0:
		return x.fault(r, intact("name", r.cells[at]))
	case len(line) > maxLine:
		return faultf(r.line, "the line is longer than %d MiB: write one name on each line", maxLine>>20)
	}
	people, err := Recipients(line)
	if len(people) > 1 {
		x.several = x.several + 1
		x.logins = x.logins || !allAddresses(people)
	}
	switch wrong := !x.options.people && !allAddresses(people); {
	case x.several > 1 && x.logins, wrong && len(x.accounts) == 0: // the cells of a table would pass for logins
		return x.headless
	case err != nil, wrong:
		return x.fault(r, cmp.Or(err, errors.New("the line contains something other than e-mail addresses: "+
			"put a header above the list")))
	}
	return x.keepAll(r, people)
}

func (x *bareReading) keepAll(r row, people []string) error {
	for _, name := range people {
		if strings.Contains(name, " ") || headerOf(row{cells: []string{name}}, Options{}) != nil {
			x.odd.add(r)
		}
		a := Account{Name: name, Line: r.line}
		if err := x.keep(r, a, x.checkName(a)); err != nil {
			return err
		}
	}
	return nil
}
