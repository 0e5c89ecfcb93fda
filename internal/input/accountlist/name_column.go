package accountlist

import (
	"slices"
	"strings"
	"unicode"

	"github.com/licet/licet/internal/system/lazy"
)

// This file guesses which column of a user list has the names that people log in with. The difficulty is a column
// titled "name":
//
//	kind of list             header                   row                   choice
//	written for licet        name,area,mail           ann,sales,a@x.com     name
//	a directory's export     Name,userPrincipalName   Ann Adler,a@x.com     userPrincipalName
//	a German staff list      Name,Login               Adler,ann             Login
//	contradictory evidence   name,mail                Ann Adler,a@x.com     the user must choose
//
// There are two signs that a list was written for licet: "name" is in lower case (hasLicetTitle), or the header has a
// column "area" beside any column that could hold user names (hasNameAndArea).

// loginRank rates a column's title, or returns -1 if the title doesn't suggest logins. A lower rank is preferred:
// userPrincipalName is first, then sAMAccountName, then titles such as "login" (plainLoginRank), and then vaguer ones
// such as "mail".
func loginRank(c column) int {
	return slices.IndexFunc(loginTitles, func(keys map[string]bool) bool { return keys[c.key] })
}

// candidate is a column that could hold the user names, with statistics about its values.
type candidate struct {
	column
	// valueCount excludes empty cells. The other two count the values that look like a full name or a surname.
	valueCount, fullNameCount, surnameCount int
	// differsFromPrevious is set if any row has a different value here than in the preceding column of
	// nameSurvey.loginColumns.
	differsFromPrevious bool
}

func (c *candidate) hasMostlyFullNames() bool {
	return c.fullNameCount > 0 && 2*c.fullNameCount >= c.valueCount
}

// nameSurvey chooses the column of user names. A directory's export has several candidates, such as "name", "mail" and
// "userPrincipalName", and the survey prefers logins to full names such as "Ann Adler".
type nameSurvey struct {
	table *table
	// columnCalledName is nil if no column has the title "name". Directories have full names there.
	columnCalledName *candidate
	// loginColumns are the other candidates, the preferred ones first.
	loginColumns []*candidate
	// shortLogin is the column sAMAccountName, the short login in an export of Active Directory.
	shortLogin column
}

// newNameSurvey finds the candidates by their titles. If needsRows is true, pass each row to observe before calling
// chooseColumn.
func (t *table) newNameSurvey() (*nameSurvey, error) {
	s := &nameSurvey{table: t}
	for _, c := range t.filterColumns(func(c column) bool { return c.key == "name" || loginRank(c) >= 0 }) {
		if duplicates := t.columnsWithKey(c.key); len(duplicates) > 1 {
			return nil, t.duplicateColumnError(duplicates, t.options.displayName(OptionName))
		}
		if c.key == "name" {
			s.columnCalledName = &candidate{column: c}
		} else {
			s.loginColumns = append(s.loginColumns, &candidate{column: c})
		}
	}
	byRank := func(a, b *candidate) int { return loginRank(a.column) - loginRank(b.column) }
	slices.SortStableFunc(s.loginColumns, byRank)
	if t.hasColumn(distinguishedNameTitles) { // only the export of a directory has distinguished names
		s.shortLogin = t.firstColumn(shortLoginTitles)
	}
	return s, nil
}

// needsRows reports whether the choice depends on the columns' values. It doesn't for a list like licet's own, which
// has an area column and only one candidate.
func (s *nameSurvey) needsRows() bool {
	candidates := len(s.loginColumns)
	if s.columnCalledName != nil {
		candidates++
	}
	return !s.table.hasNameAndArea() || candidates > 1
}

// hasLicetTitle reports whether the title is exactly "name", in lower case, as in the lists that licet writes.
func (c *candidate) hasLicetTitle() bool { return c.title == Columns[0] }

// observe adds a row to the candidates' statistics.
func (s *nameSurvey) observe(r row) {
	for i, c := range s.loginColumns {
		value := extractAddress(r.cell(c.column))
		isFullName := strings.Contains(value, " ")
		c.countValue(value, isFullName)
		if i > 0 && !c.differsFromPrevious {
			c.differsFromPrevious = !strings.EqualFold(value, r.cell(s.loginColumns[i-1].column))
		}
	}
	if s.columnCalledName != nil {
		value := extractAddress(r.cell(s.columnCalledName.column))
		shortLogin := r.cell(s.shortLogin)
		// In Active Directory, a name that is neither the short login nor an address is the person's full name.
		isADFullName := shortLogin != "" && !strings.EqualFold(value, shortLogin) && !strings.Contains(value, "@")
		s.columnCalledName.countValue(value, isADFullName || strings.ContainsFunc(value, suggestsFullName))
		if surnamePattern().MatchString(value) {
			s.columnCalledName.surnameCount++
		}
	}
}

