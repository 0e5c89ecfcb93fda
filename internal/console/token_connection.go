package console

import (
	"context"
	"encoding/base64"
	"html/template"
	"net/url"
	"strings"

	"github.com/licet/licet/internal/connection"
)

// download is a file that comes with its page, so that its secret is kept nowhere on the node.
type download struct {
	Label, Name, Hint string
	// Line is the same connection as a string to paste.
	Line    string
	Content template.URL
}

// connectionFile offers a new token with the cluster's addresses and authority.
func (v *visit) connectionFile(ctx context.Context, token string) *download {
	if token == "" {
		return nil
	}
	var ca []byte
	if v.Authority != nil {
		ca = v.Authority()
	}
	file := connection.New(v.desktopEndpoints(ctx), nil, ca, token)
	return &download{
		Label: "Download the connection file", Name: connection.DefaultName, Line: file.Line(),
		Hint: "The file contains the token and the addresses to connect to: " +
			strings.Join(file.Endpoints, ", ") + `. Copy it to each desktop: into C:\ProgramData\licet on Windows, ` +
			"/Library/Application Support/licet on macOS, /etc/licet on Linux.",
		//nolint:gosec // G203: it is base64.
		Content: template.URL("data:application/octet-stream;base64," + base64.StdEncoding.EncodeToString(file.Text())),
	}
}

// desktopEndpoints returns the cluster's public address. Without one, it returns the address at which the browser
// has reached this node, followed by the members' addresses.
func (v *visit) desktopEndpoints(ctx context.Context) []string {
	here := url.URL{Scheme: "http", Host: v.r.Host}
	if v.secure() {
		here.Scheme = "https"
	}
	endpoints := []string{here.String()}
	if status, err := v.api.Status(ctx); err == nil {
		if status.Value.PublicURL != "" {
			return []string{status.Value.PublicURL}
		}
		if v.OnlyBrowsers != nil && v.OnlyBrowsers(here.Hostname()) {
			endpoints = []string{status.Value.HTTP}
		}
	}
	if members, err := v.api.MemberEndpoints(ctx); err == nil {
		endpoints = append(endpoints, members.Value.Endpoints...)
	}
	return endpoints
}
