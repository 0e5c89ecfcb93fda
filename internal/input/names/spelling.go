package names

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// apostrophe is the one that word processors write.
const apostrophe = '\u2019'

// Spellings are those under which a name may be stored, with A to Z as a to z: as it was typed, in its one form, and in those in which
// builds stored it that kept what they were given: composed or not, in lower case, capitals or with capital initials. Most names have one.
func Spellings(typed string) []string {
	name := Key(typed)
	list := []string{LowerASCII(typed), name}
	if isASCII(name) && !strings.Contains(name, "'") {
		return slices.Compact(list)
	}
	for _, spelled := range []string{name, strings.ToUpper(name), initials(name)} {
		for _, composed := range []string{norm.NFC.String(spelled), norm.NFD.String(spelled)} {
			list = append(list, LowerASCII(composed), LowerASCII(strings.ReplaceAll(composed, "'", string(apostrophe))))
		}
	}
	var once []string
	for _, spelled := range list {
		if !slices.Contains(once, spelled) {
			once = append(once, spelled)
		}
	}
	return once
}

// initials writes the first letter of each word as a capital.
func initials(name string) string {
	within := false
	return strings.Map(func(r rune) rune {
		first := !within
		within = unicode.IsLetter(r) || unicode.IsMark(r)
		if first {
			return unicode.ToTitle(r)
		}
		return r
	}, name)
}
