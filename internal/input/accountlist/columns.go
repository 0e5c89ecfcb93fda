package accountlist

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/internal/system/lazy"
)

// columnSurvey is the work that remains if a column can't be chosen by its title, but only by its values. Each plan
// method (planNameColumn, planIDColumn and so on) either sets its column at once and returns an empty survey, or
// returns a survey that sets the column later. All surveys then share a single pass over the rows.
type columnSurvey struct {
	// observe is called for each row, and decide after the last one. Either may be nil.
	observe func(row)
	decide  func() error
}

// wasFound reports whether c is a column of the table. A failed search returns the zero column.
func (c column) wasFound() bool { return c.number > 0 }

// chooseColumns decides which columns hold the name, id, state and area of the accounts.
func (t *table) chooseColumns() error {
	t.classColumn = t.findClassColumn()
	// Distinguished names suggest an export by Active Directory's csvde, which writes some values in hexadecimal.
	t.mayHaveHexCells = t.hasColumn(distinguishedNameTitles)
	var surveys []columnSurvey
	needsRows := false
	plans := []func() (columnSurvey, error){t.planNameColumn, t.planIDColumn, t.planStateColumns, t.planDateOrder}
	for _, plan := range plans {
		survey, err := plan()
		if err != nil {
			return err
		}
		surveys = append(surveys, survey)
		needsRows = needsRows || survey.observe != nil
	}
	if needsRows {
		if err := t.observeRows(surveys); err != nil {
			return err
		}
	}
	for _, survey := range surveys {
		if survey.decide == nil {
			continue
		}
		if err := survey.decide(); err != nil {
			return err
		}
	}
	return t.chooseArea()
}

// observeRows passes each row that describes a person to the surveys.
func (t *table) observeRows(surveys []columnSurvey) error {
	return t.eachDataRow(func(r row) error {
		for _, survey := range surveys {
			if survey.observe != nil && !t.isNonPerson(r) {
				survey.observe(r)
			}
		}
		return nil
	})
}

// planNameColumn chooses the column of user names.
func (t *table) planNameColumn() (survey columnSurvey, err error) {
	if t.options.NameColumn != "" {
		t.nameColumn, err = t.columnForOption(t.options.NameColumn, t.options.displayName(OptionName))
		t.skipsNamelessRows = true
		return survey, err
	}
	candidates, err := t.newNameSurvey()
	if err != nil {
		return survey, err
	}
	if candidates.needsRows() {
		survey.observe = candidates.observe
	}
	survey.decide = func() (err error) {
		t.nameColumn, err = candidates.chooseColumn()
		// Active Directory's built-in and older accounts have no principal name (ann@example.org), so they fall back
		// to the short login (ann).
		if principalTitles[t.nameColumn.key] {
			t.fallbackNameColumn = t.firstColumn(shortLoginTitles)
		}
		// If a column of logins was preferred to the column "name", the list may have people without a login.
		hasColumnCalledName := candidates.columnCalledName != nil
		t.skipsNamelessRows = hasColumnCalledName && t.nameColumn != candidates.columnCalledName.column
		return err
	}
	return survey, nil
}

// directoryIDPattern matches a GUID, an Okta id or a Google id.
var directoryIDPattern = lazy.Regexp(
	`^(\{?[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}\}?|00u[[:alnum:]]{17}|\d{21})$`,
)

// planIDColumn chooses the column of permanent ids. A vague title such as "id" counts only if all values look like a
// directory's ids.
func (t *table) planIDColumn() (survey columnSurvey, err error) {
	switch {
	case strings.EqualFold(t.options.IDColumn, noColumn): // the user has turned ids off
		return survey, nil
	case t.options.IDColumn != "":
		t.idColumn, err = t.columnForOption(t.options.IDColumn, t.options.displayName(OptionID))
		return survey, err
	}
	candidates := t.filterColumns(func(c column) bool { return possibleIDTitles[c.key] })
	t.idColumn = t.firstColumn(permanentIDTitles)
	if t.idColumn.wasFound() || len(candidates) == 0 {
		return survey, nil
	}
	return t.surveyIDCandidates(candidates), nil
}

