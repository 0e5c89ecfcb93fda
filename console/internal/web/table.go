package web

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/admin/wording"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// This part sorts tables and divides them into pages. In the URL's query, "table" and "sort" name the sorted table and
// column, "down" reverses the order, and "row-TABLE" is the first row to show.

// maxSortedRows is the most rows that a page reads in order to sort them.
const maxSortedRows = 10_000

// sortColumn is the column by which the user wants a table sorted, or -1.
func (req *Request) sortColumn(table *ui.Section) int {
	heading := req.Query.Get("sort")
	if table.FixedOrder || heading == "" || req.Query.Get("table") != table.NameInURL() {
		return -1
	}
	return slices.Index(table.Head, heading)
}

// FillTable fills a table with one page of a list from the API. read adds the rows after a cursor to the table, and
// returns the next cursor. cursorParam is the query parameter that holds the page's cursor. The API can't sort, so a
// sorted table reads the whole list. If read fails, the table shows the error.
func (req *Request) FillTable[K string | uint64](
	table *ui.Section, cursorParam string, read func(after K, limit int) (next K, err error),
) {
	if req.sortColumn(table) >= 0 {
		complete, err := readAllTableRows(table, read)
		if table.ShowError(err) {
			table.Rows = nil
			return
		}
		if complete {
			req.Paginate(table)
			return
		}
		// The list is too long to sort, so start again and read only one page.
		table.Rows = nil
		table.FixedOrder = true
		table.Lead = humanize.JoinNonEmpty(" ", table.Lead,
			"This list is too long to sort: it has more than 10,000 rows.")
	}
	var after K
	switch cursor := any(&after).(type) {
	case *string:
		*cursor = req.Query.Get(cursorParam)
	case *uint64:
		*cursor = req.QueryNumber(cursorParam)
	}
	next, err := read(after, RowsPerPage)
	if table.ShowError(err) {
		return
	}
	addPaging(req, table, cursorParam, next)
	table.SortsAllPages = true // a click on a heading sorts the whole list, not just this page
}

// readAllTableRows calls read, which adds rows to the table, until the list is complete or has maxSortedRows.
func readAllTableRows[K comparable](table *ui.Section, read func(K, int) (K, error)) (complete bool, err error) {
	var after, noCursor K
	for len(table.Rows) < maxSortedRows {
		after, err = read(after, remote.MaxListLimit)
		if err != nil || after == noCursor {
			return err == nil, err
		}
	}
	return false, nil
}

// Paginate sorts a complete table, and keeps only the rows of the requested page.
func (req *Request) Paginate(s *ui.Section) { req.PaginateBy(s, RowsPerPage) }

// PaginateBy is Paginate with a custom number of rows per page.
func (req *Request) PaginateBy(table *ui.Section, rows int) {
	req.sortRows(table)
	name := "row-" + table.NameInURL()
	from, _ := strconv.Atoi(req.Query.Get(name)) // 0 is the first page
	from = min(max(from, 0), len(table.Rows))
	to := min(from+rows, len(table.Rows))
	next := 0 // no next page
	if to != len(table.Rows) {
		next = to
	}
	addPaging(req, table, name, next)
	table.Rows = table.Rows[from:to]
	table.SortsAllPages = true
}

// prepareTable sorts a table and builds its column headings.
func (req *Request) prepareTable(table *ui.Section) {
	sortable := table.IsSortable() && req.HTTP.Method == http.MethodGet
	if sortable {
		req.sortRows(table)
	}
	sortedColumn := req.sortColumn(table)
	order := "ascending"
	if req.Query.Has("down") {
		order = "descending"
	}
	table.BuildColumns(sortedColumn)
	for i := range table.Columns {
		if column := &table.Columns[i]; sortable && column.Text != "" {
			if sortedColumn == i {
				column.Order = order
			}
			column.URL = req.sortURL(table, *column)
		}
	}
}

// sortURL returns the URL that sorts a table by a column, or reverses its order, starting at the first page.
func (req *Request) sortURL(table *ui.Section, column ui.Column) string {
	query := maps.Clone(req.Query)
	maps.DeleteFunc(query, func(name string, _ []string) bool {
		return name == "down" || strings.HasPrefix(name, "row-") || slices.Contains(req.pagingParams, name)
	})
	query.Set("table", table.NameInURL())
	query.Set("sort", column.Text)
	if column.Order == "ascending" {
		query.Set("down", "1")
	}
	return fmt.Sprintf("%s?%s#%s", req.HTTP.URL.EscapedPath(), query.Encode(), table.Anchor)
}

