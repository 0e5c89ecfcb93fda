package server

import (
	"bytes"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/config"
	"github.com/licet/licet/transport"
)

// A machine's clock can be behind when it starts, so that certificates are not valid yet: the node waits for the
// clock to be set.
func TestNodeWaitsForItsCertificate(t *testing.T) { synctest.Test(t, waitsForItsCertificate) }

func waitsForItsCertificate(t *testing.T) {
	dir := t.TempDir()
	file := func(name string) string { return filepath.Join(dir, name) }
	authority, err := transport.NewAuthority("test", transport.Validity{For: 2 * time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	// Certificates are dated five minutes earlier.
	pair, err := authority.IssueNode("lyon", transport.Validity{From: time.Now().Add(5*time.Minute + 3*time.Second), For: time.Hour})
	err = errors.Join(err, authority.Pair().Write(file("ca.pem"), file("ca-key.pem")), pair.Write(file("lyon.pem"), file("lyon-key.pem")))
	if err != nil {
		t.Fatal(err)
	}
	c := config.Config{
		Node: config.Node{ID: "lyon", Site: "lyon"}, TLS: config.TLS{
			CA: file("ca.pem"), Cert: file("lyon.pem"), Key: file("lyon-key.pem"),
		},
	}
	if _, err := LoadCertificates(c, nil); asNotYetValid(err) == nil {
		t.Fatalf("the certificate is not too early: %v", err)
	}
	var said bytes.Buffer
	awaitCertificates(t.Context(), c, nil, hclog.New(&hclog.LoggerOptions{Output: &said}))
	if _, err := LoadCertificates(c, nil); err != nil {
		t.Errorf("the node waited, and its certificate is no good: %v", err)
	}
	if n := strings.Count(said.String(), "check this machine's clock"); n != 1 {
		t.Errorf("it was said %d times: %s", n, &said)
	}
	c.Node.ID = "paris"
	if _, err := LoadCertificates(c, nil); err == nil || asNotYetValid(err) != nil {
		t.Errorf("another node's certificate is waited for: %v", err)
	}
}
