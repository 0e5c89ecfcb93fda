package web_test

import (
	"cmp"
	"fmt"
	"html"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/console/internal/consoletest"
	"github.com/licet/licet/console/internal/web"
)

func TestCellsSortAsTheyRead(t *testing.T) {
	for _, want := range [][]string{
		{"-12", "-2", "0", "1.5", "9", "10", "1,200"},
		{"9 of 10", "10 of 10"},
		{
			"30 Dec 2026, 09:00 (3 days)", "30 Dec 2026, 10:00", "2 Jan 2027",
			"10 January 2027", "1 Feb 2027", "further notice",
		},
		{"59 s", "50 min", "1 h 5 min", "1 h 40 min", "23 h 0 min", "2 days"},
		{"ann", "Bob", "ws-9", "ws-10"},
	} {
		if !slices.IsSortedFunc(want, func(a, b string) int {
			return cmp.Or(strings.Compare(ui.SortKey(a), ui.SortKey(b)), -1)
		}) {
			t.Errorf("%q is out of order", want)
		}
	}
}

// tokens is an API with so many tokens, whose names run against their numbers.
func tokens(all int) map[string]http.HandlerFunc {
	return map[string]http.HandlerFunc{"/v1/tokens": func(w http.ResponseWriter, r *http.Request) {
		after, _ := strconv.Atoi(r.FormValue("after"))
		limit, _ := strconv.Atoi(r.FormValue("limit"))
		var rows []string
		last := min(after+limit, all)
		for id := after + 1; id <= last; id++ {
			rows = append(rows, fmt.Sprintf(`{"id":%d,"name":"t%d","role":"client"}`, id, all+1-id))
		}
		next := 0
		if last != all {
			next = last
		}
		consoletest.Respond(200, fmt.Sprintf(`{"tokens":[%s],"next":%d}`, strings.Join(rows, ","), next))(w, r)
	}}
}

func TestListsSortAcrossTheirPages(t *testing.T) {
	send := consoletest.SignIn(t, tokens(1020))
	body := send("GET", "/cluster/tokens", "").Body.String()
	for _, step := range [][3]string{
		{"Next page", "t970", "t921"}, {"Name", "t1", "t50"}, {"Next page", "t51", "t100"}, {"Name", "t1020", "t971"},
	} {
		to := regexp.MustCompile(`href="([^"]*)"[^>]*>` + step[0] + `<`).FindStringSubmatch(body)
		path, _, _ := strings.Cut(html.UnescapeString(to[1]), "#")
		body = send("GET", path, "").Body.String()
		names := regexp.MustCompile(`>(t\d+)<`).FindAllStringSubmatch(body, -1)
		if len(names) != web.RowsPerPage || names[0][1] != step[1] || names[web.RowsPerPage-1][1] != step[2] {
			t.Fatalf("%s leads to %v", step, names)
		}
	}
	consoletest.WantPage(t, consoletest.SignIn(t, tokens(web.MaxSortedRows+1))("GET",
		"/cluster/tokens?table=All+tokens&sort=Name", ""), 200,
		"too long to sort", ">t10001<")
}
