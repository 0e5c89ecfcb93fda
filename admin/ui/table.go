package ui

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/sheet"
	"github.com/licet/licet/internal/system/lazy"
)

// Section is a part of a page with its own heading. It usually holds a table, a chart or both.
type Section struct {
	Title, Lead string
	Callout     *Callout
	Notes       []Note
	Tiles       []Tile
	Figure      *chart.Figure
	// Head has the headings of the columns.
	Head []string
	Rows [][]Cell
	// FixedOrder prevents sorting.
	FixedOrder bool
	// Compact runs a row's cells together on a phone, without their headings. It suits a long log.
	Compact bool
	// HalfWidth lets two sections stand side by side where there is room.
	HalfWidth bool
	// Footnote follows the table, and explains any gaps in its data.
	Footnote string
	Folds    []Fold
	// Empty is the text to show if the table has no rows.
	Empty   string
	Actions []Link

	// Anchor and Columns are set when the page is rendered.
	Anchor  string
	Columns []Column
	// originalTitle is the title that AddTable was given. It identifies the table in URLs, even if Title is changed
	// later.
	originalTitle string
	// SortsAllPages is true if sorting covers the whole list, and not only the rows on this page.
	SortsAllPages bool
}

// Column returns column i, or the zero value if the table has no headings.
func (s *Section) Column(i int) (column Column) {
	if i < len(s.Columns) {
		column = s.Columns[i]
	}
	return column
}

// Cell is a cell of a table.
type Cell struct {
	Text, URL string
	// Parts form a sentence. Parts with a URL are links.
	Parts []Link
	// Badges are short coloured labels, such as "Full". They are shown before Text.
	Badges []Badge
	// Level highlights a cell that needs attention. It is "warn", "fail" or empty.
	Level string
	// Number is true if Text is a number.
	Number bool
	// Currency is set if Text is a plain number that a spreadsheet formats as money.
	Currency string
	// Used and Size are rendered as a bar that is filled to Used/Size.
	Used, Size uint64
	Actions    []Link
}

// NameCell returns an object's name, linked to its page. list is the first part of the page's path, such as "pools".
func NameCell(list, name string) Cell { return Cell{Text: name, URL: Path(list, name)} }

// AddLink adds a link to a cell that lists links with commas.
func (c *Cell) AddLink(text, target string) {
	var separator Link
	if c.Parts != nil {
		separator.Text = ", "
	}
	c.Parts = append(c.Parts, separator, Link{Text: text, URL: target})
}

// Class returns the CSS classes of the cell. They keep a date or a short name on one line, and give a sentence the
// full width of a narrow screen.
func (c Cell) Class() string {
	const maxShortText, maxShortParts, maxName = 45, 3, 30
	kind := ""
	text := c.PlainText()
	switch {
	case len(c.Actions) > 0:
		kind = "actions"
	case len(c.Badges) > 0:
		kind = "state"
	case c.Number:
		kind = "n" // a number
	case c.Size > 0:
		kind = "use" // a usage bar
	case len(text) <= len("30 Dec 2026, 10:00") && datePattern().MatchString(text):
		kind = "when"
	case len(text) > maxShortText || len(c.Parts) > maxShortParts:
		kind = "long"
	case len(text) <= maxName && strings.Contains(text, "-") && !strings.Contains(text, " "):
		// A browser would otherwise break a name such as "cad-paris" at its hyphen.
		kind = "name"
	}
	return humanize.JoinNonEmpty(" ", kind, c.Level)
}

// PlainText returns the cell's content as plain text.
func (c Cell) PlainText() string {
	var all strings.Builder
	for _, badge := range c.Badges {
		all.WriteString(badge.Text + " ")
	}
	all.WriteString(c.Text)
	for _, link := range c.Parts {
		all.WriteString(link.Text)
	}
	return all.String()
}

// AddTable adds a section with column headings. An empty heading marks a column of buttons.
func (p *Page) AddTable(title, empty string, head ...string) *Section {
	table := &Section{Title: title, Empty: empty, Head: head, originalTitle: title}
	p.Sections = append(p.Sections, table)
	return table
}

// ShowError shows an error in place of the rows, so that the rest of the page still works. It reports whether there
// was an error.
func (s *Section) ShowError(err error) bool {
	if err != nil {
		s.Empty = ErrorMessage(err)
	}
	return err != nil
}

