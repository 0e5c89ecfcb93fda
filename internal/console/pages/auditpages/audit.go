// Package auditpages has the console's pages that search, show and download the audit trail.
package auditpages

import (
	"fmt"
	"maps"
	"net/http"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/console/wording"
)

const (
	// maxSearchRequests is how many API calls a page makes before it offers to search further back.
	maxSearchRequests = 20
	// maxSheetLines is the most lines of the audit that a download has.
	maxSheetLines = 50_000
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
	page.Sections = append(page.Sections, table)
	if progress.incomplete {
		page.AddNote("warn", nil, "Some older audit entries are missing on this node, so the list may be incomplete.")
	}
	if progress.resumeBefore > 0 {
		table.Actions = []ui.Link{
			{Text: "Search further back", URL: req.URLWith("before", fmt.Sprint(progress.resumeBefore))},
		}
	}
	if len(table.Rows) > 0 {
		query := maps.Clone(req.Query)
		query.Del("before")
		page.Actions = []ui.Link{
			{Text: "Download as a spreadsheet", URL: strings.TrimSuffix("/audit.xlsx?"+query.Encode(), "?")},
		}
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
	selection.query.Limit = web.MaxListLimit
	selection.query.Whole = true
	narrator := wording.NewNarrator(req)
	lines := [][]string{{
		"Time (" + req.Zone.String() + ")",
		"Asked by", "What happened", "Person", "Pool", "Product", "Refused", "Decision",
	}}
	const maxRequests = maxSheetLines // enough even if each API call finds only one line
	progress, err := selection.scan(req, maxRequests, func(row apiv1.AuditRow) (enough bool) {
		lines = append(lines, narrator.NewEntry(row).SpreadsheetRows()...)
		return len(lines) > maxSheetLines
	})
	if err != nil {
		return nil, err
	}
	if progress.resumeBefore > 0 {
		lines = append(lines, []string{"", "", "There are too many entries for one download. " +
			"Choose an earlier last day to get the rest."})
	}
	if progress.incomplete {
		lines = append(lines,
			[]string{"", "", "Some older audit entries are missing on this node, so the list may be incomplete."})
	}
	return req.SendSpreadsheet("audit", lines)
}

// EntryPage shows one audit entry in full.
func EntryPage(req *web.Request) (*ui.Page, error) {
	resp, err := req.Client.AuditRow(req.Ctx, req.PathID(), web.LocalRead)
	if err != nil {
		return nil, err
	}
	row := resp.Value
	// Only the list route returns the command's result, which has the names that the entry of a long request
	// omits. So also fetch the entry as a list of one.
	query := client.AuditPage{Before: row.Seq + 1, Limit: 1, Results: true}
	listed, err := req.Client.Audit(req.Ctx, query, web.LocalRead)
	if err == nil && len(listed.Value.Rows) == 1 {
		row.Result = listed.Value.Rows[0].Result
	}
	entry := wording.NewNarrator(req).NewEntry(row)
	page := &ui.Page{
		Title: fmt.Sprint("Audit entry ", row.Seq),
		Lead:  fmt.Sprintf("Requested by %s on %s.", entry.Actor(), req.FormatTime(row.Time)),
	}
	level := "fail"
	if row.Outcome == "ok" {
		level = "ok"
	}
	summary := ui.Note{Level: level, Parts: entry.Summary()}
	if row.Outcome != "ok" {
		page.Title = "Why this request was rejected"
		summary.Parts = ui.Phrase(summary.Parts).Append(ui.AppendNextStep("", row.Next))
	}
	if row.Outcome != "ok" && len(row.Seats) == 1 {
		page.Title = "Why " + row.Seats[0].User + " was denied a seat"
		explain := ui.PersonPath(row.Seats[0].User) + ui.QueryString("product", row.Seats[0].Product)
		summary.Actions = []ui.Link{{Text: "Would it work now?", URL: explain}}
	}
	page.Notes = append(page.Notes, summary)
	entry.AddChangeTable(page)
	entry.AddSeatTable(page)
	entry.AddRequestTable(page)
	return page, nil
}
