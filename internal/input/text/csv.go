package text

import "strings"

// FormatCSVRow formats a row of CSV (RFC 4180) without its line ending. It also quotes cells with a semicolon: in some
// countries Excel would start a new cell there, and could run the rest as a formula.
func FormatCSVRow(cells []string) string {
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
