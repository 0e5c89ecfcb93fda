package transport

import (
	"crypto/x509"
	"errors"
	"os"
	"slices"
	"testing"
	"time"
)

// Anybody can fetch the bridge from the API. It must not make the stolen authority's certificates a node's.
func TestBridgeVouchesForNoNode(t *testing.T) {
	year, dir := Validity{From: time.Now().Add(-ClientClockLeeway), For: 365 * 24 * time.Hour}, t.TempDir()
	issuing := func(authority Pair) *Certificates {
		files := install(t, dir, authority.Certificate, authority)
		c, err := LoadCertificates(Files{
			CA:   files.CA,
			Self: &SelfIssue{AuthorityKeyFile: files.Key, Identity: Identity{Role: RoleNode, Name: "lyon"}},
		})
		must(t, err)
		return c
	}
	stolen, err := NewAuthority("stolen", year)
	must(t, err)
	next, err := issuing(stolen.Pair()).NewSuccessorCA("next", year)
	must(t, err)
	c := issuing(next)
	chain, err := x509.ParseCertificates(slices.Concat(c.APICertificate().Certificate...))
	must(t, err)
	bridges := x509.NewCertPool()
	bridges.AddCert(chain[1])
	_, err = chain[0].Verify(x509.VerifyOptions{Roots: c.renewedState().roots, Intermediates: bridges})
	must(t, err)
	for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
		if _, err := c.renewedState().verifyNode(chain, usage, ""); !errors.Is(err, ErrForeignAuthority) {
			t.Errorf("for usage %d: %v", usage, err)
		}
	}
}

func TestConnectionEndsWithItsAuthority(t *testing.T) {
	stolen, next := newAuthority(t), newAuthority(t)
	files := install(t, t.TempDir(), slices.Concat(stolen.Pair().Certificate, next.Pair().Certificate), node(t, next, "lyon"))
	own, err := LoadCertificates(files)
	must(t, err)
	thief, err := LoadCertificates(install(t, t.TempDir(),
		slices.Concat(stolen.Pair().Certificate, next.Pair().Certificate), node(t, stolen, "paris")))
	must(t, err)
	port, _ := openPort(t, own, nil)
	calling, err := dialer{certificates: thief}.dial(t.Context(), port.Addr().String(), ProtocolRPC, "")
	must(t, err)
	closeAtEnd(t, calling)
	called, err := port.RPCListener().Accept()
	must(t, err)
	closeAtEnd(t, called)
	echo(t, calling, called, "before")
	must(t, os.WriteFile(files.CA, next.Pair().Certificate, 0o600))
	must(t, own.Reload())
	// The connection is idle, and ends all the same.
	must(t, calling.SetReadDeadline(time.Now().Add(time.Minute)))
	if n, err := calling.Read(make([]byte, 5)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("it has read %d bytes: %v", n, err)
	}
}
