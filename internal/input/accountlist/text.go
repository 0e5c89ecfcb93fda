package accountlist

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/sheet"
	"github.com/licet/licet/internal/system/lazy"
)

const (
	// separators are the characters that may separate columns. The header decides which one is used. Excel's line
	// "sep=;" above the header is skipped like a title.
	separators = ",;\t|"
	// maxLineBytes bounds a row in bytes. Active Directory's can hold a photo and certificates.
	maxLineBytes = 1 << 20
	// maxHeaderBytes bounds a row that is tried as the header, since many are tried.
	maxHeaderBytes = 64 << 10
	// maxSeparators bounds the separators in a row, each of which costs 40 bytes to read.
	maxSeparators = 50_000
)

// openText finds the header and the column separator of a CSV text. It tries each of the first lines as the header,
// because an export may begin with a title. With o.namesOnly, the text may also be a plain list without a header.
func openText(text string, o Options) (*table, error) {
	if !o.namesOnly && !hasContent(text) {
		return nil, emptyError{faultf(0, "the file is empty")}
	}
	t := &table{
		options:     o,
		noHeaderErr: noHeaderError(fmt.Sprintf("none of the first %d lines is", headerSearchLines), o),
	}
	// Until a header is found, each line is a single cell, because '\n' never occurs within one.
	t.readRows = func(visit func(row) error) error { return eachLine(text, '\n', visit) }
	t.findHeaderInText(text)
	return t, nil
}

// hasContent reports whether a text has more than blanks and comments.
func hasContent(text string) bool {
	for line := range strings.Lines(text) {
		if trim(line) != "" && !isComment(line) {
			return true
		}
	}
	return false
}

// findHeaderInText tries the first lines as the header, and keeps the best one. It stops early at a header that has
// columns for both the name and the area.
func (t *table) findHeaderInText(text string) {
	mayBePlainList := t.options.namesOnly
	if strings.HasPrefix(text, MemberHeading+"\n") {
		t.tryHeader(1, "", text, false) // it is the header only if the user has chosen that column
		return
	}
	sawLogin := false // an earlier line had a single word, which is probably a login
	var lineNumber, offset, tried int
	for lineWithEnd := range strings.Lines(text) {
		if tried >= headerSearchLines || t.hasNameAndArea() {
			return
		}
		lineNumber++
		above := text[:offset]
		fromLine := text[offset:]
		offset += len(lineWithEnd)
		line, below, _ := strings.Cut(fromLine, "\n")
		if trim(line) == "" || mayBePlainList && isComment(line) {
			continue
		}
		tried++
		// A line with only the word "user" or "mail" could be a header, or somebody's login. In a plain list, it counts
		// as a login if it follows another login, or ends a typed text. A file that ends there is a failed export.
		needsSeveralColumns := mayBePlainList && (sawLogin || t.options.isTyped && trim(below) == "")
		t.tryHeader(lineNumber, above, fromLine, needsSeveralColumns)
		sawLogin = sawLogin || len(strings.Fields(strings.Trim(line, separators+`"`))) == 1
	}
}

// tryHeader makes the first row of fromLine the header, if it is the best candidate so far. above is the text before
// that row, and line is its number. Each separator is tried in turn.
func (t *table) tryHeader(line int, above, fromLine string, needsSeveralColumns bool) {
	for _, separator := range separators {
		reader := newBoundedCSV(fromLine, separator, maxHeaderBytes)
		cells, err := reader.readRow()
		if reader.rowTooLong {
			t.noHeaderErr = faultf(line, "a header may have %d columns and %d KiB, but this row is longer: "+
				"export fewer columns, or look for an unmatched quotation mark", maxColumns, maxHeaderBytes>>10)
		}
		if err != nil {
			continue
		}
		h := parseHeader(row{line, cells}, t.options)
		if h.outranks(t.header) && (len(h.columns) > 1 || !needsSeveralColumns) {
			t.header = h
			t.headerWidth = len(cells)
			t.readRows = func(visit func(row) error) error { return eachRowOfText(above, fromLine, separator, visit) }
		}
	}
}

