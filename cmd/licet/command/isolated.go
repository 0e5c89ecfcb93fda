package command

import (
	"errors"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/humanize"
)

// isReadOnly reports whether the command only displays data. Such commands have --stale (see ReadFlags). Any other
// command may base a change on what it reads, and so must not get outdated data.
func (s *Session) isReadOnly() bool {
	return slices.ContainsFunc(s.Command.Flags, func(f cli.Flag) bool { return f.Names()[0] == "stale" })
}

// mayShowLastKnown reports whether the command may fall back to stale data. It may at a terminal, where the user sees
// a warning with the data's age. A file would lack that warning, and might replace a newer one.
func (s *Session) mayShowLastKnown() bool {
	return s.Interactive() && !s.IsSet("out") && s.Name() != "cluster backup"
}

// readOrLastKnown makes a read that doesn't wait for a network partition to end. At an isolated node, a person gets
// the last known state, and a script gets an error. A node is isolated if it can't reach a quorum (a majority) of the
// cluster.
func readOrLastKnown[T any](
	s *Session, c *client.Client, options []client.ReadOption,
	read func(*client.Client, []client.ReadOption) (*client.Answer[T], error),
) (*client.Answer[T], error) {
	if s.isolatedClient != nil {
		// An earlier read of this command has already fallen back to the last known state.
		return read(s.isolatedClient, append(options, client.Stale()))
	}
	answer, err := read(c, append(options, client.FailIfIsolated()))
	clientErr, failed := errors.AsType[*client.Error](err)
	if !failed || !clientErr.Isolated() {
		return answer, err
	}
	if s.mayShowLastKnown() {
		if switchErr := s.useIsolatedNode(c, clientErr); switchErr == nil {
			return read(s.isolatedClient, append(options, client.Stale()))
		}
	}
	// Add advice to clientErr, which is part of err, and drop the node's original JSON, which lacks that advice.
	clientErr.Next = "Add --stale to get the last known state. " + clientErr.Next
	clientErr.Raw = nil
	return nil, err
}

// useIsolatedNode directs the command's reads to the node that sent the error, and prints the age of its state.
// Finding the age takes an extra request, because reports and errors such as "not found" don't carry it.
func (s *Session) useIsolatedNode(c *client.Client, e *client.Error) error {
	local, err := c.At(e.Meta.Endpoint)
	if err != nil {
		return err
	}
	answer, err := local.Keys(s.Ctx(), client.Stale()) // only the age of the answer is used
	if err != nil {
		return err
	}
	s.isolatedClient = local
	s.Note("site %s can't reach a quorum; this is the last known state, from %s ago",
		e.Facts["site"], humanize.FormatElapsed(answer.Age))
	return nil
}
