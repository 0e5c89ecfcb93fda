package client

import (
	"context"
	"encoding/json"
	"io"

	"github.com/licet/licet/api/apiv1"
)

// Person writes everything that is stored about a person to w, as a JSON apiv1.PersonFile. The node
// has to search its audit trail, so this can take a long time.
func (c *Client) Person(ctx context.Context, name string, w io.Writer, options ...ReadOption) (_ *Answer[struct{}], err error) {
	r := get("/v1/people/search", options)
	r.method, r.accept, r.sink = "POST", jsonType, w
	r.body, err = json.Marshal(apiv1.PersonName{Name: name})
	return call[struct{}](ctx, c, r.ofCustomer(ctx), err)
}

// ForgetPerson erases a person's name everywhere (rule R4). With a customer's token, or WithCustomer, it erases only
// that customer's person. A node has cleared its disk once Erased in its status has reached the answer's index.
func (c *Client) ForgetPerson(ctx context.Context, name string) (*Answer[apiv1.PersonForgotten], error) {
	r, err := write(ctx, "POST", "/v1/people/forget", apiv1.PersonName{Name: name})
	if err == nil {
		// The node first searches its history for former names and machines.
		r.wait = MaxWait
	}
	return call[apiv1.PersonForgotten](ctx, c, r.ofCustomer(ctx), err)
}
