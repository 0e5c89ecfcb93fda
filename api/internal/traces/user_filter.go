package traces

import (
	"bytes"
	"slices"

	"github.com/licet/licet/fsm/trail"
)

// UserFilter finds the entries in which a person may be a user, without decoding them. Unlike Search, it passes over
// longer logins: eng1 is not in a bulk request of eng10 to eng199.
type UserFilter struct {
	// Logins are the spellings of the person's login, in lower case.
	Logins  []string
	scratch []byte
}

// Passes is true for every entry that has the user, and for a few others.
func (f *UserFilter) Passes(entry *trail.Write) bool {
	f.scratch = appendInLowerCase(f.scratch[:0], entry)
	return slices.ContainsFunc(f.Logins, func(login string) bool { return hasLogin(f.scratch, []byte(login)) })
}

// hasLogin looks for a login in protobuf's encoding, where a string follows its length. The byte after a string may
// look like a letter, so only the length shows that the login ends there.
func hasLogin(encoded, login []byte) bool {
	if len(login) == 0 || len(login) >= 'A' {
		return bytes.Contains(encoded, login) // such a length may have been changed to lower case, or take two bytes
	}

	for from := 0; ; from++ {
		found := bytes.Index(encoded[from:], login)
		if found < 0 {
			return false
		}
		from += found
		end := from + len(login)
		// Early releases stored names with the spaces around them.
		mayBeWhole := from == 0 || int(encoded[from-1]) == len(login) || encoded[from-1] == ' '
		if mayBeWhole || end == len(encoded) || !isLetterOrDigit(encoded[end]) {
			return true
		}
	}
}

func isLetterOrDigit(c byte) bool { return 'a' <= c && c <= 'z' || '0' <= c && c <= '9' }

// lowerCase maps each byte to itself, except for A to Z.
var lowerCase = func() (table [256]byte) {
	for c := range table {
		table[c] = byte(c)
	}
	copy(table['A':], "abcdefghijklmnopqrstuvwxyz")
	return table
}()

func appendInLowerCase(to []byte, entry *trail.Write) []byte {
	to = append(append(to, entry.Body()...), entry.Outcome()...)
	for i, c := range to {
		to[i] = lowerCase[c]
	}
	return to
}
