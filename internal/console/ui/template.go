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
	Menu, Tabs                                      []Link
	UserName, Flash, Warning, Zone, At, Node, Guide string
	// Search is true if the user may search.
	Search     bool
	SearchTerm string
	Index      uint64
	// Style is set for a page that is saved as a file.
	Style template.CSS
}
