package noun

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/fsm/signed"
)

// Never is when a contract without an end expires.
const Never = "never"

// When is a time in UTC, or Never.
func When(t time.Time) string {
	if !t.Before(signed.Never) {
		return Never
	}
	return t.UTC().Format(time.RFC3339)
}

// WhenOr has other words for a time that is missing.
func WhenOr(t *time.Time, none string) string { return Text(valueOr(t, none)) }

// Number is a whole number in plain digits.
func Number(n uint64) string { return strconv.FormatUint(n, 10) }

// YesNo is a truth in a word.
func YesNo(is bool) string { return either(is, "yes", "no") }

// either is the first value if something is so, and else the second.
func either[T any](is bool, yes, no T) T {
	if is {
		return yes
	}
	return no
}

// Count is a number with what it counts, such as "1 seat" or "2 seats".
func Count[N int | uint32 | uint64](n N, what string) string {
	return fmt.Sprint(n, " ", what, either(n == 1, "", "s"))
}

// Joined joins the parts that are not empty.
func Joined(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(parts), func(s string) bool { return s == "" }), separator)
}

// Some names the first few of a list.
func Some(list []string) string {
	const maxItems = 8
	if len(list) > maxItems {
		return fmt.Sprintf("%s and %d more", strings.Join(list[:maxItems], ", "), len(list)-maxItems)
	}
	return strings.Join(list, ", ")
}

// Spoken is a code as words.
func Spoken[S ~string](code S) string { return strings.ReplaceAll(string(code), "_", " ") }

// sortedKeys are the names in a map, in their order.
func sortedKeys[M ~map[string]V, V any](m M) []string { return slices.Sorted(maps.Keys(m)) }

// Span is a length of time with two digits that count.
func Span(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d >= 2*day:
		return fmt.Sprintf("%d days", d/day)
	case d >= 2*time.Hour:
		return fmt.Sprintf("%d hours", d/time.Hour)
	case d >= 2*time.Minute:
		return fmt.Sprintf("%d minutes", d/time.Minute)
	case d >= time.Second:
		return fmt.Sprintf("%.1f s", d.Seconds())
	default:
		return fmt.Sprintf("%d ms", d.Milliseconds())
	}
}

// Offset is a Span of so many milliseconds, with its sign.
func Offset(ms int64) string {
	return either(ms < 0, "-", "+") + Span(time.Duration(max(ms, -ms))*time.Millisecond)
}

// Lasting is how long somebody has waited or worked.
func Lasting(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d >= 2*day:
		return Count(int(d/day), "day")
	case d >= time.Hour:
		return fmt.Sprintf("%d h %d min", d/time.Hour, d%time.Hour/time.Minute)
	case d >= time.Minute:
		return fmt.Sprintf("%d min", d/time.Minute)
	}
	return fmt.Sprintf("%d s", max(0, d/time.Second))
}
