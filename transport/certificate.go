package transport

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/licet/licet/internal/input/text"
)

// Files names the PEM files of a node.
type Files struct {
	// CA holds the trusted CA certificates: usually one, or several while the cluster changes its CA.
	CA string
	// Certificate holds the node's own certificate, followed by intermediate
	// ones if there are any.
	Certificate string
	// Key holds the private key of the node's own certificate.
	Key string
	// Self, if set, makes the node issue its own certificate instead of reading Certificate and Key.
	Self *SelfIssue
	// Now is the clock for issuing and verifying certificates. Nil means the system's clock.
	Now func() time.Time
}

// Certificates holds a node's certificate and the certificate authorities (CAs) that it trusts. Both can be
// replaced while the node runs. A handshake uses the certificates that were current at its start, and an
// open connection lasts as long as its peer's CA is trusted. Certificates is safe for concurrent use.
type Certificates struct {
	files     Files
	reloadMu  sync.Mutex
	site      string // guarded by reloadMu; empty until Bind
	current   atomic.Pointer[certState]
	openConns sync.Map // of *nodeConn
}

// certState is a snapshot of a node's certificate and trusted CAs. It is immutable once in use, so a handshake
// never mixes data from before and after a reload.
type certState struct {
	trustedCAs []*x509.Certificate
	roots      *x509.CertPool
	nodeCert   tls.Certificate
	nodeChain  []*x509.Certificate
	identity   Identity
	notAfter   time.Time
	clock      func() time.Time
	// The next three fields are set only if the node issues its own certificate.
	selfIssue *SelfIssue
	issuingCA *Authority
	issuedAt  time.Time
	// formerCAs are the earlier CAs that clients may still trust, the oldest first.
	formerCAs []*Authority
	// apiCert is the certificate that the node shows to clients, while nodeCert is the one for other nodes.
	apiCert tls.Certificate
}

func (s *certState) now() time.Time {
	if s.clock == nil {
		return time.Now().Round(0) // the monotonic clock stands still while a machine is suspended
	}
	return s.clock()
}

// LoadCertificates reads the files. The node's certificate must match its key, chain to a certificate in
// CA, be valid now, allow use as server and as client, and carry the role node. So a node that no other
// would trust fails when it starts. Errors name the file; those about the certificate itself wrap a
// *CertificateError.
func LoadCertificates(files Files) (*Certificates, error) {
	loaded, err := loadCertState(files)
	if err != nil {
		return nil, err
	}
	certificates := &Certificates{files: files}
	certificates.current.Store(loaded)
	return certificates, nil
}

// Bind checks that the certificate belongs to the node id and allows it to run at site, now and at each
// reload. The error is a *CertificateError with ErrWrongNode or ErrWrongSite.
func (c *Certificates) Bind(id, site string) error {
	c.reloadMu.Lock()
	defer c.reloadMu.Unlock()
	leaf := c.current.Load().nodeCert.Leaf
	if err := checkNode(leaf, id); err != nil {
		return fmt.Errorf("%s: %w", c.files.Certificate, err)
	}
	if err := checkSite(leaf, site); err != nil {
		return fmt.Errorf("%s: %w", c.files.Certificate, err)
	}
	c.site = site
	return nil
}

// Reload reads the files again for new connections, and closes connections whose CA is no longer trusted. It
// fails like LoadCertificates, or if the new certificate is for another node or site. After an error, nothing
// has changed.
func (c *Certificates) Reload() error {
	c.reloadMu.Lock()
	defer c.reloadMu.Unlock()
	loaded, err := loadCertState(c.files)
	if err != nil {
		return fmt.Errorf("can't reload the certificates, so the current ones stay in use: %w", err)
	}
	err = checkNode(loaded.nodeCert.Leaf, c.Identity().Name)
	if err == nil && c.site != "" {
		err = checkSite(loaded.nodeCert.Leaf, c.site)
	}
	if err != nil {
		return fmt.Errorf("can't reload the certificates, so the current ones stay in use: %s: %w",
			c.files.Certificate, err)
	}
	c.current.Store(loaded)
	for conn := range c.openConns.Range {
		if conn, ok := conn.(*nodeConn); ok {
			c.closeIfUntrusted(conn)
		}
	}
	return nil
}

// Identity returns the node's own identity. A reload never changes its role and name.
func (c *Certificates) Identity() Identity {
	return c.current.Load().identity
}

// NotAfter returns the earliest expiry in the node's certificate chain. After that time, other nodes reject this
// one. A self-issued certificate that is due for renewal is renewed first.
func (c *Certificates) NotAfter() time.Time {
	return c.renewedState().notAfter
}

func loadCertState(files Files) (*certState, error) {
	loaded, err := readCertState(files)
	if err != nil {
		return nil, err
	}
	if err := loaded.loadIdentity(); err != nil {
		faultyFile := cmp.Or(files.Certificate, files.CA) // a self-issued certificate has no file, so name its CA's
		return nil, fmt.Errorf("%s: %w", faultyFile, err)
	}
	return loaded, nil
}

// loadIdentity verifies the node's own certificate, and stores its identity and expiry.
func (s *certState) loadIdentity() (err error) {
	s.identity, s.notAfter, err = s.verifyOwn()
	return err
}

// verifyOwn verifies the node's own certificate in the same way as its peers will. A node both accepts and opens
// connections, so the certificate must be valid for a server and for a client.
func (s *certState) verifyOwn() (identity Identity, notAfter time.Time, err error) {
	const anyNodeID = ""
	for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
		chain, err := s.verifyNode(s.nodeChain, usage, anyNodeID)
		if err != nil {
			return Identity{}, time.Time{}, err
		}
		notAfter = firstExpiry(chain)
	}
	identity, err = IdentityOf(s.nodeChain[0])
	return identity, notAfter, err
}

func firstExpiry(chain []*x509.Certificate) time.Time {
	first := chain[0].NotAfter
	for _, certificate := range chain[1:] {
		if certificate.NotAfter.Before(first) {
			first = certificate.NotAfter
		}
	}
	return first
}

func readPair(certificateFile, keyFile string) (tls.Certificate, error) {
	certificate, err := text.ReadPEM(certificateFile)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("read certificate: %w", err)
	}
	key, err := text.ReadPEM(keyFile)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("read key: %w", err)
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("certificate %s with key %s: %w", certificateFile, keyFile, err)
	}
	return pair, nil
}

func readAuthorities(file string) ([]*x509.Certificate, error) {
	rest, err := text.ReadPEM(file)
	if err != nil {
		return nil, fmt.Errorf("read CA certificate: %w", err)
	}
	var authorities []*x509.Certificate
	for {
		var block *pem.Block
		block, rest = pem.Decode(rest)
		if block == nil {
			break
		}
		authority, err := parseAuthority(block)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		authorities = append(authorities, authority)
	}
	if len(authorities) == 0 {
		return nil, fmt.Errorf("%s: contains no PEM certificate", file)
	}
	return authorities, nil
}

func parseAuthority(block *pem.Block) (*x509.Certificate, error) {
	if block.Type != "CERTIFICATE" {
		return nil, fmt.Errorf("contains a %q block, but only certificates are allowed", block.Type)
	}
	authority, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return nil, err
	}
	if !authority.IsCA || !authority.BasicConstraintsValid {
		return nil, newCertificateError(authority, errNotAuthority)
	}
	return authority, nil
}

var errNotAuthority = errors.New("certificate is not a CA certificate")
