package accountlist

import (
	"slices"
	"strings"
	"unicode"

	"github.com/licet/licet/internal/system/lazy"
)

// loginRank returns the index of a column's title in loginTitles, or -1. A lower rank is preferred.
func loginRank(c column) int {
	return slices.IndexFunc(loginTitles, func(keys map[string]bool) bool { return keys[c.key] })
}

// candidate is a column that could hold the user names, with statistics about its values.
type candidate struct {
	column
	// filled counts the non-empty values. fullNames and surnames count the values that look like one.
	filled, fullNames, surnames int
	// differs is set if any row has a different value here than in the previous candidate.
	differs bool
}

func (c *candidate) hasMostlyFullNames() bool { return c.fullNames > 0 && 2*c.fullNames >= c.filled }

// nameSurvey chooses the column of user names. A directory's export has several candidates, such as "name", "mail" and
// "userPrincipalName", and the survey prefers logins to full names such as "Ann Adler".
type nameSurvey struct {
	table *table
	// name is the column called "name", if there is one. Directories have full names there.
	name *candidate
	// logins are the other candidates, the preferred ones first.
	logins []*candidate
	// shortLogin is the column sAMAccountName, the short login in an export of Active Directory.
	shortLogin column
}

func (t *table) newNameSurvey() (*nameSurvey, error) {
	s := &nameSurvey{table: t}
	for _, c := range t.filterColumns(func(c column) bool { return c.key == "name" || loginRank(c) >= 0 }) {
		if duplicates := t.columnsWithKey(c.key); len(duplicates) > 1 {
			return nil, t.duplicateColumnError(duplicates, t.options.displayName(OptionName))
		}
		if c.key == "name" {
			s.name = &candidate{column: c}
		} else {
			s.logins = append(s.logins, &candidate{column: c})
		}
	}
	slices.SortStableFunc(s.logins, func(a, b *candidate) int { return loginRank(a.column) - loginRank(b.column) })
	if t.hasColumn(distinguishedNameTitles) {
		s.shortLogin = t.firstColumn(shortLoginTitles)
	}
	return s, nil
}

// needsRows reports whether the choice depends on the columns' values. It doesn't for a list like licet's own, which
// has an area column and only one candidate.
func (s *nameSurvey) needsRows() bool {
	candidates := len(s.logins)
	if s.name != nil {
		candidates++
	}
	return !s.table.hasNameAndArea() || candidates > 1
}

// hasLicetTitle reports whether the title is exactly "name", in lower case, as in the lists that licet writes.
func (c *candidate) hasLicetTitle() bool { return c.title == Columns[0] }

// observe adds a row to the candidates' statistics.
func (s *nameSurvey) observe(r row) {
	for i, c := range s.logins {
		value := extractAddress(r.cell(c.column))
		c.count(value, strings.Contains(value, " "))
		if i > 0 && !c.differs {
			c.differs = !strings.EqualFold(value, r.cell(s.logins[i-1].column))
		}
	}
	if s.name != nil {
		value := extractAddress(r.cell(s.name.column))
		shortLogin := r.cell(s.shortLogin)
		// In Active Directory, a name that is neither the short login nor an address is the person's full name.
		commonName := shortLogin != "" && !strings.EqualFold(value, shortLogin) && !strings.Contains(value, "@")
		s.name.count(value, commonName || strings.ContainsFunc(value, suggestsFullName))
		if surnamePattern().MatchString(value) {
			s.name.surnames++
		}
	}
}

func (c *candidate) count(value string, isFullName bool) {
	if value != "" {
		c.filled++
		if isFullName {
			c.fullNames++
		}
	}
}

var surnamePattern = lazy.Regexp(`^\p{Lu}[\p{L}\p{M} '’-]+$`)

// suggestsFullName reports whether a character is a space, or belongs to a script that writes full names without
// spaces.
func suggestsFullName(r rune) bool {
	if unicode.IsSpace(r) {
		return true
	}
	return r > unicode.MaxLatin1 && unicode.In(r, unicode.Han, unicode.Hangul, unicode.Hiragana, unicode.Katakana)
}

