// Package names normalises the names of people and hosts, however they were typed (rule N1). Names are normalised
// before they enter the replicated state machine. The state machine itself only ignores the case of A to Z, because all
// nodes must get the same results, and Unicode's tables differ between builds (rule D1).
package names

import (
	"path"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/language"
	"golang.org/x/text/unicode/norm"

	"github.com/licet/licet/fsm/plain"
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
	if plain.Lower(name) == folded {
		return name
	}
	return folded
}

// Key returns Person in lower case. Two names belong to the same person exactly if their keys are equal.
func Key(typed string) string { return plain.Lower(Person(typed)) }

// Customer returns one form for all the ways to type a customer's name. Besides what Key ignores, it ignores repeated
// spaces. Accents count, because Muller and Müller are two customers.
func Customer(typed string) string { return strings.Join(strings.Fields(Key(typed)), " ") }

// IsKey is a quick test of whether a name already equals its Key. It may return false for a name that does.
func IsKey(name []byte) bool {
	for _, c := range name {
		mayBeTrimmed := c <= '\'' // this range of ASCII includes white space and both quotation marks
		if c >= utf8.RuneSelf || mayBeTrimmed || 'A' <= c && c <= 'Z' {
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

// commonEndings tell a domain such as acme.com from a login such as ann.smith.
var commonEndings = []string{
	".com", ".org", ".net", ".edu", ".gov", ".io", ".eu", ".uk", ".fr", ".de", ".ch", ".nl", ".example", ".test",
}

// Domain detects an e-mail domain that was entered in place of a user name, and otherwise returns "". certain is true
// for the forms that can't be a login: *@acme.com, @acme.com and *.acme.com.
func Domain(user string) (domain string, certain bool) {
	local, rest, isAddress := strings.Cut(user, "@")
	switch {
	case isAddress && rest != "" && (local == "" || local == "*"):
		return rest, true
	case isAddress:
		return "", false
	case strings.HasPrefix(user, "*."):
		return user, true
	case slices.Contains(commonEndings, path.Ext(user)):
		return user, false
	}
	return "", false
}

// Pattern finds names by their parts, as people type them into a search: without regard to
// capitals and accents, and with words in any order.
type Pattern struct {
	text  string
	words []string
}

// PatternOf returns the pattern for what somebody typed.
func PatternOf(typed string) Pattern {
	text := Fold(typed)
	return Pattern{text, strings.Fields(text)}
}

// Matches reports whether a name has all words of the pattern.
func (p Pattern) Matches(name string) bool {
	_, found := p.Rank(name)
	return found
}

// The ranks of search results, the best first.
const (
	rankExact = iota
	rankPrefix
	rankOther
)

// Rank returns how well a name matches; lower is better. found is false if the name lacks a word of the pattern.
func (p Pattern) Rank(name string) (rank int, found bool) {
	name = foldForSearch(name)
	for _, word := range p.words {
		if !strings.Contains(name, word) {
			return rankOther, false
		}
	}
	switch {
	case name == p.text:
		return rankExact, true
	case strings.HasPrefix(name, p.text):
		return rankPrefix, true
	}
	return rankOther, true
}

// Fold returns a text as a Pattern compares it.
func Fold(typed string) string { return foldForSearch(Person(typed)) }

// foldForSearch converts a text to lower case, and removes its accents.
func foldForSearch(text string) string {
	if isASCII(text) {
		return strings.ToLower(text)
	}
	folded := strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Mn, r) {
			return -1 // drop an accent, which NFD has separated from its letter
		}
		// Converting to upper case first merges the two Greek sigmas, and the Turkish i with and without a dot.
		return plainRune(unicode.ToLower(unicode.ToUpper(r)))
	}, norm.NFD.String(text))
	return strings.ReplaceAll(folded, "ß", "ss")
}

// curlyApostrophe is the apostrophe that word processors write.
const curlyApostrophe = '\u2019'

// Spellings returns the forms under which a name may be stored, with A to Z in lower case. Older builds stored names
// without normalising them, so the list covers variants in case, accents and apostrophes. Most names have only one
// form.
func Spellings(typed string) []string {
	name := Key(typed)
	list := []string{plain.Lower(typed), name}
	if isASCII(name) && !strings.Contains(name, "'") {
		return slices.Compact(list)
	}
	for _, spelling := range []string{name, strings.ToUpper(name), capitaliseWords(name)} {
		for _, composed := range []string{norm.NFC.String(spelling), norm.NFD.String(spelling)} {
			curly := strings.ReplaceAll(composed, "'", string(curlyApostrophe))
			list = append(list, plain.Lower(composed), plain.Lower(curly))
		}
	}
	var unique []string
	for _, spelling := range list {
		if !slices.Contains(unique, spelling) {
			unique = append(unique, spelling)
		}
	}
	return unique
}

// capitaliseWords writes the first letter of each word as a capital.
func capitaliseWords(name string) string {
	inWord := false
	return strings.Map(func(r rune) rune {
		first := !inWord
		inWord = unicode.IsLetter(r) || unicode.IsMark(r)
		if first {
			return unicode.ToTitle(r)
		}
		return r
	}, name)
}
