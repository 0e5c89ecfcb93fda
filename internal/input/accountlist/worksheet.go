package accountlist

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"

	"github.com/licet/licet/internal/system/lazy"
)

const (
	// lastRow is the last row that a sheet can have.
	lastRow = 1 << 20
	// maxCell is how much of a cell is kept, in bytes. It is more than any name or id may have.
	maxCell = 2 << 10
)

// cellText collects a text that may come in runs of one format each.
type cellText struct {
	text []byte
	// inside: the element holds text. aloud: it is a hint on how to pronounce the text.
	inside, aloud bool
}

func (c *cellText) start(name string) {
	c.inside = name == "t" || name == "v"
	c.aloud = c.aloud || name == "rPh"
}

func (c *cellText) end(name string) { c.inside, c.aloud = false, c.aloud && name != "rPh" }

func (c *cellText) add(text []byte) {
	if c.inside && !c.aloud {
		c.text = append(c.text, text[:min(len(text), maxCell-len(c.text))]...)
	}
}

func (c *cellText) take() string {
	text := string(c.text)
	c.text = c.text[:0]
	return trim(unescape(strings.ToValidUTF8(text, "")))
}

var escapes = lazy.Regexp(`(_x[[:xdigit:]]{4}_)+`)

// unescape reads _x000D_ and the like, which stand for a unit of UTF-16 each.
func unescape(text string) string {
	if !strings.Contains(text, "_x") {
		return text
	}
	return escapes().ReplaceAllStringFunc(text, func(run string) string {
		var units []uint16
		for ; run != ""; run = run[len("_x0000_"):] {
			unit, _ := strconv.ParseUint(run[2:6], 16, 16) // the pattern matched
			units = append(units, uint16(unit))
		}
		return string(utf16.Decode(units))
	})
}

// sheetReader puts the cells of a sheet into rows. Some programs leave out the places of rows and
// cells; it counts them then.
type sheetReader struct {
	*book
	visit func(row) error
	row   row
	// hidden counts the hidden rows that have something in them.
	hidden    int
	rowHidden bool

	// The cell that is being read.
	at                 int
	place, kind, style string
	formula, valued    bool
	text               cellText
}

// eachRow visits the rows that have something in them, and returns how many of them are hidden.
func (b *book) eachRow(part string, visit func(row) error) (hidden int, err error) {
	s := &sheetReader{book: b, visit: visit}
	err = b.walk(part, walker{s.start, s.text.add, s.end})
	return s.hidden, err
}

func (s *sheetReader) start(e xml.StartElement) error {
	s.text.start(e.Name.Local)
	switch e.Name.Local {
	case "row":
		line, err := strconv.Atoi(cmp.Or(attribute(e, "r"), strconv.Itoa(s.row.line+1)))
		if err != nil || line <= s.row.line || line > lastRow {
			return damaged(fmt.Errorf("the row after row %d is out of place", s.row.line))
		}
		s.row = row{line, s.row.cells[:0]}
		s.at = -1
		s.rowHidden, _ = strconv.ParseBool(cmp.Or(attribute(e, "hidden"), "0")) // shown, unless it says otherwise
	case "c":
		s.place = attribute(e, "r")
		s.kind = attribute(e, "t")
		s.style = attribute(e, "s")
		s.formula = false
		s.valued = false
		s.text.text = s.text.text[:0]
		s.at++
		if s.place != "" {
			s.at = columnOf(s.place)
		}
	case "f":
		s.formula = true
	case "v":
		s.valued = true
	}
	return nil
}

func (s *sheetReader) end(name string) error {
	s.text.end(name)
	switch {
	case name == "c":
		value, err := s.shown(s.text.take())
		if err != nil || value == "" {
			return err
		}
		if s.at >= maxColumns {
			return faultf(s.row.line, "the cell %.20q is beyond the maximum of %d columns: clear it",
				s.place, maxColumns)
		}
		if s.at < len(s.row.cells) {
			return damaged(fmt.Errorf("the cell %.20q is out of place", s.place))
		}
		s.row.cells = append(append(s.row.cells, make([]string, s.at-len(s.row.cells))...), value)
	case name == "row" && len(s.row.cells) > 0:
		if s.rowHidden {
			s.hidden++
		}
		whole := s.row
		s.row.cells = s.row.cells[:0]
		return s.visit(whole)
	}
	return nil
}

// format is that of the present cell.
func (s *sheetReader) format() *numberFormat {
	if n, err := strconv.Atoi(cmp.Or(s.style, "0")); err == nil && n >= 0 && n < len(s.styles) {
		return s.styles[n]
	}
	return general
}

// shown is what the sheet shows for the value that a cell stores.
func (s *sheetReader) shown(stored string) (string, error) {
	format := s.format()
	if stored == "" {
		if s.formula && !(s.valued && s.kind == "str") {
			return unshown("", "the cell has a formula without a result: open the workbook, and save it again"), nil
		}
		return "", nil
	}
	switch s.kind {
	case "s":
		n, err := strconv.Atoi(stored)
		if err != nil || n < 0 || n >= len(s.shared) {
			return "", damaged(fmt.Errorf("the cell %.20q has no text", s.place))
		}
		return format.text(s.shared[n]), nil
	case "inlineStr", "str":
		return format.text(stored), nil
	case "b":
		return strings.ToUpper(strconv.FormatBool(stored == "1" || stored == "true")), nil
	case "e":
		return unshown(stored, fmt.Sprintf("the cell shows the error %.20q: correct its formula", stored)), nil
	case "d":
		return unshown(stored, "the cell is a date: format the column as text, and type the value again"), nil
	}
	return format.number(stored), nil
}

// columnOf counts columns from 0: that of AB7 is 27.
func columnOf(place string) int {
	n := 0
	for _, letter := range strings.ToUpper(place) {
		if letter < 'A' || letter > 'Z' || n > maxColumns {
			break
		}
		n = n*26 + int(letter-'A') + 1
	}
	return n - 1
}

// unshownMark is no part of UTF-8, so no text of a file has it.
const unshownMark = "\xff"

// unshown stands for a cell whose displayed text licet can't work out. That is an error only in a column
// that licet uses, so the cell carries the reason until then.
func unshown(stored, why string) string { return unshownMark + stored + unshownMark + why }

func isUnshown(cell string) bool { return strings.HasPrefix(cell, unshownMark) }

func whyUnshown(cell string) string { return cell[strings.LastIndex(cell, unshownMark)+1:] }

// storedNumber is the value behind an unshown cell, and any other cell itself.
func storedNumber(cell string) string {
	if !isUnshown(cell) {
		return cell
	}
	return cell[1:strings.LastIndex(cell, unshownMark)]
}
