package command

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
)

// Arrange lets users write flags anywhere on the command line. urfave/cli stops parsing flags at the first positional
// argument, so the result has this order: global flags, command names, the command's flags, "--", and positional
// arguments. Unknown commands and flags are errors. --help becomes a call of the help command.
func Arrange(app *cli.App, args []string) ([]string, error) {
	a := &arranger{app: app, seen: map[string]bool{}}
	for a.rest = args; len(a.rest) > 0; {
		err := a.next()
		if errors.Is(err, errHelp) {
			return append([]string{"help", "--"}, a.typed...), nil
		}
		if err != nil {
			return nil, err
		}
	}
	if err := cmp.Or(a.applyAlias(), a.required()); err != nil {
		return nil, err
	}
	app.Metadata[spellingKey] = strings.Join(a.typed, " ")
	a.markOmitted()
	arranged := slices.Concat(a.global, a.path, a.local)
	if a.command != nil && len(a.command.Subcommands) == 0 {
		arranged = append(append(arranged, "--"), a.words...)
	}
	return arranged, nil
}

// errHelp stops the parser when it finds --help or -h.
var errHelp = errors.New("help")

// argParser reads a command line word by word, and sorts the words into command names, flags and arguments.
type arranger struct {
	app     *cli.App
	rest    []string
	command *cli.Command
	// path is the command's current name, and typedPath is its name as the user typed it.
	path, typed []string
	// alias is the old spelling that was typed, if any. aliasIncomplete is true until all its words have been read.
	alias      *Alias
	incomplete bool
	// Flags are stored as --name=value.
	global, local, words []string
	seen                 map[string]bool
	// flagWithoutValue is set if the line ends where a flag needs its value. afterDashes is true after "--".
	open  cli.Flag
	ended bool
}

// parseNext consumes the next word and, if it is a flag, its value.
func (a *arranger) next() error {
	word := a.rest[0]
	a.rest = a.rest[1:]
	switch {
	case word == "--":
		if len(a.rest) > 0 && a.command != nil && strings.HasSuffix(a.command.ArgsUsage, "...") {
			// What follows is the last argument, so those before it are complete.
			a.markOmitted()
		}
		a.words = append(a.words, a.rest...)
		a.rest = nil
		a.ended = true
		return nil
	case word == "--version" && a.command == nil:
		return a.word("version")
	case isFlag(word):
		return a.flag(word)
	}
	return a.word(word)
}

func isFlag(word string) bool { return strings.HasPrefix(word, "-") && word != "-" }

// commandName returns the name of the command parsed so far, for error messages.
func (a *arranger) name() string { return cmp.Or(strings.Join(a.path, " "), "licet") }

func (a *arranger) hint() string {
	return "`" + strings.Join(append([]string{"licet", "help"}, a.path...), " ") + "` shows how to use it."
}

// nextCommands returns the commands that the next word may name.
func (a *arranger) commands() []*cli.Command {
	if a.command != nil {
		return a.command.Subcommands
	}
	return a.app.Commands
}

// parseWord handles a word that is not a flag: a command name or a positional argument.
func (a *arranger) word(word string) error {
	if len(a.commands()) == 0 && !a.incomplete {
		a.words = append(a.words, word)
		if a.atProgram() {
			return a.afterProgram()
		}
		return nil
	}
	if a.followAlias(word) {
		return nil
	}
	if a.incomplete {
		return a.incompleteAlias()
	}
	c := commandNamed(a.commands(), word)
	if c == nil {
		return a.unknownCommand(word)
	}
	a.command = c
	a.path = append(a.path, c.Name)
	a.typed = append(a.typed, word)
	return nil
}

// Resolve finds the command that some words name, in its current or an old spelling.
func Resolve(app *cli.App, words ...string) (*cli.Command, error) {
	a, err := resolve(app, words)
	return a.command, err
}

func resolve(app *cli.App, words []string) (*arranger, error) {
	a := &arranger{app: app}
	for _, word := range words {
		if len(a.commands()) == 0 && !a.incomplete {
			return a, Usagef(a.hint(), "%s has no command %.40q", a.name(), word)
		}
		if err := a.word(word); err != nil {
			return a, err
		}
	}
	return a, nil
}

