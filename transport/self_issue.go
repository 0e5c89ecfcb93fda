package transport

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"time"

	"github.com/licet/licet/internal/input/text"
)

// SelfIssue describes the certificate that a node issues for itself. The certificate and its key
// exist only in memory, so a node that was off for any time starts with a valid one.
type SelfIssue struct {
	// AuthorityKey is the file with the private key of one of the authorities in Files.CA.
	AuthorityKey string
	Identity     Identity
	// Hosts are the names and addresses at which clients reach the API.
	Hosts []string
}

const (
	// selfIssuedFor is longer than any warning of a certificate's end looks ahead.
	selfIssuedFor = 180 * 24 * time.Hour
	reissueAfter  = 24 * time.Hour
	// Leeway is how far back such certificates are dated, because the clocks of desktops can be
	// days behind.
	Leeway = 7 * 24 * time.Hour
)

// fresh returns the material for a handshake. It first renews a self-issued certificate that is due.
func (c *Certificates) fresh() *material {
	if m := c.current.Load(); !m.due() {
		return m
	}
	c.reload.Lock()
	defer c.reload.Unlock()
	m := c.current.Load()
	if !m.due() {
		return m
	}
	next := *m
	if next.issue() != nil || next.check() != nil {
		// The CA has expired, or the clock is far off. Keep the old certificate, whose dates show the
		// problem.
		next = *m
		next.issued = m.now()
	}
	c.current.Store(&next)
	return &next
}

func (m *material) due() bool {
	return m.authority != nil && m.now().Sub(m.issued).Abs() >= reissueAfter
}

// Own returns the certificate that the node has issued for its API.
func (c *Certificates) Own() *tls.Certificate { return &c.fresh().api }

// issue gives m new certificates with new keys.
func (m *material) issue() (err error) {
	m.issued = m.now()
	if m.own, err = m.issueBy(m.authority); err != nil {
		return err
	}
	m.presented = []*x509.Certificate{m.own.Leaf}
	m.api, err = m.issueForClients()
	return err
}

func (m *material) issueBy(a *Authority) (tls.Certificate, error) {
	// With a clock from before the authority, the certificate is not valid yet, and the node waits.
	from := m.issued.Add(-Leeway)
	if first := a.certificate.NotBefore.Add(backdating); from.Before(first) {
		from = first
	}
	pair, err := a.Issue(m.self.Identity, Validity{From: from, For: Leeway + selfIssuedFor}, m.self.Hosts...)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(pair.Certificate, pair.Key)
}

// HasKey reports whether a private key belongs to one of some authorities. Both are in PEM.
func HasKey(authorities, key []byte) bool {
	for block, rest := pem.Decode(text.PEM(authorities)); block != nil; block, rest = pem.Decode(rest) {
		if _, err := authorityOf(pem.EncodeToMemory(block), key); err == nil {
			return true
		}
	}
	return false
}

// readAuthorityKey finds the authority to which the key of m.self belongs.
func (m *material) readAuthorityKey(authorities string) error {
	key, err := text.ReadPEM(m.self.AuthorityKey)
	if err != nil {
		return fmt.Errorf("read the CA's private key: %w", err)
	}
	if m.former, err = readFormer(key); err != nil {
		return fmt.Errorf("%s: %w", m.self.AuthorityKey, err)
	}
	for _, certificate := range m.authorities {
		if m.authority, err = authorityOf(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Raw}), key); err == nil {
			return nil
		}
	}
	return fmt.Errorf("%s is not the private key of any CA in %s", m.self.AuthorityKey, authorities)
}
