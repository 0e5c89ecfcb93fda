// Package names brings the name of a person or a machine into one form, however it was typed (rule N1). Names pass it before a
// command is made of them: the state machine folds A to Z alone, as Unicode's tables differ between builds (rule D1).
package names

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/language"
	"golang.org/x/text/unicode/norm"
)

// Person is the one form of a person's login or address. Names that differ by capitals, by how accents are composed, by spaces or
// quotes around them or by what word processors make of quotes and hyphens are one person's. A to Z stay as they were typed, as the
// state machine takes them for a to z itself, unless other letters have to change, too.
func Person(typed string) string {
	if isASCII(typed) {
		return withoutRoot(bare(typed))
	}
	if !utf8.ValidString(typed) {
		return typed // no name, as whoever checks it will say
	}
	name := norm.NFC.String(withoutRoot(bare(strings.Map(plain, typed))))
	folded := norm.NFC.String(sigmas(cases.Lower(language.Und).String(name)))
	if LowerASCII(name) == folded {
		return name
	}
	return folded
}

// Key is what the names of one person have in common, and those of two never: Person without any capitals.
func Key(typed string) string { return LowerASCII(Person(typed)) }

// IsKey reports whether a name is plainly its own Key. It may say no of one that is.
func IsKey(name []byte) bool {
	for _, c := range name {
		if c >= utf8.RuneSelf || c <= '\'' || 'A' <= c && c <= 'Z' {
			return false
		}
	}
	return len(name) == 0 || name[len(name)-1] != '.'
}

// withoutRoot takes the dots off the end of an address: with them it is the same domain.
func withoutRoot(name string) string {
	for strings.HasSuffix(name, ".") && strings.Contains(name, "@") {
		name = bare(name[:len(name)-1])
	}
	return name
}

// bare takes spaces off the ends of a name, and the quotes in which a list may have it.
func bare(name string) string {
	for {
		name = strings.TrimSpace(name)
		if n := len(name) - 1; n < 2 || name[0] != name[n] || name[0] != '"' && name[0] != '\'' {
			return name
		}
		name = name[1 : len(name)-1]
	}
}

// localDomains are what machines put behind their own name where no domain has one.
var localDomains = []string{".local", ".localdomain", ".lan", ".home", ".home.arpa"}

// Machine is the one form of a machine's name: in lower case, and without the domain of a network that has no name.
func Machine(typed string) string {
	name := Person(typed)
	if !utf8.ValidString(name) {
		return name
	}
	name = strings.ToLower(name)
	for {
		short := strings.TrimSuffix(name, ".")
		for _, domain := range localDomains {
			short = strings.TrimSuffix(short, domain)
		}
		short = strings.TrimSpace(short)
		if short == "" || short == name {
			return name
		}
		name = short
	}
}

// plain is the character that was meant: word processors and mail programs put others in its place. It is -1 for those that nobody sees.
func plain(r rune) rune {
	switch r {
	case '\u2018', apostrophe, '\u201b', '\u02bc', '\uff07':
		return '\''
	case '\u2010', '\u2011', '\u2013', '\u2212':
		return '-'
	case '\uff20':
		return '@'
	case '\u201c', '\u201d', '\u201e', '\u201f', '\u00ab', '\u00bb':
		return -1
	case '\u00ad', '\u200b', '\u200e', '\u200f', '\u2060', '\ufeff',
		'\u202a', '\u202b', '\u202c', '\u202d', '\u202e', '\u2066', '\u2067', '\u2068', '\u2069':
		return -1
	}
	if r > unicode.MaxASCII && unicode.IsSpace(r) {
		return ' '
	}
	return r
}

// sigmas uses the Greek final sigma at the end of a word, and the ordinary sigma elsewhere. Both have the
// same capital, so a name in capitals doesn't show which was meant.
func sigmas(name string) string {
	if !strings.ContainsAny(name, "σς") {
		return name
	}
	runes := []rune(name)
	for i, r := range runes {
		if r != 'σ' && r != 'ς' {
			continue
		}
		runes[i] = 'ς'
		if i+1 < len(runes) && (unicode.IsLetter(runes[i+1]) || unicode.IsMark(runes[i+1])) {
			runes[i] = 'σ'
		}
	}
	return string(runes)
}

func isASCII(s string) bool {
	for i := range len(s) {
		if s[i] > unicode.MaxASCII {
			return false
		}
	}
	return true
}

// LowerASCII changes A to Z alone, as the state machine does.
func LowerASCII(s string) string {
	return strings.Map(func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			return r + 'a' - 'A'
		}
		return r
	}, s)
}
