// Package ui describes pages, tables and forms as plain data, and renders them for the console or as a file.
// It knows nothing about the signed-in user, and never calls the API. It is not a stable API.
package ui

import (
	"bytes"
	"embed"
	"fmt"
	"html/template"
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/lazy"
)

// Page describes the content of a page, from the top: a summary, notes that need attention, buttons, and tables. The
// template page.html renders it.
type Page struct {
	Title, Lead string
	// Level colours a title that reports a state: ok, warn or fail.
	Level  string
	Badges []Badge
	// Views are the tabs of an object that has several pages, such as a pool.
	Views   []Link
	Callout *Callout
	Tiles   []Tile
	Notes   []Note
	Actions []Link
	// Form is posted to make a change. Filter selects what the sections show, through the URL's query.
	Form, Filter *Form
	// Copy is a key or a token, shown with a button that copies it.
	Copy     *Field
	Download *Download
	// Article is a page of the manual.
	Article  template.HTML
	Sections []*Section
	// Live makes the open page refresh itself when the cluster's state changes.
	Live bool
	// An HTTPStatus of zero means 200.
	HTTPStatus int
}

// Callout is a highlighted conclusion at the top of a page. Its first action is the page's main button.
type Callout struct {
	Level, Title, Text string
	Actions            []Link
	Folds              []Fold
}

// Fold has details that the reader opens with a click on its title. A closed one isn't printed.
type Fold struct {
	Title      string
	Paragraphs []string
	Sections   []*Section
}

// Tile shows one important number with its label, and may link to the details.
type Tile struct{ Value, Label, Level, URL string }

// CountTile returns a tile such as "1,200 seats in use".
func CountTile(n uint64, singular, suffix, target string) Tile {
	label := humanize.JoinNonEmpty(" ", humanize.PluralWord(n, singular, singular+"s"), suffix)
	return Tile{Value: humanize.GroupThousands(humanize.FormatUint(n)), Label: label, URL: target}
}

// AddTile adds a number with its label to the top of the page.
func (p *Page) AddTile(value, label string) {
	p.Tiles = append(p.Tiles, Tile{Value: value, Label: label})
}

// Note is something that needs attention. Its level is ok, warn or fail.
type Note struct {
	Level, Text string
	// Parts follow the text. Parts with a URL are links.
	Parts   []Link
	Actions []Link
}

// AddNote adds a formatted note, with optional buttons.
func (p *Page) AddNote(level string, actions []Link, format string, args ...any) {
	p.Notes = append(p.Notes, Note{Level: level, Text: fmt.Sprintf(format, args...), Actions: actions})
}

// AddNotes adds a note without buttons for each text.
func (p *Page) AddNotes(level string, texts ...string) {
	for _, text := range texts {
		p.Notes = append(p.Notes, Note{Level: level, Text: text})
	}
}

// AddWarnings adds a note for each warning, with its next step and optional buttons.
func (p *Page) AddWarnings(level string, actions []Link, warnings []noun.Warning) {
	for _, warning := range warnings {
		p.AddNote(level, actions, "%s %s", Sentence(warning.What), warning.Next)
	}
}

// AddProblem adds a note about a problem and its fix. Text between backticks in the fix is shown as code.
func (p *Page) AddProblem(level, problem, fix string) {
	p.Notes = append(p.Notes, Note{Level: level, Text: Sentence(problem) + " ", Parts: MarkCommands(fix)})
}

// HasFailure reports whether any note has the level fail.
func (p *Page) HasFailure() bool {
	return slices.ContainsFunc(p.Notes, func(x Note) bool { return x.Level == "fail" })
}

// AppendUnderHeading appends the content of another page under a title, with its most urgent notes first.
func (p *Page) AppendUnderHeading(title string, other *Page) {
	if other.Callout != nil || len(other.Notes)+len(other.Tiles) > 0 {
		table := p.AddTable(title, "")
		table.Callout = other.Callout
		table.Notes = moveToEnd(other.Notes, func(note Note) bool { return note.Level != "fail" })
		table.Tiles = other.Tiles
	}
	p.Sections = append(p.Sections, other.Sections...)
}

// Arrange picks the main button, puts the destructive ones last, and gives each section its anchor. It returns the
// sections, with those in folds.
func (p *Page) Arrange() []*Section {
	switch {
	case p.Callout != nil && len(p.Callout.Actions) > 0:
		p.Callout.Actions[0].Primary = true
	case p.Form == nil && len(p.Actions) > 0 && strings.HasPrefix(p.Actions[0].URL, "/new/"):
		p.Actions[0].Primary = true
	}
	p.Actions = moveToEnd(p.Actions, func(link Link) bool { return destructiveLabel().MatchString(link.Text) })

	sections := slices.Clone(p.Sections)
	for _, section := range p.Sections {
		for _, fold := range section.Folds {
			sections = append(sections, fold.Sections...)
		}
	}
	for i, section := range sections {
		section.Anchor = fmt.Sprint("part-", i+1)
	}
	return sections
}

