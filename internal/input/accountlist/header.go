package accountlist

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// This file finds the header in an exported list of users, where headings and remarks may come before it. A list needs
// a column of user names. It may also have a column "area", with the category of each user's license.

const (
	// headerSearchLines is how many lines are searched for the header.
	headerSearchLines = 50
	// maxColumns is how many columns may have something in them. Excel has 16,384, and the widest
	// export of a directory a few hundred.
	maxColumns    = 1000
	maxTitleBytes = 100
	// shownColumns is how many columns a message lists.
	shownColumns = 40
)

// column is a column with a title. The zero value means that there is no such column.
type column struct {
	// number counts from 1.
	number int
	// title is the text in the header, and key is its normalised form (see titleKey).
	title, key string
}

func (c column) String() string { return strconv.Quote(c.title) }

// header is the row that names the columns.
type header struct {
	row
	columns []column
	// rank is higher for rows that are more likely to be the header.
	rank int
}

// The possible headers rank as follows, from the best to the worst:
//
//   - A row with columns for both names and areas is certainly the header. It has rankNameAndArea.
//   - A row with the column of names that the user chose has rankChosen plus its number of titles.
//   - Any other row's rank is its number of titles, because a heading above the table has fewer than the header.
//
// The ranks are more than maxColumns apart, so that no number of titles lifts a row into a better class.
const (
	rankChosen      = maxColumns + 1
	rankNameAndArea = 2 * rankChosen
)

// parseHeader ranks a row as a possible header. It returns nil if no cell is the title of a column of user names.
func parseHeader(r row, o Options) *header {
	if len(r.cells) > maxColumns && r.hasValuesFrom(maxColumns) {
		return nil // the row is too wide
	}
	h := &header{row: row{r.line, slices.Clone(r.cells)}, columns: titledColumnsOf(r)}
	hasChosenColumn := len(h.columnsWithTitle(o.NameColumn)) > 0
	nameColumns := h.filterColumns(column.mayHoldUserNames)
	switch {
	case !hasChosenColumn && len(nameColumns) == 0:
		return nil
	case len(h.columnsWithKey("area")) > 0:
		h.rank = rankNameAndArea
	case hasChosenColumn:
		h.rank = rankChosen + len(h.columns)
	case strings.HasSuffix(nameColumns[0].title, ":"):
		return nil // a remark above the table, such as "User: ann"
	case slices.ContainsFunc(h.columns, column.titleIsMailAddress):
		return nil // a row of data such as "ann@example.com,user", in which the role "user" looks like a title
	default:
		h.rank = len(h.columns)
	}
	return h
}

// titledColumnsOf returns a column for each cell of a row that could be a title.
func titledColumnsOf(r row) (columns []column) {
	for i, cell := range r.cells {
		if title := trim(cell); title != "" && len(title) <= maxTitleBytes && !isUnreadable(title) {
			columns = append(columns, column{number: i + 1, title: title, key: titleKey(title)})
		}
	}
	return columns
}

// mayHoldUserNames reports whether the title is "name", or a known title for logins, such as "username" or "mail".
func (c column) mayHoldUserNames() bool { return c.key == "name" || loginRank(c) >= 0 }

func (c column) titleIsMailAddress() bool { return strings.LastIndex(c.title, "@") > 0 }

// outranks reports whether h is a better header than one found before. Either may be nil.
func (h *header) outranks(other *header) bool {
	return h != nil && (other == nil || h.rank > other.rank)
}

func (h *header) hasNameAndArea() bool { return h != nil && h.rank == rankNameAndArea }

// noHeaderError returns the error for a file without a header. where begins its sentence, as in "none of the first 50
// lines is". The error doesn't quote the file, which may be a secret that was passed by mistake.
func noHeaderError(where string, o Options) error {
	advice := "select that column with " + o.displayName(OptionName)
	if o.namesOnly {
		advice += ", or write one login or address on each line"
	}
	return faultf(0, "%s a header with a column of user names, such as name, userPrincipalName or mail: %s",
		where, advice)
}

func (h *header) filterColumns(matches func(column) bool) (found []column) {
	for _, c := range h.columns {
		if matches(c) {
			found = append(found, c)
		}
	}
	return found
}

func (h *header) columnsWithKey(key string) []column {
	return h.filterColumns(func(c column) bool { return c.key == key })
}

// firstColumn returns the first column with one of the keys, or the zero column.
func (h *header) firstColumn(keys map[string]bool) column {
	if found := h.filterColumns(func(c column) bool { return keys[c.key] }); len(found) > 0 {
		return found[0]
	}
	return column{}
}

func (h *header) hasColumn(keys map[string]bool) bool { return h.firstColumn(keys).number > 0 }

// columnsWithTitle returns the columns with exactly this title, or else those with the same key.
func (h *header) columnsWithTitle(title string) []column {
	exact := h.filterColumns(func(c column) bool { return c.title == title })
	if len(exact) > 0 {
		return exact
	}
	key := titleKey(title)
	if key == "" {
		return nil // an empty key would match every title without letters or digits
	}
	return h.columnsWithKey(key)
}

// columnForOption returns the column that the user chose with an option, by title or by number.
func (h *header) columnForOption(title, option string) (column, error) {
	found := h.columnsWithTitle(title)
	if number, err := strconv.Atoi(title); err == nil && len(found) == 0 {
		found = h.filterColumns(func(c column) bool { return c.number == number })
	}
	switch len(found) {
	case 0:
		return column{}, faultf(h.line, "%s is %.100q, but the header has the columns %s",
			option, title, joinWithAnd(h.columns))
	case 1:
		return found[0], nil
	}
	return column{}, h.duplicateColumnError(found, option)
}

// duplicateColumnError asks which of two columns of one name is meant.
func (h *header) duplicateColumnError(duplicates []column, option string) error {
	return faultf(h.line, "two columns of the header are called %v: choose one by its number, %d or %d, with %s",
		duplicates[1], duplicates[0].number, duplicates[1].number, option)
}

// joinWithAnd formats items as "a, b and c", and abbreviates a long list.
func joinWithAnd[T fmt.Stringer](items []T) string {
	var titles []string
	for _, item := range items[:min(len(items), shownColumns)] {
		titles = append(titles, item.String())
	}
	if more := len(items) - shownColumns; more > 0 {
		titles = append(titles, fmt.Sprintf("%d more", more))
	}
	if last := len(titles) - 1; last > 0 {
		return strings.Join(titles[:last], ", ") + " and " + titles[last]
	}
	return strings.Join(titles, "")
}
