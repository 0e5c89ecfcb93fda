package client

import (
	"context"
	"io"

	"github.com/licet/licet/api/apiv1"
)

// Person writes everything that is stored about a person to w, as a JSON apiv1.PersonFile. The node
// has to search its audit trail, so this can take a long time.
func (c *Client) Person(
	ctx context.Context, name string, w io.Writer, options ...ReadOption,
) (*Answer[struct{}], error) {
	r := routeShowPerson.read(options).with(apiv1.PersonName{Name: name}).ofCustomer(ctx)
	r.accept = jsonType
	r.downloadTo = w
	return call[struct{}](ctx, c, r)
}

// ForgetPerson erases a person's name from all stored data (rule R4). With a customer's token, or
// with WithCustomer, it affects only that customer's data. A node has finished erasing the name
// from its disk once the Erased field of its status has reached the response's Index.
func (c *Client) ForgetPerson(ctx context.Context, name string) (*Answer[apiv1.PersonForgotten], error) {
	r := routeForgetPerson.write(ctx).with(apiv1.PersonName{Name: name}).ofCustomer(ctx)
	// The node first searches its history for former names and machines.
	r.longPollTime = MaxWait
	return call[apiv1.PersonForgotten](ctx, c, r)
}

// Blocks lists one page of the people who are blocked (rule R7). after is the previous page's Next, or "".
func (c *Client) Blocks(ctx context.Context, after string, options ...ReadOption) (*Answer[apiv1.BlockList], error) {
	r := routeListBlocks.list(0, options).ofCustomer(ctx)
	r.set("after", after)
	return call[apiv1.BlockList](ctx, c, r)
}