// chooseColumn returns the best candidate, or an error if the user has to choose between two.
func (s *nameSurvey) chooseColumn() (column, error) {
	usable := slices.DeleteFunc(slices.Clone(s.logins),
		func(c *candidate) bool { return c.filled == 0 || c.hasMostlyFullNames() })
	if len(usable) == 0 {
		return s.chooseFallback()
	}
	best := usable[0]
	switch {
	case s.name == nil || s.name.filled == 0: // only the logins are left to choose from
	case s.nameHasSurnames():
		// The surnames might be logins, unless the list has given names or a column that is clearly titled as logins.
		hasClearLoginTitle := loginRank(best.column) <= plainLoginRank
		if !s.table.hasColumn(givenNameTitles) && !hasClearLoginTitle {
			return column{}, s.ambiguityError(s.name, best)
		}
	default:
		if keep, err := s.prefersNameColumn(best); keep || err != nil {
			return s.name.column, err
		}
	}
	// The user must choose between two columns with equally good titles but different values.
	for _, c := range usable[1:] {
		if loginRank(c.column) == loginRank(best.column) && c.differs {
			return column{}, s.ambiguityError(best, c)
		}
	}
	return best.column, nil
}

// nameHasSurnames reports whether the column "name" looks like the surnames of a German or French staff list.
func (s *nameSurvey) nameHasSurnames() bool {
	mostlySurnames := 2*s.name.surnames > s.name.filled
	if !mostlySurnames {
		return false
	}
	if s.table.hasColumn(givenNameTitles) {
		return true
	}
	writtenForLicet := s.name.hasLicetTitle() || s.table.hasNameAndArea()
	return !writtenForLicet && !s.name.hasMostlyFullNames()
}

// prefersNameColumn decides between the column "name" and the best column of logins. A few odd values must
// not switch a list from one column to the other: a sync would then replace all its accounts.
func (s *nameSurvey) prefersNameColumn(login *candidate) (bool, error) {
	hasLicetTitle := s.name.hasLicetTitle()
	mostlyFullNames := s.name.hasMostlyFullNames()
	// A directory's columns of logins have titles such as userPrincipalName and sAMAccountName.
	isDirectoryLogin := principalTitles[login.key] || shortLoginTitles[login.key]
	looksLikeExport := !s.table.hasNameAndArea() || s.table.hasColumn(distinguishedNameTitles)
	if isDirectoryLogin && !hasLicetTitle && looksLikeExport {
		return false, nil // a directory has full names in "name", even if none has a space yet
	}
	if s.name.fullNames == 0 {
		return true, nil
	}

	// Some values in "name" look like full names.
	isActiveDirectoryExport := s.shortLogin.number > 0
	switch {
	case isDirectoryLogin && isActiveDirectoryExport:
		return false, nil
	case hasLicetTitle && !mostlyFullNames:
		return true, nil // a list for licet with a few odd values
	case isDirectoryLogin:
		return false, nil
	case !hasLicetTitle && mostlyFullNames:
		return false, nil
	}
	// The title of "name" suggests one column, and its values suggest the other.
	return false, s.ambiguityError(s.name, login)
}

// chooseFallback picks a column when there is no usable column of logins. Full names are accepted only in a list that
// somebody wrote for licet.
func (s *nameSurvey) chooseFallback() (column, error) {
	best := s.name
	if best == nil {
		best = slices.MaxFunc(s.logins, func(a, b *candidate) int { return a.filled - b.filled })
	}
	if best.hasMostlyFullNames() && !s.table.hasNameAndArea() && !best.hasLicetTitle() {
		return column{}, faultf(s.table.line, "the column %v has people's full names, and no column has logins: "+
			"export the logins too, or choose a column with %s",
			best, s.table.options.displayName(OptionName))
	}
	return best.column, nil
}

func (s *nameSurvey) ambiguityError(a, b *candidate) error {
	return faultf(s.table.line, "both the columns %v and %v could contain the user names: choose one with %s",
		a, b, s.table.options.displayName(OptionName))
}
