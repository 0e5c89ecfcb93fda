package console

import (
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

func sorted[M ~map[string]V, V any](m M) []string { return slices.Sorted(maps.Keys(m)) }

// withCommas sets apart the thousands of a whole number.
func withCommas(digits string) string {
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}

func capital(s string) string {
	if s == "" {
		return ""
	}
	first, n := utf8.DecodeRuneInString(s)
	return string(unicode.ToUpper(first)) + s[n:]
}

func sentence(s string) string {
	if s == "" {
		return ""
	}
	return capital(strings.TrimSuffix(s, ".")) + "."
}

// grouped puts together the items that have the same key, in the order of each key's first item.
func grouped[T any, K comparable](items []T, key func(T) K) (groups [][]T) {
	places := map[K]int{}
	for _, x := range items {
		i, known := places[key(x)]
		if !known {
			i = len(groups)
			groups = append(groups, nil)
			places[key(x)] = i
		}
		groups[i] = append(groups[i], x)
	}
	return groups
}
