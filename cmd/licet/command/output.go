package command

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/term"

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

// printPage writes the page to the output. A spreadsheet's tables go to the workbook that --output names, or else
// are printed as CSV.
func (s *Session) printPage(p *Page) error {
	if !p.Spreadsheet {
		return s.Write(p.Bytes())
	}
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
		fmt.Fprintln(p, sheet.CSVRow(row))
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

// noteMu lets the goroutines of a job print notes at the same time.
var noteMu sync.Mutex

// Note prints a remark on standard error, unless the output format is JSON.
func (s *Session) Note(format string, args ...any) {
	if !s.JSON() {
		noteMu.Lock()
		defer noteMu.Unlock()
		fmt.Fprintln(s.Err, "note: "+Sanitise(fmt.Sprintf(format, args...)))
	}
}

// PrintWarnings prints the warnings with which the API has answered a change. They go to standard error, so that they
// don't disturb a script. With JSON output they are part of the response.
func (s *Session) PrintWarnings(warnings []string) {
	if s.JSON() {
		return
	}
	for _, text := range warnings {
		fmt.Fprintln(s.Err, "warning: "+Sanitise(text))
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
			p.SafeLine("%s", name)
		}
	})
}

// Page buffers a command's output, so that it is written completely or not at all.
type Page struct {
	bytes.Buffer
	// Spreadsheet is true if the output is CSV or a workbook. The page then keeps only its tables.
	Spreadsheet bool
	// Short tables have only the columns that most people need, and Wide tables have all. With neither, tables have the
	// columns that scripts expect.
	Short, Wide bool
	// Brief is true if a change is confirmed in one sentence, instead of by printing the whole object.
	Brief bool
	// DryRun is true if the page shows what would happen.
	DryRun bool
	// tables collects the tables of a spreadsheet. Each is a list of rows, beginning with the header.
	tables [][][]string
	// coloured is true if cells that need attention are highlighted.
	coloured bool
}

func (s *Session) newPage() Page {
	return Page{
		Spreadsheet: s.Spreadsheet(),
		Short:       s.Short(),
		Brief:       s.Brief(),
		Wide:        s.outputForm() == outputWide,
		coloured:    s.Coloured,
	}
}

// PrintList adds a table with one row per item. A short page leaves out the wide columns, and those that are empty.
func PrintList[T any](p *Page, columns noun.Table[T], items []T) {
	switch {
	case p.Short:
		columns = columns.Short(items)
	case p.Wide:
		columns = columns.Wide()
	}
	p.Table(columns.List(items))
}

// ChooseWording picks one side of a heading, key or value with two spellings, such as "CLIENT|HOST". Scripts get the
// first, as in earlier releases. The short and wide forms, which are for people, get the second; see [noun.NameFor].
func (p *Page) ChooseWording(declared string) string {
	return noun.NameFor(declared, p.Short || p.Wide)
}

// visibleColumns returns the header and then the rows. It chooses each heading's wording, and drops a column whose
// wording is empty. For example, "|HOST" is a column that scripts don't get.
func (p *Page) visibleColumns(header []string, rows [][]string) [][]string {
	table := make([][]string, 1+len(rows))
	for column, declared := range header {
		name := p.ChooseWording(declared)
		if name == "" {
			continue
		}
		table[0] = append(table[0], name)
		for i, row := range rows {
			if column < len(row) {
				table[1+i] = append(table[1+i], row[column])
			}
		}
	}
	return table
}

// Table adds a table, its columns aligned. A heading may have two names; see [noun.NameFor]. A column without a
// heading is left out.
func (p *Page) Table(header []string, rows [][]string) {
	table := p.visibleColumns(header, rows)
	if p.Spreadsheet {
		p.tables = append(p.tables, table)
		return
	}
	w := p.newColumnWriter()
	for _, row := range table {
		cells := make([]string, len(row))
		for i, cell := range row {
			cell = cmp.Or(Sanitise(cell), "-")
			if colours := cellColours[table[0][i]]; p.coloured && colours != nil {
				// Every cell of the column gets a colour, if only the default, so that the column stays aligned.
				cell = colourise(cell, colours[cell])
			}
			cells[i] = cell
		}
		fmt.Fprintln(w, strings.Join(cells, "\t"))
	}
	_ = w.Flush() // writing to a Buffer can't fail
}

// newColumnWriter returns a writer that aligns tab-separated cells, and adds them to the page when it is flushed.
func (p *Page) newColumnWriter() *tabwriter.Writer {
	const minWidth, tabWidth, padding = 0, 8, 2
	return tabwriter.NewWriter(&p.Buffer, minWidth, tabWidth, padding, ' ', 0)
}

