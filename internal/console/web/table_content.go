package web

import (
	"strings"
	"time"

	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/display/noun"
)

// This file has the helpers for the content of the console's lists: formatting a row, the search field, and shortening
// a list of notes.

// AddRow adds a row, with times in the user's time zone and people as links. It returns the first cell, so that the
// caller can make it a link.
func (req *Request) AddRow(table *ui.Section, values []any) *ui.Cell {
	for i, value := range values {
		switch x := value.(type) {
		case noun.Person:
			values[i] = req.PersonCell(string(x))
		case time.Time:
			values[i] = req.FormatTime(x)
		case noun.Since:
			values[i] = req.formatSince(time.Time(x))
		case noun.Day:
			values[i] = time.Time(x).In(req.Zone).Format("2 Jan 2006")
		case noun.AtTheLatest:
			values[i] = x.Words + req.FormatTime(x.At) + " at the latest"
		case noun.Until:
			values[i] = x.Words + req.FormatTime(x.At)
		}
	}
	table.AddRow(values...)
	return &table.Rows[len(table.Rows)-1][0]
}

// SearchFilter returns a filter with one search field, which SearchOption reads.
func (req *Request) SearchFilter(label string) *ui.Form {
	form := &ui.Form{Button: "Find", SearchAsYouType: true}
	form.AddText("find", label, new(req.Query.Get("find"))).Kind = "search"
	return form
}

// SearchOption passes the text of the page's search filter to the API.
func (req *Request) SearchOption() client.ReadOption {
	return client.Search(strings.TrimSpace(req.Query.Get("find")))
}

// MaxNotes is how many things of one kind a summary names.
const MaxNotes = 5

// AddFirstNotes copies up to MaxNotes notes, such as warnings, from another page into a summary page. It links to the
// full list if there are more notes, or if the caller checked only a part of the list (truncated). kind names what the
// list has, such as "pools", and target is its URL.
func AddFirstNotes(page *ui.Page, other *ui.Page, truncated bool, kind, target string) {
	page.Notes = append(page.Notes, other.Notes[:min(len(other.Notes), MaxNotes)]...)
	viewAll := []ui.Link{{Text: "View all " + kind, URL: target}}
	switch {
	case len(other.Notes) > MaxNotes:
		firstOmitted := other.Notes[MaxNotes]
		page.AddNote(firstOmitted.Level, viewAll,
			"And %d more like this. See the list of %s.", len(other.Notes)-MaxNotes, kind)
	case truncated:
		page.AddNote("warn", viewAll, "This page checks only the first %d %s.", MaxListLimit, kind)
	}
}
