package humanize

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
)

// MaxSafeInteger is the largest number that the API accepts. JSON parsers that use floats are exact up to it.
const MaxSafeInteger = 1<<53 - 1

// ParseUint reads a whole number as people type it: 1000, also as 1,000, 1.000, 1 000 or 1'000.
func ParseUint(input string, minimum, maximum uint64) (uint64, error) {
	digits := StripSeparators(input)
	n, err := strconv.ParseUint(digits, 10, 64)
	hasSign := strings.HasPrefix(digits, "+")
	hasLeadingZero := len(digits) > 1 && digits[0] == '0'
	if err != nil || n < minimum || n > maximum || hasSign || hasLeadingZero {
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
		hasValidSize := i == 0 || len(group) == groupSize
		if !IsDigits(group) || !hasValidSize {
			return input
		}
	}
	return strings.Join(groups, "")
}

// IsDigits reports whether a text has digits and nothing else.
func IsDigits(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }

// FormatUint formats a number in decimal digits, without separators.
func FormatUint(n uint64) string { return strconv.FormatUint(n, 10) }
