package client

import (
	"context"

	"github.com/licet/licet/api/apiv1"
)

// PutShare sets a site's quota: how much of a contract the site's instances and pools may be
// allocated (rule P8).
func (c *Client) PutShare(
	ctx context.Context, contract, site string, share apiv1.ShareChange,
) (*Answer[apiv1.Share], error) {
	if share.Areas == nil {
		share.Areas = apiv1.Quantities{}
	}
	if share.Products == nil {
		share.Products = apiv1.Quantities{}
	}
	return call[apiv1.Share](ctx, c, routePutShare.write(ctx, contract, site).with(share))
}
