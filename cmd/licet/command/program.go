// Package command is what all commands of licet share: arguments and flags, the client, output, files, errors and exit codes.
// A command is a [Verb], and one run of it is a [Session].
package command

import (
	"cmp"
	"context"
	"errors"
	"io"
	"runtime"
	"strings"

	"github.com/urfave/cli/v2"
)

// Streams is all that a run sees of its surroundings, besides files and the network.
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
		if n, v, ok := strings.Cut(entry, "="); ok && (n == name || runtime.GOOS == "windows" && strings.EqualFold(n, name)) {
			value = v
		}
	}
	return strings.TrimRight(value, "\r\n")
}

// Program is a tree of commands, with what they share.
type Program struct {
	// Name and Usage head the help. They are those of licet if they are empty.
	Name, Usage string
	Version     string
	// Desktop programs look for no nodes on their own machine, and remember the seats that they hold.
	Desktop bool
	// Roles are those that completion suggests.
	Roles []string
	// Commands make the topmost commands, in the order of the help. Each run makes them anew, as the library keeps a run's state in them.
	Commands []func() *cli.Command
	// Aliases are the spellings of earlier releases.
	Aliases []Alias
	// Examples has command lines for the help, each with a comment above it.
	Examples string
	// Login returns what `licet login` has saved, or nil. Programs without that command leave it nil.
	Login func(*Session) (*Login, error)
	// Show runs a verb, once or as often as WatchFlags say. Without it, verbs run once.
	Show func(s *Session, run func(*Session) error) error
}

// Run runs what the arguments say, the first of which is the program's name, until it is done or the context ends, and
// returns the exit code. It may be called concurrently.
func (p Program) Run(ctx context.Context, args []string, streams Streams) int {
	if len(args) == 0 {
		args = []string{"licet"}
	}
	app := p.App(streams)
	arranged, err := Arrange(app, args[1:])
	if err == nil {
		err = app.RunContext(ctx, append([]string{"licet"}, arranged...))
	}
	if err == nil {
		return ExitOK
	}
	var other Ended
	if errors.As(err, &other) {
		return other.Code
	}
	var message strings.Builder
	code := Report(err, wantsJSON(args, streams), streams.colours(streams.Err), &message)
	_, _ = io.WriteString(streams.Err, p.renamed(app, message.String())) // there is nowhere left to say it
	return code
}

// renamed puts this program's name into a text that was written for licet, wherever the text names
// a command that this program has.
func (p Program) renamed(app *cli.App, text string) string {
	if p.Name == "" {
		return text
	}
	var pairs []string
	if p.Desktop {
		pairs = []string{
			adviceOnToken, "Ask your license administrator for a new connection file.", ", or else " + defaultEndpoints, "",
			"your login or ", "the ", "licet lease mine", p.Name + " mine",
		}
	}
	for _, word := range append(namesOf(app.Commands), "COMMAND", "has no", "- ") {
		pairs = append(pairs, "licet "+word, p.Name+" "+word)
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// App is the tree of commands for one run.
func (p Program) App(streams Streams) *cli.App {
	session := Session{Program: p, Streams: streams, Coloured: streams.colours(streams.Out), interactive: isTerminal(streams.Out)}
	app := &cli.App{
		Name:     "licet",
		Usage:    cmp.Or(p.Usage, "a floating-license server that runs as a cluster"),
		Flags:    globalFlags(),
		Metadata: map[string]any{sessionKey: session},
		Reader:   streams.In, Writer: streams.Out, ErrWriter: streams.Err,
		// The library's own help, exits and completion print where they like.
		HideHelp: true, HideVersion: true, DisableSliceFlagSeparator: true, ExitErrHandler: func(*cli.Context, error) {},
		OnUsageError: onUsageError,
	}
	for _, command := range p.Commands {
		app.Commands = append(app.Commands, command())
	}
	app.Commands = append(app.Commands, helpCommand(app))
	app.Action = func(*cli.Context) error { return whichOf("", app.Commands) }
	for _, c := range app.Commands {
		tame(c, c.Name)
	}
	return app
}

// tame has a command and those below it leave help and errors to this package.
// name has no "licet" in front: the library adds that to the topmost commands.
func tame(c *cli.Command, name string) {
	c.HelpName = name
	c.HideHelp = true
	c.HideHelpCommand = true
	c.OnUsageError = onUsageError
	if len(c.Subcommands) > 0 {
		c.Action = func(*cli.Context) error { return whichOf(name, c.Subcommands) }
	}
	for _, sub := range c.Subcommands {
		tame(sub, name+" "+sub.Name)
		sub.HelpName = "licet " + sub.HelpName
	}
}

func onUsageError(c *cli.Context, err error, _ bool) error {
	return Usagef("`licet help` shows the usage.", "%v", err)
}

func whichOf(name string, commands []*cli.Command) error {
	return Usagef("`licet help"+strings.TrimRight(" "+name, " ")+"` shows what they do.",
		"%s: a command is missing: %s", cmp.Or(name, "licet"), strings.Join(namesOf(commands), ", "))
}

func programOf(app *cli.App) Program { return app.Metadata[sessionKey].(Session).Program }
