package client

import (
	"context"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// PoolPage selects one page of pools, in name order.
type PoolPage struct {
	// Contract limits the list to one contract. Empty means all contracts.
	Contract string
	// After is the name after which the page starts. Leave it empty for the first page.
	After string
	// Limit is the page size, from 1 to 1000. 0 means the node's default.
	Limit int
}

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
	return func(r *request) {
		if revision != 0 {
			r.ifMatch = entityTag(revision)
		}
	}
}

// DeletePool deletes a pool. With force, it also ends the pool's leases and tickets.
func (c *Client) DeletePool(ctx context.Context, pool string, force bool) (*Answer[apiv1.PoolChange], error) {
	r := routeDeletePool.write(ctx, pool)
	if force {
		r.set("force", "true")
	}
	return call[apiv1.PoolChange](ctx, c, r)
}

// Pools lists one page of pools.
func (c *Client) Pools(ctx context.Context, page PoolPage, options ...ReadOption) (*Answer[apiv1.PoolList], error) {
	r := routeListPools.list(page.Limit, options)
	r.set("contract", page.Contract)
	r.set("after", page.After)
	return call[apiv1.PoolList](ctx, c, r)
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
