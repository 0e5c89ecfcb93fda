package console

import (
	"bytes"
	"cmp"
	"fmt"
	"html/template"
	"mime"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/sheet"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/system/lazy"
)

// page is what a visitor reads from the top: the state in a sentence, what needs attention, actions, and numbers.
type page struct {
	Title, Lead string
	// Level colours a title that is itself a state. Badges stand beside a title that is a name.
	Level  string
	Badges []badge
	// Views are the tabs of a thing that has several pages.
	Views   []link
	Verdict *verdict
	Figures []keyFigure
	Notes   []note
	Actions []link
	// Form changes something. Filter chooses what the sections show.
	Form, Filter *form
	// Copy is a key or a token to take away.
	Copy     *field
	Download *download
	// Article is a page of the manual.
	Article  template.HTML
	Sections []*section
	// Live pages follow the cluster while they are open.
	Live   bool
	status int
}

// verdict is the answer that a page begins with. Its first action is the page's main button.
type verdict struct {
	Level, Title, Text string
	Actions            []link
}

// keyFigure is a tile with a number that matters, and what it counts. It may lead to the details.
type keyFigure struct{ Value, Of, Level, To string }

// counted is a tile such as "1,200 seats in use".
func counted(n uint64, thing, how, to string) keyFigure {
	of := humanize.JoinNonEmpty(" ", humanize.PluralWord(n, thing, thing+"s"), how)
	return keyFigure{Value: withCommas(humanize.FormatUint(n)), Of: of, To: to}
}

func (p *page) figure(value, of string) {
	p.Figures = append(p.Figures, keyFigure{Value: value, Of: of})
}

// note is something that needs attention. Its level is ok, warn or fail.
type note struct {
	Level, Text string
	// Parts follow the text. Those that lead somewhere are links.
	Parts   []link
	Actions []link
}

type link struct {
	Text, To string
	// Of distinguishes links with the same text for screen readers.
	Of      string
	Current bool
	// Main marks the button that the visitor most likely wants.
	Main bool
	// Command is a part of a sentence that is meant for a terminal.
	Command bool
	// NewTab leaves the page open.
	NewTab bool
	// pages is true if the link leads to another page of the same list.
	pages bool
}

// destructive matches the names of buttons that take something away from somebody.
var destructive = lazy.Regexp(
	`^(Delete|Remove|Revoke|Retire|Block|Erase|Withdraw|Stop|Deactivate|Restore|Mark as down|Release|Take out)\b`)

// Look is the class of the link's button.
func (x link) Look() string {
	class := "button"
	if x.Main {
		class += " first"
	}
	if destructive().MatchString(x.Text) {
		class += " ends"
	}
	return class
}

// section is a table with what belongs to it.
type section struct {
	Title, Lead string
	Verdict     *verdict
	Notes       []note
	Figures     []keyFigure
	Figure      *chart.Figure
	Head        []string
	Rows        [][]cell
	// Ordered prevents sorting.
	Ordered bool
	// Half lets two sections stand side by side where there is room.
	Half bool
	// Footnote follows the numbers, and says what they lack.
	Footnote string
	// Empty stands in for a table without rows.
	Empty   string
	Actions []link

	// Anchor and Columns are set when the page is drawn.
	Anchor  string
	Columns []column
	// id is the title that the table began with. whole: if it is sorted, all its pages are.
	id    string
	whole bool
}

// Column is the column of a cell. A table without heads has empty ones.
func (s *section) Column(i int) (c column) {
	if i < len(s.Columns) {
		c = s.Columns[i]
	}
	return c
}

type cell struct {
	Text, To string
	// Parts make a sentence. Those that lead somewhere are links.
	Parts []link
	// Badges come first, and the text then explains them.
	Badges []badge
	// Level is warn or fail for what needs attention.
	Level  string
	Number bool
	// Used of Size is drawn as a bar.
	Used, Size uint64
	Actions    []link
}

// Look is the class of the cell. A date or a short name stays on one line, and a sentence gets a card's whole width.
func (c cell) Look() string {
	const maxShortText, maxShortParts, maxName = 45, 3, 30
	kind := ""
	words := c.words()
	switch {
	case len(c.Actions) > 0:
		kind = "actions"
	case len(c.Badges) > 0:
		kind = "state"
	case c.Number:
		kind = "n"
	case c.Size > 0:
		kind = "use"
	case len(words) <= len("30 Dec 2026, 10:00") && datePattern().MatchString(words):
		kind = "when"
	case len(words) > maxShortText || len(c.Parts) > maxShortParts:
		kind = "long"
	case len(words) <= maxName && strings.Contains(words, "-") && !strings.Contains(words, " "):
		kind = "name"
	}
	return humanize.JoinNonEmpty(" ", kind, c.Level)
}

