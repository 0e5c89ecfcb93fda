package command

import "strings"

// Omitted is the value of an optional first argument that the user left out, such as the pool in `licet checkout
// cad`. It is a NUL byte rather than "", so that an empty shell variable is still an error.
const Omitted = "\x00"

// markOmitted inserts OmittedArg if the command's first argument is optional, and only one argument has been parsed.
func (a *arranger) markOmitted() {
	if a.command != nil && len(a.words) == 1 && optionalFirst(strings.Fields(a.command.ArgsUsage)) {
		a.words = []string{Omitted, a.words[0]}
	}
}

// optionalFirst reports whether the first argument is optional although the second is not.
func optionalFirst(args []string) bool {
	return len(args) > 1 && args[0][0] == '[' && args[1][0] != '['
}
