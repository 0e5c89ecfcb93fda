package client

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"strings"

	"github.com/licet/licet/api/apiv1"
)

// nodeDefaultPageSize leaves the size of a page to the node.
const nodeDefaultPageSize = 0

// paginate returns an iterator over all items of a list, starting after the cursor after. fetch gets
// one page. split returns a page's items and the next cursor, which is zero on the last page.
// compare orders cursors, to detect a list that does not advance.
func paginate[Item, Page any, Cursor comparable](
	after Cursor,
	fetch func(after Cursor) (*Answer[Page], error),
	split func(*Page) (items []Item, next Cursor),
	compare func(a, b Cursor) int,
) iter.Seq2[Item, error] {
	return func(yield func(Item, error) bool) {
		var none Item
		var noMorePages Cursor
		cursor := after
		for {
			answer, err := fetch(cursor)
			if err != nil {
				yield(none, err)
				return
			}
			list, next := split(&answer.Value)
			for _, x := range list {
				if !yield(x, nil) {
					return
				}
			}
			switch {
			case next == noMorePages:
				return
			case compare(next, cursor) <= 0:
				yield(none, repeatedPageError(answer.Meta))
				return
			}
			cursor = next
		}
	}
}

// repeatedPageError returns the error for a list whose cursor does not advance.
func repeatedPageError(meta Meta) *Error {
	return &Error{
		Code: CodeBadAnswer, Meta: meta,
		Detail: fmt.Sprintf("%s returned a page of the list that was already read.", meta.Endpoint),
		Next:   "Check that the endpoint is a licet node, and that no proxy modifies its responses.",
	}
}

// compareAccounts orders account names as the cluster does, ignoring ASCII case.
func compareAccounts(a, b string) int {
	lower := func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			return r + 'a' - 'A'
		}
		return r
	}
	return cmp.Compare(strings.Map(lower, a), strings.Map(lower, b))
}

// AllContracts iterates over all contracts. It fetches a page at a time, so later pages may show a
// newer state. It stops after the first error.
func (c *Client) AllContracts(ctx context.Context, options ...ReadOption) iter.Seq2[apiv1.Contract, error] {
	fetch := func(after string) (*Answer[apiv1.ContractList], error) {
		return c.Contracts(ctx, ContractPage{After: after}, options...)
	}
	split := func(l *apiv1.ContractList) ([]apiv1.Contract, string) { return l.Contracts, l.Next }
	return paginate("", fetch, split, cmp.Compare)
}

// AllInstances iterates over a contract's instances, or over all instances if contract is empty. It
// fetches a page at a time, so later pages may show a newer state. It stops after the first error.
func (c *Client) AllInstances(
	ctx context.Context, contract string, options ...ReadOption,
) iter.Seq2[apiv1.Instance, error] {
	fetch := func(after uint64) (*Answer[apiv1.InstanceList], error) {
		return c.Instances(ctx, InstancePage{Contract: contract, After: after}, options...)
	}
	split := func(l *apiv1.InstanceList) ([]apiv1.Instance, uint64) { return l.Instances, l.Next }
	return paginate(0, fetch, split, cmp.Compare)
}

// AllPools iterates over a contract's pools, or over all pools if contract is empty. It fetches a
// page at a time, so later pages may show a newer state. It stops after the first error.
func (c *Client) AllPools(ctx context.Context, contract string, options ...ReadOption) iter.Seq2[apiv1.Pool, error] {
	fetch := func(after string) (*Answer[apiv1.PoolList], error) {
		return c.Pools(ctx, PoolPage{Contract: contract, After: after}, options...)
	}
	split := func(l *apiv1.PoolList) ([]apiv1.Pool, string) { return l.Pools, l.Next }
	return paginate("", fetch, split, cmp.Compare)
}

// AllLeases iterates over the leases that match page, starting after page.After. It fetches
// page.Limit leases at a time, so later pages may show a newer state. It stops after the first
// error.
func (c *Client) AllLeases(ctx context.Context, page LeasePage, options ...ReadOption) iter.Seq2[apiv1.Lease, error] {
	fetch := func(after uint64) (*Answer[apiv1.LeaseList], error) {
		page.After = after
		return c.Leases(ctx, page, options...)
	}
	split := func(l *apiv1.LeaseList) ([]apiv1.Lease, uint64) { return l.Leases, l.Next }
	return paginate(page.After, fetch, split, cmp.Compare)
}

