// Package humanize formats numbers, times, lists and plurals for people, and parses the numbers and times that they
// type. The command line, the console and notifications share it, so that they all use the same notation.
package humanize

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/system/lazy"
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

// How people see dates and times. Those of a contract are in UTC, so they are the same for every reader.
const (
	DayLayout        = "2 Jan 2006"
	TimeLayout       = DayLayout + ", 15:04"
	dayAndTimeLayout = TimeLayout + " MST"
)

// IsMidnight reports whether a day begins at t, in t's zone.
func IsMidnight(t time.Time) bool { return t.Equal(AddDays(t, 0)) }

// FirstDay formats the start of a contract as a date. It adds the time of day, unless that is midnight UTC.
func FirstDay(start time.Time) string {
	start = start.UTC()
	if IsMidnight(start) {
		return start.Format(DayLayout)
	}
	return start.Format(dayAndTimeLayout)
}

// LastDay formats the end of a contract as its last valid day, to follow the word "until". A contract
// that runs until 10 January ends when 11 January begins.
func LastDay(end time.Time) string {
	end = end.UTC()
	switch {
	case !end.Before(signed.Never):
		return "further notice"
	case IsMidnight(end):
		return end.AddDate(0, 0, -1).Format(DayLayout)
	}
	return end.Format(dayAndTimeLayout)
}

// LastDayWithGrace formats the last day of a contract, and the last day of its grace period if it has one.
func LastDayWithGrace(expiry, ends time.Time) string {
	if ends.After(expiry) && expiry.Before(signed.Never) {
		return LastDay(expiry) + ", with a grace period until " + LastDay(ends)
	}
	return LastDay(ends)
}

// MaxSafeInteger is the largest number that the API accepts. JSON parsers that use floats are exact up to it.
const MaxSafeInteger = 1<<53 - 1

// ParseUint reads a whole number as people type it: 1000, also as 1,000, 1.000, 1 000 or 1'000.
func ParseUint(input string, minimum, maximum uint64) (uint64, error) {
	digits := StripSeparators(input)
	n, err := strconv.ParseUint(digits, 10, 64)
	hasLeadingZero := len(digits) > 1 && digits[0] == '0'
	if err != nil || n < minimum || n > maximum || hasLeadingZero {
		return 0, fmt.Errorf("%.40q is not a whole number from %d to %d", input, minimum, maximum)
	}
	return n, nil
}

// StripSeparators removes the thousands separators from a number. It returns any other input unchanged.
func StripSeparators(input string) string {
	const groupSize = 3
	const separators = ",.' ’\u00a0\u2009\u202f" // the last three are no-break and thin spaces
	firstGroupLen := strings.IndexAny(input, separators)
	if firstGroupLen < 1 || firstGroupLen > groupSize || input[0] == '0' {
		return input
	}
	separator, _ := utf8.DecodeRuneInString(input[firstGroupLen:])
	groups := strings.Split(input, string(separator))
	for i, group := range groups {
		if !IsDigits(group) || i > 0 && len(group) != groupSize {
			return input
		}
	}
	return strings.Join(groups, "")
}

// IsDigits reports whether a text has digits and nothing else.
func IsDigits(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }

// FormatUint formats a number in decimal digits, without separators.
func FormatUint(n uint64) string { return strconv.FormatUint(n, 10) }

// GroupThousands inserts thousands separators into a number, which may have a sign and decimals.
func GroupThousands(number string) string {
	const groupSize = 3
	whole, _, _ := strings.Cut(number, ".")
	for i := len(whole) - groupSize; i > strings.IndexAny(whole, "0123456789"); i -= groupSize {
		number = number[:i] + "," + number[i:]
	}
	return number
}

// NameOrder returns a key that sorts names as people expect, with user-2 before user-11.
func NameOrder(name string) string {
	const width = 20 // the digits of the largest number
	return digitRun().ReplaceAllStringFunc(name, func(digits string) string {
		return strings.Repeat("0", max(width-len(digits), 0)) + digits
	})
}

// SortedNames returns a copy of a list, in the order of NameOrder.
func SortedNames(names []string) []string {
	order := make(map[string]string, len(names))
	for _, name := range names {
		order[name] = NameOrder(name)
	}
	return slices.SortedStableFunc(slices.Values(names), func(a, b string) int {
		return strings.Compare(order[a], order[b])
	})
}

var digitRun = lazy.Regexp(`\d+`)

// Never is shown as the expiry of something that doesn't expire.
const Never = "never"

// FormatTime formats a time as RFC 3339 in UTC. The end of a perpetual contract is shown as [Never].
func FormatTime(t time.Time) string {
	if !t.Before(signed.Never) {
		return Never
	}
	return t.UTC().Format(time.RFC3339)
}

