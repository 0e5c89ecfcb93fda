package client

import (
	"context"

	"github.com/licet/licet/api/apiv1"
)

// Customers lists up to n hosted customers, ordered by renewal date. after is the Next field of the
// previous page, or empty for the first page. If n is 0, the node uses its default page size.
func (c *Client) Customers(ctx context.Context, after string, n int, options ...ReadOption) (*Answer[apiv1.CustomerList], error) {
	r := routeListCustomers.list(n, options)
	r.set("after", after)
	return call[apiv1.CustomerList](ctx, c, r)
}
