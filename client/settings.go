package client

import (
	"context"
	"net/url"

	"github.com/licet/licet/api/apiv1"
)

// Settings returns the replicated settings.
func (c *Client) Settings(ctx context.Context, options ...ReadOption) (*Answer[apiv1.Settings], error) {
	return call[apiv1.Settings](ctx, c, get("/v1/settings", options), nil)
}

// UpdateSettings changes the replicated settings that are set in change.
func (c *Client) UpdateSettings(ctx context.Context, change apiv1.SettingsChange) (*Answer[apiv1.Settings], error) {
	r, err := write(ctx, "PATCH", "/v1/settings", change)
	return call[apiv1.Settings](ctx, c, r, err)
}

// Prices lists what a seat of each product costs for a year.
func (c *Client) Prices(ctx context.Context, options ...ReadOption) (*Answer[apiv1.PriceList], error) {
	return call[apiv1.PriceList](ctx, c, get("/v1/prices", options), nil)
}

// PutPrice notes the price of a product, for the amounts in reports.
func (c *Client) PutPrice(ctx context.Context, product string, change apiv1.PriceChange) (*Answer[apiv1.Price], error) {
	r, err := write(ctx, "PUT", "/v1/prices/"+url.PathEscape(product), change)
	return call[apiv1.Price](ctx, c, r, err)
}
