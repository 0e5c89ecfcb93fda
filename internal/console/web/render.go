package web

import (
	"bytes"
	"cmp"
	"fmt"
	"html/template"
	"net/http"
	"strings"
	"time"

	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/humanize"
)

// prepareLayout orders a page's buttons and sorts its tables.
func (req *Request) prepareLayout(page *ui.Page) {
	page.OrderActions()
	for i, table := range page.Sections {
		table.Anchor = fmt.Sprint("part-", i+1)
		req.prepareTable(table)
	}
	if req.IsHostedCustomer() {
		hideClusterDetails(page)
	}
}

// RenderFile renders a page as a self-contained HTML file. Its tables must not be sortable.
func (req *Request) RenderFile(page *ui.Page) ([]byte, error) {
	req.prepareLayout(page)
	style, err := ui.Files.ReadFile("console.css")
	if err != nil {
		return nil, err
	}
	charts, err := ui.Files.ReadFile("chart.css")
	if err != nil {
		return nil, err
	}
	frame := ui.Frame{
		Page:  page,
		Style: template.CSS(append(style, charts...)), //nolint:gosec // G203: they are our own files
	}
	var out bytes.Buffer
	err = ui.Templates().ExecuteTemplate(&out, "page.html", frame)
	return out.Bytes(), err
}

// Render writes a page as the response, with the menu and the banners for this user.
func (req *Request) Render(page *ui.Page) {
	frame := ui.Frame{
		Page:     page,
		UserName: req.describeUser(),
		Zone:     req.Zone.String(),
		At:       req.Now.In(req.Zone).Format(time.TimeOnly),
	}
	frame.Index = req.Meta.Index
	if !req.IsHostedCustomer() {
		frame.Node = req.Meta.Node
	}
	if signedIn := frame.UserName != ""; signedIn {
		frame.Guide = req.GuideURL()
	}
	frame.Menu, frame.Tabs = req.Menu()
	frame.Search = req.CanOpen("/search")
	if req.HTTP.URL.Path == "/search" {
		frame.SearchTerm = req.Query.Get("q")
	}
	req.prepareLayout(page)
	// A page that refreshes itself must not consume the flash message that is meant for another page.
	var flash string
	if req.HTTP.Header.Get("Licet-Refresh") == "" && req.readSealedCookie(flashCookie, &flash) {
		frame.Flash = flash
		req.deleteCookie(flashCookie)
	}
	frame.Warning = req.User.Suspension
	if req.NodeIsolated {
		frame.Warning = req.isolationBanner()
	}
	var out bytes.Buffer
	if err := ui.Templates().ExecuteTemplate(&out, "page.html", frame); err != nil {
		req.Log.Error("failed to render a console page", "path", req.HTTP.URL.Path, "error", err)
		http.Error(req.Writer, "This page couldn't be rendered. See the server's log for the cause.",
			http.StatusInternalServerError)
		return
	}
	req.Writer.Header().Set("Content-Type", "text/html; charset=utf-8")
	req.Writer.WriteHeader(cmp.Or(page.HTTPStatus, http.StatusOK))
	_, _ = out.WriteTo(req.Writer) // fails only if the browser has disconnected
}

// describeUser returns the name, role and site for the page header, or "" if nobody has signed in.
func (req *Request) describeUser() string {
	fallbackName := req.User.Actor
	if req.User.Token != nil {
		fallbackName = req.User.Token.Name
	}
	name := cmp.Or(req.User.Person, req.User.Subject, fallbackName)
	// If the role is limited to one task, such as the help desk, show the task instead.
	role := cmp.Or(strings.ReplaceAll(req.User.Only, "-", " "), req.RoleName(req.User.Role))
	label := role
	if role == name && req.IsHostedCustomer() {
		label = req.User.Customer // the role would only repeat the name
	}
	return humanize.JoinNonEmpty(" · ", name, label, req.User.Site)
}
