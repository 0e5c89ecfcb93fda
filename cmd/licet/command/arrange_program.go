package command

import (
	"slices"
	"strings"
)

// programArgs is the last argument in the usage of a command that runs another program, such as `licet run`.
const programArgs = "PROGRAM..."

func (a *arranger) runsProgram() bool {
	return a.command != nil && strings.HasSuffix(a.command.ArgsUsage, programArgs)
}

// atProgramName reports whether the word just parsed is the program's name, without a -- before it.
func (a *arranger) atProgram() bool {
	return a.runsProgram() && len(a.words) == len(strings.Fields(a.command.ArgsUsage))
}

// checkFlagsAfterProgram rejects a line such as `licet run pool cad make --wait 1m`, where a flag could be meant for
// licet or for the program. Earlier releases treated all such flags as licet's.
func (a *arranger) afterProgram() error {
	t := a.readTail()
	// The first release required --user and --client, and its help put flags last. Such lines must keep working.
	user := slices.Contains(t.flags, "--user")
	client := slices.Contains(t.flags, "--client")
	switch {
	case t.help != "":
		return a.ambiguous(t.help)
	case user && client, (user || client) && t.last:
		return nil
	case t.unknown:
		return nil // parseFlag reports the unknown flag later
	case len(t.flags) > 0:
		return a.ambiguous(t.flags[0])
	case t.dashes > 0:
		return a.ambiguous("--")
	}
	return nil
}

// programTail describes the words after the program's name, up to a -- or the end of the line.
type tail struct {
	// licetFlags are the flags that licet knows, apart from helpFlag (--help or -h).
	flags   []string
	help    string
	unknown bool
	// flagsComeLast is true if no argument follows one of licet's flags.
	last bool
	// wordsBeforeDashes is -1 if there is no --.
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
