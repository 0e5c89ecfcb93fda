package client

import (
	"context"
	"net/url"
	"strconv"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// ContractPage selects one page of contracts, in id order.
type ContractPage struct {
	// After is the id after which the page starts. Leave it empty for the first page.
	After string
	// Limit is the page size, from 1 to 1000. 0 means the node's default.
	Limit int
}

func withLimit(pageSize int) ReadOption {
	return func(q url.Values) {
		if pageSize != 0 {
			q.Set("limit", strconv.Itoa(pageSize))
		}
	}
}

// ContractUsage returns a signed usage report for billing, with a contract's peak usage in the
// month that contains the given time. A zero time means last month.
func (c *Client) ContractUsage(
	ctx context.Context, id string, month time.Time, options ...ReadOption,
) (*Answer[apiv1.ContractUsage], error) {
	r := routeGetContractUsage.read(options, id)
	if !month.IsZero() {
		r.query.Set("month", month.UTC().Format("2006-01"))
	}
	return call[apiv1.ContractUsage](ctx, c, r)
}

// Contracts lists one page of contracts, without their documents.
func (c *Client) Contracts(
	ctx context.Context, page ContractPage, options ...ReadOption,
) (*Answer[apiv1.ContractList], error) {
	r := routeListContracts.list(page.Limit, options)
	r.set("after", page.After)
	return call[apiv1.ContractList](ctx, c, r)
}
