// Package command is the framework for licet's commands, built on urfave/cli. It handles arguments and flags, the API
// client, output, files, errors and exit codes. A [Verb] defines a command, and a [Session] is one run of it.
// It is not a stable API.
package command

import (
	"cmp"
	"context"
	"errors"
	"io"
	"runtime"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/internal/humanize"
)

// Streams holds the standard streams and the environment of a run. Tests supply their own.
type Streams struct {
	In       io.Reader
	Out, Err io.Writer
	// Environ has the environment as "NAME=value".
	Environ []string
}

// Getenv returns the last value that the environment has for a name, without a line end.
func (s Streams) Getenv(name string) string {
	value := ""
	for _, entry := range s.Environ {
		key, text, ok := strings.Cut(entry, "=")
		if ok && (key == name || runtime.GOOS == "windows" && strings.EqualFold(key, name)) {
			value = text
		}
	}
	return strings.TrimRight(value, "\r\n")
}

// Program describes an executable, licet or licet-seat: its commands and their shared settings.
type Program struct {
	// Name and Usage are the first line of the help. They default to licet's.
	Name, Usage string
	Version     string
	// Desktop is true for licet-seat, which doesn't default to nodes on localhost, and records the seats that it
	// holds.
	Desktop bool
	// Roles are the role names that shell completion suggests.
	Roles []string
	// Commands are the constructors of the top-level commands, in the order of the help. Each run builds its own
	// commands, because urfave/cli stores state in them.
	Commands []func() *cli.Command
	// Examples has command lines for the help, each with a comment above it.
	Examples string
	// Login returns what `licet login` has saved, or nil. Programs without that command leave it nil.
	Login func(*Session) (*Login, error)
	// RunOrWatch wraps every command's Run to implement --watch. If it is nil, commands run once.
	RunOrWatch func(s *Session, run func(*Session) error) error
}

// Run executes a command line, whose first word is the program's name, and returns the exit code. It may be called
// concurrently.
func (p Program) Run(ctx context.Context, args []string, streams Streams) int {
	if len(args) == 0 {
		args = []string{"licet"}
	}
	if streams.Supervised() {
		disableCoreDumps()
	}
	app := p.App(streams)
	arranged, err := Arrange(app, args[1:]) // puts flags and arguments into the order that urfave/cli needs
	if err == nil {
		err = app.RunContext(ctx, append([]string{"licet"}, arranged...))
	}
	if err == nil {
		return ExitOK
	}
	if programExit, ok := errors.AsType[ProgramExit](err); ok {
		return programExit.Code
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		explainInterruption(err)
	}
	asJSON := wantsJSON(args, streams)
	if !asJSON {
		adviseOnCommandLine(app, err)
	}
	var message strings.Builder
	code := printError(err, asJSON, streams.screenFor(streams.Err), &message)
	text := p.adaptText(app, message.String())
	if IsJournal(streams.Err) {
		text = WithPriority(PriorityError, text)
	}
	_, _ = io.WriteString(streams.Err, text) // a failure here can't be reported
	return streams.ExitStatus(code)
}

// The prefixes that give a line its priority in systemd's journal, as in sd-daemon(3).
const (
	PriorityError   = "<3>"
	PriorityWarning = "<4>"
)

// WithPriority puts a priority before each line of a text.
func WithPriority(priority, text string) string {
	return priority + strings.Join(slices.Collect(strings.Lines(text)), priority)
}

// adaptText rewrites a help text or an error that was written for licet, so that it names this program wherever it
// mentions one of this program's commands.
func (p Program) adaptText(app *cli.App, text string) string {
	if p.Name == "" {
		return text // this program is licet
	}
	var pairs []string // each old text is followed by its replacement
	if p.Desktop {
		// licet-seat gets its token from a connection file, has neither default endpoints nor a login, and has `mine`
		// as a top-level command.
		pairs = []string{
			adviceOnToken, "Ask your license administrator for a new connection file.",
			", or else " + defaultEndpoints, "",
			"your login or ", "the ",
			"licet lease mine", p.Name + " mine",
		}
	}
	// Replace "licet" only before certain words, so that commands which only licet has keep their names.
	nextWords := append(commandNames(app.Commands),
		"COMMAND", // the usage line
		"- ",      // the help's title
	)
	for _, word := range nextWords {
		pairs = append(pairs, "licet "+word, p.Name+" "+word)
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// App builds the urfave/cli application for one run.
func (p Program) App(streams Streams) *cli.App {
	session := Session{
		Program:     p,
		Streams:     streams,
		outScreen:   streams.screenFor(streams.Out),
		errScreen:   streams.screenFor(streams.Err),
		interactive: isTerminal(streams.Out),
	}
	app := &cli.App{
		Name:      "licet",
		Usage:     cmp.Or(p.Usage, "a floating-license server that runs as a cluster"),
		Flags:     globalFlags(),
		Metadata:  map[string]any{sessionKey: session},
		Reader:    streams.In,
		Writer:    streams.Out,
		ErrWriter: streams.Err,
		// This package prints help and errors, and chooses exit codes, so turn off urfave/cli's own handling.
		HideHelp:                  true,
		HideVersion:               true,
		DisableSliceFlagSeparator: true,
		ExitErrHandler:            func(*cli.Context, error) {},
		OnUsageError:              onUsageError,
	}
	for _, command := range p.Commands {
		app.Commands = append(app.Commands, command())
	}
	app.Commands = append(app.Commands, helpCommand(app))
	app.Action = func(*cli.Context) error { return missingCommandError("", app.Commands) }
	for _, c := range app.Commands {
		disableBuiltInHelp(c, c.Name)
	}
	return app
}

// disableBuiltInHelp makes a command and its subcommands leave help and usage errors to this package. It also sets
// their names in the help. name is the command's path, such as "pool create".
func disableBuiltInHelp(c *cli.Command, name string) {
	c.HelpName = name
	c.HideHelp = true
	c.HideHelpCommand = true
	c.OnUsageError = onUsageError
	if len(c.Subcommands) > 0 {
		c.Action = func(*cli.Context) error { return missingCommandError(name, c.Subcommands) }
	}
	for _, sub := range c.Subcommands {
		disableBuiltInHelp(sub, name+" "+sub.Name)
		// urfave/cli adds this prefix itself, but only to top-level commands.
		sub.HelpName = "licet " + sub.HelpName
	}
}

func onUsageError(c *cli.Context, err error, _ bool) error {
	return Usagef("`licet help` shows the usage.", "%v", err)
}

func missingCommandError(name string, commands []*cli.Command) error {
	helpCall := strings.TrimSpace("licet help " + name) // name is empty at the top level
	return Usagef("`"+helpCall+"` shows what they do.",
		"%s: %s", humanize.JoinNonEmpty(": ", name, "a command is missing"), strings.Join(commandNames(commands), ", "))
}

func programOf(app *cli.App) Program { return app.Metadata[sessionKey].(Session).Program }
