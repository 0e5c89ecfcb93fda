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

// flexnetLine is one option, continued lines joined.
type flexnetLine struct {
	number int
	words  []string
}

// keyword is what the option begins with.
func (l flexnetLine) keyword() string { return strings.ToUpper(l.words[0]) }

// flexnetText decodes an options file. One that is not in Unicode is in the encoding of Western Windows, as FlexNet takes it.
func flexnetText(saved []byte) string {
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

// longestLine is how many characters of a line FlexNet reads.
const longestLine = 4000

// lines splits a file into options. A line that ends with a backslash goes on in the next one.
func (f *flexnet) lines(text string) (lines []flexnetLine) {
	var open flexnetLine
	for n, line := range strings.Split(text, "\n") {
		words, goesOn := flexnetWords(line)
		if len(words) > 0 && utf8.RuneCountInString(line) > longestLine {
			f.note("line %d is longer than the %d characters that FlexNet allows; licet reads all of it", n+1, longestLine)
		}
		if len(open.words) > 0 && beginsOption(words) {
			f.fault(n, "the line ends with a backslash, so FlexNet reads line %d as part of it; licet reads it as a separate option", n+1)
			lines = append(lines, open)
			open = flexnetLine{}
		}
		if len(open.words) == 0 {
			open.number = n + 1
		}
		open.words = append(open.words, words...)
		if !goesOn && len(open.words) > 0 {
			lines = append(lines, open)
			open = flexnetLine{}
		}
	}
	if len(open.words) > 0 {
		lines = append(lines, open)
	}
	return lines
}

// beginsOption tells an option from names that continue a group. Max and Reserve may be people.
func beginsOption(words []string) bool {
	if len(words) < 2 {
		return false
	}
	switch keyword := strings.ToUpper(words[0]); keyword {
	case "MAX", "RESERVE":
		return strings.IndexFunc(words[1], func(r rune) bool { return !unicode.IsDigit(r) }) < 0
	default:
		_, taken := flexnetKeywords[keyword]
		return taken || slices.Contains(flexnetGroups, keyword) || slices.Contains(flexnetNoise, keyword)
	}
}

// straightQuotes are what word processors make other quotes of.
var straightQuotes = strings.NewReplacer("\u201c", `"`, "\u201d", `"`, "\u201e", `"`, "\u201f", `"`, "\u00ab", `"`, "\u00bb", `"`)

// flexnetWords splits a line at spaces that are not between quotation marks, up to a comment, and tells whether it goes on in the next one.
func flexnetWords(line string) (words []string, goesOn bool) {
	line, goesOn = strings.CutSuffix(strings.TrimSpace(straightQuotes.Replace(line)), `\`)
	parts := strings.Split(line, `"`)
	for i := range parts {
		// A mark without its other half encloses nothing.
		if closed := i < len(parts)-1; i%2 == 1 && closed {
			parts[i] = strings.Join(strings.Fields(parts[i]), "\x00")
		}
	}
	words = strings.Fields(strings.Join(parts, ""))
	if comment := slices.IndexFunc(words, func(word string) bool { return strings.HasPrefix(word, "#") }); comment >= 0 {
		words = words[:comment]
		if comment > 0 && strings.HasSuffix(words[comment-1], `\`) {
			words[comment-1], goesOn = strings.TrimSuffix(words[comment-1], `\`), true
		}
	}
	for i, word := range words {
		word = names.Person(strings.ReplaceAll(word, "\x00", " "))
		if inner, quoted := strings.CutPrefix(word, "'"); quoted && strings.HasSuffix(inner, "'") {
			word = strings.TrimSuffix(inner, "'")
		}
		words[i] = word
	}
	return slices.DeleteFunc(words, func(word string) bool { return word == "" }), goesOn
}