// AddRow adds a row, and converts each value to a cell according to its type. For times and people, whose display
// depends on the user, use web.Request.AddRow.
func (s *Section) AddRow(values ...any) {
	row := make([]Cell, len(values))
	for i, value := range values {
		switch x := value.(type) {
		case Cell:
			row[i] = x
		case []Link:
			row[i].Actions = x
		case []string:
			row[i].Text = humanize.AbbreviateList(x)
		case noun.Code, noun.Seconds:
			row[i].Text = noun.Reader{}.Format(x)
		case noun.Usage:
			row[i] = Cell{Text: noun.Reader{}.Format(x), Used: x.Used, Size: x.Size}
		case int, int64, uint32, uint64, float64:
			row[i] = Cell{Text: noun.FormatValue(x), Number: true}
		default:
			row[i].Text = noun.FormatValue(x)
		}
	}
	s.Rows = append(s.Rows, row)
}

// AddFact adds a row with a name and its value, unless the value is empty.
func (s *Section) AddFact(name, value string) {
	if value != "" {
		s.AddRow(name, value)
	}
}

// Column is the heading of a table's column. URL sorts the table by it, and Order is its current sort order.
type Column struct {
	Text, URL, Order string
	// Number is true for a column of numbers.
	Number bool
	// Blank is true if the column is empty in every row. The page then leaves it out.
	Blank bool
}

// NameInURL identifies the table among those of its page, in the URL.
func (s *Section) NameInURL() string { return cmp.Or(s.originalTitle, s.Title) }

// IsSortable reports whether the user may sort the table. Sorting only one of several pages would be misleading.
func (s *Section) IsSortable() bool {
	if slices.ContainsFunc(s.Actions, func(x Link) bool { return x.IsPagination }) {
		return !s.FixedOrder && s.SortsAllPages
	}
	return !s.FixedOrder && len(s.Rows) > 1
}

// BuildColumns sets the columns of a table that has rows, and turns its states into badges. A column without values is
// blank, unless it is sortedColumn.
func (s *Section) BuildColumns(sortedColumn int) {
	if len(s.Rows) == 0 {
		return
	}
	for i, head := range s.Head {
		if i != sortedColumn && s.IsBlankColumn(i) {
			s.Columns = append(s.Columns, Column{Blank: true})
			continue
		}
		for _, row := range s.Rows {
			if head == StateHeading && i < len(row) {
				row[i] = row[i].AsBadge()
			}
		}
		hasNumber := func(row []Cell) bool { return i < len(row) && row[i].Number }
		s.Columns = append(s.Columns, Column{Text: head, Number: slices.ContainsFunc(s.Rows, hasNumber)})
	}
}

// IsBlankColumn reports whether column i is empty in every row.
func (s *Section) IsBlankColumn(i int) bool {
	return !slices.ContainsFunc(s.Rows, func(row []Cell) bool {
		return i < len(row) && (row[i].PlainText() != "" || len(row[i].Actions) > 0)
	})
}

// Sheet returns the section for a workbook, with its notes.
func (s *Section) Sheet(name string) (notes []string, table sheet.Table) {
	rows := Map(s.Rows, func(cells []Cell) []sheet.Cell {
		return Map(cells[:min(len(cells), len(s.Head))], func(cell Cell) sheet.Cell {
			return sheet.Cell{Text: cell.Text, Currency: cell.Currency}
		})
	})
	notes = Filter([]string{s.Lead, s.Footnote}, func(note string) bool { return note != "" })
	return notes, sheet.Table{Name: name, Header: slices.Clone(s.Head), Rows: slices.Values(rows)}
}

var (
	datePattern = lazy.Regexp(`\b\d{1,2} [A-Z][a-z]{2,8} \d{4}\b`)
	// durationPattern captures a number, its unit and optional minutes, as in "2 h 30 min".
	durationPattern = lazy.Regexp(`\b(\d+) (days?|h|min|s)\b(?: (\d+) min\b)?`)
	numberPattern   = lazy.Regexp(`(^-)?\d+(,\d{3})*(\.\d+)?`)
	unitSeconds     = map[string]int{"day": 86400, "days": 86400, "h": 3600, "min": 60, "s": 1}
)

// SortKey converts a cell's text to a key that sorts naturally: dates by the calendar, 9 before 10, and 50 min before
// 2 h.
func SortKey(text string) string {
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
		// The offset makes negative numbers positive, and padding with zeros makes numbers sort as text.
		const offset = 1e12
		n, _ := strconv.ParseFloat(strings.ReplaceAll(digits, ",", ""), 64)
		return fmt.Sprintf("%024.2f", n+offset)
	})
}