// words returns the cell's content as plain text.
func (c cell) words() string {
	var all strings.Builder
	for _, x := range c.Badges {
		all.WriteString(x.Text + " ")
	}
	all.WriteString(c.Text)
	for _, x := range c.Parts {
		all.WriteString(x.Text)
	}
	return all.String()
}

func (p *page) note(level string, actions []link, format string, args ...any) {
	p.Notes = append(p.Notes, note{Level: level, Text: fmt.Sprintf(format, args...), Actions: actions})
}

// advise adds a note about a fault and its cure, in which commands and settings stand between backticks.
func (p *page) advise(level, fault, cure string) {
	x := note{Level: level, Text: sentence(fault) + " ", Parts: withCommands(cure)}
	p.Notes = append(p.Notes, x)
}

func (p *page) fails() bool {
	return slices.ContainsFunc(p.Notes, func(x note) bool { return x.Level == "fail" })
}

// part adds what another page has collected, if anything, with its most urgent notes first.
func (p *page) part(title string, of *page) {
	if of.Verdict != nil || len(of.Notes)+len(of.Figures) > 0 {
		s := p.table(title, "")
		s.Verdict = of.Verdict
		s.Notes = of.Notes
		s.Figures = of.Figures
		rank := func(x note) int {
			if x.Level == "fail" {
				return 0
			}
			return 1
		}
		slices.SortStableFunc(s.Notes, func(a, b note) int { return rank(a) - rank(b) })
	}
	p.Sections = append(p.Sections, of.Sections...)
}

// table adds a section. A column without a head has actions.
func (p *page) table(title, empty string, head ...string) *section {
	s := &section{Title: title, Empty: empty, Head: head, id: title}
	p.Sections = append(p.Sections, s)
	return s
}

// failed shows an error in place of the rows, so that the rest of the page stays.
func (s *section) failed(err error) bool {
	if err != nil {
		s.Empty = say(err)
	}
	return err != nil
}

// add adds a row of texts, cells, actions, numbers and what else is the same for every reader.
func (s *section) add(values ...any) {
	row := make([]cell, len(values))
	for i, value := range values {
		switch x := value.(type) {
		case cell:
			row[i] = x
		case []link:
			row[i].Actions = x
		case []string:
			row[i].Text = humanize.AbbreviateList(x)
		case noun.Code:
			row[i].Text = x.Words
		case noun.Usage:
			row[i] = cell{Text: fmt.Sprintf("%d of %d", x.Used, x.Size), Used: x.Used, Size: x.Size}
		case int, int64, uint32, uint64, float64:
			row[i] = cell{Text: noun.FormatValue(x), Number: true}
		default:
			row[i].Text = noun.FormatValue(x)
		}
	}
	s.Rows = append(s.Rows, row)
}

// add adds the values of a noun as this visitor sees them, and returns the first cell, which may lead somewhere.
func (v *visit) add(s *section, values []any) *cell {
	for i, value := range values {
		switch x := value.(type) {
		case noun.Person:
			values[i] = v.person(string(x))
		case time.Time:
			values[i] = v.moment(x)
		case noun.Since:
			values[i] = v.since(time.Time(x))
		case noun.Day:
			values[i] = time.Time(x).In(v.zone).Format("2 Jan 2006")
		case noun.AtTheLatest:
			values[i] = x.Words + v.moment(x.At) + " at the latest"
		case noun.Until:
			values[i] = x.Words + v.moment(x.At)
		}
	}
	s.add(values...)
	return &s.Rows[len(s.Rows)-1][0]
}

// fact adds a name and its value, if it has one.
func (s *section) fact(name, value string) {
	if value != "" {
		s.add(name, value)
	}
}

// layout is parsed when it is needed, because the same program is the command line.
var layout = sync.OnceValue(func() *template.Template {
	funcs := template.FuncMap{"prose": prose}
	return template.Must(template.New("").Funcs(funcs).ParseFS(files, "*.html"))
})

// prose marks the commands in a text that was also written for terminals. Other texts keep their backticks.
func prose(text string) []link {
	if strings.Contains(text, "`licet ") {
		return withCommands(text)
	}
	return []link{{Text: text}}
}

