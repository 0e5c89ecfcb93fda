package transport

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
)

const requestType = "CERTIFICATE REQUEST"

var (
	errNoRequest = errors.New("contains no PEM certificate request")

	// The object identifiers of the extended key usage extension and its values (RFC 5280, 4.2.1.12).
	usageExtension = asn1.ObjectIdentifier{2, 5, 29, 37}
	usageOIDs      = map[x509.ExtKeyUsage]asn1.ObjectIdentifier{
		x509.ExtKeyUsageServerAuth: {1, 3, 6, 1, 5, 5, 7, 3, 1},
		x509.ExtKeyUsageClientAuth: {1, 3, 6, 1, 5, 5, 7, 3, 2},
	}
)

// NewRequest creates a new ECDSA P-256 key and a certificate signing request (PKCS #10), with the same contents
// as Issue uses. An external CA can sign the request without seeing the key. The pair's Certificate field holds
// the request.
func NewRequest(identity Identity, hosts ...string) (Pair, error) {
	template, err := newTemplate(identity, hosts)
	if err != nil {
		return Pair{}, fmt.Errorf("request certificate of %s: %w", identity, err)
	}
	usages := make([]asn1.ObjectIdentifier, len(template.ExtKeyUsage))
	for i, usage := range template.ExtKeyUsage {
		usages[i] = usageOIDs[usage]
	}
	value, err := asn1.Marshal(usages)
	if err != nil {
		return Pair{}, err
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return Pair{}, fmt.Errorf("generate key: %w", err)
	}
	raw, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{
		Subject: template.Subject, URIs: template.URIs, DNSNames: template.DNSNames, IPAddresses: template.IPAddresses,
		ExtraExtensions: []pkix.Extension{{Id: usageExtension, Value: value}},
	}, key)
	if err != nil {
		return Pair{}, fmt.Errorf("request certificate of %s: %w", identity, err)
	}
	return encodePair(requestType, raw, key)
}

// Sign issues a certificate for the identity from a PEM signing request. It copies only the public key and the
// hosts from the request. If the request contains an identity, the two must match.
func (a *Authority) Sign(request []byte, identity Identity, validity Validity) ([]byte, error) {
	block, _ := pem.Decode(request)
	if block == nil || block.Type != requestType {
		return nil, errNoRequest
	}
	csr, err := x509.ParseCertificateRequest(block.Bytes)
	if err != nil {
		return nil, err
	}
	if err := csr.CheckSignature(); err != nil {
		return nil, fmt.Errorf("the request is not signed with its own key: %w", err)
	}
	claimed := &x509.Certificate{URIs: csr.URIs}
	requested, err := IdentityOf(claimed)
	hasIdentity := !errors.Is(err, ErrNoRole)
	matches := err == nil && requested == identity
	if hasIdentity && !matches {
		roles := slices.Concat(urisOf(claimed, roleScheme), urisOf(claimed, siteScheme), urisOf(claimed, accessScheme))
		return nil, fmt.Errorf("the request is for %s, not for %s", describeRoles(roles), identity)
	}
	template, err := newTemplate(identity, nil)
	if err != nil {
		return nil, err
	}
	template.DNSNames = csr.DNSNames
	template.IPAddresses = csr.IPAddresses
	if err := a.applyConstraints(template, validity); err != nil {
		return nil, fmt.Errorf("sign certificate of %s: %w", identity, err)
	}
	raw, err := x509.CreateCertificate(rand.Reader, template, a.certificate, csr.PublicKey, a.key)
	if err != nil {
		return nil, fmt.Errorf("sign certificate of %s: %w", identity, err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: raw}), nil
}

func encodePair(kind string, raw []byte, key crypto.Signer) (Pair, error) {
	secret, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return Pair{}, fmt.Errorf("encode key: %w", err)
	}
	return Pair{
		Certificate: pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: raw}),
		Key:         pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}),
	}, nil
}
