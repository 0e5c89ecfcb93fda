package client

import (
	"context"
	"errors"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

// Shares lists what sites may have of a contract, and what they have.
func (c *Client) Shares(ctx context.Context, contract string, options ...ReadOption) (*Answer[apiv1.ShareList], error) {
	if err := signed.CheckName("contract", contract); err != nil {
		return nil, refused(err)
	}
	return call[apiv1.ShareList](ctx, c, get("/v1/contracts/"+contract+"/shares", options), nil)
}

// PutShare limits what the instances and pools of a site may have of a contract (rule P8).
func (c *Client) PutShare(ctx context.Context, contract, site string, share apiv1.ShareChange) (*Answer[apiv1.Share], error) {
	if share.Areas == nil {
		share.Areas = apiv1.Quantities{}
	}
	if share.Products == nil {
		share.Products = apiv1.Quantities{}
	}
	return c.changeShare(ctx, "PUT", contract, site, share)
}

// RemoveShare removes a site's limit.
func (c *Client) RemoveShare(ctx context.Context, contract, site string) (*Answer[apiv1.Share], error) {
	return c.changeShare(ctx, "DELETE", contract, site, nil)
}

func (c *Client) changeShare(ctx context.Context, method, contract, site string, body any) (*Answer[apiv1.Share], error) {
	if err := errors.Join(signed.CheckName("contract", contract), signed.CheckName("site", site)); err != nil {
		return nil, refused(err)
	}
	r, err := write(ctx, method, "/v1/contracts/"+contract+"/shares/"+site, body)
	return call[apiv1.Share](ctx, c, r, err)
}
