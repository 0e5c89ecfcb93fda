package command

import (
	"context"
	"encoding/json"
	"errors"
	"reflect"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/humanize"
)

// Request is a request to the cluster that has not been sent yet. Most are made from a method of the client and its
// arguments, by a method of [Session] whose name ends in the number of these arguments:
//
//	return s.Query1((*client.Client).Token, id).Print(showToken)
//
// A query follows the flags of ReadFlags, and a change those of WriteFlags.
type Request[T any] struct {
	session *Session
	Send    func() (*client.Answer[T], error)
}

// Print sends the request, and prints the response as PrintAnswer does.
func (r Request[T]) Print(render func(*Page, T)) error {
	answer, err := r.Send()
	if err != nil {
		return err
	}
	return r.session.PrintAnswer(answer, render)
}

// BeforeUpdate reads an object before an update, so that brief output can show what changed. For other forms of
// output it sends no request, and returns the zero value. It also returns that if the cluster rejects the read: the
// update then reports its own error, or, as the retry of a rename, its recorded outcome (rule E1).
func (r Request[T]) BeforeUpdate() (before T, err error) {
	if !r.session.Brief() {
		return before, nil
	}
	answer, err := r.Send()
	if err == nil {
		return answer.Value, nil
	}
	if failure, _ := AsFailure(err); failure.Exit == ExitRefused || failure.Exit == ExitNotFound {
		return before, nil
	}
	return before, err
}

// QueryFunc returns the query that read makes, with the client and the options that the flags describe.
func (s *Session) QueryFunc[T any](
	read func(*client.Client, []client.ReadOption) (*client.Answer[T], error),
) Request[T] {
	return Request[T]{s, func() (*client.Answer[T], error) {
		options, err := s.ReadOptions()
		if err != nil {
			return nil, err
		}
		c, err := s.Client()
		if err != nil {
			return nil, err
		}
		defer c.Close() // at once, because a verb may send thousands of requests

		var answer *client.Answer[T]
		// Only a command with --stale may show the last known state. Any other may base a change on what it reads.
		if flagNamed(s.Command.Flags, "stale") != nil && !s.Bool("stale") {
			answer, err = readOrLastKnown(s, c, options, read)
		} else {
			answer, err = read(c, options)
		}
		if answer != nil {
			s.traffic.update(func(t *traffic) { t.lastRead = &answer.Value }) // a verb may still filter the value
		}
		return answer, err
	}}
}

// Query returns the query of a method with no arguments.
func (s *Session) Query[T any](
	method func(*client.Client, context.Context, ...client.ReadOption) (*client.Answer[T], error),
) Request[T] {
	return s.QueryFunc(func(c *client.Client, o []client.ReadOption) (*client.Answer[T], error) {
		return method(c, s.Ctx(), o...)
	})
}

// Query1 returns the query of a method with one argument.
func (s *Session) Query1[X, T any](
	method func(*client.Client, context.Context, X, ...client.ReadOption) (*client.Answer[T], error), x X,
) Request[T] {
	return s.QueryFunc(func(c *client.Client, o []client.ReadOption) (*client.Answer[T], error) {
		return method(c, s.Ctx(), x, o...)
	})
}

// Query2 returns the query of a method with two arguments.
func (s *Session) Query2[X, Y, T any](
	method func(*client.Client, context.Context, X, Y, ...client.ReadOption) (*client.Answer[T], error),
	x X, y Y,
) Request[T] {
	return s.QueryFunc(func(c *client.Client, o []client.ReadOption) (*client.Answer[T], error) {
		return method(c, s.Ctx(), x, y, o...)
	})
}

// QueryPages returns a query for all pages of a list. T must have the cursor of the following page in its field Next.
func (s *Session) QueryPages[T any, K comparable](
	fetch func(c *client.Client, after K, o []client.ReadOption) (*client.Answer[T], error),
) Request[T] {
	nextCursor := func(page *T) K { return reflect.ValueOf(*page).FieldByName("Next").Interface().(K) }
	return s.QueryFunc(func(c *client.Client, o []client.ReadOption) (*client.Answer[T], error) {
		return FetchAllPages(func(after K) (*client.Answer[T], error) { return fetch(c, after, o) }, nextCursor)
	})
}