// Fields adds keys and values, one pair a line. A key may have two names; see [noun.NameFor].
func (p *Page) Fields(pairs ...string) {
	if p.Spreadsheet {
		return
	}
	w := p.newColumnWriter()
	for i := 0; i+1 < len(pairs); i += 2 {
		if key, value := p.ChooseWording(pairs[i]), pairs[i+1]; key != "" && value != "" {
			fmt.Fprintf(w, "%s\t%s\n", Sanitise(key), Sanitise(value))
		}
	}
	_ = w.Flush()
}

// Line adds a line, unless the page is for a spreadsheet. It replaces control characters, except tabs and newlines.
func (p *Page) Line(format string, args ...any) {
	if !p.Spreadsheet {
		fmt.Fprintln(p, sanitiseExcept(fmt.Sprintf(format, args...), "\n\t"))
	}
}

// SafeLine is Line for untrusted values. It applies Sanitise to each string in args, so that none can add a line.
func (p *Page) SafeLine(format string, args ...any) {
	for i, arg := range args {
		if text, ok := arg.(string); ok {
			args[i] = Sanitise(text)
		}
	}
	p.Line(format, args...)
}

// Paragraph is Line, after an empty line unless the page is brief.
func (p *Page) Paragraph(format string, args ...any) {
	if !p.Brief {
		p.Line("")
	}
	p.Line(format, args...)
}

// Confirm confirms a change in one line, such as "Created pool cad.", or says what a dry run would do.
// verb is in the present tense.
func (p *Page) Confirm(verb, format string, args ...any) {
	p.Line("%s %s.", p.conjugate(verb), Sanitise(fmt.Sprintf(format, args...)))
}

// conjugate turns "create" into "Created", or into "Would create" for a dry run.
func (p *Page) conjugate(verb string) string {
	if p.DryRun {
		return "Would " + verb
	}
	if verb == "withdraw" {
		return "Withdrew"
	}
	return strings.ToUpper(verb[:1]) + strings.TrimSuffix(verb[1:], "e") + "ed"
}

// OrWouldBe returns a form of "to be", or "would be" for a dry run.
func (p *Page) OrWouldBe(verb string) string {
	if p.DryRun {
		return "would be"
	}
	return verb
}

// ConfirmUpdate confirms an update with the old and the new values.
func (p *Page) ConfirmUpdate(subject string, changes []noun.Change) {
	subject = Sanitise(subject)
	switch len(changes) {
	case 0:
		p.Line("%s is unchanged.", strings.ToUpper(subject[:1])+subject[1:])
	case 1:
		p.Line("%s %s: %s", p.conjugate("update"), subject, Sanitise(changes[0].String()))
	default:
		p.Line("%s %s:", p.conjugate("update"), subject)
		for _, c := range changes {
			p.Line("  %s", Sanitise(c.String()))
		}
	}
}

// NoteChanges lists an update's changes on standard error, because scripts parse the detailed form on standard output.
// It does nothing if the output is brief (a confirmation for people), which already lists the changes.
func (s *Session) NoteChanges(changes []noun.Change) {
	if s.Brief() {
		return
	}
	for _, c := range changes {
		s.Note("%s", c)
	}
}

// BriefOrDetailed returns a print function that calls confirm on a brief page, and details on any other.
func BriefOrDetailed[T any](confirm, details func(*Page, T)) func(*Page, T) {
	return func(p *Page, x T) {
		if p.Brief {
			confirm(p, x)
		} else {
			details(p, x)
		}
	}
}

// ANSI colour sequences. They must have the same length, because tabwriter counts them when it aligns columns.
const (
	defaultColour = "\x1b[39m"
	red           = "\x1b[31m"
	yellow        = "\x1b[33m"
)

// cellColours maps a column heading and a cell's text to a colour. Red marks a problem, and yellow marks an unusual
// state that may be intended.
var cellColours = map[string]map[string]string{
	"READY":   {"no": red},
	"HEALTHY": {"no": red},
	"CLOCK":   {"not believed": red, "not in sync": red},
	"STATE":   {"ended": red, "inactive": yellow, "deleting": yellow},
}

func colourise(text, colour string) string {
	return cmp.Or(colour, defaultColour) + text + defaultColour
}

// usesColour reports whether w is a terminal and the user has not turned colours off (no-color.org).
func (s Streams) usesColour(w io.Writer) bool {
	return s.Terminal(w) != nil && s.Getenv("NO_COLOR") == ""
}

// Terminal returns the terminal that w writes to. It returns nil if w is not a terminal, or if the terminal can't
// move its cursor.
func (s Streams) Terminal(w io.Writer) *os.File {
	file, ok := w.(*os.File)
	if !ok || s.Getenv("TERM") == "dumb" || !term.IsTerminal(int(file.Fd())) || !s.acceptsEscapes(file) {
		return nil
	}
	return file
}

