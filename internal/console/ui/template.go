package ui

import (
	"embed"
	"html/template"
	"sync"
)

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
	Search     bool
	SearchTerm string
	// Index is the log index of the state that the page shows. A live page refreshes after a later change.
	Index uint64
	// Style is set for a page that is saved as a file.
	Style template.CSS
}
