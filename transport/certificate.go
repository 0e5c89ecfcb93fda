package transport

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/system/lazy"
)

// Files names the PEM files of a node.
type Files struct {
	// CA holds the trusted CA certificates: usually one, or several while the cluster changes its CA.
	CA string
	// Certificate holds the node's own certificate, followed by intermediate ones if there are any.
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
	if err := checkNodeAtSite(c.current.Load().nodeCert.Leaf, id, site); err != nil {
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
	if c.site == "" {
		_, err = checkNode(loaded.nodeCert.Leaf, c.Identity().Name)
	} else {
		err = checkNodeAtSite(loaded.nodeCert.Leaf, c.Identity().Name, c.site)
	}
	if err != nil {
		return fmt.Errorf("can't reload the certificates, so the current ones stay in use: %s: %w",
			c.files.Certificate, err)
	}
	c.current.Store(loaded)
	for conn := range c.openConns.Range {
		c.closeIfUntrusted(conn.(*nodeConn))
	}
	return nil
}

// Identity returns the node's own identity. A reload never changes its role and name.
func (c *Certificates) Identity() Identity { return c.current.Load().identity }

// NotAfter returns the earliest expiry in the node's certificate chain. After that time, other nodes reject this
// one. A self-issued certificate that is due for renewal is renewed first.
func (c *Certificates) NotAfter() time.Time { return c.renewedState().notAfter }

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
	for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
		chain, err := s.verifyNode(s.nodeChain, usage, "")
		if err != nil {
			return Identity{}, time.Time{}, err
		}
		notAfter = firstExpiry(chain)
	}
	identity, err = IdentityOf(s.nodeChain[0])
	return identity, notAfter, err
}

func firstExpiry(chain []*x509.Certificate) time.Time {
	return slices.MinFunc(chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }).NotAfter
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
	content, err := text.ReadPEM(file)
	if err != nil {
		return nil, fmt.Errorf("read CA certificate: %w", err)
	}
	var authorities []*x509.Certificate
	for block, rest := pem.Decode(content); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			return nil, fmt.Errorf("%s: contains a %q block, but only certificates are allowed", file, block.Type)
		}
		authority, err := x509.ParseCertificate(block.Bytes)
		if err == nil {
			err = checkIsCA(authority)
		}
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

var errNotAuthority = errors.New("certificate is not a CA certificate")

func checkIsCA(certificate *x509.Certificate) error {
	if !certificate.IsCA || !certificate.BasicConstraintsValid {
		return newCertificateError(certificate, errNotAuthority)
	}
	return nil
}

// Pair is a certificate and its private key, each in PEM.
type Pair struct {
	Certificate []byte
	Key         []byte
}

// Write writes both files, or neither: each appears complete or not at all, a file that exists is never overwritten
// (the error wraps fs.ErrExist), and only the owner may read the key. The directory must exist, on a file system that
// has hard links. Errors name the file.
func (p Pair) Write(certificateFile, keyFile string) error {
	if err := writeNew(keyFile, p.Key, 0o600); err != nil {
		return err
	}
	if err := writeNew(certificateFile, p.Certificate, 0o644); err != nil {
		return errors.Join(err, os.Remove(keyFile))
	}
	return nil
}

// WriteNew creates a file that anybody may read. Like Pair.Write, it is atomic and never overwrites a file.
func WriteNew(file string, content []byte) error { return writeNew(file, content, 0o644) }

// WriteSecret is like WriteNew, but only the owner may read the file.
func WriteSecret(file string, content []byte) error { return writeNew(file, content, 0o600) }

// String keeps the key out of logs.
func (p Pair) String() string { return "certificate and key" }

// GoString keeps the key out of %#v output.
func (p Pair) GoString() string { return p.String() }

// writeNew links a finished temporary file into place: unlike a rename, a link does not replace what is there.
func writeNew(file string, content []byte, mode fs.FileMode) (err error) {
	directory := filepath.Dir(file)
	temporary, err := os.CreateTemp(directory, "."+filepath.Base(file)+"-*")
	if err != nil {
		return fmt.Errorf("write %s: %w", file, err)
	}
	defer func() { err = errors.Join(err, os.Remove(temporary.Name())) }()
	_, err = temporary.Write(content)
	if err := errors.Join(err, temporary.Chmod(mode), temporary.Sync(), temporary.Close()); err != nil {
		return fmt.Errorf("write %s: %w", file, err)
	}
	if err := os.Link(temporary.Name(), file); err != nil {
		return fmt.Errorf("write %s: %w", file, err)
	}
	return atomicfile.SyncDir(directory)
}

// Role says whether a certificate belongs to a node or to a client.
type Role string

// The roles that a certificate can carry.
const (
	// RoleNode gives access to Raft and to the RPCs between nodes.
	RoleNode Role = "node"
	// RoleClient is for clients of the HTTP API, and gives no access to the nodes' port.
	RoleClient Role = "client"
)

