package wording

import (
	"fmt"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/humanize"
)

// AddChangeTable lists the old and the new value of each changed field.
func (e *Entry) AddChangeTable(page *ui.Page) {
	if len(e.row.Changes) == 0 {
		return
	}
	table := page.AddTable("Changes", "", "Field", "Before", "After")
	for _, change := range e.row.Changes {
		described := e.describeChange(change)
		before, after := described.before, described.after
		if described.isList && before != "" {
			before = "with " + before
		}
		if described.isList && after != "" {
			after = "with " + after
		}
		table.AddRow(strings.TrimSuffix(ui.Sentence(described.label), "."), before, after)
	}
	e.Paginate(table)
}

// AddSeatTable lists the seats that the entry affected.
func (e *Entry) AddSeatTable(page *ui.Page) {
	if len(e.row.Seats) == 0 || e.row.Outcome != "ok" {
		return
	}
	table := page.AddTable("Affected seats", "", "What", "Cost centre", "")
	for _, seat := range e.row.Seats {
		history := ui.Link{
			Text:    "Lease history",
			URL:     "/audit" + ui.QueryString("lease", humanize.FormatUint(seat.Lease)),
			Subject: fmt.Sprint("lease ", seat.Lease),
		}
		var actions []ui.Link
		if seat.Lease != 0 {
			actions = []ui.Link{history}
		}
		table.AddRow(e.describeSeat(seat).Cell(), seat.CostCentre, actions)
	}
	table.FixedOrder = true
	e.Paginate(table)
	if e.row.SeatsOmitted > 0 {
		page.AddNote("warn", nil, "%s didn't fit into this audit entry.",
			humanize.Plural(e.row.SeatsOmitted, "more change"))
	}
}

// AddRequestTable lists the request's fields that have a label. The others are hashes, keys and the like.
func (e *Entry) AddRequestTable(page *ui.Page) {
	table := page.AddTable("Request details", "The audit trail has no further details.")
	var walk func(path string, value any)
	walk = func(path string, value any) {
		if inner, ok := value.(map[string]any); ok {
			for _, name := range ui.SortedKeys(inner) {
				walk(humanize.JoinNonEmpty(".", path, name), inner[name])
			}
			return
		}
		// Each named object in a list, such as a product, gets its own rows, and the list then gets none.
		// A list of quantities (objects with "n") stays in one row.
		items, _ := value.([]any)
		for _, item := range items {
			if inner, ok := item.(map[string]any); ok && inner["name"] != nil && inner["n"] == nil {
				walk(path+"."+formatJSON(inner["name"]), inner)
				value = nil
			}
		}
		path = strings.TrimSuffix(path, "_ms")
		label, field := describeField(strings.TrimPrefix(path, "pool."), false)
		// A nested object's name is already part of the labels of its other fields.
		isNestedName := field == "name" && strings.Count(path, ".") >= 2
		if fieldLabels[field] != "" && value != nil && !isNestedName {
			table.AddFact(strings.TrimSuffix(ui.Sentence(label), "."), e.formatValue(field, formatJSON(value)))
		}
	}
	request := decodeObject(e.row.Subject)
	if settings, ok := request["settings"]; ok {
		walk("", settings)
	} else {
		walk("", request)
	}
}

// SpreadsheetRows describes the whole entry, as rows for a spreadsheet.
func (e *Entry) SpreadsheetRows() (lines [][]string) {
	add := func(text ui.Phrase, seat apiv1.AuditSeat, refused bool) {
		// Truncate the text, because a cell in Excel holds at most 32,767 UTF-16 units.
		lines = append(lines, []string{
			e.row.Time.In(e.Zone).Format(time.DateTime), e.Actor().String(), fmt.Sprintf("%.16000s", text), seat.User,
			seat.Pool, seat.Product, humanize.YesNo(refused), humanize.FormatUint(e.row.Seq),
		})
	}
	if !e.isOnlyAboutSeats() {
		add(e.describeAction(len(e.row.Changes)), apiv1.AuditSeat{Pool: e.text("pool.name|result.pool.pool.name")},
			e.row.Outcome != "ok")
	}
	for _, seat := range e.row.Seats {
		add(e.describeSeat(seat), seat, seat.Event == "refused")
	}
	return lines
}
