package client

import (
	"context"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// Notices lists one page of notifications, oldest first (rule A6).
func (c *Client) Notices(
	ctx context.Context, page NumberPage, options ...ReadOption,
) (*Answer[apiv1.NoticeList], error) {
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
func (c *Client) Deliveries(
	ctx context.Context, page DeliveryPage, options ...ReadOption,
) (*Answer[apiv1.DeliveryList], error) {
	r := page.request(routeListDeliveries, options)
	r.setNumber("notice", page.Notice)
	r.set("state", page.State)
	return call[apiv1.DeliveryList](ctx, c, r)
}

const deliveryPollInterval = 250 * time.Millisecond

func wasAttempted(delivery apiv1.Delivery) bool {
	return delivery.State != "waiting" || delivery.Attempts > 0
}

// AwaitDelivery waits until a test notification is delivered or an attempt has failed, and returns a list with its
// one delivery. If ctx ends first, it returns an error.
func (c *Client) AwaitDelivery(ctx context.Context, notice uint64) (*Answer[apiv1.DeliveryList], error) {
	for {
		answer, err := c.Deliveries(ctx, DeliveryPage{Notice: notice})
		if err != nil {
			return nil, err
		}
		if list := answer.Value.Deliveries; len(list) == 1 && wasAttempted(list[0]) {
			return answer, nil
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(deliveryPollInterval):
		}
	}
}
