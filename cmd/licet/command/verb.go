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
	"github.com/licet/licet/internal/humanize"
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
	// BriefInPipes is set for commands added in 0.5.0 or later. They confirm a change in one sentence even in a pipe,
	// where older commands print the whole object for scripts.
	BriefInPipes bool
	// Hidden is for a released command that another has replaced, but that can't be an [Alias] because its output
	// differs. It keeps working, but help and completion don't list it.
	Hidden bool
}

// Session is one run of a command. It gives the command its flags, arguments, streams and API client.
type Session struct {
	*cli.Context
	Streams
	Program Program
	// Args are the verb's arguments.
	Args []string
	// Spelling is the verb's name as it was typed, which may be an alias.
	Spelling string
	// LegacyOutput is true if the command was called by a name from before 0.5.0, whose output scripts may parse.
	LegacyOutput bool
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
	// traffic is what a suggestion for a mistyped name needs.
	traffic *traffic
}

// sessionKey is the key in cli.App.Metadata for the part of the Session that is known before parsing.
const sessionKey = "session"

// spellingKey is the key in cli.App.Metadata for the command's name as it was typed.
const spellingKey = "spelling"

// Command converts the verb to a command of urfave/cli.
func (v Verb) Command() *cli.Command {
	return &cli.Command{
		Name: v.Name, Usage: v.Usage, Description: v.About, ArgsUsage: strings.Join(v.Args, " "), Flags: v.Flags,
		Hidden: v.Hidden,
		Action: func(c *cli.Context) error {
			s := c.App.Metadata[sessionKey].(Session)
			s.Context = c
			s.Args = c.Args().Slice()
			s.empty = v.Empty
			s.Spelling, _ = c.App.Metadata[spellingKey].(string)
			s.LegacyOutput = !v.BriefInPipes || s.Spelling != s.Name()
			s.started, s.relativeTimes = time.Now(), map[string]time.Time{}
			if err := v.checkArgs(&s); err != nil {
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
			return s.missingArgError(name, i)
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

func (s *Session) missingArgError(name string, index int) error {
	// `licet run cad make` is read as the pool cad and the product make, without a program. The user has probably
	// left out the optional pool, and means `licet run cad -- make`.
	if name == programArgs && index == len(s.Args) && s.Args[0] != OmittedArg {
		return s.Usagef("PROGRAM is missing. If %.200s is the program, write -- before it", s.Args[index-1])
	}
	return s.Usagef("%s is missing", strings.TrimSuffix(name, "..."))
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

// Find returns the command that has these words as its current name, or nil.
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

// Walk visits commands and all those below them, except hidden ones. path is relative to the given commands.
func Walk(commands []*cli.Command, visit func(path string, c *cli.Command)) {
	for _, c := range commands {
		if c.Hidden {
			continue
		}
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

func visibleNames(commands []*cli.Command) (names []string) {
	for _, c := range commands {
		if !c.Hidden {
			names = append(names, c.Name)
		}
	}
	return names
}

// Alias maps a command's name in an earlier release to its current name. The old spelling keeps working, but help and
// completion don't list it.
type Alias struct {
	// Old and New are full command names, such as "cluster backup". The alias of a group covers its subcommands.
	Old, New string
	// Flag is a boolean flag of the new command that the old spelling implies.
	Flag string
	// LastArg is the flag of the new command that the old spelling took as the last of its Args arguments.
	LastArg string
	Args    int
}

// followAlias checks whether the words typed so far, including word, are an old spelling or the start of one. If so,
// it points the parser at the new command and returns true.
func (a *argParser) followAlias(word string) bool {
	typed := strings.Join(append(slices.Clone(a.typedPath), word), " ")
	aliases := programOf(a.app).Aliases
	i := slices.IndexFunc(aliases, func(alias Alias) bool { return alias.Old == typed })
	complete := i >= 0
	if !complete && commandNamed(a.nextCommands(), word) == nil {
		// The word names no current command, but may begin an old spelling, as "gossip" begins "gossip key".
		i = slices.IndexFunc(aliases, func(alias Alias) bool { return strings.HasPrefix(alias.Old, typed+" ") })
	}
	if i < 0 {
		return false
	}
	a.typedPath = append(a.typedPath, word)
	a.alias = &aliases[i]
	a.aliasIncomplete = !complete
	a.path = strings.Fields(a.alias.New)
	a.command = Find(a.app, a.path...)
	return true
}

// incompleteAliasError is the error for a command line that has only the first words of an old spelling.
func (a *argParser) incompleteAliasError() error {
	return Usagef(a.helpHint(), "the command `licet %s` is now `licet %s`", a.alias.Old, a.alias.New)
}

// applyAlias adds the flags that an old spelling stands for.
func (a *argParser) applyAlias() error {
	switch {
	case a.alias == nil:
	case a.aliasIncomplete:
		return a.incompleteAliasError()
	case a.alias.Flag != "":
		a.commandFlags = append(a.commandFlags, "--"+a.alias.Flag+"=true")
	case a.alias.LastArg != "" && len(a.positional) != a.alias.Args:
		return Usagef(a.helpHint(), "%s: it takes %s, not %d",
			a.alias.Old, humanize.Plural(a.alias.Args, "argument"), len(a.positional))
	case a.alias.LastArg != "":
		last := a.alias.Args - 1
		a.commandFlags = append(a.commandFlags, "--"+a.alias.LastArg+"="+a.positional[last])
		a.positional = a.positional[:last]
	}
	return nil
}
