// Package sheet writes all tables for spreadsheet programs, as CSV or as a workbook, so that text stays text and reads
// back unchanged.
package sheet

import (
	"archive/zip"
	"bytes"
	"encoding/csv"
	"encoding/xml"
	"errors"
	"fmt"
	"slices"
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

func escapeCodes(codes string) string { return strings.ReplaceAll(codes, "_x", "_x005F_x") }

// workbookParts are the fixed files of an .xlsx archive with one worksheet.
var workbookParts = []struct{ name, text string }{
	{"[Content_Types].xml", `<Types xmlns="http://schemas.openxmlformats.org/package/2006/content-types">` +
		`<Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>` +
		`<Override PartName="/xl/workbook.xml" ContentType="application/vnd.openxmlformats-officedocument.spreadsheetml.sheet.main+xml"/>` +
		`<Override PartName="/xl/worksheets/sheet1.xml" ` +
		`ContentType="application/vnd.openxmlformats-officedocument.spreadsheetml.worksheet+xml"/></Types>`},
	{"_rels/.rels", `<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships">` +
		`<Relationship Id="rId1" ` +
		`Type="http://schemas.openxmlformats.org/officeDocument/2006/relationships/officeDocument" ` +
		`Target="xl/workbook.xml"/></Relationships>`},
	{"xl/workbook.xml", `<workbook xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main" ` +
		`xmlns:r="http://schemas.openxmlformats.org/officeDocument/2006/relationships">` +
		`<sheets><sheet name="licet" sheetId="1" r:id="rId1"/></sheets></workbook>`},
	{
		"xl/_rels/workbook.xml.rels",
		`<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships">` +
			`<Relationship Id="rId1" ` +
			`Type="http://schemas.openxmlformats.org/officeDocument/2006/relationships/worksheet" ` +
			`Target="worksheets/sheet1.xml"/></Relationships>`,
	},
}

// textColumns are the lower-case headers of the columns that hold names or free text. Their cells stay text even if
// they look like numbers, because 4100.1 and 4100.10 are different cost centres.
var textColumns = []string{
	"account", "actor", "address", "area", "asked by", "by", "client", "contract", "cost centre", "customer", "daemon",
	"department", "feature", "for", "from node", "group", "host", "id", "instance", "job", "leader", "limit", "machine",
	"maker", "member", "name", "node", "note", "of", "person", "pool", "pools", "product", "products", "program",
	"project", "reason", "reservation", "scope", "seat", "sender", "server", "site", "subject", "taken by", "to",
	"user", "values", "vendor", "version", "webhook", "who waits",
}

// writeTable writes rows as worksheet XML. The first row has the headers.
func writeTable(sheet *bytes.Buffer, rows [][]string) {
	isText := map[int]bool{}
	for n, row := range rows {
		sheet.WriteString("<row>")
		for i, cell := range row {
			if n == 0 {
				isText[i] = slices.Contains(textColumns, strings.ToLower(cell))
			} else if !isText[i] && numberPattern().MatchString(cell) {
				fmt.Fprintf(sheet, "<c><v>%s</v></c>", cell)
				continue
			}
			cell = codePattern().ReplaceAllStringFunc(cell, escapeCodes)
			sheet.WriteString(`<c t="inlineStr"><is><t xml:space="preserve">`)
			_ = xml.EscapeText(sheet, []byte(cell)) // writing to a Buffer can't fail
			sheet.WriteString("</t></is></c>")
		}
		sheet.WriteString("</row>")
	}
}

// Workbook returns an Excel file with one worksheet, which has the tables below each other. Each table starts with
// its headers. Cells are text or numbers, and never formulas.
func Workbook(tables ...[][]string) ([]byte, error) {
	var sheet, file bytes.Buffer
	sheet.WriteString(`<worksheet xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"><sheetData>`)
	for _, rows := range tables {
		writeTable(&sheet, rows)
	}
	sheet.WriteString("</sheetData></worksheet>")
	archive := zip.NewWriter(&file)
	add := func(name, text string) error {
		w, err := archive.Create(name)
		if err != nil {
			return err
		}
		_, err = w.Write([]byte(xml.Header + text))
		return err
	}
	err := add("xl/worksheets/sheet1.xml", sheet.String())
	for _, part := range workbookParts {
		err = errors.Join(err, add(part.name, part.text))
	}
	err = errors.Join(err, archive.Close())
	return file.Bytes(), err
}
