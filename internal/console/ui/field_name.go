package ui

import (
	"fmt"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/system/lazy"
)

var (
	// asciiSpellings spells the Latin letters that are more than a letter with an accent.
	asciiSpellings = strings.NewReplacer("ß", "ss", "æ", "ae", "œ", "oe", "ø", "o",
		"ł", "l", "đ", "d", "ð", "d", "þ", "th", "ı", "i")
	accents          = lazy.Regexp(`\pM`)
	invalidNameChars = lazy.Regexp(`[^a-z0-9._]+`)
	// otherLetters matches letters that have no ASCII spelling.
	otherLetters = lazy.Regexp(`[^\PLa-z]`)
)

// suggestName returns the valid name that is closest to the input, or "" if there is none. For example, "Café Rigs"
// becomes "cafe-rigs".
func suggestName(input string) string {
	// NFKD separates accents from their letters, so that the accents can be removed.
	unaccented := accents().ReplaceAllString(norm.NFKD.String(input), "")
	name := asciiSpellings.Replace(strings.ToLower(unaccented))
	if otherLetters().MatchString(name) {
		return ""
	}
	name = strings.TrimLeft(invalidNameChars().ReplaceAllString(name, "-"), "._-")
	return strings.TrimRight(name[:min(len(name), signed.MaxName)], "._-")
}

// AddName adds a required input for the name of an object, such as a pool.
func (f *Form) AddName(name, label string, into *string) *Field {
	field := f.AddText(name, label, into).Require().SuggestNames()
	field.SetHint("The name is also used in commands. If it contains spaces or accents, licet suggests a valid name.")
	return field
}

// SuggestNames makes the field replace invalid names with valid ones, and ask the user to submit the form again.
func (f *Field) SuggestNames() *Field {
	// A Parse function returns the error message for an input, or "" if it accepts the input.
	parse := f.Parse
	f.Parse = func(input string) string {
		entries := []string{input}
		if f.Kind == "lines" {
			entries = strings.FieldsFunc(input, func(r rune) bool { return strings.ContainsRune("\r\n,;", r) })
		}
		suggestion := "" // stays empty if all names are valid
		for i, entry := range entries {
			entry = strings.TrimSpace(entry)
			if entry == "" || signed.CheckName("", entry) == nil {
				continue
			}
			entries[i] = suggestName(entry)
			if entries[i] == "" {
				return "Enter a name with letters from A to Z, digits, dots and dashes, such as test-rigs."
			}
			suggestion = fmt.Sprintf("“%.80s” isn't a valid name. "+
				"Submit the form again to use %s instead, or enter another name.", entry, entries[i])
		}
		if suggestion == "" {
			return parse(input)
		}
		f.Value = strings.Join(entries, "\n")
		return suggestion
	}
	return f
}