// RenderFile renders a page as a self-contained HTML file.
func (p *Page) RenderFile() ([]byte, error) {
	for _, table := range p.Arrange() {
		table.BuildColumns(-1)
	}
	style, _ := Files.ReadFile("console.css") // both files are embedded
	charts, _ := Files.ReadFile("chart.css")
	css := template.CSS(append(style, charts...)) //nolint:gosec // G203: they are our own files
	var out bytes.Buffer
	err := Templates().ExecuteTemplate(&out, "page.html", Frame{Page: p, Style: css})
	return out.Bytes(), err
}

// moveToEnd returns the items with those that match at the end, and otherwise in the same order.
func moveToEnd[T any](items []T, matches func(T) bool) []T {
	return append(slices.DeleteFunc(slices.Clone(items), matches), Filter(items, matches)...)
}

// Download is a connection file that is embedded in its page, so that the node needn't store its secret.
type Download struct {
	Label, Name, Hint string
	// Line is the same connection as a string to paste.
	Line    string
	Content template.URL
}

// Files has the templates, the style sheets and the script.
//
//go:embed *.html *.css console.js
var Files embed.FS

// Templates returns the HTML templates. They are parsed on first use, so that the command line starts quickly.
var Templates = sync.OnceValue(func() *template.Template {
	funcs := template.FuncMap{"prose": markLicetCommands}
	return template.Must(template.New("").Funcs(funcs).ParseFS(Files, "*.html"))
})

// Frame is the template's input: a page, with the header, banners and footer around it.
type Frame struct {
	*Page
	Menu, Tabs []Link
	UserName   string
	// Flash is a message that is shown once. Warning is a banner on every page.
	Flash, Warning string
	// At is the time of rendering, in the user's time zone, which Zone names.
	Zone, At string
	// Node is the node that served the page.
	Node string
	// Guide is the URL of the part of the manual that explains the page.
	Guide string
	// Search is true if the user may search.
	Search                 bool
	SearchTerm, SearchHint string
	// Index is the log index of the state that the page shows. A live page refreshes after a later change.
	Index uint64
	// Style is set for a page that is saved as a file.
	Style template.CSS
}

// Link is a link or a button. Without a URL, it is a plain part of a sentence.
type Link struct {
	Text, URL string
	// Subject distinguishes links with the same text for screen readers.
	Subject string
	Current bool
	// Primary marks the button that the user most likely wants.
	Primary bool
	// Command marks the text as a command for a terminal.
	Command bool
	// NewTab opens the link in a new browser tab.
	NewTab bool
	// IsPagination is true if the link leads to another page of the same list.
	IsPagination bool
}

// LinkTo returns a list with one link.
func LinkTo(text, target string) []Link { return []Link{{Text: text, URL: target}} }

// destructiveLabel matches the labels of buttons that remove data or access.
var destructiveLabel = lazy.Regexp(
	`^(Delete|Remove|Revoke|Retire|Block|Erase|Withdraw|Stop|Deactivate|Restore|Mark as down|Release|Take out)\b`)

// Class returns the CSS classes of the link's button.
func (l Link) Class() string {
	class := "button"
	if l.Primary {
		class += " first"
	}
	if destructiveLabel().MatchString(l.Text) {
		class += " ends"
	}
	return class
}

// Path escapes the parts and joins them into an absolute URL path.
func Path(parts ...any) string {
	var path strings.Builder
	for _, part := range parts {
		path.WriteString("/" + url.PathEscape(fmt.Sprint(part)))
	}
	return path.String()
}

// QueryString encodes alternating names and values as a query string, including the "?".
func QueryString(pairs ...string) string {
	query := url.Values{}
	for pair := range slices.Chunk(pairs, 2) {
		query.Set(pair[0], pair[1])
	}
	return "?" + query.Encode()
}

// PersonPath returns the path of a person's page. A name such as ".." gets a trailing space, so that browsers don't
// treat it as a relative path. The space is ignored when the name is read.
func PersonPath(name string) string {
	name = names.Key(name)
	if strings.Trim(name, ".") == "" {
		name += " "
	}
	return Path("people", name)
}

// markLicetCommands marks the commands in a text that was also written for terminals. Other texts keep their backticks.
func markLicetCommands(text string) []Link {
	if strings.Contains(text, "`licet ") {
		return MarkCommands(text)
	}
	return []Link{{Text: text}}
}

// MarkCommands splits a text into parts, and marks those between backticks as commands.
func MarkCommands(text string) (parts []Link) {
	for i, part := range strings.Split(text, "`") {
		parts = append(parts, Link{Text: part, Command: i%2 == 1})
	}
	return parts
}
