// Package guide renders the manual that is embedded in the program, so that the console can serve it without the
// internet. Its functions are safe for concurrent use.
package guide

import (
	"bytes"
	"encoding/base64"
	"html/template"
	"path"
	"strings"
	"sync"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	"github.com/yuin/goldmark/v2/parser"
	"github.com/yuin/goldmark/v2/renderer/html"
	"github.com/yuin/goldmark/v2/text"

	"github.com/licet/licet"
	"github.com/licet/licet/internal/system/lazy"
)

// Page is a page of the manual. Its name is its path below docs, without ".md".
type Page struct {
	Name, Title string
	Body        template.HTML
}

// Part is a section of the table of contents. Its pages have only a name and a title.
type Part struct {
	Title string
	Pages []Page
}

var (
	// navLinePattern matches a part or a page in the nav of mkdocs.yml.
	navLinePattern = lazy.Regexp(`(?m)^  - ([A-Z].*):$|^      - docs/(.*)\.md$`)
	invalidIDChars = lazy.Regexp(`[^\p{L}\p{N} _-]`)
	imageTypes     = map[string]string{".png": "image/png", ".svg": "image/svg+xml"}
)

var markdownParser = sync.OnceValue(func() parser.Parser {
	return parser.New(parser.WithExtensions(extension.NewTableParser()))
})

// htmlRenderer needs WithUnsafe to embed SVG images as data URLs. That option would also let raw HTML through, so Read
// removes all raw HTML first.
var htmlRenderer = sync.OnceValue(func() html.Renderer {
	// The console's policy forbids style attributes.
	tables := extension.NewTableHTMLRenderer(extension.WithTableCellAlignMethod(extension.TableCellAlignAttribute))
	return html.New(html.WithExtensions(tables), html.WithUnsafe())
})

// Contents lists the pages in the order of the website.
func Contents() (parts []Part) {
	site, _ := licet.Manual.ReadFile("mkdocs.yml") // it is embedded
	for _, line := range navLinePattern().FindAllStringSubmatch(string(site), -1) {
		partTitle, pageName := line[1], line[2]
		if partTitle != "" {
			parts = append(parts, Part{Title: partTitle})
		} else if title, _, err := readSource(pageName); err == nil && parts != nil {
			last := &parts[len(parts)-1]
			last.Pages = append(last.Pages, Page{Name: pageName, Title: title})
		}
	}
	return parts
}

// readSource splits a page into its first heading and the rest.
func readSource(name string) (title string, rest []byte, err error) {
	source, err := licet.Manual.ReadFile("docs/" + name + ".md")
	_, source, _ = bytes.Cut(source, []byte("# "))
	first, rest, _ := bytes.Cut(source, []byte("\n"))
	return strings.ReplaceAll(string(first), "`", ""), rest, err
}

// Read renders a page, with links to the other pages below the path base. The error is fs.ErrNotExist if there is no
// such page.
func Read(name, base string) (Page, error) {
	title, source, err := readSource(name)
	if err != nil {
		return Page{}, err
	}
	tree := markdownParser().Parse(source)
	dir := path.Dir("docs/" + name)
	ids := map[string]bool{}
	for _, node := range descendants(tree) {
		switch x := node.(type) {
		case *ast.HTMLBlock, *ast.RawHTML:
			x.Parent().RemoveChild(x)
		case *ast.Heading:
			// Derive the heading's ID as GitHub does. If two headings have the same ID, the first keeps it.
			heading := strings.ToLower(text.NewLines(x.Source()).Str(source))
			id := strings.ReplaceAll(invalidIDChars().ReplaceAllString(heading, ""), " ", "-")
			if !ids[id] {
				x.SetAttribute("id", text.NewMultiLineValue(id, text.IdentityDecoder))
			}
			ids[id] = true
		case *ast.Link:
			rewriteLink(x, source, dir, base)
		case *ast.Image:
			file := path.Join(dir, x.Destination.Value(source))
			image, _ := licet.Manual.ReadFile(file) // TestLinks finds a missing one
			url := "data:" + imageTypes[path.Ext(file)] + ";base64," + base64.StdEncoding.EncodeToString(image)
			x.Destination = text.NewSingleLineValue(url, text.IdentityDecoder)
		}
	}
	var out bytes.Buffer
	err = htmlRenderer().Render(&out, source, tree)
	return Page{name, title, template.HTML(out.String())}, err //nolint:gosec // G203: the pages are our own
}

// descendants returns all nodes below parent, so that the caller can change the tree while it loops.
func descendants(parent ast.Node) (all []ast.Node) {
	for child := range parent.Children() {
		all = append(append(all, child), descendants(child)...)
	}
	return all
}

// rewriteLink points a link at the served page. A link to another file of the repository leaves only its text.
func rewriteLink(link *ast.Link, source []byte, dir, base string) {
	file, heading, hasHeading := strings.Cut(link.Destination.Value(source), "#")
	if file == "" || strings.Contains(file, "://") {
		return
	}
	name, inDocs := strings.CutPrefix(path.Join(dir, file), "docs/")
	if name, isPage := strings.CutSuffix(name, ".md"); inDocs && isPage {
		url := base + "/" + name
		if hasHeading {
			url += "#" + heading
		}
		link.Destination = text.NewSingleLineValue(url, text.IdentityDecoder)
		return
	}
	for link.HasChildren() {
		link.Parent().InsertBefore(link, link.FirstChild())
	}
	link.Parent().RemoveChild(link)
}
