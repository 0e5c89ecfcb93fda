// Package plain validates the texts and numbers that the state machine accepts. Programs can use it to
// check their input without linking the state machine. It is part of licet-seat, a small program for desktops,
// so it imports only the standard library and package signed. It is not a stable API.
//
// [CheckLine], [CheckNote] and [CheckGroup] validate one text each. They take the name of the field and its value, and
// their errors begin with that name. Other functions combine such checks:
//
//	err := errors.Join(
//		plain.CheckOptional(plain.CheckLine, "user", user),
//		plain.CheckList("groups", groups, plain.CheckGroup),
//	)
//
// All nodes must accept the same input (rule D1), so nothing here uses the Unicode tables, which change between
// versions of Go.
package plain

import (
	"fmt"
	"strings"

	"github.com/licet/licet/fsm/signed"
)

// The maximum lengths of a line and of a note, in bytes.
const (
	MaxLine = 254
	MaxNote = 500
)

// MaxSharedResources is the maximum size of a resource pool.
const MaxSharedResources = 10_000

// MaxListedSeats is the maximum size of a resource pool whose seats have names or values, or that has
// a seat out of service.
const MaxListedSeats = 1000

// CheckLine validates one line of text with 1 to MaxLine bytes. Any such text fits into a borrow token.
func CheckLine(field, text string) error {
	if len(text) > MaxLine {
		return fmt.Errorf("%s: %d bytes exceed the limit of %d", field, len(text), MaxLine)
	}
	return signed.CheckText(field, text, MaxLine)
}

// CheckNote validates a note: one line of printable UTF-8 with at most MaxNote bytes. A note may be empty.
func CheckNote(field, note string) error { return CheckText(field, note, MaxNote) }

// CheckText is CheckNote with another limit, in bytes.
func CheckText(field, note string, limit int) error {
	switch {
	case len(note) > limit:
		return fmt.Errorf("%s: %d bytes exceed the limit of %d", field, len(note), limit)
	case strings.ToValidUTF8(note, "") != note:
		return fmt.Errorf("%s: it is not UTF-8 text", field)
	}
	for _, r := range note {
		if Unprintable(r) {
			return fmt.Errorf("%s: it has the character %U, which is not printable; "+
				"write one line, with plain spaces", field, r)
		}
	}
	return nil
}

// CheckGroup validates the name of a group (rule W2). Names come from directories, so they may have spaces and accents.
// Lists and flags are split at commas, semicolons and equals signs, so a name may have none of them.
func CheckGroup(field, name string) error {
	switch {
	case signed.CheckName(field, name) == nil:
		return nil
	case name == "":
		return fmt.Errorf("%s: the value is missing", field)
	case strings.ContainsAny(name, ",;="):
		return fmt.Errorf("%s: %.80q is not a valid name for a group, because it has a comma, a semicolon or an "+
			"equals sign; use a plain name such as CAD Users", field, name)
	case len(name) > signed.MaxName:
		return fmt.Errorf("%s: a name of %d bytes is longer than %d", field, len(name), signed.MaxName)
	case strings.Trim(name, " ") != name, name[0] == '/', strings.Trim(name, ".") == "":
		return fmt.Errorf("%s: %q is not a valid name for a group; it must not start with a slash or a space, "+
			"end with a space, or have only dots", field, name)
	}
	return CheckNote(field, name)
}

// Unprintable reports whether r is a control or invisible character. It has its own list because
// the tables of package unicode change between Go versions.
func Unprintable(r rune) bool {
	switch {
	case r < ' ', 0x7f <= r && r <= 0xa0, r == 0xad:
		// Control characters, the no-break space and the soft hyphen.
		return true
	case 0x2000 <= r && r <= 0x200f, 0x2028 <= r && r <= 0x202f, 0x205f <= r && r <= 0x206f, r == 0x3000:
		// Spaces, joiners and direction marks would make different names look alike.
		return true
	case 0xd800 <= r && r <= 0xf8ff, r == 0xfeff, 0xfff0 <= r && r <= 0xffff:
		// Surrogates and private use, the byte order mark, and specials.
		return true
	}
	return r >= 0xe0000 // from the tag characters on
}

// Lower converts only ASCII letters to lower case, because Unicode tables differ between builds (rule D1).
func Lower(s string) string {
	for i := range len(s) {
		if 'A' <= s[i] && s[i] <= 'Z' {
			// Copy the string only now that it is known to have a capital, and convert the rest.
			b := []byte(s)
			for ; i < len(b); i++ {
				if 'A' <= b[i] && b[i] <= 'Z' {
					b[i] += 'a' - 'A'
				}
			}
			return string(b)
		}
	}
	return s
}

// MaxTokenPools is the maximum number of pools in a client token's scope.
const MaxTokenPools = 64

// MaxPoolsAtOnce is how many pools one request can create or change (rule P12).
const MaxPoolsAtOnce = 200

// MaxConfigured is how many objects of each kind one change of the configuration can define (rule G1).
const MaxConfigured = 10_000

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

// ShortHostName returns a host's name without its domain.
func ShortHostName(machine string) string {
	short, _, _ := strings.Cut(machine, ".")
	if strings.Trim(short, "0123456789") == "" {
		return machine // an IPv4 address has no domain
	}
	return short
}
