package command

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/licet/licet/cmd/licet/command/layout"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/sheet"
)

// PrintList adds a table with one row per item. A short page leaves out the wide columns, and those that are empty.
func (p *Page) PrintList[T any](columns noun.Table[T], items []T) {
	switch {
	case p.Short && p.AtTerminal():
		columns = columns.Short(items)
	case p.Short:
		columns = columns.Short(items).Abbreviated()
	case p.Wide:
		columns = columns.Wide()
	}
	p.Table(columns.List(items))
}

// ChooseWording picks the page's part of a heading, key or value with several spellings, such as "CLIENT|HOST"; see
// [noun.NameFor].
func (p *Page) ChooseWording(declared string) string {
	switch {
	case p.AtTerminal():
		return noun.NameFor(declared, noun.TerminalForm)
	case p.Short || p.Wide:
		return noun.NameFor(declared, noun.ShortForm)
	}
	return noun.NameFor(declared, noun.PlainForm)
}

// Table adds a table. Its cells are the values that package noun defines. A heading may have several names and a rank;
// see [noun.NameFor]. A column without a heading is left out.
func (p *Page) Table(header []string, rows [][]any) {
	if p.AtTerminal() {
		p.fitTable(header, rows)
		return
	}
	if p.Spreadsheet {
		p.AddSheets(nil, noun.Sheet(p.sheetName, header, slices.Values(rows)))
		return
	}

	table := make([][]string, 1+len(rows))
	for column, declared := range header {
		name := p.ChooseWording(declared)
		if name == "" {
			continue
		}
		table[0] = append(table[0], name)
		for i, row := range rows {
			table[1+i] = append(table[1+i], Sanitise(noun.FormatValue(row[column])))
		}
	}

	w := p.newColumnWriter()
	for _, row := range table {
		for i, cell := range row {
			row[i] = cmp.Or(cell, "-")
		}
		fmt.Fprintln(w, strings.Join(row, "\t"))
	}
	_ = w.Flush() // writing to a Buffer can't fail
}

// AddSheets adds notes and tables to a spreadsheet.
func (p *Page) AddSheets(notes []string, tables ...sheet.Table) {
	for _, note := range notes {
		p.notes = append(p.notes, Sanitise(note))
	}
	for _, table := range tables {
		rows := table.Rows
		table.Rows = func(yield func([]sheet.Cell) bool) {
			for row := range rows {
				for i := range row {
					row[i].Text = Sanitise(row[i].Text)
				}
				if !yield(row) {
					return
				}
			}
		}
		p.tables = append(p.tables, table)
	}
}

// newColumnWriter returns a writer that aligns tab-separated cells, and adds them to the page when it is flushed.
func (p *Page) newColumnWriter() *tabwriter.Writer {
	const minWidth, tabWidth, padding = 0, 8, 2
	return tabwriter.NewWriter(&p.Buffer, minWidth, tabWidth, padding, ' ', 0)
}

// Fields adds alternating keys and cells, one pair a line, and leaves out those that are empty. A key may have several
// names; see [noun.NameFor].
func (p *Page) Fields(pairs ...any) {
	if p.Spreadsheet {
		return
	}

	var fields []layout.Field
	w := p.newColumnWriter()
	for pair := range slices.Chunk(pairs, 2) {
		key := Sanitise(p.ChooseWording(noun.FormatValue(pair[0])))
		switch text := noun.FormatValue(pair[1]); {
		case key == "":
		case p.AtTerminal():
			fields = append(fields, layout.Field{Label: p.label(key), Value: p.cell(key, pair[1], true)})
		case text != "":
			fmt.Fprintf(w, "%s\t%s\n", key, Sanitise(text))
		}
	}
	_ = w.Flush() // writing to a Buffer can't fail

	if p.AtTerminal() {
		fields = slices.DeleteFunc(fields, func(f layout.Field) bool { return f.Value.Text == "" })
		fmt.Fprint(p, layout.Fields(fields, p.Width()))
	}
}

func (p *Page) label(text string) layout.Cell {
	return layout.Cell{Text: text, Paint: p.typesetter.painter(faint)}
}

// cell formats a value for a terminal. heading is that of its column, or its key.
func (p *Page) cell(heading string, value any, inDetails bool) layout.Cell {
	var cell layout.Cell
	switch x := value.(type) {
	case []string:
		if slices.IsSorted(x) {
			x = humanize.SortedNames(x)
		}
		value = x
		if !inDetails && !p.Wide {
			value = humanize.AbbreviateList(x)
		}
	case time.Time, noun.Since, noun.Hour, noun.Day, noun.Money, noun.Usage, noun.Person, Drawing:
		cell.Whole = true
	}

	if drawing, ok := value.(Drawing); ok {
		value = string(drawing)
	}
	cell.Text = p.typesetter.format(value, inDetails)
	if strings.EqualFold(heading, "state") {
		_, _, level := noun.SplitState(cell.Text)
		cell.Paint = p.typesetter.painter(levelColours[level])
	}
	return cell
}

