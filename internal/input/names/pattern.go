package names

import (
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// Pattern finds names by their parts, as people type them into a search: without regard to
// capitals and accents, and with words in any order.
type Pattern struct {
	whole string
	words []string
}

// PatternOf returns the pattern for what somebody typed.
func PatternOf(typed string) Pattern {
	whole := loose(Person(typed))
	return Pattern{whole, strings.Fields(whole)}
}

// Finds reports whether a name has all words of the pattern.
func (p Pattern) Finds(name string) bool {
	_, found := p.Rank(name)
	return found
}

// Rank is 0 for the very name, 1 for one that begins with the pattern, and 2 for all others.
func (p Pattern) Rank(name string) (rank int, found bool) {
	name = loose(name)
	for _, word := range p.words {
		if !strings.Contains(name, word) {
			return 2, false
		}
	}
	switch {
	case name == p.whole:
		return 0, true
	case strings.HasPrefix(name, p.whole):
		return 1, true
	}
	return 2, true
}

// loose is a text in lower case and without accents.
func loose(text string) string {
	if isASCII(text) {
		return strings.ToLower(text)
	}
	return strings.ReplaceAll(strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Mn, r) {
			return -1
		}
		// By way of the capital, both Greek sigmas become one letter, and so do both Turkish i.
		return plain(unicode.ToLower(unicode.ToUpper(r)))
	}, norm.NFD.String(text)), "ß", "ss")
}
