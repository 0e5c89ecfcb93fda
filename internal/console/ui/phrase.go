package ui

import (
	"strings"

	"github.com/licet/licet/internal/system/lazy"
)

// Phrase is a text in parts, of which some are links. Text from users is kept in separate parts, so that it
// is never mistaken for a placeholder or capitalised.
type Phrase []Link

// PlainPhrase returns a phrase without links, or nil for an empty text.
func PlainPhrase(text string) Phrase {
	if text == "" {
		return nil
	}
	return Phrase{{Text: text}}
}

// Cell returns the phrase as a table cell.
func (p Phrase) Cell() Cell { return Cell{Parts: p} }

func (p Phrase) String() string { return p.Cell().PlainText() }

// Append returns the phrase followed by plain text.
func (p Phrase) Append(text string) Phrase { return append(p, PlainPhrase(text)...) }

var (
	// clausePattern matches a [clause], or the text between clauses.
	clausePattern = lazy.Regexp(`\[[^\]]*\]|[^\[]+`)
	// placeholderPattern matches a {placeholder}, or the text between placeholders.
	placeholderPattern = lazy.Regexp(`\{[^}]*\}|[^{]+`)
)

// ExpandTemplate fills the {placeholders} of a template. A [clause] is omitted if one of its placeholders is empty.
func ExpandTemplate(template string, fill func(placeholder string) Phrase) (out Phrase) {
	for _, clause := range clausePattern().FindAllString(template, -1) {
		var parts Phrase
		complete := true
		for _, piece := range placeholderPattern().FindAllString(strings.Trim(clause, "[]"), -1) {
			filled := PlainPhrase(piece)
			if piece[0] == '{' {
				filled = fill(strings.Trim(piece, "{}"))
			}
			parts = append(parts, filled...)
			complete = complete && len(filled) > 0
		}
		optional := clause[0] == '['
		if complete || !optional {
			out = append(out, parts...)
		}
	}
	return out
}
