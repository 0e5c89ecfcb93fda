package client

import (
	"context"

	"github.com/licet/licet/api/apiv1"
)

// MyPools lists one page of the pools that the caller may use, and whether each has a free seat.
// The page starts after the given name. A pageSize of 0 means the node's default.
func (c *Client) MyPools(
	ctx context.Context, after string, pageSize int, options ...ReadOption,
) (*Answer[apiv1.MyPoolList], error) {
	r := routeListMyPools.list(pageSize, options)
	r.set("after", after)
	return call[apiv1.MyPoolList](ctx, c, r)
}
