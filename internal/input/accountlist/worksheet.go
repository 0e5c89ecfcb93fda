package accountlist

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"strconv"
	"strings"
)

// This file reads the rows of one worksheet of an Excel workbook (.xlsx). Its XML looks like this:
//
//	<row r="7"><c r="B7" t="str" s="1"><f>LOWER(A7)</f><v>ann</v></c></row>
//
// A cell <c> has a reference r, a type t and a style s. It contains a value <v> or text <t>, and perhaps a formula <f>.

const (
	maxRowNumber = 1 << 20
	// maxCellBytes is how much of a cell is kept, in bytes. It is more than any name or id may have.
	maxCellBytes = 2 << 10
)

// sheetReader turns the XML of a worksheet into rows. Some programs omit references such as B7, so the reader also
// counts rows and cells.
type sheetReader struct {
	*workbookReader
	visit func(row) error
	row   row
	// hiddenRows counts the hidden rows that have something in them.
	hiddenRows int
	rowHidden  bool

	// The cell that is being read.
	columnIndex                int
	reference, cellType, style string
	hasFormula, hasValue       bool
	text                       cellText
}

// eachRow visits the rows that have something in them, and returns how many of them are hidden. part is the
// worksheet's file within the workbook's archive.
func (book *workbookReader) eachRow(part string, visit func(row) error) (hidden int, err error) {
	s := &sheetReader{workbookReader: book, visit: visit}
	err = book.parsePart(part, xmlHandler{s.startElement, s.text.add, s.endElement})
	return s.hiddenRows, err
}

func (s *sheetReader) startElement(e xml.StartElement) error {
	s.text.startElement(e.Name.Local)
	switch e.Name.Local {
	case "row":
		return s.startRow(e)
	case "c":
		s.startCell(e)
	case "f":
		s.hasFormula = true
	case "v":
		s.hasValue = true
	}
	return nil
}

func (s *sheetReader) startRow(e xml.StartElement) error {
	previousLine := s.row.line
	line := previousLine + 1
	var err error
	if reference := attribute(e, "r"); reference != "" {
		line, err = strconv.Atoi(reference)
	}
	if err != nil || line <= previousLine || line > maxRowNumber {
		return damagedError(fmt.Errorf("the row after row %d is out of place", previousLine))
	}
	s.row = row{line, s.row.cells[:0]}
	s.columnIndex = -1 // startCell advances it to 0

	s.rowHidden, _ = strconv.ParseBool(cmp.Or(attribute(e, "hidden"), "0")) // shown, unless it says otherwise
	return nil
}

func (s *sheetReader) startCell(e xml.StartElement) {
	s.reference = attribute(e, "r")
	s.cellType = attribute(e, "t")
	s.style = attribute(e, "s")
	s.hasFormula = false
	s.hasValue = false
	s.text.buffer = s.text.buffer[:0]
	if s.reference == "" {
		s.columnIndex++
	} else {
		s.columnIndex = parseColumnIndex(s.reference)
	}
}

func (s *sheetReader) endElement(name string) error {
	s.text.endElement(name)
	switch {
	case name == "c":
		return s.finishCell()
	case name == "row" && len(s.row.cells) > 0:
		if s.rowHidden {
			s.hiddenRows++
		}
		finished := s.row
		s.row.cells = s.row.cells[:0]
		return s.visit(finished)
	}
	return nil
}

// finishCell adds the current cell to its row, unless the cell is empty. It pads the row for any skipped columns.
func (s *sheetReader) finishCell() error {
	value, err := s.renderCell(s.text.take())
	if err != nil || value == "" {
		return err
	}
	if s.columnIndex >= maxColumns {
		return faultf(s.row.line, "the cell %.20q is beyond the maximum of %d columns: clear it",
			s.reference, maxColumns)
	}
	if s.columnIndex < len(s.row.cells) {
		return damagedError(fmt.Errorf("the cell %.20q is out of place", s.reference))
	}
	emptyCells := s.columnIndex - len(s.row.cells)
	s.row.cells = append(s.row.cells, make([]string, emptyCells)...)
	s.row.cells = append(s.row.cells, value)
	return nil
}

// cellFormat returns the number format of the current cell.
func (s *sheetReader) cellFormat() *numberFormat {
	if n, err := strconv.Atoi(cmp.Or(s.style, "0")); err == nil && n >= 0 && n < len(s.styles) {
		return s.styles[n]
	}
	return generalFormat
}

// renderCell returns the text that Excel displays for the current cell's stored value.
func (s *sheetReader) renderCell(stored string) (string, error) {
	format := s.cellFormat()
	if stored == "" {
		resultIsEmptyText := s.hasValue && s.cellType == "str"
		if s.hasFormula && !resultIsEmptyText {
			return unreadableCell("",
				"the cell has a formula without a result: open the workbook, and save it again"), nil
		}
		return "", nil
	}
	switch s.cellType {
	case "s": // the index of a shared string
		n, err := strconv.Atoi(stored)
		if err != nil || n < 0 || n >= len(s.sharedStrings) {
			return "", damagedError(fmt.Errorf("the cell %.20q has no text", s.reference))
		}
		return format.renderText(s.sharedStrings[n]), nil
	case "inlineStr", "str":
		return format.renderText(stored), nil
	case "b": // a boolean
		return strings.ToUpper(strconv.FormatBool(stored == "1" || stored == "true")), nil
	case "e":
		return unreadableCell(stored, fmt.Sprintf("the cell shows the error %.20q: correct its formula", stored)), nil
	case "d":
		return unreadableCell(stored, "the cell is a date: format the column as text, and type the value again"), nil
	}
	return format.renderNumber(stored), nil
}

// parseColumnIndex returns the column of a cell reference, counted from 0: 27 for AB7.
func parseColumnIndex(reference string) int {
	n := 0
	for _, letter := range strings.ToUpper(reference) {
		if letter < 'A' || letter > 'Z' || n > maxColumns {
			break
		}
		n = n*26 + int(letter-'A') + 1
	}
	return n - 1
}
