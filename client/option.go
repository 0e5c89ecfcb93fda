package client

import (
	"context"
	"net/url"
	"strconv"

	"github.com/licet/licet/api/apiv1"
)

type (
	requestIDKey struct{}
	dryRunKey    struct{}
)

// WithRequestID returns a context in which a write uses this request id (its idempotency key)
// instead of a generated one (rule E1). The id has 1 to 64 characters from A-Z a-z 0-9 . _ : -. Use
// each id for only one write, for example to retry that write after an unknown outcome.
func WithRequestID(ctx context.Context, id string) context.Context {
	return context.WithValue(ctx, requestIDKey{}, id)
}

// WithDryRun returns a context in which writes report what would happen and change nothing (rule
// K7). Changes to the cluster's membership have no dry run and fail with this context.
func WithDryRun(ctx context.Context) context.Context {
	return context.WithValue(ctx, dryRunKey{}, true)
}

func isDryRun(ctx context.Context) bool {
	dry, _ := ctx.Value(dryRunKey{}).(bool)
	return dry
}

// ReadOption is an option for a read, such as its consistency or a filter.
type ReadOption func(url.Values)

// Consistency chooses between linearizable reads, which are the default, and stale reads.
func Consistency(level apiv1.Consistency) ReadOption {
	return func(q url.Values) { q.Set("consistency", string(level)) }
}

// Stale reads from the node's local state, even if a network partition has isolated the node.
// Meta.Age says how old the data may be.
func Stale() ReadOption { return Consistency(apiv1.ConsistencyStale) }

// FailIfIsolated makes a read fail within about two seconds if it reaches only isolated nodes, instead of
// retrying until the client's Timeout. Error.Isolated identifies that failure.
func FailIfIsolated() ReadOption { return func(q url.Values) { q.Set("hurried", "true") } }

// MinIndex makes the node wait until it has applied the given log index, usually from Meta.Index.
func MinIndex(index uint64) ReadOption {
	return func(q url.Values) { q.Set("min_index", strconv.FormatUint(index, 10)) }
}

// Search makes Pools, Accounts and Leases list only entries whose name, user or host contains text.
// An empty text matches everything.
func Search(text string) ReadOption {
	return func(q url.Values) {
		if text != "" {
			q.Set("search", text)
		}
	}
}

// OnlyFull makes Pools list only pools that have no free seat of some product, or have queued
// requests.
func OnlyFull() ReadOption { return func(q url.Values) { q.Set("full", "true") } }

type customerKey struct{}

// WithCustomer returns a context in which an operator's calls for groups, token lists and people
// apply to a hosted customer (rule M1). Other calls ignore it. A client that uses the customer's
// own token doesn't need it.
func WithCustomer(ctx context.Context, customer string) context.Context {
	return context.WithValue(ctx, customerKey{}, customer)
}

// ofCustomer adds the context's customer to a request.
func (r *request) ofCustomer(ctx context.Context) *request {
	customer, _ := ctx.Value(customerKey{}).(string)
	r.set("customer", customer)
	return r
}
