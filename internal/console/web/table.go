package web

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/humanize"
)

// This file sorts tables and divides them into pages. In the URL's query, "table" and "sort" name the sorted table and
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
func FillTable[K string | uint64](
	req *Request,
	table *ui.Section,
	cursorParam string,
	pageSize int,
	read func(after K, limit int) (next K, err error),
) {
	if req.sortColumn(table) >= 0 {
		complete, err := readAllTableRows(table, read)
		if err != nil {
			table.ShowError(err)
			table.Rows = nil
			return
		}
		if complete {
			req.PaginateBy(table, pageSize)
			return
		}
		// The list is too long to sort, so start again and read only one page.
		table.Rows = nil
		table.FixedOrder = true
		table.Lead = humanize.JoinNonEmpty(" ", table.Lead,
			"This list is too long to sort: it has more than 10,000 rows.")
	}
	after := cursorInQuery[K](req, cursorParam)
	next, err := read(after, pageSize)
	if err != nil {
		table.ShowError(err)
		return
	}
	table.Actions = append(pagingLinks(req, cursorParam, next), table.Actions...)
	table.SortsAllPages = true // a click on a heading sorts the whole list, not just this page
}

// readAllTableRows calls read, which adds rows to the table, until the list is complete or has maxSortedRows.
func readAllTableRows[K comparable](table *ui.Section, read func(K, int) (K, error)) (complete bool, err error) {
	var after, noCursor K
	for len(table.Rows) < maxSortedRows {
		after, err = read(after, MaxListLimit)
		if err != nil {
			return false, err
		}
		if after == noCursor {
			return true, nil
		}
	}
	return false, nil
}

// cursorInQuery reads a query parameter as a text or as a number, depending on K.
func cursorInQuery[K string | uint64](req *Request, name string) (after K) {
	switch cursor := any(&after).(type) {
	case *string:
		*cursor = req.Query.Get(name)
	case *uint64:
		*cursor = req.QueryNumber(name)
	}
	return after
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
	table.Actions = append(pagingLinks(req, name, next), table.Actions...)
	table.Rows = table.Rows[from:to]
	table.SortsAllPages = true
}

// prepareTable sorts a table and builds its column headings.
func (req *Request) prepareTable(table *ui.Section) {
	if len(table.Rows) == 0 {
		return
	}
	sortable := table.IsSortable() && req.HTTP.Method == http.MethodGet
	if sortable {
		req.sortRows(table)
	}
	sortedColumn := req.sortColumn(table)
	for i, head := range table.Head {
		if i != sortedColumn && table.IsBlankColumn(i) {
			table.Columns = append(table.Columns, ui.Column{Blank: true})
			continue
		}
		if head == ui.StateHeading {
			table.ConvertToBadges(i)
		}
		hasNumber := func(row []ui.Cell) bool { return i < len(row) && row[i].Number }
		heading := ui.Column{Text: head, Number: slices.ContainsFunc(table.Rows, hasNumber)}
		if sortable && head != "" {
			if sortedColumn == i {
				heading.Order = req.requestedSortOrder()
			}
			heading.URL = req.sortURL(table, heading)
		}
		table.Columns = append(table.Columns, heading)
	}
}

func (req *Request) requestedSortOrder() string {
	if req.Query.Has("down") {
		return "descending"
	}
	return "ascending"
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

// pagingLinks returns links to the first and the next page of a list. name is the query parameter for its cursor.
func pagingLinks[K comparable](req *Request, name string, next K) (links []ui.Link) {
	if req.Query.Get(name) != "" {
		req.pagingParams = append(req.pagingParams, name) // so that sortURL can drop the cursor
		links = append(links, ui.Link{Text: "First page", URL: req.URLWith(name, ""), IsPagination: true})
	}
	var none K
	if next != none {
		links = append(links, ui.Link{Text: "Next page", URL: req.URLWith(name, fmt.Sprint(next)), IsPagination: true})
	}
	return links
}
