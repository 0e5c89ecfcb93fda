// Package layout fits text and tables into the width of a terminal. It wraps lines and leaves out columns, but never
// shortens a word, because somebody may have to type it back. It is not a stable API.
package layout

import (
	"strings"

	"github.com/rivo/uniseg"

	"github.com/licet/licet/internal/system/lazy"
)

// Width returns how many columns of a terminal a text takes.
func Width(text string) int {
	for i := range len(text) {
		if text[i] > '~' {
			return uniseg.StringWidth(text)
		}
	}
	return len(text)
}

// Wrap breaks a text into lines at its spaces. Only a line with a single word can be wider than width.
func Wrap(text string, width int) (lines []string) {
	if Width(text) <= width {
		return []string{text}
	}

	line := ""
	for _, word := range words(text) {
		switch {
		case line == "":
			line = word
		case Width(line)+1+Width(word) <= width:
			line += " " + word
		default:
			lines = append(lines, line)
			line = word
		}
	}
	return append(lines, line)
}

// together matches two words that belong on one line: a number and its unit, or parts of a date.
var together = lazy.Regexp(`(\d (%|h|m?s|min|[MG]iB|[A-Z][a-z]{2}|[A-Z]{3,4})|\d [A-Z][a-z]{2} \d{4}|\d{4}, \d\d:\d\d)\W*$`)

// words splits a text at its spaces. A command in backquotes is one word, so that it can be copied.
func words(text string) (list []string) {
	inCommand := false
	for word := range strings.SplitSeq(text, " ") {
		if last := len(list) - 1; inCommand || last >= 0 && together().MatchString(list[last]+" "+word) {
			list[last] += " " + word
		} else {
			list = append(list, word)
		}
		inCommand = inCommand != (strings.Count(word, "`")%2 == 1)
	}
	return list
}

// Hang wraps a text that follows a label of the given width, and indents the further lines by as much. A word that is
// too long for that starts further left.
func Hang(text string, indent, width int) string {
	lines := Wrap(text, width-indent)
	for i := 1; i < len(lines); i++ {
		lines[i] = spaces(min(indent, width-Width(lines[i]))) + lines[i]
	}
	return strings.Join(lines, "\n")
}

// definition matches the term at the start of a line such as "  --pool POOL  only POOL".
var definition = lazy.Regexp(`^  \S+( \S+){0,3}  +`)

// Reflow fits a page of help into a width. It wraps paragraphs and definitions, and leaves indented examples alone.
func Reflow(text string, width int) string {
	var out strings.Builder
	lines := strings.Split(text, "\n")
	for len(lines) > 0 {
		term := definition().FindString(lines[0])
		// A line goes on with the one before it if both begin in the same column.
		continues := func(line string) bool { return line != "" && indentOf(line) == len(term) }
		end := 1
		for continues(spaces(len(term))+lines[0][len(term):]) && end < len(lines) && continues(lines[end]) {
			end++
		}

		block := strings.Join(lines[:end], "\n")
		if isExample := term == "" && indentOf(block) > 0; !isExample && widest(lines[:end]) > width {
			block = term + Hang(strings.Join(strings.Fields(block[len(term):]), " "), len(term), width)
		}
		out.WriteString(block + "\n")
		lines = lines[end:]
	}
	return strings.TrimSuffix(out.String(), "\n")
}

func indentOf(line string) int { return len(line) - len(strings.TrimLeft(line, " ")) }

func spaces(n int) string { return strings.Repeat(" ", max(n, 0)) }
