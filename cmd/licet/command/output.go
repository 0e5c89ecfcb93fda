package command

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/sheet"
)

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

// printPage fills a page and writes it. On a terminal, the notes that come up meanwhile follow the page, so that the
// answer comes first.
func (s *Session) printPage(fill func(*Page)) error {
	p := s.newPage()
	if p.AtTerminal() {
		release := s.holdNotes(p.typesetter)
		defer release()
	}

	fill(p)
	p.addFooter()
	if p.Spreadsheet {
		return s.printSpreadsheet(p)
	}
	return s.Write(p.Bytes())
}

// printSpreadsheet saves a page's tables in the workbook that --output names, or else prints them as CSV, whose last
// rows have the notes.
func (s *Session) printSpreadsheet(p *Page) error {
	if p.Workbook {
		packed, err := sheet.Workbook(p.notes, p.tables...)
		if err != nil {
			return err
		}
		return s.Save(s.String("output"), packed, PublicMode)
	}

	var header []string
	for _, table := range p.tables {
		header = table.Header
		fmt.Fprintln(p, sheet.CSVRow(header))
		texts := make([]string, len(header))
		for row := range table.Rows {
			for i, cell := range row {
				texts[i] = cell.Text
			}
			fmt.Fprintln(p, sheet.CSVRow(texts))
		}
	}
	for _, note := range p.notes {
		row := make([]string, max(len(header), 1))
		row[max(0, slices.Index(header, "NOTES"))] = "note: " + note
		fmt.Fprintln(p, sheet.CSVRow(row))
	}
	return s.Write(p.Bytes())
}

// Write prints to the output. It escapes control characters in JSON and on a terminal.
func (s *Session) Write(text []byte) error {
	out := s.Out
	if s.JSON() || isTerminal(out) {
		out = &escaper{w: out, coloured: s.outScreen != nil && s.outScreen.coloured}
	}
	if _, err := out.Write(text); err != nil {
		return Failf(ExitInternal, "", "the output could not be written: %v", err)
	}
	return nil
}

// JSON reports whether the output format is JSON.
func (s *Session) JSON() bool { return s.OutputFormat() == OutputJSON }

// PrintAnswer prints a response of the API: unchanged with -o json, and otherwise by calling render.
func (s *Session) PrintAnswer[T any](answer *client.Answer[T], render func(*Page, T)) error {
	if s.JSON() {
		if answer.Raw == nil {
			return nil
		}
		return s.Write(append(bytes.TrimSpace(answer.Raw), '\n'))
	}
	err := s.printPage(func(p *Page) {
		p.DryRun = answer.DryRun
		render(p, answer.Value)
	})
	if err != nil {
		return err
	}
	switch {
	case answer.DryRun:
		s.Note("this was a dry run; nothing was changed")
	case answer.Repeated:
		s.Note("request id %s was already used; this is the recorded outcome of the earlier attempt", answer.RequestID)
	case answer.Age > 0 && s.isolatedClient == nil: // for an isolated node, the age has already been noted
		age := answer.Age.String()
		if s.AtTerminal() {
			age = humanize.FormatDuration(answer.Age)
		}
		s.Note("this is the local data of node %s, which may be up to %s old", answer.Node, age)
	}
	return nil
}

// PrintValue prints a value that the command built itself: as JSON with -o json, and otherwise by calling render.
func (s *Session) PrintValue(value any, render func(*Page)) error {
	if !s.JSON() {
		return s.printPage(render)
	}
	var p bytes.Buffer
	e := json.NewEncoder(&p)
	e.SetEscapeHTML(false)
	if err := e.Encode(value); err != nil {
		return err
	}
	return s.Write(p.Bytes())
}

// noteMu lets the goroutines of a job print notes at the same time.
var noteMu sync.Mutex

// remark is a line for standard error, such as a note or a warning.
type remark struct{ label, colour, text string }

// Note prints a remark on standard error, unless the output format is JSON.
func (s *Session) Note(format string, args ...any) {
	s.remark(remark{"note: ", faint, fmt.Sprintf(format, args...)}, nil)
}

// remark prints a remark, or holds it back. If t is not nil, it is the typesetter of the page that the remark follows.
func (s *Session) remark(r remark, t *typesetter) {
	noteMu.Lock()
	defer noteMu.Unlock()
	switch {
	case s.JSON():
	case s.heldNotes != nil:
		*s.heldNotes = append(*s.heldNotes, r)
	default:
		own := s.errScreen.newTypesetter()
		if own != nil && t != nil {
			own.stated = t.stated
			defer func() { t.stated = own.stated }()
		}
		fmt.Fprintln(s.Err, own.labelled(r.label, r.colour, Sanitise(r.text)))
	}
}

// holdNotes holds remarks back until release is called.
func (s *Session) holdNotes(t *typesetter) (release func()) {
	var held []remark
	hold := func(list *[]remark) {
		noteMu.Lock()
		defer noteMu.Unlock()
		s.heldNotes = list
	}

	hold(&held)
	return func() {
		hold(nil)
		for _, r := range held {
			s.remark(r, t)
		}
	}
}

// PrintWarnings prints the warnings with which the API has answered a change. They go to standard error, so that they
// don't disturb a script. With JSON output they are part of the response.
func (s *Session) PrintWarnings(warnings []string) {
	for _, text := range warnings {
		s.remark(remark{"warning: ", yellow, text}, nil)
	}
}

// NoteRisks says which seats can be in use twice because of the command. risks may be nil.
func (s *Session) NoteRisks(risks *apiv1.SeatsAtRisk) {
	for _, line := range noun.DescribeRisks(risks, humanize.FormatTime) {
		s.Note("%s", line)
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

// PrintCaveats prints notes about gaps in a page's data. A spreadsheet gets them too, because people forward the file
// without the terminal's output.
func (s *Session) PrintCaveats(p *Page, notes ...string) {
	for _, note := range notes {
		s.Note("%s", note)
	}
	p.AddSheets(notes)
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
			p.SafeLine("%s", name)
		}
	})
}

// NoteChanges lists an update's changes on standard error, beside the whole object of -o wide. It does nothing if the
// output is brief, because the confirmation lists the changes.
func (s *Session) NoteChanges(changes []noun.Change) {
	if s.Brief() {
		return
	}
	for _, c := range changes {
		s.Note("%s", c)
	}
}
