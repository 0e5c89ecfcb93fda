package accountlist

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/lazy"
)

// This file finds the logins and e-mail addresses in text that an administrator has typed or pasted, such as
// "To: Ann Adler <ann@acme.example>; bob@acme.example". names.Person normalises the text of a name.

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
		if err := checkPerson(name); err != nil {
			return nil, err
		}
		people = append(people, name)
	}
	return people, nil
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
	if !hasAddress || trim(givenName) == "" {
		return false
	}
	mayBeSurname := !isAddress(entry) && strings.HasSuffix(entry, ",") && hasCapitals(entry)
	if !mayBeSurname {
		return false
	}
	return len(strings.Fields(entry)) == 1 || len(strings.Fields(givenName)) == 1 || usesSemicolons
}

func hasCapitals(text string) bool { return text != strings.ToLower(text) }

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
	return []string{entry}, checkPerson(names.Person(entry))
}

// checkPerson rejects a name that can't be a login or an address. In an exclusion, such a name would silently exclude
// nobody.
func checkPerson(name string) error {
	switch {
	case name == "": // left to the general checks below
	case looksLikeRowOrSeveralPeople(name):
		return fmt.Errorf("%.80q is not a valid user name: it looks like a table row or several people; "+
			"enter each login or address separately", name)
	case !looksLikeLoginOrAddress(name):
		return fmt.Errorf("%.80q is not a valid user name: "+
			"write one person's login or address, such as ann or ann@acme.example", name)
	}
	return cmp.Or(checkIntact("name", name), plain.CheckLine("name", name))
}

func looksLikeRowOrSeveralPeople(name string) bool {
	hasSeparator := strings.ContainsAny(name, ",;") && !surnameFirst().MatchString(name)
	hasSeveralAddresses := strings.Count(name, "@") > 1
	return hasSeparator || hasSeveralAddresses || tableRowPattern().MatchString(name)
}

func looksLikeLoginOrAddress(name string) bool {
	isAddressWithSpace := isAddress(name) && strings.Contains(name, " ")
	return loginStart().MatchString(name) && !notALogin().MatchString(name) && !isAddressWithSpace
}

// CheckPasted rejects the name of a new account if it is an address with other text around it. Other account names are
// up to the application, and may have commas and spaces.
func CheckPasted(name string) error {
	if isAddress(name) && strings.ContainsAny(name, "<,;") {
		return checkPerson(name)
	}
	return nil
}
