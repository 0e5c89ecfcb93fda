// Package auditpages has the console's pages that search, show and download the audit trail.
package auditpages

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/admin/wording"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/sheet"
)

const (
	// maxSearchRequests is how many API calls a page makes before it offers to search further back.
	maxSearchRequests = 20
	// maxSheetLines is the most lines of the audit that a download has.
	maxSheetLines  = 50_000
	incompleteNote = "Some older audit entries are missing on this node, so the list may be incomplete."
)

// ListPage lists the audit entries that match the filter.
func ListPage(req *web.Request) (*ui.Page, error) {
	selection, form, valid := parseSearch(req)
	page := &ui.Page{
		Title:  "Audit trail",
		Lead:   "licet records every checkout and every change: who did what, and what the previous value was.",
		Filter: form,
	}
	if !valid {
		return page, nil
	}
	req.ExtendDeadline(web.ReportTimeout)
	narrator := wording.NewNarrator(req)
	table := &ui.Section{
		Title: "Newest first", Empty: "No entries found.", Head: wording.EntryHeadings, FixedOrder: true,
		Compact: true,
	}
	// Ask for a few more than fit, because routine entries are dropped.
	selection.query.Limit = web.RowsPerPage + web.RowsPerPage/5
	progress, err := selection.scan(req, maxSearchRequests, func(row apiv1.AuditRow) (enough bool) {
		table.AddRow(narrator.NewEntry(row).TableRow()...)
		return len(table.Rows) == web.RowsPerPage
	})
	if err != nil {
		form.ShowError(err)
		return page, nil
	}
	req.NameCustomers(table)
	page.Sections = append(page.Sections, table)
	if progress.incomplete {
		page.AddNote("warn", nil, incompleteNote)
	}
	if progress.resumeBefore > 0 {
		table.Actions = ui.LinkTo("Search further back", req.URLWith("before", fmt.Sprint(progress.resumeBefore)))
	}
	if len(table.Rows) > 0 {
		query := maps.Clone(req.Query)
		query.Del("before")
		page.Actions = ui.LinkTo("Download as a spreadsheet", strings.TrimSuffix("/audit.xlsx?"+query.Encode(), "?"))
	}
	return page, nil
}

// Download sends the matching entries as a spreadsheet, with one row per sentence.
func Download(req *web.Request) (*ui.Page, error) {
	selection, form, valid := parseSearch(req)
	if !valid {
		return &ui.Page{Title: "Audit trail", Filter: form, HTTPStatus: http.StatusBadRequest}, nil
	}
	release, err := req.AcquireWorkSlot()
	if err != nil {
		return nil, err
	}
	defer release()
	req.ExtendDeadline(web.ReportTimeout)
	// Setting Whole on the first request makes the API record this download in the audit trail (rule R2).
	selection.query.Limit = remote.MaxListLimit
	selection.query.Whole = true
	narrator := wording.NewNarrator(req)
	lines := [][]string{{
		"Time (" + req.Zone.String() + ")",
		"Asked by", "What happened", "Person", "Pool", "Product", "Refused", "Decision",
	}}
	// The limit on API calls is enough even if each call finds only one line.
	progress, err := selection.scan(req, maxSheetLines, func(row apiv1.AuditRow) (enough bool) {
		lines = append(lines, narrator.NewEntry(row).SpreadsheetRows(req.Zone)...)
		return len(lines) > maxSheetLines
	})
	if err != nil {
		return nil, err
	}
	table := sheet.TextTable("Audit trail", lines)
	var notes []string
	if progress.resumeBefore > 0 {
		table.Name += " (incomplete)"
		notes = append(notes, fmt.Sprintf("There are too many entries for one download, so those before entry %d are "+
			"missing. Choose an earlier last day, or run: licet audit list --before %[1]d -o FILE.xlsx",
			progress.resumeBefore))
	}
	if progress.incomplete {
		notes = append(notes, incompleteNote)
	}
	return req.SendSpreadsheet("audit", notes, table)
}

