package transport

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
)

// This file replaces a CA whose key was stolen. Nodes stop trusting the old CA at once, but it takes days to
// update every desktop. Meanwhile the API's certificate still comes from the old CA, and the new CA cross-signs
// the old one in a short-lived certificate, called a bridge. So a desktop can trust either CA, and needs a new
// connection file only once. A bridge is valid only for server authentication, so it can't authenticate a node.

const (
	// formerCABlockType is the type of the PEM blocks that follow the CA's key in its file. Each holds the
	// certificate and the key of a former CA, in PEM.
	formerCABlockType = "LICET FORMER AUTHORITY"
	// MaxFormerCAs bounds the former CAs, since each adds a certificate to every handshake.
	MaxFormerCAs = 16
)

// ErrTooManyFormerCAs says that MaxFormerCAs is reached.
var ErrTooManyFormerCAs = errors.New("too many previous CAs are still kept for clients")

// NewSuccessorCA creates a new CA, and returns the contents of its certificate file and key file. The key file also
// contains this node's current and former CAs.
func (c *Certificates) NewSuccessorCA(name string, validity Validity) (Pair, error) {
	state := c.current.Load()
	switch {
	case state.issuingCA == nil:
		return Pair{}, ErrNoAuthorityKey
	case len(state.formerCAs) >= MaxFormerCAs:
		return Pair{}, ErrTooManyFormerCAs
	}
	const maxPathLen = 1 // a bridge counts as an intermediate CA
	next, err := makeAuthority(name, validity, maxPathLen)
	if err != nil {
		return Pair{}, err
	}
	files := next.Pair()
	for _, a := range append(slices.Clone(state.formerCAs), state.issuingCA) {
		block := &pem.Block{Type: formerCABlockType, Bytes: slices.Concat(a.pair.Certificate, a.pair.Key)}
		files.Key = append(files.Key, pem.EncodeToMemory(block)...)
	}
	return files, nil
}

// AuthorityKey returns the current CA's private key as PEM, without the former CAs. It is nil if the node
// doesn't have the key.
func (c *Certificates) AuthorityKey() []byte {
	if a := c.current.Load().issuingCA; a != nil {
		return a.pair.Key
	}
	return nil
}

// HasFormerAuthority reports whether the node still serves clients that trust only a former CA.
func (c *Certificates) HasFormerAuthority() bool { return len(c.current.Load().formerCAs) > 0 }

func parseFormerCAs(keyFile []byte) (list []*Authority, _ error) {
	for block, rest := pem.Decode(keyFile); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != formerCABlockType {
			continue
		}
		a, err := authorityFromPEM(block.Bytes, block.Bytes) // the block has both the certificate and the key
		if err != nil {
			return nil, fmt.Errorf("a previous CA is damaged: %w", err)
		}
		list = append(list, a)
	}
	return list, nil
}

// issueAPICertificate returns a certificate that chains to the current CA, and to each former CA that has not
// expired.
func (s *certState) issueAPICertificate() (tls.Certificate, error) {
	// Leave out the CAs that a desktop with a fast clock would take for expired.
	expiresSoon := func(a *Authority) bool { return s.issuedAt.Add(ClientClockLeeway).After(a.certificate.NotAfter) }
	former := slices.DeleteFunc(slices.Clone(s.formerCAs), expiresSoon)
	if len(former) == 0 {
		return s.nodeCert, nil // the node's ordinary certificate, from the current CA
	}
	// The oldest CA issues the certificate, and each later CA adds a bridge to the oldest.
	chain, err := s.issueBy(former[0])
	if err != nil {
		return chain, err
	}
	oldest := former[0].certificate
	for _, laterCA := range append(former[1:], s.issuingCA) {
		bridge, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{
			RawSubject:            oldest.RawSubject,
			SubjectKeyId:          oldest.SubjectKeyId,
			NotBefore:             s.issuedAt.Add(-ClientClockLeeway),
			NotAfter:              s.issuedAt.Add(ClientClockLeeway),
			KeyUsage:              x509.KeyUsageCertSign,
			ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
			BasicConstraintsValid: true,
			IsCA:                  true,
			MaxPathLenZero:        true,
		}, laterCA.certificate, oldest.PublicKey, laterCA.key)
		if err != nil {
			return chain, err
		}
		chain.Certificate = append(chain.Certificate, bridge)
	}
	return chain, nil
}

func isBridge(c *x509.Certificate) bool {
	return slices.Equal(c.ExtKeyUsage, []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth})
}

// trackConn registers a connection, so that Reload closes it when the peer's CA is no longer trusted. If an idle
// connection stayed open, its next call would fail.
func (c *Certificates) trackConn(conn *nodeConn) {
	conn.tracker = c
	c.openConns.Store(conn, nil)
	c.closeIfUntrusted(conn) // the trusted CAs may have changed during the handshake
}

// closeIfUntrusted closes a connection unless the node still trusts the peer's CA. It compares public keys, so a
// renewed CA certificate still matches.
func (c *Certificates) closeIfUntrusted(conn *nodeConn) {
	peerCA := conn.peerChain[len(conn.peerChain)-1]
	sameKey := func(ca *x509.Certificate) bool {
		return bytes.Equal(ca.RawSubjectPublicKeyInfo, peerCA.RawSubjectPublicKeyInfo)
	}
	if !slices.ContainsFunc(c.current.Load().trustedCAs, sameKey) {
		_ = conn.abort() // the code that uses the connection closes it as well
	}
}