// rankActions picks the main button, and puts the destructive ones last.
func (p *page) rankActions() {
	switch {
	case p.Verdict != nil && len(p.Verdict.Actions) > 0:
		p.Verdict.Actions[0].Main = true
	case p.Form == nil && len(p.Actions) > 0 && strings.HasPrefix(p.Actions[0].To, "/new/"):
		p.Actions[0].Main = true
	}
	rank := func(x link) int {
		if destructive().MatchString(x.Text) {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(p.Actions, func(a, b link) int { return rank(a) - rank(b) })
}

// frame is a page with what surrounds it.
type frame struct {
	*page
	Menu, Tabs                              []link
	Who, Done, Stale, Zone, At, Node, Guide string
	// Search is true if the visitor may search. Sought is their search term.
	Search bool
	Sought string
	Index  uint64
	// Style is set for a page that is saved as a file.
	Style template.CSS
}

func (v *visit) layOut(p *page) {
	p.rankActions()
	for i, s := range p.Sections {
		s.Anchor = fmt.Sprint("part-", i+1)
		v.arrange(s)
	}
	if v.hosted() {
		p.hideCluster()
	}
}

// asFile returns a page as one file of HTML, which needs no node. Its tables must not be sortable.
func (v *visit) asFile(p *page) ([]byte, error) {
	v.layOut(p)
	style, err := files.ReadFile("console.css")
	charts, failed := files.ReadFile("chart.css")
	saved := frame{page: p, Style: template.CSS(append(style, charts...))} //nolint:gosec // G203: they are our own files
	var out bytes.Buffer
	err = cmp.Or(err, failed, layout().ExecuteTemplate(&out, "page.html", saved))
	return out.Bytes(), err
}

func (v *visit) draw(p *page) {
	frame := frame{page: p, Who: v.name(), Zone: v.zone.String(), At: v.now.In(v.zone).Format(time.TimeOnly)}
	frame.Index = v.seen.Index
	if !v.hosted() {
		frame.Node = v.seen.Node
	}
	if frame.Who != "" {
		frame.Guide = v.guide()
	}
	frame.Menu, frame.Tabs = v.menu()
	frame.Search = v.opens("/search")
	if v.r.URL.Path == "/search" {
		frame.Sought = v.query.Get("q")
	}
	v.layOut(p)
	// A page that refreshes itself must not consume the flash message that is meant for another page.
	var done string
	if v.r.Header.Get("Licet-Refresh") == "" && v.kept(doneCookie, &done) {
		frame.Done = done
		v.forget(doneCookie)
	}
	frame.Stale = v.who.Suspension
	if v.cutOff {
		frame.Stale = v.cutOffWords()
	}
	var out bytes.Buffer
	if err := layout().ExecuteTemplate(&out, "page.html", frame); err != nil {
		v.Log.Error("failed to render a console page", "path", v.r.URL.Path, "error", err)
		http.Error(v.w, "This page couldn't be rendered. See the server's log for the cause.",
			http.StatusInternalServerError)
		return
	}
	v.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	v.w.WriteHeader(cmp.Or(p.status, http.StatusOK))
	_, _ = out.WriteTo(v.w) // fails only if the browser has disconnected
}

// name says who has signed in; empty if nobody has.
func (v *visit) name() string {
	name := v.who.Actor
	if v.who.Token != nil {
		name = v.who.Token.Name
	}
	// If the role is limited to one task, such as the help desk, show the task instead.
	role := cmp.Or(strings.ReplaceAll(v.who.Only, "-", " "), v.roleName(v.who.Role))
	name = cmp.Or(v.who.Person, v.who.Subject, name)
	label := role
	if role == name && v.hosted() {
		label = v.who.Customer
	}
	return humanize.JoinNonEmpty(" · ", name, label, v.who.Site)
}

func (v *visit) attach(name string) {
	v.w.Header().Set("Content-Type", "application/octet-stream")
	v.w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": name}))
}

func (v *visit) download(name string, content []byte) (*page, error) {
	v.attach(name)
	_, _ = v.w.Write(content) // fails only if the browser has disconnected
	return nil, nil
}

func (v *visit) spreadsheet(name string, rows [][]string) (*page, error) {
	content, err := sheet.Workbook(rows)
	if err != nil {
		return nil, err
	}
	return v.download(name+".xlsx", content)
}
