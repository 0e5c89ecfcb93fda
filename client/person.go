package client

import (
	"context"
	"io"
	"net/url"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/connection"
)

// Person writes everything that is stored about a person to w, as a JSON apiv1.PersonFile. The node
// has to search its audit trail, so this can take a long time.
func (c *Client) Person(
	ctx context.Context, name string, w io.Writer, options ...ReadOption,
) (*Answer[struct{}], error) {
	r := routeShowPerson.read(options).with(apiv1.PersonName{Name: name}).ofCustomer(ctx)
	return c.download(ctx, r, jsonType, w)
}

// ForgetPerson erases a person's name from all stored data (rule R4). With a customer's token, or
// with WithCustomer, it affects only that customer's data. A node has finished erasing the name
// from its disk once the Erased field of its status has reached the response's Index.
func (c *Client) ForgetPerson(ctx context.Context, name string) (*Answer[apiv1.PersonForgotten], error) {
	r := routeForgetPerson.write(ctx).with(apiv1.PersonName{Name: name}).ofCustomer(ctx)
	r.set("everywhere", ctx.Value(everywhereKey{}) != nil)
	// The node first searches its history for former names and machines.
	r.longPollTime = MaxWait
	return call[apiv1.PersonForgotten](ctx, c, r)
}

// BlockPerson blocks a person in all pools and instances, or in those of one customer (rule R7).
func (c *Client) BlockPerson(ctx context.Context, name string) (*Answer[apiv1.BlockChange], error) {
	return c.BlockPersonFrom(ctx, name, nil)
}

// BlockPersonFrom blocks a person from a time in the future, or at once if starts is nil (rule R8). Call it again to
// move the time, or UnblockPerson to cancel it.
func (c *Client) BlockPersonFrom(
	ctx context.Context, name string, starts *time.Time,
) (*Answer[apiv1.BlockChange], error) {
	r := routeBlockPerson.write(ctx).with(apiv1.PersonName{Name: name}).ofCustomer(ctx)
	r.set("everywhere", ctx.Value(everywhereKey{}) != nil).set("exact", ctx.Value(exactNameKey{}) != nil)
	if starts != nil {
		r.set("starts", starts.UTC().Format(time.RFC3339Nano))
	}
	return call[apiv1.BlockChange](ctx, c, r)
}

type (
	everywhereKey struct{}
	exactNameKey  struct{}
)

// WithEverywhere confirms that a block or an erasure is meant for everybody with the name. Without it, they fail with
// apiv1.CodePersonAmbiguous if several hosted customers have the name (rules R4, R7).
func WithEverywhere(ctx context.Context) context.Context {
	return context.WithValue(ctx, everywhereKey{}, true)
}

// WithExactName confirms that a block is meant only for the name as it is written. Without it, the block fails with
// apiv1.CodeLoginAmbiguous if a login or an address may be the same person's (rule R7).
func WithExactName(ctx context.Context) context.Context {
	return context.WithValue(ctx, exactNameKey{}, true)
}

// FromAddress makes Explain evaluate the request as if it came from this IP address (rule W1).
func FromAddress(ip string) ReadOption { return func(q url.Values) { q.Set("address", ip) } }

// WithUsersToken makes Explain check the client token that the request's user used last, instead of the caller's.
func WithUsersToken() ReadOption { return func(q url.Values) { q.Set("users_token", "true") } }

// Find searches for customers, contracts, people, hosts, pools and products by part of their name, and for a customer
// by a license key, which it keeps out of the URL. The results include only what the caller's role may read.
func (c *Client) Find(ctx context.Context, part string, options ...ReadOption) (*Answer[apiv1.Found], error) {
	if connection.MayBeSecret(part) {
		return call[apiv1.Found](ctx, c, routeFindPrivately.read(options).with(apiv1.SearchText{Q: part}))
	}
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
	r := routeGetPerson.read(options).ofCustomer(ctx)
	r.query.Set("name", q.Name)
	r.set("product", q.Product)
	r.set("before", q.Before)
	return call[apiv1.PersonSummary](ctx, c, r)
}
