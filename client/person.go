package client

import (
	"context"
	"encoding/json"
	"io"

	"github.com/licet/licet/api/apiv1"
)

// Person writes all that is stored about a person to w, as the JSON of an apiv1.PersonFile. It takes as long as the
// node needs for its audit trail.
func (c *Client) Person(ctx context.Context, name string, w io.Writer, options ...ReadOption) (_ *Answer[struct{}], err error) {
	r := get("/v1/people/search", options)
	r.method, r.accept, r.sink = "POST", jsonType, w
	r.body, err = json.Marshal(apiv1.PersonName{Name: name})
	return call[struct{}](ctx, c, r, err)
}

// ForgetPerson erases a person's name everywhere (rule R4). A node has cleared its disk when Erased in its status is
// at least the answer's index.
func (c *Client) ForgetPerson(ctx context.Context, name string) (*Answer[apiv1.PersonForgotten], error) {
	r, err := write(ctx, "POST", "/v1/people/forget", apiv1.PersonName{Name: name})
	return call[apiv1.PersonForgotten](ctx, c, r, err)
}