// surveyIDCandidates returns a survey that chooses the first candidate which contains directory ids and nothing else.
func (t *table) surveyIDCandidates(candidates []column) (survey columnSurvey) {
	hasID := make([]bool, len(candidates))
	hasOtherValue := make([]bool, len(candidates))
	survey.observe = func(r row) {
		for i, c := range candidates {
			value := r.cell(c)
			if value == "" || hasOtherValue[i] {
				continue
			}
			if directoryIDPattern().MatchString(value) {
				hasID[i] = true
			} else {
				hasOtherValue[i] = true
			}
		}
	}
	survey.decide = func() error {
		for i, c := range candidates {
			if hasID[i] && !hasOtherValue[i] {
				t.idColumn = c
				return nil
			}
		}
		t.addNote("the column %v was ignored because its values don't look like directory ids: "+
			"if they never change, select it with %s", candidates[0], t.options.displayName(OptionID))
		return nil
	}
	return survey
}

// chooseArea decides where the accounts' area, which is their class of users, comes from: an option, a
// column, or the default.
func (t *table) chooseArea() (err error) {
	areas := t.columnsWithKey("area")
	switch {
	case t.options.namesOnly: // no area is needed
	case t.options.Area != "":
		t.commonArea = t.options.Area
		if len(areas) > 0 {
			t.addNote("the column %v was ignored because %s sets the area", areas[0], t.options.displayName(OptionArea))
		}
	case len(areas) == 0:
		t.commonArea, err = t.options.defaultArea()
	case len(areas) > 1:
		err = faultf(t.line, "two columns of the header are called %v: remove one, or set the area with %s",
			areas[1], t.options.displayName(OptionArea))
	default:
		t.areaColumn = areas[0]
	}
	return err
}

// findClassColumn finds the column that distinguishes people from groups and computers in an export of Active
// Directory or Entra ID.
func (t *table) findClassColumn() column {
	found := slices.Concat(t.columnsWithKey("objectclass"), t.columnsWithKey("objecttype"),
		t.columnsWithKey("odatatype"), t.columnsWithKey("membertype"))
	// A column "Type" has the class only in an export of Active Directory's console, which has these titles.
	isConsoleExport := len(t.columnsWithKey("userlogonname"))+len(t.columnsWithKey("prewindows2000logonname")) > 0
	if isConsoleExport {
		found = append(found, t.columnsWithKey("type")...)
	}
	if len(found) == 0 {
		return column{}
	}
	return found[0]
}

// isNonPerson reports whether a row describes a group, a computer or a similar object.
func (t *table) isNonPerson(r row) bool {
	classes := r.cell(t.classColumn)
	// The class is the last word of values such as "top;group" and "#microsoft.graph.group".
	class := classes[strings.LastIndexAny(classes, ";.")+1:]
	return class != "" && len(class) <= maxTitleBytes && nonPersonClasses[titleKey(class)]
}

// describeColumns says which columns were read.
func (t *table) describeColumns() string {
	name := t.nameColumn.String()
	area := "area from " + t.areaColumn.String()
	state := "no states (all active)"
	id := "no permanent ids"
	if t.fallbackUsed {
		name += fmt.Sprintf(" (or %v where that is empty)", t.fallbackNameColumn)
	}
	if t.options.namesOnly {
		return "name from " + name
	}
	if t.commonArea != "" {
		area = "all in area " + t.commonArea
	}
	if len(t.stateColumns) > 0 {
		state = "state from " + joinWithAnd(t.stateColumns)
	}
	if t.idColumn.wasFound() {
		id = "permanent id from " + t.idColumn.String()
	}
	return fmt.Sprintf("name from %s, %s, %s, %s", name, area, state, id)
}
