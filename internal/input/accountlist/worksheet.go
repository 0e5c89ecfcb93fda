package accountlist

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"math"
	"strconv"
	"strings"
	"unicode/utf16"

	"github.com/licet/licet/internal/system/lazy"
)

const (
	maxRowNumber = 1 << 20
	// maxCellBytes is how much of a cell is kept, in bytes. It is more than any name or id may have.
	maxCellBytes = 2 << 10
)

// sheetReader turns the XML of a worksheet into rows:
//
//	<row r="7"><c r="B7" t="str" s="1"><f>LOWER(A7)</f><v>ann</v></c></row>
//
// A cell <c> has a reference r, a type t and a style s. It contains a value <v> or text <t>, and perhaps a formula <f>.
// Some programs omit the references, so the reader also counts rows and cells.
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

	s.rowHidden, _ = strconv.ParseBool(attribute(e, "hidden")) // shown, unless it says otherwise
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
	s.row.cells = append(s.row.cells, make([]string, s.columnIndex-len(s.row.cells))...)
	s.row.cells = append(s.row.cells, value)
	return nil
}

func (s *sheetReader) cellFormat() *numberFormat {
	if n, err := strconv.Atoi(cmp.Or(s.style, "0")); err == nil && n >= 0 && n < len(s.styles) {
		return s.styles[n]
	}
	return generalFormat
}

