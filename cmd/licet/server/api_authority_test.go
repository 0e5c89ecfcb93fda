package server

import (
	"bytes"
	"path/filepath"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/input/text"
)

func TestAPIAuthority(t *testing.T) {
	own, other := t.TempDir(), t.TempDir()
	for _, dir := range []string{own, other} {
		run.Want(t, command.ExitOK, "", "cluster", "tls", "init", "--dir", dir, "--nodes", "lyon")
	}
	ca := filepath.Join(own, "ca.pem")
	want, err := text.ReadPEM(ca)
	if err != nil {
		t.Fatal(err)
	}
	from := func(dir string) config.HTTP {
		return config.HTTP{Cert: filepath.Join(dir, "lyon.pem"), Key: filepath.Join(dir, "lyon-key.pem")}
	}
	for name, tt := range map[string]struct {
		c    config.Config
		want []byte
	}{
		"plain HTTP":               {config.Config{TLS: config.TLS{CA: ca}}, nil},
		"the cluster's authority":  {config.Config{TLS: config.TLS{CA: ca}, HTTP: from(own)}, want},
		"a certificate of its own": {config.Config{TLS: config.TLS{CA: ca, CaKey: "ca-key.pem"}}, want},
		"another authority":        {config.Config{TLS: config.TLS{CA: ca}, HTTP: from(other)}, nil},
	} {
		if got := ClientCA(tt.c, "https://lyon.example"); !bytes.Equal(got, tt.want) {
			t.Errorf("%s: the CA for clients is %q, want %q", name, got, tt.want)
		}
	}
}
