package noun

import (
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/licet/licet/fsm/signed"
)

// MaxExact is the largest number that the API accepts. JSON parsers that use floats are exact up to it.
const MaxExact = 1<<53 - 1

// Whole reads a whole number as people type it: 1000, also as 1,000, 1.000, 1 000 or 1'000.
func Whole(input string, minimum, maximum uint64) (uint64, error) {
	digits := Ungrouped(input)
	n, err := strconv.ParseUint(digits, 10, 64)
	if err != nil || n < minimum || n > maximum || digits[0] == '+' || len(digits) > 1 && digits[0] == '0' {
		return 0, fmt.Errorf("%.40q is not a whole number from %d to %d", input, minimum, maximum)
	}
	return n, nil
}

// Ungrouped removes the thousands separators from a number. It returns any other input unchanged.
func Ungrouped(input string) string {
	at := strings.IndexAny(input, ",.' ’\u00a0\u2009\u202f")
	if at < 1 || at > 3 || input[0] == '0' {
		return input
	}
	separator, _ := utf8.DecodeRuneInString(input[at:])
	groups := strings.Split(input, string(separator))
	for i, group := range groups {
		if !IsDigits(group) || i > 0 && len(group) != 3 {
			return input
		}
	}
	return strings.Join(groups, "")
}

// IsDigits reports whether a text has digits and nothing else.
func IsDigits(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }

// Time parses an RFC 3339 time or a date. If end is true, a date means the end of that day, and the
// result is at most [signed.Never], because people write 9999-12-31 for something that doesn't expire.
func Time(input string, end bool) (time.Time, error) {
	at, err := time.Parse(time.DateOnly, input)
	if err != nil {
		at, err = time.Parse(time.RFC3339, input)
	} else if end {
		at = at.AddDate(0, 0, 1)
	}
	if err != nil {
		return at, fmt.Errorf("%.40q is neither a date (2026-12-31) nor a time (2026-12-31T18:00:00Z)", input)
	}
	if end && at.After(signed.Never) {
		return signed.Never, nil
	}
	return at.UTC(), nil
}