// FormatTimeOr formats an optional time, and returns fallback for nil.
func FormatTimeOr(t *time.Time, fallback string) string {
	if t == nil {
		return fallback
	}
	return FormatTime(*t)
}

// DateLayouts are the ways to write a date that mean the same in every country.
var DateLayouts = []string{
	"2006-1-2", "2006/1/2", "2006.1.2", "20060102", "2-Jan-2006", "2 Jan 2006", "2 January 2006",
	"Jan 2 2006", "January 2 2006", "Jan 2, 2006", "January 2, 2006",
	"Monday, January 2, 2006", "Monday, 2 January 2006",
}

// timeLayouts are RFC 3339, with a space for the T as well, and dates in digits, which can have two meanings.
var timeLayouts = []string{
	time.RFC3339, "2006-01-02 15:04:05Z07:00", "2/1/2006", "1/2/2006", "2.1.2006", "1.2.2006", "2-1-2006", "1-2-2006",
}

var (
	// dateSuffix matches the endings of "3rd" and "Sept", which package time doesn't know.
	dateSuffix = lazy.Regexp(`(?i)(\d)(?:st|nd|rd|th)\b|(sep)t\b`)
	shortYear  = lazy.Regexp(`^\d\d?[-/. ]\w+[-/. ]\d\d$`)
	localTime  = lazy.Regexp(`\d[ T]\d\d?:[\d:]+$`)
)

const notATime = " is neither a date (2026-12-31) nor a time (2026-12-31T18:00:00Z)"

// ParseTime parses an RFC 3339 time, or a date that has only one meaning. If end is true, a date means the end of that
// day, and the result is at most [signed.Never], because people write 9999-12-31 for something that doesn't expire.
func ParseTime(input string, end bool) (time.Time, error) {
	var readings []time.Time
	problem := notATime
	text := dateSuffix().ReplaceAllString(input, "$1$2")
	for _, layout := range slices.Concat(DateLayouts, timeLayouts) {
		at, err := time.Parse(layout, text)
		switch weekday := at.Weekday().String(); {
		case err != nil:
			if strings.HasSuffix(err.Error(), "day out of range") {
				problem = ": the month has no such day"
			}
		case strings.HasPrefix(layout, "Monday") && !strings.EqualFold(text[:len(weekday)], weekday):
			problem = ": that day is a " + weekday
		case !slices.ContainsFunc(readings, at.Equal):
			readings = append(readings, at)
		}
	}
	if shortYear().MatchString(text) {
		problem += "; write the year with four digits"
	} else if localTime().MatchString(text) {
		problem += "; add a time zone, such as Z or +01:00, after the seconds"
	}
	if len(readings) == 0 {
		return time.Time{}, fmt.Errorf("%.40q%s", input, problem)
	}
	if len(readings) > 1 {
		return time.Time{}, fmt.Errorf("%q is ambiguous, because either the day or the month may come first; "+
			"write %s or %s", input, readings[0].Format(time.DateOnly), readings[1].Format(time.DateOnly))
	}

	parsed := readings[0]
	isDate := !strings.Contains(input, ":")
	if end && isDate {
		parsed = parsed.AddDate(0, 0, 1)
	}
	if end && parsed.After(signed.Never) {
		return signed.Never, nil
	}
	return parsed.UTC(), nil
}

const day = 24 * time.Hour

// FormatDuration formats a duration in a single unit, such as "3 days", "90 minutes" or "1.5 s".
func FormatDuration(d time.Duration) string {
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

// FormatOffset formats a clock offset in milliseconds with its sign, such as "+1.5 s".
func FormatOffset(ms int64) string {
	offset := time.Duration(ms) * time.Millisecond
	if ms < 0 {
		return "-" + FormatDuration(-offset)
	}
	return "+" + FormatDuration(offset)
}

// FormatElapsed formats how long somebody has waited or worked, such as "2 h 5 min".
func FormatElapsed(d time.Duration) string {
	switch {
	case d >= 2*day:
		return Plural(int(d/day), "day")
	case d >= time.Hour:
		return fmt.Sprintf("%d h %d min", d/time.Hour, d%time.Hour/time.Minute)
	case d >= time.Minute:
		return fmt.Sprintf("%d min", d/time.Minute)
	}
	return fmt.Sprintf("%d s", max(0, d/time.Second))
}

// ShellQuote quotes a text for a suggested command, if a shell might interpret it. The result has no backtick, because
// messages use those to mark where a command ends.
func ShellQuote(text string) string {
	isSpecial := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("@%+=:,./_-", r)
	}
	if !strings.ContainsFunc(text, isSpecial) && !strings.HasPrefix(text, "=") { // zsh expands =ls
		return text
	}
	return "'" + strings.NewReplacer("'", `'\''`, "`", `'$'\x60''`).Replace(text) + "'"
}
