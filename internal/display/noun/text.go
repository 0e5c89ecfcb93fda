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

// Never is shown as the expiry of something that doesn't expire.
const Never = "never"

// When formats a time as RFC 3339 in UTC. The end of a perpetual contract is shown as [Never].
func When(t time.Time) string {
	if !t.Before(signed.Never) {
		return Never
	}
	return t.UTC().Format(time.RFC3339)
}

// WhenOr formats an optional time, and returns fallback for nil.
func WhenOr(t *time.Time, fallback string) string {
	if t == nil {
		return fallback
	}
	return When(*t)
}

// Number formats a number in decimal digits, without separators.
func Number(n uint64) string { return strconv.FormatUint(n, 10) }

// YesNo returns "yes" or "no".
func YesNo(value bool) string {
	if value {
		return "yes"
	}
	return "no"
}

// Count returns a number followed by a regular noun, such as "1 seat" or "2 seats".
func Count[N int | uint32 | uint64](n N, singular string) string {
	return fmt.Sprint(n, " ", PluralWord(n, singular, singular+"s"))
}

// PluralWord returns the form of a word that agrees with n, without the number.
func PluralWord[N int | uint32 | uint64](n N, singular, plural string) string {
	if n == 1 {
		return singular
	}
	return plural
}

// countIfAny returns a text such as "2 seats", or "" if n is 0.
func countIfAny[N int | uint32 | uint64](n N, singular string) string {
	if n == 0 {
		return ""
	}
	return Count(n, singular)
}

// labelled returns "label value", or "" if the value is empty.
func labelled(label, value string) string {
	if value == "" {
		return ""
	}
	return label + " " + value
}

// withRemark returns "text (remark)", or only the text if the remark is empty.
func withRemark(text, remark string) string {
	if remark == "" {
		return text
	}
	return text + " (" + remark + ")"
}

// Joined joins the parts that are not empty.
func Joined(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(parts), func(s string) bool { return s == "" }), separator)
}

// Some joins the first few items with commas, and counts the rest, as in "and 3 more".
func Some(list []string) string {
	const maxItems = 8
	if len(list) > maxItems {
		return fmt.Sprintf("%s and %d more", strings.Join(list[:maxItems], ", "), len(list)-maxItems)
	}
	return strings.Join(list, ", ")
}

// Spoken turns a code such as "pool_full" into the words "pool full".
func Spoken[S ~string](code S) string { return strings.ReplaceAll(string(code), "_", " ") }

func sortedKeys[M ~map[string]V, V any](m M) []string { return slices.Sorted(maps.Keys(m)) }

// Span formats a duration in a single unit, such as "3 days", "90 minutes" or "1.5 s".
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

// Offset formats a clock offset in milliseconds with its sign, such as "+1.5 s".
func Offset(ms int64) string {
	offset := time.Duration(ms) * time.Millisecond
	if ms < 0 {
		return "-" + Span(-offset)
	}
	return "+" + Span(offset)
}

// Lasting formats how long somebody has waited or worked, such as "2 h 5 min".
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
