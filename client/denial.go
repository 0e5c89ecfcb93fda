package client

import (
	"context"

	"github.com/licet/licet/api/apiv1"
)

// DenialQuery selects recent denials. The zero value selects the newest 100.
type DenialQuery struct {
	Pool string
	// Unserved selects only the entries that DenialList.PeopleUnserved counts.
	Unserved bool
	// Limit is at most 1,000.
	Limit uint64
}

// Denials lists who was denied a seat in the last 24 hours, newest first (rule K16).
func (c *Client) Denials(ctx context.Context, q DenialQuery, options ...ReadOption) (*Answer[apiv1.DenialList], error) {
	r := routeListDenials.read(options)
	r.set("pool", q.Pool)
	r.setNumber("limit", q.Limit)
	if q.Unserved {
		r.set("unserved", "true")
	}
	return call[apiv1.DenialList](ctx, c, r)
}
