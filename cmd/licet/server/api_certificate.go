package server

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/system/trust"
)

// APICertificateExpiry returns the earliest expiry of the certificates in http.cert. It returns zero if the setting is
// empty or the files can't be read; opening the API's port reports that error.
func APICertificateExpiry(c config.HTTP) time.Time {
	pair, _ := readKeyPair(c)
	return chainExpiry(pair)
}

// chainExpiry returns when a certificate or one of its intermediates expires.
func chainExpiry(pair tls.Certificate) (earliest time.Time) {
	for _, der := range pair.Certificate {
		if certificate, err := x509.ParseCertificate(der); err == nil {
			earliest = earlierExpiry(earliest, certificate.NotAfter)
		}
	}
	return earliest
}

// earlierExpiry takes zero to mean never.
func earlierExpiry(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// apiCertificates are the certificates that the API's port can present. Each may be nil.
type apiCertificates struct {
	// configured is http.cert, own is from the cluster's CA, and console is http.console_cert.
	configured, own, console *tls.Certificate
}

// certificatesOf reads the API's certificates. It leaves out unreadable ones, which opening the API's port reports.
func certificatesOf(c config.Config) (a apiCertificates) {
	if pair, err := readKeyPair(c.HTTP); err == nil {
		a.configured = &pair
	}
	if node, err := LoadCertificates(c, nil); err == nil && c.APIEncrypted() {
		a.own = node.APICertificate()
	}
	a.console, _ = readConsoleCertificate(c.HTTP)
	return a
}

// forHost returns the certificate for the clients of a host name or an IP address. The node's own names never get the
// console's certificate, because desktops trust only the cluster's CA.
func (a apiCertificates) forHost(host string) *tls.Certificate {
	for _, certificate := range []*tls.Certificate{a.configured, a.own, a.console} {
		if covers(certificate, host) {
			return certificate
		}
	}
	return cmp.Or(a.configured, a.own)
}

// dialledAddress returns the IP address that a client has most likely dialled, if it has sent no host name. Behind
// NAT, that is not the connection's local address, but one that a certificate lists.
func (a apiCertificates) dialledAddress(local netip.Addr) string {
	if host := local.String(); covers(a.forHost(host), host) {
		return host
	}
	for _, certificate := range []*tls.Certificate{a.configured, a.own} {
		if certificate == nil {
			continue
		}
		for _, ip := range certificate.Leaf.IPAddresses {
			if !ip.IsLoopback() {
				return ip.String()
			}
		}
	}
	return ""
}

func covers(certificate *tls.Certificate, host string) bool {
	return certificate != nil && certificate.Leaf.VerifyHostname(host) == nil
}

func hostOf(address string) string {
	if u, err := url.Parse(address); err == nil {
		return u.Hostname()
	}
	return ""
}

// verifyChain verifies a certificate with the CAs in a PEM text, or with the system's if the text is nil.
func verifyChain(certificate *tls.Certificate, ca []byte) error {
	options := x509.VerifyOptions{Intermediates: x509.NewCertPool()}
	for _, der := range certificate.Certificate[1:] {
		if issuer, err := x509.ParseCertificate(der); err == nil {
			options.Intermediates.AddCert(issuer)
		}
	}
	if ca != nil {
		options.Roots = x509.NewCertPool()
		options.Roots.AppendCertsFromPEM(ca)
	}
	options.Roots = trust.Roots(options.Roots)
	_, err := certificate.Leaf.Verify(options)
	return err
}

// CheckAPIHost returns an error if clients would reject the API's certificate at the advertised or the public
// address. The configuration can still be valid, because a proxy may be in front of the node. The result is nil if
// the certificate can't be read.
func CheckAPIHost(c config.Config) error {
	certificates := certificatesOf(c)
	check := func(setting, address string) error {
		host := hostOf(address)
		if certificates.configured == nil || address == "" || covers(certificates.forHost(host), host) {
			return nil
		}
		return fmt.Errorf("%s is valid for %s, but not for %s, the host in %s", c.HTTP.Cert,
			cmp.Or(strings.Join(APIHosts(c.HTTP), ", "), "no host"), host, setting)
	}
	return cmp.Or(check("http.advertise", c.HTTP.Advertise), check("http.public_url", c.HTTP.PublicURL))
}

// APIHosts returns the names and addresses in http.cert, if that can be read.
func APIHosts(c config.HTTP) (hosts []string) {
	if pair, err := readKeyPair(c); err == nil {
		hosts = pair.Leaf.DNSNames
		for _, ip := range pair.Leaf.IPAddresses {
			hosts = append(hosts, ip.String())
		}
	}
	return hosts
}

// HostRemedy returns the next step for an error from CheckAPIHost.
func HostRemedy(node string) string {
	return "Move the certificate's files elsewhere and create a new one " +
		"with `licet cluster tls node " + node + " --hosts LIST`, or correct that setting."
}

// checkAPIIssuer returns an error if connection files get no CA although http.cert is not publicly trusted. The
// configuration can still be valid, because the clients' systems may know a CA that this machine doesn't.
func checkAPIIssuer(c config.Config) error {
	configured := certificatesOf(c).configured
	for _, address := range []string{c.HTTP.PublicURL, c.HTTP.Advertise} {
		if covers(configured, hostOf(address)) && ClientCA(c, address) == nil &&
			errors.As(verifyChain(configured, nil), new(x509.UnknownAuthorityError)) {
			return fmt.Errorf("%s is from a CA that this machine doesn't trust (%s), and doesn't include that CA, so "+
				"connection files for %s have no CA and work only on systems that trust it",
				c.HTTP.Cert, configured.Leaf.Issuer, address)
		}
	}
	return nil
}

const issuerRemedy = "Append the CA's certificate to the file in http.cert, after any intermediate certificates. " +
	"Then create the connection files again."

// ClientCA returns the CA certificates, as PEM, that a client must trust to reach this node's API at a URL. They go
// into connection files. If the result is nil, clients use their system's trust store.
func ClientCA(c config.Config, address string) []byte {
	clusterCA, _ := text.ReadPEM(c.TLS.CA) // the node has already read this file when it started
	if c.APIUsesOwnCertificate() {
		return clusterCA
	}
	if c.HTTP.Cert == "" {
		return nil
	}
	served := certificatesOf(c).forHost(hostOf(address))
	if served == nil {
		return nil
	}

	// Prefer a configured CA that has issued the certificate. Otherwise clients pin the top of its chain.
	clientCA, _ := text.ReadPEM(c.HTTP.ClientCA) // the setting is optional
	for _, bundle := range [][]byte{clusterCA, clientCA} {
		if len(bundle) > 0 && verifyChain(served, bundle) == nil {
			return bundle
		}
	}
	// Don't pin a public CA's chain, which can change.
	top, err := x509.ParseCertificate(served.Certificate[len(served.Certificate)-1])
	if err != nil || verifyChain(served, nil) == nil {
		return nil
	}
	// Don't pin a leaf that an unknown CA has issued, because it is valid for this node only.
	selfSigned := top.CheckSignature(top.SignatureAlgorithm, top.RawTBSCertificate, top.Signature) == nil
	if top.Equal(served.Leaf) && !selfSigned {
		return nil
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: top.Raw})
}

