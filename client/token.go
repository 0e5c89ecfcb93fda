package client

import (
	"context"

	"github.com/licet/licet/api/apiv1"
)

// BootstrapTokens creates the first operator token, and works only once. With an empty name, the
// node chooses one. The client needs the token from a node's configuration, or an operator's
// certificate.
func (c *Client) BootstrapTokens(ctx context.Context, name string) (*Answer[apiv1.Token], error) {
	var body apiv1.TokenBootstrap
	if name != "" {
		body.Name = &name
	}
	return call[apiv1.Token](ctx, c, routeBootstrapTokens.write(ctx).with(body))
}

// Tokens lists one page of tokens, in id order.
func (c *Client) Tokens(ctx context.Context, page NumberPage, options ...ReadOption) (*Answer[apiv1.TokenList], error) {
	return call[apiv1.TokenList](ctx, c, page.request(routeListTokens, options).ofCustomer(ctx))
}

// RevokedTokens lists one page of revoked tokens, in id order.
func (c *Client) RevokedTokens(
	ctx context.Context, page NumberPage, options ...ReadOption,
) (*Answer[apiv1.TokenList], error) {
	r := page.request(routeListTokens, options).ofCustomer(ctx)
	r.query.Set("revoked", "true")
	return call[apiv1.TokenList](ctx, c, r)
}