// renderCell returns the text that Excel displays for the current cell's stored value.
func (s *sheetReader) renderCell(stored string) (string, error) {
	resultIsEmptyText := s.hasValue && s.cellType == "str"
	if stored == "" && s.hasFormula && !resultIsEmptyText {
		return unreadableCell("", "the cell has a formula without a result: open the workbook, and save it again"), nil
	}
	if stored == "" {
		return "", nil
	}
	format := s.cellFormat()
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

// cellText collects the text of a cell in an Excel workbook from the events of an XML parser. The XML may split the
// text into several differently formatted runs.
type cellText struct {
	buffer []byte
	// inText is set within a text or value element, and inPhonetic within a pronunciation hint, which is skipped.
	inText, inPhonetic bool
}

// phoneticElement is the XML element of a pronunciation hint.
const phoneticElement = "rPh"

func (c *cellText) startElement(name string) {
	c.inText = name == "t" || name == "v"
	if name == phoneticElement {
		c.inPhonetic = true
	}
}

func (c *cellText) endElement(name string) {
	c.inText = false
	if name == phoneticElement {
		c.inPhonetic = false
	}
}

func (c *cellText) add(text []byte) {
	if c.inText && !c.inPhonetic {
		room := maxCellBytes - len(c.buffer)
		c.buffer = append(c.buffer, text[:min(len(text), room)]...)
	}
}

// take returns the collected text, and empties the buffer.
func (c *cellText) take() string {
	text := string(c.buffer)
	c.buffer = c.buffer[:0]
	return trim(unescape(strings.ToValidUTF8(text, "")))
}

var escapes = lazy.Regexp(`(_x[[:xdigit:]]{4}_)+`)

// unescape decodes Excel's escape sequences, such as _x000D_. Each stands for one UTF-16 code unit.
func unescape(text string) string {
	if !strings.Contains(text, "_x") {
		return text
	}
	return escapes().ReplaceAllStringFunc(text, func(run string) string {
		var units []uint16
		for ; run != ""; run = run[len("_x0000_"):] {
			digits := run[len("_x"):len("_x0000")]
			unit, _ := strconv.ParseUint(digits, 16, 16) // the pattern matched
			units = append(units, uint16(unit))
		}
		return string(utf16.Decode(units))
	})
}

// unreadableCell stands for a cell whose displayed text licet can't work out. That is an error only in a column
// that licet uses, which is not known yet. So the stored value and the reason are packed into the cell's string, each
// after an unreadableMark. storedValue and unreadableReason unpack them.
func unreadableCell(stored, reason string) string {
	return unreadableMark + stored + unreadableMark + reason
}

// unreadableMark is invalid UTF-8, so it can't occur in a file's text.
const unreadableMark = "\xff"

func isUnreadable(cell string) bool { return strings.HasPrefix(cell, unreadableMark) }

func unreadableReason(cell string) string {
	_, reason, _ := strings.CutLast(cell, unreadableMark)
	return reason
}

// storedValue returns the raw value of an unreadable cell, and any other cell unchanged.
func storedValue(cell string) string {
	if !isUnreadable(cell) {
		return cell
	}
	value, _, _ := strings.CutLast(cell[len(unreadableMark):], unreadableMark)
	return value
}

// numberFormat renders a cell as Excel displays it (ECMA-376, 18.8.31). It supports what logins need: whole numbers
// with leading zeros and fixed text, such as 000000 or "E-"0000. Dates, decimals and thousands separators depend on the
// reader's country, so such cells are marked as unreadable.
type numberFormat struct {
	// sections are the templates for positive numbers, negative numbers, zero and text. The marks below stand for the
	// value, and all else is fixed text. It is nil for an unsupported format.
	sections []string
	// hasTextSection is set if the last section has an @, and so applies to text.
	hasTextSection bool
}

// A mark replaces a placeholder of Excel's format code in a section. For example, "E-"00 becomes E- followed by two
// markDigit. Marks are control characters, which a workbook's XML can't contain, so fixed text never looks like a mark.
const (
	markDigit    = '\x01' // 0: a digit, or else a zero
	markOptional = '\x02' // # and ?: a digit, or else nothing
	markValue    = '\x03' // General and @
	markSection  = '\x00' // a semicolon: the end of a section
)

const (
	// maxFormatLength is Excel's limit on the length of a format.
	maxFormatLength = 255
	// exactBelow is the size from which a spreadsheet drops digits of a whole number.
	exactBelow = 1e15
)

// The indexes of numberFormat.sections that are used for numbers, and the most sections that a format has.
const (
	positiveSection = 0
	zeroSection     = 2
	maxSections     = 4
)

var (
	generalFormat     = &numberFormat{sections: []string{string(markValue)}}
	integerFormat     = &numberFormat{sections: []string{string(markDigit)}}
	unsupportedFormat = &numberFormat{}
	// builtInFormats are Excel's predefined formats "General", "0" and "@", which a workbook names only by id.
	builtInFormats = map[int]*numberFormat{0: generalFormat, 1: integerFormat, 49: generalFormat}
)

// formatToken matches quoted text, an escape, padding, a part in brackets, General, or a character.
var formatToken = lazy.Regexp(`(?is)"[^"]*"|[\\_*].|\[[^\]]*\]|general|.`)

// parseFormat translates a format code, such as "E-"0000, into sections of marks and fixed text.
func parseFormat(code string) *numberFormat {
	if len(code) > maxFormatLength {
		return unsupportedFormat
	}
	var marked strings.Builder
	hasTextSection := false
	for _, token := range formatToken().FindAllString(code, -1) {
		text, ok := translateToken(token)
		if !ok {
			return unsupportedFormat
		}
		marked.WriteString(text)
		switch token {
		case "@":
			hasTextSection = true
		case ";": // a new section begins
			hasTextSection = false
		}
	}
	if marked.Len() == 0 {
		return generalFormat
	}
	return &numberFormat{strings.SplitN(marked.String(), string(markSection), maxSections), hasTextSection}
}

var formatMarks = map[string]rune{
	"0":       markDigit,
	"#":       markOptional,
	"?":       markOptional,
	"@":       markValue,
	"general": markValue,
	";":       markSection,
}

// translateToken returns the mark or the fixed text for a token of a format. ok is false if the token is unsupported.
func translateToken(token string) (text string, ok bool) {
	if mark, ok := formatMarks[strings.ToLower(token)]; ok {
		return string(mark), true
	}
	switch first := token[0]; {
	case len(token) == 1:
		const unsupported = `.,%/"[abdeghmsy` // decimals, fractions, unclosed quotes and brackets, and parts of dates
		return token, !strings.ContainsAny(strings.ToLower(token), unsupported)
	case first == '"':
		return token[1 : len(token)-1], true
	case first == '\\':
		return token[1:], true
	case first == '_', first == '*': // padding
		return "", true
	case first == '[':
		// A colour or a language doesn't change the displayed text, and is ignored. Anything else in brackets is
		// unsupported: a condition such as [>100], a currency such as [$USD], or a time such as [hh].
		isLanguage := strings.HasPrefix(token, "[$-")
		// The shortest colour, [Red], is longer than any time, such as [hh].
		isColour := len(token) > len("[hh]") && !strings.ContainsAny(token, "<=>$")
		return "", isLanguage || isColour
	}
	return token, true // a character of several bytes is fixed text
}

// renderText adds the format's fixed text, if any, around a text value.
func (f *numberFormat) renderText(stored string) string {
	if !f.hasTextSection || stored == "" {
		return stored
	}
	return strings.Replace(f.sections[len(f.sections)-1], string(markValue), stored, 1)
}

// renderNumber formats a stored number, which Google Sheets may write as 100234.0 or 1.0023456E7.
func (f *numberFormat) renderNumber(stored string) string {
	n, err := strconv.ParseFloat(stored, 64)
	if err != nil {
		return stored
	}
	digits := significantDigits(stored, n)
	if len(f.sections) == 0 || n < 0 && f != generalFormat { // only the format General supports negative numbers
		return unreadableCell(digits,
			"the cell is formatted as a date, or with decimals or thousands: format the column as text")
	}
	section := f.sections[positiveSection]
	if n == 0 && len(f.sections) > zeroSection {
		section = f.sections[zeroSection]
	}
	switch {
	case strings.Contains(digits, "E"): // keep the exponent; see significantDigits
		return digits
	case strings.ContainsRune(section, markValue):
		return strings.Replace(section, string(markValue), digits, 1)
	case math.Round(n) == 0:
		digits = "" // zero has no significant digits: the format 0 shows it as "0", and # as nothing
	case n != math.Trunc(n):
		digits = strconv.FormatFloat(math.Round(n), 'f', 0, 64)
	}
	return fillDigits(section, digits)
}

// significantDigits formats a number with the 15 digits that spreadsheets keep. A number that has lost digits keeps its
// exponent, so that it is later rejected as a name.
func significantDigits(stored string, n float64) string {
	switch {
	case strings.Trim(stored, "0123456789") == "" && stored[0] != '0': // a plain integer
		return stored
	case math.Abs(n) >= exactBelow:
		return strconv.FormatFloat(n, 'E', 5, 64)
	}
	return strconv.FormatFloat(n, 'G', 15, 64)
}

// fillDigits replaces the digit marks of a section, from the right. The leftmost mark takes all remaining digits. For
// example, the format 00-00 turns 123 into 01-23, and 12345 into 123-45.
func fillDigits(section, digits string) string {
	first := strings.IndexAny(section, string(markDigit)+string(markOptional))
	// The text grows from the end of result towards its beginning, and is result[start:].
	result := make([]byte, len(section)+len(digits))
	start := len(result)
	prepend := func(text string) {
		start -= len(text)
		copy(result[start:], text)
	}
	for i := len(section) - 1; i >= 0; i-- {
		switch mark := section[i]; {
		case mark != markDigit && mark != markOptional:
			prepend(section[i : i+1])
		case digits != "" && i == first:
			prepend(digits)
		case digits != "":
			prepend(digits[len(digits)-1:])
			digits = digits[:len(digits)-1]
		case mark == markDigit:
			prepend("0")
		}
	}
	return string(result[start:])
}
