package command

import (
	"bytes"
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/licet/licet/internal/display/noun"
)

// Page buffers a command's output, so that it is written completely or not at all.
type Page struct {
	bytes.Buffer
	// Spreadsheet is true if the output is CSV or a workbook. The page then keeps only its tables.
	Spreadsheet bool
	// Short tables have only the columns that most people need, and Wide tables have all. With neither, tables have the
	// columns that scripts expect.
	Short, Wide bool
	// Brief is true if a change is confirmed in one sentence, instead of by printing the whole object.
	Brief bool
	// DryRun is true if the page shows what would happen.
	DryRun bool
	// tables collects the tables of a spreadsheet. Each is a list of rows, beginning with the header.
	tables [][][]string
	// coloured is true if cells that need attention are highlighted.
	coloured bool
}

func (s *Session) newPage() Page {
	form, _ := s.FlagOrEnv("output", "LICET_OUTPUT")
	return Page{
		Spreadsheet: s.OutputFormat() == outputCSV,
		Short:       s.Short(),
		Brief:       s.Brief(),
		Wide:        form == outputWide,
		coloured:    s.Coloured,
	}
}

// PrintList adds a table with one row per item. A short page leaves out the wide columns, and those that are empty.
func PrintList[T any](p *Page, columns noun.Table[T], items []T) {
	switch {
	case p.Short:
		columns = columns.Short(items)
	case p.Wide:
		columns = columns.Wide()
	}
	p.Table(columns.List(items))
}

// ChooseWording picks one side of a heading, key or value with two spellings, such as "CLIENT|HOST". Scripts get the
// first, as in earlier releases. The short and wide forms, which are for people, get the second; see [noun.NameFor].
func (p *Page) ChooseWording(declared string) string {
	return noun.NameFor(declared, p.Short || p.Wide)
}

// visibleColumns returns the header and then the rows. It chooses each heading's wording, and drops a column whose
// wording is empty. For example, "|HOST" is a column that scripts don't get.
func (p *Page) visibleColumns(header []string, rows [][]string) [][]string {
	table := make([][]string, 1+len(rows))
	for column, declared := range header {
		name := p.ChooseWording(declared)
		if name == "" {
			continue
		}
		table[0] = append(table[0], name)
		for i, row := range rows {
			if column < len(row) {
				table[1+i] = append(table[1+i], row[column])
			}
		}
	}
	return table
}

// Table adds a table, its columns aligned. A heading may have two names; see [noun.NameFor].
func (p *Page) Table(header []string, rows [][]string) {
	table := p.visibleColumns(header, rows)
	if p.Spreadsheet {
		p.tables = append(p.tables, table)
		return
	}
	w := p.newColumnWriter()
	for _, row := range table {
		cells := make([]string, len(row))
		for i, cell := range row {
			cell = Sanitise(cell)
			if cell == "" {
				cell = "-"
			}
			heading := table[0][i]
			if colours := cellColours[heading]; p.coloured && colours != nil {
				// Every cell of the column gets a colour, if only the default, so that the column stays aligned.
				cell = colourise(cell, colours[cell])
			}
			cells[i] = cell
		}
		fmt.Fprintln(w, strings.Join(cells, "\t"))
	}
	_ = w.Flush() // writing to a Buffer can't fail
}

// newColumnWriter returns a writer that aligns tab-separated cells, and adds them to the page when it is flushed.
func (p *Page) newColumnWriter() *tabwriter.Writer {
	const minWidth, tabWidth, padding = 0, 8, 2
	return tabwriter.NewWriter(&p.Buffer, minWidth, tabWidth, padding, ' ', 0)
}

// Fields adds keys and values, one pair a line. A key may have two names; see [noun.NameFor].
func (p *Page) Fields(pairs ...string) {
	if p.Spreadsheet {
		return
	}
	w := p.newColumnWriter()
	for i := 0; i+1 < len(pairs); i += 2 {
		key := p.ChooseWording(pairs[i])
		value := pairs[i+1]
		if key != "" && value != "" {
			fmt.Fprintf(w, "%s\t%s\n", Sanitise(key), Sanitise(value))
		}
	}
	_ = w.Flush()
}

// Line adds a line, unless the page is for a spreadsheet. It replaces control characters, except tabs and newlines.
func (p *Page) Line(format string, args ...any) {
	if !p.Spreadsheet {
		fmt.Fprintln(p, sanitiseExcept(fmt.Sprintf(format, args...), "\n\t"))
	}
}

// Paragraph is Line, after an empty line unless the page is brief.
func (p *Page) Paragraph(format string, args ...any) {
	if !p.Brief {
		p.Line("")
	}
	p.Line(format, args...)
}
