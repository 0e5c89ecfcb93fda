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

var (
	// heading is what a mail has before its recipients, such as "To: ".
	heading = lazy.Regexp(`^\s*(?i:to|b?cc|from|an|von|à|a|de|para|aan)\s?:\s`)
	// piece is an entry of a line with its separator. Quotes and brackets hold an entry together.
	piece = lazy.Regexp(`(?:"[^"]*"|\([^()]*\)|[^,;\t])+[,;\t]?`)
	// bracketed is an address behind a name, as mail programs write it. Outlook may add it once more, as a link.
	bracketed = lazy.Regexp(`^([^<>]*)[<(\[]\s*(?:mailto:)?([^<>()\[\]\s]+@[^<>()\[\]\s]+)\s*(?:<mailto:[^<>]*>\s*)?[>)\]]$`)
	// remarked is an address before a name.
	remarked = lazy.Regexp(`^([^<>()\s]+@[^<>()\s]+) \([^()@]*\)$`)
	// surnameFirst is a name such as "Adler, Ann".
	surnameFirst = lazy.Regexp(`^\p{Lu}\p{Ll}[^,;@]*, \p{Lu}[^,;@]*$`)
	// login matches the start of a login name.
	login = lazy.Regexp(`^[_.$+~'/\\]*[\p{L}\p{N}]`)
	// noLogin matches signs of a pattern, JSON, an LDAP name or a link.
	noLogin = lazy.Regexp(`[<>"*]|: |://|@$|^(?i:mailto:|smtp:|sip:|x500:|(cn|uid|ou|dc)=)`)
	// otherRow is a line of getent's passwd or group, or of a table that a database has printed.
	otherRow = lazy.Regexp(`^[^:]+:[x!]?:\d+:| \| `)
	// commaForDot is an address such as ann@acme,example.
	commaForDot = lazy.Regexp(`[^\s,;]+@[^\s.,;@>]{2,},[a-z]+($|[\s,;])`)
)

func isAddress(name string) bool { return strings.Contains(name, "@") }

// address takes the address out of a recipient such as Ann Adler <ann@acme.example>, and leaves anything else as it is.
func address(entry string) string {
	if !strings.ContainsAny(entry, "<([:") {
		return entry
	}
	whole := names.Person(entry)
	// Another address before the brackets would be a second person.
	if m := bracketed().FindStringSubmatch(whole); len(m) > 0 && (!isAddress(m[1]) || strings.Contains(names.Key(m[1]), names.Key(m[2]))) {
		return m[2]
	}
	if m := remarked().FindStringSubmatch(whole); m != nil {
		return m[1]
	}
	if scheme, rest, _ := strings.Cut(entry, ":"); isAddress(rest) && (scheme == "mailto" || strings.EqualFold(scheme, "smtp")) {
		return rest // Exchange writes SMTP: before an address
	}
	return entry
}

// Recipients splits a line into the people that it names: logins, addresses, or recipients that were pasted from a mail.
// It refuses a line in which somebody has only a full name, since leaving that person out would go unnoticed.
func Recipients(line string) (people []string, err error) {
	line = heading().ReplaceAllString(line, "")
	if words := strings.Fields(line); !strings.ContainsAny(line, "<,;") && allAddresses(words) {
		line = strings.Join(words, ",")
	}
	if slip := commaForDot().FindString(line); slip != "" {
		return nil, fmt.Errorf("%.80q is not a valid address: replace the comma with a dot, or add a space after it",
			trim(slip))
	}
	for part := range strings.SplitSeq(line, ";") {
		if surnameFirst().MatchString(trim(part)) {
			return nil, noAddress(trim(part))
		}
	}
	entries := entriesOf(line)
	mailed := strings.Contains(line, "<") && isAddress(line)
	for _, entry := range entries {
		name := names.Person(address(trim(strings.TrimRight(entry, ",;"))))
		if !isAddress(name) && (mailed || len(entries) > 1 && strings.Contains(name, " ")) {
			return nil, noAddress(name)
		}
		if err := checkPerson(name); err != nil {
			return nil, err
		}
		people = append(people, name)
	}
	return people, nil
}

func entriesOf(line string) (entries []string) {
	semicolons := strings.Contains(line, ">;")
	for _, entry := range piece().FindAllString(line, -1) {
		if last := len(entries) - 1; last >= 0 && isSurname(entries[last], entry, semicolons) {
			entries = entries[:last]
		}
		if strings.Trim(names.Person(entry), `",; `) != "" {
			entries = append(entries, entry)
		}
	}
	return entries
}

// isSurname reports whether an entry belongs to the next one: Outlook puts no quotes around Adler, Ann
// <ann@acme.example>. "Bob Baker," before "Ann Adler" is another person, unless semicolons part the people
// of the line.
func isSurname(entry, next string, semicolons bool) bool {
	given, _, mailed := strings.Cut(next, "<")
	if !mailed || trim(given) == "" || isAddress(entry) || !strings.HasSuffix(entry, ",") || entry == strings.ToLower(entry) {
		return false
	}
	return len(strings.Fields(entry)) == 1 || len(strings.Fields(given)) == 1 || semicolons
}

func allAddresses(list []string) bool {
	return len(list) > 0 && !slices.ContainsFunc(list, func(name string) bool { return !isAddress(name) })
}

func noAddress(name string) error {
	return fmt.Errorf("%.80q has no address: write the person's address or login on a line of its own", name)
}

// Entry returns the people that one entry of a list in JSON or YAML stands for: itself, or the addresses of a mail's recipients.
// Logins between commas are refused, as they may be a row of a table.
func Entry(entry string) ([]string, error) {
	if people, err := Recipients(entry); err == nil && allAddresses(people) {
		return people, nil
	}
	return []string{entry}, checkPerson(names.Person(entry))
}

// checkPerson refuses a name that can't be anybody's. In a list it would match nobody, and so keep nobody out.
func checkPerson(name string) error {
	switch {
	case name == "":
	case strings.ContainsAny(name, ",;") && !surnameFirst().MatchString(name), strings.Count(name, "@") > 1, otherRow().MatchString(name):
		return fmt.Errorf("%.80q is not a valid user name: it looks like a table row or several people; "+
			"enter each login or address separately", name)
	case !login().MatchString(name), noLogin().MatchString(name), isAddress(name) && strings.Contains(name, " "):
		return fmt.Errorf("%.80q is not a valid user name: "+
			"write one person's login or address, such as ann or ann@acme.example", name)
	}
	return cmp.Or(intact("name", name), plain.CheckLine("name", name))
}

// CheckPasted refuses, as the name of a new account, an address with more around it. Other names of accounts
// are the application's matter, and may have commas and spaces.
func CheckPasted(name string) error {
	if isAddress(name) && strings.ContainsAny(name, "<,;") {
		return checkPerson(name)
	}
	return nil
}
