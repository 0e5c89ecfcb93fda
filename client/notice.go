package client

import (
	"context"

	"github.com/licet/licet/api/apiv1"
)

// Notices lists one page of notifications, oldest first (rule A6).
func (c *Client) Notices(ctx context.Context, page NumberPage, options ...ReadOption) (*Answer[apiv1.NoticeList], error) {
	return call[apiv1.NoticeList](ctx, c, page.request(routeListNotices, options))
}

// DeliveryPage selects one page of deliveries.
type DeliveryPage struct {
	NumberPage
	// Notice limits the list to the deliveries of one notification. 0 means all notifications.
	Notice uint64
	// State is "waiting", "delivered" or "dead". Empty means any state.
	State string
}

// Deliveries lists one page of notification deliveries, in id order.
func (c *Client) Deliveries(ctx context.Context, page DeliveryPage, options ...ReadOption) (*Answer[apiv1.DeliveryList], error) {
	r := page.request(routeListDeliveries, options)
	r.number("notice", page.Notice)
	r.set("state", page.State)
	return call[apiv1.DeliveryList](ctx, c, r)
}
