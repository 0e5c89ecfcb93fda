package console

import (
	"fmt"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/system/lazy"
)

var (
	// plainLetters spells the Latin letters that are more than a letter with an accent.
	plainLetters = strings.NewReplacer("ß", "ss", "æ", "ae", "œ", "oe", "ø", "o", "ł", "l", "đ", "d", "ð", "d", "þ", "th", "ı", "i")
	accents      = lazy.Regexp(`\pM`)
	nameGaps     = lazy.Regexp(`[^a-z0-9._]+`)
	// otherLetters have no spelling in a name.
	otherLetters = lazy.Regexp(`[^\PLa-z]`)
)

// fittingName is the valid name that is nearest to a text, or empty if there is none.
func fittingName(typed string) string {
	name := plainLetters.Replace(strings.ToLower(accents().ReplaceAllString(norm.NFKD.String(typed), "")))
	if otherLetters().MatchString(name) {
		return ""
	}
	name = strings.TrimLeft(nameGaps().ReplaceAllString(name, "-"), "._-")
	return strings.TrimRight(name[:min(len(name), signed.MaxName)], "._-")
}

// name takes the name that somebody gives to a thing.
func (f *form) name(name, label string, into *string) *field {
	x := f.line(name, label, into).required().proposing()
	x.hint("The name is also used in commands. If it contains spaces or accents, licet suggests a valid name.")
	return x
}

// proposing has a field of one name, or a list of them, come back with valid names in place of the others.
func (x *field) proposing() *field {
	set := x.set
	x.set = func(typed string) string {
		entries := []string{typed}
		complaint := ""
		if x.Kind == "lines" {
			entries = strings.FieldsFunc(typed, func(r rune) bool { return strings.ContainsRune("\r\n,;", r) })
		}
		for i, entry := range entries {
			entry = strings.TrimSpace(entry)
			if entry == "" || signed.CheckName("", entry) == nil {
				continue
			}
			entries[i] = fittingName(entry)
			if entries[i] == "" {
				return "Enter a name with letters from A to Z, digits, dots and dashes, such as test-rigs."
			}
			complaint = fmt.Sprintf("“%.80s” isn't a valid name. "+
				"Submit the form again to use %s instead, or enter another name.", entry, entries[i])
		}
		if complaint == "" {
			return set(typed)
		}
		x.Value = strings.Join(entries, "\n")
		return complaint
	}
	return x
}
