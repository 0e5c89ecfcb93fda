package command

import (
	"cmp"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/internal/humanize"
)

// Arrange lets users write flags anywhere on the command line. urfave/cli stops parsing flags at the first positional
// argument, so the result has this order: global flags, command names, the command's flags, "--", and positional
// arguments. Unknown commands and flags are errors. --help becomes a call of the help command.
func Arrange(app *cli.App, args []string) ([]string, error) {
	parser := &argParser{app: app, line: args, remaining: args, seenFlags: map[string]bool{}}
	for len(parser.remaining) > 0 {
		err := parser.parseNext()
		if errors.Is(err, errHelp) {
			return append([]string{"help", "--"}, parser.path...), nil
		}
		if err != nil {
			return nil, err
		}
	}
	if err := cmp.Or(parser.checkDashes(), parser.checkRequiredFlags()); err != nil {
		return nil, err
	}
	app.Metadata[calledKey] = parser.command
	parser.markOmitted() // inserts a placeholder if the user has left out an optional first argument
	arranged := slices.Concat(parser.globalFlags, parser.path, parser.commandFlags)
	if parser.command != nil && len(parser.command.Subcommands) == 0 {
		return slices.Concat(arranged, []string{"--"}, parser.positional), nil
	}
	return arranged, nil
}

// errHelp stops the parser when it finds --help or -h.
var errHelp = errors.New("help")

// argParser reads a command line word by word, and sorts the words into command names, flags and arguments.
type argParser struct {
	app *cli.App
	// line is the whole command line, and remaining is the part that has not been read yet.
	line, remaining []string
	// command is nil until the first command name has been read. path is its whole name.
	command *cli.Command
	path    []string
	// positions has the index in line of each positional argument before "--".
	positions []int
	// Flags are stored as --name=value.
	globalFlags, commandFlags, positional []string
	seenFlags                             map[string]bool
	// flagWithoutValue is set if the line ends where a flag needs its value. afterDashes is true after "--".
	flagWithoutValue cli.Flag
	afterDashes      bool
}

// parseNext consumes the next word and, if it is a flag, its value.
func (a *argParser) parseNext() error {
	word := a.remaining[0]
	a.remaining = a.remaining[1:]
	switch {
	case word == "--":
		if len(a.remaining) > 0 && a.command != nil && strings.HasSuffix(a.command.ArgsUsage, "...") {
			// The words after "--" all belong to the last, repeatable argument, as in `licet run cad -- make all`.
			// Check for an omitted first argument (here, the pool) now, before these words hide that it is missing.
			a.markOmitted()
		}
		a.positional = append(a.positional, a.remaining...)
		a.remaining = nil
		a.afterDashes = true
		return nil
	case word == "--version" && a.command == nil:
		return a.parseWord("version")
	case isFlag(word):
		return a.parseFlag(word)
	}
	return a.parseWord(word)
}

func isFlag(word string) bool { return strings.HasPrefix(word, "-") && word != "-" }

func (a *argParser) commandName() string { return cmp.Or(strings.Join(a.path, " "), "licet") }

// lacks begins an error about an unknown command or flag. Errors follow "licet: ", so it doesn't repeat that name.
func (a *argParser) lacks() string {
	if len(a.path) == 0 {
		return "there is no"
	}
	return a.commandName() + " has no"
}

// usagef returns a usage error that names the command, if there is one yet.
func (a *argParser) usagef(format string, args ...any) error {
	return Usagef(a.helpHint(), humanize.JoinNonEmpty(": ", strings.Join(a.path, " "), format), args...)
}

func (a *argParser) helpHint() string {
	return "`" + strings.Join(append([]string{"licet", "help"}, a.path...), " ") + "` shows how to use it."
}

// nextCommands returns the commands that the next word may name.
func (a *argParser) nextCommands() []*cli.Command {
	if a.command != nil {
		return a.command.Subcommands
	}
	return a.app.Commands
}

func (a *argParser) commandIsComplete() bool { return len(a.nextCommands()) == 0 }

