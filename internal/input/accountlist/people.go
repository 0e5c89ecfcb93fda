package accountlist

import (
	"strings"

	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/lazy"
)

// People reads the names for a group, an exclusion or a reservation. It accepts everything that ReadAny does, and also
// logins without a header. It includes inactive people, because the list may be an exclusion. A text without names is
// an empty list. Only the options NameColumn, Sheet and DisplayName apply. Errors are Faults.
func People(file []byte, o Options) (people, notes []string, err error) {
	return readPeople(ReadAny, file, o)
}

// PeopleFromText is like People, but doesn't accept workbooks, which are expensive to read.
func PeopleFromText(text string, o Options) (people, notes []string, err error) {
	return readPeople(Read, []byte(text), o)
}

func readPeople(read func([]byte, Options) (*List, error), file []byte, o Options) (people, notes []string, err error) {
	options := Options{
		NameColumn:  o.NameColumn,
		Sheet:       o.Sheet,
		DisplayName: o.DisplayName,
		IDColumn:    noColumn,
		namesOnly:   true,
	}
	list, err := read(file, options)
	if err != nil {
		return nil, nil, err
	}
	for _, a := range list.Accounts {
		people = append(people, names.Person(a.Name))
	}
	if list.ColumnSummary != "" {
		notes = []string{list.ColumnSummary}
	}
	return people, append(notes, list.Notes...), nil
}

// FindUnlikelyLogin returns the first name that is more likely a full name, or a guest's name in Entra ID, than a
// login.
func FindUnlikelyLogin(people []string) string {
	for _, name := range people {
		if strings.Contains(name, " ") || isGuest(name) {
			return name
		}
	}
	return ""
}

// HoldsPeople reports whether the field of a pool or a group with this name is a list of people.
func HoldsPeople(field string) bool {
	return field == "users" || strings.HasSuffix(field, "_users") || strings.HasSuffix(field, "_emails")
}

// isComment reports whether a line is a comment that begins with #, or Excel's hint "sep=;". A header such as "#,name"
// and a failed formula such as "#N/A" are not comments.
func isComment(line string) bool {
	rest, marked := strings.CutPrefix(trim(line), "#")
	if strings.HasPrefix(rest, "sep=") {
		return true
	}
	if !marked {
		return false
	}
	isColumnTitle := strings.IndexAny(rest, separators) == 0
	return !isColumnTitle && !failedFormula().MatchString(rest)
}

// failedFormula is what follows the # where a spreadsheet's formula has failed, in English, German and French.
var failedFormula = lazy.Regexp(`^(N/A|NV\b|(REF|VALUE|NAME|BEZUG|WERT|VALEUR|NOM)[!?])`)
