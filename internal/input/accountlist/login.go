package accountlist

import (
	"slices"
	"strings"
	"unicode"

	"github.com/licet/licet/internal/system/lazy"
)

// loginRank is a column's place in logins, or -1.
func loginRank(c column) int {
	return slices.IndexFunc(logins, func(keys map[string]bool) bool { return keys[c.key] })
}

// candidate is a column that could have the accounts' names, with what the rows show of it.
type candidate struct {
	column
	// filled counts its values, personal those that read as a person's name, and surnames those that could be a part of one.
	filled, personal, surnames int
	// differs: some row has another value here than in the candidate before.
	differs bool
}

func (c *candidate) mostlyPersonal() bool { return c.personal > 0 && 2*c.personal >= c.filled }

// nameSurvey chooses the column of the accounts' names.
type nameSurvey struct {
	t *table
	// name is the column called "name", if there is one. Directories have full names there.
	name *candidate
	// logins are the other candidates, the preferred ones first.
	logins []*candidate
	// sam is the short login in an export of Active Directory.
	sam column
}

func (t *table) surveyNames() (*nameSurvey, error) {
	s := &nameSurvey{t: t}
	for _, c := range t.where(func(c column) bool { return c.key == "name" || loginRank(c) >= 0 }) {
		if same := t.called(c.key); len(same) > 1 {
			return nil, t.twice(same, t.options.spell(OptionName))
		}
		if c.key == "name" {
			s.name = &candidate{column: c}
		} else {
			s.logins = append(s.logins, &candidate{column: c})
		}
	}
	slices.SortStableFunc(s.logins, func(a, b *candidate) int { return loginRank(a.column) - loginRank(b.column) })
	if t.has(distinguishedNames) {
		s.sam = t.first(samNames)
	}
	return s, nil
}

// needsRows is false for a list like licet's own: it has areas, and one column of names.
func (s *nameSurvey) needsRows() bool {
	return !s.t.sure() || len(s.logins) > 1 || len(s.logins) == 1 && s.name != nil
}

func (s *nameSurvey) see(r row) {
	for i, c := range s.logins {
		value := address(r.cell(c.column))
		c.count(value, strings.Contains(value, " "))
		c.differs = c.differs || i > 0 && !strings.EqualFold(value, r.cell(s.logins[i-1].column))
	}
	if s.name != nil {
		value, sam := address(r.cell(s.name.column)), r.cell(s.sam)
		commonName := sam != "" && !strings.EqualFold(value, sam) && !strings.Contains(value, "@")
		s.name.count(value, commonName || strings.ContainsFunc(value, marksFullName))
		if surname().MatchString(value) {
			s.name.surnames++
		}
	}
}

func (c *candidate) count(value string, personal bool) {
	if value != "" {
		c.filled++
		if personal {
			c.personal++
		}
	}
}

var surname = lazy.Regexp(`^\p{Lu}[\p{L}\p{M} '’-]+$`)

// marksFullName: full names have spaces, except in the scripts that write them without.
func marksFullName(r rune) bool {
	return unicode.IsSpace(r) || r > unicode.MaxLatin1 && unicode.In(r, unicode.Han, unicode.Hangul, unicode.Hiragana, unicode.Katakana)
}

func (s *nameSurvey) choose() (column, error) {
	usable := slices.DeleteFunc(slices.Clone(s.logins), func(c *candidate) bool { return c.filled == 0 || c.mostlyPersonal() })
	if len(usable) == 0 {
		return s.lastResort()
	}
	best := usable[0]
	switch {
	case s.name == nil || s.name.filled == 0:
	case s.maySurname():
		if !s.t.has(givenNames) && loginRank(best.column) > plainLogin {
			return column{}, s.ask(s.name, best)
		}
	default:
		if keep, err := s.keepName(best); keep || err != nil {
			return s.name.column, err
		}
	}
	for _, c := range usable[1:] {
		if loginRank(c.column) == loginRank(best.column) && c.differs {
			return column{}, s.ask(best, c)
		}
	}
	return best.column, nil
}

// maySurname reports whether the column "name" looks like the surnames of a German or French staff list.
func (s *nameSurvey) maySurname() bool {
	foreign := s.name.title != Columns[0] && !s.t.sure() && !s.name.mostlyPersonal()
	return 2*s.name.surnames > s.name.filled && (foreign || s.t.has(givenNames))
}

// keepName decides between the column "name" and the best column of logins. A few odd values must
// not switch a list from one column to the other: a sync would then replace all its accounts.
func (s *nameSurvey) keepName(login *candidate) (bool, error) {
	own := s.name.title == Columns[0]
	full := s.name.mostlyPersonal()
	directory := principalNames[login.key] || samNames[login.key]
	switch {
	case directory && !own && (!s.t.sure() || s.t.has(distinguishedNames)):
		return false, nil // an export, even if no name in it has a space yet
	case s.name.personal == 0:
		return true, nil
	case directory && (full || !own || s.sam.number > 0), full && !own:
		return false, nil
	case own && !full:
		return true, nil
	}
	return false, s.ask(s.name, login)
}

// lastResort takes the only column there is. Full names count as accounts only in a list that
// somebody wrote for licet.
func (s *nameSurvey) lastResort() (column, error) {
	only := s.name
	if only == nil {
		only = slices.MaxFunc(s.logins, func(a, b *candidate) int { return a.filled - b.filled })
	}
	if only.mostlyPersonal() && !s.t.sure() && only.title != Columns[0] {
		return column{}, faultf(s.t.line, "the column %v has people's full names, and no column has logins: "+
			"export the logins too, or choose a column with %s",
			only, s.t.options.spell(OptionName))
	}
	return only.column, nil
}

func (s *nameSurvey) ask(a, b *candidate) error {
	return faultf(s.t.line, "both the columns %v and %v could contain the user names: choose one with %s",
		a, b, s.t.options.spell(OptionName))
}
