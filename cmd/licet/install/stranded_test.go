package install_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/licet/licet/internal/connection"
)

// E6: a node keeps answering the clients that it has given an address, and says so if a change strands them.
func TestChoresStrandNobodySilently(t *testing.T) {
	t.Parallel()
	s, public := newSite(t, "north", new(clock)), &site{t: t, dir: t.TempDir()}
	s.want(0, "", "cluster", "tls", "init", "--dir", public.dir, "--nodes", "shop", "--hosts", "shop.example")
	s.want(0, "", "cluster", "tls", "node", "both", "--dir", public.dir, "--hosts", "shop.example,old.example")
	at := func(host string) string { return fmt.Sprintf("https://%s:%d", host, s.ports[1]) }
	s.found("--set", "http.public_url="+at("old.example"))
	clusterCA, publicCA, original := s.read("ca.pem"), public.read("ca.pem"), string(s.read("licet.yaml"))

	// change restarts the node with a public address and a certificate, and returns the file that a warning names.
	change := func(host, certificate, warning string) (file string) {
		t.Helper()
		s.stop()
		settings := strings.Replace(original, "old.example", host, 1)
		if certificate != "" {
			settings = strings.Replace(settings, "http:\n",
				fmt.Sprintf("http:\n  cert: %s.pem\n  key: %[1]s-key.pem\n", filepath.Join(public.dir, certificate)), 1)
		}
		check(t, os.WriteFile(s.config(), []byte(settings), 0o600))
		checked := s.try("cluster", "config", "check", s.config())
		s.start()
		s.says("serves", "cluster", "ready")
		for _, said := range []string{checked.Err, s.try("doctor").Out} {
			if strings.Contains(said, "shipped programs") != (warning != "") || !strings.Contains(said, warning) {
				t.Fatalf("with %s and %q, want the warning %q in:\n%s", host, certificate, warning, said)
			}
		}
		return strings.TrimPrefix(regexp.MustCompile(`delete \S+`).FindString(checked.Err), "delete ")
	}

	t.Log("a certificate for another name changes nothing, also for a client that sends no name")
	change("old.example", "shop", "")
	check(t, s.handshake("old.example", clusterCA))
	check(t, s.handshake("127.0.0.1", clusterCA))
	check(t, s.handshake("shop.example", publicCA))

	t.Log("a certificate for the clients' name strands them, until it is undone")
	change("old.example", "both", "don't trust the certificate that the node now has for old.example")
	check(t, s.handshake("old.example", publicCA))
	change("old.example", "", "")

	t.Log("a node of 0.7.0 has no record, and warns all the same")
	s.stop()
	check(t, os.RemoveAll(filepath.Join(s.dir, "data", "given-to-clients")))
	change("old.example", "both", "don't trust")

	t.Log("after a move, the old name keeps its certificate, and new files get the new name's CA")
	file := change("shop.example", "shop", at("old.example")+" in a connection file or string may no longer reach")
	check(t, s.handshake("old.example", clusterCA))
	path := filepath.Join(t.TempDir(), "new.licet")
	s.want(0, at("shop.example"), "token", "create", "desk", "--role", "operator", "--connection", path)
	if created, err := connection.Read(path); err != nil || created.CA == string(clusterCA) {
		t.Errorf("a file for shop.example trusts only the cluster's CA: %v", err)
	}

	t.Log("deleting the record ends the warning, and so does keeping the name")
	record, err := os.ReadFile(file)
	check(t, err)
	check(t, os.Remove(file))
	if said := s.try("doctor").Out; strings.Contains(said, "shipped programs") {
		t.Errorf("the warning stays:\n%s", said)
	}
	check(t, os.WriteFile(file, record, 0o600))
	original = strings.Replace(original, "tls:\n", "tls:\n  hosts: [old.example]\n", 1)
	change("shop.example", "shop", "")
}
