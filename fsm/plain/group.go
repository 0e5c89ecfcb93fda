package plain

import (
	"fmt"
	"strings"

	"github.com/licet/licet/fsm/signed"
)

// CheckGroup validates the name of a group (rule W2). Names come from directories, so they may have
// spaces and accents. Lists and flags are split at the signs that it rejects.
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
