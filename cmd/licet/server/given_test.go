package server

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/config"
)

// privateCAConfig returns a node whose http.cert has only a leaf from a private CA, and the path of that CA.
func privateCAConfig(t *testing.T) (c config.Config, ca string) {
	t.Helper()
	dir := t.TempDir()
	run.Want(t, command.ExitOK, "", "cluster", "tls", "init", "--dir", dir, "--nodes", "lyon", "--hosts",
		"lyon.example")
	c.Node.DataDir = t.TempDir()
	c.HTTP = config.HTTP{
		Listen: "0.0.0.0:7001", Advertise: "https://lyon.example:7001",
		Cert: filepath.Join(dir, "lyon.pem"), Key: filepath.Join(dir, "lyon-key.pem"),
	}
	return c, filepath.Join(dir, "ca.pem")
}

// startAndLog returns what a node logs about its clients when it starts.
func startAndLog(t *testing.T, c config.Config) string {
	t.Helper()
	var log bytes.Buffer
	watch := &strandedWatch{config: c, log: hclog.New(&hclog.LoggerOptions{Output: &log})}
	if err := watch.Reload(); err != nil {
		t.Fatal(err)
	}
	return log.String()
}

// E6: a change strands clients also if their address stays in the configuration.
func TestStrandedAtTheSameAddress(t *testing.T) {
	usual, ca := privateCAConfig(t)
	usual.TLS.CA = ca
	otherPort, clientCA := usual.HTTP, usual.HTTP
	otherPort.Listen = "0.0.0.0:7011"
	clientCA.ClientCA = ca

	for warning, changed := range map[string]config.HTTP{"http.listen is now": otherPort, "now requires": clientCA} {
		c := usual
		c.Node.DataDir = t.TempDir()
		start := func(step string, settings config.HTTP, warns bool) {
			t.Helper()
			c.HTTP = settings
			if log := startAndLog(t, c); (log != "") != warns || warns && !strings.Contains(log, warning) {
				t.Fatalf("%s: want %q: %t, got %q", step, warning, warns, log)
			}
		}
		start("set from the start", changed, false)
		start("restarted", changed, false)
		start("clients get the usual settings", usual.HTTP, false)
		start("changed", changed, true)
		start("undone", usual.HTTP, false)
		start("changed again", changed, true)
		start("restarted with the change", changed, true)
		if err := os.Remove(StrandedClients(c)[0].File); err != nil {
			t.Fatal(err)
		}
		start("the record is deleted", changed, false)
		start("restarted with the new record", changed, false)
	}
}

func TestCertificateWithoutItsPrivateCA(t *testing.T) {
	c, ca := privateCAConfig(t)
	if log := startAndLog(t, c); !strings.Contains(log, "Append the CA") || strings.Contains(log, "shipped programs") {
		t.Errorf("with only the leaf, got %q, want only the advice to append the CA", log)
	}

	other, _ := privateCAConfig(t)
	other.Node = c.Node
	if len(StrandedClients(other)) != 1 {
		t.Error("a leaf from another unknown CA strands nobody")
	}

	leaf, _ := os.ReadFile(c.HTTP.Cert)
	issuer, _ := os.ReadFile(ca)
	if err := os.WriteFile(c.HTTP.Cert, slices.Concat(leaf, issuer), 0o600); err != nil {
		t.Fatal(err)
	}
	if log := startAndLog(t, c); log != "" || !bytes.Equal(ClientCA(c, c.HTTP.Advertise), issuer) {
		t.Errorf("after following the advice, clients get no CA, or the node warns: %q", log)
	}
}
