package client

import (
	"context"
	"net/url"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

// GroupPage selects one page of groups, in name order.
type GroupPage struct {
	// After is the name after which the page starts. Leave it empty for the first page.
	After string
	// Limit is the page size, from 1 to 1000. 0 means the node's default.
	Limit int
}

// Groups lists one page of the groups that the cluster keeps, without their members.
func (c *Client) Groups(ctx context.Context, page GroupPage, options ...ReadOption) (*Answer[apiv1.GroupList], error) {
	r := get("/v1/groups", append([]ReadOption{limit(page.Limit)}, options...))
	r.set("after", page.After)
	return call[apiv1.GroupList](ctx, c, r.ofCustomer(ctx), nil)
}

// Group returns a group with its members.
func (c *Client) Group(ctx context.Context, name string, options ...ReadOption) (*Answer[apiv1.Group], error) {
	if err := signed.CheckName("group", name); err != nil {
		return nil, refused(err)
	}
	return call[apiv1.Group](ctx, c, get("/v1/groups/"+name, options).ofCustomer(ctx), nil)
}

// PutGroup creates a group, or replaces its members (rule W2).
func (c *Client) PutGroup(ctx context.Context, name string, members apiv1.GroupMembers) (*Answer[apiv1.GroupChange], error) {
	return c.changeGroup(ctx, "PUT", name, members)
}

// EditGroup removes members from a group, and then adds others.
func (c *Client) EditGroup(ctx context.Context, name string, edit apiv1.GroupEdit) (*Answer[apiv1.GroupChange], error) {
	return c.changeGroup(ctx, "PATCH", name, edit)
}

// DeleteGroup deletes a group. It is refused while a pool names the group.
func (c *Client) DeleteGroup(ctx context.Context, name string) (*Answer[apiv1.GroupChange], error) {
	return c.changeGroup(ctx, "DELETE", name, nil)
}

func (c *Client) changeGroup(ctx context.Context, method, name string, body any) (*Answer[apiv1.GroupChange], error) {
	if err := signed.CheckName("group", name); err != nil {
		return nil, refused(err)
	}
	r, err := write(ctx, method, "/v1/groups/"+name, body)
	return call[apiv1.GroupChange](ctx, c, r.ofCustomer(ctx), err)
}

// FromAddress makes Explain suppose that the request comes from this IP address (rule W1).
func FromAddress(ip string) ReadOption { return func(q url.Values) { q.Set("address", ip) } }
