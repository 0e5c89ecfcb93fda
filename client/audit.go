package client

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strconv"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// AuditPage says which rows of the audit trail to list. Without After it ends with the newest row, or
// before the row Before.
type AuditPage struct {
	// After and Before are row numbers; at most one of them is given.
	After  *uint64
	Before uint64
	// Limit is the most that are listed, 1 to 1000; 0 leaves it to the node.
	Limit int
	// Actor, Kind (such as create_instance), Outcome (ok, refused or a code) and RequestID restrict the list; empty means any.
	Actor, Kind, Outcome, RequestID string
	// Whole has each row given as the chain has it, too.
	Whole bool
	// Pool, User and Lease restrict the list to rows that name them. The row of a lease's end names the lease alone.
	Pool, User string
	Lease      uint64
	// WithoutRenewals leaves out the rows that only keep a lease or a ticket alive.
	WithoutRenewals bool
	// From has the list begin with the first row from a time on, as with After.
	From time.Time
}

// Audit lists a page of the audit trail in the order of decisions. Rows that the state has forgotten come out of
// the files of the node that answers.
func (c *Client) Audit(ctx context.Context, page AuditPage, options ...ReadOption) (*Answer[apiv1.AuditList], error) {
	r := get("/v1/audit", append([]ReadOption{limit(page.Limit)}, options...))
	if page.After != nil {
		r.query.Set("after", strconv.FormatUint(*page.After, 10))
	}
	if page.Before != 0 {
		r.query.Set("before", strconv.FormatUint(page.Before, 10))
	}
	for name, value := range map[string]string{"actor": page.Actor, "kind": page.Kind, "outcome": page.Outcome, "request_id": page.RequestID, "pool": page.Pool, "user": page.User} {
		if value != "" {
			r.query.Set(name, value)
		}
	}
	if page.Lease != 0 {
		r.query.Set("lease", strconv.FormatUint(page.Lease, 10))
	}
	if page.WithoutRenewals {
		r.query.Set("renewals", "false")
	}
	r.moment("from", page.From)
	if page.Whole {
		r.query.Set("row", "true")
	}
	return call[apiv1.AuditList](ctx, c, r, nil)
}

// AuditRow returns a row of the audit trail and, if the write was refused, why.
func (c *Client) AuditRow(ctx context.Context, seq uint64, options ...ReadOption) (*Answer[apiv1.AuditRow], error) {
	var err error
	if seq == 0 {
		err = refused(errors.New("seq: it is missing"))
	}
	return call[apiv1.AuditRow](ctx, c, get("/v1/audit/"+strconv.FormatUint(seq, 10), options), err)
}

// SearchAudit is Audit that goes on until the page is full or the trail ends: one request searches only a part of it.
func (c *Client) SearchAudit(ctx context.Context, page AuditPage, options ...ReadOption) (*Answer[apiv1.AuditList], error) {
	a, err := c.Audit(ctx, page, options...)
	want, forward := cmp.Or(page.Limit, 100), page.After != nil || !page.From.IsZero()
	for err == nil && len(a.Value.Rows) < want && page.turn(&a.Value, forward) {
		page.Limit = want - len(a.Value.Rows)
		var more *Answer[apiv1.AuditList]
		if more, err = c.Audit(ctx, page, options...); err != nil {
			return nil, err
		}
		older, newer := more.Value, a.Value
		if forward {
			older, newer = newer, older
		}
		newer.Rows, newer.Missing = append(older.Rows, newer.Rows...), append(older.Missing, newer.Missing...)
		newer.Previous, newer.Searched = older.Previous, older.Searched+newer.Searched
		a.Value = newer
		a.Raw, err = json.Marshal(newer)
	}
	return a, err
}

// turn goes to the page behind a list, or before it, and reports whether there is one.
func (p *AuditPage) turn(list *apiv1.AuditList, forward bool) (more bool) {
	if forward {
		more, p.After = list.Next > *cmp.Or(p.After, new(uint64)), new(list.Next)
	} else {
		more, p.Before = list.Previous != 0 && (p.Before == 0 || list.Previous < p.Before), list.Previous
	}
	return more
}
