package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/licet/licet/client"
	"github.com/licet/licet/sheet"
	"github.com/licet/licet/text"
)

// Forms of output.
const (
	outputTable = "table"
	outputJSON  = "json"
	// outputCSV is for lists alone.
	outputCSV = "csv"
)

// page collects what a verb prints, so that it is written at once or not at all.
type page struct {
	bytes.Buffer
	// sheet: it holds tables for a spreadsheet or another program in rows, and nothing else.
	sheet bool
	rows  [][]string
	// coloured: what needs somebody's eye stands out.
	coloured bool
}

// table adds a table, its columns aligned.
func (p *page) table(header []string, rows [][]string) {
	if p.sheet {
		p.rows = append(append(p.rows, header), rows...)
		return
	}
	w := tabwriter.NewWriter(&p.Buffer, 0, 8, 2, ' ', 0)
	for _, row := range append([][]string{header}, rows...) {
		cells := make([]string, len(row))
		for i, cell := range row {
			if cell = clean(cell); cell == "" {
				cell = "-"
			}
			if shades := striking[header[i]]; p.coloured && shades != nil {
				cell = shade(cell, shades[cell])
			}
			cells[i] = cell
		}
		fmt.Fprintln(w, strings.Join(cells, "\t"))
	}
	_ = w.Flush() // a Buffer takes everything
}

// print writes the page to the output, or into the workbook that --output names.
func (s *session) print(p *page) error {
	for _, row := range p.rows {
		for i, cell := range row {
			row[i] = clean(cell)
		}
	}
	if file := s.String("output"); p.sheet && isWorkbook(file) {
		packed, err := sheet.Workbook(p.rows)
		if err != nil {
			return err
		}
		return s.save(file, packed, publicMode)
	}
	for _, row := range p.rows {
		cells := make([]string, len(row))
		for i, cell := range row {
			cells[i] = sheet.Harmless(cell)
		}
		fmt.Fprintln(p, text.Row(cells))
	}
	return s.write(p.Bytes())
}

// fields adds names and values, one pair a line.
func (p *page) fields(pairs ...string) {
	if p.sheet {
		return
	}
	w := tabwriter.NewWriter(&p.Buffer, 0, 8, 2, ' ', 0)
	for i := 0; i+1 < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			fmt.Fprintf(w, "%s\t%s\n", pairs[i], clean(pairs[i+1]))
		}
	}
	_ = w.Flush()
}

func (p *page) line(format string, args ...any) {
	if !p.sheet {
		fmt.Fprintf(p, format+"\n", args...)
	}
}

// write prints to the output.
func (s *session) write(text []byte) error {
	if _, err := s.Out.Write(text); err != nil {
		return failf(exitInternal, "", "the output could not be written: %v", err)
	}
	return nil
}

func (s *session) json() bool { return s.output() == outputJSON }

// printAnswer prints the API's own JSON, or what table makes of the value.
func printAnswer[T any](s *session, a *client.Answer[T], table func(*page, T)) error {
	if s.json() {
		if a.Raw == nil {
			return nil
		}
		return s.write(append(bytes.TrimSpace(a.Raw), '\n'))
	}
	p := page{sheet: s.output() == outputCSV, coloured: s.coloured}
	table(&p, a.Value)
	if err := s.print(&p); err != nil {
		return err
	}
	switch {
	case a.DryRun:
		s.note("this was a dry run; nothing was changed")
	case a.Repeated:
		s.note("this is the recorded outcome of an earlier attempt or request with request id %s", a.RequestID)
	case a.Age > 0:
		s.note("this is node %s's own view, up to %s old", a.Node, a.Age)
	}
	return nil
}

// printOwn prints what no API has.
func (s *session) printOwn(value any, table func(*page)) error {
	p := page{sheet: s.output() == outputCSV, coloured: s.coloured}
	if !s.json() {
		table(&p)
		return s.print(&p)
	}
	e := json.NewEncoder(&p)
	e.SetEscapeHTML(false)
	if err := e.Encode(value); err != nil {
		return err
	}
	return s.write(p.Bytes())
}

// note tells a person something beside the output.
func (s *session) note(format string, args ...any) {
	if !s.json() {
		fmt.Fprintln(s.Err, "note: "+clean(fmt.Sprintf(format, args...)))
	}
}

// wantsJSON guesses the form of errors, also where the arguments are wrong.
func wantsJSON(args []string, streams Streams) bool {
	for i, word := range args {
		switch {
		case word == "--":
			return streams.Getenv("LICET_OUTPUT") == outputJSON
		case word == "-o=json", word == "--output=json":
			return true
		case (word == "-o" || word == "--output") && i+1 < len(args):
			return args[i+1] == outputJSON
		case strings.HasPrefix(word, "-o="), strings.HasPrefix(word, "--output="):
			return false
		}
	}
	return streams.Getenv("LICET_OUTPUT") == outputJSON
}

// caveats say what a page's numbers lack. A spreadsheet is passed on alone, so it has them as its last rows.
func (s *session) caveats(p *page, notes ...string) {
	for _, note := range notes {
		if s.note("%s", note); p.sheet && len(p.rows) > 0 {
			row := make([]string, len(p.rows[0]))
			row[0] = "note: " + note
			p.rows = append(p.rows, row)
		}
	}
}
