package client

import (
	"context"
	"net/url"

	"github.com/licet/licet/api/apiv1"
)

// LeasePage selects one page of leases, in id order. An empty filter matches every lease.
type LeasePage struct {
	Pool, User, Project string
	// After is the id after which the page starts. Use 0 for the first page.
	After uint64
	// Limit is the page size, from 1 to 1000. 0 means the node's default.
	Limit int
}

// Leases lists one page of leases, without their handles.
func (c *Client) Leases(ctx context.Context, page LeasePage, options ...ReadOption) (*Answer[apiv1.LeaseList], error) {
	r := routeListLeases.list(page.Limit, options)
	r.set("pool", page.Pool)
	r.set("user", page.User)
	r.set("project", page.Project)
	r.setNumber("after", page.After)
	return call[apiv1.LeaseList](ctx, c, r)
}

// Renew extends a lease (rule K2). handle is the lease's secret handle. ttl is the new lease time
// in seconds, and 0 keeps the current one.
func (c *Client) Renew(ctx context.Context, id uint64, handle string, ttl uint32) (*Answer[apiv1.Renewed], error) {
	return c.RenewWith(ctx, id, apiv1.Renewal{Handle: handle, TTL: ttl})
}

// RenewWith is like Renew, but can also report how long the program has been idle (rule L1). If the
// response has Warned set, the lease was not extended, and TTL is the time that remains.
func (c *Client) RenewWith(ctx context.Context, id uint64, renewal apiv1.Renewal) (*Answer[apiv1.Renewed], error) {
	return c.renew(ctx, id, renewal, false)
}

func (c *Client) renew(
	ctx context.Context, id uint64, renewal apiv1.Renewal, mayBatch bool,
) (*Answer[apiv1.Renewed], error) {
	r := routeRenewLease.write(ctx, id).with(renewal)
	r.checkResponse = requireRenewalOf(id)
	r.mayBatch = mayBatch
	return call[apiv1.Renewed](ctx, c, r)
}

// Return checks in a lease (rule K3). handle is the lease's secret handle. Return also succeeds if
// the lease has already ended.
func (c *Client) Return(ctx context.Context, id uint64, handle string) (*Answer[apiv1.LeaseEnded], error) {
	r := routeReturnLease.write(ctx, id).with(apiv1.Held{Handle: handle})
	r.failIfIsolated = true
	// The client records leases on disk, so that the user's next program can resume them (rule S7). Unless this is a
	// dry run, suspend this lease's record. Finish deletes the record if the check-in may have succeeded, and otherwise
	// makes it usable again.
	if r.mutates {
		r.endingLeases = c.resumeStore.SuspendForCheckIn(handle)
	}
	a, err := call[apiv1.LeaseEnded](ctx, c, r)
	r.endingLeases.Finish(err == nil || r.inDoubt)
	return a, err
}

// Revoke ends a lease without its handle (rule K6). The holder is shown the reason, which may be
// empty. A shared resource stays in use until its holder releases it or the lease expires
// (rule V8).
func (c *Client) Revoke(ctx context.Context, id uint64, reason string) (*Answer[apiv1.LeaseEnded], error) {
	return c.revoke(ctx, id, reason, false)
}

// RevokeByForce is like Revoke, but frees a shared resource immediately, even though its job may
// still be running, and even if a network partition has isolated the lease's home node (rule S4).
// A vendor's seat still waits for its home node; the response then has WaitsFor set.
func (c *Client) RevokeByForce(ctx context.Context, id uint64, reason string) (*Answer[apiv1.LeaseEnded], error) {
	return c.revoke(ctx, id, reason, true)
}

func (c *Client) revoke(ctx context.Context, id uint64, reason string, force bool) (*Answer[apiv1.LeaseEnded], error) {
	r := routeRevokeLease.write(ctx, id)
	r.set("reason", reason)
	if force {
		r.set("force", "true")
	}
	return call[apiv1.LeaseEnded](ctx, c, r)
}

// WithHandle sends the secret handle of the lease or ticket to read. A client token needs it unless
// the token is limited to one user.
func WithHandle(handle string) ReadOption { return func(q url.Values) { q.Set("handle", handle) } }