// sortRows puts the rows in the order that the user wants. Empty cells come last either way.
func (req *Request) sortRows(table *ui.Section) {
	column := req.sortColumn(table)
	if column < 0 {
		return
	}
	type keyedRow struct {
		key string
		row []ui.Cell
	}
	all := make([]keyedRow, len(table.Rows))
	for i, row := range table.Rows {
		all[i].row = row
		if column < len(row) {
			all[i].key = ui.SortKey(row[column].PlainText())
		}
	}
	sign := 1
	if req.Query.Has("down") {
		sign = -1
	}
	slices.SortStableFunc(all, func(a, b keyedRow) int {
		switch {
		case a.key == b.key:
			return 0
		case a.key == "":
			return 1
		case b.key == "":
			return -1
		}
		return sign * strings.Compare(a.key, b.key)
	})
	for i, x := range all {
		table.Rows[i] = x.row
	}
}

// addPaging adds links to the first and the next page of a list. name is the query parameter for its cursor.
func addPaging[K comparable](req *Request, table *ui.Section, name string, next K) {
	var links []ui.Link
	if req.Query.Get(name) != "" {
		table.Empty = "The list ends before this page."
		req.pagingParams = append(req.pagingParams, name) // so that sortURL can drop the cursor
		links = append(links, ui.Link{Text: "First page", URL: req.URLWith(name, ""), IsPagination: true})
	}
	var none K
	if next != none {
		links = append(links, ui.Link{Text: "Next page", URL: req.URLWith(name, fmt.Sprint(next)), IsPagination: true})
	}
	table.Actions = append(links, table.Actions...)
}

// AddRow adds a row, with times in the user's time zone and people as links. It returns the first cell, so that the
// caller can make it a link.
func (req *Request) AddRow(table *ui.Section, values []any) *ui.Cell {
	reader := noun.Reader{Zone: req.Zone, Now: req.Now, FormatTime: req.FormatTime}
	for i, value := range values {
		switch x := value.(type) {
		case noun.Person:
			values[i] = req.PersonCell(string(x))
		case time.Time, noun.Since, noun.Day, noun.Text:
			values[i] = reader.Format(x)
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

// AddFirstNotes copies up to MaxNotes notes from a scratch page into a summary page, and links to the full list if
// there are more. kind names what the list has, such as "pools", and target is its URL.
func AddFirstNotes(page, scratch *ui.Page, kind, target string) {
	page.Notes = append(page.Notes, scratch.Notes[:min(len(scratch.Notes), MaxNotes)]...)
	if more := len(scratch.Notes) - MaxNotes; more > 0 {
		page.AddNote(scratch.Notes[MaxNotes].Level, ui.LinkTo("View all "+kind, target),
			"And %d more like this. See the list of %s.", more, kind)
	}
}

const (
	// zoneCookie holds the user's time zone. console.js sets it, unless the user has chosen one.
	zoneCookie = "licet-zone"
	// Day is 24 hours.
	Day = 24 * time.Hour
)

func readTimeZone(r *http.Request) *time.Location {
	if cookie, err := r.Cookie(zoneCookie); err == nil {
		if zone, err := humanize.LoadZone(cookie.Value); err == nil {
			return zone
		}
	}
	return time.UTC
}

// TimeZoneForm lets the user choose the time zone of all pages.
func TimeZoneForm(req *Request) (*ui.Form, error) {
	name := req.Zone.String()
	form := ui.NewForm("Choose your time zone", "Use this time zone", "/")
	form.AddText("zone", "Time zone", &name).Require().SetHint("For example Europe/Paris, America/New_York or UTC.")
	form.Apply = func(context.Context) (string, error) {
		if _, err := humanize.LoadZone(name); err != nil {
			return "", ui.FieldError("zone", "There is no such time zone. "+
				"Enter a continent and a major city, such as Europe/Paris.")
		}
		//nolint:gosec // G124: it is no secret, and the script reads it
		http.SetCookie(req.Writer, &http.Cookie{
			Name:     zoneCookie,
			Value:    name,
			Path:     "/",
			Expires:  req.Now.AddDate(1, 0, 0),
			Secure:   req.usesTLS(),
			SameSite: http.SameSiteLaxMode,
		})
		return "Times are now shown in " + name + ".", nil
	}
	return form, nil
}

// FormatTime formats a time in the user's time zone.
func (req *Request) FormatTime(t time.Time) string {
	if !t.Before(signed.Never) {
		return wording.NoEnd
	}
	return t.In(req.Zone).Format(humanize.TimeLayout)
}

// FormatTimeOr is FormatTime with a fallback for nil.
func (req *Request) FormatTimeOr(t *time.Time, fallback string) string {
	if t == nil {
		return fallback
	}
	return req.FormatTime(*t)
}

const (
	// ExpiryWarningPeriod is how long before its expiry a contract needs attention.
	ExpiryWarningPeriod = 90 * Day
	// RecentExpiryPeriod is how long an expired contract or pool is still reported.
	RecentExpiryPeriod = 30 * Day
)

// ReportTimeout limits how long one report may take.
const ReportTimeout = 2 * time.Minute
