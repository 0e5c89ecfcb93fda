package command

import "strings"

// OmittedArg is the value of an optional first argument that the user left out, such as the pool in `licet checkout
// cad`. It is a NUL byte rather than "", so that an empty shell variable is still an error.
const OmittedArg = "\x00"

// markOmitted inserts OmittedArg if the command's first argument is optional, and only one argument has been parsed.
func (a *argParser) markOmitted() {
	if a.command != nil && len(a.positional) == 1 && hasOptionalFirstArg(strings.Fields(a.command.ArgsUsage)) {
		a.positional = []string{OmittedArg, a.positional[0]}
	}
}

// hasOptionalFirstArg reports whether the first argument is optional although the second is not.
func hasOptionalFirstArg(args []string) bool {
	return len(args) > 1 && args[0][0] == '[' && args[1][0] != '['
}
