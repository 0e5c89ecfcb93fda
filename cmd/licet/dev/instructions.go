package dev

import (
	"context"
	_ "embed"
	"os"
	"path/filepath"
	"strings"
	"text/template"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/connection"
)

//go:embed dev.txt
var instructionsTemplate string

// printInstructions writes a connection file for `licet login`, and says how to use the cluster.
func (d *localCluster) printInstructions(ctx context.Context) error {
	token, err := os.ReadFile(d.path("token"))
	if err != nil {
		return err
	}
	type node struct{ ID, URL, Log string }
	var nodes []node
	var urls []string
	console := ""
	for i, site := range devSites {
		url := d.configs[i].HTTP.Advertise
		nodes = append(nodes, node{site, url, d.path(site + ".log")})
		urls = append(urls, url)
		if console == "" && d.configs[i].HTTP.Console {
			console = url
		}
	}
	// The user may have turned on TLS, with the cluster's CA or a certificate of their own.
	var ca []byte
	if first := d.configs[0]; strings.HasPrefix(first.HTTP.Advertise, "https://") {
		ca = trustedCertificates(first)
	}
	file := connection.New(urls, nil, ca, strings.TrimSpace(string(token)))
	if err := command.Save(ctx, d.path("admin.licet"), file.Text(), command.SecretMode); err != nil {
		return err
	}
	text, err := template.New("dev").Parse(instructionsTemplate)
	if err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return text.Execute(d.out, map[string]any{
		"Console": console, "Nodes": nodes, "Token": file.Token, "Dir": d.dir, "Licet": d.programPath(),
		"Endpoints": strings.Join(file.Endpoints, ","),
	})
}

// programPath returns the path of this program for printed commands. It is relative if the program is below the
// working directory.
func (d *localCluster) programPath() string {
	wd, err := os.Getwd()
	if err != nil {
		return d.program
	}
	relative, err := filepath.Rel(wd, d.program)
	if err != nil || strings.HasPrefix(relative, "..") {
		return d.program
	}
	return "./" + relative
}
