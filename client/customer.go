package client

import (
	"context"

	"github.com/licet/licet/api/apiv1"
)

// Customers lists up to n hosted customers, by when they are due for renewal. after is Next of the page before, or
// empty. With n of 0, the node chooses.
func (c *Client) Customers(ctx context.Context, after string, n int, options ...ReadOption) (*Answer[apiv1.CustomerList], error) {
	r := routeListCustomers.list(n, options)
	r.set("after", after)
	return call[apiv1.CustomerList](ctx, c, r)
}
