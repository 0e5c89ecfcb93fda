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
	// AuthorityKeyFile is the file with the private key of one of the authorities in Files.CA.
	AuthorityKeyFile string
	Identity         Identity
	// Hosts are the names and addresses at which clients reach the API.
	Hosts []string
}

const (
	// selfIssuedLifetime is long enough that a self-issued certificate never triggers an expiry warning.
	selfIssuedLifetime = 180 * 24 * time.Hour
	reissueAfter       = 24 * time.Hour
	// ClientClockLeeway is how far back such certificates are dated, because the clocks of desktops can be
	// days behind.
	ClientClockLeeway = 7 * 24 * time.Hour
)

// renewedState returns the certificates for a handshake. It first renews a self-issued certificate that is due.
func (c *Certificates) renewedState() *certState {
	if state := c.current.Load(); !state.isRenewalDue() {
		return state
	}
	c.reloadMu.Lock()
	defer c.reloadMu.Unlock()
	state := c.current.Load()
	if !state.isRenewalDue() {
		return state
	}
	next := *state
	err := next.issueOwnCertificates()
	if err == nil {
		err = next.loadIdentity()
	}
	if err != nil {
		// The CA has expired, or the clock is far off. Keep the old certificate, whose dates show the
		// problem, and try again after reissueAfter.
		next = *state
		next.issuedAt = state.now()
	}
	c.current.Store(&next)
	return &next
}

// isRenewalDue reports whether the node issues its own certificate, and the clock has since moved by reissueAfter.
// A clock that was set back counts too.
func (s *certState) isRenewalDue() bool {
	return s.issuingCA != nil && s.now().Sub(s.issuedAt).Abs() >= reissueAfter
}

// APICertificate returns the certificate that the node has issued for its API.
func (c *Certificates) APICertificate() *tls.Certificate { return &c.renewedState().apiCert }

// issueOwnCertificates issues new certificates with new keys, for the nodes' port and for the API.
func (s *certState) issueOwnCertificates() (err error) {
	s.issuedAt = s.now()
	if s.nodeCert, err = s.issueBy(s.issuingCA); err != nil {
		return err
	}
	s.nodeChain = []*x509.Certificate{s.nodeCert.Leaf}
	s.apiCert, err = s.issueAPICertificate()
	return err
}

// issueBy returns a new certificate for this node, signed by the given CA.
func (s *certState) issueBy(a *Authority) (tls.Certificate, error) {
	// Never start before the CA does. If the clock is earlier than that, the certificate is not valid yet and
	// the node waits. Issue subtracts backdating from the start, so it is added here.
	from := s.issuedAt.Add(-ClientClockLeeway)
	if first := a.certificate.NotBefore.Add(backdating); from.Before(first) {
		from = first
	}
	validity := Validity{From: from, For: ClientClockLeeway + selfIssuedLifetime}
	pair, err := a.Issue(s.selfIssue.Identity, validity, s.selfIssue.Hosts...)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(pair.Certificate, pair.Key)
}

// KeyMatchesCA reports whether a private key belongs to one of the CA certificates in authorities. Both are PEM.
func KeyMatchesCA(authorities, key []byte) bool {
	for block, rest := pem.Decode(text.PEM(authorities)); block != nil; block, rest = pem.Decode(rest) {
		if _, err := authorityFromPEM(pem.EncodeToMemory(block), key); err == nil {
			return true
		}
	}
	return false
}

// readAuthorityKey reads the CA's private key, and finds the trusted CA that it belongs to. authorities names
// the CA file in errors.
func (s *certState) readAuthorityKey(authorities string) error {
	key, err := text.ReadPEM(s.selfIssue.AuthorityKeyFile)
	if err != nil {
		return fmt.Errorf("read the CA's private key: %w", err)
	}
	if s.formerCAs, err = parseFormerCAs(key); err != nil {
		return fmt.Errorf("%s: %w", s.selfIssue.AuthorityKeyFile, err)
	}
	for _, certificate := range s.trustedCAs {
		encoded := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Raw})
		if s.issuingCA, err = authorityFromPEM(encoded, key); err == nil {
			return nil
		}
	}
	return fmt.Errorf("%s is not the private key of any CA in %s", s.selfIssue.AuthorityKeyFile, authorities)
}
