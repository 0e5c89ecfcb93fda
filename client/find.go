package client

import (
	"context"

	"github.com/licet/licet/api/apiv1"
)

// Find searches for people, hosts, pools and products by part of their name. The results include
// only what the caller's role may read.
func (c *Client) Find(ctx context.Context, part string, options ...ReadOption) (*Answer[apiv1.Found], error) {
	r := routeFind.read(options)
	r.query.Set("q", part)
	return call[apiv1.Found](ctx, c, r)
}

// PersonQuery selects a person's summary.
type PersonQuery struct {
	Name string
	// Product, if set, adds to the summary whether the person would get a seat of this product.
	Product string
	// Before selects earlier events: set it to the Previous field of the last summary. 0 selects
	// the newest events.
	Before uint64
}

// PersonSummary returns a person's seats, queued requests and recent events, and whether they would
// get a seat. People can look up themselves, and the help desk can look up anybody.
func (c *Client) PersonSummary(
	ctx context.Context, q PersonQuery, options ...ReadOption,
) (*Answer[apiv1.PersonSummary], error) {
	r := routeGetPerson.read(options)
	r.query.Set("name", q.Name)
	r.set("product", q.Product)
	r.setNumber("before", q.Before)
	return call[apiv1.PersonSummary](ctx, c, r)
}
