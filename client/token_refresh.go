package client

import (
	"context"
	"errors"

	"github.com/licet/licet/api/apiv1"
)

// tryRefreshing is like try, but calls Options.Reauthenticate if the node rejects the token.
func (c *Client) tryRefreshing(ctx context.Context, endpoint string, r *request) (*reply, *fault) {
	got, f := c.try(ctx, endpoint, r)
	f = c.dismissStranger(endpoint, f)
	if f == nil || f.Code != apiv1.CodeUnauthorized || c.reauthenticate == nil {
		return got, f
	}
	c.answered.Store(true)
	if err := c.reauthenticate(ctx); err != nil {
		e := Error{Code: CodeUnreachable, Detail: err.Error(), Next: "Try again later."}
		if given, ok := errors.AsType[*Error](err); ok {
			e = *given
		}
		e.RequestID = r.key
		e.Meta = f.Meta
		e.cause = err
		return nil, &fault{Error: &e}
	}
	if r.source != nil {
		// A stream can't be sent twice.
		return nil, f
	}
	got, f = c.try(ctx, endpoint, r)
	return got, c.dismissStranger(endpoint, f)
}
