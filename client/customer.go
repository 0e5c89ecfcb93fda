package client

import (
	"context"
	"fmt"
	"io"
	"net/url"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/plain"
)

// Customers lists up to n hosted customers, ordered by renewal date. after is the Next field of the
// previous page, or empty for the first page. If n is 0, the node uses its default page size.
func (c *Client) Customers(
	ctx context.Context, after string, n int, options ...ReadOption,
) (*Answer[apiv1.CustomerList], error) {
	r := routeListCustomers.list(n, options)
	r.set("after", after)
	return call[apiv1.CustomerList](ctx, c, r)
}

// WithRemoved makes Customers also list the customers that were removed.
func WithRemoved() ReadOption { return func(q url.Values) { q.Set("removed", "true") } }

// OnlyCustomers makes Customers list only some: "renewals", "trials", "requests" or "suspended".
func OnlyCustomers(which string) ReadOption { return func(q url.Values) { q.Set("only", which) } }

// ResumeCustomer resumes a suspended customer (rule M8).
func (c *Client) ResumeCustomer(ctx context.Context, name string) (*Answer[apiv1.Customer], error) {
	return call[apiv1.Customer](ctx, c, routeResumeCustomer.write(ctx, name))
}

// ResumeCustomerAt is like ResumeCustomer, for an event that happened at the given time, such as a payment. If the
// cluster has already processed a later event, nothing changes, and the response has EventIgnored set.
func (c *Client) ResumeCustomerAt(ctx context.Context, name string, event time.Time) (*Answer[apiv1.Customer], error) {
	r := routeResumeCustomer.write(ctx, name).with(apiv1.CustomerResumption{EventTime: &event})
	return call[apiv1.Customer](ctx, c, r)
}

// ExportCustomer writes a hosted customer's data to w, as the JSON of an apiv1.CustomerExport (rule M9).
// name is the customer's id or current name.
func (c *Client) ExportCustomer(
	ctx context.Context, name string, w io.Writer, options ...ReadOption,
) (*Answer[struct{}], error) {
	r := routeExportCustomer.read(options, name)
	r.accept = jsonType
	r.downloadTo = w
	return call[struct{}](ctx, c, r)
}

func checkCustomer(name string) error {
	if name == "." || name == ".." {
		return fmt.Errorf("customer: %q is not a valid name", name)
	}
	return plain.CheckLine("customer", name)
}
