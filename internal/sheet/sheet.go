// Package sheet writes all tables for spreadsheet programs, as CSV or as a workbook, so that text stays text and reads
// back unchanged.
package sheet

import (
	"bytes"
	"encoding/csv"
	"strings"

	"github.com/licet/licet/internal/system/lazy"
)

var (
	// numberPattern matches the cells that may be stored as numbers. It excludes leading zeros and long runs of
	// digits, as in phone or document numbers, which a spreadsheet would alter.
	numberPattern = lazy.Regexp(`^-?(0|[1-9][0-9]{0,10})(\.[0-9]+)?$`)
	// formulaPattern matches the start of a formula, also after a semicolon, which some spreadsheets treat as a
	// separator. It includes the text's own apostrophes, so that a reader can always remove exactly one.
	formulaPattern = lazy.Regexp(`(^|;)('?)('*[` + formulaSigns + `])`)
	// codePattern matches text that a workbook's reader would take for character codes (ECMA-376, ST_Xstring). The
	// last underscore of one code can be the first of the next.
	codePattern = lazy.Regexp(`(_x[[:xdigit:]]{4})+_`)
)

const formulaSigns = "-=+@＝＋－＠"

// EscapeFormula escapes a CSV cell with apostrophes, so that no spreadsheet treats it as a formula.
func EscapeFormula(cell string) string {
	if !strings.ContainsAny(cell, formulaSigns) || numberPattern().MatchString(strings.TrimPrefix(cell, "+")) {
		return cell
	}
	return formulaPattern().ReplaceAllString(cell, "$1'$2$3")
}

// UnescapeFormula reverses EscapeFormula.
func UnescapeFormula(cell string) string {
	if !strings.Contains(cell, "'") {
		return cell
	}
	return formulaPattern().ReplaceAllString(cell, "$1$3")
}

// CSVRow formats a row of CSV (RFC 4180) without its line ending, and escapes formulas. It also quotes cells with a
// semicolon, at which Excel starts a new cell in some countries.
func CSVRow(cells []string) string {
	var row strings.Builder
	for i, cell := range cells {
		if i > 0 {
			row.WriteByte(',')
		}
		cell = EscapeFormula(cell)
		if strings.ContainsAny(cell, ",;\t\r\n\"") || strings.HasPrefix(cell, " ") {
			cell = `"` + strings.ReplaceAll(cell, `"`, `""`) + `"`
		}
		row.WriteString(cell)
	}
	return row.String()
}

// ReadCSV returns the cells of rows that CSVRow has formatted.
func ReadCSV(text []byte) ([][]string, error) {
	rows, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	for _, row := range rows {
		for i, cell := range row {
			row[i] = UnescapeFormula(cell)
		}
	}
	return rows, err
}

// textColumns are the lower-case headers of the columns that hold names or free text. Their cells stay text even if
// they look like numbers, because 4100.1 and 4100.10 are different cost centres.
var textColumns = []string{
	"account", "actor", "address", "area", "asked by", "by", "client", "contract", "cost centre", "customer", "daemon",
	"department", "feature", "for", "from node", "group", "host", "id", "instance", "job", "leader", "limit", "machine",
	"maker", "member", "name", "node", "note", "of", "person", "pool", "pools", "product", "products", "program",
	"project", "reason", "reservation", "scope", "seat", "sender", "server", "site", "subject", "taken by", "text",
	"to", "user", "values", "vendor", "version", "webhook", "who waits",
}