// Drawing is a cell whose characters form a chart, so it is never wrapped.
type Drawing string

// fitTable adds a table that fits the terminal. If the page's first table is empty, it says so in a sentence.
func (p *Page) fitTable(header []string, rows [][]any) {
	empty := p.empty
	p.empty = nil
	if len(rows) == 0 {
		for _, line := range empty {
			p.SafeLine("%s", line)
		}
		return
	}

	rows = slices.Clone(rows)
	sortNaturally(rows, 0)
	var columns []*layout.Column
	zones, zonesOf := p.typesetter.zones, map[string][]string{}
	for i, declared := range header {
		p.typesetter.zones = nil
		column := p.newColumn(declared, rows, i)
		if column == nil {
			continue
		}
		zonesOf[column.Heading.Text] = p.typesetter.zones
		if len(columns) == 0 || p.Wide {
			column.Rank = layout.Key
		}
		columns = append(columns, column)
	}

	text, omitted := layout.Table(columns, p.Width())
	fmt.Fprint(p, text)
	for _, heading := range omitted {
		delete(zonesOf, heading) // the footer names only the zones of times that are shown
		if !slices.Contains(p.omitted, heading) {
			p.omitted = append(p.omitted, heading)
		}
	}

	zones = append(zones, slices.Concat(slices.Collect(maps.Values(zonesOf))...)...)
	p.typesetter.zones = slices.Compact(slices.Sorted(slices.Values(zones)))
}

// newColumn returns column i of a table, or nil if it is hidden or has no values.
func (p *Page) newColumn(declared string, rows [][]any, i int) *layout.Column {
	heading := p.ChooseWording(declared)
	if heading == "" {
		return nil
	}

	column := &layout.Column{Heading: p.label(heading), Right: i > 0} // the first column has ids
	hasValues := false
	for _, row := range rows {
		cell := p.cell(heading, row[i], false)
		if cell.Text != "" {
			hasValues = true
			column.Right = column.Right && isAmount(row[i], cell.Text)
		}
		cell.Text = cmp.Or(cell.Text, "-")
		column.Cells = append(column.Cells, cell)
	}

	switch {
	case !hasValues:
		return nil
	case strings.HasSuffix(declared, "?"), p.isObvious(column.Cells):
		column.Rank = layout.Minor
	case strings.HasSuffix(declared, "!"):
		column.Rank = layout.Key
	}
	return column
}

func (p *Page) isObvious(cells []layout.Cell) bool {
	differs := func(cell layout.Cell) bool { return cell.Text != cells[0].Text }
	return len(cells) > 1 && slices.Contains(p.obvious, cells[0].Text) && !slices.ContainsFunc(cells, differs)
}

func isAmount(value any, text string) bool {
	switch value.(type) {
	case int, int64, uint32, uint64, float64, noun.Decimal, noun.Money, noun.Usage:
		return true
	}
	return strings.Trim(text, "+-0123456789. %") == "" && strings.Count(text, ".") < 2
}

// sortNaturally puts user-2 before user-11, if the rows are in the order of the bytes in a column of names. It does the
// same for the next column among the rows that have the same name. Any other order has a meaning, and stays.
func sortNaturally(rows [][]any, column int) {
	type namedRow struct {
		name, order string
		cells       []any
	}
	named := make([]namedRow, len(rows))
	for i, row := range rows {
		name, isName := nameIn(row, column)
		if !isName || i > 0 && name < named[i-1].name {
			return
		}
		named[i] = namedRow{name, humanize.NameOrder(name), row}
	}

	slices.SortStableFunc(named, func(a, b namedRow) int { return strings.Compare(a.order, b.order) })
	start := 0
	for i, row := range named {
		rows[i] = row.cells
		if i+1 == len(named) || named[i+1].name != row.name {
			sortNaturally(rows[start:i+1], column+1)
			start = i + 1
		}
	}
}

func nameIn(row []any, column int) (name string, isName bool) {
	if column >= len(row) {
		return "", false
	}
	switch row[column].(type) {
	case string, noun.Person:
		return noun.FormatValue(row[column]), true
	}
	return "", false
}

// addFooter says on a terminal what the tables leave out, and which zone their times are in.
func (p *Page) addFooter() {
	if !p.AtTerminal() || p.NoFooter {
		return
	}

	omitted := ""
	if len(p.omitted) > 0 {
		omitted = "Add -o wide to see " + strings.Join(p.omitted, ", ") + "."
	}
	if footer := humanize.JoinNonEmpty(" ", p.typesetter.zoneNote(), omitted); footer != "" {
		p.Gap()
		for _, line := range layout.Wrap(footer, p.Width()) {
			fmt.Fprintln(p, p.typesetter.painter(faint)(line))
		}
	}
}
