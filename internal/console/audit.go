package console

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// The choices of the audit trail's filter.
const (
	usual        = "usual"
	deliberate   = "changes"
	onlyRefusals = "refusals"
	everything   = "all"
)

const (
	// fewRequests is how often a page asks the API before it offers to search further back.
	fewRequests = 20
	// maxSheetLines is the most lines of the audit that a download has.
	maxSheetLines = 50_000
)

// Comma-separated kinds of audit entries, in the form that the API's filter takes.
const (
	bookkeeping = "note_token_uses,note_login,post_notices,note_delivery,stage_accounts,drop_staged,stage_restoration"
	seatTraffic = "checkout,check_in,return_borrow,confirm_borrow,claim_offer,leave_queue,bulk,expire,renew,keep_ticket"
)

// auditSearch is what the visitor wants to see of the trail.
type auditSearch struct {
	page client.AuditPage
	show string
	// firstEnd is the end of the first day, and end that of the last.
	firstEnd, end *time.Time
	// all includes licet's own bookkeeping.
	all bool
}

func (v *visit) auditSearch() (q *auditSearch, f *form, right bool) {
	q = &auditSearch{show: usual}
	f = &form{Verb: "Find"}
	f.line("user", "User", &q.page.User)
	f.line("pool", "Pool", &q.page.Pool)
	f.lastDay("from", "First day", v.zone, &q.firstEnd)
	last := f.lastDay("to", "Last day", v.zone, &q.end)
	f.choice("show", "Show", &q.show, usual, deliberate, onlyRefusals, everything).Words = map[string]string{
		usual: "checkouts and changes", deliberate: "changes only",
		onlyRefusals: "denials and rejections only", everything: "all, including internal events",
	}
	if v.query.Has("lease") {
		number(f, "lease", "Lease number", &q.page.Lease)
	}
	right = f.choose(v.query)
	if right && q.firstEnd != nil && q.end != nil && q.end.Before(*q.firstEnd) {
		last.Error = "The last day is before the first."
		right = false
	}
	q.all = q.show == everything
	q.page.Before = v.after("before")
	q.page.Results = true
	q.page.WithoutRenewals = !q.all
	if q.show == onlyRefusals {
		q.page.Outcome = "refused"
	}
	if q.show == deliberate {
		q.page.Without = bookkeeping + "," + seatTraffic
	} else if !q.all {
		q.page.Without = bookkeeping
	}
	return q, f, right
}

// rowAt returns the number of the first row from a time on, which may not be written yet.
func (v *visit) rowAt(t time.Time) (uint64, error) {
	a, err := v.api.Audit(v.ctx, client.AuditPage{From: t, Limit: 1}, local)
	switch {
	case err != nil:
		return 0, err
	case len(a.Value.Rows) == 0:
		return a.Value.Last + 1, nil
	}
	return a.Value.Rows[0].Seq, nil
}

// span turns the days into numbers of rows: the first, and the one after the last or 0.
func (q *auditSearch) span(v *visit) (first, before uint64, err error) {
	if q.firstEnd != nil {
		first, err = v.rowAt(q.firstEnd.In(v.zone).AddDate(0, 0, -1))
	}
	if q.end != nil && err == nil {
		before, err = v.rowAt(*q.end)
	}
	if q.page.Before != 0 {
		before = min(cmp.Or(before, q.page.Before), q.page.Before)
	}
	return first, before, err
}

// auditRead says how far a search got. previous is the row at which it would continue, or 0.
type auditRead struct {
	previous uint64
	lacks    bool
}

// read gives rows to take, the newest first, until it has had enough.
func (q *auditSearch) read(v *visit, requests int, take func(apiv1.AuditRow) (enough bool)) (done auditRead, err error) {
	first, before, err := q.span(v)
	for page := q.page; err == nil && requests > 0; requests-- {
		var a *client.Answer[apiv1.AuditList]
		page.Before = before
		if a, err = v.api.Audit(v.ctx, page, local); err != nil {
			break
		}
		page.Whole = false
		before = a.Value.Previous
		done.lacks = done.lacks || slices.ContainsFunc(a.Value.Missing, func(r apiv1.AuditRange) bool { return r.To >= first })
		for _, x := range slices.Backward(a.Value.Rows) {
			if x.Seq >= first && (q.all || !routine(x)) && take(x) {
				before = x.Seq
				requests = 0
				break
			}
		}
		if before <= max(first, 1) {
			return done, nil
		}
	}
	done.previous = before
	return done, err
}