// eachLine visits lines without regard to quotes.
func eachLine(text string, separator rune, visit func(row) error) error {
	n := 0
	for line := range strings.Lines(text) {
		n++
		cells := strings.SplitN(strings.TrimSuffix(line, "\n"), string(separator), maxColumns+1)
		if err := visit(row{n, cells}); err != nil {
			return err
		}
	}
	return nil
}

// eachRowOfText visits all rows but the header. It ignores quotes in the lines above the header, since they may be
// prose, and reads the other lines as CSV.
func eachRowOfText(above, fromHeader string, separator rune, visit func(row) error) error {
	if err := eachLine(above, separator, visit); err != nil {
		return err
	}
	linesAbove := strings.Count(above, "\n")
	reader := newBoundedCSV(fromHeader, separator, maxLineBytes)
	for isHeader := true; ; isHeader = false {
		start := reader.csv.InputOffset()
		cells, err := reader.readRow()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if reader.rowTooLong {
			line := 1 + strings.Count(fromHeader[:start], "\n")
			return faultf(linesAbove+line,
				"the row has more than %d MiB or %d separators: look for an unmatched quotation mark",
				maxLineBytes>>20, maxSeparators)
		}
		if syntax, ok := errors.AsType[*csv.ParseError](err); ok {
			return faultf(linesAbove+syntax.StartLine,
				"an unmatched quotation mark makes the columns and lines ambiguous: remove it, or double it")
		}
		if err != nil {
			return err
		}
		if isHeader {
			continue
		}
		line, _ := reader.csv.FieldPos(0)
		if err := visit(row{linesAbove + line, cells}); err != nil {
			return err
		}
	}
}

// boundedCSV reads CSV, and fails on a row that would take too much memory. csv.Reader has no such limit, so it gets
// its input through boundedCSV.Read, which counts the bytes and separators.
type boundedCSV struct {
	csv       *csv.Reader
	text      *strings.Reader
	separator []byte
	maxBytes  int
	// These counts can be off by one buffer, because csv.Reader reads ahead.
	rowBytes, rowSeparators int
	rowTooLong              bool
}

func newBoundedCSV(text string, separator rune, maxBytes int) *boundedCSV {
	r := &boundedCSV{text: strings.NewReader(text), separator: []byte(string(separator)), maxBytes: maxBytes}
	r.csv = csv.NewReader(r)
	r.csv.Comma = separator
	r.csv.FieldsPerRecord = -1
	r.csv.ReuseRecord = true
	r.csv.TrimLeadingSpace = separator != '\t' // trimming tabs would drop empty columns
	return r
}

var errLongRow = errors.New("the row is too long")

func (r *boundedCSV) readRow() ([]string, error) {
	r.rowBytes = 0
	r.rowSeparators = 0
	return r.csv.Read()
}

// Read feeds the CSV reader.
func (r *boundedCSV) Read(p []byte) (int, error) {
	r.rowTooLong = r.rowBytes > r.maxBytes || r.rowSeparators > maxSeparators
	if r.rowTooLong {
		return 0, errLongRow
	}
	n, err := r.text.Read(p)
	r.rowBytes += n
	r.rowSeparators += bytes.Count(p[:n], r.separator)
	return n, err
}

// resaveAdvice is the advice for a file whose encoding can't be detected.
const resaveAdvice = `save the list as "CSV UTF-8"`

// decodeText converts a file to UTF-8. Spreadsheets save CSV in their machine's code page without naming it, so a file
// that is not Unicode is assumed to be Windows-1252, the code page of western Europe and America.
func decodeText(file []byte) (decoded string, windows1252 bool, err error) {
	file = text.Decode(file)
	if line := text.LineWithNUL(file); line > 0 {
		return "", false, faultf(line, "%v", text.ErrNUL)
	}
	if utf8.Valid(file) {
		return string(file), false, nil
	}
	var firstUTF8Line, firstInvalidLine, lineNumber int
	for line := range bytes.Lines(file) {
		lineNumber++
		switch {
		case !utf8.Valid(line):
			firstInvalidLine = cmp.Or(firstInvalidLine, lineNumber)
		case bytes.ContainsFunc(line, isNotASCII):
			firstUTF8Line = cmp.Or(firstUTF8Line, lineNumber)
		}
	}
	if firstUTF8Line != 0 {
		return "", false, faultf(firstInvalidLine, "this line is not UTF-8, but line %d is: %s", firstUTF8Line,
			resaveAdvice)
	}
	file, err = charmap.Windows1252.NewDecoder().Bytes(file)
	return string(file), true, err
}

