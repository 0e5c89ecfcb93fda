// Package ui describes the console's pages, tables and forms as plain data, and has the templates that render them.
// It knows nothing about the signed-in user, and never calls the API.
package ui

import (
	"fmt"
	"html/template"
	"slices"
	"strings"

	"github.com/licet/licet/internal/humanize"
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
}

// Tile shows one important number with its label, and may link to the details.
type Tile struct{ Value, Label, Level, URL string }

// CountTile returns a tile such as "1,200 seats in use".
func CountTile(n uint64, singular, suffix, target string) Tile {
	label := humanize.JoinNonEmpty(" ", humanize.PluralWord(n, singular, singular+"s"), suffix)
	return Tile{Value: GroupThousands(humanize.FormatUint(n)), Label: label, URL: target}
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

// AddProblem adds a note about a problem and its fix. Text between backticks in the fix is shown as code.
func (p *Page) AddProblem(level, problem, fix string) {
	note := Note{Level: level, Text: Sentence(problem) + " ", Parts: MarkCommands(fix)}
	p.Notes = append(p.Notes, note)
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
		table.Notes = other.Notes
		table.Tiles = other.Tiles
		rank := func(note Note) int {
			if note.Level == "fail" {
				return 0
			}
			return 1
		}
		slices.SortStableFunc(table.Notes, func(a, b Note) int { return rank(a) - rank(b) })
	}
	p.Sections = append(p.Sections, other.Sections...)
}

// OrderActions picks the main button, and puts the destructive ones last.
func (p *Page) OrderActions() {
	switch {
	case p.Callout != nil && len(p.Callout.Actions) > 0:
		p.Callout.Actions[0].Primary = true
	case p.Form == nil && len(p.Actions) > 0 && strings.HasPrefix(p.Actions[0].URL, "/new/"):
		p.Actions[0].Primary = true
	}
	rank := func(link Link) int {
		if destructiveLabel().MatchString(link.Text) {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(p.Actions, func(a, b Link) int { return rank(a) - rank(b) })
}

// Download is a connection file that is embedded in its page, so that the node needn't store its secret.
type Download struct {
	Label, Name, Hint string
	// Line is the same connection as a string to paste.
	Line    string
	Content template.URL
}
