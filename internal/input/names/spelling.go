package names

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// curlyApostrophe is the apostrophe that word processors write.
const curlyApostrophe = '\u2019'

// Spellings returns the forms under which a name may be stored, with A to Z in lower case. Older builds stored names
// without normalising them, so the list covers variants in case, accents and apostrophes. Most names have only one
// form.
func Spellings(typed string) []string {
	name := Key(typed)
	list := []string{LowerASCII(typed), name}
	if isASCII(name) && !strings.Contains(name, "'") {
		return slices.Compact(list)
	}
	for _, spelling := range []string{name, strings.ToUpper(name), capitaliseWords(name)} {
		for _, composed := range []string{norm.NFC.String(spelling), norm.NFD.String(spelling)} {
			curly := strings.ReplaceAll(composed, "'", string(curlyApostrophe))
			list = append(list, LowerASCII(composed), LowerASCII(curly))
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
