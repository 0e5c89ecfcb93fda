package client

import (
	"context"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

// DeclareDark frees the seats that wait for a site which has lost power (rule S5). It takes an
// operator. If programs still run there, their seats are then in use twice.
func (c *Client) DeclareDark(ctx context.Context, site string) (*Answer[apiv1.DarkSite], error) {
	if err := signed.CheckName("site", site); err != nil {
		return nil, refused(err)
	}
	r, err := write(ctx, "POST", "/v1/sites/"+site+"/dark", nil)
	return call[apiv1.DarkSite](ctx, c, r, err)
}

// Exposure counts the seats that would end if their holder's site were cut off (rule S6).
func (c *Client) Exposure(ctx context.Context, options ...ReadOption) (*Answer[apiv1.Exposure], error) {
	return call[apiv1.Exposure](ctx, c, get("/v1/cluster/exposure", options), nil)
}
