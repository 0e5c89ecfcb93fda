package command

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/client"
)

// Verb defines a command that can be run, such as `licet pool create`, as opposed to a group of commands.
type Verb struct {
	// Usage is the one-line summary in the help, and About is the long description. A summary that begins with "list"
	// gives the command CSV and workbooks; see [PrintsList].
	Name, Usage, About string
	// Args names the arguments. Brackets mark an optional argument, and "..." one that can be repeated. An optional
	// first argument before a required one has the value OmittedArg if the user leaves it out.
	Args  []string
	Flags []cli.Flag
	Run   func(*Session) error
	// Empty is required if the command prints a list.
	Empty Empty
}

// Session is one run of a command. It gives the command its flags, arguments, streams and API client.
type Session struct {
	*cli.Context
	Streams
	Program Program
	// Args are the verb's arguments.
	Args []string
	// SharedClient, if set, is what Client returns. All refreshes of --watch share one, and ScreenRows is then the
	// terminal's height.
	SharedClient *client.Client
	ScreenRows   int
	// LicenseKey is used as the token if the user has given neither a token nor a client certificate.
	LicenseKey string
	// Vendor selects that vendor's connection file (addresses and token), if the machine has several.
	Vendor string
	// interactive is true if the output goes to a terminal, even if it is collected in memory first.
	interactive bool
	// outScreen and errScreen describe the terminals of the output and of standard error. Each is nil for a pipe.
	outScreen, errScreen *screen
	// heldNotes collects the remarks that must wait for a page. It is guarded by noteMu.
	heldNotes *[]remark
	// empty describes the list that the verb prints.
	empty Empty
	// isolatedClient is the client for the node whose last known state the verb shows, or nil.
	isolatedClient *client.Client
	// background is read-locked by each background task. The command takes the write lock to wait for them.
	background *sync.RWMutex
	// lifetime ends when the verb has returned, and not on a signal.
	lifetime context.Context
	// started is the time from which a flag such as --expires 7d counts. relativeTimes has the results, by flag.
	started       time.Time
	relativeTimes map[string]time.Time
	// namedZone is the zone that --zone names, or nil.
	namedZone *time.Location
	// traffic is what a suggestion for a mistyped name needs.
	traffic *traffic
}

// sessionKey is the key in cli.App.Metadata for the part of the Session that is known before parsing.
const sessionKey = "session"

// calledKey is the key in cli.App.Metadata for the command that the command line calls.
const calledKey = "called"

// Command converts the verb to a command of urfave/cli.
func (v Verb) Command() *cli.Command {
	return &cli.Command{
		Name: v.Name, Usage: v.Usage, Description: v.About, ArgsUsage: strings.Join(v.Args, " "), Flags: v.Flags,
		Action: func(c *cli.Context) error {
			s := c.App.Metadata[sessionKey].(Session)
			s.Context = c
			s.Args = c.Args().Slice()
			s.empty = v.Empty
			s.started, s.relativeTimes = time.Now(), map[string]time.Time{}
			if err := v.checkArgs(&s); err != nil {
				return err
			}
			if err := s.applyZoneFlag(); err != nil {
				return err
			}
			lifetime, end := context.WithCancel(context.Background())
			defer end()
			s.lifetime = lifetime
			s.traffic = new(traffic)
			s.background = new(sync.RWMutex)
			defer s.background.Lock() // waits for the tasks, and is never released, so that no new one can start
			return s.withRetryTimes(s.withSuggestion(v.runOrWatch(&s)))
		},
	}
}

// runOrWatch runs the verb, repeatedly with --watch.
func (v Verb) runOrWatch(s *Session) error {
	if s.Program.RunOrWatch == nil {
		return v.Run(s)
	}
	return s.Program.RunOrWatch(s, v.Run)
}

// WithCustomerFlag adds --customer, with which an operator runs the command on a hosted customer's data.
func (v Verb) WithCustomerFlag() Verb {
	run := v.Run
	customer := StringFlag("customer", "act on the hosted `CUSTOMER`, named as in its contracts")
	v.Flags = append([]cli.Flag{customer}, v.Flags...)
	v.Run = func(s *Session) error {
		if err := s.CheckNotEmpty("customer"); err != nil {
			return err
		}
		s.Context.Context = client.WithCustomer(s.Ctx(), s.String("customer"))
		return run(s)
	}
	return v
}

// WithArg returns a verb's Run for a function that needs an argument, which read gets from the command line.
func WithArg[A any](read func(*Session) (A, error), run func(*Session, A) error) func(*Session) error {
	return func(s *Session) error {
		arg, err := read(s)
		if err != nil {
			return err
		}
		return run(s, arg)
	}
}

