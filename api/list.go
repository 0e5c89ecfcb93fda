package api

import (
	"strings"

	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/internal/input/names"
)

// This file has the paging and searching that the routes for lists share.

// buildPage converts up to limit rows into a page. Callers fetch limit+1 rows. If the extra row
// exists, next is the key of the page's last row.
func buildPage[T, Row any, K comparable](
	found []T, limit int, toAPI func(T) Row, key func(Row) K,
) (rows []Row, next K) {
	count := min(limit, len(found))
	rows = make([]Row, 0, count)
	for _, x := range found[:count] {
		rows = append(rows, toAPI(x))
	}
	if len(found) > limit {
		next = key(rows[limit-1])
	}
	return rows, next
}

// fetchMatching reads page after page until it has limit+1 rows that the caller may see, or the rows run
// out.
func fetchMatching[K, T any](
	after K, limit int, fetchPage func(after K, n int) []T, key func(T) K, matches func(T) bool,
) []T {
	var list []T
	for {
		rows := fetchPage(after, limit+1)
		for _, row := range rows {
			after = key(row)
			if matches(row) {
				list = append(list, row)
			}
			if len(list) > limit {
				return list
			}
		}
		if len(rows) <= limit {
			return list
		}
	}
}

// readSearchMatcher reads the "search" parameter. It returns a function that reports whether a text contains it,
// ignoring case.
func readSearchMatcher(q *request.Query) func(text string) bool {
	part := strings.ToLower(names.Person(q.Text("search", request.Normalised(plain.CheckLine))))
	return func(text string) bool { return part == "" || strings.Contains(strings.ToLower(text), part) }
}
