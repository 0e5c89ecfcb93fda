package accountlist

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/internal/system/lazy"
)

// survey decides about columns whose titles alone don't say enough, by their values.
type survey struct {
	// see is shown each row, and decide is called after the last. Either may be nil.
	see    func(row)
	decide func() error
}

// chooseColumns settles which columns are read. It goes through the rows at most once.
func (t *table) chooseColumns() error {
	t.class, t.csvde = t.classColumn(), t.has(distinguishedNames)
	var surveys []survey
	needsRows := false
	for _, plan := range []func() (survey, error){t.planName, t.planID, t.planStates, t.planDates} {
		s, err := plan()
		if err != nil {
			return err
		}
		surveys = append(surveys, s)
		needsRows = needsRows || s.see != nil
	}
	if needsRows {
		if err := t.eachRow(func(r row) error {
			for _, s := range surveys {
				if s.see != nil && !t.isThing(r) {
					s.see(r)
				}
			}
			return nil
		}); err != nil {
			return err
		}
	}
	for _, s := range surveys {
		if s.decide == nil {
			continue
		}
		if err := s.decide(); err != nil {
			return err
		}
	}
	return t.chooseArea()
}

func (t *table) planName() (s survey, err error) {
	if t.options.Name != "" {
		t.name, err = t.chosen(t.options.Name, t.options.spell(OptionName))
		t.nameOptional = true
		return s, err
	}
	names, err := t.surveyNames()
	if err != nil {
		return s, err
	}
	if names.needsRows() {
		s.see = names.see
	}
	s.decide = func() (err error) {
		t.name, err = names.choose()
		// Active Directory's built-in and older accounts have only the short login.
		if principalNames[t.name.key] {
			t.spareName = t.first(samNames)
		}
		t.nameOptional = names.name != nil && t.name != names.name.column
		return err
	}
	return s, nil
}

// providerID matches a GUID, an id of Okta, and one of Google.
var providerID = lazy.Regexp(`^(\{?[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}\}?|00u[[:alnum:]]{17}|\d{21})$`)

func (t *table) planID() (s survey, err error) {
	switch {
	case strings.EqualFold(t.options.ID, none):
		return s, nil
	case t.options.ID != "":
		t.id, err = t.chosen(t.options.ID, t.options.spell(OptionID))
		return s, err
	}
	possible := t.where(func(c column) bool { return possibleIDs[c.key] })
	t.id = t.first(permanentIDs)
	if t.id.number > 0 || len(possible) == 0 {
		return s, nil
	}
	fitting := make([]bool, len(possible))
	other := make([]bool, len(possible))
	s.see = func(r row) {
		for i, c := range possible {
			if value := r.cell(c); value != "" && !other[i] {
				fitting[i] = providerID().MatchString(value)
				other[i] = !fitting[i]
			}
		}
	}
	s.decide = func() error {
		for i, c := range possible {
			if fitting[i] {
				t.id = c
				return nil
			}
		}
		t.note("the column %v was ignored because its values don't look like directory ids: "+
			"if they never change, select it with %s", possible[0], t.options.spell(OptionID))
		return nil
	}
	return s, nil
}

func (t *table) chooseArea() (err error) {
	areas := t.called("area")
	switch {
	case t.options.people:
	case t.options.Area != "":
		t.allIn = t.options.Area
		if len(areas) > 0 {
			t.note("the column %v was ignored because %s sets the area", areas[0], t.options.spell(OptionArea))
		}
	case len(areas) == 0:
		t.allIn, err = t.options.soleArea()
	case len(areas) > 1:
		err = faultf(t.line, "two columns of the header are called %v: remove one, or set the area with %s",
			areas[1], t.options.spell(OptionArea))
	default:
		t.area = areas[0]
	}
	return err
}

// classColumn finds the column that distinguishes people from groups and computers in an export of Active
// Directory or Entra ID.
func (t *table) classColumn() column {
	found := slices.Concat(t.called("objectclass"), t.called("objecttype"), t.called("odatatype"), t.called("membertype"))
	if len(t.called("userlogonname"))+len(t.called("prewindows2000logonname")) > 0 {
		found = append(found, t.called("type")...)
	}
	return cmp.Or(found...)
}

func (t *table) isThing(r row) bool {
	classes := r.cell(t.class)
	// Some tools list its ancestors first, and Microsoft Graph writes #microsoft.graph.group.
	own := classes[strings.LastIndexAny(classes, ";.")+1:]
	return own != "" && len(own) <= maxTitle && things[key(own)]
}

// used says which columns were read.
func (t *table) used() string {
	name := t.name.String()
	area := "area from " + t.area.String()
	state := "no states (all active)"
	id := "no permanent ids"
	if t.spareUsed {
		name += fmt.Sprintf(" (or %v where that is empty)", t.spareName)
	}
	if t.options.people {
		return "name from " + name
	}
	if t.allIn != "" {
		area = "all in area " + t.allIn
	}
	if len(t.states) > 0 {
		state = "state from " + listed(t.states)
	}
	if t.id.number > 0 {
		id = "permanent id from " + t.id.String()
	}
	return fmt.Sprintf("name from %s, %s, %s, %s", name, area, state, id)
}
