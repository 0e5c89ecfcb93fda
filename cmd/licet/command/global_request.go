package command

import (
	"context"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/humanize"
)

// This file has the flags that the commands for reading and changing the cluster's state share, and sends requests
// according to those flags.

// ReadFlags adds the flags of commands that read the cluster's state: --stale and --min-index.
func ReadFlags(more ...cli.Flag) []cli.Flag {
	return append(
		more,
		&cli.BoolFlag{
			Name:     "stale",
			Category: SharedFlags,
			Usage:    "accept data that may be out of date; this works without a leader",
		},
		&cli.StringFlag{
			Name:     "min-index",
			Category: SharedFlags,
			Usage:    "wait until the node has applied Raft index `N`",
		},
	)
}

// ReadOptions converts --stale and --min-index to options of the client.
func (s *Session) ReadOptions() ([]client.ReadOption, error) {
	var options []client.ReadOption
	if s.Bool("stale") {
		options = append(options, client.Stale())
	}
	if s.IsSet("min-index") {
		n, err := humanize.ParseUint(s.String("min-index"), 0, humanize.MaxSafeInteger)
		if err != nil {
			return nil, s.Usagef("--min-index: %v", err)
		}
		options = append(options, client.MinIndex(n))
	}
	return options, nil
}

// WriteFlags adds the flags of commands that change the cluster's state: --dry-run and --request-id.
func WriteFlags(more ...cli.Flag) []cli.Flag {
	return append(more, DryRunFlag(), RequestIDFlag())
}

// DryRunFlag returns --dry-run. Use it alone for writes that are harmless to repeat, and so need no request id.
func DryRunFlag() cli.Flag {
	return &cli.BoolFlag{Name: "dry-run", Usage: "show what would happen, and change nothing"}
}

// RequestIDFlag returns --request-id. Use it alone for writes that have no dry run.
func RequestIDFlag() cli.Flag {
	return &cli.StringFlag{
		Name: "request-id", Category: SharedFlags,
		Usage: "retry the request `ID`, whose outcome is unknown; the cluster applies it only once",
	}
}

// WriteContext returns a context that passes --request-id, --dry-run and --if-revision to the client.
func (s *Session) WriteContext() (context.Context, error) {
	ctx := s.Ctx()
	if s.IsSet("request-id") {
		if err := client.CheckRequestID(s.String("request-id")); err != nil {
			return nil, s.Usagef("--request-id: %v", err)
		}
		ctx = client.WithRequestID(ctx, s.String("request-id"))
	}
	if s.Bool("dry-run") {
		ctx = client.WithDryRun(ctx)
	}
	revision, err := s.Revision()
	return client.WithRevision(ctx, revision), err
}

// Read sends a read request, with the client and the options that the flags describe.
func Read[T any](
	s *Session, read func(*client.Client, []client.ReadOption) (*client.Answer[T], error),
) (*client.Answer[T], error) {
	options, err := s.ReadOptions()
	if err != nil {
		return nil, err
	}
	c, err := s.Client()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if s.isReadOnly() && !s.Bool("stale") {
		// During a network partition, a command that only displays data may show the last known state.
		return readOrLastKnown(s, c, options, read)
	}
	return read(c, options)
}

// SendChange sends a write, with the client and the context that the flags describe.
func SendChange[T any](
	s *Session, send func(context.Context, *client.Client) (*client.Answer[T], error),
) (*client.Answer[T], error) {
	ctx, err := s.WriteContext()
	if err != nil {
		return nil, err
	}
	c, err := s.Client()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return send(ctx, c)
}

// ReadAndPrint calls Read, and prints the answer as PrintAnswer does.
func ReadAndPrint[T any](
	s *Session, read func(*client.Client, []client.ReadOption) (*client.Answer[T], error), render func(*Page, T),
) error {
	a, err := Read(s, read)
	if err != nil {
		return err
	}
	return PrintAnswer(s, a, render)
}

// ChangeAndPrint calls SendChange, and prints the answer as PrintAnswer does.
func ChangeAndPrint[T any](
	s *Session, send func(context.Context, *client.Client) (*client.Answer[T], error), render func(*Page, T),
) error {
	a, err := SendChange(s, send)
	if err != nil {
		return err
	}
	return PrintAnswer(s, a, render)
}

// WatchFlags adds --watch and --every, for commands whose output can refresh itself.
func WatchFlags(more ...cli.Flag) []cli.Flag {
	return append(
		more,
		&cli.BoolFlag{Name: "watch", Usage: "show every change, until you press q or Ctrl-C"},
		&cli.StringFlag{
			Name:     "every",
			Category: SharedFlags,
			Usage:    "with --watch: refresh every `DURATION`, 1s to 1h (default 2s)",
		},
	)
}

// ViewFlags adds both ReadFlags and WatchFlags.
func ViewFlags(more ...cli.Flag) []cli.Flag { return ReadFlags(WatchFlags(more...)...) }
