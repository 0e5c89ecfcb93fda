package sheet

import (
	"archive/zip"
	"bufio"
	"bytes"
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
	"iter"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Excel's limits.
const (
	maxRows       = 1 << 20 // including the header
	maxCellLength = 32_767  // in UTF-16 code units
)

const (
	spreadsheetML = "http://schemas.openxmlformats.org/spreadsheetml/2006/main"
	relationships = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
	packageSchema = "http://schemas.openxmlformats.org/package/2006/"

	notesSheet     = "Notes"
	longCellsSheet = "Long cells"
	continuedMark  = "[continued in the sheet " + longCellsSheet + "]"
)

// The numbers of the cell styles. One for each currency follows them.
const (
	headerStyle = 1 + iota
	wrappedStyle
	firstMoneyStyle
)

// Table is one sheet of a workbook.
type Table struct {
	// Name is licet's own text, without any of the characters []:*?/\.
	Name   string
	Header []string
	// Rows is a sequence, so that a long table needn't be in memory as text.
	Rows iter.Seq[[]Cell]
}

// Cell is a text or a number, and never a formula. A number with a Currency is formatted as money.
type Cell struct{ Text, Currency string }

// TextTable returns a table without money. The first row is its header.
func TextTable(name string, rows [][]string) Table {
	return Table{name, rows[0], func(yield func([]Cell) bool) {
		for _, row := range rows[1:] {
			if !yield(textCells(row)) {
				return
			}
		}
	}}
}

func textCells(texts []string) []Cell {
	cells := make([]Cell, len(texts))
	for i, text := range texts {
		cells[i].Text = text
	}
	return cells
}

// Workbook returns an Excel file with a sheet for each table, and one for the notes. A table or a cell that exceeds
// Excel's limit continues in a further sheet.
func Workbook(notes []string, tables ...Table) ([]byte, error) {
	var file bytes.Buffer
	b := &book{archive: zip.NewWriter(&file)}
	if len(tables) == 0 {
		tables = []Table{TextTable("licet", [][]string{nil})} // Excel needs a sheet
	}
	for _, table := range tables {
		b.addTable(table)
	}

	notes = slices.Concat(notes, b.notes)
	if len(notes) > 0 {
		b.addTable(TextTable(notesSheet, slices.Collect(slices.Chunk(slices.Insert(notes, 0, "NOTE"), 1))))
	}
	if len(b.longCells) > 0 {
		b.addTable(TextTable(longCellsSheet, slices.Insert(b.longCells, 0, []string{"SHEET", "CELL", "TEXT"})))
	}
	b.addIndex()
	err := cmp.Or(b.out.Flush(), b.archive.Close(), b.err)
	return file.Bytes(), err
}

// book is a workbook that is being written.
type book struct {
	archive *zip.Writer
	// out writes the current part of the archive. It keeps its first error for Flush.
	out                       *bufio.Writer
	err                       error
	sheets, currencies, notes []string
	// longCells has the rest of each cell that is too long.
	longCells [][]string
}

func (b *book) beginPart(name string) {
	if b.out != nil {
		b.err = cmp.Or(b.err, b.out.Flush())
	}
	part, err := b.archive.Create(name)
	if err != nil {
		b.err, part = err, io.Discard
	}
	b.out = bufio.NewWriter(part)
	b.write(xml.Header)
}

func (b *book) write(texts ...string) {
	for _, text := range texts {
		_, _ = b.out.WriteString(text) // Flush reports the error
	}
}

func (b *book) addTable(table Table) {
	widths := columnWidths(table)
	isText := make([]bool, len(table.Header))
	for i, heading := range table.Header {
		isText[i] = slices.Contains(textColumns, strings.ToLower(heading))
	}

	const end = "</sheetData></worksheet>"
	first := b.beginSheet(table, widths)
	number := 1
	for row := range table.Rows {
		if number == maxRows {
			b.write(end)
			next := b.beginSheet(table, widths)
			b.notes = append(b.notes, fmt.Sprintf("The sheet %s continues in the sheet %s.", first, next))
			number = 1
		}
		number++
		b.writeRow(number, row, isText)
	}
	b.write(end)
}

// columnWidths fits the columns to the header and the first rows.
func columnWidths(table Table) []int {
	const sampleRows, margin, maxWidth = 10_000, 3, 100
	widths := make([]int, len(table.Header))
	fit := func(row []Cell) {
		for i, cell := range row {
			length := utf8.RuneCountInString(cell.Text)
			if cell.Currency != "" {
				length += len(",,, " + cell.Currency)
			}
			widths[i] = max(widths[i], min(length+length/8+margin, maxWidth)) // capitals are wider than digits
		}
	}

	fit(textCells(table.Header))
	seen := 0
	for row := range table.Rows {
		fit(row)
		seen++
		if seen == sampleRows {
			break
		}
	}
	return widths
}

// beginSheet starts a sheet with a header that stays in view, and returns the sheet's unique name.
func (b *book) beginSheet(table Table, widths []int) string {
	name := fmt.Sprintf("%.31s", table.Name)
	for n := 2; slices.Contains(b.sheets, name); n++ {
		name = fmt.Sprintf("%.27s %d", table.Name, n)
	}
	b.sheets = append(b.sheets, name)

	b.beginPart(fmt.Sprintf("xl/worksheets/sheet%d.xml", len(b.sheets)))
	b.write(`<worksheet xmlns="`, spreadsheetML, `"><sheetViews><sheetView workbookViewId="0">`,
		`<pane ySplit="1" topLeftCell="A2" activePane="bottomLeft" state="frozen"/></sheetView></sheetViews>`)
	if len(widths) > 0 {
		b.write("<cols>")
		for i, width := range widths {
			b.write(fmt.Sprintf(`<col min="%d" max="%[1]d" width="%d" customWidth="1"/>`, i+1, width))
		}
		b.write("</cols>")
	}
	b.write("<sheetData>")
	b.writeRow(1, textCells(table.Header), nil)
	return name
}

func (b *book) writeRow(number int, row []Cell, isText []bool) {
	digits := strconv.Itoa(number)
	b.write(`<row r="`, digits, `">`)
	for i, cell := range row {
		if cell.Text == "" {
			continue // Excel would count an empty text as a value
		}
		place := columnName(i) + digits
		b.write(`<c r="`, place, `"`)
		if style := b.styleOf(number, cell); style != 0 {
			b.write(` s="`, strconv.Itoa(style), `"`)
		}
		if number > 1 && !isText[i] && numberPattern().MatchString(cell.Text) {
			b.write("><v>", cell.Text, "</v></c>")
			continue
		}

		text := b.fitText(place, cell.Text)
		if strings.Contains(text, "_x") {
			text = codePattern().ReplaceAllStringFunc(text, escapeCodes)
		}
		b.write(` t="inlineStr"><is><t xml:space="preserve">`, escapeXML(text), "</t></is></c>")
	}
	b.write("</row>")
}

// columnName returns A for 0, and AA for 26.
func columnName(i int) string {
	const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	if i < len(letters) {
		return letters[i : i+1]
	}
	return columnName(i/len(letters)-1) + columnName(i%len(letters))
}

func (b *book) styleOf(rowNumber int, cell Cell) int {
	switch {
	case rowNumber == 1:
		return headerStyle
	case b.sheets[len(b.sheets)-1] == notesSheet:
		return wrappedStyle
	case cell.Currency == "":
		return 0
	case !slices.Contains(b.currencies, cell.Currency):
		b.currencies = append(b.currencies, cell.Currency)
	}
	return firstMoneyStyle + slices.Index(b.currencies, cell.Currency)
}

// fitText returns as much of a text as fits a cell, and keeps the rest for the sheet of long cells.
func (b *book) fitText(place, text string) string {
	if _, rest := cutText(text, maxCellLength); rest == "" {
		return text
	}
	first, rest := cutText(text, maxCellLength-len(continuedMark))
	for rest != "" {
		var part string
		part, rest = cutText(rest, maxCellLength)
		b.longCells = append(b.longCells, []string{b.sheets[len(b.sheets)-1], place, part})
	}
	return first + continuedMark
}

// cutText cuts a text that has more UTF-16 code units than limit, after a space if it can.
func cutText(text string, limit int) (first, rest string) {
	for i, r := range text {
		limit -= utf16.RuneLen(r)
		if limit < 0 {
			end := cmp.Or(strings.LastIndexByte(text[:i], ' ')+1, i)
			return text[:end], text[end:]
		}
	}
	return text, ""
}

func escapeCodes(codes string) string { return strings.ReplaceAll(codes, "_x", "_x005F_x") }

func escapeXML(text string) string {
	var escaped strings.Builder
	_ = xml.EscapeText(&escaped, []byte(text)) // writing to a Builder can't fail
	return escaped.String()
}

// addIndex adds the styles, and the parts that list the others.
func (b *book) addIndex() {
	var types, links, sheets strings.Builder
	list := func(kind, path string, id int) {
		fmt.Fprintf(&types, overrideFormat, path, kind)
		fmt.Fprintf(&links, linkFormat, id, kind, path)
	}
	for i, name := range b.sheets {
		list("worksheet", fmt.Sprintf("worksheets/sheet%d.xml", i+1), i+1)
		fmt.Fprintf(&sheets, `<sheet name="%s" sheetId="%d" r:id="rId%[2]d"/>`, escapeXML(name), i+1)
	}
	list("styles", "styles.xml", len(b.sheets)+1)
	b.addStyles()

	const beginLinks, endLinks = `<Relationships xmlns="` + packageSchema + `relationships">`, "</Relationships>"
	b.beginPart("xl/workbook.xml")
	b.write(`<workbook xmlns="`, spreadsheetML, `" xmlns:r="`, relationships, `">`,
		"<bookViews><workbookView/></bookViews><sheets>", sheets.String(), "</sheets></workbook>")
	b.beginPart("xl/_rels/workbook.xml.rels")
	b.write(beginLinks, links.String(), endLinks)
	b.beginPart("_rels/.rels")
	b.write(beginLinks, fmt.Sprintf(linkFormat, 1, "officeDocument", "xl/workbook.xml"), endLinks)
	b.beginPart("[Content_Types].xml")
	b.write(`<Types xmlns="`, packageSchema, `content-types">`,
		`<Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>`,
		fmt.Sprintf(overrideFormat, "workbook.xml", "sheet.main"), types.String(), "</Types>")
}

const (
	linkFormat     = `<Relationship Id="rId%d" Type="` + relationships + `/%s" Target="%s"/>`
	overrideFormat = `<Override PartName="/xl/%s" ` +
		`ContentType="application/vnd.openxmlformats-officedocument.spreadsheetml.%s+xml"/>`
)

func (b *book) addStyles() {
	const firstCustomFormat = 164
	var formats, styles strings.Builder
	for i, currency := range b.currencies {
		code := escapeXML(`#,##0.00 "` + strings.ReplaceAll(currency, `"`, "") + `"`)
		fmt.Fprintf(&formats, `<numFmt numFmtId="%d" formatCode="%s"/>`, firstCustomFormat+i, code)
		fmt.Fprintf(&styles, `<xf numFmtId="%d" applyNumberFormat="1"/>`, firstCustomFormat+i)
	}

	b.beginPart("xl/styles.xml")
	b.write(`<styleSheet xmlns="`, spreadsheetML, `">`)
	if formats.Len() > 0 {
		b.write("<numFmts>", formats.String(), "</numFmts>")
	}
	const font = `<sz val="11"/><name val="Calibri"/></font>`
	b.write("<fonts><font>", font, "<font><b/>", font, "</fonts>",
		`<fills><fill><patternFill patternType="none"/></fill>`,
		`<fill><patternFill patternType="gray125"/></fill></fills>`,
		"<borders><border/></borders><cellStyleXfs><xf/></cellStyleXfs>",
		`<cellXfs><xf/><xf fontId="1" applyFont="1"/><xf applyAlignment="1"><alignment wrapText="1"/></xf>`,
		styles.String(), `</cellXfs><cellStyles><cellStyle name="Normal" xfId="0" builtinId="0"/></cellStyles>`,
		"</styleSheet>")
}