// parseWord handles a word that is not a flag: a command name or a positional argument.
func (a *argParser) parseWord(word string) error {
	if a.commandIsComplete() {
		a.positional = append(a.positional, word)
		a.positions = append(a.positions, len(a.line)-len(a.remaining)-1)
		if a.runsProgram() && len(a.positional) == len(strings.Fields(a.command.ArgsUsage)) {
			return a.checkDashes() // the rest of the line is the program's
		}
		return nil
	}
	if words := a.expandShorthand(word); words != nil {
		return a.parseWords(words)
	}
	c := commandNamed(a.nextCommands(), word)
	if c == nil {
		return a.unknownCommandError(word)
	}
	a.command = c
	a.path = append(a.path, c.Name)
	return nil
}

// shorthands are words that stand for a command. A shorthand is replaced before anything sees it, so the help and the
// output are those of the full name.
var shorthands = map[string][]string{
	// People know these from other programs.
	"ls": {"list"}, "whoami": {"token", "self"},
	// The Kubernetes jobs that users have applied from the files of 0.9.0 call these, also with a newer image.
	"backup": {"cluster", "backup"}, "restore": {"cluster", "restore"},
}

// expandShorthand returns the words that a shorthand stands for, or nil if they name no command at this place.
func (a *argParser) expandShorthand(word string) []string {
	words := shorthands[word]
	if words == nil || Find(a.app, slices.Concat(a.path, words)...) == nil {
		return nil
	}
	return words
}

func (a *argParser) parseWords(words []string) error {
	for _, word := range words {
		if err := a.parseWord(word); err != nil {
			return err
		}
	}
	return nil
}

// ResolveCommand finds the command that some words name, which may be shorthands.
func ResolveCommand(app *cli.App, words ...string) (*cli.Command, error) {
	a, err := parseCommandPath(app, words)
	return a.command, err
}

func parseCommandPath(app *cli.App, words []string) (*argParser, error) {
	parser := &argParser{app: app}
	for _, word := range words {
		if parser.commandIsComplete() {
			return parser, Usagef(parser.helpHint(), "%s has no command %.40q", parser.commandName(), word)
		}
		if err := parser.parseWord(word); err != nil {
			return parser, err
		}
	}
	return parser, nil
}

// parseFlag stores a flag as --name=value. If the flag needs a value and has no "=", it consumes the next word too.
func (a *argParser) parseFlag(word string) error {
	dashedName, value, hasValue := strings.Cut(word, "=")
	name := strings.TrimPrefix(strings.TrimPrefix(dashedName, "-"), "-")
	if name == "help" || name == "h" {
		return errHelp
	}
	flag, global := a.findDashedFlag(dashedName)
	if flag == nil {
		return a.unknownFlagError(dashedName, name)
	}
	canonical := flag.Names()[0]
	takesValue, repeatable := flagArity(flag)
	switch {
	case a.seenFlags[canonical] && !repeatable:
		return a.usagef("--%s is given twice", canonical)
	case takesValue && !hasValue:
		if len(a.remaining) == 0 {
			a.flagWithoutValue = flag
			return a.usagef("%s needs a value", dashedName)
		}
		value = a.remaining[0]
		a.remaining = a.remaining[1:]
	case !takesValue && !hasValue:
		value = "true"
	}
	a.seenFlags[canonical] = true
	arranged := "--" + canonical + "=" + value
	if global {
		a.globalFlags = append(a.globalFlags, arranged)
	} else {
		a.commandFlags = append(a.commandFlags, arranged)
	}
	return nil
}

func (a *argParser) checkRequiredFlags() error {
	if a.command == nil {
		return nil
	}
	for _, f := range a.command.Flags {
		if r, ok := f.(cli.RequiredFlag); ok && r.IsRequired() && !a.seenFlags[f.Names()[0]] {
			return a.usagef("--%s is missing", f.Names()[0])
		}
	}
	return nil
}

// findFlag looks for a flag among the command's flags, and then among the global ones.
func (a *argParser) findFlag(name string) (flag cli.Flag, global bool) {
	if a.command != nil {
		if flag := flagNamed(a.command.Flags, name); flag != nil {
			return flag, false
		}
	}
	return flagNamed(a.app.Flags, name), true
}

