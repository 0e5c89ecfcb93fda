package server

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/input/text"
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

// CheckAPIHost returns an error if clients would reject the API's certificate at the advertised or the public
// address. The configuration can still be valid, because a proxy may be in front of the node. The result is nil if
// the certificate can't be read.
func CheckAPIHost(c config.HTTP) error {
	return cmp.Or(checkHost(c, "http.advertise", c.Advertise), checkHost(c, "http.public_url", c.PublicURL))
}

func checkHost(c config.HTTP, setting, address string) error {
	advertised, err := url.Parse(address)
	if err != nil || advertised.Scheme != "https" {
		return nil //nolint:nilerr // the configuration was checked before
	}
	pair, err := readKeyPair(c)
	if err != nil || pair.Leaf.VerifyHostname(advertised.Hostname()) == nil {
		return nil //nolint:nilerr // opening the API's port reports unreadable files
	}
	return fmt.Errorf("%s is valid for %s, but not for %s, the host in %s", c.Cert,
		cmp.Or(strings.Join(APIHosts(c), ", "), "no host"), advertised.Hostname(), setting)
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

// apiCAPEM returns the CA certificates, as PEM, that a client must trust to reach this node's API. They go into
// connection files. If the result is nil, clients use their system's trust store.
func apiCAPEM(c config.Config) []byte {
	if c.APIUsesOwnCertificate() {
		// The API uses the node's certificate, which the cluster's CA has issued.
		bundle, _ := text.ReadPEM(c.TLS.CA) // the node has already read this file when it started
		return bundle
	}
	pair, err := readKeyPair(c.HTTP)
	if err != nil {
		return nil
	}
	top := pair.Leaf
	intermediates := x509.NewCertPool()
	for _, der := range pair.Certificate[1:] {
		if issuer, err := x509.ParseCertificate(der); err == nil {
			top = issuer
			intermediates.AddCert(issuer)
		}
	}
	chainsTo := func(roots *x509.CertPool) bool {
		_, err := pair.Leaf.Verify(x509.VerifyOptions{Roots: roots, Intermediates: intermediates})
		return err == nil
	}
	// Prefer a configured CA that has issued the API's certificate. Otherwise clients pin the top of its chain.
	for _, name := range []string{c.TLS.CA, c.HTTP.ClientCA} {
		roots := x509.NewCertPool()
		if bundle, err := text.ReadPEM(name); err == nil && roots.AppendCertsFromPEM(bundle) && chainsTo(roots) {
			return bundle
		}
	}
	// Don't pin a public CA's chain, which can change. With nil roots, Verify uses the system's trust store.
	if chainsTo(nil) {
		return nil
	}
	// Don't pin a leaf that an unknown CA has issued, because it is valid for this node only.
	selfSigned := top.CheckSignature(top.SignatureAlgorithm, top.RawTBSCertificate, top.Signature) == nil
	if top == pair.Leaf && !selfSigned {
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

// usesConsoleCertificate reports whether connections to a host name get the console's certificate instead of the
// node's own. The node's own names never do, because desktops trust only the cluster's CA.
func usesConsoleCertificate(host string, console, own *tls.Certificate) bool {
	return console != nil && console.Leaf.VerifyHostname(host) == nil && own.Leaf.VerifyHostname(host) != nil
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
