package accountlist

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"strings"
)

// This file reads a list of accounts from CSV text, such as an export of a directory or a spreadsheet.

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
	if trim(text) == "" && !o.namesOnly {
		return nil, faultf(0, "the file is empty")
	}
	t := &table{
		options: o,
		// noHeaderError continues the sentence with "a header with ...".
		noHeaderErr: noHeaderError(fmt.Sprintf("none of the first %d lines is", headerSearchLines), o),
	}
	// Until a header is found, each line is a single cell.
	const noSeparator = '\n' // never occurs within a line
	t.readRows = func(visit func(row) error) error { return eachLine(text, noSeparator, visit) }
	t.findHeaderInText(text)
	return t, nil
}

// findHeaderInText tries the first lines as the header, and keeps the best one. It stops early at a header that has
// columns for both the name and the area.
func (t *table) findHeaderInText(text string) {
	mayBePlainList := t.options.namesOnly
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
		skipAsComment := mayBePlainList && isComment(line)
		if trim(line) == "" || skipAsComment {
			continue
		}
		tried++
		// A line with only the word "user" or "mail" could be a header, or somebody's login. In a plain list, it counts
		// as a login if it follows another login or ends the file.
		needsSeveralColumns := mayBePlainList && (sawLogin || trim(below) == "")
		t.tryHeader(lineNumber, above, fromLine, needsSeveralColumns)
		sawLogin = sawLogin || isSingleWordLine(line)
	}
}

// isSingleWordLine reports whether a line has one word, apart from any separators and quotes around it.
func isSingleWordLine(line string) bool {
	return len(strings.Fields(strings.Trim(line, separators+`"`))) == 1
}

// tryHeader makes the first row of fromLine the header, if it is the best candidate so far. above is the text before
// that row, and line is its number. Each separator is tried in turn.
func (t *table) tryHeader(line int, above, fromLine string, needsSeveralColumns bool) {
	for _, separator := range separators {
		cells, err := newBoundedCSV(fromLine, separator, maxHeaderBytes).readRow()
		if err != nil {
			continue
		}
		h := parseHeader(row{line, cells}, t.options)
		if !h.outranks(t.header) {
			continue
		}
		if len(h.columns) > 1 || !needsSeveralColumns {
			t.header = h
			t.headerWidth = len(cells)
			t.readRows = textRows(above, fromLine, separator)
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

// textRows returns a function that visits all rows but the header. It ignores quotes in the lines above the header,
// since they may be prose, and reads the other lines as CSV.
func textRows(above, fromHeader string, separator rune) func(func(row) error) error {
	return func(visit func(row) error) error {
		if err := eachLine(above, separator, visit); err != nil {
			return err
		}
		linesAbove := strings.Count(above, "\n")
		return eachRowBelowHeader(fromHeader, separator, linesAbove, visit)
	}
}

// eachRowBelowHeader visits the CSV rows of a text that begins with the header. It adds linesAbove to line numbers.
func eachRowBelowHeader(fromHeader string, separator rune, linesAbove int, visit func(row) error) error {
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
