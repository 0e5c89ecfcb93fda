package flexnet

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/input/text"
)

// optionLine is one option of a FlexNet options file, including its continuation lines.
type optionLine struct {
	number int
	words  []string
}

// keyword returns the option's first word in upper case.
func (l optionLine) keyword() string { return strings.ToUpper(l.words[0]) }

// decodeFile decodes an options file. Like FlexNet, it assumes Windows-1252 if the file is not in Unicode.
func decodeFile(saved []byte) string {
	decoded := text.Decode(saved)
	if utf8.Valid(decoded) {
		return string(decoded)
	}
	western, err := charmap.Windows1252.NewDecoder().Bytes(decoded)
	if err != nil {
		return string(decoded)
	}
	return string(western)
}

// maxLineLength is how many characters of a line FlexNet reads.
const maxLineLength = 4000

// splitOptions splits a file into options. A backslash at the end of a line continues the option on the next line.
func (c *converter) splitOptions(text string) (lines []optionLine) {
	var current optionLine
	for i, line := range strings.Split(text, "\n") {
		number := i + 1
		words, continues := splitWords(line)
		if len(words) > 0 && utf8.RuneCountInString(line) > maxLineLength {
			c.notef("line %d is longer than the %d characters that FlexNet allows; licet reads all of it",
				number, maxLineLength)
		}
		if len(current.words) > 0 && beginsOption(words) {
			previousLine := number - 1
			c.warnf(previousLine, "the line ends with a backslash, so FlexNet reads line %d as part of it; "+
				"licet reads it as a separate option", number)
			lines = append(lines, current)
			current = optionLine{}
		}
		if len(current.words) == 0 {
			current.number = number
		}
		current.words = append(current.words, words...)
		if !continues && len(current.words) > 0 {
			lines = append(lines, current)
			current = optionLine{}
		}
	}
	if len(current.words) > 0 {
		lines = append(lines, current)
	}
	return lines
}

// beginsOption reports whether the words start a new option, rather than continue a group's members. Max and Reserve
// can be user names, so they count only before a number.
func beginsOption(words []string) bool {
	if len(words) < 2 {
		return false
	}
	switch keyword := strings.ToUpper(words[0]); keyword {
	case "MAX", "RESERVE":
		isNotDigit := func(r rune) bool { return !unicode.IsDigit(r) }
		return !strings.ContainsFunc(words[1], isNotDigit)
	default:
		_, known := featureKeywords[keyword]
		return known || slices.Contains(groupKeywords, keyword) || slices.Contains(serverKeywords, keyword)
	}
}

// straightQuotes undoes the typographic quotes of word processors.
var straightQuotes = strings.NewReplacer(
	"\u201c", `"`,
	"\u201d", `"`,
	"\u201e", `"`,
	"\u201f", `"`,
	"\u00ab", `"`,
	"\u00bb", `"`,
)

// quotedSpace stands in for a space inside quotes while a line is split into words.
const quotedSpace = "\x00"

// splitWords splits a line at spaces outside quotes, and drops a trailing comment. continues is true if the line ends
// with a backslash.
func splitWords(line string) (words []string, continues bool) {
	line, continues = strings.CutSuffix(strings.TrimSpace(straightQuotes.Replace(line)), `\`)
	words = strings.Fields(protectQuotedSpaces(line))
	commentStart := slices.IndexFunc(words, func(word string) bool { return strings.HasPrefix(word, "#") })
	if commentStart >= 0 {
		words = words[:commentStart]
		// A backslash just before the comment also continues the line.
		if commentStart > 0 && strings.HasSuffix(words[commentStart-1], `\`) {
			words[commentStart-1] = strings.TrimSuffix(words[commentStart-1], `\`)
			continues = true
		}
	}
	// Restore the quoted spaces, normalise each word as a name, and remove enclosing single quotes.
	for i, word := range words {
		word = names.Person(strings.ReplaceAll(word, quotedSpace, " "))
		if inner, quoted := strings.CutPrefix(word, "'"); quoted && strings.HasSuffix(inner, "'") {
			word = strings.TrimSuffix(inner, "'")
		}
		words[i] = word
	}
	return slices.DeleteFunc(words, func(word string) bool { return word == "" }), continues
}

// protectQuotedSpaces removes the double quotes from a line, and replaces the spaces between quoted words with
// quotedSpace. An unmatched quote encloses nothing.
func protectQuotedSpaces(line string) string {
	parts := strings.Split(line, `"`)
	for i := range parts {
		afterOpeningQuote := i%2 == 1
		hasClosingQuote := i < len(parts)-1
		if afterOpeningQuote && hasClosingQuote {
			parts[i] = strings.Join(strings.Fields(parts[i]), quotedSpace)
		}
	}
	return strings.Join(parts, "")
}