// EntryPage shows one audit entry in full.
func EntryPage(req *web.Request) (*ui.Page, error) {
	row, err := req.Read(req.Client.AuditRow, req.PathID())
	if err != nil {
		return nil, err
	}
	// Only the list route returns the command's result, which has the names that the entry of a long request
	// omits. So also fetch the entry as a list of one.
	query := client.AuditPage{Before: row.Seq + 1, Limit: 1, Results: true}
	listed, err := req.Read(req.Client.Audit, query)
	if err == nil && len(listed.Rows) == 1 {
		row.Result = listed.Rows[0].Result
	}
	entry := wording.NewNarrator(req).NewEntry(row)
	page := &ui.Page{
		Title: fmt.Sprint("Audit entry ", row.Seq),
		Lead:  fmt.Sprintf("Requested by %s on %s.", entry.Actor(), req.FormatTime(row.Time)),
	}
	summary := ui.Note{Level: "ok", Parts: entry.Summary()}
	if row.Outcome != "ok" {
		summary.Level = "fail"
		page.Title = "Why this request was rejected"
		summary.Parts = ui.Phrase(summary.Parts).Append(ui.AppendNextStep("", row.Next))
	}
	if row.Outcome != "ok" && len(row.Seats) == 1 {
		page.Title = "Why " + row.Seats[0].User + " was denied a seat"
		explain := ui.PersonPath(row.Seats[0].User) + ui.QueryString("product", row.Seats[0].Product)
		summary.Actions = ui.LinkTo("Would it work now?", explain)
	}
	page.Notes = append(page.Notes, summary)
	entry.AddChangeTable(page)
	entry.AddSeatTable(page)
	for _, table := range page.Sections {
		req.Paginate(table)
	}
	entry.AddRequestTable(page)
	return page, nil
}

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
}

// parseSearch builds the filter, and reads it from the query.
func parseSearch(req *web.Request) (selection *search, form *ui.Form, valid bool) {
	selection = &search{show: showDefault}
	form = &ui.Form{Button: "Find"}
	form.AddText("user", "User", &selection.query.User)
	form.AddText("pool", "Pool", &selection.query.Pool).Options = req.PoolNames()
	form.AddLastDay("from", "First day", req.Zone, &selection.firstDayEnd)
	last := form.AddLastDay("to", "Last day", req.Zone, &selection.lastDayEnd)
	show := form.AddSelect("show", "Show", &selection.show)
	show.AddOption(showDefault, "checkouts and changes")
	show.AddOption(showChanges, "changes only")
	show.AddOption(ShowDenials, "denials and rejections only")
	show.AddOption(showAll, "all, including internal events")
	if req.Query.Has("lease") {
		form.AddNumber("lease", "Lease number", &selection.query.Lease)
	}
	valid = form.ParseQuery(req.Query)
	if valid && selection.firstDayEnd != nil && selection.lastDayEnd != nil &&
		selection.lastDayEnd.Before(*selection.firstDayEnd) {
		last.Error = "The last day is before the first."
		valid = false
	}
	selection.query.Before = req.QueryNumber("before")
	selection.query.Results = true
	if selection.show != showAll {
		selection.query.WithoutRenewals = true
		selection.query.Without = noun.InternalKinds
	}
	switch selection.show {
	case showChanges:
		selection.query.Without = noun.RoutineKinds
	case ShowDenials:
		selection.query.Outcome = "refused"
	}
	return selection, form, valid
}

// firstEntrySince returns the number of the first entry at or after t. That entry may not exist yet.
func firstEntrySince(req *web.Request, t time.Time) (uint64, error) {
	list, err := req.Read(req.Client.Audit, client.AuditPage{From: t, Limit: 1})
	switch {
	case err != nil:
		return 0, err
	case len(list.Rows) == 0:
		return list.Last + 1, nil
	}
	return list.Rows[0].Seq, nil
}

// entryRange converts the selected days to entry numbers. before is exclusive, and 0 means no limit. If the
// user has paged back to older entries, s.query.Before limits the range too.
func (s *search) entryRange(req *web.Request) (first, before uint64, err error) {
	if s.firstDayEnd != nil {
		first, err = firstEntrySince(req, humanize.AddDays(s.firstDayEnd.In(req.Zone), -1))
	}
	if err != nil || s.lastDayEnd == nil {
		return first, s.query.Before, err
	}
	before, err = firstEntrySince(req, *s.lastDayEnd)
	if s.query.Before != 0 {
		before = min(before, s.query.Before)
	}
	return first, before, err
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
	req *web.Request, maxRequests int, visit func(apiv1.AuditRow) (enough bool),
) (progress searchProgress, err error) {
	first, before, err := s.entryRange(req)
	if err != nil {
		return progress, err
	}
	reachesPeriod := func(missing apiv1.AuditRange) bool { return missing.To >= first }
	query := s.query
	for range maxRequests {
		query.Before = before
		list, err := req.Read(req.Client.Audit, query)
		if err != nil {
			return progress, err
		}
		// A download sets Whole, which makes the API record it in the audit trail. Record only its first request.
		query.Whole = false
		if slices.ContainsFunc(list.Missing, reachesPeriod) {
			progress.incomplete = true
		}
		var enough bool
		before, enough = s.visitPage(&list, first, visit)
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
		if row.Seq < first || s.show != showAll && wording.IsRoutine(row) {
			continue
		}
		if visit(row) {
			return row.Seq, true
		}
	}
	return page.Previous, false
}
