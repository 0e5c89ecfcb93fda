package signed

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// This file has the checks of single fields, which contracts share with other documents.

// MaxName is the maximum length of the name of a contract, instance, area, product or actor, in
// bytes.
const MaxName = 64

// CheckName validates a name. It must have 1 to MaxName characters from A-Z a-z 0-9 . _ - and start
// with a letter or digit. Errors begin with the field's name.
func CheckName(field, name string) error {
	if name == "" {
		return fmt.Errorf("%s: the value is missing", field)
	}
	if len(name) > MaxName {
		return fmt.Errorf("%s: a name of %d bytes is longer than %d", field, len(name), MaxName)
	}
	for i := range len(name) {
		c := name[i]
		alphanumeric := 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
		if alphanumeric {
			continue
		}
		if i == 0 || !strings.ContainsRune("._-", rune(c)) {
			return fmt.Errorf("%s: %q is not a valid name "+
				"(letters a to z without accents, digits, then also . _ -; no spaces)", field, name)
		}
	}
	return nil
}

// CheckEmail validates an e-mail address of at most 254 bytes. It is stricter than RFC 5322 and
// allows no quoting, comments or spaces.
func CheckEmail(field, address string) error {
	if !isEmail(address) {
		return fmt.Errorf("%s: %.80q is not an e-mail address", field, address)
	}
	return nil
}

func isEmail(address string) bool {
	const maxLocalBytes, maxAddressBytes = 64, 254
	local, domain, hasAt := strings.Cut(address, "@")
	switch {
	case !hasAt, local == "", domain == "":
		return false
	case len(local) > maxLocalBytes, len(address) > maxAddressBytes, !utf8.ValidString(address):
		return false
	case strings.HasPrefix(domain, "."), strings.HasSuffix(domain, "."), strings.Contains(domain, ".."):
		return false
	}
	isForbidden := func(r rune) bool {
		return !printable(r) || strings.ContainsRune(` @",;:<>()[]\`, r)
	}
	return !strings.ContainsFunc(local, isForbidden) && !strings.ContainsFunc(domain, isForbidden)
}

// CheckText returns an error if text is blank, is invalid UTF-8, contains control characters, or is
// longer than limit characters.
func CheckText(field, text string, limit int) error {
	switch {
	case strings.TrimSpace(text) == "":
		return fmt.Errorf("%s: the value is missing", field)
	case !utf8.ValidString(text) || strings.ContainsFunc(text, unicode.IsControl):
		return fmt.Errorf("%s: it contains unprintable characters", field)
	case utf8.RuneCountInString(text) > limit:
		return fmt.Errorf("%s: %d characters exceed the limit of %d", field, utf8.RuneCountInString(text), limit)
	}
	return nil
}

// checkTime requires UTC, whole seconds and a year from 1970 to 9900. RFC 3339 allows only
// four-digit years.
func checkTime(field string, t time.Time) error {
	switch {
	case t.IsZero():
		return fmt.Errorf("%s: the value is missing", field)
	case t.Location() != time.UTC || t.Nanosecond() != 0:
		return fmt.Errorf("%s: %s is not in UTC and whole seconds", field, t.Format(time.RFC3339Nano))
	case t.Year() < 1970 || t.Year() > 9900:
		return fmt.Errorf("%s: the year %d is not between 1970 and 9900", field, t.Year())
	}
	return nil
}

func checkMax(field string, n, limit uint64) error {
	return errorIf(n > limit, "%s: %d is more than %d", field, n, limit)
}

// errorIf returns the formatted error if failed is true, and otherwise nil. It lets a list of checks include a
// condition.
func errorIf(failed bool, format string, args ...any) error {
	if failed {
		return fmt.Errorf(format, args...)
	}
	return nil
}

// checkEach checks the entries of a map in the order of their names.
func checkEach[V any](entries map[string]V, check func(name string, value V) error) error {
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		errs = append(errs, check(name, entries[name]))
	}
	return errors.Join(errs...)
}

func checkNames[V any](field string, entries map[string]V) error {
	return checkEach(entries, func(name string, _ V) error { return CheckName(field, name) })
}

func checkQuantities(field string, quantities map[string]uint64) error {
	return checkEach(quantities, func(name string, n uint64) error {
		return errors.Join(CheckName(field, name), checkMax(field+"."+name, n, MaxQuantity))
	})
}

// checkOptionalTime is like checkTime, but accepts nil.
func checkOptionalTime(field string, t *time.Time) error {
	if t == nil {
		return nil
	}
	return checkTime(field, *t)
}
