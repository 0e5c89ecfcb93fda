package transport

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/input/text"
)

// The reasons for which a peer's certificate is rejected, for errors.Is. They
// come wrapped in a *CertificateError that says which certificate it was.
var (
	ErrNoCertificate    = errors.New("peer presented no certificate")
	ErrForeignAuthority = errors.New("certificate is not signed by the cluster's CA")
	ErrExpired          = errors.New("certificate has expired")
	ErrNotYetValid      = errors.New("certificate is not valid yet")
	ErrAuthorityInvalid = errors.New("CA that issued the certificate has expired or is not valid yet")
	ErrUsage            = errors.New("certificate's extended key usage does not allow this use")
	ErrWrongRole        = errors.New("certificate is not a node certificate")
	ErrWrongNode        = errors.New("certificate belongs to another node")
	ErrWrongSite        = errors.New("certificate is for another site")
)

// CertificateError says which certificate was rejected, and why. All fields except Reason and Want come from the
// untrusted certificate. Error quotes and shortens them, so that its result is safe to log.
type CertificateError struct {
	// Reason is one of this package's errors and is never nil.
	Reason error
	// Subject and Issuer are distinguished names.
	Subject, Issuer string
	// Roles holds the URIs that say whose certificate it is, such as licet:node:paris and licet-site:france.
	Roles []string
	// NotBefore and NotAfter bound the validity.
	NotBefore, NotAfter time.Time
	// Want is the node id, or with ErrWrongSite the site, that was expected; empty when any node would do.
	Want string
	// Cause is the error from the x509 package, or nil if there was none.
	Cause error
}

// Error returns one line with the reason, the certificate and the cause.
func (e *CertificateError) Error() string {
	text := e.Reason.Error()
	if e.Want != "" {
		what := "node"
		if errors.Is(e.Reason, ErrWrongSite) {
			what = "site"
		}
		text += fmt.Sprintf(" (expected %s %s)", what, e.Want)
	}
	text += fmt.Sprintf(": subject %s, role %s, issuer %s, valid from %s to %s",
		quote(e.Subject), describeRoles(e.Roles), quote(e.Issuer),
		e.NotBefore.UTC().Format(time.RFC3339), e.NotAfter.UTC().Format(time.RFC3339))
	if e.Cause != nil {
		text += ": " + quote(e.Cause.Error())
	}
	return text
}

// Unwrap returns the reason and the cause.
func (e *CertificateError) Unwrap() []error {
	if e.Cause == nil {
		return []error{e.Reason}
	}
	return []error{e.Reason, e.Cause}
}

func newCertificateError(certificate *x509.Certificate, reason error) *CertificateError {
	return &CertificateError{
		Reason:    reason,
		Subject:   certificate.Subject.String(),
		Issuer:    certificate.Issuer.String(),
		Roles:     append(urisOf(certificate, roleScheme), urisOf(certificate, siteScheme)...),
		NotBefore: certificate.NotBefore,
		NotAfter:  certificate.NotAfter,
	}
}

func describeRoles(roles []string) string {
	const maxRoles = 3
	if len(roles) == 0 {
		return "none"
	}
	var quoted []string
	for _, role := range roles[:min(len(roles), maxRoles)] {
		quoted = append(quoted, quote(role))
	}
	if len(roles) > maxRoles {
		quoted = append(quoted, fmt.Sprintf("and %d more", len(roles)-maxRoles))
	}
	return strings.Join(quoted, ", ")
}

// quote quotes and shortens untrusted text. A certificate can contain up to 256 KiB that the peer has chosen.
func quote(text string) string {
	const maxBytes = 200
	if len(text) > maxBytes {
		text = text[:maxBytes] + "..."
	}
	return fmt.Sprintf("%q", text)
}

