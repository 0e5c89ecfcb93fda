package console

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// count is a number with its noun.
func count[N int | uint32 | uint64](n N, noun string) string {
	return fmt.Sprint(n, " ", noun, either(n == 1, "", "s"))
}

func either[T any](is bool, yes, no T) T {
	if is {
		return yes
	}
	return no
}

// joined leaves out parts that are empty.
func joined(between string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(parts), func(s string) bool { return s == "" }), between)
}

// spoken is a code as words.
func spoken[S ~string](code S) string { return strings.ReplaceAll(string(code), "_", " ") }

func sentence(s string) string {
	if s == "" {
		return ""
	}
	first, n := utf8.DecodeRuneInString(s)
	return string(unicode.ToUpper(first)) + strings.TrimSuffix(s[n:], ".") + "."
}

func sorted[M ~map[string]V, V any](m M) []string { return slices.Sorted(maps.Keys(m)) }

// some names the first few of a list.
func some(list []string) string {
	const few = 8
	if len(list) > few {
		return fmt.Sprintf("%s and %d more", strings.Join(list[:few], ", "), len(list)-few)
	}
	return strings.Join(list, ", ")
}
