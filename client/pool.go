package client

import (
	"cmp"
	"context"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// ReplacePool replaces the whole definition of the pool with that name. Omitted fields go back to
// their defaults. A dry run shows who would be affected. If you edit a definition that you have
// read, pass IfRevision, so that you don't overwrite somebody else's change.
func (c *Client) ReplacePool(
	ctx context.Context, definition apiv1.PoolDefinition, options ...ReplaceOption,
) (*Answer[apiv1.PoolChange], error) {
	r := routeReplacePool.write(ctx, definition.Name).with(definition)
	for _, option := range options {
		option(r)
	}
	return call[apiv1.PoolChange](ctx, c, r)
}

// ReplaceOption sets a condition for a replacement.
type ReplaceOption func(*request)

// IfRevision makes the replacement fail with apiv1.CodePoolChanged unless the pool is at this
// revision (rule E4). 0 accepts any revision. WithRevision does the same for any kind of object.
func IfRevision(revision uint64) ReplaceOption {
	return func(r *request) { r.revision = cmp.Or(revision, r.revision) }
}

// UsageOf selects the pool, product and hours for Usage.
type UsageOf struct {
	Pool string
	// Product is one of the pool's products. Empty means the whole pool.
	Product string
	// From and To select every hour that overlaps the period between them. Zero values mean the
	// last 24 hours.
	From, To time.Time
}

// Usage returns the peak usage (high-water mark) and the denials for each hour.
func (c *Client) Usage(ctx context.Context, query UsageOf, options ...ReadOption) (*Answer[apiv1.Usage], error) {
	r := routeGetUsage.read(options, query.Pool)
	r.set("product", query.Product)
	for name, at := range map[string]time.Time{"from": query.From, "to": query.To} {
		if !at.IsZero() {
			r.set(name, at.UTC().Format(time.RFC3339))
		}
	}
	return call[apiv1.Usage](ctx, c, r)
}
