package transport

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/licet/licet/internal/system/lazy"
)

// Authority is a certificate authority (CA) that issues certificates for nodes and clients. It is safe for
// concurrent use.
type Authority struct {
	pair        Pair
	certificate *x509.Certificate
	key         crypto.Signer
}

// Validity is a certificate's validity period.
type Validity struct {
	// From is when it begins; the zero time means now. The certificate is dated
	// 5 minutes earlier, for nodes whose clocks are behind.
	From time.Time
	// For is how long it lasts from then on, and must be positive.
	For time.Duration
}

const backdating = 5 * time.Minute

var (
	errNotPositive   = errors.New("validity must be positive")
	errEmptyName     = errors.New("the CA needs a name")
	errNotSigner     = errors.New("key cannot sign")
	errAfterCAExpiry = errors.New("the CA is not valid at that time")

	hostNameGrammar = lazy.Regexp(`^` + hostLabel + `(\.` + hostLabel + `)*$`)
)

const (
	maxHostNameBytes = 253
	hostLabel        = `[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?`
)

func (v Validity) bounds() (from, until time.Time, err error) {
	if v.For <= 0 {
		return from, until, fmt.Errorf("%w, not %s", errNotPositive, v.For)
	}
	from = v.From
	if from.IsZero() {
		from = time.Now()
	}
	return from, from.Add(v.For), nil
}

// NewAuthority creates a self-signed CA with a new ECDSA P-256 key and the given common name. The CA can't issue
// intermediate CAs.
func NewAuthority(name string, validity Validity) (*Authority, error) {
	return makeAuthority(name, validity, 0)
}

// makeAuthority creates a self-signed CA that allows maxPathLen levels of intermediate CAs.
func makeAuthority(name string, validity Validity, maxPathLen int) (*Authority, error) {
	if name == "" {
		return nil, errEmptyName
	}
	from, until, err := validity.bounds()
	if err != nil {
		return nil, err
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("generate key: %w", err)
	}
	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: name},
		NotBefore:             from.Add(-backdating),
		NotAfter:              until,
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		BasicConstraintsValid: true,
		IsCA:                  true,
		MaxPathLen:            maxPathLen,
		MaxPathLenZero:        maxPathLen == 0,
	}
	pair, err := signCertificate(template, template, key, key)
	if err != nil {
		return nil, err
	}
	return pair.toAuthority(key)
}

// LoadAuthority reads an authority from the PEM files that Pair.Write has
// written, or others like them. Errors name the file.
func LoadAuthority(certificateFile, keyFile string) (*Authority, error) {
	loaded, err := readPair(certificateFile, keyFile)
	if err != nil {
		return nil, err
	}
	if !loaded.Leaf.IsCA || !loaded.Leaf.BasicConstraintsValid {
		return nil, fmt.Errorf("%s: %w", certificateFile, newCertificateError(loaded.Leaf, errNotAuthority))
	}
	authority, err := authorityFromTLS(loaded)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", keyFile, err)
	}
	return authority, nil
}

// authorityFromPEM parses a CA from the first certificate and the first key of two PEM texts.
func authorityFromPEM(certificate, key []byte) (*Authority, error) {
	loaded, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		return nil, err
	}
	return authorityFromTLS(loaded)
}

func authorityFromTLS(loaded tls.Certificate) (*Authority, error) {
	key, ok := loaded.PrivateKey.(crypto.Signer)
	if !ok {
		return nil, errNotSigner
	}
	pair, err := encodePair("CERTIFICATE", loaded.Leaf.Raw, key)
	if err != nil {
		return nil, err
	}
	return pair.toAuthority(key)
}

// Pair returns the authority's own certificate and key, for Pair.Write.
func (a *Authority) Pair() Pair { return a.pair }

// IssueNode issues a certificate of the node id for any site. See Issue.
func (a *Authority) IssueNode(id string, validity Validity, hosts ...string) (Pair, error) {
	return a.Issue(Identity{Role: RoleNode, Name: id}, validity, hosts...)
}

// Issue issues a certificate for the identity, with a new ECDSA P-256 key. A node's certificate is valid for
// servers and clients, and a client's only for clients. hosts are names or IP addresses without a port; API
// clients verify them, but nodes don't. The certificate expires no later than the CA. Errors say which argument
// is invalid, or that the CA has expired by the start of validity.
func (a *Authority) Issue(identity Identity, validity Validity, hosts ...string) (Pair, error) {
	template, err := newTemplate(identity, hosts)
	if err != nil {
		return Pair{}, fmt.Errorf("issue certificate of %s: %w", identity, err)
	}
	pair, err := a.issueWithNewKey(template, validity)
	if err != nil {
		return Pair{}, fmt.Errorf("issue certificate of %s: %w", identity, err)
	}
	return pair, nil
}

// newTemplate returns a certificate template without the fields that applyConstraints sets.
func newTemplate(identity Identity, hosts []string) (*x509.Certificate, error) {
	names, addresses, err := splitHosts(hosts)
	if err != nil {
		return nil, err
	}
	uris, err := identity.uris()
	if err != nil {
		return nil, err
	}
	usage := []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	if identity.Role == RoleNode {
		usage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	}
	return &x509.Certificate{
		Subject: pkix.Name{CommonName: identity.Name}, URIs: uris, DNSNames: names, IPAddresses: addresses,
		ExtKeyUsage: usage,
	}, nil
}

func (a *Authority) issueWithNewKey(template *x509.Certificate, validity Validity) (Pair, error) {
	if err := a.applyConstraints(template, validity); err != nil {
		return Pair{}, err
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return Pair{}, fmt.Errorf("generate key: %w", err)
	}
	return signCertificate(template, a.certificate, key, a.key)
}

// applyConstraints sets the template's validity, which ends no later than the CA's, and marks it as not being a
// CA.
func (a *Authority) applyConstraints(template *x509.Certificate, validity Validity) error {
	from, until, err := validity.bounds()
	if err != nil {
		return err
	}
	end := a.certificate.NotAfter
	if from.After(end) {
		return fmt.Errorf("%w: it expires at %s", errAfterCAExpiry, end.Format(time.RFC3339))
	}
	if until.After(end) {
		until = end
	}
	template.NotBefore = from.Add(-backdating)
	template.NotAfter = until
	template.KeyUsage = x509.KeyUsageDigitalSignature
	template.BasicConstraintsValid = true
	return nil
}

// signCertificate signs a certificate for key with signer. The x509 package chooses a random serial number.
func signCertificate(template, parent *x509.Certificate, key, signer crypto.Signer) (Pair, error) {
	raw, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	if err != nil {
		return Pair{}, fmt.Errorf("sign certificate: %w", err)
	}
	return encodePair("CERTIFICATE", raw, key)
}

func splitHosts(hosts []string) (names []string, addresses []net.IP, err error) {
	for _, host := range hosts {
		switch address := net.ParseIP(host); {
		case address != nil:
			addresses = append(addresses, address)
		case len(host) <= maxHostNameBytes && hostNameGrammar().MatchString(strings.TrimPrefix(host, "*.")):
			names = append(names, host)
		default:
			return nil, nil, fmt.Errorf("host %q is neither an IP address nor a host name (without port)", host)
		}
	}
	return names, addresses, nil
}
