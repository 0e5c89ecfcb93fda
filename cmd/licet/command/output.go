package command

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/display/sheet"
	"github.com/licet/licet/internal/input/text"
)

// This file prints a command's results in the form that --output selects. Commands collect their text and tables in a
// Page (output_page.go).

// Forms of output.
const (
	OutputTable = "table"
	OutputJSON  = "json"
	// OutputYAML is for the file of a pool.
	OutputYAML = "yaml"
	// outputShort and outputWide are tables with a few columns, or with all.
	outputShort = "short"
	outputWide  = "wide"
	// outputCSV is only available for lists.
	outputCSV = "csv"
)

// printPage writes the page to the output.
func (s *Session) printPage(p *Page) error {
	if p.Spreadsheet {
		return s.printSpreadsheetPage(p)
	}
	return s.Write(p.Bytes())
}

// printSpreadsheetPage saves the page's tables in the workbook that --output names, or else prints them as CSV.
func (s *Session) printSpreadsheetPage(p *Page) error {
	rows := slices.Concat(p.tables...)
	for _, row := range rows {
		for i, cell := range row {
			row[i] = Sanitise(cell) // also changes p.tables, which shares the rows
		}
	}
	if file := s.String("output"); IsWorkbook(file) {
		packed, err := sheet.Workbook(p.tables...)
		if err != nil {
			return err
		}
		return s.Save(file, packed, PublicMode)
	}
	for _, row := range rows {
		cells := make([]string, len(row))
		for i, cell := range row {
			cells[i] = sheet.EscapeFormula(cell)
		}
		fmt.Fprintln(p, text.FormatCSVRow(cells))
	}
	return s.Write(p.Bytes())
}

// Write prints to the output. It escapes control characters in JSON and on a terminal.
func (s *Session) Write(text []byte) error {
	out := s.Out
	if s.JSON() || isTerminal(out) {
		out = &escaper{w: out, coloured: s.Coloured}
	}
	if _, err := out.Write(text); err != nil {
		return Failf(ExitInternal, "", "the output could not be written: %v", err)
	}
	return nil
}

// JSON reports whether the output format is JSON.
func (s *Session) JSON() bool { return s.OutputFormat() == OutputJSON }

// PrintAnswer prints a response of the API: unchanged with -o json, and otherwise by calling render.
func PrintAnswer[T any](s *Session, answer *client.Answer[T], render func(*Page, T)) error {
	if s.JSON() {
		if answer.Raw == nil {
			return nil
		}
		return s.Write(append(bytes.TrimSpace(answer.Raw), '\n'))
	}
	p := s.newPage()
	p.DryRun = answer.DryRun
	render(&p, answer.Value)
	if err := s.printPage(&p); err != nil {
		return err
	}
	switch {
	case answer.DryRun:
		s.Note("this was a dry run; nothing was changed")
	case answer.Repeated:
		s.Note("request id %s was already used; this is the recorded outcome of the earlier attempt", answer.RequestID)
	case answer.Age > 0 && s.isolatedClient == nil: // for an isolated node, the age has already been noted
		s.Note("this is the local data of node %s, which may be up to %s old", answer.Node, answer.Age)
	}
	return nil
}

// PrintValue prints a value that the command built itself: as JSON with -o json, and otherwise by calling render.
func (s *Session) PrintValue(value any, render func(*Page)) error {
	p := s.newPage()
	if !s.JSON() {
		render(&p)
		return s.printPage(&p)
	}
	e := json.NewEncoder(&p)
	e.SetEscapeHTML(false)
	if err := e.Encode(value); err != nil {
		return err
	}
	return s.Write(p.Bytes())
}

// Note prints a remark on standard error, unless the output format is JSON.
func (s *Session) Note(format string, args ...any) {
	if !s.JSON() {
		fmt.Fprintln(s.Err, "note: "+Sanitise(fmt.Sprintf(format, args...)))
	}
}

// wantsJSON reports whether errors are printed as JSON. It scans the raw arguments, because they may fail to parse.
func wantsJSON(args []string, streams Streams) bool {
	for i, word := range args {
		switch {
		case word == "--":
			return streams.Getenv("LICET_OUTPUT") == OutputJSON
		case word == "-o=json", word == "--output=json":
			return true
		case (word == "-o" || word == "--output") && i+1 < len(args):
			return args[i+1] == OutputJSON
		case strings.HasPrefix(word, "-o="), strings.HasPrefix(word, "--output="):
			return false
		}
	}
	return streams.Getenv("LICET_OUTPUT") == OutputJSON
}

// PrintCaveats prints notes about gaps in a page's data. A spreadsheet also gets them as its last rows, because people
// forward the file without the terminal's output.
func (s *Session) PrintCaveats(p *Page, notes ...string) {
	for _, note := range notes {
		s.Note("%s", note)
		if p.Spreadsheet && len(p.tables) > 0 {
			header := p.tables[0][0]
			row := make([]string, len(header))
			row[0] = "note: " + note
			p.tables = append(p.tables, [][]string{row})
		}
	}
}

// PEMBody returns the base64 body of a PEM block as a single line.
func PEMBody(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	const minLines = 3 // BEGIN, the body and END
	if len(lines) < minLines {
		return ""
	}
	return strings.Join(lines[1:len(lines)-1], "")
}

// PrintFiles lists the files that a command created. key names the list in JSON output.
func (s *Session) PrintFiles(key string, files []string) error {
	return s.PrintValue(map[string][]string{key: files}, func(p *Page) {
		for _, name := range files {
			p.Line("%s", Sanitise(name))
		}
	})
}
