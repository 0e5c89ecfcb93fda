package command

import (
	"context"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/humanize"
)

// ReplaceFlags adds WriteFlags and --if-revision, for commands that replace an object. The revision keeps two users
// from overwriting each other's changes (rule E4).
func ReplaceFlags(more ...cli.Flag) []cli.Flag {
	return WriteFlags(append(more, &cli.StringFlag{
		Name:     "if-revision",
		Category: SharedFlags,
		Usage: "change the object only if it still has revision `N`, " +
			"which its show or list command prints with -o json",
	})...)
}

// Revision reads --if-revision. It returns 0 if the flag is not set.
func (s *Session) Revision() (uint64, error) {
	if !s.IsSet("if-revision") {
		return 0, nil
	}
	revision, err := humanize.ParseUint(s.String("if-revision"), 1, humanize.MaxSafeInteger)
	if err != nil {
		return 0, s.Usagef("--if-revision: %v", err)
	}
	return revision, nil
}

// SendIfUnchanged sends a write that fails if its object no longer has the revision that the command has
// read. --if-revision overrides that revision.
func SendIfUnchanged[T any](
	ctx context.Context, s *Session, revision uint64, send func(context.Context) (T, error),
) (T, error) {
	if s.IsSet("if-revision") {
		return send(ctx) // the context of a write already carries the flag's revision
	}
	answer, err := send(client.WithRevision(ctx, revision))
	if client.CodeOf(err) == apiv1.CodeOutcomeUnknown && revision != 0 {
		// A repeated request must be the same, although the object may have a new revision by then.
		err = RetryFlagsError{Err: err, Flags: "--if-revision " + humanize.FormatUint(revision)}
	}
	return answer, err
}
