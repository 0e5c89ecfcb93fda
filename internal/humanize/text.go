// Package humanize formats numbers, times, lists and plurals for people, and parses the numbers and times that they
// type. The command line, the console and notifications share it, so that they all use the same notation.
package humanize

import (
	"fmt"
	"slices"
	"strings"
)

// YesNo returns "yes" or "no".
func YesNo(value bool) string {
	if value {
		return "yes"
	}
	return "no"
}

// Plural returns a number followed by a regular noun, such as "1 seat" or "2 seats".
func Plural[N int | uint32 | uint64](n N, singular string) string {
	return fmt.Sprint(n, " ", PluralWord(n, singular, singular+"s"))
}

// PluralWord returns the form of a word that agrees with n, without the number.
func PluralWord[N int | uint32 | uint64](n N, singular, plural string) string {
	if n == 1 {
		return singular
	}
	return plural
}

// JoinNonEmpty joins the parts that are not empty.
func JoinNonEmpty(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(parts), func(s string) bool { return s == "" }), separator)
}

// AbbreviateList joins the first few items with commas, and counts the rest, as in "and 3 more".
func AbbreviateList(list []string) string {
	const maxItems = 8
	if len(list) > maxItems {
		return fmt.Sprintf("%s and %d more", strings.Join(list[:maxItems], ", "), len(list)-maxItems)
	}
	return strings.Join(list, ", ")
}

// CodeToWords turns a code such as "pool_full" into the words "pool full".
func CodeToWords[S ~string](code S) string { return strings.ReplaceAll(string(code), "_", " ") }
