package command

import (
	"slices"
	"strings"
)

// programArgs is the last argument in the usage of a command that runs another program, such as `licet run`.
const programArgs = "PROGRAM..."

func (a *argParser) runsProgram() bool {
	return a.command != nil && strings.HasSuffix(a.command.ArgsUsage, programArgs)
}

// atProgramName reports whether the word just parsed is the program's name, without a -- before it.
func (a *argParser) atProgramName() bool {
	return a.runsProgram() && len(a.positional) == len(strings.Fields(a.command.ArgsUsage))
}

// checkFlagsAfterProgram rejects a line such as `licet run pool cad make --wait 1m`, where a flag could be meant for
// licet or for the program. Earlier releases treated all such flags as licet's.
func (a *argParser) checkFlagsAfterProgram() error {
	tail := a.scanProgramTail()
	// The first release required --user and --client, and its help put flags last. Such lines must keep working.
	hasUser := slices.Contains(tail.licetFlags, "--user")
	hasClient := slices.Contains(tail.licetFlags, "--client")
	hasEither := hasUser || hasClient
	switch {
	case tail.helpFlag != "":
		return a.ambiguousFlagError(tail.helpFlag)
	case hasUser && hasClient, hasEither && tail.flagsComeLast:
		return nil
	case tail.hasUnknownFlag:
		return nil // parseFlag reports the unknown flag later
	case len(tail.licetFlags) > 0:
		return a.ambiguousFlagError(tail.licetFlags[0])
	case tail.wordsBeforeDashes > 0:
		return a.ambiguousFlagError("--")
	}
	return nil
}

// programTail describes the words after the program's name, up to a -- or the end of the line.
type programTail struct {
	// licetFlags are the flags that licet knows, apart from helpFlag (--help or -h).
	licetFlags     []string
	helpFlag       string
	hasUnknownFlag bool
	// flagsComeLast is true if no argument follows one of licet's flags.
	flagsComeLast bool
	// wordsBeforeDashes is -1 if there is no --.
	wordsBeforeDashes int
}

// scanProgramTail classifies the words after the program's name, without consuming them.
func (a *argParser) scanProgramTail() programTail {
	tail := programTail{flagsComeLast: true, wordsBeforeDashes: -1}
	for i := 0; i < len(a.remaining) && tail.wordsBeforeDashes < 0; i++ {
		word := a.remaining[i]
		dashedName, _, hasValue := strings.Cut(word, "=")
		flag, _ := a.findDashedFlag(dashedName)
		switch {
		case word == "--":
			tail.wordsBeforeDashes = i
		case !isFlag(word):
			tail.flagsComeLast = len(tail.licetFlags) == 0
		case dashedName == "--help", dashedName == "-h":
			tail.helpFlag = dashedName
		case flag == nil:
			tail.hasUnknownFlag = true
		default:
			tail.licetFlags = append(tail.licetFlags, dashedName)
			if takesValue, _ := flagArity(flag); takesValue && !hasValue {
				i++ // skip the flag's value
			}
		}
	}
	return tail
}

func (a *argParser) ambiguousFlagError(word string) error {
	program := a.positional[len(a.positional)-1]
	return Usagef(
		"Write licet's flags first, then --, and then the program with its arguments.",
		"%s: %s could be meant for licet or for %.200s, so the program needs a -- before it",
		a.commandName(),
		word,
		program,
	)
}
