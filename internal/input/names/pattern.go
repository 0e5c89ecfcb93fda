package names

import (
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// Pattern finds names by their parts, as people type them into a search: without regard to
// capitals and accents, and with words in any order.
type Pattern struct {
	text  string
	words []string
}

// PatternOf returns the pattern for what somebody typed.
func PatternOf(typed string) Pattern {
	text := foldForSearch(Person(typed))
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
