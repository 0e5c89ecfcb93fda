package transport

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"time"

	"github.com/licet/licet/internal/input/text"
)

// CertificateInfo describes a certificate that Examine has verified.
type CertificateInfo struct {
	Identity Identity
	// Subject and Issuer are distinguished names.
	Subject, Issuer string
	// NotBefore is the certificate's own. NotAfter is the earliest expiry in the chain up to the CA.
	NotBefore, NotAfter time.Time
	// Hosts are the host names and IP addresses for which the certificate is valid.
	Hosts []string
}

// Examine verifies a node or client certificate in the same way as nodes do, whichever tool has issued it.
// Files.Key may be empty. Errors name the file, and wrap a *CertificateError if they concern the certificate.
func Examine(files Files) (CertificateInfo, error) {
	state, err := readCertState(files)
	if err != nil {
		return CertificateInfo{}, err
	}
	leaf := state.nodeChain[0] // the certificate itself; intermediate ones follow
	identity, err := IdentityOf(leaf)
	if err != nil {
		return CertificateInfo{}, fmt.Errorf("%s: %w", files.Certificate, newCertificateError(leaf, err))
	}
	usages := []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	if identity.Role == RoleNode {
		usages = append(usages, x509.ExtKeyUsageServerAuth)
	}
	info := CertificateInfo{
		Identity: identity, Subject: leaf.Subject.String(), Issuer: leaf.Issuer.String(),
		NotBefore: leaf.NotBefore, Hosts: append([]string(nil), leaf.DNSNames...),
	}
	for _, usage := range usages {
		chain, err := state.verifyChain(state.nodeChain, usage)
		if err != nil {
			return CertificateInfo{}, fmt.Errorf("%s: %w", files.Certificate, err)
		}
		info.NotAfter = firstExpiry(chain)
	}
	for _, ip := range leaf.IPAddresses {
		info.Hosts = append(info.Hosts, ip.String())
	}
	return info, nil
}

// readCertState reads the files without verifying the certificate. It reads the key only if Files.Key is set.
func readCertState(files Files) (*certState, error) {
	authorities, err := readAuthorities(files.CA)
	if err != nil {
		return nil, err
	}
	state := &certState{trustedCAs: authorities, roots: x509.NewCertPool(), clock: files.Now, selfIssue: files.Self}
	for _, authority := range authorities {
		state.roots.AddCert(authority)
	}
	if files.Self != nil {
		// The node has no certificate file. It issues its own certificate with the CA's key.
		if err := state.readAuthorityKey(files.CA); err != nil {
			return nil, err
		}
		return state, state.issueOwnCertificates()
	}
	if files.Key != "" {
		if state.nodeCert, err = readPair(files.Certificate, files.Key); err != nil {
			return nil, err
		}
	}
	if state.nodeChain, err = readPresentedChain(files.Certificate); err != nil {
		return nil, err
	}
	return state, nil
}

// readPresentedChain parses the certificates in a PEM file, which must contain at least one.
func readPresentedChain(path string) (chain []*x509.Certificate, err error) {
	rest, err := text.ReadPEM(path)
	if err != nil {
		return nil, fmt.Errorf("read certificate: %w", err)
	}
	for {
		var block *pem.Block
		block, rest = pem.Decode(rest)
		if block == nil {
			break
		}
		if block.Type != "CERTIFICATE" {
			continue
		}
		certificate, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		chain = append(chain, certificate)
	}
	if len(chain) == 0 {
		return nil, fmt.Errorf("%s: contains no PEM certificate", path)
	}
	return chain, nil
}