// readConsoleCertificate reads the company's certificate for browsers. It returns nil if there is none.
func readConsoleCertificate(c config.HTTP) (*tls.Certificate, error) {
	if c.ConsoleCert == "" {
		return nil, nil //nolint:nilnil // the setting is optional
	}
	pair, err := readKeyPair(config.HTTP{Cert: c.ConsoleCert, Key: c.ConsoleKey})
	if err != nil {
		return nil, fmt.Errorf("http.console_cert, http.console_key: %w", err)
	}
	return &pair, nil
}

// ConsoleURL returns where people open the console. It fails if the console's certificate would never be shown.
func ConsoleURL(c config.Config) (string, error) {
	console, err := readConsoleCertificate(c.HTTP)
	if err != nil || console == nil {
		return c.HTTP.Advertise + "/", err
	}
	nodeHosts := CertificateHosts(c)
	for _, name := range console.Leaf.DNSNames {
		if !slices.Contains(nodeHosts, name) {
			host := strings.Replace(name, "*", "NAME", 1) // show a wildcard as a placeholder
			return fmt.Sprintf("https://%s:%d/", host, c.HTTP.Listen.Port()), nil
		}
	}
	return "", fmt.Errorf("http.console_cert: the certificate needs a separate host name, such as "+
		"licenses.example.com, because desktops expect a certificate from the cluster's CA at %s",
		strings.Join(nodeHosts, ", "))
}