// findDashedFlag is findFlag for a name with its dashes: one before a letter, two before a word.
func (a *argParser) findDashedFlag(typed string) (flag cli.Flag, global bool) {
	name := strings.TrimPrefix(strings.TrimPrefix(typed, "-"), "-")
	if strings.HasPrefix(typed, "--") != (len(name) > 1) {
		return nil, false
	}
	return a.findFlag(name)
}

func flagNamed(flags []cli.Flag, name string) cli.Flag {
	for _, f := range flags {
		if slices.Contains(f.Names(), name) {
			return f
		}
	}
	return nil
}

// allFlags returns the command's flags, followed by the global ones.
func (a *argParser) allFlags() []cli.Flag {
	if a.command == nil {
		return a.app.Flags
	}
	return slices.Concat(a.command.Flags, a.app.Flags)
}

func flagArity(f cli.Flag) (takesValue, repeatable bool) {
	if d, ok := f.(cli.DocGenerationFlag); ok {
		takesValue = d.TakesValue()
	}
	if s, ok := f.(cli.DocGenerationSliceFlag); ok {
		repeatable = s.IsSliceFlag()
	}
	return takesValue, repeatable
}

// unknownFlagError suggests the flags that begin with the unknown name, or else the flag with the closest spelling.
func (a *argParser) unknownFlagError(dashedName, name string) error {
	var names, longerNames []string
	for _, f := range a.allFlags() {
		full := f.Names()[0]
		names = append(names, full)
		if strings.HasPrefix(full, name+"-") {
			longerNames = append(longerNames, full)
		}
	}
	hint := a.helpHint()
	if a.lacksDashes() && !slices.Contains(a.remaining, "--") {
		hint = a.adviceOnDashes()
	} else if a.runsProgram() {
		hint = "If the flag is meant for the program, put -- before the program. " + hint
	}
	if guess := cmp.Or(strings.Join(longerNames, " or --"), closestName(name, names)); guess != "" {
		return Usagef(hint, "%s flag %.40s; did you mean --%s?", a.lacks(), dashedName, guess)
	}
	return Usagef(hint, "%s flag %.40s", a.lacks(), dashedName)
}

// programArgs is the last argument in the usage of a command that runs another program, such as `licet run`.
const programArgs = "PROGRAM..."

func (a *argParser) runsProgram() bool {
	return a.command != nil && strings.HasSuffix(a.command.ArgsUsage, programArgs)
}

// lacksDashes reports whether the line may have named a program, although no -- has come yet.
func (a *argParser) lacksDashes() bool {
	return a.runsProgram() && !a.afterDashes && len(a.positional) > 1
}

// checkDashes rejects a program without a -- before it. In `licet run cad make all`, both make and all could be the
// program, and a flag could be meant for licet or for the program.
func (a *argParser) checkDashes() error {
	if !a.lacksDashes() {
		return nil
	}
	return Usagef(a.adviceOnDashes(), "%s: the program needs a -- before it", a.commandName())
}

// adviceOnDashes shows the command line with -- before the argument that is most likely the program: the third if the
// first two can be a pool and a product, and otherwise the second.
func (a *argParser) adviceOnDashes() string {
	isProgram := func(word string) bool {
		_, err := exec.LookPath(word)
		return err == nil || strings.ContainsAny(word, `/\`)
	}
	at := a.positions[1]
	if len(a.positional) > 2 && !isProgram(a.positional[1]) {
		at = a.positions[2]
	}

	words := []string{cmp.Or(programOf(a.app).Name, "licet")}
	for _, word := range slices.Concat(a.line[:at], []string{"--"}, a.line[at:]) {
		words = append(words, humanize.ShellQuote(word))
	}
	corrected := "`" + strings.Join(words, " ") + "`"
	return fmt.Sprintf("If %.200s is the program, run %s. Flags after -- go to the program.", a.line[at], corrected)
}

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