func auditPage(v *visit) (*page, error) {
	q, f, right := v.auditSearch()
	p := &page{
		Title:  "Audit trail",
		Lead:   "licet records every checkout and every change: who did what, and what the previous value was.",
		Filter: f,
	}
	if !right {
		return p, nil
	}
	v.allow(reportTime)
	n := v.narrator()
	s := &section{
		Title: "Newest first", Empty: "No entries found.", Head: entryHead, Ordered: true,
	}
	// Ask for a few more than fit, because routine entries are dropped.
	q.page.Limit = pageRows + pageRows/5
	done, err := q.read(v, fewRequests, func(x apiv1.AuditRow) bool {
		s.add(n.decision(x).entry()...)
		return len(s.Rows) == pageRows
	})
	if err != nil {
		f.blame(err)
		return p, nil
	}
	p.Sections = append(p.Sections, s)
	if done.lacks {
		p.note("warn", nil, "Some older audit entries are missing on this node, so the list may be incomplete.")
	}
	if done.previous > 0 {
		s.Actions = []link{{Text: "Search further back", To: v.with("before", fmt.Sprint(done.previous))}}
	}
	if whole := maps.Clone(v.query); len(s.Rows) > 0 {
		whole.Del("before")
		p.Actions = []link{{Text: "Download as a spreadsheet", To: strings.TrimSuffix("/audit.xlsx?"+whole.Encode(), "?")}}
	}
	return p, nil
}

// downloadAudit has a line for each sentence of all that the filter finds.
func downloadAudit(v *visit) (*page, error) {
	q, f, right := v.auditSearch()
	if !right {
		return &page{Title: "Audit trail", Filter: f, status: http.StatusBadRequest}, nil
	}
	leave, err := v.alone()
	if err != nil {
		return nil, err
	}
	defer leave()
	v.allow(reportTime)
	// Asking for whole rows once marks the download in the trail (rule R2).
	q.page.Limit = mostListed
	q.page.Whole = true
	n := v.narrator()
	lines := [][]string{{
		"Time (" + v.zone.String() + ")",
		"Asked by", "What happened", "Person", "Pool", "Product", "Refused", "Decision",
	}}
	done, err := q.read(v, maxSheetLines, func(x apiv1.AuditRow) bool {
		lines = append(lines, n.decision(x).lines()...)
		return len(lines) > maxSheetLines
	})
	if err != nil {
		return nil, err
	}
	if done.previous > 0 {
		lines = append(lines, []string{"", "", "There are too many entries for one download. " +
			"Choose an earlier last day to get the rest."})
	}
	if done.lacks {
		lines = append(lines,
			[]string{"", "", "Some older audit entries are missing on this node, so the list may be incomplete."})
	}
	return v.spreadsheet("audit", lines)
}

func rowPage(v *visit) (*page, error) {
	a, err := v.api.AuditRow(v.ctx, v.id(), local)
	if err != nil {
		return nil, err
	}
	x := a.Value
	// Only the list route returns the command's result, which has the names that a long request omits.
	listed, err := v.api.Audit(v.ctx, client.AuditPage{Before: x.Seq + 1, Limit: 1, Results: true}, local)
	if err == nil && len(listed.Value.Rows) == 1 {
		x.Result = listed.Value.Rows[0].Result
	}
	d := v.narrator().decision(x)
	p := &page{
		Title: fmt.Sprint("Audit entry ", x.Seq),
		Lead:  fmt.Sprintf("Requested by %s on %s.", d.actor(), v.moment(x.Time)),
	}
	level := "fail"
	if x.Outcome == "ok" {
		level = "ok"
	}
	summary := note{Level: level, Parts: d.brief()}
	if x.Outcome != "ok" {
		p.Title = "Why this request was rejected"
		summary.Parts = phrase(summary.Parts).then(advised("", x.Next))
	}
	if x.Outcome != "ok" && len(x.Seats) == 1 {
		p.Title = "Why " + x.Seats[0].User + " was denied a seat"
		explain := personPath(x.Seats[0].User) + asking("product", x.Seats[0].Product)
		summary.Actions = []link{{Text: "Would it work now?", To: explain}}
	}
	p.Notes = append(p.Notes, summary)
	d.changeTable(p)
	d.seatTable(p)
	d.requestTable(p)
	return p, nil
}
