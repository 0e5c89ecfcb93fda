package transport

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/input/text"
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
		return nil, errors.New("the CA needs a name")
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
	return authorityFromPEM(pair.Certificate, pair.Key)
}

// LoadAuthority reads an authority from the PEM files that Pair.Write has
// written, or others like them. Errors name the file.
func LoadAuthority(certificateFile, keyFile string) (*Authority, error) {
	loaded, err := readPair(certificateFile, keyFile)
	if err != nil {
		return nil, err
	}
	if err := checkIsCA(loaded.Leaf); err != nil {
		return nil, fmt.Errorf("%s: %w", certificateFile, err)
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
		return nil, errors.New("key cannot sign")
	}
	pair, err := encodePair("CERTIFICATE", loaded.Leaf.Raw, key)
	if err != nil {
		return nil, err
	}
	return &Authority{pair: pair, certificate: loaded.Leaf, key: key}, nil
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

// IsHost reports whether a certificate can list a host name or an IP address.
func IsHost(host string) bool {
	isName := len(host) <= maxHostNameBytes && hostNameGrammar().MatchString(strings.TrimPrefix(host, "*."))
	return isName || net.ParseIP(host) != nil
}

// newTemplate returns a certificate template without the fields that applyConstraints sets.
func newTemplate(identity Identity, hosts []string) (*x509.Certificate, error) {
	template := &x509.Certificate{Subject: pkix.Name{CommonName: identity.Name}}
	for _, host := range hosts {
		switch address := net.ParseIP(host); {
		case address != nil:
			template.IPAddresses = append(template.IPAddresses, address)
		case IsHost(host):
			template.DNSNames = append(template.DNSNames, host)
		default:
			return nil, fmt.Errorf("host %q is neither an IP address nor a host name (without port)", host)
		}
	}
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	if identity.Role == RoleNode {
		template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	}
	var err error
	template.URIs, err = identity.uris()
	return template, err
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

// applyConstraints sets the template's validity, which ends no later than the CA's, and marks it as a leaf.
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

const requestType = "CERTIFICATE REQUEST"

// The object identifiers of the extended key usage extension and its values (RFC 5280, 4.2.1.12).
var (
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
	var usages []asn1.ObjectIdentifier
	for _, usage := range template.ExtKeyUsage {
		usages = append(usages, usageOIDs[usage])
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
		return nil, errors.New("contains no PEM certificate request")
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
	if !errors.Is(err, ErrNoRole) && (err != nil || requested != identity) {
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

// APICertificate returns the certificate from the cluster's CA that the node presents to clients.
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

// readAuthorityKey reads the former CAs and the CA's private key, and finds the trusted CA that the key belongs to.
// authorities names the CA file in errors.
func (s *certState) readAuthorityKey(authorities string) error {
	key, err := text.ReadPEM(s.selfIssue.AuthorityKeyFile)
	if err != nil {
		return fmt.Errorf("read the CA's private key: %w", err)
	}
	for block, rest := pem.Decode(key); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != formerCABlockType {
			continue
		}
		former, err := authorityFromPEM(block.Bytes, block.Bytes) // the block has both the certificate and the key
		if err != nil {
			return fmt.Errorf("%s: a previous CA is damaged: %w", s.selfIssue.AuthorityKeyFile, err)
		}
		s.formerCAs = append(s.formerCAs, former)
	}
	for _, certificate := range s.trustedCAs {
		encoded := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Raw})
		if s.issuingCA, err = authorityFromPEM(encoded, key); err == nil {
			return nil
		}
	}
	return fmt.Errorf("%s is not the private key of any CA in %s", s.selfIssue.AuthorityKeyFile, authorities)
}

// When a CA's key was stolen, nodes stop trusting the old CA at once, but it takes days to update every desktop.
// Meanwhile the API's certificate still comes from the old CA, and the new CA cross-signs the old one in a short-lived
// certificate, called a bridge. So a desktop can trust either CA, and needs a new connection file only once. A bridge
// is valid only for server authentication, so it can't authenticate a node.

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
