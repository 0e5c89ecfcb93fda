package client

import (
	"context"
	"net/url"

	"github.com/licet/licet/api/apiv1"
)

// GroupPage selects one page of groups, in name order.
type GroupPage struct {
	// After is the name after which the page starts. Leave it empty for the first page.
	After string
	// Limit is the page size, from 1 to 1000. 0 means the node's default.
	Limit int
}

// Groups lists one page of the groups that are stored in the cluster, without their members.
func (c *Client) Groups(ctx context.Context, page GroupPage, options ...ReadOption) (*Answer[apiv1.GroupList], error) {
	r := routeListGroups.list(page.Limit, options).ofCustomer(ctx)
	r.set("after", page.After)
	return call[apiv1.GroupList](ctx, c, r)
}

// FromAddress makes Explain evaluate the request as if it came from this IP address (rule W1).
func FromAddress(ip string) ReadOption { return func(q url.Values) { q.Set("address", ip) } }
