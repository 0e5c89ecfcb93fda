package noun

import (
	"iter"

	"github.com/licet/licet/internal/sheet"
)

// Sheet returns a table for CSV or a workbook. It leaves out the columns that have no plain name; see [NameFor].
func Sheet(name string, header []string, rows iter.Seq[[]any]) sheet.Table {
	table := sheet.Table{Name: name}
	var shown []int
	for i, declared := range header {
		if heading := NameFor(declared, PlainForm); heading != "" {
			table.Header = append(table.Header, heading)
			shown = append(shown, i)
		}
	}
	table.Rows = func(yield func([]sheet.Cell) bool) {
		for row := range rows {
			cells := make([]sheet.Cell, len(shown))
			for i, column := range shown {
				money, _ := row[column].(Money)
				cells[i] = sheet.Cell{Text: FormatValue(row[column]), Currency: money.Currency}
			}
			if !yield(cells) {
				return
			}
		}
	}
	return table
}
