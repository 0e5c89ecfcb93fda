// Package names normalises the names of people and hosts, however they were typed (rule N1). Names are normalised
// before they enter the replicated state machine. The state machine itself only ignores the case of A to Z, because all
// nodes must get the same results, and Unicode's tables differ between builds (rule D1).
package names

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/language"
	"golang.org/x/text/unicode/norm"
)

// Person normalises a login or an e-mail address. It removes differences in case, in the composition of accents, in
// surrounding spaces and quotes, and in typographic punctuation. If the only capitals are A to Z, it keeps them,
// because the state machine ignores their case. So "René" stays as it is, but "RENÉ" becomes "rené".
func Person(typed string) string {
	if isASCII(typed) {
		return trimTrailingDots(trimQuotes(typed))
	}
	if !utf8.ValidString(typed) {
		return typed // validation rejects it later
	}
	name := trimQuotes(strings.Map(plainRune, typed))
	name = norm.NFC.String(trimTrailingDots(name))
	lower := cases.Lower(language.Und).String(name)
	folded := norm.NFC.String(normaliseSigmas(lower))
	hasOnlyASCIICapitals := LowerASCII(name) == folded
	if hasOnlyASCIICapitals {
		return name
	}
	return folded
}

// Key returns Person in lower case. Two names belong to the same person exactly if their keys are equal.
func Key(typed string) string { return LowerASCII(Person(typed)) }

// IsKey is a quick test of whether a name already equals its Key. It may return false for a name that does.
func IsKey(name []byte) bool {
	for _, c := range name {
		mayBeTrimmed := c <= '\'' // this range of ASCII includes white space and both quotation marks
		isCapital := 'A' <= c && c <= 'Z'
		if c >= utf8.RuneSelf || mayBeTrimmed || isCapital {
			return false
		}
	}
	return len(name) == 0 || name[len(name)-1] != '.'
}

// trimTrailingDots removes dots from the end of an e-mail address, because they don't change the domain. It also
// removes the quotes and spaces that this exposes.
func trimTrailingDots(name string) string {
	for strings.HasSuffix(name, ".") && strings.Contains(name, "@") {
		name = trimQuotes(name[:len(name)-1])
	}
	return name
}

// trimQuotes removes spaces and pairs of quotes from both ends of a name.
func trimQuotes(name string) string {
	for {
		name = strings.TrimSpace(name)
		if !isQuoted(name) {
			return name
		}
		name = name[1 : len(name)-1]
	}
}

// isQuoted reports whether a name consists of at least one character between matching quotes.
func isQuoted(name string) bool {
	if len(name) < len(`"x"`) {
		return false
	}
	first := name[0]
	return (first == '"' || first == '\'') && name[len(name)-1] == first
}

// localDomains are the suffixes that hosts add to their name on a network without a domain.
var localDomains = []string{".local", ".localdomain", ".lan", ".home", ".home.arpa"}

// Machine normalises a host name: it is in lower case, and has no suffix such as ".local".
func Machine(typed string) string {
	name := Person(typed)
	if !utf8.ValidString(name) {
		return name
	}
	name = strings.ToLower(name)
	// Suffixes can be stacked, as in "ws.local.lan.", so repeat until nothing changes. Never remove the whole name.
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

// plainRune maps the typographic characters of word processors to ASCII, for strings.Map. It drops typographic double
// quotes and invisible characters.
func plainRune(r rune) rune {
	switch r {
	case '\u2018', curlyApostrophe, '\u201b', '\u02bc', '\uff07': // single quotes and apostrophes
		return '\''
	case '\u2010', '\u2011', '\u2013', '\u2212': // hyphens, the en dash and the minus sign
		return '-'
	case '\uff20': // the full-width @
		return '@'
	case '\u201c', '\u201d', '\u201e', '\u201f', '\u00ab', '\u00bb':
		return -1 // double quotes
	case '\u00ad', '\u200b', '\u200e', '\u200f', '\u2060', '\ufeff',
		'\u202a', '\u202b', '\u202c', '\u202d', '\u202e', '\u2066', '\u2067', '\u2068', '\u2069':
		return -1 // invisible characters
	}
	if r > unicode.MaxASCII && unicode.IsSpace(r) {
		return ' '
	}
	return r
}

// normaliseSigmas uses the Greek final sigma at the end of a word, and the ordinary sigma elsewhere. Both have the
// same capital, so a name in capitals doesn't show which was meant.
func normaliseSigmas(name string) string {
	if !strings.ContainsAny(name, "σς") {
		return name
	}
	runes := []rune(name)
	for i, r := range runes {
		if r != 'σ' && r != 'ς' {
			continue
		}
		wordContinues := i+1 < len(runes) && (unicode.IsLetter(runes[i+1]) || unicode.IsMark(runes[i+1]))
		if wordContinues {
			runes[i] = 'σ'
		} else {
			runes[i] = 'ς'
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

// LowerASCII converts only A to Z to lower case, as the state machine does.
func LowerASCII(s string) string {
	return strings.Map(func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			return r + 'a' - 'A'
		}
		return r
	}, s)
}
