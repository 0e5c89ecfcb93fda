package client

import (
	"context"

	"github.com/licet/licet/api/apiv1"
)

// AddCustomer loads a contract, and gives its customer a pool, a sign-in and a token for desktops. You can repeat it
// at any time: it completes what was interrupted, and returns the same secrets to the same caller.
func (c *Client) AddCustomer(ctx context.Context, order apiv1.CustomerOrder) (*Answer[apiv1.CustomerSetup], error) {
	r, err := write(ctx, "POST", "/v1/customers", order)
	return call[apiv1.CustomerSetup](ctx, c, r, err)
}

// Customers lists up to n hosted customers, by when they are due for renewal. after is Next of the page before, or
// empty. With n of 0, the node chooses.
func (c *Client) Customers(ctx context.Context, after string, n int, options ...ReadOption) (*Answer[apiv1.CustomerList], error) {
	r := get("/v1/customers", append([]ReadOption{limit(n)}, options...))
	if after != "" {
		r.query.Set("after", after)
	}
	return call[apiv1.CustomerList](ctx, c, r, nil)
}
