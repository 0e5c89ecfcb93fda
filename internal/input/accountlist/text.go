package accountlist

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"strings"
)

const (
	// separators are the characters that may separate columns. The header decides which one is used. A line
	// sep=; above the header is skipped like a title.
	separators = ",;\t|"
	// maxLine bounds a row in bytes. Active Directory's can hold a photo and certificates.
	maxLine = 1 << 20
	// maxHeaderLine bounds a row that is tried as the header, since many are tried.
	maxHeaderLine = 64 << 10
	// maxSeparators bounds the separators in a row, each of which costs 40 bytes to read.
	maxSeparators = 50_000
)

// split finds the header of a text, and what separates its columns.
func split(text string, o Options) (*table, error) {
	if trim(text) == "" && !o.people {
		return nil, faultf(0, "the file is empty")
	}
	t := &table{options: o, headless: noHeader(fmt.Sprintf("none of the first %d lines is", maxAbove), o)}
	t.rows = func(visit func(row) error) error { return eachLine(text, '\n', visit) }
	rest := text
	afterName := false
	for line, tried := 1, 0; tried < maxAbove && rest != "" && !t.sure(); line++ {
		above, from := text[:len(text)-len(rest)], rest
		here, below, _ := strings.Cut(rest, "\n")
		rest = below
		if trim(here) == "" || o.people && isComment(here) {
			continue
		}
		tried++
		// Among bare names, "user" or "mail" is a login and no header.
		t.tryHeader(line, above, from, o.people && (afterName || trim(below) == ""))
		afterName = afterName || len(strings.Fields(strings.Trim(here, separators+`"`))) == 1
	}
	return t, nil
}

// tryHeader takes the first row of a text for the header, if it is the best one so far.
func (t *table) tryHeader(line int, above, from string, needsSeveral bool) {
	for _, separator := range separators {
		cells, err := newRecords(from, separator, maxHeaderLine).next()
		if err != nil {
			continue
		}
		if h := headerOf(row{line, cells}, t.options); h.beats(t.header) && (len(h.columns) > 1 || !needsSeveral) {
			t.header = h
			t.width = len(cells)
			t.rows = textRows(above, from, separator)
		}
	}
}

// eachLine visits lines without regard to quotes.
func eachLine(text string, separator rune, visit func(row) error) error {
	n := 0
	for line := range strings.Lines(text) {
		n++
		if err := visit(row{n, strings.SplitN(strings.TrimSuffix(line, "\n"), string(separator), maxColumns+1)}); err != nil {
			return err
		}
	}
	return nil
}

// textRows reads the lines above a header loosely, since they may be prose, and the others as CSV.
func textRows(above, fromHeader string, separator rune) func(func(row) error) error {
	return func(visit func(row) error) error {
		if err := eachLine(above, separator, visit); err != nil {
			return err
		}
		before := strings.Count(above, "\n")
		in := newRecords(fromHeader, separator, maxLine)
		for first := true; ; first = false {
			start := in.csv.InputOffset()
			cells, err := in.next()
			var syntax *csv.ParseError
			switch {
			case errors.Is(err, io.EOF):
				return nil
			case in.exceeded:
				return faultf(before+1+strings.Count(fromHeader[:start], "\n"),
					"the row has more than %d MiB or %d separators: look for an unmatched quotation mark",
					maxLine>>20, maxSeparators)
			case errors.As(err, &syntax):
				return faultf(before+syntax.StartLine,
					"an unmatched quotation mark makes the columns and lines ambiguous: remove it, or double it")
			case err == nil && !first:
				line, _ := in.csv.FieldPos(0)
				err = visit(row{before + line, cells})
			}
			if err != nil {
				return err
			}
		}
	}
}

// records reads CSV, and cuts off a row that would take too much memory.
type records struct {
	csv       *csv.Reader
	text      *strings.Reader
	separator []byte
	most      int
	// bytes and separators count what the present row has read, give or take a buffer.
	bytes, separators int
	exceeded          bool
}

func newRecords(text string, separator rune, most int) *records {
	in := &records{text: strings.NewReader(text), separator: []byte(string(separator)), most: most}
	in.csv = csv.NewReader(in)
	in.csv.Comma = separator
	in.csv.FieldsPerRecord = -1
	in.csv.ReuseRecord = true
	in.csv.TrimLeadingSpace = separator != '\t' // it would take empty columns for space
	return in
}

var errLongRow = errors.New("the row is too long")

func (in *records) next() ([]string, error) {
	in.bytes, in.separators = 0, 0
	return in.csv.Read()
}

// Read feeds the CSV reader.
func (in *records) Read(p []byte) (int, error) {
	in.exceeded = in.bytes > in.most || in.separators > maxSeparators
	if in.exceeded {
		return 0, errLongRow
	}
	n, err := in.text.Read(p)
	in.bytes += n
	in.separators += bytes.Count(p[:n], in.separator)
	return n, err
}
