package ui

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/system/lazy"
)

// SortedKeys returns the keys of a map in ascending order.
func SortedKeys[M ~map[string]V, V any](m M) []string { return slices.Sorted(maps.Keys(m)) }

// Filter returns the items that match.
func Filter[T any](items []T, matches func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !matches(item) })
}

// Find returns the first item that matches.
func Find[T any](items []T, matches func(T) bool) (item T, found bool) {
	if i := slices.IndexFunc(items, matches); i >= 0 {
		return items[i], true
	}
	return item, false
}

// Map converts each item. The result is nil if there are none.
func Map[T, R any](items []T, convert func(T) R) (results []R) {
	for _, item := range items {
		results = append(results, convert(item))
	}
	return results
}

// Capitalise turns the first letter of a text into a capital.
func Capitalise(s string) string {
	if s == "" {
		return ""
	}
	first, n := utf8.DecodeRuneInString(s)
	return string(unicode.ToUpper(first)) + s[n:]
}

// Sentence capitalises a text and ends it with a full stop. An empty text stays empty.
func Sentence(s string) string {
	if s == "" {
		return ""
	}
	return Capitalise(strings.TrimSuffix(s, ".")) + "."
}

// GroupBy puts together the items that have the same key, in the order of each key's first item.
func GroupBy[T any, K comparable](items []T, key func(T) K) (groups [][]T) {
	groupIndex := map[K]int{}
	for _, item := range items {
		i, known := groupIndex[key(item)]
		if !known {
			i = len(groups)
			groups = append(groups, nil)
			groupIndex[key(item)] = i
		}
		groups[i] = append(groups[i], item)
	}
	return groups
}

// FormatSeconds formats a duration with a suitable unit.
func FormatSeconds(seconds uint32) string { return noun.InSeconds.Format(uint64(seconds), 0) }

var isoDate = lazy.Regexp(`\b\d{4}-\d\d-\d\d(T[\d:]+Z)?\b`)

// FormatDatesIn rewrites the ISO dates in a text in the console's format.
func FormatDatesIn(text string) string {
	return isoDate().ReplaceAllStringFunc(text, func(date string) string {
		if at, err := time.Parse(time.RFC3339, date); err == nil {
			return at.Format("2 Jan 2006, 15:04 UTC")
		}
		if at, err := time.Parse(time.DateOnly, date); err == nil {
			return at.Format("2 Jan 2006")
		}
		return date
	})
}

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
		if complete || clause[0] != '[' {
			out = append(out, parts...)
		}
	}
	return out
}

// Badge is a state in a word or two. Its level is ok, warn or fail, or empty for a state that is neither good nor bad.
type Badge struct{ Text, Level string }

// StateHeading is the heading of a column whose cells are shown as badges.
const StateHeading = "State"

// AsBadge turns a text such as "blocked as dormant" or "out of service: no fan" into a badge and the rest.
func (c Cell) AsBadge() Cell {
	if c.Badges != nil || c.Text == "" {
		return c
	}
	state, rest, level := noun.SplitState(c.Text)
	return Cell{Badges: []Badge{{Capitalise(state), cmp.Or(c.Level, level)}}, Text: rest}
}

// BadgeCell returns a cell with one badge.
func BadgeCell(text, level string) Cell { return Cell{Badges: []Badge{{text, level}}} }