// ChangeFunc returns the change that send makes, with the client and the context that the flags describe.
func (s *Session) ChangeFunc[T any](send func(context.Context, *client.Client) (*client.Answer[T], error)) Request[T] {
	return Request[T]{s, func() (*client.Answer[T], error) {
		ctx, err := s.WriteContext()
		if err != nil {
			return nil, err
		}
		c, err := s.Client()
		if err != nil {
			return nil, err
		}
		defer c.Close() // as in QueryFunc
		return send(ctx, c)
	}}
}

// Change returns the change of a method with no arguments.
func (s *Session) Change[T any](method func(*client.Client, context.Context) (*client.Answer[T], error)) Request[T] {
	return s.ChangeFunc(func(ctx context.Context, c *client.Client) (*client.Answer[T], error) {
		return method(c, ctx)
	})
}

// Change1 returns the change of a method with one argument.
func (s *Session) Change1[X, T any](
	method func(*client.Client, context.Context, X) (*client.Answer[T], error), x X,
) Request[T] {
	return s.ChangeFunc(func(ctx context.Context, c *client.Client) (*client.Answer[T], error) {
		return method(c, ctx, x)
	})
}

// Change2 returns the change of a method with two arguments.
func (s *Session) Change2[X, Y, T any](
	method func(*client.Client, context.Context, X, Y) (*client.Answer[T], error), x X, y Y,
) Request[T] {
	return s.ChangeFunc(func(ctx context.Context, c *client.Client) (*client.Answer[T], error) {
		return method(c, ctx, x, y)
	})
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

// readOrLastKnown makes a read that doesn't wait for a network partition to end. At an isolated node, a person gets
// the last known state, and a script gets an error.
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
	// At a terminal, the user sees a warning with the data's age. A file would lack it, and might replace a newer one.
	if s.Interactive() && !s.IsSet("out") && s.Name() != "cluster backup" && s.useIsolatedNode(c, clientErr) == nil {
		return read(s.isolatedClient, append(options, client.Stale()))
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

// FetchAllPages merges all pages of a list into one response, for a caller that already has a client. nextCursor
// returns the cursor of the following page, or the zero value after the last page.
func FetchAllPages[T any, K comparable](
	fetch func(after K) (*client.Answer[T], error), nextCursor func(*T) K,
) (*client.Answer[T], error) {
	var noCursor, after K
	var first *client.Answer[T]
	var parts []json.RawMessage
	for {
		page, err := fetch(after)
		if err != nil {
			return nil, err
		}
		if first == nil {
			first = page
		}
		parts = append(parts, page.Raw)
		previous := after
		after = nextCursor(&page.Value)
		if after == noCursor {
			return joinPages(first, parts)
		}
		if after == previous {
			return nil, Failf(ExitInternal, "Check that the endpoint is a licet node.",
				"%s: the next page of the list is one that was already read", page.Endpoint)
		}
	}
}

// joinPages concatenates the array fields of the pages' JSON objects. It drops other fields, such as the cursor.
func joinPages[T any](first *client.Answer[T], parts []json.RawMessage) (*client.Answer[T], error) {
	if len(parts) == 1 {
		return first, nil
	}
	joined := map[string][]json.RawMessage{}
	for _, part := range parts {
		var fields map[string]json.RawMessage
		if err := json.Unmarshal(part, &fields); err != nil {
			return nil, err
		}
		for name, field := range fields {
			var list []json.RawMessage
			if json.Unmarshal(field, &list) == nil {
				joined[name] = append(joined[name], list...)
			}
		}
	}
	text, err := json.Marshal(joined)
	if err != nil {
		return nil, err
	}
	all := &client.Answer[T]{Meta: first.Meta, Raw: text}
	return all, json.Unmarshal(text, &all.Value)
}
