package client

import (
	"context"

	"github.com/licet/licet/api/apiv1"
)

// CompleteLogin exchanges the identity provider's tokens for a bearer token with the role that the user has in the
// console. It needs no token.
func (c *Client) CompleteLogin(ctx context.Context, t apiv1.ProviderTokens) (*Answer[apiv1.CompletedLogin], error) {
	return call[apiv1.CompletedLogin](ctx, c, routeCompleteLogin.read(nil).with(t))
}

// RelayLogin has a node add the client's secret to a request, and send it to the identity provider. It needs no token.
func (c *Client) RelayLogin(ctx context.Context, r apiv1.ProviderRequest) (*Answer[apiv1.ProviderResponse], error) {
	// A code or a refresh token works only once, so a slow provider must not cause a second attempt.
	slowClient := *c
	slowClient.attemptTimeout = c.timeout
	return call[apiv1.ProviderResponse](ctx, &slowClient, routeRelayLogin.read(nil).with(r))
}
