package auditpages

import (
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/console/wording"
)

// The choices of the audit trail's filter.
const (
	showDefault = "usual"
	showChanges = "changes"
	// ShowDenials selects denied and rejected requests.
	ShowDenials = "refusals"
	showAll     = "all"
)

// search is the user's selection of audit entries.
type search struct {
	query client.AuditPage
	show  string
	// firstDayEnd and lastDayEnd are the ends of the first and the last selected day, or nil. Both are ends because the
	// date input, Form.AddLastDay, always stores the midnight after the chosen day.
	firstDayEnd, lastDayEnd *time.Time
	// includeInternal includes licet's own bookkeeping.
	includeInternal bool
}

// parseSearch builds the filter, and reads it from the query.
func parseSearch(req *web.Request) (selection *search, form *ui.Form, valid bool) {
	selection = &search{show: showDefault}
	form = &ui.Form{Button: "Find"}
	form.AddText("user", "User", &selection.query.User)
	form.AddText("pool", "Pool", &selection.query.Pool)
	form.AddLastDay("from", "First day", req.Zone, &selection.firstDayEnd)
	last := form.AddLastDay("to", "Last day", req.Zone, &selection.lastDayEnd)
	show := form.AddSelect("show", "Show", &selection.show, showDefault, showChanges, ShowDenials,
		showAll)
	show.Labels = map[string]string{
		showDefault: "checkouts and changes", showChanges: "changes only",
		ShowDenials: "denials and rejections only", showAll: "all, including internal events",
	}
	if req.Query.Has("lease") {
		ui.AddNumber(form, "lease", "Lease number", &selection.query.Lease)
	}
	valid = form.ParseQuery(req.Query)
	if valid && selection.firstDayEnd != nil && selection.lastDayEnd != nil &&
		selection.lastDayEnd.Before(*selection.firstDayEnd) {
		last.Error = "The last day is before the first."
		valid = false
	}
	selection.query.Before = req.QueryNumber("before")
	selection.query.Results = true
	selection.applyShowChoice()
	return selection, form, valid
}

// applyShowChoice translates s.show into the kinds of entries that the query leaves out.
func (s *search) applyShowChoice() {
	s.includeInternal = s.show == showAll
	s.query.WithoutRenewals = !s.includeInternal
	switch s.show {
	case showAll:
	// Nothing is left out.
	case showChanges:
		s.query.Without = wording.InternalKinds + "," + wording.SeatKinds
	case ShowDenials:
		s.query.Without = wording.InternalKinds
		s.query.Outcome = "refused"
	default:
		s.query.Without = wording.InternalKinds
	}
}

// firstEntrySince returns the number of the first entry at or after t. That entry may not exist yet.
func firstEntrySince(req *web.Request, t time.Time) (uint64, error) {
	resp, err := req.Client.Audit(req.Ctx, client.AuditPage{From: t, Limit: 1}, web.LocalRead)
	switch {
	case err != nil:
		return 0, err
	case len(resp.Value.Rows) == 0:
		return resp.Value.Last + 1, nil
	}
	return resp.Value.Rows[0].Seq, nil
}

// entryRange converts the selected days to entry numbers. before is exclusive, and 0 means no limit. If the
// user has paged back to older entries, s.query.Before limits the range too.
func (s *search) entryRange(req *web.Request) (first, before uint64, err error) {
	if s.firstDayEnd != nil {
		firstDayStart := s.firstDayEnd.In(req.Zone).AddDate(0, 0, -1)
		if first, err = firstEntrySince(req, firstDayStart); err != nil {
			return first, s.query.Before, err
		}
	}
	if s.lastDayEnd == nil {
		return first, s.query.Before, nil
	}
	if before, err = firstEntrySince(req, *s.lastDayEnd); err != nil {
		return first, s.query.Before, err
	}
	if s.query.Before != 0 {
		before = min(before, s.query.Before)
	}
	return first, before, nil
}

// searchProgress says how far a search got. resumeBefore is the entry before which it would continue, or 0.
type searchProgress struct {
	resumeBefore uint64
	// incomplete is true if this node lacks some entries of the period.
	incomplete bool
}

// scan passes the matching entries to visit, the newest first. It stops when visit returns true, or after the given
// number of API requests.
func (s *search) scan(
	req *web.Request,
	maxRequests int,
	visit func(apiv1.AuditRow) (enough bool),
) (progress searchProgress, err error) {
	first, before, err := s.entryRange(req)
	if err != nil {
		return searchProgress{resumeBefore: before}, err
	}
	reachesPeriod := func(missing apiv1.AuditRange) bool { return missing.To >= first }
	query := s.query
	for range maxRequests {
		query.Before = before
		resp, err := req.Client.Audit(req.Ctx, query, web.LocalRead)
		if err != nil {
			progress.resumeBefore = before
			return progress, err
		}
		// A download sets Whole, which makes the API record it in the audit trail. Record only its first request.
		query.Whole = false
		if slices.ContainsFunc(resp.Value.Missing, reachesPeriod) {
			progress.incomplete = true
		}
		var enough bool
		before, enough = s.visitPage(&resp.Value, first, visit)
		// Entries are numbered from 1. The search is complete once it has reached the start of the period.
		if before <= max(first, 1) {
			return progress, nil
		}
		if enough {
			break
		}
	}
	progress.resumeBefore = before
	return progress, nil
}

// visitPage passes one page's matching entries to visit, from the newest back to the entry numbered first, until
// visit has had enough. It returns the entry before which the search would continue.
func (s *search) visitPage(
	page *apiv1.AuditList, first uint64, visit func(apiv1.AuditRow) (enough bool),
) (resumeBefore uint64, enough bool) {
	for _, row := range slices.Backward(page.Rows) {
		if row.Seq < first {
			continue
		}
		if !s.includeInternal && wording.IsRoutine(row) {
			continue
		}
		if visit(row) {
			return row.Seq, true
		}
	}
	return page.Previous, false
}
