package client

import (
	"context"
	"errors"

	"github.com/licet/licet/api/apiv1"
)

// tryWithReauthentication is like tryEndpoint, but calls Options.Reauthenticate if the node rejects the token.
func (c *Client) tryWithReauthentication(ctx context.Context, endpoint string, r *request) (*reply, *attemptFailure) {
	response, failure := c.tryEndpoint(ctx, endpoint, r)
	failure = c.ignoreNonMember(endpoint, failure)
	if failure == nil || failure.Code != apiv1.CodeUnauthorized || c.reauthenticate == nil {
		return response, failure
	}
	c.anyNodeResponded.Store(true) // even a rejection shows that the endpoints are right
	if err := c.reauthenticate(ctx); err != nil {
		return nil, reauthenticationFailure(err, r, failure)
	}
	if r.uploadFrom != nil {
		// The request's body is a stream, which can't be sent twice.
		return nil, failure
	}
	response, failure = c.tryEndpoint(ctx, endpoint, r)
	return response, c.ignoreNonMember(endpoint, failure)
}

// reauthenticationFailure turns an error of Options.Reauthenticate into the failure of request r. It keeps the
// metadata of the response that rejected the token.
func reauthenticationFailure(err error, r *request, rejection *attemptFailure) *attemptFailure {
	e := Error{Code: CodeUnreachable, Detail: err.Error(), Next: "Try again later."}
	if given, ok := errors.AsType[*Error](err); ok {
		e = *given
	}
	e.RequestID = r.id
	e.Meta = rejection.Meta
	e.cause = err
	return &attemptFailure{Error: &e}
}