// A certificate describes its holder with URIs of these schemes. Two different things are called a role there. In this
// package, Role is only "node" or "client". A client's role in the API, such as "auditor", is called its access.
const (
	// roleScheme gives the Role and the name, as in licet:node:paris.
	roleScheme = "licet"
	// siteScheme gives a node's site, as in licet-site:france. It is a separate scheme, so that versions without sites
	// ignore it.
	siteScheme = "licet-site"
	// accessScheme gives a client's access, as in licet-role:auditor.
	accessScheme = "licet-role"
)

// The errors for a certificate whose licet URIs are missing or invalid.
var (
	ErrNoRole        = errors.New("certificate has no licet role")
	ErrSeveralRoles  = errors.New("certificate has more than one licet role")
	ErrUnknownRole   = errors.New("certificate has a malformed or unknown licet role")
	ErrInvalidAccess = errors.New("certificate has an invalid licet-role URI: only a client certificate may have " +
		"one, and it must be well-formed and the only one")
	ErrInvalidSite = errors.New("certificate has an invalid licet-site URI: only a node certificate may have one, " +
		"and it must be well-formed and the only one")
)

// accessGrammar checks only the syntax of an access, such as "client?pool=cad". The API checks its meaning.
var accessGrammar = lazy.Regexp(`^[a-z-]{1,32}(\?[A-Za-z0-9=&%+._~-]+)?$`)

var nameGrammar = lazy.Regexp(`^[a-z0-9][a-z0-9-]{0,62}$`)

// Identity describes the holder of a certificate. It is stored in URI subject alternative names: exactly one
// licet:node:<id> or licet:client:<name>, and optionally licet-site:<site> for a node or licet-role:<role> for a
// client.
type Identity struct {
	Role Role
	Name string
	// Site is the site at which the node may run. It is empty if the certificate allows any.
	Site string
	// Access is a client's API role with its scope: the text after "licet-role:". It may be empty.
	Access string
}

// String returns the identity's URIs, separated by spaces.
func (i Identity) String() string {
	text := roleScheme + ":" + string(i.Role) + ":" + i.Name
	if i.Site != "" {
		text += " " + siteScheme + ":" + i.Site
	}
	if i.Access != "" {
		text += " " + accessScheme + ":" + i.Access
	}
	return text
}

// IdentityOf reads the identity from a certificate, without verifying the certificate. URIs of other schemes are
// ignored. The error is ErrNoRole, ErrSeveralRoles (also for a repeated role), ErrUnknownRole, ErrInvalidSite or
// ErrInvalidAccess.
func IdentityOf(certificate *x509.Certificate) (Identity, error) {
	roles := urisOf(certificate, roleScheme)
	if len(roles) == 0 {
		return Identity{}, ErrNoRole
	}
	if len(roles) > 1 {
		return Identity{}, ErrSeveralRoles
	}
	role, name, _ := strings.Cut(strings.TrimPrefix(roles[0], roleScheme+":"), ":")
	i := Identity{Role: Role(role), Name: name}
	if i.Role != RoleNode && i.Role != RoleClient || !nameGrammar().MatchString(name) {
		return Identity{}, ErrUnknownRole
	}
	if uris := urisOf(certificate, accessScheme); len(uris) > 0 {
		i.Access = strings.TrimPrefix(uris[0], accessScheme+":")
		if len(uris) > 1 || i.Role != RoleClient || !accessGrammar().MatchString(i.Access) {
			return Identity{}, ErrInvalidAccess
		}
	}
	if uris := urisOf(certificate, siteScheme); len(uris) > 0 {
		i.Site = strings.TrimPrefix(uris[0], siteScheme+":")
		if len(uris) > 1 || i.Role != RoleNode || !nameGrammar().MatchString(i.Site) {
			return Identity{}, ErrInvalidSite
		}
	}
	return i, nil
}

func urisOf(certificate *x509.Certificate, scheme string) (texts []string) {
	for _, uri := range certificate.URIs {
		if uri.Scheme == scheme {
			texts = append(texts, uri.String())
		}
	}
	return texts
}

// uris validates the identity, and returns the URIs for its certificate.
func (i Identity) uris() ([]*url.URL, error) {
	if !nameGrammar().MatchString(i.Name) {
		return nil, fmt.Errorf("invalid %s name %q: use 1 to 63 characters from a-z, 0-9 and -, not starting with -",
			i.Role, i.Name)
	}
	uris := []*url.URL{{Scheme: roleScheme, Opaque: string(i.Role) + ":" + i.Name}}
	if i.Access != "" {
		if i.Role != RoleClient || !accessGrammar().MatchString(i.Access) {
			return nil, fmt.Errorf("%s %s can't have the API role %.80q", i.Role, i.Name, i.Access)
		}
		role, scope, _ := strings.Cut(i.Access, "?")
		uris = append(uris, &url.URL{Scheme: accessScheme, Opaque: role, RawQuery: scope})
	}
	switch {
	case i.Site == "":
		return uris, nil
	case i.Role != RoleNode:
		return nil, fmt.Errorf("%s %s can't have a site; only nodes have one", i.Role, i.Name)
	case !nameGrammar().MatchString(i.Site):
		return nil, fmt.Errorf("invalid site %q: use 1 to 63 characters from a-z, 0-9 and -, not starting with -",
			i.Site)
	}
	return append(uris, &url.URL{Scheme: siteScheme, Opaque: i.Site}), nil
}
