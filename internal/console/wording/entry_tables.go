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
		// For a list, before has only the removed names and after only the added ones, so they read "with ann".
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
	request := decodeObject(e.row.Subject)
	if settings, ok := request["settings"]; ok {
		e.addRequestField(table, "", settings)
	} else {
		e.addRequestField(table, "", request)
	}
}

// addRequestField adds the rows for a decoded JSON value, whose path is such as "pool.products.cad.cap".
func (e *Entry) addRequestField(table *ui.Section, path string, value any) {
	if object, ok := value.(map[string]any); ok {
		for _, name := range ui.SortedKeys(object) {
			e.addRequestField(table, humanize.JoinNonEmpty(".", path, name), object[name])
		}
		return
	}
	// Each named object in a list, such as a product, gets its own rows, and the list then gets none.
	// A list of quantities (objects with "n") stays in one row.
	itemsHaveRows := false
	items, _ := value.([]any)
	for _, item := range items {
		if object, ok := item.(map[string]any); ok && object["name"] != nil && object["n"] == nil {
			e.addRequestField(table, path+"."+formatJSON(object["name"]), object)
			itemsHaveRows = true
		}
	}
	if value != nil && !itemsHaveRows {
		e.addRequestRow(table, path, value)
	}
}

// addRequestRow adds one row for a value, if its field has a label.
func (e *Entry) addRequestRow(table *ui.Section, path string, value any) {
	const productsAreNotQuantities = false
	path = strings.TrimSuffix(path, "_ms")
	label, field := describeField(strings.TrimPrefix(path, "pool."), productsAreNotQuantities)
	// A nested object's name is already part of the labels of its other fields.
	isNestedName := field == "name" && strings.Count(path, ".") >= 2
	if fieldLabels[field] != "" && !isNestedName {
		table.AddFact(strings.TrimSuffix(ui.Sentence(label), "."), e.formatValue(field, formatJSON(value)))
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
		action := e.describeAction(len(e.row.Changes)) // with all of its changes
		pool := e.firstText("pool.name|result.pool.pool.name")
		add(action, apiv1.AuditSeat{Pool: pool}, e.row.Outcome != "ok")
	}
	for _, seat := range e.row.Seats {
		add(e.describeSeat(seat), seat, seat.Event == "refused")
	}
	return lines
}
