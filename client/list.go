package client

import (
	"cmp"
	"context"
	"iter"
	"strings"

	"github.com/licet/licet/api/apiv1"
)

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
				yield(none, &Error{
					Code: CodeBadAnswer, Meta: answer.Meta, Next: checkEndpointAdvice,
					Detail: answer.Endpoint + " returned a page of the list that was already read.",
				})
				return
			}
			cursor = next
		}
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

// AllAccounts iterates over an instance's named users. It fetches a page at a time, so later pages
// may show a newer state. It stops after the first error.
func (c *Client) AllAccounts(
	ctx context.Context, serial uint64, options ...ReadOption,
) iter.Seq2[apiv1.Account, error] {
	fetch := func(after string) (*Answer[apiv1.AccountList], error) {
		const largestPage = 1000
		return c.Accounts(ctx, serial, AccountPage{After: after, Limit: largestPage}, options...)
	}
	split := func(l *apiv1.AccountList) ([]apiv1.Account, string) { return l.Accounts, l.Next }
	return paginate("", fetch, split, compareAccounts)
}

// AllAuditRows iterates over the audit entries that match page, oldest first. It starts after
// page.After, or else at the first entry, and fetches a page at a time. It skips entries that the
// node does not have; Audit reports such gaps. It stops after the first error.
func (c *Client) AllAuditRows(
	ctx context.Context, page AuditPage, options ...ReadOption,
) iter.Seq2[apiv1.AuditRow, error] {
	fetch := func(after uint64) (*Answer[apiv1.AuditList], error) {
		page.After = &after
		return c.Audit(ctx, page, options...)
	}
	split := func(l *apiv1.AuditList) ([]apiv1.AuditRow, uint64) { return l.Rows, l.Next }
	return paginate(page.start(), fetch, split, cmp.Compare)
}

// AccountPage selects one page of named users, in name order.
type AccountPage struct {
	// After is the name after which the page starts. Leave it empty for the first page.
	After string
	// Limit is the page size, from 1 to 1000. 0 means the node's default.
	Limit int
}

// NumberPage selects one page of a list that is sorted by id.
type NumberPage struct {
	// After is the id after which the page starts. Use 0 for the first page.
	After uint64
	// Limit is the page size, from 1 to 1000. 0 means the node's default.
	Limit int
}

// ContractPage selects one page of contracts, in id order.
type ContractPage struct {
	// After is the id after which the page starts. Leave it empty for the first page.
	After string
	// Limit is the page size, from 1 to 1000. 0 means the node's default.
	Limit int
}

// InstancePage selects one page of instances, in serial number order.
type InstancePage struct {
	// Contract limits the list to one contract. Empty means all contracts.
	Contract string
	// After is the serial number after which the page starts. Use 0 for the first page.
	After uint64
	// Limit is the page size, from 1 to 1000. 0 means the node's default.
	Limit int
}

// DeliveryPage selects one page of deliveries.
type DeliveryPage struct {
	NumberPage
	// Notice limits the list to the deliveries of one notification. 0 means all notifications.
	Notice uint64
	// State is "waiting", "delivered" or "dead". Empty means any state.
	State string
}

// GroupPage selects one page of groups, in name order.
type GroupPage struct {
	// After is the name after which the page starts. Leave it empty for the first page.
	After string
	// Limit is the page size, from 1 to 1000. 0 means the node's default.
	Limit int
}

// PoolPage selects one page of pools, in name order.
type PoolPage struct {
	// Contract limits the list to one contract. Empty means all contracts.
	Contract string
	// After is the name after which the page starts. Leave it empty for the first page.
	After string
	// Limit is the page size, from 1 to 1000. 0 means the node's default.
	Limit int
}

// LeasePage selects one page of leases, in id order. An empty filter matches every lease.
type LeasePage struct {
	Pool, User, Project string
	// After is the id after which the page starts. Use 0 for the first page.
	After uint64
	// Limit is the page size, from 1 to 1000. 0 means the node's default.
	Limit int
}
