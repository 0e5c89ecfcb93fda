package command

import (
	"slices"
	"strings"
)

// programArgs ends the arguments of a command that runs another program.
const programArgs = "PROGRAM..."

func (a *arranger) runsProgram() bool {
	return a.command != nil && strings.HasSuffix(a.command.ArgsUsage, programArgs)
}

// atProgram reports whether the last word has named the program, without a -- before it.
func (a *arranger) atProgram() bool {
	return a.runsProgram() && len(a.words) == len(strings.Fields(a.command.ArgsUsage))
}

// afterProgram refuses flags after the program's name that may be the program's. The releases took
// them all for licet's.
func (a *arranger) afterProgram() error {
	t := a.readTail()
	// The first release needed --user and --client, and its help put flags last.
	user := slices.Contains(t.flags, "--user")
	client := slices.Contains(t.flags, "--client")
	switch {
	case t.help != "":
		return a.ambiguous(t.help)
	case user && client, (user || client) && t.last:
		return nil
	case t.unknown:
		return nil // it is refused when its turn comes
	case len(t.flags) > 0:
		return a.ambiguous(t.flags[0])
	case t.dashes > 0:
		return a.ambiguous("--")
	}
	return nil
}

// tail describes the words between the program's name and a --, or the end.
type tail struct {
	// flags are those that licet has, apart from help. unknown is true if there are others.
	flags   []string
	help    string
	unknown bool
	// last is true if no argument follows one of licet's flags.
	last bool
	// dashes is the number of words before the --, or -1 if there is none.
	dashes int
}

func (a *arranger) readTail() tail {
	t := tail{last: true, dashes: -1}
	for i := 0; i < len(a.rest) && t.dashes < 0; i++ {
		word := a.rest[i]
		shown, _, hasValue := strings.Cut(word, "=")
		flag, _ := a.findTyped(shown)
		switch {
		case word == "--":
			t.dashes = i
		case !isFlag(word):
			t.last = len(t.flags) == 0
		case shown == "--help", shown == "-h":
			t.help = shown
		case flag == nil:
			t.unknown = true
		default:
			t.flags = append(t.flags, shown)
			if takes, _ := kindOf(flag); takes && !hasValue {
				i++
			}
		}
	}
	return t
}

func (a *arranger) ambiguous(word string) error {
	program := a.words[len(a.words)-1]
	return Usagef("Write licet's flags first, then --, and then the program with its arguments.",
		"%s: %s could be meant for licet or for %.200s, so the program needs a -- before it", a.name(), word, program)
}
