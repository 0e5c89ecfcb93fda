package console

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/system/lazy"
)

// maxSorted is the most rows that a page reads in order to sort them.
const maxSorted = 10_000

// column is the head of a table's column. To sorts by it, and Order is how it is sorted now.
type column struct {
	Text, To, Order string
	// A column that is Blank in every row is left out.
	Number, Blank bool
}

// name identifies the table among those of its page, in the URL.
func (s *section) name() string { return cmp.Or(s.id, s.Title) }

// sortedBy is the column by which the visitor wants a table sorted, or -1.
func (v *visit) sortedBy(s *section) int {
	by := v.query.Get("sort")
	if s.Ordered || by == "" || v.query.Get("table") != s.name() {
		return -1
	}
	return slices.Index(s.Head, by)
}

// list fills a table from a list that the API gives in pages; name is the parameter for the place
// in it. read adds the rows of one page, and returns where the next begins. The API has one order
// only, so another takes the whole list.
func list[K string | uint64](v *visit, s *section, name string, rows int, read func(after K, limit int) (next K, err error)) {
	var after, none K
	if v.sortedBy(s) >= 0 {
		for len(s.Rows) < maxSorted {
			var err error
			if after, err = read(after, mostListed); s.failed(err) {
				s.Rows = nil
				return
			}
			if after == none {
				v.cutTo(s, rows)
				return
			}
		}
		s.Rows = nil
		s.Ordered = true
		after = none
		s.Lead = humanize.JoinNonEmpty(" ", s.Lead, "This list is too long to sort: it has more than 10,000 rows.")
	}
	switch place := any(&after).(type) {
	case *string:
		*place = v.query.Get(name)
	case *uint64:
		*place = v.after(name)
	}
	next, err := read(after, rows)
	if !s.failed(err) {
		s.Actions = append(paging(v, name, next), s.Actions...)
		s.whole = true
	}
}

// cut leaves one page of a table that has all its rows.
func (v *visit) cut(s *section) { v.cutTo(s, pageRows) }

func (v *visit) cutTo(s *section, rows int) {
	v.sort(s)
	name := "row-" + s.name()
	from, _ := strconv.Atoi(v.query.Get(name)) // 0 is the first page
	from = min(max(from, 0), len(s.Rows))
	to := min(from+rows, len(s.Rows))
	next := 0
	if to != len(s.Rows) {
		next = to
	}
	s.Actions = append(paging(v, name, next), s.Actions...)
	s.Rows = s.Rows[from:to]
	s.whole = true
}

// arrange sorts a table, and gives it its columns.
func (v *visit) arrange(s *section) {
	if len(s.Rows) == 0 {
		return
	}
	sorts := s.sortable() && v.r.Method == http.MethodGet
	if sorts {
		v.sort(s)
	}
	by := v.sortedBy(s)
	for i, head := range s.Head {
		if i != by && s.blank(i) {
			s.Columns = append(s.Columns, column{Blank: true})
			continue
		}
		if head == stateHead {
			s.convertToBadges(i)
		}
		hasNumber := func(row []cell) bool { return i < len(row) && row[i].Number }
		c := column{Text: head, Number: slices.ContainsFunc(s.Rows, hasNumber)}
		if sorts && head != "" {
			if by == i {
				c.Order = "ascending"
				if v.query.Has("down") {
					c.Order = "descending"
				}
			}
			c.To = v.sortLink(s, c)
		}
		s.Columns = append(s.Columns, c)
	}
}

// sortable is false for one page of several: its first row would pass for the first of all.
func (s *section) sortable() bool {
	paged := slices.ContainsFunc(s.Actions, func(x link) bool { return x.pages })
	if paged {
		return !s.Ordered && s.whole
	}
	return !s.Ordered && len(s.Rows) > 1
}

// convertToBadges turns the states in column i into badges.
func (s *section) convertToBadges(i int) {
	for _, row := range s.Rows {
		if i < len(row) {
			row[i] = row[i].asState()
		}
	}
}

func (s *section) blank(i int) bool {
	return !slices.ContainsFunc(s.Rows, func(row []cell) bool {
		return i < len(row) && (row[i].words() != "" || len(row[i].Actions) > 0)
	})
}

// sortLink sorts by a column from the first page on, or turns its order round.
func (v *visit) sortLink(s *section, c column) string {
	q := maps.Clone(v.query)
	maps.DeleteFunc(q, func(name string, _ []string) bool {
		return name == "down" || strings.HasPrefix(name, "row-") || slices.Contains(v.places, name)
	})
	q.Set("table", s.name())
	q.Set("sort", c.Text)
	if c.Order == "ascending" {
		q.Set("down", "1")
	}
	return fmt.Sprintf("%s?%s#%s", v.r.URL.EscapedPath(), q.Encode(), s.Anchor)
}

// sort puts the rows in the order that the visitor wants. Empty cells come last either way.
func (v *visit) sort(s *section) {
	by := v.sortedBy(s)
	if by < 0 {
		return
	}
	type keyed struct {
		key string
		row []cell
	}
	all := make([]keyed, len(s.Rows))
	for i, row := range s.Rows {
		all[i].row = row
		if by < len(row) {
			all[i].key = sortKey(row[by].words())
		}
	}
	sign := 1
	if v.query.Has("down") {
		sign = -1
	}
	slices.SortStableFunc(all, func(a, b keyed) int {
		if a.key == "" || b.key == "" {
			return len(b.key) - len(a.key)
		}
		return sign * strings.Compare(a.key, b.key)
	})
	for i, x := range all {
		s.Rows[i] = x.row
	}
}

var (
	datePattern     = lazy.Regexp(`\b\d{1,2} [A-Z][a-z]{2,8} \d{4}\b`)
	durationPattern = lazy.Regexp(`\b(\d+) (days?|h|min|s)\b(?: (\d+) min\b)?`)
	numberPattern   = lazy.Regexp(`(^-)?\d+(,\d{3})*(\.\d+)?`)
	unitSeconds     = map[string]int{"day": 86400, "days": 86400, "h": 3600, "min": 60, "s": 1}
)

// sortKey spells a text so that the order of bytes is the one that its reader expects: dates by the
// calendar, 9 before 10, and 50 min before 2 h.
func sortKey(text string) string {
	text = datePattern().ReplaceAllStringFunc(text, func(date string) string {
		for _, layout := range []string{"2 Jan 2006", "2 January 2006"} {
			if t, err := time.Parse(layout, date); err == nil {
				return t.Format("20060102")
			}
		}
		return date
	})
	text = durationPattern().ReplaceAllStringFunc(text, func(duration string) string {
		found := durationPattern().FindStringSubmatch(duration)
		n, _ := strconv.Atoi(found[1]) // the pattern lets only digits through
		minutes, _ := strconv.Atoi(found[3])
		return strconv.Itoa(n*unitSeconds[found[2]] + minutes*60)
	})
	return numberPattern().ReplaceAllStringFunc(strings.ToLower(text), func(digits string) string {
		// The offset puts negative numbers in order.
		n, _ := strconv.ParseFloat(strings.ReplaceAll(digits, ",", ""), 64)
		return fmt.Sprintf("%024.2f", n+1e12)
	})
}