// TerminalHeight returns the number of rows of the terminal, or math.MaxInt without a terminal.
func (s Streams) TerminalHeight() int {
	if file := s.Terminal(s.Out); file != nil {
		if _, rows, err := term.GetSize(int(file.Fd())); err == nil && rows > 0 {
			return rows
		}
	}
	return math.MaxInt
}

// isControl reports whether a character can control a terminal, or reorder the text that it shows.
func isControl(r rune) bool { return unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) }

// Sanitise replaces control characters with '?', so that untrusted text can't control the terminal.
func Sanitise(text string) string { return sanitiseExcept(text, "") }

func sanitiseExcept(text, kept string) string {
	return strings.Map(func(r rune) rune {
		if isControl(r) && !strings.ContainsRune(kept, r) || r == unicode.ReplacementChar {
			return '?'
		}
		return r
	}, text)
}

// Escaped returns a writer that replaces control characters, except tabs and line ends, with escapes such as \u009b.
// JSON has the same escapes, so it keeps its meaning. A character may be split between two writes.
func Escaped(w io.Writer) io.Writer { return &escaper{w: w} }

// EscapeIfTerminal wraps w to escape control characters if w is a terminal. Files and pipes get the exact bytes.
func EscapeIfTerminal(w io.Writer) io.Writer {
	if isTerminal(w) {
		return Escaped(w)
	}
	return w
}

func isTerminal(w io.Writer) bool {
	file, ok := w.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

// escaper is a writer that escapes control characters and invalid UTF-8.
type escaper struct {
	w io.Writer
	// coloured lets licet's own colours pass.
	coloured bool
	// partialRune is the start of a character whose rest comes with the next write.
	partialRune []byte
}

func (e *escaper) Write(p []byte) (int, error) {
	rest := append(e.partialRune, p...) //nolint:gocritic // partialRune is replaced below
	out := make([]byte, 0, len(rest))
	for len(rest) > 0 && utf8.FullRune(rest) {
		r, size := utf8.DecodeRune(rest)
		invalidUTF8 := r == utf8.RuneError && size == 1
		if e.mustEscape(r, rest) || invalidUTF8 {
			out = fmt.Appendf(out, `\u%04x`, r)
		} else {
			out = append(out, rest[:size]...)
		}
		rest = rest[size:]
	}
	e.partialRune = bytes.Clone(rest)
	if _, err := e.w.Write(out); err != nil {
		return 0, err
	}
	return len(p), nil
}

// mustEscape reports whether r, the first character of text, has to be escaped.
func (e *escaper) mustEscape(r rune, text []byte) bool {
	if r == '\n' || r == '\t' || !isControl(r) || bytes.HasPrefix(text, []byte("\r\n")) {
		return false
	}
	sequence := string(text[:min(len(text), len(defaultColour))]) // all colours have the same length
	return !e.coloured || !slices.Contains([]string{defaultColour, red, yellow}, sequence)
}

const redrawInterval = 200 * time.Millisecond

// Progress shows a running count on one line of the terminal. A nil Progress is valid, and shows nothing.
type Progress struct {
	w      io.Writer
	label  string
	total  int64
	format func(int64) string

	count     int64
	lastShown time.Time
}

// NewByteProgress makes a Progress that counts bytes. It returns nil if there is no terminal.
func (s *Session) NewByteProgress(label string, total int64) *Progress {
	return s.NewProgress(label, total, FormatMebibytes)
}

// NewProgress returns a Progress that prints its numbers with format. It returns nil if there is no terminal.
func (s *Session) NewProgress(label string, total int64, format func(int64) string) *Progress {
	file, ok := s.Err.(*os.File)
	if !ok || s.JSON() {
		return nil
	}
	if info, err := file.Stat(); err != nil || info.Mode()&os.ModeCharDevice == 0 {
		return nil
	}
	return &Progress{w: file, label: label, total: total, format: format}
}

// Write counts the bytes and discards them, so that a Progress can follow a copy through io.MultiWriter.
func (p *Progress) Write(b []byte) (int, error) {
	p.Add(int64(len(b)))
	return len(b), nil
}

// Add increases the count, and redraws the line at most five times a second.
func (p *Progress) Add(n int64) {
	if p == nil {
		return
	}
	p.count += n
	if now := time.Now(); now.Sub(p.lastShown) >= redrawInterval {
		p.lastShown = now
		p.draw()
	}
}

func (p *Progress) draw() {
	suffix := ""
	if p.total > 0 {
		suffix = " of " + p.format(p.total)
	}
	fmt.Fprintf(p.w, "\r%s: %s%s ", p.label, p.format(p.count), suffix)
}

// Done ends the line.
func (p *Progress) Done() {
	if p != nil {
		p.draw()
		fmt.Fprintln(p.w)
	}
}

// FormatMebibytes formats a number of bytes, such as "1.5 MiB".
func FormatMebibytes(n int64) string { return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20)) }
