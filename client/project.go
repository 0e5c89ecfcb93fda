package client

import (
	"context"

	"github.com/licet/licet/api/apiv1"
)

// Projects lists one page of a pool's open projects, in name order. An empty after selects the
// first page. A pageSize of 0 means the node's default.
func (c *Client) Projects(
	ctx context.Context, pool, after string, pageSize int, options ...ReadOption,
) (*Answer[apiv1.ProjectList], error) {
	r := routeListProjects.list(pageSize, options, pool)
	r.set("after", after)
	return call[apiv1.ProjectList](ctx, c, r)
}

// ConvertProject switches an open project from a team product to a mono product, or the reverse. It
// needs the handle of one of the project's connections (rule T5). A client with VendorKeys requires
// a proof of the conversion, which nodes of release 0.2.0 and earlier don't supply.
func (c *Client) ConvertProject(ctx context.Context, pool string, to apiv1.Conversion) (*Answer[apiv1.Project], error) {
	r := routeConvertProject.write(ctx, pool).with(to)
	r.checkResponse = requireProof
	return call[apiv1.Project](ctx, c, r)
}
