package web

import (
	"context"
	"encoding/base64"
	"html/template"
	"net/url"
	"strings"

	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/console/ui"
)

// connectionFile returns a file with a token, the cluster's addresses and its CA. It returns nil for an empty token.
func (req *Request) connectionFile(ctx context.Context, token string) *ui.Download {
	if token == "" {
		return nil
	}
	var ca []byte
	if req.CAPEM != nil {
		ca = req.CAPEM()
	}
	file := connection.New(req.desktopEndpoints(ctx), nil, ca, token)
	return &ui.Download{
		Label: "Download the connection file", Name: connection.DefaultName, Line: file.ConnectionString(),
		Hint: "The file contains the token and the addresses to connect to: " +
			strings.Join(file.Endpoints, ", ") + `. Copy it to each desktop: into C:\ProgramData\licet on Windows, ` +
			"/Library/Application Support/licet on macOS, /etc/licet on Linux.",
		//nolint:gosec // G203: it is base64.
		Content: template.URL("data:application/octet-stream;base64," + base64.StdEncoding.EncodeToString(file.Text())),
	}
}

// desktopEndpoints returns the cluster's public address. Without one, it returns the address at which the browser
// has reached this node, followed by the members' addresses.
func (req *Request) desktopEndpoints(ctx context.Context) []string {
	browserURL := url.URL{Scheme: "http", Host: req.HTTP.Host}
	if req.usesTLS() {
		browserURL.Scheme = "https"
	}
	endpoints := []string{browserURL.String()}
	if status, err := req.Client.Status(ctx); err == nil {
		if status.Value.PublicURL != "" {
			return []string{status.Value.PublicURL}
		}
		if req.IsBrowserOnlyHost != nil && req.IsBrowserOnlyHost(browserURL.Hostname()) {
			// This host name's certificate isn't from the CA in the file, so use the node's own address.
			endpoints = []string{status.Value.HTTP}
		}
	}
	if members, err := req.Client.MemberEndpoints(ctx); err == nil {
		endpoints = append(endpoints, members.Value.Endpoints...)
	}
	return endpoints
}
