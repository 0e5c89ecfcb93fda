package plain

import "fmt"

// MaxEntries is the maximum length of a list that CheckList accepts, such as the users of a pool's reservation.
const MaxEntries = 1000

// CheckList is like CheckEach, but also rejects a list with more than MaxEntries entries.
func CheckList(field string, list []string, check func(field, entry string) error) error {
	if len(list) > MaxEntries {
		return fmt.Errorf("%s: %d entries exceed the limit of %d", field, len(list), MaxEntries)
	}
	return CheckEach(field, list, check)
}

// CheckEach calls check for each entry of a list, and returns the first error.
func CheckEach(field string, list []string, check func(field, entry string) error) error {
	for _, entry := range list {
		if err := check(field, entry); err != nil {
			return err
		}
	}
	return nil
}

// CheckRange returns an error unless n is between minimum and maximum, inclusive.
func CheckRange(field string, n, minimum, maximum uint64) error {
	if n < minimum || n > maximum {
		return fmt.Errorf("%s: %d is not between %d and %d", field, n, minimum, maximum)
	}
	return nil
}

// ErrorIf returns the formatted error if failed is true, and otherwise nil. It lets a list of checks include a
// condition.
func ErrorIf(failed bool, format string, args ...any) error {
	if failed {
		return fmt.Errorf(format, args...)
	}
	return nil
}

// CheckOptional validates a text with check, unless the text is empty.
func CheckOptional(check func(field, text string) error, field, text string) error {
	if text == "" {
		return nil
	}
	return check(field, text)
}
