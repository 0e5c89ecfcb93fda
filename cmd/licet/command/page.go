package command

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/sheet"
)

// Page buffers a command's output, so that it is written completely or not at all.
type Page struct {
	bytes.Buffer
	// Spreadsheet is true if the output is CSV or a Workbook. The page then keeps only its tables.
	Spreadsheet, Workbook bool
	// Short tables have only the columns that most people need, and Wide tables have all. With neither, tables have the
	// columns that scripts expect.
	Short, Wide bool
	// Brief is true if a change is confirmed in one sentence, instead of by printing the whole object.
	Brief bool
	// DryRun is true if the page shows what would happen.
	DryRun bool
	// tables and notes are the content of a spreadsheet. sheetName is for the tables that have no name of their own.
	tables    []sheet.Table
	notes     []string
	sheetName string
	// NoFooter is for a page that must not grow, because it fills the screen.
	NoFooter bool
	// typesetter is nil unless the page is for a terminal. empty then stands for its first table if that has no rows,
	// and omitted collects the headings of the columns that didn't fit.
	typesetter     *typesetter
	empty, omitted []string
	// obvious has the values that make a column the first to go, if all rows have the same one.
	obvious []string
}

func (s *Session) newPage() *Page {
	p := &Page{Spreadsheet: s.Spreadsheet(), Short: s.Short(), Brief: s.Brief(), Wide: s.Wide()}
	if p.Spreadsheet {
		p.Workbook = IsWorkbook(s.String("output"))
		p.sheetName = strings.ToUpper(s.Name()[:1]) + s.Name()[1:]
	}
	if s.AtTerminal() {
		p.typesetter = s.outScreen.newTypesetter()
		p.empty = s.describeEmpty()
		_, typed := s.filters()
		p.obvious = slices.Concat(typed, s.Args, []string{"0", "1"})
	}
	return p
}

// AtTerminal reports whether the page is for a person at a terminal. Only such a page may differ between releases.
func (p *Page) AtTerminal() bool { return p.typesetter != nil }

// Width is the number of columns of a page for a terminal.
func (p *Page) Width() int { return p.typesetter.columns }

// UTF8 reports whether a page's terminal can show characters beyond ASCII.
func (p *Page) UTF8() bool { return p.typesetter.utf8 }

// Clock returns the local time of day, for a stream of events on a terminal.
func (p *Page) Clock(at time.Time) string { return at.In(p.typesetter.zone).Format(time.TimeOnly) }

// Gap adds an empty line, unless the page is empty or ends with one.
func (p *Page) Gap() {
	if p.Len() > 0 && !bytes.HasSuffix(p.Bytes(), []byte("\n\n")) {
		p.Line("")
	}
}

// Labelled adds a sentence after a label, such as "warn  backups  ", to a page for a terminal. level is ok, warn or
// fail, and colours the label. It may be empty.
func (p *Page) Labelled(label, level, sentence string) {
	fmt.Fprintln(p, p.typesetter.labelled(label, levelColours[level], Sanitise(sentence)))
}

// Line adds a line, unless the page is for a spreadsheet. It replaces control characters, except tabs and newlines.
// On a terminal, it writes times and durations for people, and wraps sentences.
func (p *Page) Line(format string, args ...any) {
	text := sanitiseExcept(fmt.Sprintf(format, args...), "\n\t")
	switch {
	case p.AtTerminal():
		for line := range strings.SplitSeq(text, "\n") {
			fmt.Fprintln(p, p.typesetter.line(line))
		}
	case !p.Spreadsheet:
		fmt.Fprintln(p, text)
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

// Value adds a line with one cell. Unlike Line, it neither rewrites nor wraps the text that a user has written.
func (p *Page) Value(value any) {
	if p.AtTerminal() {
		fmt.Fprintln(p, p.typesetter.plain(Sanitise(p.typesetter.inSentence().Format(value))))
	} else {
		p.Line("%s", Sanitise(noun.FormatValue(value)))
	}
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
		p.Value(noun.Textf("%s %s: %s", p.conjugate("update"), subject, changes[0].Text()))
	default:
		p.Line("%s %s:", p.conjugate("update"), subject)
		for _, c := range changes {
			p.Value(noun.Textf("  %s", c.Text()))
		}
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
