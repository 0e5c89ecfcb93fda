// Package person decides whether two names are one person (rule W1). Access rules, blocks, tokens, searches, reports
// and erasure all ask here.
//
// A name is a login (kim) or an e-mail address (kim@example.com), in lower case. The login domain says what a login
// means:
//
//	                              login domain example.com   no login domain
//	kim, kim@example.com          Same, and Matches          only Matches
//	kim, kim@contractor.example   neither                    only Matches
//	two different addresses       neither                    neither
//
// Whatever counts people uses Same or Key, and whatever looks for a person uses Matches or Lists.
package person

import (
	"slices"
	"strings"
)

// Domain is a login domain, or "" if there is none.
type Domain string

// IsAddress reports whether a name is an e-mail address, and not a login.
func IsAddress(name string) bool { return strings.Contains(name, "@") }

// Login returns the part of a name before the first @. Names that match have the same login, so indexes use it.
func Login(name string) string {
	login, _, _ := strings.Cut(name, "@")
	return login
}

// DomainOf returns the domain of an address, or "" for a login. The local part may contain an @.
func DomainOf(name string) string {
	at := strings.LastIndexByte(name, '@')
	if at < 0 {
		return ""
	}
	return strings.TrimSuffix(name[at+1:], ".")
}

// Address returns the address for which a login stands, and any other name unchanged.
func (d Domain) Address(name string) string {
	if d == "" || IsAddress(name) {
		return name
	}
	return name + "@" + string(d)
}

// Key returns the name under which a person counts: the login, if their address is at the login domain.
func (d Domain) Key(name string) string {
	if d == "" {
		return name
	}
	if login, domain, _ := strings.Cut(name, "@"); login != "" && Domain(domain) == d {
		return login
	}
	return name
}

// Same reports whether two names are certainly one person.
func (d Domain) Same(a, b string) bool { return d.Key(a) == d.Key(b) }

// Spellings returns the names, followed by the other names that are certainly the same people's.
func (d Domain) Spellings(names ...string) []string {
	list := slices.Clone(names)
	for _, name := range names {
		for _, other := range []string{d.Key(name), d.Address(name)} {
			if !slices.Contains(list, other) {
				list = append(list, other)
			}
		}
	}
	return list
}

// Matches reports whether a rule or a search for one name reaches the other.
func (d Domain) Matches(a, b string) bool { return d.Lists([]string{a}, b) }

// Finds is like Matches, for a search among denials. Without a login domain, an address finds only itself there.
func (d Domain) Finds(sought, name string) bool {
	return d.Same(sought, name) || d == "" && sought == Login(name)
}

// Lists reports whether an entry of a sorted list matches a name.
func (d Domain) Lists(sorted []string, name string) bool {
	if len(sorted) == 0 {
		return false
	}
	if contains(sorted, name) {
		return true
	}
	if at := strings.LastIndexByte(name, '@'); at >= 0 {
		return (d == "" || string(d) == DomainOf(name)) && contains(sorted, name[:at])
	}
	if d != "" {
		return contains(sorted, d.Address(name))
	}

	prefix := name + "@"
	i, _ := slices.BinarySearch(sorted, prefix)
	return i < len(sorted) && strings.HasPrefix(sorted[i], prefix)
}

func contains(sorted []string, name string) bool {
	_, found := slices.BinarySearch(sorted, name)
	return found
}
