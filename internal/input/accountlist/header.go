package accountlist

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

const (
	// maxAbove is in how many lines the header is looked for.
	maxAbove = 50
	// maxColumns is how many columns may have something in them. Excel has 16,384, and the widest
	// export of a directory a few hundred.
	maxColumns = 1000
	// maxTitle is the longest name of a column, in bytes.
	maxTitle = 100
	// shownColumns is how many columns a message lists.
	shownColumns = 40
)

// column is a column with a title. The zero column is none.
type column struct {
	// number counts from 1.
	number     int
	title, key string
}

func (c column) String() string { return strconv.Quote(c.title) }

// header is the row that names the columns.
type header struct {
	row
	columns []column
	// rank is higher for rows that are more surely the header.
	rank int
}

// A row that names both the accounts and their areas is the header, and the search ends there.
// Among other rows the fullest wins, since a title has fewer cells.
const (
	rankChosen = maxColumns + 1
	rankSure   = 2 * rankChosen
)

// headerOf returns nil if a row names no column of accounts.
func headerOf(r row, o Options) *header {
	if len(r.cells) > maxColumns && r.filled(maxColumns) {
		return nil
	}
	h := &header{row: row{r.line, slices.Clone(r.cells)}}
	for at := range r.cells {
		if title := trim(r.cells[at]); title != "" && len(title) <= maxTitle && !isUnshown(title) {
			h.columns = append(h.columns, column{at + 1, title, key(title)})
		}
	}
	chosen := len(h.titled(o.Name)) > 0
	names := slices.DeleteFunc(slices.Clone(h.columns), func(c column) bool { return c.key != "name" && loginRank(c) < 0 })
	switch {
	case !chosen && len(names) == 0:
		return nil
	case len(h.called("area")) > 0:
		h.rank = rankSure
	case chosen:
		h.rank = rankChosen + len(h.columns)
	case strings.HasSuffix(names[0].title, ":"),
		slices.ContainsFunc(h.columns, func(c column) bool { return strings.LastIndex(c.title, "@") > 0 }):
		return nil // a remark such as "User: ann", or an account whose role is "user"
	default:
		h.rank = len(h.columns)
	}
	return h
}

// beats reports whether h is a better header than one found before. Either may be nil.
func (h *header) beats(before *header) bool {
	return h != nil && (before == nil || h.rank > before.rank)
}

func (h *header) sure() bool { return h != nil && h.rank == rankSure }

// noHeader does not quote the file: somebody may have given one with a secret.
func noHeader(where string, o Options) error {
	advice := "select that column with " + o.spell(OptionName)
	if o.people {
		advice += ", or write one login or address on each line"
	}
	return faultf(0, "%s a header with a column of user names, such as name, userPrincipalName or mail: %s",
		where, advice)
}

func (h *header) where(fits func(column) bool) (found []column) {
	for _, c := range h.columns {
		if fits(c) {
			found = append(found, c)
		}
	}
	return found
}

func (h *header) called(key string) []column {
	return h.where(func(c column) bool { return c.key == key })
}

// first is the first column with one of the keys, or none.
func (h *header) first(keys map[string]bool) column {
	if found := h.where(func(c column) bool { return keys[c.key] }); len(found) > 0 {
		return found[0]
	}
	return column{}
}

func (h *header) has(keys map[string]bool) bool { return h.first(keys).number > 0 }

// titled finds the columns that a user means by a title: spelt exactly, or else nearly.
func (h *header) titled(title string) []column {
	if exact := h.where(func(c column) bool { return c.title == title }); len(exact) > 0 || key(title) == "" {
		return exact
	}
	return h.called(key(title))
}

// chosen is the column that an option names.
func (h *header) chosen(title, option string) (column, error) {
	found := h.titled(title)
	if number, err := strconv.Atoi(title); err == nil && len(found) == 0 {
		found = h.where(func(c column) bool { return c.number == number })
	}
	switch len(found) {
	case 0:
		return column{}, faultf(h.line, "%s is %.100q, but the header has the columns %s",
			option, title, listed(h.columns))
	case 1:
		return found[0], nil
	}
	return column{}, h.twice(found, option)
}

// twice asks which of two columns of one name is meant.
func (h *header) twice(same []column, option string) error {
	return faultf(h.line, "two columns of the header are called %v: choose one by its number, %d or %d, with %s",
		same[1], same[0].number, same[1].number, option)
}

func listed[T fmt.Stringer](columns []T) string {
	var titles []string
	for _, c := range columns[:min(len(columns), shownColumns)] {
		titles = append(titles, c.String())
	}
	if more := len(columns) - shownColumns; more > 0 {
		titles = append(titles, fmt.Sprintf("%d more", more))
	}
	if last := len(titles) - 1; last > 0 {
		return strings.Join(titles[:last], ", ") + " and " + titles[last]
	}
	return strings.Join(titles, "")
}
