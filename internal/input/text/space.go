package text

import (
	"strings"
	"unicode"
)

// Trim takes spaces of any kind and invisible characters off both ends of a text.
func Trim(pasted string) string {
	return strings.TrimFunc(pasted, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
}

// NormaliseSpaces replaces tabs and typographic spaces with plain spaces, and drops invisible characters such as soft
// hyphens. It keeps line endings, and returns invalid UTF-8 unchanged.
func NormaliseSpaces(pasted string) string {
	if strings.ToValidUTF8(pasted, "") != pasted {
		return pasted
	}
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\t' || unicode.Is(unicode.Zs, r):
			return ' '
		case unicode.Is(unicode.Cf, r):
			return -1
		}
		return r
	}, pasted)
}
