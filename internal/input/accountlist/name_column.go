package accountlist

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/lazy"
)

// The difficulty in guessing which column has the logins is a column titled "name":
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

// newNameSurvey finds the candidates by their titles.
func (t *table) newNameSurvey() (*nameSurvey, error) {
	s := &nameSurvey{table: t}
	for _, c := range t.filterColumns(column.mayHoldUserNames) {
		if duplicates := t.columnsWithKey(c.key); len(duplicates) > 1 {
			return nil, t.duplicateColumnError(duplicates, OptionName)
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

// hasLicetTitle reports whether the title is exactly "name", in lower case, as in the lists that licet writes.
func (c *candidate) hasLicetTitle() bool { return c.title == Columns[0] }

func (s *nameSurvey) observe(r row) {
	for i, c := range s.loginColumns {
		value := extractAddress(r.cell(c.column))
		c.countValue(value, strings.Contains(value, " "))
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
	return unicode.IsSpace(r) ||
		r > unicode.MaxLatin1 && unicode.In(r, unicode.Han, unicode.Hangul, unicode.Hiragana, unicode.Katakana)
}

// chooseColumn returns the best candidate, or an error if the user has to choose between two.
func (s *nameSurvey) chooseColumn() (column, error) {
	usable := slices.DeleteFunc(slices.Clone(s.loginColumns),
		func(c *candidate) bool { return c.valueCount == 0 || c.hasMostlyFullNames() })
	if len(usable) == 0 {
		return s.chooseFallback()
	}
	best := usable[0]
	switch useNameColumn, err := s.nameColumnWins(best); {
	case err != nil:
		return column{}, err
	case useNameColumn:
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
	if 2*s.columnCalledName.surnameCount <= s.columnCalledName.valueCount {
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

// guestMark identifies a guest in Microsoft Entra ID, which lists ann@acme.example as ann_acme.example#EXT#@tenant.
const guestMark = "#ext#@"

// guestAddress returns the address with which a guest signs in: from the row's e-mail column if possible, or else
// decoded from the name.
func (t *table) guestAddress(r row, name string) string {
	if mail := r.cell(t.firstColumn(mailTitles)); isAddress(mail) && !isGuest(mail) {
		return mail
	}
	encoded := name[:strings.Index(plain.Lower(name), guestMark)]
	if user, domain, found := strings.CutLast(encoded, "_"); found && user != "" {
		return user + "@" + domain
	}
	return name
}

func isGuest(name string) bool {
	return strings.Contains(name, "#") && strings.Contains(plain.Lower(name), guestMark)
}

var (
	// recipientLabel matches the label before an e-mail's recipients, such as "To: ".
	recipientLabel = lazy.Regexp(`^\s*(?i:to|b?cc|from|an|von|à|a|de|para|aan)\s?:\s`)
	// entryPattern is an entry of a line with its separator. Quotes and brackets hold an entry together.
	entryPattern = lazy.Regexp(`(?:"[^"]*"|\([^()]*\)|[^,;\t])+[,;\t]?`)
	// nameThenAddress matches a recipient such as Ann Adler <ann@acme.example>, also with round or square brackets.
	// Outlook may repeat the address as a mailto: link. The two groups are the name and the address.
	nameThenAddress = lazy.Regexp(
		`^([^<>]*)[<(\[]\s*(?:mailto:)?([^<>()\[\]\s]+@[^<>()\[\]\s]+)\s*(?:<mailto:[^<>]*>\s*)?[>)\]]$`,
	)
	// addressThenName matches a recipient such as ann@acme.example (Ann Adler).
	addressThenName = lazy.Regexp(`^([^<>()\s]+@[^<>()\s]+) \([^()@]*\)$`)
	// surnameFirst is a name such as "Adler, Ann".
	surnameFirst = lazy.Regexp(`^\p{Lu}\p{Ll}[^,;@]*, \p{Lu}[^,;@]*$`)
	// loginStart matches the start of a login name.
	loginStart = lazy.Regexp(`^[_.$+~'/\\]*[\p{L}\p{N}]`)
	// notALogin matches signs of a pattern, JSON, an LDAP name or a link.
	notALogin = lazy.Regexp(`[<>"*]|: |://|@$|^(?i:mailto:|smtp:|sip:|x500:|(cn|uid|ou|dc)=)`)
	// tableRowPattern is a line of getent's passwd or group, or of a table that a database has printed.
	tableRowPattern = lazy.Regexp(`^[^:]+:[x!]?:\d+:| \| `)
	// commaForDot is an address such as ann@acme,example.
	commaForDot = lazy.Regexp(`[^\s,;]+@[^\s.,;@>]{2,},[a-z]+($|[\s,;])`)
)

func isAddress(name string) bool { return strings.Contains(name, "@") }

// extractAddress takes the address out of a recipient such as Ann Adler <ann@acme.example>, and leaves anything else as
// it is.
func extractAddress(entry string) string {
	if !strings.ContainsAny(entry, "<([:") {
		return entry
	}
	recipient := names.Person(entry)
	if m := nameThenAddress().FindStringSubmatch(recipient); m != nil {
		name, inBrackets := m[1], m[2]
		// The name may repeat the address, but a different address there would be a second person.
		if !isAddress(name) || strings.Contains(names.Key(name), names.Key(inBrackets)) {
			return inBrackets
		}
	}
	if m := addressThenName().FindStringSubmatch(recipient); m != nil {
		return m[1]
	}
	scheme, rest, _ := strings.Cut(entry, ":")
	if isAddress(rest) && (scheme == "mailto" || strings.EqualFold(scheme, "smtp")) {
		return rest // Exchange writes SMTP: before an address
	}
	return entry
}

// Recipients splits a line into the people that it names: logins, addresses, or recipients that were pasted from a
// mail. It refuses a line in which somebody has only a full name, since leaving that person out would go unnoticed.
func Recipients(line string) (people []string, err error) {
	if isOrdinary(line) {
		return []string{line}, nil
	}

	line = recipientLabel().ReplaceAllString(line, "")
	// Spaces separate people only in a line that has nothing but addresses.
	if words := strings.Fields(line); !strings.ContainsAny(line, "<,;") && allAddresses(words) {
		line = strings.Join(words, ",")
	}
	if err := checkMisleadingCommas(line); err != nil {
		return nil, err
	}
	entries := splitEntries(line)
	// In a line from a mail, everybody must have an address. Elsewhere, a single word can be a login.
	fromMail := strings.Contains(line, "<") && strings.Contains(line, "@")
	for _, entry := range entries {
		withoutSeparator := trim(strings.TrimRight(entry, ",;"))
		name := names.Person(extractAddress(withoutSeparator))
		isFullNameInList := len(entries) > 1 && strings.Contains(name, " ")
		if !isAddress(name) && (fromMail || isFullNameInList) {
			return nil, noAddressError(name)
		}
		if err := CheckPerson(name); err != nil {
			return nil, err
		}
		people = append(people, name)
	}
	return people, nil
}

// isOrdinary recognises a plain login or address without the patterns, which would take seconds for a large group.
func isOrdinary(name string) bool {
	for i, c := range []byte(name) {
		alphanumeric := 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
		if !alphanumeric && (i == 0 || i == len(name)-1 || strings.IndexByte("._-@", c) < 0) {
			return false
		}
	}
	return name != "" && len(name) <= plain.MaxLine && strings.Count(name, "@") <= 1
}

// checkMisleadingCommas rejects a line in which a comma would split one person in two, as in "ann@acme,example" or
// in "Adler, Ann" without an address.
func checkMisleadingCommas(line string) error {
	if typo := commaForDot().FindString(line); typo != "" {
		return fmt.Errorf("%.80q is not a valid address: replace the comma with a dot, or add a space after it",
			trim(typo))
	}
	for part := range strings.SplitSeq(line, ";") {
		if surnameFirst().MatchString(trim(part)) {
			return noAddressError(trim(part))
		}
	}
	return nil
}

// splitEntries splits a line at its separators. It drops empty entries, and the surname in "Adler, Ann <address>".
func splitEntries(line string) (entries []string) {
	usesSemicolons := strings.Contains(line, ">;")
	for _, entry := range entryPattern().FindAllString(line, -1) {
		if last := len(entries) - 1; last >= 0 && isSurname(entries[last], entry, usesSemicolons) {
			entries = entries[:last]
		}
		if strings.Trim(names.Person(entry), `",; `) != "" {
			entries = append(entries, entry)
		}
	}
	return entries
}

// isSurname reports whether an entry is only the surname of the person in the next entry. Outlook writes "Adler, Ann
// <ann@acme.example>" without quotes, so the comma looks like a separator. If both sides have several words, as in "Bob
// Baker, Ann Adler <...>", they are two people, unless the line separates people with semicolons.
func isSurname(entry, next string, usesSemicolons bool) bool {
	givenName, _, hasAddress := strings.Cut(next, "<")
	mayBeSurname := !isAddress(entry) && strings.HasSuffix(entry, ",") && entry != strings.ToLower(entry)
	if !hasAddress || trim(givenName) == "" || !mayBeSurname {
		return false
	}
	return len(strings.Fields(entry)) == 1 || len(strings.Fields(givenName)) == 1 || usesSemicolons
}

func allAddresses(list []string) bool {
	return len(list) > 0 && !slices.ContainsFunc(list, func(name string) bool { return !isAddress(name) })
}

func noAddressError(name string) error {
	return fmt.Errorf("%.80q has no address: write the person's address or login on a line of its own", name)
}

// ParseEntry returns the people in one item of a JSON or YAML list. An item is normally one login or address, but it
// may also list several addresses. Several logins, as in "ann,bob", are rejected, because they may be a row of a table.
func ParseEntry(entry string) ([]string, error) {
	if people, err := Recipients(entry); err == nil && allAddresses(people) {
		return people, nil
	}
	return []string{entry}, CheckPerson(names.Person(entry))
}

// CheckPerson rejects a name that can't be a login or an address. In an exclusion, such a name would silently exclude
// nobody.
func CheckPerson(name string) error {
	if isOrdinary(name) {
		return nil
	}

	hasSeparator := strings.ContainsAny(name, ",;") && !surnameFirst().MatchString(name)
	isAddressWithSpace := isAddress(name) && strings.Contains(name, " ")
	switch {
	case name == "": // left to the general checks below
	case hasSeparator, strings.Count(name, "@") > 1, tableRowPattern().MatchString(name):
		return fmt.Errorf("%.80q is not a valid user name: it looks like a table row or several people; "+
			"enter each login or address separately", name)
	case !loginStart().MatchString(name), notALogin().MatchString(name), isAddressWithSpace:
		return fmt.Errorf("%.80q is not a valid user name: "+
			"write one person's login or address, such as ann or ann@acme.example", name)
	}
	return cmp.Or(checkIntact("name", name), plain.CheckLine("name", name))
}

// CheckPasted rejects the name of a new account if it is an address with other text around it. Other account names are
// up to the application, and may have commas and spaces.
func CheckPasted(name string) error {
	if isAddress(name) && strings.ContainsAny(name, "<,;") {
		return CheckPerson(name)
	}
	return nil
}