// isPlausibleWindows1252 reports whether a word that was decoded as Windows-1252 looks plausible. Letters of another
// code page come out as symbols, as capitals within a word, or as a run of accented letters.
func isPlausibleWindows1252(word string) bool { return !wrongCodePage().MatchString(word) }

var wrongCodePage = lazy.Regexp(`[^\x00-\x7f\p{L}\x{2019}\x{a0}]|[ªºµƒ]|` + // symbols
	`[^\x00-\x7f\x{2019}\x{a0}]{3}|` + // a run of accented letters
	`\p{Ll}[À-ÞŒŠŽŸ]|\p{L}[À-ÞŒŠŽŸ]\p{Ll}`) // a capital within a word

const xlsxType = "an Excel workbook (.xlsx)"

// fileTypes are the file types that people mistake for lists, recognised by their first bytes. ZIP archives are
// distinguished by the names of the files inside.
var fileTypes = []struct{ prefix, contains, description string }{
	{"PK\x03\x04", "xl/workbook.xml", xlsxType},
	{"PK\x03\x04", "xl/workbook.bin", "a binary Excel workbook (.xlsb)"},
	{"PK\x03\x04", "opendocument.spreadsheet", "a LibreOffice spreadsheet (.ods)"},
	{"PK\x03\x04", "Index/", "a Numbers spreadsheet (.numbers)"},
	{"PK\x03\x04", "", "a ZIP archive or a document other than an Excel workbook"},
	{"\xd0\xcf\x11\xe0", "", "an old (.xls) or password-protected Excel workbook"},
	{"%PDF", "", "a PDF"},
	{"<", "", "HTML or XML (whatever its extension)"},
}

// detectFileType describes the type of a file that is not a text list. It returns "" if the file may be a text list.
func detectFileType(file []byte) string {
	const sniffBytes = 64
	start := string(file[:min(len(file), sniffBytes)])
	start = strings.TrimSpace(strings.TrimPrefix(start, "\ufeff"))
	if first, _, _ := strings.Cut(start, " "); strings.HasPrefix(first, "<") && isAddress(first) {
		return "" // not XML, but an address such as <ann@acme.example>
	}
	for _, kind := range fileTypes {
		if strings.HasPrefix(start, kind.prefix) && bytes.Contains(file, []byte(kind.contains)) {
			return kind.description
		}
	}
	return ""
}

// decodeHexCell decodes a cell such as X'7a6fc3ab'. csvde, the export tool of Active Directory, writes binary values
// and non-ASCII text in this form.
func decodeHexCell(cell string) (value []byte, ok bool) {
	digits, opened := strings.CutPrefix(cell, "X'")
	digits, closed := strings.CutSuffix(digits, "'")
	if !opened || !closed {
		return nil, false
	}
	value, err := hex.DecodeString(digits)
	return value, err == nil
}

// decodeHexText returns the text in a hexadecimal cell, and any other cell unchanged.
func decodeHexText(cell string) string {
	if value, ok := decodeHexCell(cell); ok && utf8.Valid(value) {
		return string(value)
	}
	return cell
}

// decodeHexGUID returns the GUID in a hexadecimal cell, and any other cell unchanged.
func decodeHexGUID(cell string) string {
	if value, ok := decodeHexCell(cell); ok && len(value) == 16 {
		return FormatGUID([16]byte(value))
	}
	return cell
}

// FormatGUID writes an objectGUID as PowerShell does, so that a person has the same id from every source.
func FormatGUID(g [16]byte) string {
	// The first three groups are little-endian.
	return fmt.Sprintf("%x-%x-%x-%x-%x",
		[]byte{g[3], g[2], g[1], g[0]}, []byte{g[5], g[4]}, []byte{g[7], g[6]}, g[8:10], g[10:])
}

const (
	// maxRows bounds the rows that have something in them, groups and repeated headers included.
	maxRows = 2 * accounts.MaxListed
	// maxListBytes bounds the names, areas and ids of a list together, in bytes.
	maxListBytes = 32 << 20
)