// AllTickets iterates over a pool's tickets in queue order. It fetches a page at a time, so later
// pages may show a newer state. It stops after the first error.
func (c *Client) AllTickets(ctx context.Context, pool string, options ...ReadOption) iter.Seq2[apiv1.Ticket, error] {
	fetch := func(after uint64) (*Answer[apiv1.TicketList], error) {
		return c.Tickets(ctx, pool, after, nodeDefaultPageSize, options...)
	}
	split := func(l *apiv1.TicketList) ([]apiv1.Ticket, uint64) { return l.Tickets, l.Next }
	return paginate(0, fetch, split, cmp.Compare)
}

// AllProjects iterates over a pool's open projects. It fetches a page at a time, so later pages may
// show a newer state. It stops after the first error.
func (c *Client) AllProjects(ctx context.Context, pool string, options ...ReadOption) iter.Seq2[apiv1.Project, error] {
	fetch := func(after string) (*Answer[apiv1.ProjectList], error) {
		return c.Projects(ctx, pool, after, nodeDefaultPageSize, options...)
	}
	split := func(l *apiv1.ProjectList) ([]apiv1.Project, string) { return l.Projects, l.Next }
	return paginate("", fetch, split, cmp.Compare)
}

// AllAccounts iterates over an instance's named users. It fetches a page at a time, so later pages
// may show a newer state. It stops after the first error.
func (c *Client) AllAccounts(
	ctx context.Context, serial uint64, options ...ReadOption,
) iter.Seq2[apiv1.Account, error] {
	fetch := func(after string) (*Answer[apiv1.AccountList], error) {
		return c.Accounts(ctx, serial, AccountPage{After: after}, options...)
	}
	split := func(l *apiv1.AccountList) ([]apiv1.Account, string) { return l.Accounts, l.Next }
	return paginate("", fetch, split, compareAccounts)
}

// AllNotices iterates over all notifications, oldest first. It fetches a page at a time, so later
// pages may show a newer state. It stops after the first error.
func (c *Client) AllNotices(ctx context.Context, options ...ReadOption) iter.Seq2[apiv1.Notice, error] {
	fetch := func(after uint64) (*Answer[apiv1.NoticeList], error) {
		return c.Notices(ctx, NumberPage{After: after}, options...)
	}
	split := func(l *apiv1.NoticeList) ([]apiv1.Notice, uint64) { return l.Notices, l.Next }
	return paginate(0, fetch, split, cmp.Compare)
}

// AllLicenseRequests iterates over a contract's license requests, or over all requests if contract
// is empty. It fetches a page at a time, so later pages may show a newer state. It stops after the
// first error.
func (c *Client) AllLicenseRequests(
	ctx context.Context, contract string, options ...ReadOption,
) iter.Seq2[apiv1.LicenseRequest, error] {
	fetch := func(after uint64) (*Answer[apiv1.LicenseRequestList], error) {
		return c.LicenseRequests(ctx, contract, NumberPage{After: after}, options...)
	}
	split := func(l *apiv1.LicenseRequestList) ([]apiv1.LicenseRequest, uint64) { return l.Requests, l.Next }
	return paginate(0, fetch, split, cmp.Compare)
}

// AllAuditRows iterates over the audit entries that match page, oldest first. It starts after
// page.After, or else at the first entry, and fetches a page at a time. It skips entries that the
// node does not have; Audit reports such gaps. It stops after the first error.
func (c *Client) AllAuditRows(
	ctx context.Context, page AuditPage, options ...ReadOption,
) iter.Seq2[apiv1.AuditRow, error] {
	first := uint64(0)
	if page.After != nil {
		first = *page.After
	}
	fetch := func(after uint64) (*Answer[apiv1.AuditList], error) {
		page.After = &after
		return c.Audit(ctx, page, options...)
	}
	split := func(l *apiv1.AuditList) ([]apiv1.AuditRow, uint64) { return l.Rows, l.Next }
	return paginate(first, fetch, split, cmp.Compare)
}

// AllDeliveries iterates over the deliveries that match page, in id order. It fetches a page at a
// time, so later pages may show a newer state. It stops after the first error.
func (c *Client) AllDeliveries(
	ctx context.Context, page DeliveryPage, options ...ReadOption,
) iter.Seq2[apiv1.Delivery, error] {
	fetch := func(after uint64) (*Answer[apiv1.DeliveryList], error) {
		page.After = after
		return c.Deliveries(ctx, page, options...)
	}
	split := func(l *apiv1.DeliveryList) ([]apiv1.Delivery, uint64) { return l.Deliveries, l.Next }
	return paginate(page.After, fetch, split, cmp.Compare)
}
