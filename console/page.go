package console

import (
	"bytes"
	"cmp"
	"fmt"
	"html/template"
	"mime"
	"net/http"
	"sync"
	"time"

	"github.com/licet/licet/chart"
	"github.com/licet/licet/noun"
	"github.com/licet/licet/sheet"
)

// page is what a visitor reads from the top: the state in a sentence, what needs attention, actions, and numbers.
type page struct {
	Title, Lead string
	Notes       []note
	Actions     []link
	// Form changes something. Filter chooses what the sections show.
	Form, Filter *form
	// Copy is a key or a token to take away.
	Copy     *field
	Sections []*section
	// Live pages follow the cluster while they are open.
	Live   bool
	status int
}

// note is something that needs attention. Its level is ok, warn or fail.
type note struct {
	Level, Text string
	Actions     []link
}

type link struct {
	Text, To string
	// Of tells links of the same text apart for those who hear the page.
	Of      string
	Current bool
}

// section is a table with what belongs to it.
type section struct {
	Title, Lead string
	Chart       *chart.Bars
	Head        []string
	Rows        [][]cell
	// Empty stands in for a table without rows.
	Empty   string
	Actions []link
}

type cell struct {
	Text, To string
	Number   bool
	// Used of Size is drawn as a bar.
	Used, Size uint64
	Actions    []link
}

func (p *page) note(level string, actions []link, format string, args ...any) {
	p.Notes = append(p.Notes, note{level, fmt.Sprintf(format, args...), actions})
}

// table adds a section. A column without a head has actions.
func (p *page) table(title, empty string, head ...string) *section {
	s := &section{Title: title, Empty: empty, Head: head}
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
			row[i].Text = noun.Some(x)
		case noun.Code:
			row[i].Text = x.Words
		case noun.Use:
			row[i] = cell{Text: fmt.Sprintf("%d of %d", x.Used, x.Size), Used: x.Used, Size: x.Size}
		case int, int64, uint32, uint64, float64:
			row[i] = cell{Text: noun.Text(x), Number: true}
		default:
			row[i].Text = noun.Text(x)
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
var layout = sync.OnceValue(func() *template.Template { return template.Must(template.ParseFS(files, "page.html")) })

func (v *visit) draw(p *page) {
	frame := struct {
		*page
		Menu                             []link
		Who, Done, Stale, Zone, At, Node string
		Index                            uint64
	}{page: p, Menu: v.menu(), Who: v.name(), Zone: v.zone.String(), At: v.now.In(v.zone).Format(time.TimeOnly), Node: v.seen.Node, Index: v.seen.Index}
	// A page that refreshes itself must not take the sentence that another one waits for.
	if done := ""; v.r.Header.Get("Licet-Refresh") == "" && v.kept(doneCookie, &done) {
		frame.Done = done
		v.forget(doneCookie)
	}
	if v.cutOff {
		frame.Stale = fmt.Sprintf("This server can't reach enough of the other sites. You see what it knew %s ago, and can't change anything.", noun.Lasting(v.seen.Age))
	}
	var out bytes.Buffer
	if err := layout().Execute(&out, frame); err != nil {
		v.Log.Error("a page could not be drawn", "path", v.r.URL.Path, "error", err)
		http.Error(v.w, "This page could not be drawn. The server's log says why.", http.StatusInternalServerError)
		return
	}
	v.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	v.w.WriteHeader(cmp.Or(p.status, http.StatusOK))
	_, _ = out.WriteTo(v.w) // a browser that is gone is no fault
}

// name says who has signed in; empty if nobody has.
func (v *visit) name() string {
	name := v.who.Actor
	if v.who.Token != nil {
		name = v.who.Token.Name
	}
	return noun.Joined(" · ", cmp.Or(v.who.Person, v.who.Subject, name), v.who.Role, v.who.Site)
}

func (v *visit) attach(name string) {
	v.w.Header().Set("Content-Type", "application/octet-stream")
	v.w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": name}))
}

func (v *visit) download(name string, content []byte) (*page, error) {
	v.attach(name)
	_, _ = v.w.Write(content) // a browser that is gone is no fault
	return nil, nil
}

func (v *visit) spreadsheet(name string, rows [][]string) (*page, error) {
	content, err := sheet.Workbook(rows)
	if err != nil {
		return nil, err
	}
	return v.download(name+".xlsx", content)
}
