package client

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// AuditPage selects entries of the audit trail. Without After or From, the page ends just before
// the entry Before, or else with the newest entry.
type AuditPage struct {
	// After and Before are entry numbers. Set at most one of them.
	After  *uint64
	Before uint64
	// Limit is the page size, from 1 to 1000. 0 means the node's default.
	Limit int
	// Actor, Kind, Outcome and RequestID filter the entries unless they are empty. Kind is a
	// command name such as create_instance. Outcome is "ok", "refused" or an error code.
	Actor, Kind, Outcome, RequestID string
	// Whole also returns each entry in the form that the hash chain covers.
	Whole bool
	// Pool, User and Lease select the entries about that pool, user or lease. Earlier versions
	// recorded only the lease id when a lease ended, so Pool and User don't match such entries.
	Pool, User string
	Lease      uint64
	// WithoutRenewals omits the entries that only keep a lease or ticket alive.
	WithoutRenewals bool
	// From starts the page at the first entry at or after this time, and lists forwards like After.
	From time.Time
	// Without is a comma-separated list of kinds to omit.
	Without string
	// Results fills in the Event and Result fields of every entry.
	Results bool
}

// Audit lists one page of the audit trail, oldest entry first. The node reads older entries from
// its own audit files.
func (c *Client) Audit(ctx context.Context, page AuditPage, options ...ReadOption) (*Answer[apiv1.AuditList], error) {
	r := routeListAudit.list(page.Limit, options)
	if page.After != nil {
		r.query.Set("after", fmt.Sprint(*page.After))
	}
	r.set("before", page.Before)
	r.set("actor", page.Actor)
	r.set("kind", page.Kind)
	r.set("outcome", page.Outcome)
	r.set("request_id", page.RequestID)
	r.set("pool", page.Pool)
	r.set("user", page.User)
	r.set("lease", page.Lease)
	if page.WithoutRenewals {
		r.query.Set("renewals", "false")
	}
	r.setTime("from", page.From)
	r.set("without", page.Without)
	r.set("results", page.Results)
	r.set("row", page.Whole)
	return call[apiv1.AuditList](ctx, c, r)
}

// SearchAudit calls Audit until the page is full or the trail ends. A single request searches only
// part of the trail.
func (c *Client) SearchAudit(
	ctx context.Context, page AuditPage, options ...ReadOption,
) (*Answer[apiv1.AuditList], error) {
	answer, err := c.Audit(ctx, page, options...)
	const defaultLimit = 100
	want := cmp.Or(page.Limit, defaultLimit)
	forward := page.After != nil || !page.From.IsZero()
	for err == nil && len(answer.Value.Rows) < want && page.advance(&answer.Value, forward) {
		page.Limit = want - len(answer.Value.Rows)
		var more *Answer[apiv1.AuditList]
		if more, err = c.Audit(ctx, page, options...); err != nil {
			return nil, err
		}
		if forward {
			answer.Value = joinAuditPages(answer.Value, more.Value)
		} else {
			answer.Value = joinAuditPages(more.Value, answer.Value)
		}
		answer.Raw, err = json.Marshal(answer.Value)
	}
	return answer, err
}

// joinAuditPages combines two adjacent pages into one.
func joinAuditPages(older, newer apiv1.AuditList) apiv1.AuditList {
	newer.Rows = append(older.Rows, newer.Rows...)
	newer.Missing = append(older.Missing, newer.Missing...)
	newer.Previous = older.Previous
	newer.Searched += older.Searched
	return newer
}

// advance moves p to the page after list, or before it if forward is false. It reports whether that
// page exists.
func (p *AuditPage) advance(list *apiv1.AuditList, forward bool) bool {
	if forward {
		start := p.start()
		p.After = new(list.Next)
		return list.Next > start
	}
	movesBack := p.Before == 0 || list.Previous < p.Before
	p.Before = list.Previous
	return list.Previous != 0 && movesBack
}

func (p *AuditPage) start() uint64 {
	if p.After == nil {
		return 0
	}
	return *p.After
}

// ReportQuestion holds the parameters of GET /v1/reports/{report}. Empty fields take their
// defaults.
type ReportQuestion struct {
	// Kind is usage, denials, holders, forecast, what-if, verdict, week, seat-hours, sessions or named-users.
	Kind          string
	Pool, Product string
	From, To      time.Time
	// By is how to group the results, such as by day or by user. Per is what to report separately, such as each
	// pool or each product.
	By, Per string
	// Within is how soon a request must get a seat to count as served. Idle is the time after which a seat is
	// reported as possibly idle. Both are rounded up to whole seconds.
	Within, Idle time.Duration
	// Seats lists the changes in the number of seats that the "what-if" report simulates.
	Seats []int64
	// Own leaves out the pools and contracts of hosted customers.
	Own bool
	// Names shows real names instead of pseudonyms (rule R5).
	Names bool
	// Zone is the time zone of the days in the reports "usage", "denials" and "week", such as Europe/Paris.
	Zone string
	// Vendor limits the report to that vendor's pools.
	Vendor string
	// Contract limits the "named-users" report to that contract.
	Contract string
	// Server limits the report to the pools of that monitored server.
	Server string
	// User limits the "denials" report to one person, and requires Names.
	User string
}

// Report runs a report on a node and streams it to w as JSON lines. The node stops working on the
// report when ctx is done.
func (c *Client) Report(
	ctx context.Context, question ReportQuestion, w io.Writer, options ...ReadOption,
) (*Answer[struct{}], error) {
	r := routeGetReport.read(options, question.Kind)
	r.setTime("from", question.From)
	r.setTime("to", question.To)
	// Turn "[10 20 30]" into "10,20,30".
	seats := strings.ReplaceAll(strings.Trim(fmt.Sprint(question.Seats), "[]"), " ", ",")
	r.set("pool", question.Pool)
	r.set("product", question.Product)
	r.set("by", question.By)
	r.set("per", question.Per)
	r.set("seats", seats)
	r.set("zone", question.Zone)
	r.set("vendor", question.Vendor)
	r.set("contract", question.Contract)
	r.set("user", question.User)
	r.set("server", question.Server)
	for name, d := range map[string]time.Duration{"within": question.Within, "idle": question.Idle} {
		if d != 0 {
			r.query.Set(name, strconv.Itoa(int(math.Ceil(d.Seconds()))))
		}
	}
	r.set("names", question.Names)
	r.set("own", question.Own)
	return c.download(ctx, r, "application/x-ndjson", w)
}
