package text

import "strings"

// Row is a row of CSV (RFC 4180) without its line end. Cells with a semicolon have quotes, too: where Excel takes that for the
// separator, it would otherwise begin a cell, and what follows could be a formula.
func Row(cells []string) string {
	var row strings.Builder
	for i, cell := range cells {
		if i > 0 {
			row.WriteByte(',')
		}
		if strings.ContainsAny(cell, ",;\t\r\n\"") || strings.HasPrefix(cell, " ") {
			cell = `"` + strings.ReplaceAll(cell, `"`, `""`) + `"`
		}
		row.WriteString(cell)
	}
	return row.String()
}