func (c *candidate) countValue(value string, isFullName bool) {
	if value != "" {
		c.valueCount++
		if isFullName {
			c.fullNameCount++
		}
	}
}

// surnamePattern matches a capitalised name without digits or dots, such as "Adler" or "Le Goff".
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
	usable := slices.DeleteFunc(slices.Clone(s.loginColumns),
		func(c *candidate) bool { return c.valueCount == 0 || c.hasMostlyFullNames() })
	if len(usable) == 0 {
		return s.chooseFallback()
	}
	best := usable[0]
	useNameColumn, err := s.nameColumnWins(best)
	if err != nil {
		return column{}, err
	}
	if useNameColumn {
		return s.columnCalledName.column, nil
	}
	// The user must choose between two columns with equally good titles but different values. Columns of equal rank are
	// adjacent, so comparing each with its predecessor finds any difference among them.
	for _, c := range usable[1:] {
		if loginRank(c.column) == loginRank(best.column) && c.differsFromPrevious {
			return column{}, s.ambiguityError(best, c)
		}
	}
	return best.column, nil
}

// nameColumnWins reports whether the column "name" is a better choice than the best column of logins. It returns an
// error if the user has to decide.
func (s *nameSurvey) nameColumnWins(login *candidate) (bool, error) {
	if s.columnCalledName == nil || s.columnCalledName.valueCount == 0 {
		return false, nil
	}
	if !s.nameHasSurnames() {
		return s.nameHasLogins(login)
	}
	// A value such as "Adler" could also be a login. That is ruled out if the list has given names too, or if the other
	// column's title clearly says that it has the logins.
	hasClearLoginTitle := loginRank(login.column) <= plainLoginRank
	if s.table.hasColumn(givenNameTitles) || hasClearLoginTitle {
		return false, nil
	}
	return false, s.ambiguityError(s.columnCalledName, login)
}

// nameHasSurnames reports whether the column "name" looks like the surnames of a German or French staff list.
func (s *nameSurvey) nameHasSurnames() bool {
	mostlySurnames := 2*s.columnCalledName.surnameCount > s.columnCalledName.valueCount
	if !mostlySurnames {
		return false
	}
	if s.table.hasColumn(givenNameTitles) {
		return true
	}
	writtenForLicet := s.columnCalledName.hasLicetTitle() || s.table.hasNameAndArea()
	return !writtenForLicet && !s.columnCalledName.hasMostlyFullNames()
}

// nameHasLogins reports whether the column "name" has logins rather than full names. login is the column that would be
// used otherwise. In a directory's export with the title "Name", the directory's login column always wins. In other
// lists, the title and the number of full names decide:
//
//	title    no full names   a few   half or more
//	"name"   true            true    ask
//	"Name"   true            ask     false
//
// If login is a directory's column, "ask" becomes false. In an export of Active Directory, a single full name is enough
// for such a column to win.
//
// Titles weigh more than values, because the same list is read again for each sync. If a few odd values could switch
// the choice to the other column, the sync would replace all accounts.
func (s *nameSurvey) nameHasLogins(login *candidate) (bool, error) {
	hasLicetTitle := s.columnCalledName.hasLicetTitle()
	mostlyFullNames := s.columnCalledName.hasMostlyFullNames()
	// A directory's columns of logins have titles such as userPrincipalName and sAMAccountName.
	isDirectoryLogin := principalTitles[login.key] || shortLoginTitles[login.key]
	looksLikeExport := !s.table.hasNameAndArea() || s.table.hasColumn(distinguishedNameTitles)
	if isDirectoryLogin && !hasLicetTitle && looksLikeExport {
		return false, nil // a directory has full names in "name", even if none has a space yet
	}
	if s.columnCalledName.fullNameCount == 0 {
		return true, nil
	}

	// Some values in "name" look like full names.
	isActiveDirectoryExport := s.shortLogin.wasFound()
	switch {
	case isDirectoryLogin && isActiveDirectoryExport:
		return false, nil // Active Directory has full names there, even under a title in lower case
	case hasLicetTitle && !mostlyFullNames:
		return true, nil // a list for licet with a few odd values
	case isDirectoryLogin:
		return false, nil // the other column certainly has logins
	case !hasLicetTitle && mostlyFullNames:
		return false, nil // both the title and the values suggest full names
	}
	// The title of "name" suggests one column, and its values suggest the other.
	return false, s.ambiguityError(s.columnCalledName, login)
}

// chooseFallback picks a column when there is no usable column of logins. Full names are accepted only in a list that
// somebody wrote for licet.
func (s *nameSurvey) chooseFallback() (column, error) {
	best := s.columnCalledName
	if best == nil {
		best = slices.MaxFunc(s.loginColumns, func(a, b *candidate) int { return a.valueCount - b.valueCount })
	}
	writtenForLicet := s.table.hasNameAndArea() || best.hasLicetTitle()
	if best.hasMostlyFullNames() && !writtenForLicet {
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
