package request

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/input/names"
)

// Check validates a text. Its error begins with the name of the field.
type Check = func(field, text string) error

// Normalised wraps check so that it validates the normalised form of a name.
func Normalised(check func(field, name string) error) func(field, text string) error {
	return func(field, text string) error { return check(field, names.Person(text)) }
}

// NumberUpTo returns a check for a whole number from 1 to maximum.
func NumberUpTo(maximum uint64) Check {
	return func(field, text string) error {
		if _, err := ParseUint(text, 1, maximum); err != nil {
			return errors.New(field + ": " + err.Error())
		}
		return nil
	}
}

// OneOf returns a check that accepts only the given words.
func OneOf(words []string) func(field, text string) error {
	return func(field, text string) error {
		if !slices.Contains(words, text) {
			return fmt.Errorf("%s: %.40q is not one of %v", field, text, words)
		}
		return nil
	}
}

// WithClippedError shortens the error of a check that may quote a long input.
func WithClippedError(check Check) Check {
	return func(field, text string) error {
		if err := check(field, text); err != nil {
			return errors.New(ClipError(err))
		}
		return nil
	}
}

// maxNodeID is the maximum length of a node id, in bytes.
const maxNodeID = 63

// CheckNodeID validates a node id. It may contain a-z, 0-9 and hyphens, but may not start with a
// hyphen.
func CheckNodeID(field, id string) error {
	if id == "" || len(id) > maxNodeID {
		return fmt.Errorf("%s: it has %d bytes, but must have 1 to %d", field, len(id), maxNodeID)
	}
	for i := range len(id) {
		c := id[i]
		isLetter := 'a' <= c && c <= 'z'
		isDigit := '0' <= c && c <= '9'
		isLaterHyphen := c == '-' && i > 0
		if !isLetter && !isDigit && !isLaterHyphen {
			return fmt.Errorf("%s: %q is not a node id; use a-z, 0-9 and hyphens, and don't start with a hyphen",
				field, id)
		}
	}
	return nil
}

// CheckGroup validates the name of a group as it was typed.
func CheckGroup(field, name string) error {
	return plain.CheckGroup(field, names.Person(name))
}

// CheckHost validates a host name both as typed and as normalised, because normalising can leave it empty.
func CheckHost(field, name string) error {
	return cmp.Or(plain.CheckLine(field, name), plain.CheckLine(field, names.Machine(name)))
}

// CheckAreas validates a comma-separated list of areas.
func CheckAreas(field, text string) error {
	areas := strings.Split(text, ",")
	if len(areas) > signed.MaxAreas {
		return fmt.Errorf("%s: %d entries exceed the limit of %d", field, len(areas), signed.MaxAreas)
	}
	for _, area := range areas {
		if err := signed.CheckName(field, area); err != nil {
			return err
		}
	}
	return nil
}

// CheckWord validates an identifier such as the kind of a command or a problem code.
func CheckWord(field, text string) error {
	hasOtherCharacters := strings.Trim(text, "abcdefghijklmnopqrstuvwxyz_") != ""
	if text == "" || len(text) > 64 || hasOtherCharacters || text[0] == '_' {
		return fmt.Errorf("%s: it must be 1 to 64 lower-case letters or underscores, starting with a letter", field)
	}
	return nil
}

// maxWordListBytes bounds a list of words with commas, in bytes.
const maxWordListBytes = 1000

// CheckWords validates a comma-separated list of the identifiers that CheckWord accepts.
func CheckWords(field, text string) error {
	if len(text) > maxWordListBytes {
		return fmt.Errorf("%s: %d bytes exceed the limit of %d", field, len(text), maxWordListBytes)
	}
	for word := range strings.SplitSeq(text, ",") {
		if err := CheckWord(field, word); err != nil {
			return err
		}
	}
	return nil
}

// CheckRequestID validates the request id of a write.
func CheckRequestID(field, text string) error {
	if err := trail.CheckRequestID(text); err != nil {
		return fmt.Errorf("%s: %w", field, err)
	}
	return nil
}
