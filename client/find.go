package client

import (
	"context"

	"github.com/licet/licet/api/apiv1"
)

// Find searches for people, machines, pools and products by a part of their names. The caller finds
// only what their role may read.
func (c *Client) Find(ctx context.Context, part string, options ...ReadOption) (*Answer[apiv1.Found], error) {
	r := routeFind.read(options)
	r.query.Set("q", part)
	return call[apiv1.Found](ctx, c, r)
}

// PersonQuery selects a person's summary.
type PersonQuery struct {
	Name string
	// Product is one for which to say whether the person would get a seat. It may be empty.
	Product string
	// Before is the Previous of a summary, to get earlier events. 0 gets the newest.
	Before uint64
}

// PersonSummary says what a person holds and waits for, what happened to them lately, and whether
// they would get a seat. People may ask about themselves, and the help desk about anybody.
func (c *Client) PersonSummary(ctx context.Context, q PersonQuery, options ...ReadOption) (*Answer[apiv1.PersonSummary], error) {
	r := routeGetPerson.read(options)
	r.query.Set("name", q.Name)
	r.set("product", q.Product)
	r.number("before", q.Before)
	return call[apiv1.PersonSummary](ctx, c, r)
}
