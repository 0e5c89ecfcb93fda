package client

import (
	"context"

	"github.com/licet/licet/api/apiv1"
)

// CreateToken creates an API token. Only this answer contains its secret.
func (c *Client) CreateToken(ctx context.Context, token apiv1.TokenCreation) (*Answer[apiv1.Token], error) {
	r, err := write(ctx, "POST", "/v1/tokens", token)
	return call[apiv1.Token](ctx, c, r, err)
}

// BootstrapTokens creates the first operator token, and works only once. With an empty name, the
// node chooses one. The client needs the token from a node's configuration, or an operator's
// certificate.
func (c *Client) BootstrapTokens(ctx context.Context, name string) (*Answer[apiv1.Token], error) {
	var body apiv1.TokenBootstrap
	if name != "" {
		body.Name = &name
	}
	r, err := write(ctx, "POST", "/v1/tokens/bootstrap", body)
	return call[apiv1.Token](ctx, c, r, err)
}

// RevokeToken revokes a token and returns it as it was before. Each node rejects the token as soon
// as it has applied the revocation.
func (c *Client) RevokeToken(ctx context.Context, id uint64) (*Answer[apiv1.Token], error) {
	path, err := numbered("token", id, "")
	if err != nil {
		return nil, err
	}
	r, err := write(ctx, "DELETE", path, nil)
	return call[apiv1.Token](ctx, c, r, err)
}

// Token returns a token, without its secret.
func (c *Client) Token(ctx context.Context, id uint64, options ...ReadOption) (*Answer[apiv1.Token], error) {
	path, err := numbered("token", id, "")
	return call[apiv1.Token](ctx, c, get(path, options), err)
}

// Tokens lists one page of tokens, in id order.
func (c *Client) Tokens(ctx context.Context, page NumberPage, options ...ReadOption) (*Answer[apiv1.TokenList], error) {
	return call[apiv1.TokenList](ctx, c, page.request("/v1/tokens", options).ofCustomer(ctx), nil)
}

// Principal returns the identity and role that the cluster sees for this client.
func (c *Client) Principal(ctx context.Context, options ...ReadOption) (*Answer[apiv1.Principal], error) {
	return call[apiv1.Principal](ctx, c, get("/v1/tokens/self", options), nil)
}

// RevokedTokens lists one page of revoked tokens, in id order.
func (c *Client) RevokedTokens(ctx context.Context, page NumberPage, options ...ReadOption) (*Answer[apiv1.TokenList], error) {
	r := page.request("/v1/tokens", options).ofCustomer(ctx)
	r.query.Set("revoked", "true")
	return call[apiv1.TokenList](ctx, c, r, nil)
}

// LimitToken changes the pools or limits of a client token, which keeps its secret.
func (c *Client) LimitToken(ctx context.Context, id uint64, limits apiv1.TokenLimits) (*Answer[apiv1.Token], error) {
	path, err := numbered("token", id, "")
	if err != nil {
		return nil, err
	}
	r, err := write(ctx, "PATCH", path, limits)
	return call[apiv1.Token](ctx, c, r, err)
}