// row is one row of a file. Readers reuse its cells for the next row.
type row struct {
	line  int
	cells []string
}

// cell returns the trimmed value in a column, or "" if the row is too short. Spreadsheets omit empty cells at the end.
func (r row) cell(c column) string {
	if c.number < 1 || c.number > len(r.cells) {
		return ""
	}
	return trim(r.cells[c.number-1])
}

// trim removes white space and byte-order marks from both ends.
func trim(cell string) string {
	if cell == "" {
		return ""
	}
	return strings.TrimFunc(cell, func(r rune) bool { return unicode.IsSpace(r) || r == '\ufeff' })
}

func (r row) hasValuesFrom(from int) bool {
	return slices.ContainsFunc(r.cells[min(from, len(r.cells)):], func(cell string) bool { return trim(cell) != "" })
}

// table is a CSV file or a worksheet, with its header and the columns chosen from it. It stores no rows: each pass
// reads them from the file again, so that unused cells take no memory.
type table struct {
	// header is nil if none was found. Unless the file is a plain list of names, reading then fails with noHeaderErr.
	*header
	noHeaderErr error
	options     Options
	// readRows visits all rows but the header, those above it too.
	readRows func(visit func(row) error) error
	// headerWidth is the most columns that a row of a text file may have. A further column means that a cell has
	// an unquoted separator, which shifts the other cells.
	headerWidth int
	// isText is false for a workbook.
	isText, isWindows1252 bool
	// mayHaveHexCells is set if the file may come from Active Directory's csvde, which writes some values in
	// hexadecimal.
	mayHaveHexCells bool
	sheetName       string
	hiddenRows      int
	// epoch is the day from which a workbook counts its dates, if not the usual one.
	epoch time.Time

	// classColumn says whether a row is a person, a group or a computer.
	nameColumn, areaColumn, idColumn, classColumn column
	stateColumns                                  []stateColumn
	// fallbackNameColumn is used for rows in which the name column is empty.
	fallbackNameColumn column
	fallbackUsed       bool
	skipsNamelessRows  bool
	// commonArea is the area of all accounts, if no column has it.
	commonArea string
	notes      []string
}

func (t *table) addNote(format string, args ...any) {
	t.notes = append(t.notes, fmt.Sprintf(format, args...))
}

// unescapeName removes the apostrophes with which CSV keeps a spreadsheet from reading a name as a formula.
func (t *table) unescapeName(name string) string {
	if t.isText {
		return sheet.UnescapeFormula(name)
	}
	return name
}

// isPlainList reports whether the table is a list of people with a header, but no other columns.
func (t *table) isPlainList() bool { return t.options.namesOnly && len(t.columns) == 1 }

// eachNonEmptyRow visits the rows that have something in them, those above the header too.
func (t *table) eachNonEmptyRow(visit func(row) error) error {
	count := 0
	return t.readRows(func(r row) error {
		if !r.hasValuesFrom(0) {
			return nil
		}
		count++
		if count > maxRows {
			return tooManyUsersError()
		}
		// Concatenated lists repeat their header, and a plain list of names may have comments.
		repeatsHeader := slices.Equal(r.cells, t.header.cells)
		if repeatsHeader || (t.isPlainList() && isComment(r.cells[0])) {
			return nil
		}
		return visit(r)
	})
}

func tooManyUsersError() error {
	return faultf(0, "the list has more than the maximum of %d users: split it", accounts.MaxListed)
}

// isMisplacedAccount reports whether a row above the header could be an account, which happens if the header was
// sorted along with the list. Titles and remarks don't count.
func (t *table) isMisplacedAccount(r row) bool {
	name := r.cell(t.nameColumn)
	switch {
	case name == "" || strings.HasPrefix(trim(r.cells[0]), "#"):
		return false
	case t.hasNameAndArea():
		return r.cell(t.columnsWithKey("area")[0]) != ""
	case strings.Contains(name, "@") && !strings.Contains(name, " "):
		return true
	}
	// Otherwise, the row looks like an account if one of its state columns has a valid value.
	return slices.ContainsFunc(t.stateColumns, func(c stateColumn) bool {
		_, ok := c.parseCell(r.cell(c.column))
		return ok && r.cell(c.column) != ""
	})
}
