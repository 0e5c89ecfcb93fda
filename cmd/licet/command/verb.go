package command

import (
	"context"
	"io"
	"strings"
	"sync"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/humanize"
)

// Verb is a command that does something, with a fixed number of arguments.
type Verb struct {
	Name, Usage, About string
	// Args names the arguments; one that ends in "..." is one or more, one in brackets any number.
	// A first one in brackets is Omitted if the caller leaves it out.
	Args  []string
	Flags []cli.Flag
	Run   func(*Session) error
	// New marks a name that came with release 0.5.0 or later. Its output has always been brief, in pipes too.
	New bool
}

// Session is one run of a verb.
type Session struct {
	*cli.Context
	Streams
	Program Program
	// Args are the verb's arguments.
	Args []string
	// Spelling is the verb's name as it was typed, which may be an alias.
	Spelling string
	// Released is true if the spelling is that of a release before 0.5.0.
	Released bool
	// Coloured says that the output gets colours.
	Coloured bool
	// Kept is the client of a verb that is watched, and else nil. Rows is how many lines its screen has.
	Kept *client.Client
	Rows int
	// LicenseKey serves as the token if there is neither one nor a certificate.
	LicenseKey string
	// Vendor chooses among connection files.
	Vendor string
	// interactive is true if the output goes to a terminal, even if it is collected in memory first.
	interactive bool
	// isolated is the client for the node whose last known state the verb shows, or nil.
	isolated *client.Client
	// background is read-locked by each task of Background.
	background *sync.RWMutex
}

// sessionKey is where the library keeps the part of a session that is known before the arguments are read.
const sessionKey = "session"

// spellingKey is where Arrange leaves the verb's name as it was typed.
const spellingKey = "spelling"

// Command is the verb as the library wants it.
func (v Verb) Command() *cli.Command {
	return &cli.Command{
		Name: v.Name, Usage: v.Usage, Description: v.About, ArgsUsage: strings.Join(v.Args, " "), Flags: v.Flags,
		Action: func(c *cli.Context) error {
			s := c.App.Metadata[sessionKey].(Session)
			s.Context = c
			s.Args = c.Args().Slice()
			s.Spelling, _ = c.App.Metadata[spellingKey].(string)
			s.Released = !v.New || s.Spelling != s.Name()
			if err := v.check(&s); err != nil {
				return err
			}
			s.background = new(sync.RWMutex)
			defer s.background.Lock()
			if s.Program.Show == nil {
				return v.Run(&s)
			}
			return s.Program.Show(&s, v.Run)
		},
	}
}

// OfCustomer gives the verb the flag with which an operator means what a hosted customer has.
func (v Verb) OfCustomer() Verb {
	run := v.Run
	customer := &cli.StringFlag{Name: "customer", Usage: "act on the hosted `CUSTOMER`, named as in its contracts"}
	v.Flags = append([]cli.Flag{customer}, v.Flags...)
	v.Run = func(s *Session) error {
		if s.IsSet("customer") && s.String("customer") == "" {
			return s.Usagef("--customer is empty")
		}
		s.Context.Context = client.WithCustomer(s.Ctx(), s.String("customer"))
		return run(s)
	}
	return v
}

func (v Verb) check(s *Session) error {
	open := len(v.Args) > 0 && strings.Contains(v.Args[len(v.Args)-1], "...")
	for i, name := range v.Args {
		if i == 0 && optionalFirst(v.Args) {
			if len(s.Args) > 0 && s.Args[0] == "" {
				return s.Usagef("%s is empty", strings.Trim(name, "[]"))
			}
			continue
		}
		if name[0] == '[' {
			break
		}
		if i >= len(s.Args) || s.Args[i] == "" {
			return s.missing(name, i)
		}
	}
	if !open && len(s.Args) > len(v.Args) {
		extra := s.Args[len(v.Args)]
		if len(extra) == 3 && humanize.IsDigits(extra) {
			return s.Usagef("%s is one argument too many. Write numbers without spaces", extra)
		}
		return s.Usagef("%.60q is one argument too many", extra)
	}
	return s.checkGlobals()
}

// missing is the error for the argument at a place.
func (s *Session) missing(name string, at int) error {
	if name == programArgs && at == len(s.Args) && s.Args[0] != Omitted {
		return s.Usagef("PROGRAM is missing. If %.200s is the program, write -- before it", s.Args[at-1])
	}
	return s.Usagef("%s is missing", strings.TrimSuffix(name, "..."))
}

// Usagef is an error in how this verb was called.
func (s *Session) Usagef(format string, args ...any) error {
	return Usagef("`licet help "+s.Name()+"` shows how to use it.", s.Name()+": "+format, args...)
}

// Name is the whole name of the verb, such as "pool create".
func (s *Session) Name() string { return strings.TrimPrefix(s.Command.HelpName, "licet ") }

// Ctx is the context of the run.
func (s *Session) Ctx() context.Context { return s.Context.Context }

// Background starts a short task, for which the verb waits before it ends. It returns false, and starts nothing, if
// the verb is already ending.
func (s *Session) Background(task func()) bool {
	if !s.background.TryRLock() {
		return false
	}
	go func() {
		defer s.background.RUnlock()
		task()
	}()
	return true
}

// Within is the same session with another context, a client that stays, and an output in memory.
func (s *Session) Within(ctx context.Context, c *client.Client, out, errs io.Writer) *Session {
	inner := *s.Context
	one := *s
	inner.Context = ctx
	one.Context = &inner
	one.Kept = c
	one.Rows = s.Height()
	one.Out, one.Err = out, errs
	return &one
}