// checkArgs checks the number of arguments, and also --output and --timeout, even if the verb doesn't use them.
func (v Verb) checkArgs(s *Session) error {
	variadic := len(v.Args) > 0 && strings.Contains(v.Args[len(v.Args)-1], "...")
	for i, name := range v.Args {
		if i == 0 && hasOptionalFirstArg(v.Args) {
			// An omitted first argument is OmittedArg, so an empty one was typed by the user.
			if len(s.Args) > 0 && s.Args[0] == "" {
				return s.Usagef("%s is empty", strings.Trim(name, "[]"))
			}
			continue
		}
		if name[0] == '[' {
			break // this argument and all later ones are optional
		}
		if i >= len(s.Args) || s.Args[i] == "" {
			return s.Usagef("%s is missing", strings.TrimSuffix(name, "..."))
		}
	}
	if !variadic && len(s.Args) > len(v.Args) {
		extra := s.Args[len(v.Args)]
		if isDigitGroup(extra) { // as in 1 000
			return s.Usagef("%s is one argument too many. Write numbers without spaces", extra)
		}
		return s.Usagef("%.60q is one argument too many", extra)
	}
	_, timeoutErr := s.Timeout()
	return cmp.Or(s.checkOutputForm(), timeoutErr)
}

// Usagef returns a usage error that names this command and points to its help.
func (s *Session) Usagef(format string, args ...any) error {
	return Usagef("`licet help "+s.Name()+"` shows how to use it.", s.Name()+": "+format, args...)
}

// Name is the whole name of the verb, such as "pool create".
func (s *Session) Name() string { return strings.TrimPrefix(s.Command.HelpName, "licet ") }

// Ctx is the context of the run.
func (s *Session) Ctx() context.Context { return s.Context.Context }

// RunInBackground starts a short task, for which the verb waits before it ends. It returns false, and starts nothing,
// if the verb is already ending.
func (s *Session) RunInBackground(task func()) bool {
	if !s.background.TryRLock() {
		return false
	}
	go func() {
		defer s.background.RUnlock()
		task()
	}()
	return true
}

// ForRefresh returns a copy of the session for one refresh of a live view, with the given context, client and output.
func (s *Session) ForRefresh(ctx context.Context, c *client.Client, out, errs io.Writer) *Session {
	cliContext := *s.Context
	session := *s
	cliContext.Context = ctx
	session.Context = &cliContext
	session.SharedClient = c
	session.started = time.Now()
	session.ScreenRows = s.TerminalHeight()
	session.Out, session.Err = out, errs
	return &session
}

// Group returns a command that only holds subcommands, such as `licet pool`.
func Group(name, usage string, subcommands ...*cli.Command) *cli.Command {
	return &cli.Command{Name: name, Usage: usage, Subcommands: subcommands}
}

// WithSubcommands adds subcommands, usually from other packages, to a group.
func WithSubcommands(group func() *cli.Command, more ...func() *cli.Command) func() *cli.Command {
	return func() *cli.Command {
		c := group()
		for _, sub := range more {
			c.Subcommands = append(c.Subcommands, sub())
		}
		return c
	}
}

// HelpSection puts commands under a heading of the first page of help.
func HelpSection(heading string, commands ...func() *cli.Command) (section []func() *cli.Command) {
	for _, command := range commands {
		section = append(section, func() *cli.Command {
			c := command()
			c.Category = heading
			return c
		})
	}
	return section
}

// Find returns the command that has these words as its name, or nil.
func Find(app *cli.App, words ...string) (c *cli.Command) {
	commands := app.Commands
	for _, word := range words {
		c = commandNamed(commands, word)
		if c == nil {
			return nil
		}
		commands = c.Subcommands
	}
	return c
}

// Walk visits commands and all those below them. path is relative to the given commands.
func Walk(commands []*cli.Command, visit func(path string, c *cli.Command)) {
	for _, c := range commands {
		visit(c.Name, c)
		Walk(c.Subcommands, func(path string, sub *cli.Command) { visit(c.Name+" "+path, sub) })
	}
}

func commandNamed(commands []*cli.Command, name string) *cli.Command {
	i := slices.IndexFunc(commands, func(c *cli.Command) bool { return c.HasName(name) })
	if i < 0 {
		return nil
	}
	return commands[i]
}

func commandNames(commands []*cli.Command) (names []string) {
	for _, c := range commands {
		names = append(names, c.Name)
	}
	return names
}