func (a *arranger) flag(word string) error {
	shown, value, hasValue := strings.Cut(word, "=")
	name := strings.TrimPrefix(strings.TrimPrefix(shown, "-"), "-")
	if name == "help" || name == "h" {
		return errHelp
	}
	flag, global := a.findTyped(shown)
	if flag == nil {
		return a.unknownFlag(shown, name)
	}
	canonical := flag.Names()[0]
	takes, many := kindOf(flag)
	switch {
	case a.seen[canonical] && !many:
		return Usagef(a.hint(), "%s: --%s is given twice", a.name(), canonical)
	case takes && !hasValue:
		if len(a.rest) == 0 {
			a.open = flag
			return Usagef(a.hint(), "%s: %s needs a value", a.name(), shown)
		}
		value = a.rest[0]
		a.rest = a.rest[1:]
	case !takes && !hasValue:
		value = "true"
	}
	a.seen[canonical] = true
	arranged := "--" + canonical + "=" + value
	if global {
		a.global = append(a.global, arranged)
	} else {
		a.local = append(a.local, arranged)
	}
	return nil
}

// checkRequiredFlags returns an error if a required flag is missing.
func (a *arranger) required() error {
	if a.command == nil {
		return nil
	}
	for _, f := range a.command.Flags {
		if r, ok := f.(cli.RequiredFlag); ok && r.IsRequired() && !a.seen[f.Names()[0]] {
			return Usagef(a.hint(), "%s: --%s is missing", a.name(), f.Names()[0])
		}
	}
	return nil
}

// findFlag looks for a flag among the command's flags, and then among the global ones.
func (a *arranger) find(name string) (flag cli.Flag, global bool) {
	if a.command != nil {
		if flag := flagNamed(a.command.Flags, name); flag != nil {
			return flag, false
		}
	}
	return flagNamed(a.app.Flags, name), true
}

// findDashedFlag is findFlag for a name with its dashes: one before a letter, two before a word.
func (a *arranger) findTyped(typed string) (flag cli.Flag, global bool) {
	name := strings.TrimPrefix(strings.TrimPrefix(typed, "-"), "-")
	if strings.HasPrefix(typed, "--") != (len(name) > 1) {
		return nil, false
	}
	return a.find(name)
}

func flagNamed(flags []cli.Flag, name string) cli.Flag {
	for _, f := range flags {
		for _, n := range f.Names() {
			if n == name {
				return f
			}
		}
	}
	return nil
}

// flagArity reports whether a flag takes a value, and whether it may be repeated.
func kindOf(f cli.Flag) (takes, many bool) {
	if d, ok := f.(cli.DocGenerationFlag); ok {
		takes = d.TakesValue()
	}
	if s, ok := f.(cli.DocGenerationSliceFlag); ok {
		many = s.IsSliceFlag()
	}
	return takes, many
}

func (a *arranger) unknownFlag(shown, name string) error {
	var names []string
	flags := a.app.Flags
	if a.command != nil {
		flags = append(append([]cli.Flag{}, a.command.Flags...), flags...)
	}
	for _, f := range flags {
		names = append(names, f.Names()[0])
	}
	hint := a.hint()
	if a.runsProgram() {
		hint = "If the flag is meant for the program, put -- before the program. " + hint
	}
	longerNames := slices.DeleteFunc(slices.Clone(names), func(full string) bool {
		return !strings.HasPrefix(full, name+"-")
	})
	if near := cmp.Or(strings.Join(longerNames, " or --"), nearest(name, names)); near != "" {
		return Usagef(hint, "%s has no flag %.40s; did you mean --%s?", a.name(), shown, near)
	}
	return Usagef(hint, "%s has no flag %.40s", a.name(), shown)
}

// Usagef returns an error for invalid usage (exit status 2). next tells the user what to do.
func Usagef(next, format string, args ...any) error {
	return &Failure{Exit: ExitUsage, Code: "usage", Detail: fmt.Sprintf(format, args...), Next: next}
}