// verifyNode checks that the presented certificates, leaf first, belong to the node want of this cluster, or to any
// of its nodes if want is empty. It returns the chain from the leaf to the CA.
func (s *certState) verifyNode(
	presented []*x509.Certificate, usage x509.ExtKeyUsage, want string,
) ([]*x509.Certificate, error) {
	chain, chainErr := s.verifyChain(presented, usage)
	if chainErr != nil && !errors.Is(chainErr, ErrUsage) {
		return nil, chainErr
	}
	// Check the role before reporting a wrong key usage. A client's certificate fails both checks, and "not a node
	// certificate" is the more helpful error.
	if _, err := checkNode(presented[0], want); err != nil {
		return nil, err
	}
	return chain, chainErr
}

// verifyChain verifies the presented certificates against the trusted CAs, without checking their role.
func (s *certState) verifyChain(presented []*x509.Certificate, usage x509.ExtKeyUsage) ([]*x509.Certificate, error) {
	if len(presented) == 0 {
		return nil, ErrNoCertificate
	}
	leaf := presented[0]
	now := s.now()
	intermediates := x509.NewCertPool()
	for _, certificate := range presented[1:] {
		isBridge := slices.Equal(certificate.ExtKeyUsage, []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth})
		if !isBridge { // a bridge is for API clients, and must not authenticate a node
			intermediates.AddCert(certificate)
		}
	}
	chains, err := leaf.Verify(x509.VerifyOptions{
		Roots:         s.roots,
		Intermediates: intermediates,
		CurrentTime:   now,
		KeyUsages:     []x509.ExtKeyUsage{usage},
	})
	if err != nil {
		refusal := newCertificateError(leaf, s.rejectionReason(leaf, now, err))
		refusal.Cause = err
		return nil, refusal
	}
	return chains[0], nil
}

// checkNode checks that a certificate is that of the node want, or of any node if want is empty.
func checkNode(leaf *x509.Certificate, want string) (Identity, error) {
	identity, err := IdentityOf(leaf)
	switch {
	case err != nil:
		return Identity{}, newCertificateError(leaf, err)
	case identity.Role != RoleNode:
		return Identity{}, newCertificateError(leaf, ErrWrongRole)
	case want != "" && identity.Name != want:
		refusal := newCertificateError(leaf, ErrWrongNode)
		refusal.Want = want
		return Identity{}, refusal
	}
	return identity, nil
}

// checkNodeAtSite is like checkNode, and also checks that the certificate allows the node to run at the site.
func checkNodeAtSite(leaf *x509.Certificate, want, site string) error {
	identity, err := checkNode(leaf, want)
	if err == nil && identity.Site != "" && identity.Site != site {
		refusal := newCertificateError(leaf, ErrWrongSite)
		refusal.Want = site
		return refusal
	}
	return err
}

// rejectionReason chooses the error for a certificate that has already failed verification.
func (s *certState) rejectionReason(leaf *x509.Certificate, now time.Time, cause error) error {
	isInvalidIssuer := func(ca *x509.Certificate) bool {
		return (now.Before(ca.NotBefore) || now.After(ca.NotAfter)) && leaf.CheckSignatureFrom(ca) == nil
	}
	invalid, isInvalid := errors.AsType[x509.CertificateInvalidError](cause)
	switch {
	case now.Before(leaf.NotBefore):
		return ErrNotYetValid
	case now.After(leaf.NotAfter):
		return ErrExpired
	case slices.ContainsFunc(s.trustedCAs, isInvalidIssuer):
		return ErrAuthorityInvalid
	case isInvalid && invalid.Reason == x509.IncompatibleUsage:
		return ErrUsage
	default:
		return ErrForeignAuthority
	}
}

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
		state.apiCert = state.nodeCert
	}
	state.nodeChain, err = readPresentedChain(files.Certificate)
	return state, err
}

// readPresentedChain parses the certificates in a PEM file, which must contain at least one.
func readPresentedChain(path string) (chain []*x509.Certificate, err error) {
	content, err := text.ReadPEM(path)
	if err != nil {
		return nil, fmt.Errorf("read certificate: %w", err)
	}
	for block, rest := pem.Decode(content); block != nil; block, rest = pem.Decode(rest) {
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
