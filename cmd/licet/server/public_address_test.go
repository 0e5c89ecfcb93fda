package server

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/config"
)

func TestCertificatesNeedThePublicAddress(t *testing.T) {
	c := config.HTTP{PublicURL: "https://public.example:7001"}
	if hosts := CertificateHosts(config.Config{HTTP: c}); !slices.Contains(hosts, "public.example") {
		t.Errorf("a node issues its certificate for %q, want public.example too", hosts)
	}

	dir := t.TempDir()
	run.Want(t, command.ExitOK, "", "cluster", "tls", "init", "--dir", dir, "--nodes", "lyon", "--hosts",
		"lyon.example")
	c.Cert = filepath.Join(dir, "lyon.pem")
	c.Key = filepath.Join(dir, "lyon-key.pem")
	const want = "not for public.example, the host in http.public_url"
	if err := CheckAPIHost(config.Config{HTTP: c}); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("checking a certificate without the name: got %v, want %q", err, want)
	}
}
