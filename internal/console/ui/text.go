package ui

import (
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

// GroupThousands inserts thousands separators into a whole number.
func GroupThousands(digits string) string {
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}

func capitalise(s string) string {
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
	return capitalise(strings.TrimSuffix(s, ".")) + "."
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
