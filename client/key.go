package client

import (
	"context"
	"net/url"

	"github.com/licet/licet/api/apiv1"
)

// RotateSigningKey switches the cluster to a new signing key. Documents signed by earlier keys stay
// valid. An attempt with an unknown outcome is not retried, because that could create a second key.
func (c *Client) RotateSigningKey(ctx context.Context) (*Answer[apiv1.SigningKeyRotation], error) {
	r := routeRotateSigningKey.change(ctx)
	r.noRetryInDoubt = true
	return call[apiv1.SigningKeyRotation](ctx, c, r)
}

// WithSigningKey includes the current private signing key in a backup. Only an operator may use it.
func WithSigningKey() ReadOption { return func(q url.Values) { q.Set("signing_key", "true") } }
