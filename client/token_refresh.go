package client

import (
	"context"
	"errors"

	"github.com/licet/licet/api/apiv1"
)

// tryRefreshing is like tryEndpoint, but calls Options.Reauthenticate if the node rejects the token.
func (c *Client) tryRefreshing(ctx context.Context, endpoint string, r *request) (*reply, *attemptFailure) {
	response, failure := c.tryEndpoint(ctx, endpoint, r)
	failure = c.ignoreNonMember(endpoint, failure)
	if failure == nil || failure.Code != apiv1.CodeUnauthorized || c.reauthenticate == nil {
		return response, failure
	}
	c.hasResponse.Store(true)
	if err := c.reauthenticate(ctx); err != nil {
		e := Error{Code: CodeUnreachable, Detail: err.Error(), Next: "Try again later."}
		if given, ok := errors.AsType[*Error](err); ok {
			e = *given
		}
		e.RequestID = r.id
		e.Meta = failure.Meta
		e.cause = err
		return nil, &attemptFailure{Error: &e}
	}
	if r.source != nil {
		// A stream can't be sent twice.
		return nil, failure
	}
	response, failure = c.tryEndpoint(ctx, endpoint, r)
	return response, c.ignoreNonMember(endpoint, failure)
}
